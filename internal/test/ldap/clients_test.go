//go:build system && unix

package ldap_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// The real clients get nothing but the printed values and the secret.

func write(t *testing.T, dir, name string, content []byte, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, content, mode); err != nil {
		t.Fatal(err)
	}
	return path
}

func wantOutput(t *testing.T, cmd *exec.Cmd, want string) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		t.Fatalf("%s: %v, want %q in:\n%s", filepath.Base(cmd.Path), err, want, out)
	}
}

func (o *office) checkLDAPSearch(t *testing.T) {
	s := got(o.admin.LDAPSettings(t.Context(), "nas"))(t)
	authority := write(t, t.TempDir(), "ca.pem", []byte(s.CACertificate), 0o600)
	command := func(program string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), need.Program(t, program), append([]string{"-x"}, args...)...)
		cmd.Env = []string{"LDAPTLS_CACERT=" + authority, "LDAPTLS_REQCERT=demand"}
		return cmd
	}

	wantOutput(t, command("ldapsearch", "-H", s.URLs[0], "-D", s.BindDN, "-w", o.nas.Secret, "-b", s.PeopleDN, "-E", "!pr=5/noprompt", s.UserFilter), "# numEntries: 24")
	wantOutput(t, command("ldapsearch", "-H", s.URLs[1], "-ZZ", "-D", s.BindDN, "-w", o.nas.Secret, "-b", s.BaseDN, strings.ReplaceAll(s.LoginFilter, "%s", "bob1@example.org")), "uid: Bob1")
	wantOutput(t, command("ldapwhoami", "-H", s.URLs[0], "-e", "ppolicy", "-D", "uid=ada0,"+s.PeopleDN, "-w", testcluster.Password), "dn:uid=ada0,")
}

const netLDAPScript = `use strict; use Net::LDAP; use Net::LDAP::Control::Paged;
my ($url, $authority, $name, $secret, $base, $filter, $password) = @ARGV;
sub must { die $_[0]->error if $_[0]->code; $_[0] }
my $ldap = Net::LDAP->new($url) or die $@;
must($ldap->start_tls(verify => 'require', cafile => $authority));
my ($uid) = grep { $_->{name} eq 'uid' } $ldap->schema->may('inetOrgPerson');
must($ldap->bind($name, password => $secret));
my ($page, @people) = Net::LDAP::Control::Paged->new(size => 10);
do {
  my $found = must($ldap->search(base => $base, filter => $filter, control => [$page]));
  push @people, $found->entries;
  $page->cookie(($found->control($page->type))[0]->cookie);
} while (length $page->cookie);
my ($ada) = grep { $_->get_value('uid') eq 'ada0' } @people;
must($ldap->bind($ada->dn, password => $password));
print scalar(@people), " people, $uid->{equality}\n";
`

func (o *office) checkNetLDAP(t *testing.T) {
	s, perl := got(o.admin.LDAPSettings(t.Context(), "nas"))(t), need.Perl(t, "Net::LDAP", "IO::Socket::SSL")
	authority := write(t, t.TempDir(), "ca.pem", []byte(s.CACertificate), 0o600)
	args := []string{"-e", netLDAPScript, s.URLs[1], authority, s.BindDN, o.nas.Secret, s.PeopleDN, s.UserFilter, testcluster.Password}
	wantOutput(t, exec.CommandContext(t.Context(), perl, args...), "24 people, caseIgnoreMatch")
}

// giteaFlags are the flags of Gitea's command line for the fields of its form.
var giteaFlags = map[string]string{
	"Security Protocol": "security-protocol", "Host": "host", "Port": "port", "Bind DN": "bind-dn", "Bind Password": "bind-password",
	"User Search Base": "user-search-base", "User Filter": "user-filter", "Username Attribute": "username-attribute",
	"First Name Attribute": "firstname-attribute", "Surname Attribute": "surname-attribute", "Email Attribute": "email-attribute",
	"Group Search Base DN": "group-search-base-dn", "Group Attribute Containing List Of Users": "group-member-attribute",
	"User Attribute Listed In Group": "group-user-attribute",
}

const giteaConfig = `WORK_PATH = %[1]s
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %[2]s
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
PATH = %[1]s/gitea.db
SQLITE_JOURNAL_MODE = MEMORY
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
`

// giteaIn prepares a folder for Gitea, and returns a function that makes its commands. Gitea must not run as root, so it may need a
// copy that another user can read.
func giteaIn(t *testing.T, address, authority string) func(context.Context, ...string) *exec.Cmd {
	program := need.Program(t, "gitea")
	dir := got(os.MkdirTemp("", "gitea"))(t) //nolint:usetesting // only its owner can enter t.TempDir
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	_, port, _ := net.SplitHostPort(address)
	own := []string{dir, write(t, dir, "app.ini", fmt.Appendf(nil, giteaConfig, dir, port), 0o600), write(t, dir, "ca.pem", []byte(authority), 0o600)}
	process, user := new(syscall.SysProcAttr), os.Getenv("USER")
	if os.Getuid() == 0 {
		const nobody = 65534
		program = write(t, dir, "gitea", got(os.ReadFile(program))(t), 0o700)
		process.Credential, user = &syscall.Credential{Uid: nobody, Gid: nobody}, "nobody"

		for _, path := range append(own, program) {
			if err := os.Chown(path, nobody, nobody); err != nil {
				t.Fatal(err)
			}
		}
	}

	return func(ctx context.Context, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, program, append([]string{"--config", own[1]}, args...)...)
		cmd.Dir, cmd.SysProcAttr = dir, process
		cmd.Env = []string{"HOME=" + dir, "USER=" + user, "PATH=" + os.Getenv("PATH"), "SSL_CERT_FILE=" + own[2]}
		return cmd
	}
}

func (o *office) checkGitea(t *testing.T) {
	s, address := got(o.admin.LDAPSettings(t.Context(), "nas"))(t), testcluster.FreeAddress(t)
	gitea := giteaIn(t, address, s.CACertificate)
	add := []string{"admin", "auth", "add-ldap", "--name", "Keystone", "--enable-groups", "--group-filter", "(cn=Staff)"}
	for _, setting := range s.Applications[slices.IndexFunc(s.Applications, func(a api.LDAPApplication) bool { return a.Name == "gitea" })].Settings {
		add = append(add, "--"+giteaFlags[setting.Name]+"="+strings.ReplaceAll(setting.Value, api.LDAPSecretPlaceholder, o.nas.Secret))
	}

	wantOutput(t, gitea(t.Context(), "migrate"), "")
	wantOutput(t, gitea(t.Context(), add...), "")
	ctx, stop := context.WithCancel(t.Context())
	server := gitea(ctx, "web")
	server.Stdout, server.Stderr = t.Output(), t.Output()
	defer func() {
		stop()
		_ = server.Wait() // killed
	}()

	if err := server.Start(); err != nil {
		t.Fatal(err)
	}

	signIn := func(name, password string) (string, error) {
		r := got(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/api/v1/user", nil))(t)
		r.SetBasicAuth(name, password)
		r.Close = true
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			return "", err
		}
		defer answer.Body.Close()

		var user struct{ Login, Email string }
		err = json.NewDecoder(answer.Body).Decode(&user)
		return strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", user.Login, " ", user.Email)), err
	}

	testwait.Poll(t, "Gitea does not answer", func() error { return second(signIn("outsider", testcluster.Password)) })

	for _, c := range [][3]string{
		{"ada0", testcluster.Password, "200 ada0 ada0@example.org"},
		{"bob1@example.org", o.nas.DevicePassword(t, o.admin, "Bob1"), "200 Bob1 bob1@example.org"},
		{"ada0", "wrong", "401"},
		{"outsider", testcluster.Password, "401"},
		{"leaver", testcluster.Password, "401"},
	} {
		if answer := got(signIn(c[0], c[1]))(t); answer != c[2] {
			t.Errorf("%s: Gitea answers %q, want %q", c[0], answer, c[2])
		}
	}
}
