//go:build clusters

package admission_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestPAMRefusesRoot runs itself again in a private mount and network namespace, so that the machine's PAM settings stay as they are.
func TestPAMRefusesRoot(t *testing.T) {
	need.FullRun(t, "runs pam_radius")
	pamtester, find, ip, unshare := need.Program(t, "pamtester"), need.Program(t, "radius-files"), need.Program(t, "ip"), need.Program(t, "unshare")
	if os.Getenv("RADIUS_TEST_NAMESPACE") == "" {
		if exec.Command(unshare, "--mount", "--net", "true").Run() != nil {
			t.Skip("private namespaces need root")
		}

		const script = `mount -t tmpfs tmpfs /etc/pam.d && mount -t tmpfs tmpfs /run && "$1" link set lo up && RADIUS_TEST_NAMESPACE=1 exec "$0" -test.run '^TestPAMRefusesRoot$'`
		if output, err := exec.Command(unshare, "--mount", "--net", "--propagation", "private", "sh", "-c", script, os.Args[0], ip).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, output)
		}
		return
	}

	if others, err := os.ReadDir("/etc/pam.d"); err != nil || len(others) > 0 {
		t.Fatalf("/etc/pam.d is not private: %v", err)
	}

	c := testcluster.StartWith(t, 1, testcluster.WithProtocols)
	operator := c.Leader().Operator()
	request := api.CreateClientRequest{ClientID: "hosts", Name: "Hosts", AllowedIPs: []string{"127.0.0.1/32"}}
	request.Protocol, request.RADIUS = api.To("radius"), api.To(&api.RADIUSOptions{
		MessageAuthenticatorOptional: true,
		NoDisconnect:                 true,
	})

	var hosts api.Client
	testwait.Poll(t, "a RADIUS client", func() (err error) { hosts, err = operator.CreateClient(t.Context(), request); return err })
	module, _ := exec.Command(find, "pam_radius_auth.so").Output()
	servers := testradius.WriteFile(t, t.TempDir(), "servers", c.Leader().Protocols().RADIUS+" "+hosts.ClientSecret+" 30\n")
	testradius.WriteFile(t, "/etc/pam.d", "host", "auth required "+strings.TrimSpace(string(module))+" conf="+servers+"\n")

	for name, want := range map[string]bool{"ada": true, "root": false, "Daemon": false} {
		c.CreateUser(name)
		for _, password := range []string{testcluster.Password, testldap.App{Name: "hosts"}.DevicePassword(t, operator, name)} {
			cmd := exec.Command(pamtester, "host", strings.ToLower(name), "authenticate")
			cmd.Stdin = strings.NewReader(password + "\n")
			if output, err := cmd.CombinedOutput(); (err == nil) != want {
				t.Errorf("%s: %v: %s", name, err, output)
			}
		}
	}

	checkup, err := operator.Doctor(t.Context())
	if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
		return f.Code == "reserved_username" && slices.Equal(f.Subjects, []string{"Daemon", "root"})
	}) {
		t.Errorf("the doctor says %+v, %v", checkup.Findings, err)
	}

	testwait.Poll(t, "the audit log lacks ada's two sign-ins", func() error {
		log, err := operator.AuditEvents(t.Context(), client.AuditQuery{View: "sign_ins", ClientID: "hosts", PerPage: 100})
		if accepted := slices.DeleteFunc(log.Events, func(e api.AuditEvent) bool { return e.Result != "success" }); err == nil && len(accepted) != 2 {
			return fmt.Errorf("it has %+v", accepted)
		}
		return err
	})
}

func TestDisplayNameIsNoLoginName(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, testcluster.WithProtocols)
	operator := c.Leader().Operator()
	c.CreateUser("ada")
	c.CreateUser("zed")

	for _, linux := range []bool{false, true} {
		app := testldap.NewApp(t, operator, fmt.Sprint("linux-", linux), api.ClientOptions{Linux: api.To(linux)})
		conn := testldap.Of(c.Leader()).Bound(t, app.Service(), app.Secret)
		for name, foundBy := range map[string]string{
			"ada": "", "ADA": "", "ａｄａ": "", "root": "", "ada@example.org": "", `SHIP\ada`: "",
			"leaver": "displayName", "Zed": "cn displayName", "Zed Shaw": "cn displayName",
		} {
			var change api.UpdateUserRequest
			change.DisplayName = &name
			if _, err := operator.UpdateUser(t.Context(), "zed", change); err != nil {
				t.Fatal(err)
			}

			for _, attribute := range []string{"cn", "displayName"} {
				filter := fmt.Sprintf("(&(uid=zed)(%s=%s))", attribute, ldap.EscapeFilter(name))
				found, err := conn.Search(&ldap.SearchRequest{BaseDN: app.Base(), Scope: ldap.ScopeWholeSubtree, Filter: filter})
				if err != nil || (len(found.Entries) == 1) != strings.Contains(foundBy, attribute) {
					t.Errorf("%s at %s: %+v, %v", filter, app.Name, found, err)
				}
			}
		}
	}
}
