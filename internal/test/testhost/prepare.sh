#!/bin/sh
# prepare.sh FILES SCRATCH COMMAND...: turns new mount, network and process namespaces into a Debian host on which the packages that
# are unpacked in FILES have just been installed, and runs the command there.
set -eu
[ $$ = 1 ] || { echo "This script must be the first process of its namespace." >&2 && exit 1; }
PATH=$PATH:/usr/sbin
files=$1 scratch=$2
shift 2

mount -t tmpfs tmpfs "$scratch"
cp -a "$files/etc" "$files/usr" "$files/var" "$scratch"
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/scratch
mount --move "$scratch" /run/scratch
for folder in etc usr var; do
  mkdir "/run/scratch/$folder.work"
  mount -t overlay -o "lowerdir=/$folder,upperdir=/run/scratch/$folder,workdir=/run/scratch/$folder.work" overlay "/$folder"
done
mount -t tmpfs -o mode=755 tmpfs /home
ip link set lo up

# What the packages' own scripts do.
chown -R root:root /etc/sudo* /usr/bin/sudo /usr/libexec/sudo
chmod 4755 /usr/bin/sudo
chmod 440 /etc/sudoers
rm -rf /etc/sssd/sssd.conf /etc/sssd/conf.d/* /etc/ssh/sshd_config.d/* /etc/ssh/ssh_host_* /etc/sudoers.d/* /var/lib/sss/db/* /var/lib/sss/mc/*
cp /usr/share/openssh/sshd_config /etc/ssh/sshd_config
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
grep -q '^sshd:' /etc/passwd || useradd --system --no-log-init --home-dir /run/sshd sshd
sed -i -E 's/^(passwd|group|shadow):.*/\1: files systemd sss/' /etc/nsswitch.conf
DEBIAN_FRONTEND=noninteractive pam-auth-update --package --force

# What differs from a real host: no dictionary of words, no audit of the kernel, no slow greetings, and no DNS.
echo 'dictcheck = 0' >>/etc/security/pwquality.conf
sed -i '/pam_loginuid\|pam_motd/d' /etc/pam.d/sshd
echo "127.0.0.1 localhost $(uname -n)" >/etc/hosts
# The tests' refused logins all come from one address, which newer versions of sshd would block.
mkdir -p /run/sshd
if sshd -t -o PerSourcePenalties=no 2>/dev/null; then echo 'PerSourcePenalties no' >>/etc/ssh/sshd_config; fi

"$@"
