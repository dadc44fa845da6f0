//go:build clusters

package importer_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

func (a *application) importText(text string) {
	a.Helper()
	a.importTextAs("people", text)
}

func (a *application) importTextAs(name, text string) {
	a.Helper()

	file, err := importfile.Open(a.Context(), strings.NewReader(text), int64(len(text)), importfile.Options{Name: name})
	a.check(err)
	defer file.Close()

	_, err = importer.ImportFile(a.Context(), file, testimport.Options(a.T, a.node), nil)
	a.check(err)
}

func TestFieldStaysUntilItChangesInTheFile(t *testing.T) {
	t.Parallel()
	const header = "username,first_name,last_name,phone,locale,attributes.department,attributes.loginShell,expires_at\n"

	a := &application{T: t, node: testnode.New(t)}
	a.importText(header + "bob,Robert,Hill,+436601234567,de,Sales,,")

	own := api.ProfileChange{
		FirstName:     new("Bob"),
		DisplayName:   new("Bob H."),
		Phone:         new("+436607654321"),
		PhoneVerified: new(true),
		Locale:        new("fr"),
	}
	_, err := a.node.Operator().UpdateUser(t.Context(), "bob", api.UpdateUserRequest{ProfileChange: own})
	a.check(err)
	a.setHere("bob", iam.ShellAttribute, "/sbin/nologin")
	a.setHere("bob", "desk", "7")

	const kept = "desk:7 loginShell:/sbin/nologin]"
	for _, step := range []struct {
		row, name, profile string
		isPhoneVerified    bool
	}{
		{"Robert,Hill,+436601234567,de,Sales,,", "Bob Hill", "+436607654321 fr map[department:Sales " + kept, true},
		{"Robert,Hill,+436601234567,de,Legal,,", "Bob Hill", "+436607654321 fr map[department:Legal " + kept, true},
		{"Robert,Dale,+436601234567,it,,,", "Bob Dale", "+436607654321 it map[" + kept, true},
		{"Robert,Dale,+436601234567,it,Tax,,never ever", "Bob Dale", "+436607654321 it map[" + kept, true}, // refused
		{"Robert,Dale,+436601234567,it,Tax,,", "Bob Dale", "+436607654321 it map[department:Tax " + kept, true},
		{"Rob,Dale,+436601111111,it,Tax,,", "Rob Dale", "+436601111111 it map[department:Tax " + kept, false},
	} {
		a.importText(header + "bob," + step.row)
		a.expectProfile("bob", step.profile)

		bob := a.user("bob")
		if name := bob.FirstName + " " + bob.LastName; name != step.name || bob.PhoneVerified != step.isPhoneVerified {
			t.Errorf("after %s, the name is %q, and phone_verified is %t", step.row, name, bob.PhoneVerified)
		}
	}
}

func TestFilesWithChangingColumns(t *testing.T) {
	t.Parallel()
	const (
		shell   = iam.ShellAttribute
		nologin = "/sbin/nologin"

		restricted = "map[loginShell:/sbin/nologin]"
	)

	a := &application{T: t, node: testnode.New(t)}
	for _, c := range []struct {
		username         string
		first            string // columns, then values
		attribute, value string // set in Keystone after the first file
		later            []string
		want             string
	}{
		{"first-phone", "locale:", "desk", "7", []string{"phone:+436601234567"}, "+436601234567  map[desk:7]"},
		{"first-value", "attributes.tier:", "tier", "gold", []string{"attributes.tier:none"}, "map[tier:none]"},
		{"new-column", "locale:", "tier", "gold", []string{"attributes.tier:none"}, "map[tier:none]"},
		{"new-restriction", "locale:", shell, "/bin/zsh", []string{"login_shell:" + nologin}, "map[loginShell:/sbin/nologin]"},
		{"first-shell", "login_shell:", shell, "/bin/zsh", []string{"login_shell:" + nologin}, "map[loginShell:/sbin/nologin]"},
		{
			"late-value", "locale:", "tier", "gold",
			[]string{"attributes.tier:none", "locale,attributes.tier:de,none"},
			"de map[tier:none]",
		},
		{
			"column-returns", "locale,attributes.tier:de,none", "tier", "gold",
			[]string{"first_name:Ada", "locale,attributes.tier:it,none"},
			"it map[tier:gold]",
		},
		{"new-shell-column", "locale:de", shell, nologin, []string{"locale,login_shell:it,"}, "it map[loginShell:/sbin/nologin]"},
		{"first-bash", "locale:", shell, nologin, []string{"attributes.loginShell:/bin/bash"}, restricted},
		{"first-git", "locale:", shell, nologin, []string{"login_shell:/usr/bin/git-shell"}, restricted},
		{"stricter", "locale:", shell, "/usr/bin/git-shell", []string{"login_shell:" + nologin}, restricted},
		{"no-profile", "groups:", shell, nologin, []string{"groups:staff", "login_shell:"}, restricted},
		{
			"refused-column", "locale:", shell, nologin,
			[]string{"login_shell,expires_at:,never ever", "login_shell,expires_at:,"},
			restricted,
		},
		{
			"refused-value", "locale:", "tier", "gold",
			[]string{"attributes.tier,expires_at:none,never ever", "attributes.tier,expires_at:none,"},
			"map[tier:none]",
		},
		{"lifted-shell", "login_shell:" + nologin, "desk", "7", []string{"login_shell:/bin/bash"}, "map[desk:7]"},
	} {
		bring := func(file string) {
			columns, values, _ := strings.Cut(file, ":")
			a.importText("username," + columns + "\n" + c.username + "," + values)
		}

		bring(c.first)
		a.setHere(c.username, c.attribute, c.value)
		for _, file := range c.later {
			bring(file)
		}

		a.expectProfile(c.username, c.want)
	}
}

func TestNewColumnBringsBackAValueThatWasRemoved(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	a.importText("username,locale\nbob,de")
	a.setHere("bob", iam.ShellAttribute, "/sbin/nologin")
	a.importText("username,locale\nbob,de")
	a.setHere("bob", iam.ShellAttribute, "")
	a.expectProfile("bob", "de map[]")

	a.importText("username,locale,login_shell\nbob,de,/sbin/nologin")
	a.expectProfile("bob", "de map[loginShell:/sbin/nologin]")
}

func TestNullInAJSONFile(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	a.importText(`[{"username": "bob", "locale": "de", "attributes.tier": "gold", "roles": ["ops"]}]`)
	a.importText(`[{"username": "bob", "locale": null, "attributes.tier": null, "roles": null}]`)
	a.expectProfile("bob", "map[]")

	if roles := a.user("bob").Roles; slices.Contains(roles, "ops") {
		t.Errorf("after null, the roles are %q", roles)
	}
}

func TestColumnThatReturnsUnchangedKeepsEdits(t *testing.T) {
	t.Parallel()
	const whole = "username,email,roles,groups\nbob,bob@old.example,ops,Deck\ncem,cem@old.example,cook,Galley"

	a := &application{T: t, node: testnode.New(t)}
	a.importText(whole)

	operator := a.node.Operator()
	must := func(_ any, err error) { t.Helper(); a.check(err) }
	must(operator.SetRoles(t.Context(), "bob", []string{"cook"}))
	must(operator.ChangeMembers(t.Context(), "Galley", api.MembersRequest{Add: []string{"bob"}}))
	must(operator.UpdateUser(t.Context(), "bob", api.UpdateUserRequest{Email: new("bob@new.example")}))

	a.importText("username,last_name\nbob,Hill")
	a.importText(whole)

	bob := a.user("bob")
	if bob.Email != "bob@new.example" || slices.Contains(bob.Roles, "ops") || len(bob.Groups) != 2 || bob.LastName != "Hill" {
		t.Errorf("bob is %+v", bob)
	}
}
