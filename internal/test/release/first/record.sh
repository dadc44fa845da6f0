#!/usr/bin/env bash
# Writes the logs of release 0.1.0 to the named file. That release had no recorder, so this adds one to a copy of its source.
# It made fsm/testdata/releases/0.1.0.gob.gz.
set -euo pipefail
RECORD_TO=$(realpath "${1:?name the file to write}")
export RECORD_TO
here=$(realpath "$(dirname "$0")")
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT

git -C "$here/../../../.." archive "$(awk '$1 == "0.1.0" { print $2 }' "$here/../releases.txt")" | tar -x -C "$old"
cd "$old/fsm"
cp "$here/record_test.go.txt" record_test.go
cp "$here/rare_test.go.txt" rare_test.go
sed -i '/^func (m \*machine) deliver(/a m.recordEntries(batch)' helpers_test.go
sed -i 's|os.Exit(m.Run())|if m.Run() == 0 { if err := writeRecording(os.Getenv("RECORD_TO")); err != nil { panic(err) } }|' main_test.go
# The tests left out repeat the logs of others, or break the store on purpose.
go test -tags hashicorpmetrics -count=1 -skip 'TestReplicasAgree|TestImpossibleRows|FullDisk|Fuzz' .
