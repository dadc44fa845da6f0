//go:build clusters

package importer_test

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

// expectStatus compares whether a user is enabled, or else until when they are disabled.
func (a *application) expectStatus(name, want, when string) {
	a.Helper()
	u := a.user(name)

	got := u.DisabledUntil.Format("until 2006")
	if u.DisabledUntil.IsZero() {
		got = map[bool]string{true: "enabled", false: "disabled"}[u.IsActive]
	}

	if got != want {
		a.Errorf("%s, %s is %s, want %s", when, name, got, want)
	}
}

func (a *application) update(name string, change api.UpdateUserRequest) {
	a.Helper()
	_, err := a.node.Operator().UpdateUser(a.Context(), name, change)
	a.check(err)
}

func TestFilesStoreTheEndOfABan(t *testing.T) {
	t.Parallel()
	const (
		banned   = "username,banned_until\nNAME,2096-06-01"
		longer   = "username,banned_until\nNAME,2097-06-01"
		starts   = "username,valid_from\nNAME,2095-06-01"
		noStatus = "username,first_name\nNAME,Ada"
	)

	a := &application{T: t, node: testnode.New(t)}
	for name, c := range map[string]struct {
		steps []string
		want  string
	}{
		"banned":    {[]string{banned, banned}, "until 2096"},
		"longer":    {[]string{noStatus, banned, longer}, "until 2097"},
		"shorter":   {[]string{longer, banned}, "until 2096"},
		"silent":    {[]string{banned, noStatus}, "until 2096"},
		"undeleted": {[]string{banned, "username,deleted_at\nNAME,"}, "until 2096"},
		"both":      {[]string{banned, starts}, "until 2096"},
		"deleted":   {[]string{banned, "username,deleted_at\nNAME,2020-01-01"}, "disabled"},
		"inactive":  {[]string{"username,is_active\nNAME,no", banned}, "disabled"},
		"lifted":    {[]string{banned, "username,banned_until\nNAME,"}, "enabled"},
		"refused":   {[]string{banned, "username,email,is_active\nNAME,@,no"}, "disabled"},
		"garbled":   {[]string{banned, "username,is_active,expires_at,is_outsider\nNAME,no,soon,perhaps"}, "disabled"},
		"held":      {[]string{banned, "disable", banned, longer}, "disabled"},
		"pardoned":  {[]string{banned, "enable", banned, noStatus, banned}, "enabled"},
		"again":     {[]string{banned, "enable", longer}, "until 2097"},
	} {
		for _, step := range c.steps {
			if step == "enable" || step == "disable" {
				a.update(name, api.UpdateUserRequest{IsActive: new(step == "enable")})
			} else {
				a.importTextAs(name, strings.ReplaceAll(step, "NAME", name))
			}
		}

		a.expectStatus(name, c.want, "after the files")
	}

	if o := a.user("banned").Obstacle; o == nil || !strings.Contains(o.Cause, "until 2096-06-02 00:00 UTC") {
		t.Errorf("the obstacle is %+v", o)
	}

	answer := a.patchAsDirectory("banned", `{"op":"Replace","path":"active","value":false}`)
	a.importTextAs("banned", strings.ReplaceAll(banned, "NAME", "banned"))
	a.expectStatus("banned", "disabled", "after the directory got "+string(answer))

	a.importTextAs("pat", "username,password_hash,password_expires_at\npat,\""+testimport.AnyHash+"\",2096-06-01")
	a.importTextAs("pat", "username,first_name\npat,Pat")
	if u := a.user("pat"); u.PasswordExpiresAt.Year() != 2096 || u.MustChangePassword {
		t.Errorf("the password expires at %v, and must change: %t", u.PasswordExpiresAt, u.MustChangePassword)
	}
}

func TestDatabasesStoreTheirTimes(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD banned_until timestamptz, ADD expires_at timestamptz;
		INSERT INTO users VALUES (3, 'cid');
		UPDATE users SET banned_until = '2096-06-01' WHERE id = 1; UPDATE users SET expires_at = '2020-06-01' WHERE id = 2`)

	a.importAll()
	a.expectSame(true, "after the import")
	a.expectStatus("ann", "until 2096", "after the import")

	if u := a.user("bob"); u.NoAccess != "user_expired" {
		t.Errorf("the expired user has no access because of %q", u.NoAccess)
	}

	a.update("bob", api.UpdateUserRequest{ExpiresAt: api.To(new(time.Now().Add(time.Hour)))})
	a.importAll()
	if u := a.user("bob"); u.NoAccess != "" {
		t.Errorf("the extended user has no access because of %q", u.NoAccess)
	}

	a.change(follow.Polling, "UPDATE users SET banned_until = '2097-06-01' WHERE id = 1")
	a.expectStatus("ann", "until 2097", "after a longer ban")
	a.change(follow.Polling, "UPDATE users SET banned_until = 'infinity' WHERE id = 1")
	a.expectStatus("ann", "disabled", "after a ban for good")
	a.change(follow.Polling, "UPDATE users SET banned_until = '2096-06-01' WHERE id = 1")
	a.expectStatus("ann", "until 2096", "after a shorter ban")

	testimport.Execute(t, a.url, "DELETE FROM users WHERE id = 1")
	a.importAll()
	if u := a.user("ann"); len(u.SuspendedBy) == 0 {
		t.Error("the end of the ban would let in a user whose row is gone")
	}
}

func TestExpiredUserWhomAnImportHasDisabledStaysSoUntilExtended(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD is_active bool DEFAULT true, ADD expires_at timestamptz;
		UPDATE users SET is_active = false, expires_at = '2020-06-01' WHERE id = 1`)

	a.importAll()
	testimport.Execute(t, a.url, "UPDATE users SET is_active = true")
	a.importAll()
	a.expectStatus("ann", "disabled", "with the same expiry")
	a.expectSame(true, "with the same expiry")

	a.change(follow.Polling, "UPDATE users SET expires_at = '2096-06-01' WHERE id = 1")
	a.expectStatus("ann", "enabled", "with a later expiry")
}

func TestVerifyNamesThePerson(t *testing.T) {
	t.Parallel()
	a := newApplication(t, "")
	_, err := a.node.Operator().CreateUser(t.Context(), api.CreateUserRequest{Username: "ann", WithoutPassword: true})
	a.check(err)

	a.importAll()
	testimport.Execute(t, a.url, "UPDATE users SET password_hash = '"+testimport.AnyHash+"'")

	v, err := verify.Run(t.Context(), a.open(), testimport.SnapshotOf(a.node), verify.Options{Name: "old", Most: 10})
	a.check(err)

	var got []string
	for _, d := range v.Differences {
		got = append(got, d.Name+" "+d.What+" "+d.Reason)
	}

	const want = "ann only at the source the username belongs to another user, bob different "
	if strings.Join(got, ", ") != want {
		t.Errorf("got %q", got)
	}
}
