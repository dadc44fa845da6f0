#!/bin/sh
# run.sh: gives both recipes for Spring a good, a foreign and a revoked token. Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
download() { mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib; }
. ../part.sh

export KEYSTONE_TOKEN_FORMAT=jwt # also for the foreign token, which must be refused for its audience
start_keystone
keystone client create orders --audience https://orders.example >/dev/null
issue_tokens https://orders.example read:orders
ORDERS_SECRET=$(new_secret orders)
export ORDERS_SECRET

javac -cp 'lib/*' -d classes Api.java
for block in 4 5; do
  recipe integrations/spring.md $block | sed "s|https://auth.example.com|$issuer|" >$block.yaml
  serve spring$block java -cp 'classes:lib/*' example.Api --server.port=300$block --spring.config.location=file:$block.yaml
  await listens 300$block
done

# answers TOKEN asks Spring with signatures, and Spring with introspection.
answers() { curl -sS -H "Authorization: Bearer $1" -o 'answer-#1' -w '%{http_code} ' 'http://localhost:[3004-3005]/'; }
check_tokens '200 200' '401 401' '200 401'
echo 'Spring refuses foreign tokens. With introspection, it refuses revoked tokens at once.'
