#!/usr/bin/env bash
# Unpacks a kernel of Debian 12 for the tests with the kernel's Ceph clients; does nothing when it is there.
#
#   tools/testing/kernel/install.sh 6.1|6.12
#
# Needs root on Debian for amd64. The kernel is not installed on the host: it lies in CEPH_RELEASES_DIR, with an initramfs that
# has BusyBox and the modules.
set -euo pipefail

case ${1-} in
6.1) package=linux-image-amd64 ;;
6.12) package=linux-image-6.12-amd64 ;;
*) echo 'usage: install.sh 6.1|6.12' >&2 && exit 1 ;;
esac
target=${CEPH_RELEASES_DIR:-/var/lib/ceph-releases}/linux-$1
# Ceph, ext4, virtio, 9p, and the modules that those depend on.
modules='/kernel/((arch/x86/)?crypto|lib|drivers/virtio|net/(9p|ceph|dns_resolver)|fs/(9p|ceph|ext4|fscache|jbd2|netfs))/'
modules+='|/(rbd|virtio_net|(net_)?failover|mbcache)\.ko'

command -v qemu-system-x86_64 >/dev/null || {
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends qemu-system-x86 >/dev/null
}
[ ! -e "$target/initramfs" ] || exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-cache show "$package" >/dev/null 2>&1 || apt-get update -qq
image=$(apt-cache depends "$package" | awk '$1 == "Depends:" && $2 ~ /^linux-image-/ { print $2 }')
[[ $image == linux-image-$1[.+]* ]] || { echo "install.sh: this Debian has no Linux $1" >&2 && exit 1; }
apt-get download -qq -o APT::Sandbox::User=root "$image" busybox-static
for deb in *.deb; do dpkg-deb --extract "$deb" files; done

mkdir -p "$target" root/{bin,dev,host,proc,sys,lib/modules}
cp files/boot/vmlinuz-* "$target/vmlinuz"
find files -type f -path '*/bin/busybox' -exec cp {} root/bin/ \;
busybox=$work/root/bin/busybox
(cd "$(find files -type d -path '*/lib/modules')" && find . -type f | grep -E "$modules" | xargs cp --parents -t "$work/root/lib/modules")
# The guest would take much longer to decompress them.
find root -name '*.ko.xz' -exec "$busybox" unxz {} +
"$busybox" depmod -b root "$(ls root/lib/modules)"
(cd root && find . | "$busybox" cpio -o -H newc 2>/dev/null) >"$target/initramfs.partial"
mv "$target/initramfs.partial" "$target/initramfs"
