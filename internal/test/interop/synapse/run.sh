#!/bin/sh
# run.sh: signs in to Synapse with the recipe of the manual, outlasts Keystone's idle limit, and locks the person down.
# Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
download() { python3 -m venv venv && venv/bin/pip install -q --no-compile --disable-pip-version-check 'matrix-synapse[oidc]==1.163.2'; }
. ../part.sh

export KEYSTONE_OUTBOUND_ALLOW=127.0.0.1,::1 KEYSTONE_SIGN_IN_IDLE_MINUTES=1
start_keystone
recipe integrations/synapse.md 1 | sed "s|https://matrix.example.com|$app|g" | sh -e >/dev/null
echo "ed25519 a_test $(openssl rand -base64 32 | tr -d =)" >signing.key
cat >homeserver.yaml <<END
server_name: localhost
public_baseurl: $app/
report_stats: false
trusted_key_servers: []
federation_domain_whitelist: []
send_federation: false
signing_key_path: signing.key
macaroon_secret_key: $(openssl rand -hex 32)
database: {name: sqlite3, args: {database: ":memory:"}}
listeners: [{port: 3000, bind_addresses: [127.0.0.1], type: http, resources: [{names: [client]}]}]
sso: {client_whitelist: ["$app/"]}
$(recipe integrations/synapse.md 2 | sed "s|https://auth.example.com|$issuer|; s|CLIENT_SECRET|$(new_secret synapse)|")
    skip_verification: true # of the metadata, whose URLs have no TLS here
END
serve synapse venv/bin/python -m synapse.app.homeserver -c homeserver.yaml
await curl -fs "$app/health"

matrix=$app/_matrix/client/v3
# Synapse has the browser of the person fetch a login token, which their chat program exchanges.
sign_in_to_synapse() {
  sign_in "$1" "$matrix/login/sso/redirect/oidc-keystone?redirectUrl=$app/health"
  curl -sS "$matrix/login" -d "{\"type\": \"m.login.token\", \"token\": \"${url#*loginToken=}\"}" | tee "$1.json" | jq -er .access_token >"$1.token" ||
    fail "$1 is not signed in to Synapse: $url (status $status)"
}
answers() { [ "$(curl -sS -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $(cat "$1.token")" "$matrix/account/whoami")" = "$2" ]; }

sign_in_to_synapse alice
jq -e '.expires_in_ms | . > 0 and . <= 30 * 86400000' alice.json >/dev/null || fail "Synapse doesn't end its sessions after 30 days."
# Bob's session is too short to be kept. His logout shows that the idle limit has passed for both.
keystone client update synapse --refresh-token-lifetime 60 >/dev/null
keystone user create --username bob --email bob@example.org --password-file password >/dev/null
sign_in_to_synapse bob
await answers bob 401
answers alice 200 || fail "Keystone's idle limit has signed alice out of Synapse."

began=$(date +%s)
keystone user lock-down alice >/dev/null
await answers alice 401
echo "Synapse keeps alice beyond the idle limit, and refuses her $(($(date +%s) - began)) seconds after a lock-down."
