//go:build clusters

package sites_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testhost"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	refreshHost   = "/usr/libexec/keystone-host/refresh"
	localPassword = "only-on-this-host"
)

// linuxShip is a site with one Linux host. Its only link to the center is carried files.
type linuxShip struct {
	t      *testing.T
	center fleet
	site   *place
	host   *testhost.Host
}

// sailor has the three ways to log in.
type sailor struct {
	name, password, certificateID string
	key, certificate              ssh.Signer
}

func (p sailor) ways() map[string]ssh.AuthMethod {
	return map[string]ssh.AuthMethod{
		"password":    ssh.Password(p.password),
		"key":         ssh.PublicKeys(p.key),
		"certificate": ssh.PublicKeys(p.certificate),
	}
}

// TestLinuxHostAtCutOffSite runs Debian's SSSD, sshd and sudo with the settings that Keystone prints.
func TestLinuxHostAtCutOffSite(t *testing.T) {
	t.Parallel()
	host := testhost.Enter(t)
	if host == nil {
		return
	}
	s := startLinuxShip(t, host)
	ada, bob, namesake := s.equip("ada"), s.equip("bob"), s.equip("purser")
	localKey := newSigner(t)
	host.Run("useradd --create-home --no-log-init --uid 4000 --groups sudo purser; groupadd --gid 4500 stewards; chpasswd", "purser:"+localPassword)
	host.Run("mkdir ~purser/.ssh; cat >~purser/.ssh/authorized_keys", publicText(localKey))
	s.install()

	s.checkLogins(ada, bob)
	s.checkPrivateHome("ada")
	s.checkLocalAccounts(namesake, localKey)
	s.checkSystemdAccount()
	s.checkRevocations(bob)
	s.checkSudoGroupChange(ada, bob)
	ada.password = s.checkPasswordChange(ada)

	ada = s.certify(ada)
	s.loginWorks(ada)
	must(s.site.admin().BlockUser(t.Context(), "ada", "left the ship"))(t)
	// Without a new revocation list, so that SSSD alone must refuse the certificate.
	s.await("ada is still known", func() error { return wantFailure(second(host.Try("getent passwd ada", ""))) })
	s.loginFails(ada)

	s.checkOffline(localKey)
}

func startLinuxShip(t *testing.T, host *testhost.Host) linuxShip {
	f, ctx := startFleet(t, "ada", "bob", "purser", "numbered"), t.Context()
	f.CreateUser("guest")

	for group, members := range map[string][]string{"engineers": {"ada", "purser"}, "stewards": {"bob"}, "cooks": {"bob"}} {
		must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To(group), Parents: list("crew")}))(t)
		must(f.admin().ChangeMembers(ctx, group, api.MembersRequest{Add: members}))(t)
	}

	must(f.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true), AllowedGroups: list("crew"), SudoGroup: api.To("engineers")},
	}))(t)

	testwait.Until(t, "everybody has a POSIX name", func() bool {
		return f.user("ada").PosixName != "" && f.user("bob").PosixName != "" && f.user("purser").PosixName != "" && f.user("numbered").PosixName != ""
	})

	must(f.admin().SetUserPosix(ctx, "numbered", api.PosixRequest{UIDNumber: new(int64(4000))}))(t)
	site := f.startSite("ship", 1, func(c *node.Config) {
		c.HTTP, c.Protocols.LDAPS = "127.0.0.1:8000", "127.0.0.1:636" // the network is private
		c.Settings.URL, c.Settings.Issuer = "http://"+c.HTTP, "http://"+c.HTTP
	})

	f.change(site, api.SiteSpec{Clients: list("log", "servers")})
	f.carry(site)
	return linuxShip{t, f, site, host}
}

func (s linuxShip) install() {
	t := s.t
	secret := must(s.site.admin().RotateSecret(t.Context(), "servers", api.RotateSecretRequest{}))(t).ClientSecret
	settings := must(s.site.admin().LinuxSettings(t.Context(), "servers"))(t)
	for file, text := range map[string]string{"/etc/sssd/sssd.conf": "[sssd]", "/etc/ssh/sshd_config.d/cloud.conf": "AuthorizedKeysCommand /bin/true"} {
		s.host.Run("cat >"+file, text)
		refused(t, s.host.Install(settings, secret), "Nothing was changed")
		s.host.Run("rm "+file+"; test ! -e /etc/keystone-host", "")
	}

	s.checkUnfitHosts(settings, secret)
	refused(t, s.host.Install(settings, ""), "Enter the client's secret")

	if err := errors.Join(s.host.Install(settings, secret), s.host.Install(settings, "")); err != nil { // the second run keeps the secret
		t.Fatal(err)
	}

	refused(t, s.host.Install(settings, `mis"typed`), "Keystone refuses this secret")
	s.host.Run("sed -i 's/^ldap_default_bind_dn = .*/&,dc=other/' /etc/sssd/sssd.conf", "")
	refused(t, s.host.Install(settings, ""), "Enter the client's secret") // the installed one is another client's
	s.host.Run("sed -i 's/,dc=other$//' /etc/sssd/sssd.conf", "")
	s.host.Start()
	s.await("SSSD does not know ada", func() error { return second(s.host.Try("getent passwd ada", "")) })
}

func newSigner(t *testing.T) ssh.Signer {
	_, private, _ := ed25519.GenerateKey(nil)
	return must(ssh.NewSignerFromKey(private))(t)
}

func publicText(key ssh.Signer) string { return string(ssh.MarshalAuthorizedKey(key.PublicKey())) }

// equip adds a key at the center, and gets a certificate from the site.
func (s linuxShip) equip(name string) sailor {
	return s.certify(s.addKey(name))
}

func (s linuxShip) addKey(name string) sailor {
	p := sailor{name: name, password: testcluster.Password, key: newSigner(s.t)}
	own := s.center.node().Client().WithToken(must(s.center.signIn(name))(s.t).AccessToken)
	must(own.AddSSHKey(s.t.Context(), api.SSHKeyRequest{Name: "Laptop", PublicKey: publicText(p.key)}))(s.t)
	s.center.carry(s.site)
	return p
}

func (s linuxShip) certify(p sailor) sailor {
	t, anybody, key := s.t, s.site.node().Client(), newSigner(s.t)
	device := must(anybody.StartSSHLogin(t.Context(), "servers"))(t)
	testbrowser.New(t).Open(device.VerificationURI).Submit(`name="user_code"`, "user_code", device.UserCode).
		Submit(`name="username"`, "username", p.name, "password", p.password).Submit(`name="answer"`, "answer", "allow").Shows(`id="device-done"`)

	issued := must(anybody.SSHCertificate(t.Context(), device.DeviceCode, publicText(key)))(t)
	certificate, _, _, _, err := ssh.ParseAuthorizedKey([]byte(issued.Certificate))
	if err != nil {
		t.Fatal(err)
	}

	p.certificate, p.certificateID = must(ssh.NewCertSigner(certificate.(*ssh.Certificate), key))(t), issued.ID
	return p
}

// await polls slowly, because each try starts processes, and SSSD's caches last for seconds.
func (s linuxShip) await(what string, done func() error) {
	s.t.Helper()
	testwait.Poll(s.t, what, func() error {
		err := done()
		if err != nil {
			time.Sleep(500 * time.Millisecond)
		}
		return err
	})
}

func wantFailure(err error) error {
	if err == nil {
		return errors.New("it succeeded")
	}
	return nil
}

// works expects a login. It polls, because SSSD goes offline for a while if a busy machine makes a node slow.
func (s linuxShip) works(what, user string, method ssh.AuthMethod) {
	s.t.Helper()
	s.await(user+" can't log in by "+what, func() error {
		got, err := s.host.SSH(user, method, "echo $(id -un) $PWD", "")
		if want := user + " /home/" + user; err == nil && got != want {
			s.t.Fatalf("by %s: got %q, want %q", what, got, want)
		}
		return err
	})
}

func (s linuxShip) fails(what, user string, method ssh.AuthMethod) {
	s.t.Helper()
	if got, err := s.host.SSH(user, method, "id", ""); !testhost.IsRefusal(err) {
		s.t.Errorf("%s is not refused as %s: %q, %v", what, user, got, err)
	}
}

func (s linuxShip) loginWorks(p sailor) {
	s.t.Helper()
	for way, method := range p.ways() {
		s.works(way, p.name, method)
	}
}

func (s linuxShip) loginFails(p sailor) {
	s.t.Helper()
	for way, method := range p.ways() {
		s.fails("the "+way, p.name, method)
	}
}

// awaitSudo waits until sudo in an open session gives root, or says that the user may not use it.
func (s linuxShip) awaitSudo(session *ssh.Client, password string, allowed bool) {
	s.t.Helper()
	s.await(fmt.Sprintf("sudo for %s is not %v", session.User(), allowed), func() error {
		got, err := testhost.RunIn(session, "sudo -k -S -p '' id -un", password+"\n")
		if (allowed && got == "root") || (!allowed && strings.Contains(got, "not in the sudoers file")) {
			return nil
		}
		return fmt.Errorf("%q, %v", got, err)
	})
}

func (s linuxShip) open(user string, method ssh.AuthMethod) (session *ssh.Client) {
	s.t.Helper()
	s.await(user+" can't log in", func() (err error) {
		session, err = s.host.Dial(user, method)
		return err
	})
	s.t.Cleanup(func() { session.Close() })
	return session
}

func (s linuxShip) checkLogins(ada, bob sailor) {
	s.loginWorks(ada)
	s.loginWorks(bob)
	s.fails("another user's key", "ada", ssh.PublicKeys(bob.key))
	s.fails("another user's certificate", "ada", ssh.PublicKeys(bob.certificate))
	s.fails("a wrong password", "ada", ssh.Password("wrong"))
	s.site.CreateUser("visitor")

	if known, _ := s.host.Try("getent passwd visitor guest", ""); known != "" {
		s.t.Errorf("the host knows users whom the client does not admit: %s", known)
	}
}

// checkLocalAccounts has a Keystone user and group with the names of local ones, and a user with the number of one.
func (s linuxShip) checkLocalAccounts(namesake sailor, localKey ssh.Signer) {
	for command, want := range map[string]string{
		"id -Gn purser": "purser sudo", "id -Gn bob | xargs -n 1 | sort | xargs": "cooks crew keystone-users",
		"getent passwd numbered purser@example.org || true": "",
	} {
		s.await(command, func() error {
			if got, err := s.host.Try(command, ""); err != nil || got != want {
				return fmt.Errorf("got %q, %v, want %q", got, err, want)
			}
			return nil
		})
	}
	s.loginFails(namesake)

	// A new local account is not hidden from SSSD until the timer has run. PAM and the script for keys guard it from the start.
	s.center.hire("bosun")
	bosun := s.equip("bosun")
	s.loginWorks(bosun)
	s.host.Run("echo bosun:x:4001:100::/:/bin/sh >>/etc/passwd; echo 'bosun:*:20000::::::' >>/etc/shadow", "")
	s.loginFails(bosun)

	s.works("the local password", "purser", ssh.Password(localPassword))
	s.awaitSudo(s.open("purser", ssh.PublicKeys(localKey)), localPassword, true)
}

func (s linuxShip) checkRevocations(bob sailor) {
	t, ctx := s.t, s.t.Context()
	must(s.site.admin().RevokeSSHCertificate(ctx, "bob", bob.certificateID))(t)
	s.host.Run(refreshHost, "")
	s.fails("a revoked certificate", "bob", ssh.PublicKeys(bob.certificate))

	bob = s.certify(bob)
	s.host.Run("rm /etc/keystone-host/revoked.krl", "")
	s.fails("a certificate without the list", "bob", ssh.PublicKeys(bob.certificate))
	s.works("key without the list", "bob", ssh.PublicKeys(bob.key))
	s.host.Run(refreshHost, "")
	s.works("a new certificate", "bob", ssh.PublicKeys(bob.certificate))

	must(s.site.admin().ReplaceSSHAuthority(ctx))(t)
	bob = s.certify(bob)
	s.host.Run(refreshHost, "")
	s.fails("a certificate of an authority that was offered without TLS", "bob", ssh.PublicKeys(bob.certificate))
	proxy := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{
		Scheme: "http",
		Host:   s.site.node().Config().HTTP,
	}))
	defer proxy.Close()
	s.host.Run("cat >/run/proxy.pem", string(pem.EncodeToMemory(&pem.Block{
		Type:  "CERTIFICATE",
		Bytes: proxy.Certificate().Raw,
	})))
	s.host.Run("cat >/etc/keystone-host/urls; CURL_CA_BUNDLE=/run/proxy.pem "+refreshHost, "https://127.0.0.1:1\n"+proxy.URL+"\n")
	s.works("a certificate of the new authority", "bob", ssh.PublicKeys(bob.certificate))

	// For the host, a restore looks like this: Keystone offers an authority that the host has seen being replaced.
	refresh := "CURL_CA_BUNDLE=/run/proxy.pem " + refreshHost
	s.host.Run("cd /etc/keystone-host; test -s former-ssh-authorities; cat ssh-authority.pub >>former-ssh-authorities", "")
	refused(t, second(s.host.Try(refresh, "")), "replaced earlier")
	s.fails("a certificate of a former authority", "bob", ssh.PublicKeys(bob.certificate))
	must(s.site.admin().ReplaceSSHAuthority(ctx))(t)
	s.host.Run(refresh, "")
	s.works("a certificate after another replacement", "bob", ssh.PublicKeys(s.certify(bob).certificate))
}

// checkSudoGroupChange changes nothing on the host, and keeps the sessions open.
func (s linuxShip) checkSudoGroupChange(ada, bob sailor) {
	t, ctx := s.t, s.t.Context()
	adas, bobs := s.open("ada", ssh.PublicKeys(ada.key)), s.open("bob", ssh.PublicKeys(bob.key))
	s.awaitSudo(adas, ada.password, true)
	s.awaitSudo(bobs, bob.password, false)
	must(s.center.admin().PatchClient(ctx, "servers", api.PatchClientRequest{ClientOptions: api.ClientOptions{SudoGroup: api.To("cooks")}}))(t)
	must(s.center.admin().PatchGroup(ctx, "cooks", api.GroupSpec{Name: api.To("Galley Crew")}))(t)
	s.center.carry(s.site)
	s.awaitSudo(adas, ada.password, false)
	s.awaitSudo(bobs, bob.password, true)
}

func (s linuxShip) checkPasswordChange(ada sailor) string {
	const next = "Qm4?heron-Estuary"
	session := s.open("ada", ssh.PublicKeys(ada.key))
	s.await("passwd fails", func() error {
		if got, err := testhost.RunIn(session, "passwd", ada.password+"\n"+next+"\n"+next+"\n"); err != nil {
			return fmt.Errorf("%w: %s", err, got)
		}
		return nil
	})

	must(s.site.signInWith("ada", next))(s.t)
	s.fails("the old password", "ada", ssh.Password(ada.password))
	return next
}

// checkOffline stops the site. A user whose account expires within seconds stands for the hour after which every cached user does.
func (s linuxShip) checkOffline(localKey ssh.Signer) {
	var temp sailor
	for left := 6; ; left *= 2 { // on a busy machine, the account may expire before the node has stopped
		name := fmt.Sprint("temp", left)
		s.center.hire(name)
		temp = s.addKey(name)
		end := time.Now().Add(time.Duration(left) * time.Second)
		must(s.center.admin().UpdateUser(s.t.Context(), name, api.UpdateUserRequest{ExpiresAt: api.To(&end)}))(s.t)
		s.center.carry(s.site)
		_, err := s.host.SSH(name, ssh.PublicKeys(temp.key), "true", "")
		if err == nil && time.Until(end) > time.Duration(left)*time.Second*2/3 {
			break
		}
		if left > 60 {
			s.t.Fatalf("no quick login: %v", err)
		}
	}

	s.site.node().Stop()
	s.await("a cached key works beyond loginExpirationTime", func() error {
		if _, err := s.host.SSH(temp.name, ssh.PublicKeys(temp.key), "true", ""); !testhost.IsRefusal(err) {
			return fmt.Errorf("not refused: %v", err)
		}
		return nil
	})

	s.host.Run("getent passwd "+temp.name+" && sss_ssh_authorizedkeys "+temp.name+" | grep -q ssh-ed25519", "") // so it was PAM that refused
	s.fails("a password while no node answers", "bob", ssh.Password(testcluster.Password))
	s.works("the local key while no node answers", "purser", ssh.PublicKeys(localKey))

	if _, err := s.host.Try(refreshHost, ""); err == nil {
		s.t.Error("the timer's script reports no failure")
	}

	s.host.Run("ssh-keygen -Q -f /etc/keystone-host/revoked.krl", "")
}
