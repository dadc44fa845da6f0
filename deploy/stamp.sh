#!/bin/sh
# Sets the version in the charts, manifests and Compose files under a folder, so that they ask for that version's image.
# If the folder has the SDKs for services, they get the version too.
#
#   deploy/stamp.sh VERSION FOLDER
set -eu
find "$2" -name Chart.yaml -exec sed -i -e "s/^version: .*/version: $1/" -e "s/^appVersion: .*/appVersion: \"$1\"/" {} +
find "$2" \( -name keystone.yaml -o -name docker-compose.yml -o -path '*/deploy/compose/*.yml' \) -exec sed -i -E "s/(image: \"?keystone:)[^\"]*/\1$1/" {} +

[ -d "$2/sdk" ] || exit 0
cd "$2/sdk"
sed -i "s|^  <version>.*|  <version>$1</version>|" java/pom.xml
sed -i "/\"name\": \"@keystone-auth\/sdk\"/{n;s/\"version\": \".*\"/\"version\": \"$1\"/;}" js/package.json js/package-lock.json
# Python knows only a few suffixes for early releases. Any other becomes a local version, as in 1.2.0+acme.
for_python=$(echo "$1" | sed -E '/^[0-9.]+-(alpha|beta|rc|dev)\.?[0-9]*$/!{s/\+/-/;s/-/+/;}')
sed -i "s/^version = .*/version = \"$for_python\"/" python/pyproject.toml
