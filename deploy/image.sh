#!/bin/sh
# Builds the Dockerfile around a program that was built before, and saves the image for docker load, podman load or ctr
# images import. It needs buildah, but no daemon, registry or emulator.
#
#   deploy/image.sh VERSION FOLDER [ARCH [PROGRAM]]
set -eu
umask 022
cd "$(dirname "$0")/.."
version=$1 out=$2
arch=${3:-$(go env GOARCH)}
program=${4:-bin/keystone}
file=$out/keystone-$version-image-$arch.tar
work=$(mktemp -d)
trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT

install -D -m 755 "$program" "$work/context/bin/keystone"
install -D -m 644 deploy/compose/data/.keep "$work/context/deploy/compose/data/.keep"
cp deploy/compose/tmp.tar "$work/context/deploy/compose"
cp LICENSE "$work/context"
deploy/licenses.sh > "$work/context/THIRD-PARTY-LICENSES"
mkdir -p "$out"
rm -f "$file"

# No registry is asked, but buildah would fail if these variables named a file that does not exist.
unset DOCKER_CONFIG REGISTRY_AUTH_FILE
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
# Docker's format, because that of OCI has no health check.
image=$(buildah build --quiet --isolation chroot --pull-never --format docker --platform "linux/$arch" --target prebuilt \
	--timestamp "${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || echo 0)}" \
	--label "org.opencontainers.image.version=$version" --file "$PWD/Dockerfile" "$work/context")
buildah push --quiet "$image" "docker-archive:$file:keystone:$version"
buildah rmi --all > /dev/null # without root, only buildah may remove the files of the image's user
echo "$file"
