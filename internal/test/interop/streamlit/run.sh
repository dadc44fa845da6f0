#!/bin/sh
# run.sh: signs people with and without the role in to the manual's Streamlit app. Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
block() { recipe integrations/streamlit.md "$1"; }
download() {
  npm install --silent --no-audit --no-fund --prefix ..
  python3 -m venv venv
  eval "venv/bin/$(block 1 | grep '^pip ') -q --no-compile --disable-pip-version-check streamlit==1.67.0 Authlib==1.9.12"
}
. ../part.sh

adapt() { sed "s|https://app.example.com|$app|g; s|https://auth.example.com|$issuer|"; }
start_keystone
block 1 | grep -v '^pip ' | adapt | sh -e >/dev/null
keystone role create analyst >/dev/null
keystone user roles alice --add analyst >/dev/null
for person in bob carol; do
  keystone user create --username $person --email $person@example.org --password-file password >/dev/null
done
keystone user roles carol --remove user >/dev/null # she has no role at all

mkdir .streamlit
block 2 | adapt | sed "s|CLIENT_SECRET|$(new_secret streamlit)|; s|RANDOM_SECRET|$(openssl rand -hex 32)|" >.streamlit/secrets.toml
block 3 >app.py
# Without an address, Streamlit asks a service on the internet for this machine's address.
serve streamlit venv/bin/streamlit run app.py --server.address localhost --server.port 3000 --server.headless true \
  --server.fileWatcherType none --browser.gatherUsageStats false
await listens 3000
node login.mjs "$issuer" "$app" || fail 'The Streamlit app does not work as the manual says.'
