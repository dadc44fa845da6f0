#!/bin/sh
# Written by Keystone. Run this as root to connect a host to the client @CLIENT_ID@. It installs the files beside it.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd "$(dirname "$0")"

fail() {
  echo "Nothing was changed. $1" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || fail "Run this script as root."
for program in sssd sss_ssh_authorizedkeys sshd ssh-keygen visudo curl; do
  command -v "$program" >/dev/null ||
    fail "$program is missing. On Debian and Ubuntu, run: apt install sssd-ldap libnss-sss libpam-sss openssh-server sudo curl"
done
# Replacing another directory or source of keys could lock out the administrators who use it.
if [ -s /etc/sssd/sssd.conf ] && ! grep -q '^# Written by Keystone' /etc/sssd/sssd.conf; then
  fail "/etc/sssd/sssd.conf has other settings. Move it away if Keystone replaces them."
fi
grep -qiE '^[[:space:]]*Include[[:space:]]+(/etc/ssh/)?sshd_config\.d/\*\.conf' /etc/ssh/sshd_config ||
  fail "Add this line at the top of /etc/ssh/sshd_config: Include /etc/ssh/sshd_config.d/*.conf"
if grep -hsiE '^[[:space:]]*AuthorizedKeysCommand[[:space:]=]' /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf |
  grep -qvE 'keystone-host|[[:space:]=]none[[:space:]]*$'; then
  fail "sshd already has an AuthorizedKeysCommand, and can run only one. Remove it from the settings in /etc/ssh first."
fi
if grep -q '^@SUDO_GROUP@:' /etc/group; then
  fail "This host has a local group @SUDO_GROUP@, whose members would get sudo. Delete that group first."
fi
mkdir -p /run/sshd # sshd -t needs it, and it exists only while sshd runs
sshd -t || fail "The current settings of sshd have an error."
visudo -cqf etc/sudoers.d/keystone || fail "etc/sudoers.d/keystone has an error."

secret=$(sed -n 's/^ldap_default_authtok = //p' etc/sssd/sssd.conf)
if [ "$secret" = CLIENT_SECRET ]; then
  if [ -t 0 ]; then
    printf 'Secret of the client @CLIENT_ID@ (empty keeps the installed one): ' >&2
    trap 'stty echo' EXIT
    trap 'exit 1' INT
    stty -echo
  fi
  read -r secret || true
  [ ! -t 0 ] || { stty echo && echo >&2; }
  if [ -z "$secret" ] && grep -qsxF 'ldap_default_bind_dn = @BIND_DN@' /etc/sssd/sssd.conf; then # not the secret of another client
    secret=$(sed -n 's/^ldap_default_authtok = //p' /etc/sssd/sssd.conf)
  fi
  [ -n "$secret" ] || fail "Enter the client's secret, or pass it on standard input."
fi

# bind_status URL prints curl's status for a bind with the secret. The search finds nothing, because some versions of curl hang after an entry.
bind_status() {
  set -- "$1/@BASE_DN@?dc?base?(cn=none)"
  [ ! -s etc/keystone-host/ca.pem ] || set -- --cacert etc/keystone-host/ca.pem "$1"
  printf 'user = "@BIND_DN@:%s"\n' "$(printf '%s\n' "$secret" | sed 's/[\\"]/\\&/g')" |
    curl -q -sg -K - --noproxy '*' --max-time 10 --ssl-reqd -o /dev/null "$@" && echo 0 || echo $?
}
# A mistyped secret would replace a working one, and lock out all of Keystone's users.
status=
for url in $(sed -n 's/^ldap_uri = //p' etc/sssd/sssd.conf | tr , ' '); do
  status=$(bind_status "$url")
  [ "$status" != 67 ] || fail "Keystone refuses this secret for @CLIENT_ID@. Check the secret, and that the client is enabled and allows this host's address."
  [ "$status" != 0 ] || break
done
[ "$status" = 0 ] ||
  echo "Warning: the secret was not checked, because curl could not connect by LDAP (status $status). If logins fail, write the settings again." >&2

umask 022
while read -r mode file; do
  install -D -o root -g root -m "$mode" ".$file" "$file"
done <<'FILES'
@FILES@
FILES
{
  sed '/^ldap_default_authtok = /d' etc/sssd/sssd.conf
  printf 'ldap_default_authtok = %s\n' "$secret"
} >/etc/sssd/sssd.conf
mkdir -p /etc/sssd/conf.d
# Otherwise sudo goes by the groups that a session had when it began.
grep -qs '^Set group_source' /etc/sudo.conf || printf '\nSet group_source dynamic\n' >>/etc/sudo.conf

if command -v pam-auth-update >/dev/null; then
  DEBIAN_FRONTEND=noninteractive pam-auth-update --package --enable keystone-host sss mkhomedir </dev/null
  grep -q pam_localuser /etc/pam.d/common-auth ||
    echo "Warning: /etc/pam.d/common-auth was edited by hand, so it was left alone. Run pam-auth-update --force." >&2
else
  echo "Enable SSSD for PAM and NSS. On Red Hat and Fedora, run: authselect select sssd with-mkhomedir" >&2
fi

/usr/libexec/keystone-host/refresh || echo "Warning: SSH certificates are refused until this host has a revocation list." >&2
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  # sssd.conf starts these services itself.
  systemctl disable --now sssd-nss.socket sssd-pam.socket sssd-pam-priv.socket sssd-ssh.socket 2>/dev/null || true
  systemctl enable sssd.service
  systemctl restart sssd.service
  systemctl enable --now keystone-host-refresh.timer
  systemctl try-reload-or-restart ssh.service 2>/dev/null || systemctl try-reload-or-restart sshd.service
else
  echo "This host does not run systemd. Restart SSSD and sshd, and run /usr/libexec/keystone-host/refresh every minute." >&2
fi
echo "This host now accepts the users of @CLIENT_ID@. Keep this session open until you have tested a login." >&2
