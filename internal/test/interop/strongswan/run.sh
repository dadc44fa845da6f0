#!/bin/sh
# run.sh: signs in to strongSwan by IKEv2 and EAP-MSCHAPv2, and has Keystone close the tunnels. They are IKE SAs without a child SA,
# so the kernel needs no ESP. Called by ../run.sh, in a copy of this folder.
set -eu
cd "$(dirname "$0")"
download() { unpack strongswan-charon strongswan-swanctl libcharon-extra-plugins libcharon-extauth-plugins libstrongswan-standard-plugins; }
. ../part.sh
. ../vpn.sh

vpn_recipe 1 | sh -e >client.log 2>&1
secret=$(new_secret vpn)

# control SIDE COMMAND... runs swanctl for the gateway or the laptop.
control() {
  side=$1 && shift
  swanctl "$@" --uri "unix://$home/$side.vici" 2>>swanctl.log
}

# start_charon SIDE [COMMAND...] reads further settings from SIDE.conf. Each charon has its own /run for its process ID.
start_charon() {
  side=$1 && shift
  cat >>"$side.conf" <<END
charon {
  load = random nonce openssl pem pkcs1 pkcs8 x509 pubkey hmac kdf kernel-netlink socket-default vici eap-identity eap-mschapv2 eap-radius
  plugins { vici { socket = unix://$home/$side.vici } }
  filelog { stderr { default = 1 } }
}
END
  rm -f "$home/$side.vici"
  serve "$side" "$@" env "STRONGSWAN_CONF=$PWD/$side.conf" unshare --mount sh -c 'mount -t tmpfs tmpfs /run && exec /usr/lib/ipsec/charon'
  await control "$side" --stats
}

# start_gateway SCRIPT uses the guide's settings after sed has run the script on them.
start_gateway() {
  [ -z "${gateway-}" ] || { kill "$gateway" && wait "$gateway"; }
  vpn_recipe 2 | sed "$1" >gateway.conf
  start_charon gateway
  gateway=$!
  control gateway --load-all --file "$PWD/gateway.swanctl" >>swanctl.log
}

mkdir private
cp "$home/gateway.key" private
cat >gateway.swanctl <<END
connections { vpn {
  pools = people
  local {
    certs = $home/gateway.crt
    id = 192.0.2.1
  }
  $(vpn_recipe 3)
} }
pools { people { addrs = 198.51.100.0/24 } }
END
start_charon laptop ip netns exec laptop

# connect NAME PASSWORD opens one more tunnel.
connect() {
  count=$((${count-0} + 1))
  cat >laptop.swanctl <<END
connections { tunnel$count {
  remote_addrs = 192.0.2.1
  vips = 0.0.0.0
  unique = never
  local {
    auth = eap-mschapv2
    id = device$count
    eap_id = "$1"
  }
  remote {
    certs = $home/gateway.crt
    id = 192.0.2.1
  }
} }
secrets { eap { secret = "$2" } }
END
  control laptop --load-all --clear --file "$PWD/laptop.swanctl" >>swanctl.log
  control laptop --initiate --ike "tunnel$count" --timeout 120 >initiate.log
}

has_tunnels() { control gateway --list-sas >tunnels.log && [ "$(grep -c ESTABLISHED tunnels.log)" = "$1" ]; }
requests() { grep -c 'received RADIUS DAE' gateway.log; }
was_asked_since() { [ "$(requests)" -gt "$1" ]; }

# lifetime prints the seconds after which the gateway will close its newest tunnel, unless that is rekeyed.
lifetime() { sed -n 's/.*maximum IKE_SA lifetime \([0-9]*\)s/\1/p' gateway.log | tail -n 1; }

lock_down() {
  keystone user lock-down "$1" --json >lock-down.log
  jq -e '.unconfirmed_devices | length == 0' lock-down.log >/dev/null || fail "The lock-down of $1 is not confirmed."
  await has_tunnels 0
}

# lock_down_typed PERSON opens tunnels whose identities are not text, beside a usual one. The laptop removes the prefix keyid.
lock_down_typed() {
  keystone user create --username "$1" --password-file password >/dev/null
  phone=$(device_password "$1" vpn phone)
  for type in '' 'keyid:{200}:' 'keyid:{70000}:' 'keyid:asn1gn:' 'keyid:ipv4:' 'keyid:{201}:'; do
    connect "$type$1" "$phone" || fail "$type$1 can't connect."
  done
  lock_down "$1"
}

start_gateway ''
keystone user create --username bob --password-file password >/dev/null
phone=$(device_password bob vpn phone)
! connect alice "$(cat password)" || fail 'The account password opens a tunnel.'
await audit_has wrong_device_password
{ connect bob "$phone" && connect bob "$phone" && has_tunnels 2; } || fail 'bob has not got two tunnels.'
[ "$(lifetime)" -gt 3600 ] || fail 'With accounting, a tunnel lasts only an hour.'
lock_down bob
! connect bob "$phone" || fail 'bob connects after the lock-down.'
echo 'strongSwan accepts only device passwords, and a lock-down closes both tunnels from one address.'
lock_down_typed dave

start_gateway /accounting_send_class/d
lock_down_typed erin
echo 'A lock-down closes tunnels with any type of identity, with and without Class.'
keystone user create --username carol --password-file password >/dev/null
connect carol "$(device_password carol vpn phone)" || fail "carol can't connect."
control gateway --terminate --ike vpn >>swanctl.log
await has_tunnels 0
before=$(requests)
lock_down carol
! was_asked_since "$before" || fail 'Keystone has ignored an Accounting-Stop without Class.'
echo 'An Accounting-Stop without Class ends the record of a tunnel.'

start_gateway /accounting/d
connect alice "$(device_password alice vpn old)" || fail "alice can't connect."
control gateway --terminate --ike vpn >>swanctl.log
keystone device-password revoke "$(jq -r .id old.json)" --user alice >/dev/null
await was_asked_since "$before"
phone=$(device_password alice vpn new)
connect alice "$phone" || fail "alice can't connect with a new password."
sleep 65 # two rounds in which Keystone repeats Disconnect-Requests
has_tunnels 1 || fail 'A repeated Disconnect-Request has closed a valid tunnel.'
connect alice@example.org "$phone" || fail "alice can't connect with her email address."
keystone user lock-down alice --json >lock-down.log
jq -e '.unconfirmed_devices | length > 0' lock-down.log >/dev/null || fail 'The lock-down is confirmed without accounting.'
await has_tunnels 0
echo 'Without accounting, a later tunnel stays open, and a lock-down also finds a sign-in by email address.'

keystone user create --username frank --password-file password >/dev/null
connect 'keyid:{200}:frank' "$(device_password frank vpn phone)" || fail "frank can't connect."
[ "$(lifetime)" -le 3600 ] || fail "Without accounting, a tunnel lasts $(lifetime) seconds."
control laptop --rekey --ike "tunnel$count" >>swanctl.log
await grep -q 'lifetime reduced to' gateway.log
left=$(sed -n 's/.*lifetime reduced to \([0-9]*\)s/\1/p' gateway.log)
[ "$left" -le 3600 ] || fail "After rekeying, the tunnel lasts $left seconds."
echo "Without accounting, the gateway will close a tunnel that Keystone can't name in $left seconds, even after an early rekeying."
