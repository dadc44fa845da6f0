//go:build clusters

package sites_test

import (
	"os"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/keystone-auth/keystone/api"
)

// These checks belong to TestLinuxHostAtCutOffSite. They are about hosts that differ from a new installation of Debian.

// checkUnfitHosts has hosts on which the settings would be ignored, or would stop sshd. The script must leave them as they are.
func (s linuxShip) checkUnfitHosts(settings api.LinuxSettings, secret string) {
	const hardening = "/etc/ssh/sshd_config.d/00-hardening.conf"
	for _, c := range []struct{ file, change, want string }{
		{hardening, "echo UsePAM no >", "would ignore Keystone's UsePAM"},
		{hardening, "echo AuthorizedKeysCommand none >", "would ignore Keystone's AuthorizedKeysCommand"},
		{"/etc/ssh/sshd_config", `printf 'Match User backup\nInclude /etc/ssh/sshd_config.d/*.conf\n' >`, "Move the Include line"},
		{"/etc/default/ssh", `echo 'SSHD_OPTS="-o AuthorizedKeysCommand=/bin/true"' >`, "/etc/default/ssh starts sshd"},
		{"/etc/nsswitch.conf", "sed -i 's/ sss//' ", "doesn't use SSSD"},
		{"/etc/pam.d/common-account", "sed -i /pam_sss/d ", "PAM doesn't check accounts"},
	} {
		s.host.Run("touch "+c.file+"; cp "+c.file+" /run/original; "+c.change+c.file, "")
		refused(s.t, s.host.Install(settings, secret), c.want)
		s.host.Run("cp /run/original "+c.file+"; test ! -e /etc/keystone-host", "")
	}
}

// checkPrivateHome needs a user who has logged in. All users share one primary group, so the group must have no access either.
func (s linuxShip) checkPrivateHome(name string) {
	if mode := s.host.Run("stat -c %a /home/"+name, ""); mode != "700" {
		s.t.Errorf("the home folder of %s has the mode %s", name, mode)
	}
}

// checkSystemdAccount has a local account that is not in /etc/passwd, and a Keystone user of the same name.
func (s linuxShip) checkSystemdAccount() {
	s.center.hire("cadet")
	cadet := s.equip("cadet")
	s.works("key", "cadet", ssh.PublicKeys(cadet.key))
	s.host.Run(`mkdir -p /etc/userdb; cd /etc/userdb; cat >cadet.user; ln -s cadet.user 4002.user; test "$(id -u cadet)" = 4002`,
		`{"userName": "cadet", "uid": 4002, "gid": 100, "homeDirectory": "/", "shell": "/bin/sh"}`)
	s.fails("the key", "cadet", ssh.PublicKeys(cadet.key))
	s.fails("the certificate", "cadet", ssh.PublicKeys(cadet.certificate))

	// On a host with systemd, this restarts SSSD, which then refuses the password too.
	s.host.Run(refreshHost, "")
	hidden := string(must(os.ReadFile("/etc/sssd/conf.d/keystone-local.conf"))(s.t))
	for _, want := range []string{",cadet,", "(uid=cadet)", "(uidNumber=4002)"} {
		if !strings.Contains(hidden, want) {
			s.t.Errorf("SSSD's filters lack %s: %s", want, hidden)
		}
	}
}
