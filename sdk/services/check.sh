#!/bin/sh
# check.sh KEYSTONE: builds a service with each of the packages for Go, Java, JavaScript and Python, outside the checkout, and runs
# the scenarios with them.
set -eu
KEYSTONE=$(realpath "${1:?usage: check.sh KEYSTONE}")
here=$(cd "$(dirname "$0")" && pwd)
SERVICES=$(mktemp -d)
trap 'rm -rf "$SERVICES"' EXIT
PYTHON=$("$here/../python/env.sh")
export KEYSTONE SERVICES PYTHON

# The services use the SDKs' own Express and Spring Boot.
npm ci --silent --no-audit --no-fund --ignore-scripts --prefix "$here/../js"
(cd "$here/../java" && ./maven.sh dependency:copy-dependencies)

cd "$SERVICES"
mkdir go java js python
"$here/../../deploy/sdks.sh" 1.2.3-check sdks

cp "$here/service.go.txt" go/main.go
eval "$("$here/../../internal/test/interop/goproxy.sh" "$SERVICES/proxy")"
(cd go && go mod init example.com/service && go get github.com/keystone-auth/keystone/client && go build -o service .) >go.log 2>&1 ||
  { cat go.log >&2; exit 1; }

cp "$here/service.mjs" js
(cd js && echo '{}' >package.json && npm install --silent --offline --no-audit --no-fund ../sdks/keystone-auth-sdk-1.2.3-check.tgz)
ln -s "$here/../js/node_modules/express" js/node_modules/

cp "$here/service.py" python
"$PYTHON" -m pip install --quiet --disable-pip-version-check --no-deps --no-compile --target python sdks/keystone_auth-1.2.3+check-py3-none-any.whl

cp -R "$here/../java/target/dependency" java/lib
cp sdks/keystone-java-1.2.3-check.jar java/lib
javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -cp 'java/lib/*' -d java "$here/Service.java"

node --test-reporter=spec "$here/scenarios.mjs"
