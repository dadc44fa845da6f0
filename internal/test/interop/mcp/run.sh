#!/bin/sh
# run.sh: runs the manual's MCP server and its test client, which registers itself. Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
download() { npm init --yes >/dev/null && recipe examples/mcp.md 1 | sh -e >/dev/null; }
. ../part.sh

start_keystone
recipe integrations/mcp.md 1 | sh -e >/dev/null
recipe examples/mcp.md 2 >server.mjs
recipe examples/mcp.md 4 >client.mjs
serve server node server.mjs
await listens 3000
serve client node client.mjs
client=$!
await grep '^Open ' client.log

server=$app/mcp app=http://localhost:3001 # the browser returns to the client
sign_in alice "$(sed -n 's/^Open //p' client.log)"
grep -q 'id="consent-allow"' page.html || fail "Keystone does not ask alice for consent: $url (status $status)"
visit alice "$issuer/consent" -H "Origin: $issuer" -d "r=$(sed -n 's/.*name="r" value="\([^"]*\)".*/\1/p' page.html)" -d answer=allow
[ "$status ${url%%\?*}" = "200 $app/callback" ] || fail "The browser does not return to the client: $url (status $status)"
await test ! -d "/proc/$client"
wait "$client" || fail 'The client has failed.'
grep -qx "You are $(keystone user show alice --json | jq -er .id)" client.log || fail "The tool whoami does not return alice's ID."

answers() {
  curl -sS -o /dev/null -w '%{http_code}' "$server" -H "Authorization: Bearer $1" -H 'Content-Type: application/json' \
    -H 'Accept: application/json, text/event-stream' -d '{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}'
}
issue_tokens "$server" read:notes
expect_answers 'no token' '' 401
expect_answers 'a token with the signature of another token' "${good%.*}.${revoked##*.}" 401
check_tokens 200 401 200
echo 'The MCP client registers itself and calls a tool as alice. The server refuses foreign tokens, and does not notice revocations.'
