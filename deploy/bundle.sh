#!/bin/sh
# Packs everything that a site without internet needs into one tarball: see deploy/BUNDLE.md, which is its front page.
# The programs, the tool that lists what is in them and the SDKs were built before: make bundle.
# The same commit and the same versions of the build tools make the same bytes.
#
#   deploy/bundle.sh VERSION FOLDER [BIN]
set -eu
umask 022
cd "$(dirname "$0")/.."
version=$1 out=$2 bin=${3:-bin}
name=keystone-$version-bundle
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
export COMPLETER="$bin/keystone"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/$name
mkdir -p "$out" "$tree/bin" "$tree/packages" "$tree/charts" "$tree/sbom"

for arch in amd64 arm64; do
	install -D -m 755 "$bin/linux-$arch/keystone" "$tree/bin/linux-$arch/keystone"
	deploy/package.sh "$version" "$tree/packages" $arch "$bin/linux-$arch/keystone" > /dev/null
	"$bin/cyclonedx-gomod" bin -json -std -noserial -notimestamp -version "$version" \
		-output "$tree/sbom/keystone-linux-$arch.cdx.json" "$bin/linux-$arch/keystone" 2> /dev/null
done

cp -R "$bin/sdks" "$tree/sdks"

# The files keep their places, so that what the documents say of them is right here too.
cp Dockerfile docker-compose.yml "$tree"
mkdir "$tree/deploy"
for part in chrony compose systemd proxies prometheus grafana kubernetes helm; do cp -R "deploy/$part" "$tree/deploy/"; done
deploy/stamp.sh "$version" "$tree"
deploy/archive.sh "$tree/deploy/helm" keystone "$tree/charts/keystone-$version.tgz" > /dev/null

deploy/documents.sh "$tree"
sed "s/VERSION/$version/g" deploy/BUNDLE.md > "$tree/README.md"

(cd "$tree" && find . -type f | LC_ALL=C sort | sed 's|^\./||' | xargs sha256sum > "$work/sums") # names here have no blanks
mv "$work/sums" "$tree/SHA256SUMS"
deploy/archive.sh "$work" "$name" "$out/$name.tar.gz"
