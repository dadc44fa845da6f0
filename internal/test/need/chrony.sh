#!/bin/sh
# Unpacks Debian's chrony into the cache folder. Installing it would start a chronyd that sets this machine's clock.
# Run it in the root of the repository.
set -eu
tools=$(internal/test/need/tools.sh)
root=$tools/chrony
if ! command -v apt-get >/dev/null; then
  echo "The tests of local time need Debian's package chrony." >&2
  exit 1
fi
echo "Unpacking chrony into $tools." >&2
mkdir -p "$root" "$tools/bin"
cd "$root"
download() { apt-get download -qq chrony libedit2 libbsd0; }
download 2>/dev/null || { apt-get update -qq && download; }
for deb in ./*.deb; do dpkg-deb -x "$deb" .; done
rm ./*.deb
printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s/usr/bin/chronyc" "$@"\n' "$(echo "$root"/usr/lib/*-linux-*)" "$root" >"$tools/bin/test-chronyc"
# With -x, chronyd leaves the clock alone. It also loses the capability to set it.
printf '#!/bin/sh\nexec setpriv --bounding-set -sys_time --inh-caps -sys_time "%s/usr/sbin/chronyd" -x "$@"\n' "$root" >"$tools/bin/test-chronyd"
chmod +x "$tools/bin/test-chronyc" "$tools/bin/test-chronyd"
