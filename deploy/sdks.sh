#!/bin/sh
# Packs the SDKs for Python, JavaScript and Java with the version of a release. Needs Python, npm, Maven and a JDK.
#
#   deploy/sdks.sh VERSION FOLDER
set -eu
umask 022
mkdir -p "$2"
version=$1 out=$(cd "$2" && pwd)
cd "$(dirname "$0")/.."
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

tar --create --mode='u=rwX,go=rX' --exclude=node_modules --exclude=target --exclude='.*_cache' --exclude=__pycache__ \
	--file "$work/sources.tar" sdk/java sdk/js sdk/python
tar --extract --file "$work/sources.tar" --directory "$work"
deploy/stamp.sh "$version" "$work"

"$(sdk/python/env.sh)" -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$out" "$work/sdk/python"
npm pack --loglevel error --pack-destination "$out" "$work/sdk/js" > /dev/null
"$work/sdk/java/maven.sh" -Dmaven.test.skip package
cp "$work/sdk/java/target/keystone-java-$version.jar" "$out"
cp "$work/sdk/java/pom.xml" "$out/keystone-java-$version.pom"
