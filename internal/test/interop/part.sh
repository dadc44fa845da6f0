# shellcheck shell=sh
# For parts that run an application beside their own node, in a network that has only the loopback interface. Needs root.
# A part defines the function download and then sources this file, which runs the part again inside that network.
. ../curl.sh

# unpack PACKAGE... puts Debian packages and their missing dependencies into the folder root, which only this part sees as /usr.
# Installing them would start services, change PAM, and remove the packages that they conflict with.
unpack() {
  # shellcheck disable=SC2046 # one word for each package
  apt-get download -qq "$@" $(apt-get install --simulate --no-install-recommends "$@" | awk '$1 == "Inst" { print $2 }') 2>apt.log ||
    fail "Can't download $*."
  for package in ./*.deb; do dpkg-deb -x "$package" root; done
  [ ! -d root/lib ] || cp -a root/lib root/usr
}

# recipe PAGE N prints the N-th block of code of a page of the manual.
recipe() { awk -v n="$2" '/^ *```/ { fences++; next } fences == 2 * n - 1' "$CHECKOUT/docs/$1"; }

if [ "${1-}" != inside ]; then
  download
  exec unshare --net --mount sh ./run.sh inside
fi
ip link set lo up
[ ! -d root ] || mount -t overlay -o "lowerdir=$PWD/root/usr:/usr" overlay /usr
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy
issuer=http://localhost:8000${realm-} app=http://localhost:3000 # all ports are free here
home=$(mktemp -d) # for programs that give up root, and so can't enter this folder
chmod 755 "$home"
servers=
trap 'kill $servers 2>/dev/null || true; wait; rm -rf "$home"' EXIT
trap 'exit 130' INT TERM

# serve NAME COMMAND... runs a server until the part ends.
serve() {
  log=$1.log && shift
  "$@" >>"$log" 2>&1 &
  servers="$servers $!"
}

await() {
  for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 1; done
  fail "Waited in vain for: $*"
}

listens() { ss -Hltn "sport = :$1" | grep -q .; }

# start_keystone [FLAG...] starts a node that has the user alice.
start_keystone() {
  KEYSTONE_PUBLIC_URL=$issuer keystone dev --nodes 1 --no-demo --no-rate-limit --port 8000 --data data --json "$@" >dev.json 2>dev.log &
  servers="$servers $!"
  await test -s dev.json
  export KEYSTONE_DATA="$PWD/data/node-1"
  printf %s Correct-Horse-7-Battery >password
  keystone user create --username alice --email alice@example.org --password-file password >/dev/null
  keystone user update alice --verified >/dev/null
}

new_secret() { keystone client rotate-secret "$1" --json | jq -er .client_secret; }

# token_of PERSON CLIENT prints an access token of a public client that has the password grant.
token_of() {
  curl -sS "$issuer/oauth2/token" -d grant_type=password -d "client_id=$2" -d "username=$1" --data-urlencode password@password -o token.log
  jq -er .access_token token.log || fail "$2 gets no token for $1."
}

# self_signed writes tls.crt and tls.key for localhost.
self_signed() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
    -keyout tls.key -out tls.crt 2>/dev/null
}

# issue_tokens AUDIENCE SCOPE sets good, revoked and foreign to tokens of alice that have the scope. The foreign one is from a client
# without the audience, and the others are from the client web.
issue_tokens() {
  keystone scope list --json | grep -qF "\"$2\"" || keystone scope create "$2" >/dev/null
  keystone role create tester --scope "$2" >/dev/null
  keystone user roles alice --add tester >/dev/null
  keystone client create web --public --first-party --grant-type password ${1:+--audience "$1"} >/dev/null
  keystone client create wiki --public --first-party --grant-type password >/dev/null
  good=$(token_of alice web) revoked=$(token_of alice web) foreign=$(token_of alice wiki)
  curl -fsS "$issuer/oauth2/revoke" -d client_id=web -d "token=$revoked" >/dev/null
}

# check_tokens GOOD FOREIGN REVOKED compares what the part's function answers prints for each token. After a lock-down, the good token
# must fare like the revoked one.
check_tokens() {
  expect_answers 'a good token' "$good" "$1"
  expect_answers 'a foreign token' "$foreign" "$2"
  expect_answers 'a revoked token' "$revoked" "$3"
  keystone user lock-down alice >/dev/null
  expect_answers 'a token from before a lock-down' "$good" "$3"
}

expect_answers() {
  got=$(answers "$2" | xargs)
  [ "$got" = "$3" ] || fail "The answers to $1 are '$got' instead of '$3'."
}
