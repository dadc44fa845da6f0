#!/bin/sh
# guest.sh FOLDER: builds a small Debian system for qemu: kernel, initrd and disk. It is kept until this script changes.
set -eu
out=$1
cmp -s "$0" "$out/built-by" && exit 0
echo "Building a Debian guest in $out." >&2
work=$(mktemp -d /var/tmp/keystone-guest-XXXXXX)
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"
root=$work/root
mkdir -p "$out"

# The kernel is only unpacked, because installing it would build an initrd for all kinds of hardware.
# /root/brought has what the install page tells people to bring, and /root/mirror lists Debian's own package named keystone.
# shellcheck disable=SC2016 # the hook has its own arguments
mmdebstrap --quiet --variant=apt --include=systemd-sysv,udev,dbus,iproute2,curl,keepalived,busybox-static,openssh-client,adduser,ucf,tzdata \
  --customize-hook='cd "$1" && export APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" &&
    download() { apt-get -qq -o APT::Sandbox::User=root download "$@"; } &&
    download $(apt-cache depends linux-image-cloud-amd64 | sed -n "s/^ *Depends: //p") &&
    mkdir root/brought root/mirror && apt-cache show keystone >root/mirror/Packages && cd root/brought &&
    download $(apt-get --simulate install chrony | sed -n "s/^Inst \([^ ]*\).*/\1/p")' trixie "$root"
dpkg-deb --extract "$root"/linux-image-*.deb "$work/kernel"
rm "$root"/linux-image-*.deb
cp "$work"/kernel/boot/vmlinuz-* "$out/kernel"

mkdir -p "$work/initrd/dev" "$work/initrd/root"
cp "$root/usr/bin/busybox" "$work/initrd"
modules="virtio_blk failover net_failover virtio_net"
for module in $modules; do # some may be built into the kernel
  find "$work/kernel" -name "$module.ko.xz" -exec xzcat {} + >"$work/initrd/$module.ko"
done
cat >"$work/initrd/init" <<INIT
#!/busybox sh
for module in $modules; do [ ! -s /\$module.ko ] || /busybox insmod /\$module.ko; done
/busybox mount -t devtmpfs dev /dev
/busybox mount -t ext4 /dev/vda /root
exec /busybox switch_root /root /sbin/init
INIT
chmod +x "$work/initrd/init"
(cd "$work/initrd" && find . | ./busybox cpio -o -H newc) >"$out/initrd"

echo ship >"$root/etc/hostname"
printf '127.0.0.1 localhost ship\n10.0.2.10 auth.ship.example\n' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
rm -f "$root"/etc/systemd/system/timers.target.wants/*

# The test sends one script per line, in Base64. The answer is its exit code and its output.
cat >"$root/usr/local/bin/test-shell" <<'SHELL'
#!/bin/sh
stty -F /dev/ttyS1 raw -echo clocal
exec <>/dev/ttyS1 >&0
echo "0 "
while read -r script; do
  sh -ec "$(echo "$script" | base64 -d)" </dev/null >/run/test-output 2>&1
  echo "$? $(base64 -w0 /run/test-output)"
done
SHELL
chmod +x "$root/usr/local/bin/test-shell"
printf '[Service]\nExecStart=/usr/local/bin/test-shell\n' >"$root/etc/systemd/system/test-shell.service"
ln -s ../test-shell.service "$root/etc/systemd/system/multi-user.target.wants/"

rm -f "$out/disk"
mke2fs -q -t ext4 -d "$root" "$out/disk" 2G
cp "$0" "$out/built-by"
