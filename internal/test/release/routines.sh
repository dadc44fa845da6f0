#!/usr/bin/env bash
# Runs the last release's script tests and story, unchanged, against today's program. Arguments go to go test.
# With --accepted as the first argument, it expects the differences in routines.patch.
set -euo pipefail
cd "$(dirname "$0")/../../.."

read -r version commit < <(tail -n 1 internal/test/release/releases.txt)
scripts=$(mktemp -d)
trap 'rm -rf "$scripts"' EXIT
git archive "$commit:cmd/keystone/testdata" | tar -x -C "$scripts"

accepted=$PWD/internal/test/release/routines.patch
if [[ ${1:-} == --accepted ]]; then
  shift
  [[ ! -e $accepted ]] || patch --directory "$scripts" --strip 1 --input "$accepted"
fi

echo "Running the routines of $version."
REQUIRE_TOOLS=1 go test -vet=off -tags clusters,system -count=1 -timeout 30m ./cmd/keystone -run '^Test(Script|Story)$' "$@" -routines "$scripts"
