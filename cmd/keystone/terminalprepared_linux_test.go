//go:build clusters

package main

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// credentialChanges need a user with an SSH certificate and a second factor.
var credentialChanges = []terminalChange{
	{"ssh certificate revoke $SERIAL --user ada", `Revoked the SSH certificate \d+ for the hosts of the client "servers"\.`},
	{"user one-time-code ada", `Created a one-time code for ada\.\n.*code, shown only once +│ \S+`},
	{"role create officer --second-factor", ""},
	{"group create Officers --role officer", ""},
	{"group create Bridge --parent Officers", ""},
	{"group add Officers ada", `Added ada to Officers\. All nodes have confirmed\.\n\z`},
	{"group add Bridge ada grace", `Added ada, grace to Bridge\.\nMembers of Bridge get the role officer, which requires a second factor\. ` +
		`The user grace has no second factor yet, and must set one up at the next sign-in\.\nAll nodes have confirmed\.\n\z`},
	{"group add Officers grace --json", `\A\{"added":1,[^\n]*\n(?:All nodes have confirmed\.\n)?\z`},
	{"group remove Officers ada grace", `Removed ada, grace from Officers\. All nodes have confirmed\.\n\z`},
	{"group delete Bridge", ""},
	{"user remove-factor ada --id $FACTOR", `Removed the second factor [0-9a-f-]{36} of ada\.`},
	{"user reset-factors linus", `Removed all second factors of linus, and ended their sessions\.`},
	{"user delete linus", ""},
	{"client create shop --kind web --redirect-uri https://shop.example.test/callback", `Created the client shop\.`},
	{"settings branding set shop --color #aa3300", `Changed the appearance of the application shop\.`},
	{"settings branding reset shop", `Restored the default appearance of the application shop\.`},
}

// directoryChanges need a directory.
var directoryChanges = []terminalChange{
	{"provider confirm-leavers ldap", `Confirmed\. Everybody who is missing from the directory is suspended\.`},
	{"provider delete ldap --yes", ""},
}

// exportChanges write to an empty database and to a folder.
var exportChanges = []terminalChange{
	{"export schema up --to $DATABASE", `Applied these migrations to the database:\n.*│ main tables \(users, roles and so on\) +│ applied .*│ additional tables \(keystone_\*\) +│ applied `},
	{"export schema up --to $DATABASE", `Keystone's tables in the PostgreSQL database are already up to date\. Nothing was changed\.`},
	{"export schema down --to $DATABASE", `Undid this migration:\n.*│ additional tables \(keystone_\*\) +│ not applied `},
	{"export --to $DATABASE", `(?:.*\x1b\[K)?Exported the data of the cluster to the database\.\n.*│ users +│ +2 │ +2 │`}, // a slow export first shows its progress
	{"docs guide", `Wrote the documentation\. Open guide/index\.html in a browser\.`},
}

// beforeRestore makes a backup, and then takes access to a site away from two users.
var beforeRestore = []terminalChange{
	{"group create Crew", ""},
	{"group add Crew ada grace", ""},
	{"settings set KEYSTONE_PUBLIC_URL=https://ship7.example.test $SITE", ""},
	{"admin create --username captain $SITE", ""},
	{"site request -o ship7.request $SITE", ""},
	{"site add ship7 ship7.request --group Crew -o ship7.feed --yes", `.*--fingerprint (?P<ID>\S+)`},
	{"site join ship7.feed --offline --fingerprint $ID $SITE", ""},
	{"backup create center.ksb --plain", ""},
	{"user disable ada", ""},
	{"user disable grace", ""},
	{"site feed ship7 -o ship7.feed", ""},
	{"site import ship7.feed $SITE", ""},
}

// reviewChanges run after that backup was restored, so the site blocks both users.
var reviewChanges = []terminalChange{
	{"site resume ship7", ""},
	{"site feed ship7 -o ship7.feed", ""},
	{"site import ship7.feed $SITE", ""},
	{"site report -o ship7.report $SITE", ""},
	{"site import ship7.report", ""},
	{"site review --lift ada", `Finished the review of ada\. Each site will lift its precautionary block .*│ ada +│ \S+ │ ship7 +│ yes .*│ grace +│ \S+ │ ship7 +│ no `},
	{"site review --lift-all --yes", `Finished the review of all users\. Each site will lift its precautionary block .*│ grace +│ \S+ │ ship7 +│ yes `},
}

// nodeChanges run on two nodes. A removal can't be repeated, so it comes when node-1 is the only voter and no election can interrupt it.
var nodeChanges = []terminalChange{
	{"cluster demote node-2 --yes", `The node "node-2" is now a non-voter\.`},
	{"cluster promote node-2", `The node "node-2" is now a voter\.`},
	{"cluster transfer node-2", `The node "node-2" is now the leader\.`},
	{"cluster demote node-2 --yes", ""},
	{"cluster remove node-2 --yes", `Removed the node "node-2" from the cluster\.`},
}

// TestPreparedChangesSaySo checks the commands that need a credential, a database or a restored center.
func TestPreparedChangesSaySo(t *testing.T) {
	listen := testcluster.FreeAddress(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.HTTP, c.Settings.URL = listen, "http://"+listen })
	center, site := c.Nodes[0], testcluster.Start(t, 1).Nodes[0]
	c.CreateUser("ada", "user")
	c.CreateUser("grace", "user")
	variables := map[string]string{"SITE": "--data " + site.Dir}
	variables["DATABASE"] = testpostgres.Database(t) // before Chdir, because PostgreSQL may be installed in the repository
	variables["SERIAL"] = issueSSHCertificate(t, center, "ada")
	variables["FACTOR"] = addAuthenticatorApp(t, center, "ada")
	c.CreateUser("linus", "user")
	addAuthenticatorApp(t, center, "linus")
	t.Chdir(t.TempDir())
	t.Setenv("KEYSTONE_DATA", center.Dir)
	run := func(rows []terminalChange) {
		t.Helper()
		for _, row := range rows {
			if err := row.run(t, variables); err != nil {
				t.Error(err)
			}
		}
	}
	run(credentialChanges)
	addDisabledDirectory(t)
	run(directoryChanges)
	run(exportChanges)
	if _, err := os.Stat("guide/index.html"); err != nil {
		t.Error(err)
	}

	run(beforeRestore)
	center.Stop()
	if err := os.RemoveAll(center.Dir); err != nil {
		t.Fatal(err)
	}
	if _, err := node.Restore(center.Config(), "center.ksb", backup.Keys{}, false); err != nil {
		t.Fatal(err)
	}
	center.Start()
	c.WaitReady()
	run(reviewChanges)

	var out strings.Builder
	runWith(t, &out, []string{"site", "review", "--lift", "ada"})
	if !strings.HasPrefix(out.String(), "Finished the review of ada. Each site will lift its precautionary block when") {
		t.Errorf("site review --lift in a script:\n%s", &out)
	}
}

// TestNodeChangesSaySo checks the commands that need a second node.
func TestNodeChangesSaySo(t *testing.T) {
	c := testcluster.StartWith(t, 2, func(c *node.Config) {
		if c.Name == "node-2" {
			c.Fatal = func(error) {} // it says that it was removed
		}
	})

	t.Setenv("KEYSTONE_DATA", c.Nodes[0].Dir)

	for _, row := range nodeChanges {
		// On a busy machine, the leader refuses a change if the other node answers late. Wrong wording fails at once.
		testwait.Poll(t, row.line, func() error {
			err := row.run(t, map[string]string{})
			if err != nil && !errors.Is(err, errCommandFailed) {
				t.Fatal(err)
			}
			return err
		})
	}

	c.Nodes[1].Stop()
}

// addDisabledDirectory adds the provider "ldap".
func addDisabledDirectory(t *testing.T) {
	t.Helper()
	if err := os.WriteFile("ldap.secret", []byte("the search account's password"), 0o600); err != nil {
		t.Fatal(err)
	}
	create := terminalChange{line: "provider create ldap --enabled=false --address ldaps://$ADDRESS --base-dn dc=x --client-id cn=k,dc=x --client-secret-file ldap.secret"}
	if err := create.run(t, map[string]string{"ADDRESS": testcluster.FreeAddress(t)}); err != nil {
		t.Fatal(err)
	}
}

// issueSSHCertificate signs a user in to the hosts of a new client "servers", and returns the serial number of the certificate.
func issueSSHCertificate(t *testing.T, n *testcluster.Node, user string) string {
	t.Helper()
	hosts := api.CreateClientRequest{ClientID: "servers", Name: "Servers"}
	hosts.Linux = api.To(true)
	if _, err := n.Operator().CreateClient(t.Context(), hosts); err != nil {
		t.Fatal(err)
	}

	anybody := n.Client()
	device, err := anybody.StartSSHLogin(t.Context(), "servers")
	if err != nil {
		t.Fatal(err)
	}

	b := testbrowser.New(t).Open(device.VerificationURI)
	b.Submit(`name="user_code"`, "user_code", device.UserCode)
	b.Submit(`name="username"`, "username", user, "password", testcluster.Password)
	b.Submit(`name="answer"`, "answer", "allow").Shows(`id="device-done"`)
	issued, err := anybody.SSHCertificate(t.Context(), device.DeviceCode, testssh.NewKey(t))
	if err != nil {
		t.Fatal(err)
	}
	return strconv.FormatUint(issued.Serial, 10)
}

func TestRemovingTheLastFactor(t *testing.T) {
	c := testcluster.Start(t, 1)
	t.Setenv("KEYSTONE_DATA", c.Nodes[0].Dir)
	variables := map[string]string{}
	for _, name := range []string{"ada", "grace"} {
		c.CreateUser(name, "user")
		variables[name] = addAuthenticatorApp(t, c.Nodes[0], name)
	}

	for _, row := range []terminalChange{
		{"role create guarded --second-factor", ""},
		{"group create Network --role guarded", ""},
		{"group add Network grace", ""},
		{"group remove Network grace", ""},
		{"user disable ada", ""},
		{"user remove-factor grace --id $grace", `Removed the second factor [^\n]*\n\z`},
		{"user remove-factor ada --id $ada", `Removed the second factor [^\n]*\nThis person needs a setup code`},
		{"user enable ada", ""},
		{"user setup-code ada", ""},
	} {
		if err := row.run(t, variables); err != nil {
			t.Error(err)
		}
	}
}

// addAuthenticatorApp gives a user a second factor, and returns its ID.
func addAuthenticatorApp(t *testing.T, n *testcluster.Node, user string) string {
	t.Helper()
	tokens, err := n.Client().Login(t.Context(), api.TokenRequest{Username: user, Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}

	account := n.Client().WithToken(tokens.AccessToken)
	app, err := account.NewTOTP(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	code, err := totp.GenerateCode(app.Secret, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := account.ConfirmTOTP(t.Context(), app.ID, api.ConfirmTOTPRequest{Code: code}); err != nil {
		t.Fatal(err)
	}
	return app.ID
}
