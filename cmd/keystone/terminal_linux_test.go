//go:build clusters

package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// atTerminal runs the program in this process with its output on a pseudo-terminal, and returns what a person would see.
func atTerminal(t *testing.T, args ...string) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	if err := unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetUint32(int(screen.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	shown := make(chan []byte)
	go func() {
		text, _ := io.ReadAll(screen) // ends with an error when the terminal is closed
		shown <- text
	}()
	runWith(t, terminal, args)
	terminal.Close()
	text := <-shown

	// If the last write and the close both happen during one read, Linux can report the end before that text.
	rest, _ := io.ReadAll(screen)
	return strings.ReplaceAll(string(text)+string(rest), "\r\n", "\n")
}

func runWith(t *testing.T, output io.Writer, args []string) {
	root := rootCommand()
	root.SetArgs(args)
	root.SetIn(strings.NewReader(""))
	execute(t.Context(), root, output, output)
}

// TestTerminalGetsSentences checks that people are told what has changed and which value is wrong, and that scripts keep their output.
func TestTerminalGetsSentences(t *testing.T) {
	c := startForTerminal(t)
	c.CreateUser("ada", "user")
	c.CreateUser("grace", "user")
	argsOf := func(line string) []string { return append(strings.Fields(line), "--data", c.Nodes[0].Dir) }
	person := func(line, want string) {
		t.Helper()
		if got := atTerminal(t, argsOf(line)...); got != want+"\n" {
			t.Errorf("%s at a terminal:\n%s\nwant:\n%s", line, got, want)
		}
	}
	script := func(line, pattern string) {
		t.Helper()
		var out bytes.Buffer
		if runWith(t, &out, argsOf(line)); !regexp.MustCompile(pattern).Match(out.Bytes()) {
			t.Errorf("%s in a script:\n%s\nwant a match of %s", line, &out, pattern)
		}
	}
	script("group create Finance", "Finance")
	script("scope create read:orders", "read:orders")
	script("client create shop --name Shop", "shop")

	person("group add Finance ada", "Added ada to Finance. All nodes have confirmed.")
	person("group add Finance ada", "Nothing was changed, because the group Finance already includes ada. All nodes have confirmed.")
	person("group remove Finance ada", "Removed ada from Finance. All nodes have confirmed.")
	person("group remove Finance ada grace", "Nothing was changed, because the group Finance has no direct member named ada or grace. All nodes have confirmed.")
	person("client update shop --name Store --scope read:orders", "Changed the client shop:\n  name: \"Shop\" → \"Store\"\n  scopes: added read:orders\nAll nodes have confirmed.")
	person("client update shop --name Store", "Nothing was changed: the client shop has the same settings as before. All nodes have confirmed.")
	person("group update Finance --protected", "Changed the group Finance:\n  protected: false → true\nAll nodes have confirmed.")
	person("user disable grace", "Disabled grace. All nodes have confirmed.")

	script("role create cashier --second-factor", "cashier")
	script("group create Tills --role cashier", "Tills")
	script("group add Tills ada", `\A[^a-z]*\nAll nodes have confirmed\.\n\z`)
	const rule = "Nothing was changed, because the group Tills already includes %s.\nMembers of Tills get the role cashier, which requires a second factor. %s\nAll nodes have confirmed."
	script("group add Tills grace", "ADDED")
	person("group add Tills ada grace", fmt.Sprintf(rule, "ada, grace", "These users have no second factor yet, and must set one up at their next sign-in: ada, grace."))
	person("group add Tills"+strings.Repeat(" ada", 21),
		fmt.Sprintf(rule, strings.Repeat("ada, ", 20)+"ada", "Members who have no second factor yet must set one up at their next sign-in."))
	script("group remove Tills ada grace", "REMOVED")

	person("client create till --scope read:orders --scope read:order",
		`keystone: the client was not created: the scope "read:order" in --scope does not exist. Did you mean "read:orders"?`)
	person("client update shop --allowed-group Finanse", `keystone: the group "Finanse" in --allowed-group does not exist. Did you mean "Finance"?`)
	person("client update shop --allowed-role Finance",
		`keystone: the role "Finance" in --allowed-role does not exist, but a group has this name. Did you mean --allowed-group?`)
	person("client update shop --allowed-group admin",
		`keystone: the group "admin" in --allowed-group does not exist, but a role has this name. Did you mean --allowed-role?`)
	person("client update shop --allowed-ip 10.0.0", `keystone: --allowed-ip "10.0.0" must be CIDR ranges such as 10.0.0.0/8 or 2001:db8::/32`)
	person("group add Finance ada --for soon", `keystone: --for "soon" must be a length of time such as 30m, 4h, 1d12h or 2w`)
	person("provider create apple --client-id shop --apple-team-id A1B2C3D4E5",
		"keystone: the provider was not added: --apple-key-id must be set. You can find it on Apple's developer site")
	script("client create ledger --allowed-group Tills --redirect-uri https://ledger.example.test/callback", "ledger")
	script("client create nas --ldap --allowed-group Tills", "nas")
	const lacksGroup = "keystone: the %s was not created: ada has none of the roles or groups that the application %q requires. " +
		"To let the person in, add them to the group Tills."
	person("api-key create Laptop --user ada --application ledger", fmt.Sprintf(lacksGroup, "key", "ledger"))
	person("device-password create Phone --user ada --client nas", fmt.Sprintf(lacksGroup, "device password", "nas"))
	script("api-key create Laptop --user ada --application ledger", `application is limited to certain roles or groups, and this user has none of them.*\(validation_error\)\n$`)
	person("user show nobody", `keystone: there is no user "nobody"`)
	person("group add Finance nobody", `keystone: the list of users contains a user who does not exist: nobody`)
	person("client show till", `keystone: there is no client "till"`)

	c.CreateUser("temp", "user")
	script("user update temp --temporary", "temp")
	if _, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "temp", Password: testcluster.Password}); err == nil {
		t.Fatal("a temporary password was accepted")
	}
	testwait.Poll(t, "audit list explains the refusal", func() error {
		if got := atTerminal(t, argsOf("audit list --type login.failed")...); !strings.Contains(got, "The password has expired or is temporary. The person must choose a new one on the sign-in page.") {
			return fmt.Errorf("at a terminal: %s", got)
		}
		return nil
	})
	script("audit list --type login.failed", `│ password_expired +│\n`)

	if got := atTerminal(t, argsOf("audit verify")...); !strings.Contains(got, "The audit log is intact from entry ") {
		t.Errorf("audit verify at a terminal: %s", got)
	}

	script("audit verify", `(?m)^The audit log is intact from entry `)
	script("group add Finance ada", `ADDED +│ REMOVED`)
	script("group remove Finance ada", `(?s)ADDED +│ REMOVED.*\nAll nodes have confirmed\.`)
	script("client update shop --name Shop", `FIELD +│ VALUE`)
	script("client create till --scope read:order", `In particular: scopes names a scope that does not exist \(validation_error\)\n$`)
	script("api-key create Laptop --user ada --scope read:profile", `Use the scopes of your own services`)
	script("group add Finance ada --for soon", `^keystone: --for "soon" must be`)
	if got := atTerminal(t, argsOf("group add Finance ada --json")...); !strings.HasPrefix(got, `{"added":1,`) {
		t.Errorf("--json at a terminal: %s", got)
	}
	checkChanges(t, c)
}
