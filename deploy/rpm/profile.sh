# Says at root's login whether Keystone needs attention. An enabled service has no configuration while its encrypted disk is locked.
if [ -t 1 ] && [ -x /usr/bin/keystone ] && [ "$(id -u)" = 0 ]; then
	if [ -e /etc/keystone/keystone.yaml ] || systemctl --quiet is-enabled keystone.service 2>/dev/null; then
		/usr/bin/keystone health --notice --data /var/lib/keystone
	fi
fi
