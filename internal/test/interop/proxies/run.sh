#!/bin/sh
# run.sh REPOSITORY: signs in to a website behind nginx, Caddy and Traefik, configured by "keystone proxy config". Called by
# ../run.sh, in a copy of this folder.
set -eu
(cd "$1" && internal/test/need/install.sh nginx caddy traefik)
cd "$(dirname "$0")"
PATH=$PATH:/usr/sbin:$("$1/internal/test/need/tools.sh")/bin
npm install --silent --no-audit --no-fund
for host in auth.example.com app.example.net; do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=proxy -keyout "$host.key" -out "$host.pem" \
    -addext "subjectAltName=DNS:$host" 2>/dev/null
done

KEYSTONE_TRUSTED_PROXIES=127.0.0.1 keystone dev --nodes 3 --no-demo --port "$(freeport)" --data data --json >dev.json 2>dev.log &
cluster=$!
trap 'kill $cluster; wait $cluster || true' EXIT
for _ in $(seq 240); do [ -s dev.json ] && break; sleep 0.5; done
[ -s dev.json ] || { cat dev.log >&2; exit 1; }

export KEYSTONE_DATA=data/node-1
printf %s Correct-Horse-7-Battery >password
keystone role create staff >/dev/null
keystone user create --username alice --email alice@example.org --password-file password --role user --role staff >/dev/null
keystone user update alice --verified >/dev/null
keystone user create --username bob --email bob@example.org --password-file password >/dev/null
keystone client create app --redirect-uri https://app.example.net/.keystone/callback --allowed-role staff --claim mail=email >/dev/null 2>&1
keystone client create shop --redirect-uri https://shop.example.net/callback --require-pkce=false >/dev/null 2>&1
node login.mjs
