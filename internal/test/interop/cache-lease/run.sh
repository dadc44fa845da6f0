#!/bin/sh
# run.sh: follows the steps of the page "Check tokens", whose service caches the answers of three nodes.
# Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
block() { recipe connect/check-tokens.md "$1"; }
download() { block 3 | sed 's/cd "[^"]*" && //' | sh -e >/dev/null; }
. ../part.sh

start_keystone --nodes 3
ln -s data keystone-dev # where "make run" keeps the cluster, and where the page's commands look for it
unset KEYSTONE_DATA
eval "$(block 1 | grep -v CHECKOUT)"
eval "$(block 2)" >introspection.log 2>&1
grep -qF '"active":true' introspection.log || fail 'The test token is not active.'
block 4 >server.mjs
serve server node server.mjs
server=$!
await listens 3000

answers() { curl -sS -o answer.log -w '%{http_code}' -H "Authorization: Bearer $1" "$app"; }
cache_hits() { [ "$(answers "$1")" = 200 ] && jq -e .cacheHits answer.log; }
is_cached() { before=$(cache_hits "$1") && [ "$(cache_hits "$1")" -gt "$before" ]; }

expect_answers 'no token' '' 401
expect_answers 'a token without the scope' "$(keystone dev token --api trades --user bob --scope read:invoices)" 403
await is_cached "$TOKEN"
[ "$(jq -r .caller answer.log)" = "$(keystone user show test-user --json | jq -er .id)" ] || fail 'The service does not know its caller.'
eval "$(block 6 | grep -v -e CHECKOUT -e kill)" >refusal.log 2>&1
grep -qF '"limit":100,' refusal.log || fail 'The service answers with a cached limit after the limit was lowered.'
grep -q 'HTTP/1.1 401' refusal.log || fail "The service accepts a cached token after the user's sessions have ended."

issue_tokens https://trades.example read:trades
await is_cached "$good"
check_tokens 200 401 401

kill "$server"
await test ! -d "/proc/$server"
wait "$server" || fail 'The service does not end cleanly.'
echo 'The service answers from its cache, and refuses a cached token right after the end of its session or a lock-down.'
