#!/bin/sh
# maven.sh ARGUMENT...: runs Maven in this folder, and prints its output only if it fails.
set -eu
cd "$(dirname "$0")"
# Short runs end sooner without the optimizing compiler.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS-}"
output=$(mvn --batch-mode --no-transfer-progress "$@" 2>&1) || { printf '%s\n' "$output" >&2; exit 1; }
