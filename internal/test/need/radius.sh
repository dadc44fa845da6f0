#!/bin/sh
# Unpacks Debian's RADIUS programs into the cache folder. Installing them would start their servers. Run it in the root of the repository.
set -eu
tools=$(internal/test/need/tools.sh)
root=$tools/radius
packages="eapoltest freeradius freeradius-utils libpam-radius-auth pamtester radsecproxy"
if ! command -v apt-get >/dev/null; then
  echo "The RADIUS tests need these Debian packages: $packages" >&2
  exit 1
fi
echo "Unpacking $packages into $tools." >&2
# shellcheck disable=SC2086 # lists of words
missing() { apt-get install -s --no-install-recommends $packages | awk '/^Inst/ { print $2 }'; }
[ -n "$(missing 2>/dev/null)" ] || apt-get update -qq
mkdir -p "$root/debs" "$tools/bin"
cd "$root/debs"
# shellcheck disable=SC2046,SC2086
apt-get download -qq $({ missing; printf '%s\n' $packages freeradius-common libfreeradius3; } | sort -u) 2>/dev/null
for deb in ./*.deb; do dpkg-deb -x "$deb" "$root"; done
cd "$root"
rm -r debs
libraries=$(find "$root" -name 'lib*.so*' -exec dirname {} \; | sort -u | paste -s -d :)

# wrap NAME PROGRAM [ARGUMENT...] writes a script that runs an unpacked program.
wrap() {
  name=$1
  shift
  {
    printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec' "$libraries"
    printf ' "%s"' "$@"
    # shellcheck disable=SC2016 # for the script
    printf ' "$@"\n'
  } >"$tools/bin/$name"
  chmod +x "$tools/bin/$name"
}
wrap eapol_test "$root/usr/bin/eapol_test"
wrap radclient "$root/usr/bin/radclient" -D "$root/usr/share/freeradius" -d "$root"
wrap radsecproxy "$root/usr/sbin/radsecproxy"
wrap freeradius "$root/usr/sbin/freeradius" -D "$root/usr/share/freeradius"
wrap pamtester "$root/usr/bin/pamtester"
wrap radius-files find "$root" -name # prints the path of a file, such as pam_radius_auth.so
