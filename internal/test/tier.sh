#!/usr/bin/env bash
# tier.sh TAG: prints the arguments with which go test runs only the tests in files with that build tag. README.md explains the tiers.
# Run it in the root of the repository.
set -euo pipefail
tag=${1:?usage: tier.sh clusters|system}

# The file names have no spaces. Those of deploy/tools belong to another module, and have neither tag.
files=$(grep -rlE --include='*_test.go' --exclude-dir=node_modules --exclude-dir=bin "^//go:build $tag( |\$)" .)

# shellcheck disable=SC2086 # a list of words
names=$(sed -nE 's/^func ((Test|Fuzz|Example)[A-Za-z0-9_]*)\(.*/^\1$/p' $files | sort -u | paste -s -d '|' -)

# The packages with most tests go first, so that no long one is left to run alone at the end.
# shellcheck disable=SC2086
packages=$(wc -l $files | awk '
  sub("/[^/]*$", "", $2) { lines[$2] += $1 }
  END { for (folder in lines) print lines[folder], folder }
' | sort -rn | cut -d ' ' -f 2)

echo "-run $names"
echo "$packages"
