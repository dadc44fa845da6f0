//go:build clusters

package importer_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// copied is a cluster, and another one that follows it through an export and a sync.
type copied struct {
	*testing.T
	from, to *testnode.Node
	database string
}

func (c copied) must(_ any, err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// carry copies a change, which verify must find before and not after.
func (c copied) carry(_ any, err error) {
	c.Helper()
	c.must(nil, err)
	c.must(export.Run(c.Context(), c.database, testimport.SnapshotOf(c.from), export.Options{}))

	if testimport.Differences(c.T, c.database, c.to).Same {
		c.Error("verify does not find the change")
	}

	testimport.CaughtUp(c.T, c.database, testimport.Syncing(c.T, c.to))
	if v := testimport.Differences(c.T, c.database, c.to); !v.Same {
		c.Errorf("after the sync, verify finds %+v", v.Differences)
	}
}

func (c copied) signIn(password string, works bool) *client.Client {
	c.Helper()
	tokens, err := c.to.Client().Login(c.Context(), api.TokenRequest{Username: "ada", Password: password})
	if (err == nil) != works {
		c.Errorf("the sign-in should work: %t, but gives %v", works, err)
	}
	return c.to.Client().WithToken(tokens.AccessToken)
}

func (c copied) signedOut(session *client.Client) {
	c.Helper()
	if _, err := session.Profile(c.Context()); err == nil {
		c.Error("the token still works")
	}
}

func TestChangesHaveTheSameEffectsInACopy(t *testing.T) {
	t.Parallel()
	const first, local, second = "First-kestrel-71", "Local-heron-72", "Second-plover-73"
	c := copied{t, testnode.New(t), testnode.New(t), testpostgres.Database(t)}
	ctx, source, enable := t.Context(), c.from.Operator(), api.UpdateUserRequest{IsActive: new(true)}
	c.carry(source.CreateUser(ctx, api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: first}))

	session := c.signIn(first, true)
	c.carry(source.LockUser(ctx, "ada"))
	c.signedOut(session)
	c.signIn(first, false)
	c.carry(source.UnlockUser(ctx, "ada"))
	c.signedOut(session)

	session = c.signIn(first, true)
	c.carry(source.LockDownUser(ctx, "ada"))
	c.carry(source.UpdateUser(ctx, "ada", api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
	c.signedOut(session)
	c.signIn(first, true)

	c.must(c.to.Operator().SetPassword(ctx, "ada", local))
	c.carry(source.OffboardUser(ctx, "ada"))
	c.carry(source.UpdateUser(ctx, "ada", enable))
	c.signIn(first, false)
	c.signIn(local, false)
	c.carry(source.SetPassword(ctx, "ada", second))
	c.signIn(second, true)
}

func TestAFactorThatIsLeftBehindStillProtects(t *testing.T) {
	t.Parallel()
	const password = "First-kestrel-71"
	c := copied{t, testnode.New(t), testnode.New(t), testpostgres.Database(t)}
	ctx, source := t.Context(), c.from.Operator()
	c.carry(source.CreateUser(ctx, api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: password}))
	session := c.signIn(password, true)

	tokens, err := c.from.Client().Login(ctx, api.TokenRequest{Username: "ada", Password: password})
	c.must(nil, err)
	account := c.from.Client().WithToken(tokens.AccessToken)
	app, err := account.NewTOTP(ctx)
	c.must(nil, err)
	code, err := totp.GenerateCode(app.Secret, time.Now())
	c.must(nil, err)
	c.carry(account.ConfirmTOTP(ctx, app.ID, api.ConfirmTOTPRequest{Code: code}))
	c.signedOut(session)
	c.signIn(password, false)

	// The app arrives with the flag, and stays when a later export leaves it out again.
	for _, o := range []export.Options{{Apps: source, SecondFactors: true}, {}} {
		c.must(export.Run(ctx, c.database, testimport.SnapshotOf(c.from), o))
		testimport.CaughtUp(t, c.database, testimport.Syncing(t, c.to))
		if got, err := c.to.Operator().User(ctx, "ada"); err != nil || got.NeedsSetupCode {
			t.Errorf("with the app, a setup code is needed: %t, %v", got.NeedsSetupCode, err)
		}
		c.signIn(password, false)
	}

	// A deleted application leaves no trace in the copy.
	c.must(source.CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "switch",
		Name:          "Switch",
		ClientOptions: api.ClientOptions{SecondFactor: api.To(true)},
	}))
	c.must(nil, source.DeleteClient(ctx, "switch"))
	c.must(export.Run(ctx, c.database, testimport.SnapshotOf(c.from), export.Options{}))
	if v := testimport.Differences(t, c.database, c.to); !v.Same {
		t.Errorf("verify finds %+v", v.Differences)
	}
	testimport.CaughtUp(t, c.database, testimport.Syncing(t, c.to))
	if reset, err := c.to.Operator().ResetUserFactors(ctx, "ada"); err != nil || reset.SetupCode != nil {
		t.Errorf("a reset in the copy gives a setup code: %v", err)
	}
}

func TestSignInWithAnASPNETAuthenticatorKey(t *testing.T) {
	t.Parallel()
	const key = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP"
	c, ctx := copied{T: t, to: testnode.New(t), database: testpostgres.Database(t)}, t.Context()
	testimport.Execute(t, c.database, `CREATE TABLE "AspNetUsers" ("Id" text PRIMARY KEY, "UserName" text, "PasswordHash" text, "TwoFactorEnabled" bool NOT NULL);
		CREATE TABLE "AspNetUserTokens" ("UserId" text, "LoginProvider" text, "Name" text, "Value" text);
		INSERT INTO "AspNetUsers" VALUES ('a', 'ada', `+testimport.QuotedHash(t)+`, true);
		INSERT INTO "AspNetUserTokens" VALUES ('a', '[AspNetUserStore]', 'AuthenticatorKey', '`+key+`')`)
	drafted, err := draft.Inspect(ctx, c.database, mapping.Mapping{})
	c.must(nil, err)
	var guessed bytes.Buffer
	c.must(nil, drafted.WriteMapping(&guessed))
	path := filepath.Join(t.TempDir(), "mapping.yaml")
	c.must(nil, os.WriteFile(path, guessed.Bytes(), 0o600))
	mapping, err := mapping.Read(path)
	c.must(nil, err)
	source, err := importer.Open(ctx, c.database, mapping)
	c.must(nil, err)
	c.must(source.Import(ctx, testimport.Options(t, c.to)))

	login := api.TokenRequest{Username: "ada", Password: testimport.HashedPassword}
	if _, err := c.to.Client().Login(ctx, login); client.CodeOf(err) != "second_factor_required" {
		t.Errorf("the password alone: %v", err)
	}
	login.OTP, err = totp.GenerateCode(key, time.Now())
	c.must(nil, err)
	c.must(c.to.Client().Login(ctx, login))
}
