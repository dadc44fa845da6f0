#!/bin/sh
# Written by Keystone. A timer runs this every minute. It hides Keystone's users and groups that have the name or number of a local
# one, and downloads the list of revoked SSH certificates. Files are replaced atomically, and stay as they are after a failure.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
folder=/etc/keystone-host

# names FILE and numbers FILE print those of /etc/passwd or /etc/group that Keystone could also have.
names() { awk -F : '$1 ~ /^[a-z][a-z0-9._-]*$/ { print $1 }' "$1" | sort -u; }
numbers() { awk -F : '$3 ~ /^[0-9]+$/ && $3 >= 1000 { print $3 }' "$1" | sort -u; }
# equals ATTRIBUTE turns each line into a part of an LDAP filter.
equals() { awk -v attribute="$1" '{ printf "(%s=%s)", attribute, $0 }'; }

hide_local_accounts() {
  snippet=/etc/sssd/conf.d/keystone-local.conf
  gids=$(numbers /etc/group | equals gidNumber)
  users=$(names /etc/passwd | equals uid)$(numbers /etc/passwd | equals uidNumber)
  groups=$(names /etc/group | equals cn)
  settings="# Generated from /etc/passwd and /etc/group by $0.
[domain/keystone]
filter_users = $(names /etc/passwd | paste -s -d ,)
filter_groups = $(names /etc/group | paste -s -d ,)
ldap_user_search_base = @PEOPLE_DN@?subtree?(!(|$users$gids))
ldap_group_search_base = @BASE_DN@?subtree?(!(|$groups$gids))"
  [ "$settings" != "$(cat "$snippet" 2>/dev/null)" ] || return 0
  (umask 077 && printf '%s\n' "$settings" >"$snippet.new")
  mv "$snippet.new" "$snippet"
  if [ -d /run/systemd/system ]; then
    systemctl try-restart sssd
  else
    echo "Restart SSSD, because the local accounts have changed." >&2
  fi
}

# download URL FILE CHECK... replaces the file if the command CHECK accepts the new one. The server's certificate may come from a
# public authority, or from the one that LDAP uses.
download() {
  address=$1 file=$2
  shift 2
  new=$(mktemp "$file.XXXXXX")
  if { curl -fsg --max-time 10 -o "$new" "$address" || curl -fsSg --max-time 10 --cacert "$folder/ca.pem" -o "$new" "$address"; } &&
    "$@" "$new" >/dev/null && chmod 644 "$new" && mv "$new" "$file"; then
    return 0
  fi
  rm -f "$new"
  return 1
}

# check_authority FILE refuses an SSH authority that was replaced before. Restoring an old backup brings one back, and it may be stolen.
# shellcheck disable=SC2317 # download calls it
check_authority() {
  ssh-keygen -l -f "$1" || return 1
  if grep -qsxF -f "$1" "$folder/former-ssh-authorities"; then
    : >"$folder/ssh-authority.pub" # the cluster no longer knows this one, and can't revoke its certificates
    echo "Keystone offers an SSH authority that was replaced earlier, so this host refuses all certificates. Run: keystone ssh authority replace" >&2
    return 1
  fi
  grep -qxF -f "$1" "$folder/ssh-authority.pub" || cat "$folder/ssh-authority.pub" >>"$folder/former-ssh-authorities"
}

hide_local_accounts
while read -r url; do
  download "$url/ssh/revoked.krl" "$folder/revoked.krl" ssh-keygen -Q -f || continue
  case $url in
  # Without TLS, anybody on the network could send an authority of their own.
  https://*) download "$url/ssh/authority.pub" "$folder/ssh-authority.pub" check_authority || continue ;;
  esac
  exit 0
done <"$folder/urls"
echo "Can't update the list of revoked SSH certificates or the SSH authority from any address in $folder/urls." >&2
exit 1
