#!/bin/sh
# Writes what every archive has beside the program: front page, manual, changes and licences.
#
#   deploy/documents.sh FOLDER      bin/keystone, or the program in COMPLETER, writes the manual
set -eu
cd "$(dirname "$0")/.."
"${COMPLETER:-bin/keystone}" docs "$1/docs" >/dev/null # at a terminal, it would ask you to open a temporary folder
cp LICENSE "$1"
cp deploy/README.md.in "$1/README.md"
for page in CHANGELOG.md SECURITY.md; do
  sed -E 's|\]\((docs/[^)#]*)\.md|](\1.html|g' "$page" > "$1/$page"
done
deploy/licenses.sh > "$1/THIRD-PARTY-LICENSES"
