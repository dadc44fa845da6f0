#!/bin/sh
# Prints the licences of everything that is compiled or embedded into the program, for the system in GOOS (default: Linux).
set -eu
cd "$(dirname "$0")/.."
export LC_ALL=C
heading() { printf '\n======== %s ========\n\n' "$1"; }

echo "Keystone contains the following software."
heading Go
cat "$(go list -m -f '{{.Dir}}' golang.org/x/sys)/LICENSE" # the same text; some distributions remove it from GOROOT

modules=$(GOOS=${GOOS:-linux} go list -deps \
	-f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/keystone)
echo "$modules" | sort -u | while read -r module folder; do
	found=
	for text in "$folder"/[Ll][Ii][Cc][Ee][Nn][CcSs][Ee]* "$folder"/COPYING* "$folder"/NOTICE*; do
		[ -f "$text" ] || continue
		heading "$module: ${text##*/}"
		cat "$text"
		found=yes
	done
	[ -n "$found" ] || { echo "$module has no licence file" >&2; exit 1; }
done

heading "Libraries of the console"
gzip -dc web/built/console/assets/licences.md.gz
heading "Swagger UI and Redoc"
gzip -dc web/docs/licences.txt.gz
heading "The Geist font"
cat web/ui/geist-licence.txt
