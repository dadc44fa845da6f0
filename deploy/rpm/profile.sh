# Says at root's login whether Keystone needs attention.
if [ -t 1 ] && [ -x /usr/bin/keystone ] && [ -r /etc/keystone/keystone.yaml ] && [ -r /var/lib/keystone ]; then
	/usr/bin/keystone health --notice --data /var/lib/keystone
fi
