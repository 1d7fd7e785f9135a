#!/usr/bin/env bash
# Installs the daemons and tools of a Ceph release for the tests with real monitors; does nothing when they are there.
#
#   tools/testing/ceph/install.sh RELEASE     pacific: the host's own packages, whatever version those have
#                                     reef, tentacle: in a chroot of Debian trixie or sid
#
# Needs root on Debian. The chroots lie in CEPH_RELEASES_DIR; the mirror is the one the host uses.
set -euo pipefail

source "$(dirname "$0")/chroot.sh"
packages=(ceph-mon ceph-common ceph-mgr ceph-osd ceph-mds python3-rbd python3-cephfs)

case ${1-} in
pacific) suite='' root='' ;;
reef) suite=trixie root=$directory/reef ;;
tentacle) suite=sid root=$directory/tentacle ;;
*) die 'usage: install.sh pacific|reef|tentacle' ;;
esac
release=$1

inside() { if [ -z "$root" ]; then "$@"; else chroot "$root" "$@"; fi; }
installed() { inside sh -c 'for p in ceph-mon ceph ceph-mgr ceph-osd ceph-mds; do command -v $p || exit 1; done; /usr/bin/python3 -c "import rbd, cephfs"' >/dev/null 2>&1; }

if ! installed; then
  [ "$(id -u)" = 0 ] || die "installing $release needs root"
  if [ -n "$root" ]; then make_chroot; fi
  quietly inside apt-get update
  # Some packages want to start services, which fails in a container and does not matter when the programs are there.
  complaint=$(quietly inside apt-get install -y --no-install-recommends "${packages[@]}" 2>&1) || installed || {
    echo "$complaint" >&2
    die "the packages of $release did not install"
  }
fi
inside ceph-mon --version
