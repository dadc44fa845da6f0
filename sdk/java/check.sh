#!/bin/sh
# check.sh KEYSTONE: lints this package, and tests it against a node of that program. Needs JDK 17 or later and Maven.
set -eu
KEYSTONE=$(realpath "${1:?usage: check.sh KEYSTONE}")
export KEYSTONE
cd "$(dirname "$0")"
rm -rf target
./maven.sh -Dmaven.compiler.failOnWarning -DargLine='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' checkstyle:check test dependency:copy-dependencies
grep -h '^Tests run' target/surefire-reports/*.txt
