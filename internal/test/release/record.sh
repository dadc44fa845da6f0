#!/usr/bin/env bash
# Records the checked-out commit as a release, for the compatibility tests of all later versions.
set -euo pipefail
cd "$(dirname "$0")/../../.."

fail() { echo "$1" >&2; exit 1; }

version=${1:-}
list=internal/test/release/releases.txt
logs=$PWD/fsm/testdata/releases/$version.gob.gz
fields=$PWD/fsm/testdata/releases/$version.fields.gz
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "name the release: $0 1.2.0"
! grep -q "^$version " "$list" || fail "$version is recorded already, and a recording never changes"
[[ -z $(git status --porcelain) ]] || fail "commit your changes first: the release is built from HEAD"
command -v pg_dump >/dev/null || fail "pg_dump is not on the PATH: install the PostgreSQL client"

trap 'git checkout -q "$list"; rm -f "$logs" "$fields"' EXIT
echo "$version $(git rev-parse HEAD)" >>"$list"
# The tests left out repeat the logs of others, or apply none of their own.
go test ./fsm -skip 'TestRecordedLogs|TestOldLogs|TestReplicasAgree|TestNoCommandIsUnbounded|FullDisk|Fuzz' -record "$logs" -record-fields "$fields"
go test ./fsm -run "TestRecordedLogs/$version" # fails if no test had a command accepted
REQUIRE_TOOLS=1 go test -tags clusters ./internal/test/compat -run TestEveryReleaseIsRecorded -record
trap - EXIT
# These were for the comparison with the release before.
rm -f internal/test/release/routines.patch
find internal/test/compat/testdata \( -name surface.txt -o -name openapi.json.gz \) ! -path "*/$version/*" -delete
echo "Recorded $version. Commit these files:"
git status --short
