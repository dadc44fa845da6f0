#!/bin/sh
# tmpdir.sh: prints the folder for the temporary files of `make test`.
# The tests start hundreds of nodes, and each node syncs its files at every change. In memory, that costs much less.
# /dev/shm is used only if it has 4 GiB free and may hold programs. In most containers it is smaller, and mounted with noexec.
set -eu
memory=/dev/shm

is_usable() {
  [ -d $memory ] && [ -w $memory ] && [ -r /proc/mounts ] || return 1
  ! grep -q " $memory .*noexec" /proc/mounts || return 1
  [ "$(df -Pk $memory | awk 'NR == 2 { print $4 }')" -ge 4194304 ]
}

if [ -z "${TMPDIR:-}" ] && is_usable; then
  echo $memory
else
  echo "${TMPDIR:-/tmp}"
fi
