#!/bin/sh
# Unpacks Debian's SSSD, sshd and sudo into the cache folder. Installing them would start servers, and change this machine's PAM and NSS
# settings. Tests copy the files into a private namespace. Run it in the root of the repository.
set -eu
tools=$(internal/test/need/tools.sh)
root=$tools/linux
packages="libnss-sss libnss-systemd libpam-sss openssh-server sssd-common sssd-ldap sudo curl"
if ! command -v apt-get >/dev/null; then
  echo "The tests of Linux hosts need these Debian packages: $packages" >&2
  exit 1
fi
echo "Unpacking $packages into $tools." >&2
# shellcheck disable=SC2086 # lists of words
missing() { apt-get install -s --no-install-recommends --no-upgrade $packages | awk '/^Inst/ { print $2 }'; }
[ -n "$(missing 2>/dev/null)" ] || apt-get update -qq
rm -rf "$root"
mkdir -p "$root/debs" "$tools/bin"
chmod 700 "$root" # it has a setuid sudo
cd "$root/debs"
# shellcheck disable=SC2046,SC2086
apt-get download -qq $({ missing; printf '%s\n' ${packages% curl}; } | sort -u) 2>/dev/null
for deb in ./*.deb; do dpkg-deb --fsys-tarfile "$deb" | tar -x --no-overwrite-dir -C "$root"; done
cd "$root"
for folder in bin lib sbin; do # on the machine, these are links into /usr
  [ ! -d $folder ] || cp -a $folder usr
done
rm -rf bin lib sbin debs usr/share/doc usr/share/locale usr/share/man
chmod u-s usr/bin/sudo
printf '#!/bin/sh\necho "%s"\n' "$root" >"$tools/bin/linux-files"
chmod +x "$tools/bin/linux-files"
