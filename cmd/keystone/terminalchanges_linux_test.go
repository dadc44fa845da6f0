//go:build clusters

package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// terminalChange is a command line and a pattern that its output must match from the start of a line. A named group of the pattern
// sets a variable for later lines. A line without a pattern only has to succeed.
type terminalChange struct{ line, want string }

// changesAtTerminal runs in order, on one center and one site. Commands that need more are in terminalprepared_linux_test.go.
var changesAtTerminal = []terminalChange{
	{"scope create read:charts", `Created the scope read:charts, with the ID [0-9a-f-]{36}\.`},
	{"scope update read:charts --description Charts", `Changed the scope read:charts:\n  description: none → "Charts"`},
	{"scope delete read:charts", `Deleted the scope read:charts\.`},
	{"role create pilot", `Created the role "pilot", with the ID [0-9a-f-]{36}\.`},
	{"role update pilot --protected", `Changed the role pilot:\n  protected: false → true`},
	{"role update pilot --second-factor", `  second_factor: false → true\nPeople who have the role pilot and no second factor yet must set one up `},
	{"role update pilot --second-factor --description Pilot", `  description: none → "Pilot"\nAll nodes`},
	{"role delete pilot", `Deleted the role pilot\.`},
	{"role create audit-reader", `Keystone renamed its unused built-in role "audit-reader" to "keystone-audit-reader".*Created the role`},
	{"role create desk", ""},
	{"role update desk --name support", `Keystone renamed its unused built-in role "support" to "keystone-support"`},
	{"role create officer --second-factor", ""},
	{"group create Leads", `Created the group Leads, with the ID [0-9a-f-]{36}\.`},
	{"group create Crew --managed-by Leads", ""},
	{"group update Crew --allow-requests", `Changed the group Crew:\n  allow_requests: false → true`},
	{"group create Interns", ""},
	{"group add Interns ada", `Added ada to Interns\.`},
	{"group limit-members Interns --for 1d", `Gave an earlier end to 1 membership\.`},
	{"group remove Interns ada", `Removed ada from Interns\.`},
	{"group delete Interns", `Deleted the group Interns\.`},
	{"invitation create Crew", `Created an invitation to join Crew\.\n.* (?P<ID>[0-9a-f-]{36}) .*/join\?token=`},
	{"invitation withdraw $ID", `Withdrew the invitation\.`},

	{"admin create --username root", `Created the administrator root\.\npassword: \S+\n`},
	{"user create --username mira --email mira@example.org --group Leads", `Created the user mira\.\npassword: \S+\n.*│ id `},
	{"user update mira --first-name Mira", `Changed the user mira:\n  first_name: none → "Mira"`},
	{"user verify-addresses example.org", `Marked \d+ address(?:es)? as confirmed\.`},
	{"user roles mira --add officer", `The roles of mira are now: officer, user\.\nThe role officer requires a second factor\. The user mira has no second factor yet, `},
	{"user create --username otto --role officer", `Created the user otto\.\nThe role officer requires a second factor\. The user otto has no second factor yet, `},
	{"user roles otto --add officer --remove officer", `The roles of otto are now: \w+\. All nodes have confirmed\.\n\z`},
	{"organization create acme", `Created the organization acme`},
	{"organization update acme --title Acme", `Changed the organization acme:\n  title: none → "Acme"`},
	{"organization disable acme", `The organization acme is disabled\.`},
	{"organization enable acme", `The organization acme is enabled\.`},
	{"organization delete acme --yes", `Deleted the organization acme\.`},
	{"group create Watch --role officer", ""},
	{"user update otto --group Watch", `  groups: added Watch\nThe role officer requires a second factor\. The user otto has no second factor yet, `},
	{"group create Deck", ""},
	{"group update Deck --parent Watch", `  parents: added Watch\nMembers of Deck get the role officer, which requires a second factor\. Members who have no ` +
		`[^\n]*\nThe application nas does not ask for a second factor\. So everybody who needs a second factor must sign in there with a device password, not their account password\. A device password is an extra password that Keystone generates\.`},
	{"group update Deck --description Deck", `  description: none → "Deck"\nAll nodes`},
	{"group update Deck --clear parent --role officer", `Members of Deck get the role officer, `},
	{"group delete Deck", ""},
	{"user delete otto", ""},
	{"group delete Watch", ""},
	{"user reset-password mira", `Changed the password of mira, and ended their sessions\.\n.*password, shown only once`},
	{"user invite mira", `Created a one-time link for mira\.\n.*link, shown only once.*Give it to mira yourself`},
	{"user create --username guest --invite", `invitation: .*Give it to guest yourself`},
	{"user enable guest", `guest can't sign in yet\. The account has no password`},
	{"api-key create Laptop --user guest", ""},
	{"settings set KEYSTONE_PERSONAL_API_KEYS=false --dry-run", `This is a dry run\. Nothing was changed\.\nThese credentials would stop working: 1 API key\.\nAffected: guest`},
	{"settings set KEYSTONE_PERSONAL_API_KEYS=false", `This change ends 1 API key\.\nChanged `},
	{"settings unset KEYSTONE_PERSONAL_API_KEYS", ""},
	{"user reset-factors mira", `The user mira had no second factor to remove\..* unused reset link, it no longer works\.`},
	{"user lock mira", `Locked mira until`},
	{"user unlock mira", `Unlocked mira\.`},
	{"user disable mira", `Disabled mira\.`},
	{"user enable mira", `Enabled mira\.`},
	{"session end mira", `Ended 0 sessions for mira\.`},
	{"user create --username leaver", ""},
	{"user lock-down leaver", `Locked down leaver, and revoked their sessions and tokens\.`},
	{"user recover leaver --yes", `Recovered the account of leaver\..*removed +│ Password.*link, shown only once`},
	{"user lost-device leaver --had nothing", `Signed leaver out everywhere\.`},
	{"user offboard leaver --yes", `Off-boarded leaver: the account is disabled`},
	{"user delete leaver", `Deleted the user leaver\.`},

	{"request create --group Crew $ADA", `Asked the managers of the group "Crew" for access\.\n.* (?P<ID>[0-9a-f-]{36}) `},
	{"request withdraw $ID $ADA", `Withdrew the request\.`},
	{"request create --group Crew $ADA", `│ (?P<ID>[0-9a-f-]{36}) `},
	{"request approve $ID --until never", `Approved the request\.`},
	{"group create Deck --managed-by Leads --allow-requests", ""},
	{"request create --group Deck $ADA", `│ (?P<ID>[0-9a-f-]{36}) `},
	{"request decline $ID", `Declined the request\.`},
	{"group create Bridge --managed-by Leads --allow-requests --role officer", ""},
	{"request create --group Bridge $ADA", `│ (?P<ID>[0-9a-f-]{36}) `},
	{"request approve $ID --until never", `Approved the request\..*\nMembers of Bridge get the role officer, which requires a second factor\. The user ada has no second factor yet, `},
	{"group delete Bridge --dry-run", `This is a dry run\. Nothing was changed\.\n1 person would `},
	{"group delete Bridge", ""},

	{"client create wiki --redirect-uri https://wiki.example.test/callback", `Created the client wiki\.\n.*CLIENT_SECRET=`},
	{"access explain mira wiki", `│ allowed +│ yes, after the user has set up a second factor `},
	{"access explain ada wiki", `│ allowed +│ yes +│`},
	{"client create billing", `Created the client billing\.\nOIDC_CLIENT_ID=billing\nOIDC_CLIENT_SECRET=ksc_`},
	{"client create wifi --radius --allowed-ip 127.0.0.1/32", `Created the RADIUS client wifi\.\n.*│ shared secret `},
	{"client update wifi --vlan Leads=20", ""},
	{"client update wifi --vlan 30", `  radius.attributes: added 30; removed Leads=20\n`},
	{"client update wifi --clear vlan", `  radius.attributes: removed 30\n`},
	{"client create servers --linux", `\Aservers was created\..*--output servers-setup\n.*client_secret: \S+`},
	{"client update billing --name Billing", `Changed the client billing:\n  name: "billing" → "Billing"`},
	{"client rotate-secret billing", `Created a new secret for the client billing\.\n.*│ secret `},
	{"api-key create Export --client billing", `Created the API key "Export" for billing\.\n.*key, shown only once.*│ id +│ (?P<ID>\S+)`},
	{"api-key rotate $ID", `Rotated the API key "Export"\. The old key works for at most 24h\.\n.*key, shown only once`},
	{"api-key revoke $ID --client billing", `Revoked the API key `},
	{"api-key resume --all", `Resumed 0 suspended API keys\.`},
	{"api-key discard --all", `Revoked 0 suspended API keys\.`},
	{"client lock-down billing", `Locked down the client billing, and revoked its tokens and sessions\.`},
	{"client delete billing", `Deleted the client billing\.`},
	{"device-password create Phone --user ada --client wifi", `Created the device password "Phone" for ada\.\n.*│ id +│ (?P<ID>\S+).*│ ks-`},
	{"device-password revoke $ID --user ada", `Revoked the device password `},
	{"device-password create Phone --user guest --client wifi", ""},
	{"role create visitor", ""},
	{"user roles guest --add visitor", ""},
	{"role update visitor --second-factor", `This change revokes 1 device password\. It stays revoked .*Changed the role visitor.*\nThese applications do not ask for a second factor: ` +
		`nas, servers, wifi\. So everybody who needs a second factor must sign in there with a device password, not their account password\.`},
	{"user set-posix mira --uid-number 5001", `Changed the user mira:\n.*  uid_number: \S+ → 5001`},
	{"ssh key add id.pub $ADA", `Added the SSH key "laptop" to your account\.`},
	{"ssh key remove laptop --user ada", `Removed the SSH key "laptop" \(SHA256:`},
	{"ssh authority replace --yes", `Replaced the SSH authority, and revoked all SSH certificates\.`},
	{"ssh sync --url $URL --dir hosts", `Saved authority\.pub and revoked\.krl in hosts\.`},
	{"authority replace --yes", `Replaced the certificate authority\.`},
	{"settings branding set wiki --color #aa3300", `Changed the appearance of the application wiki\.`},
	{"settings branding reset", `Restored the default appearance of Keystone's pages\.`},
	{"provider create github --issuer $OTHER --client-id keystone --client-secret-file secret", `Created the identity provider github\.\n.*redirect URI`},
	{"provider update github --title Code", `Changed the provider github:\n  title: `},
	{"provider create oidc --name acme --title Acme --issuer $OTHER --client-id keystone --domain acme.example", ""},
	{"provider hand-over acme --yes", `Handed over 0 accounts\.`},
	{"provider renew-links acme --yes", `Allowed a new link for 0 accounts\.`},
	{"provider delete acme --yes", ""},
	{"provider delete github --yes", `Deleted the provider github\.`},
	{"webhook create $OTHER --event user.deleted", `Created the webhook (?P<ID>\S+)\.\n.*│ whsec_`},
	{"webhook update $ID --title Log", `Changed the webhook \S+:\n  title: none → "Log"`},
	{"webhook rotate-key $ID", `Created a new secret for the webhook \S+\.\n.*│ whsec_`},
	{"webhook replay $ID --from 1h", `Started resending the chosen events to the webhook \S+\.`},
	{"webhook delete $ID --yes", `Deleted the webhook `},

	{"settings set access_token_expire_minutes=10", `Changed ACCESS_TOKEN_EXPIRE_MINUTES from "15" to "10"\.`},
	{"settings unset KEYSTONE_BRAND_NAME", `KEYSTONE_BRAND_NAME was already empty\.`},
	{"settings backups --folder $HERE --recipient age1rjafjgp8z3zqmsqrjt7tucx577q52guqe4gjg8k0vve83u3un9nq4ea953", `Saved the backup schedule\.`},
	{"listener enable radsec", `Saved the cluster's listeners\.`},
	{"listener disable radsec", `Saved the cluster's listeners\.`},
	{"settings backups --off", `Removed the backup schedule\.`},
	{"settings mail --off", `Removed the mail server settings\.`},
	{"settings authorities --off", `Removed the additional certificate authorities\.`},
	{"apply -f scopes.yaml", `1 created, 0 updated`},
	{"import --from people.csv", `The import is complete\.`},
	{"import --from hashes.csv", `│ +2 │ user omar +│ row accepted +│ password_hash `},

	{"settings set KEYSTONE_PUBLIC_URL=https://ship7.example.test $SITE", ""},
	{"admin create --username captain $SITE", ""},
	{"admin create --username mate $SITE", ""},
	{"site profile create ships --group Crew", `Created the profile ships\.`},
	{"site profile update ships --add-client wiki", `Changed the profile ships:\n  clients: added wiki`},
	{"site profile delete ships", `Deleted the profile ships\.`},
	{"site request -o ship7.request $SITE", `Wrote this cluster's enrollment request to ship7\.request\.\n[^\n]* sign-in address in the request is https://\S+\nkeystone-site-request\..*by mistake, just delete the file\. This cluster works as before `},
	{"site status $SITE", `│ state +│ requested .*skip these steps\..*You don't need to undo "keystone site request"\. `},
	{"site add ship7 ship7.request --group Crew --client wiki -o ship7.feed --yes", `Added the site ship7, and wrote its users and applications to the feed file ship7\.feed\.\n.*--fingerprint (?P<ID>\S+)`},
	{"site join ship7.feed --offline --fingerprint $ID $SITE", `This cluster is now the site "ship7"\.`},
	{"site secrets secrets $SITE", `Created the secrets of these applications, and wrote them to secrets\.\n.*wiki\.secret`},
	{"site update ship7 --add-group Leads", `Changed the site ship7:\n.*  groups: added Leads\n`},
	{"site update --all --max-age 30d", `.*Site 1 of 1\..*\x1b\[KChanged 1 of 1 selected site\.`},
	{"group create Cargo --role officer", ""},
	{"user create --username stevedore --group Cargo", ""},
	{"site update ship7 --add-group Cargo --yes", ""},
	{"group update Cargo --clear role --dry-run", `1 person would lose a role, a scope or a group at the site ship7\.\n`},
	{"user offboard stevedore --dry-run", `The person also has an account at these remote sites: ship7\. `},
	{"site update ship7 --add-client nas --yes", ""},
	{"client update nas --passwords device --dry-run", `The application "nas" no longer accepts some kinds of passwords, .* \(ship7\)\.\n`},
	{"client update nas --passwords alone --dry-run", `Nobody would lose access\.`},
	{"settings set KEYSTONE_PUBLIC_URL=https://bridge.example.test --dry-run $SITE", `    If the main cluster has .* keystone site update NAME --site-url https://bridge\.example\.test\n`},
	{"site request -o again.request $SITE", `This cluster is already a site, .*\n  keystone site update NAME --site-url URL\n`},
	{"site rotate-key", `Replaced the key that signs the data updates \(feeds\) for remote sites\.`},
	{"site feed ship7 -o ship7.feed", `Wrote the users and applications for the site ship7 to the feed file ship7\.feed\.`},
	{"site import ship7.feed $SITE", `Imported the users and applications from the main cluster\. These users can sign in here until `},
	{"site setup-code mira $SITE", `Created a setup code for mira\.\n.*code, shown only once`},
	{"user setup-code mira $SITE", `Created a setup code for mira\.`},
	{"site block mira $SITE", `Blocked mira at this site`},
	{"site unblock mira $SITE", `Unblocked mira at this site\.`},
	{"site link --off $SITE", `This site no longer connects to the main cluster\.`},
	{"site extension-code ship7", `Created a code that lets the site ship7 use its copy of users and applications for longer\.\n.*│ code +│ (?P<ID>\S+)`},
	{"site extend $ID $SITE", `This site's copy of users and applications is now valid until \d{4}-`},
	{"site report -o ship7.report $SITE", `Wrote this site's status report to ship7\.report\.`},
	{"site import ship7.report", `Imported the report of the site ship7\..*revoked access ends [^\n]*\n│ no later than`},
	{"site disable-account ship7 mate", `The account "mate" at the site ship7 is marked to be disabled with the site's next data update\.`},
	{"site release-account ship7 mate", `This cluster no longer requires the site ship7 to keep the account "mate" disabled\.`},
	{"site end-credentials mira --yes", `The passwords, second factors, sessions and API keys that mira set up for remote sites will stop working when each site gets its next data update from this cluster\.` +
		`\nPasswords and passkeys for the main cluster keep working\. The column READY shows the sites at which mira can still sign in\.`},
	{"site resume ship7", `Resumed the data updates \(feeds\) for the site ship7\.`},
	{"site status", `│ state +│ main cluster `},
	{"site retire ship7 --yes", `The site ship7 is retired\.`},
	{"site exposed ship7 --reset --yes", `Revoked all passwords whose hashes were sent to the site ship7\.`},

	{"settings set KEYSTONE_SECOND_FACTOR=required KEYSTONE_SECOND_FACTOR_FROM=2099-03-01", `From 2099-03-01 00:00:00 UTC on, everybody needs a second factor\..*\nThese applications .* with a device password`},
	{"settings set KEYSTONE_SECOND_FACTOR_FROM=2020-01-01T08:00:00+01:00", `People who have no second factor yet must set one up at their next sign-in\.`},
	{"settings unset KEYSTONE_SECOND_FACTOR_FROM", `People who have no second factor yet must set one up at their next sign-in\.\n.*sign in there with a device password`},
	{"settings unset KEYSTONE_SECOND_FACTOR", `Changed KEYSTONE_SECOND_FACTOR from "required" to "optional"\.\n(All nodes|\z)`},

	{"logout --url $OTHER", `Logged out of http`},
	{"saml rotate", `Published a new SAML certificate\.`},
	{"key rotate", `Created and published new signing keys\. Keystone will start to sign tokens with the new keys at .*│ (?P<ID>\S+) +│ \w+ +│ published`},
	{"key withdraw --yes -- $ID", `Withdrew the signing key \S+\. The tokens that it signed are invalid\.`},
	{"cluster revoke-all --reason drill --yes", `Revoked all tokens and sessions, and replaced the signing keys\.`},
	{"upgrade finish --yes", `There is no upgrade to finish\. All features of this release are already available\.`},
	{"secret save cluster-secret", `Saved the cluster secret in cluster-secret\.`},
	{"backup create drill.ksb --plain", `Wrote the backup to drill\.ksb\..*encrypted +│ no[\s│]+log index`},
	{"restore drill.ksb --force-new-cluster --data copy", `Restored the backup into \S*copy\.`},
	{"cluster recover --data copy --yes", `Recovered the node "\S+" as a single-node cluster\.`},
}

// Every other command is in one of these lists, by its path, by its last word or by its first word.
var (
	readingCommands = []string{
		"list", "show", "status", "explain", "verify", "check", "test", "applications", "credentials", "sign-ins",
		"access report", "analytics", "api-key suspended", "audit", "authority export", "ssh authority export", "bench", "client ldap", "client linux", "cluster join-command",
		"completion", "doctor", "dump", "group members", "health", "import mapping", "import test-login", "key public", "openapi",
		"proxy config", "secret generate", "secret new", "site accounts", "site audit", "site blocks", "site preview", "site readiness",
		"user factors", "user unsent-emails", "restore list", "support-bundle", "token refusals", "upgrade undo", "version",
	}
	// These print the same sentences for people and for scripts, so their own tests see them.
	alwaysInSentences = []string{"authority add-domain", "authority issue", "authority renew", "authority retire", "backup copy", "backup extract", "restore resume", "restore confirm", "recovery-kit create", "cluster compact", "cluster confirm-date", "cluster renumber", "cluster set-time", "cluster repair-clock", "cluster replace-keys", "debug profile", "dev", "init", "login", "secret replace", "secret rotate", "serve", "ssh login", "sync"}
)

// TestEveryChangeSaysSo fails for a new command until somebody has decided what it says at a terminal.
func TestEveryChangeSaysSo(t *testing.T) {
	root, tested := rootCommand(), map[*cobra.Command]bool{}
	for _, row := range slices.Concat(changesAtTerminal, credentialChanges, directoryChanges, exportChanges, reviewChanges, nodeChanges) {
		if cmd, _, err := root.Find(strings.Fields(row.line)); err == nil && row.want != "" {
			tested[cmd] = true
		}
	}

	others := slices.Concat(readingCommands, alwaysInSentences)
	eachCommand(root, func(cmd *cobra.Command) {
		isGroup := cmd.HasSubCommands() && len(flagRows(cmd)) == 0
		if tested[cmd] || isGroup || !cmd.Runnable() || !cmd.HasParent() {
			return
		}

		words := strings.Fields(cmd.CommandPath())[1:]
		if !slices.Contains(others, strings.Join(words, " ")) && !slices.Contains(others, words[0]) && !slices.Contains(others, cmd.Name()) {
			t.Errorf("%s: add it to changesAtTerminal, or to readingCommands if it changes nothing", cmd.CommandPath())
		}
	})
}

// startForTerminal starts a node that knows its own URL, has a certificate authority, and may send requests to this machine.
func startForTerminal(t *testing.T) *testcluster.Cluster {
	t.Helper()
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	listen := testcluster.FreeAddress(t)
	return testcluster.StartWith(t, 1, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.HTTP, c.Settings.URL, c.Outbound.Allow = listen, "http://"+listen, []outbound.Rule{local}
	})
}

// prepareChanges writes the files that changesAtTerminal reads into a new working directory, and returns its variables.
func prepareChanges(t *testing.T, center *testcluster.Node) map[string]string {
	t.Helper()
	site, here := testcluster.Start(t, 1).Nodes[0], t.TempDir()
	center.AuthorityPEM() // waits until there is an authority to replace
	t.Chdir(here)
	t.Setenv("XDG_CONFIG_HOME", here)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("{}")) }))
	t.Cleanup(other.Close)
	tokens, err := center.Client().Login(t.Context(), api.TokenRequest{Username: "ada", Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}
	if err := operator.Save(other.URL, operator.LoginClient, tokens); err != nil {
		t.Fatal(err)
	}

	writeFile(t, "ada.token", tokens.AccessToken)
	writeFile(t, "id.pub", testssh.NewKey(t)+" laptop\n")
	writeFile(t, "secret", "of the provider\n")
	writeFile(t, "scopes.yaml", "scopes:\n  - name: read:maps\n")
	writeFile(t, "hashes.csv", "username,email,password_hash\nomar,omar@example.org,$unknown$1234\n")
	writeFile(t, "people.csv", "username,email\nnoor,noor@example.org\n")
	url := center.Config().Settings.URL
	return map[string]string{
		"URL":   url,
		"OTHER": other.URL,
		"HERE":  here,
		"SITE":  "--data " + site.Dir,
		"ADA":   "--url " + url + " --token-file ada.token",
	}
}

func checkChanges(t *testing.T, c *testcluster.Cluster) {
	variables := prepareChanges(t, c.Nodes[0])
	t.Setenv("KEYSTONE_DATA", c.Nodes[0].Dir)
	refusal := atTerminal(t, strings.Fields("user reset-password grace "+variables["ADA"])...)
	if !strings.Contains(refusal, "admin:users") || !strings.HasSuffix(refusal, "create a reset link instead: keystone user invite grace\n") {
		t.Errorf("reset-password without the scope: %s", refusal)
	}

	for _, row := range changesAtTerminal {
		if err := row.run(t, variables); err != nil {
			t.Error(err)
		}
	}
}

var errCommandFailed = errors.New("the command failed")

// run runs the line at a terminal. It returns an error if the command fails or prints something else.
func (c terminalChange) run(t *testing.T, variables map[string]string) error {
	t.Helper()
	line := os.Expand(c.line, func(name string) string { return variables[name] })
	got, want := atTerminal(t, strings.Fields(line)...), regexp.MustCompile("(?ms)^"+c.want)
	if strings.Contains("\n"+got, "\nkeystone: ") {
		return fmt.Errorf("%s at a terminal: %w:\n%s", line, errCommandFailed, got)
	}

	match := want.FindStringSubmatch(got)
	if match == nil {
		return fmt.Errorf("%s at a terminal:\n%s\nwant a match of %s", line, got, c.want)
	}

	for i, name := range want.SubexpNames() {
		variables[name] = match[i]
	}
	return nil
}
