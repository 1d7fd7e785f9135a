# Functions for the scripts that install programs into a chroot of Debian.
directory=${CEPH_RELEASES_DIR:-/var/lib/ceph-releases}
export DEBIAN_FRONTEND=noninteractive

die() {
  echo "install.sh: $*" >&2
  exit 1
}

# Runs a command, and shows its output only if it fails.
quietly() {
  local log
  log=$(mktemp)
  "$@" >"$log" 2>&1 || {
    tail -n 40 "$log" >&2
    rm -f "$log"
    return 1
  }
  rm -f "$log"
}

# The first Debian mirror in the host's sources, in either of apt's formats.
mirror() {
  local files=()
  for file in /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list; do [ -f "$file" ] && files+=("$file"); done
  awk '/^URIs:/ { print $2; exit } $1 == "deb" { print ($2 ~ /^\[/) ? $3 : $2; exit }' "${files[@]}"
}

# Creates a chroot of $suite in $root.
make_chroot() {
  command -v debootstrap >/dev/null || {
    quietly apt-get update
    quietly apt-get install -y --no-install-recommends debootstrap
  }
  [ -x "$root/usr/bin/apt-get" ] || {
    mkdir -p "$root"
    quietly debootstrap --variant=minbase "$suite" "$root" "$(mirror)" || die "debootstrap of $suite failed"
  }
  # A mirror may be a snapshot whose Release file has expired, sid's most of all: that is no reason to refuse it.
  # (debootstrap itself does not look at the date.)
  echo 'Acquire::Check-Valid-Until "false";' >"$root/etc/apt/apt.conf.d/99-old-release-file"
# Prevents packages from starting services in the chroot.
  printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
  chmod +x "$root/usr/sbin/policy-rc.d"
# The postinst script of ceph-mds expects this directory.
  mkdir -p "$root/run/ceph"
  # For the packages' scripts now and for the daemons later.
  for name in proc dev; do mountpoint -q "$root/$name" || mount --bind "/$name" "$root/$name"; done
  cp /etc/resolv.conf "$root/etc/resolv.conf" 2>/dev/null || true
}
