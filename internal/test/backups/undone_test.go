//go:build clusters

package backups_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

const newPassword = "Another-good-passw0rd!"

func must[V any](value V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		check(t, err)
		return value
	}
}

// restoreTo stops a cluster, and returns the node of a cluster that was restored to an earlier time.
func (db database) restoreTo(c *testcluster.Cluster, until time.Time, more ...func(*node.Config)) *testcluster.Cluster {
	db.t.Helper()
	db.awaitExtract(c)
	stopAll(c)

	file, out, err := db.extract(until, "")
	check(db.t, err)
	if out.Later == nil || out.Later.KnownUntil.Before(until) || len(out.UnreadChains) > 0 {
		db.t.Fatalf("got %+v, want a whole list of later changes", out)
	}
	return db.restore(file, c.Nodes[0], more...)
}

func signsIn(t *testing.T, n *testcluster.Node, user, otp string) bool {
	_, err := n.Client().Login(t.Context(), api.TokenRequest{Username: user, Password: testcluster.Password, OTP: otp})
	return err == nil
}

func wantSignIns(t *testing.T, n *testcluster.Node, wanted map[string]bool) {
	t.Helper()
	for user, want := range wanted {
		if got := signsIn(t, n, user, ""); got != want {
			t.Errorf("%s signs in: got %t, want %t", user, got, want)
		}
	}
}

func listed(t *testing.T, n *testcluster.Node) (lines []string) {
	t.Helper()
	for _, c := range must(n.Operator().UndoneChanges(t.Context(), ""))(t).Changes {
		lines = append(lines, fmt.Sprintf("%s %s %s by %s", c.Name, c.Change, c.Effect, c.ActorName))
	}
	return lines
}

func rowOf(t *testing.T, n *testcluster.Node, name string) (u iam.User) {
	check(t, n.Running().Store().View(func(r *store.Reader) error {
		u, _ = r.UserByUsername(name)
		return nil
	}))
	return u
}

// The operator has made both the mistake and the lock-down.
func TestMassDeletionIsUndoneButNotTheLockDown(t *testing.T) {
	testcluster.InParallel(t)
	const people = 500
	c, db := start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	c.CreateUser("thief")

	hash := rowOf(t, n, "thief").PasswordHash
	var ids []iam.ID
	for i := range people {
		u := iam.User{ID: iam.NewID(), Username: fmt.Sprint("person", i), PasswordHash: hash, Active: true}
		testcluster.Propose(t, n, &fsm.CreateUser{User: u})
		ids = append(ids, u.ID)
	}

	before := time.Now()
	operator := n.Operator()
	for _, id := range ids {
		check(t, operator.DeleteUser(ctx, id.String()))
	}

	db.awaitExtract(c)
	n.Stop()
	n.Configure(func(config *node.Config) {
		config.Now = func() iam.Time { return iam.Now().Add(time.Hour) }
		config.MaxClockJump = -1
	})
	n.Start()
	c.WaitReady()
	must(n.Operator().LockDownUser(ctx, "thief"))(t)

	n = db.restoreTo(c, before).Nodes[0]
	operator = n.Operator()
	wantSignIns(t, n, map[string]bool{"person0": false, "thief": false})
	awaitFinding(t, n, "changes_undone", "person0")

	done := must(operator.ResumeUndoneChanges(ctx, api.UndoneChangesRequest{Change: "deleted"}))(t)
	if len(done.Groups) != 1 || done.Groups[0].Count != people || done.Remaining != 1 {
		t.Errorf("got %+v, want %d resumed people", done, people)
	}

	for _, careless := range []api.UndoneChangesRequest{{All: true}, {Actor: "operator"}, {Names: []string{"thief"}}} {
		if done := must(operator.ResumeUndoneChanges(ctx, careless))(t); len(done.Groups) > 0 || len(done.Withheld) != 1 {
			t.Errorf("%+v: got %+v, want the lock-down to stay", careless, done)
		}
	}
	wantSignIns(t, n, map[string]bool{"person0": true, "person499": true, "thief": false})

	must(operator.ConfirmUndoneChanges(ctx, api.UndoneChangesRequest{All: true}))(t)
	if thief := must(operator.User(ctx, "thief"))(t); thief.Hold != "locked_down" || len(thief.SuspendedBy) > 0 {
		t.Errorf("got %+v, want an ordinary lock-down", thief)
	}
	awaitNoFinding(t, n, "changes_undone")
}

// withApp gives a user an authenticator app and recovery codes.
func withApp(t *testing.T, n *testcluster.Node, user string) (seed string, codes []string) {
	t.Helper()
	own := n.Client().WithToken(testcluster.Login(t, n, user).AccessToken)
	app := must(own.NewTOTP(t.Context()))(t)
	confirmation := api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, -1)}
	return app.Secret, must(own.ConfirmTOTP(t.Context(), app.ID, confirmation))(t).RecoveryCodes
}

func TestRestoreLetsNobodyBackIn(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	operator := n.Operator()

	c.CreateUser("boss", "admin")
	c.CreateUser("demoted", "admin")
	for name := range strings.FieldsSeq("bystander deleted disabled returned changer rehashed coder reset moved") {
		c.CreateUser(name)
	}

	_, codes := withApp(t, n, "coder")
	lostApp, _ := withApp(t, n, "reset")
	deletedApp, _ := withApp(t, n, "deleted")
	must(operator.CreateRole(ctx, api.RoleRequest{Name: "auditors", Scopes: []string{"read:audit"}}))(t)

	secrets := map[string]string{}
	for _, name := range []string{"rotated", "stolen", "dropped"} {
		secrets[name] = must(operator.CreateClient(ctx, api.CreateClientRequest{ClientID: name, Name: name}))(t).ClientSecret
	}

	newKey := func(owner client.KeyOwner) api.APIKey {
		return must(operator.CreateAPIKey(ctx, owner, api.APIKeyRequest{Name: "script"}))(t)
	}
	revokedKey := newKey(client.KeyOwner{User: "bystander"})
	keptKeys := []string{newKey(client.KeyOwner{User: "deleted"}).ID, newKey(client.KeyOwner{Client: "dropped"}).ID}

	before := time.Now()
	boss := n.Client().WithToken(testcluster.Login(t, n, "boss").AccessToken)
	check(t, boss.DeleteUser(ctx, "deleted"))
	must(boss.UpdateUser(ctx, "disabled", api.UpdateUserRequest{IsActive: new(false)}))(t)
	must(boss.UpdateUser(ctx, "returned", api.UpdateUserRequest{IsActive: new(false)}))(t)
	must(boss.UpdateUser(ctx, "returned", api.UpdateUserRequest{IsActive: new(true)}))(t)
	must(boss.SetRoles(ctx, "demoted", []string{"user"}))(t)
	must(boss.UpdateUser(ctx, "moved", api.UpdateUserRequest{Email: new("elsewhere@example.com")}))(t)
	must(boss.RevokeAPIKey(ctx, client.KeyOwner{User: "bystander"}, revokedKey.ID))(t)
	must(boss.ReplaceRole(ctx, "auditors", api.RoleRequest{Name: "auditors"}))(t)
	must(boss.RotateSecret(ctx, "rotated", api.RotateSecretRequest{}))(t)
	must(boss.LockDownClient(ctx, "stolen"))(t)
	check(t, boss.DeleteClient(ctx, "dropped"))
	must(boss.ResetUserFactors(ctx, "reset"))(t)
	withApp(t, n, "reset")

	changer := n.Client().WithToken(testcluster.Login(t, n, "changer").AccessToken)
	must(changer.ChangePassword(ctx, testcluster.Password, newPassword))(t)
	if !signsIn(t, n, "coder", codes[0]) {
		t.Fatal("the recovery code does not work")
	}
	rehash(t, n, "rehashed")

	n = db.restoreTo(c, before).Nodes[0]
	operator = n.Operator()
	want := []string{
		"deleted deleted suspended by boss",
		"disabled disabled suspended by boss",
		"demoted role_lost suspended by boss",
		"moved email_changed ended by boss",
		"bystander credential_removed ended by boss",
		"auditors narrowed listed by boss",
		"rotated secret_replaced ended by boss",
		"stolen locked_down suspended by boss",
		"stolen locked_down ended by boss",
		"dropped deleted suspended by boss",
		"reset credential_removed ended by boss",
		"reset credential_removed ended by boss",
		"changer password_changed ended by changer",
		"coder recovery_code_used ended by coder",
	}
	if got := listed(t, n); !slices.Equal(got, want) {
		t.Errorf("got %q,\nwant %q", got, want)
	}

	awaitFinding(t, n, "changes_undone", "")
	if named := findingsOf(t, n)["changes_undone"].Subjects; len(slices.Compact(slices.Clone(named))) != len(named) {
		t.Errorf("the doctor repeats itself: %q", named)
	}

	getsToken := func(name string) bool {
		_, err := n.Client().ServiceToken(ctx, api.ServiceTokenRequest{ClientID: name, ClientSecret: secrets[name]})
		return err == nil
	}
	wantSignIns(t, n, map[string]bool{
		"bystander": true, "returned": true, "rehashed": true, "moved": true,
		"disabled": false, "demoted": false, "changer": false,
	})
	if getsToken("dropped") || signsIn(t, n, "deleted", testcluster.CodeAt(t, deletedApp, 0)) {
		t.Error("a deleted account is back without a resume")
	}

	// A rightful loss is confirmed. Resuming all others brings back no ended credential.
	must(operator.ConfirmUndoneChanges(ctx, api.UndoneChangesRequest{Names: []string{"demoted"}}))(t)
	must(operator.ResumeUndoneChanges(ctx, api.UndoneChangesRequest{All: true}))(t)
	wantSignIns(t, n, map[string]bool{"disabled": true, "demoted": true, "changer": false, "reset": false})

	for what, c := range map[string]struct{ got, want bool }{
		"the app of a deleted user":    {signsIn(t, n, "deleted", testcluster.CodeAt(t, deletedApp, 1)), true},
		"the removed app":              {signsIn(t, n, "reset", testcluster.CodeAt(t, lostApp, 1)), false},
		"the used recovery code":       {signsIn(t, n, "coder", codes[0]), false},
		"another recovery code":        {signsIn(t, n, "coder", codes[1]), true},
		"the deleted client":           {getsToken("dropped"), true},
		"the replaced secret":          {getsToken("rotated"), false},
		"the locked-down client":       {getsToken("stolen"), false},
		"the former email address":     {rowOf(t, n, "moved").Email != "", false},
		"the role of the former admin": {slices.Contains(must(operator.User(ctx, "demoted"))(t).Roles, "admin"), false},
	} {
		if c.got != c.want {
			t.Errorf("%s works: got %t, want %t", what, c.got, c.want)
		}
	}

	resumed := must(operator.ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{All: true}))(t).IDs
	if !slices.Equal(slices.Sorted(slices.Values(resumed)), slices.Sorted(slices.Values(keptKeys))) {
		t.Errorf("got the API keys %v, want %v", resumed, keptKeys)
	}

	// The operator names an actor as the mistake.
	must(operator.ResumeUndoneChanges(ctx, api.UndoneChangesRequest{Actor: "boss"}))(t)
	appIsBack := signsIn(t, n, "reset", testcluster.CodeAt(t, lostApp, 1))
	if !getsToken("rotated") || !appIsBack || rowOf(t, n, "moved").Email == "" {
		t.Error("the credentials that the actor has ended are not back")
	}
	if getsToken("stolen") || signsIn(t, n, "changer", "") {
		t.Error("a lock-down or the change of another actor was resumed")
	}

	for _, bad := range []api.UndoneChangesRequest{
		{},
		{All: true, Actor: "boss"},
		{Change: "erased"},
		{Numbers: []uint64{99}},
		{Names: []string{"nobody"}},
	} {
		if _, err := operator.ResumeUndoneChanges(ctx, bad); client.CodeOf(err) != string(iam.ValidationError) {
			t.Errorf("%+v: got %v, want a refusal", bad, err)
		}
	}
}

// rehash stores another hash of a user's password, as a sign-in does after the costs of hashing have changed.
func rehash(t *testing.T, n *testcluster.Node, user string) {
	t.Helper()
	u := rowOf(t, n, user)
	proof := fsm.Proof{Method: fsm.ByPassword, Hash: u.PasswordHash, Rehashed: rowOf(t, n, "bystander").PasswordHash}
	testcluster.Propose(t, n, &fsm.RecordSignIn{User: u.ID, Proofs: []fsm.Proof{proof}})

	if rowOf(t, n, user).PasswordHash == u.PasswordHash {
		t.Fatal("the hash is the same")
	}
}

func TestOperatorGetsInAfterEveryAdministratorWasReplaced(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("former", "admin")

	before := time.Now()
	c.CreateUser("successor", "admin")
	must(c.Nodes[0].Operator().SetPassword(t.Context(), "former", newPassword))(t)
	must(c.Nodes[0].Operator().SetRoles(t.Context(), "former", []string{"user"}))(t)

	n := db.restoreTo(c, before).Nodes[0]
	wantSignIns(t, n, map[string]bool{"former": false})

	must(n.Operator().ResumeUndoneChanges(t.Context(), api.UndoneChangesRequest{Names: []string{"former"}}))(t)
	must(n.Operator().SetPassword(t.Context(), "former", newPassword))(t)
	token := must(n.Client().Login(t.Context(), api.TokenRequest{Username: "former", Password: newPassword}))(t)
	must(n.Client().WithToken(token.AccessToken).ConfirmUndoneChanges(t.Context(), api.UndoneChangesRequest{All: true}))(t)
}

func TestOffboardingByMistake(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	app, _ := withApp(t, c.Nodes[0], "ada")

	before := time.Now()
	must(c.Nodes[0].Operator().OffboardUser(t.Context(), "ada"))(t)

	n := db.restoreTo(c, before).Nodes[0]
	must(n.Operator().ResumeUndoneChanges(t.Context(), api.UndoneChangesRequest{All: true}))(t)
	if ada := rowOf(t, n, "ada"); !iam.Unusable(ada.PasswordHash) || !ada.AwaitsFactor {
		t.Errorf("got %+v, want neither the password nor a way in by the mailbox alone", ada)
	}

	must(n.Operator().ResumeUndoneChanges(t.Context(), api.UndoneChangesRequest{Change: "disabled"}))(t)
	if !signsIn(t, n, "ada", testcluster.CodeAt(t, app, 1)) {
		t.Error("the credentials are not back, although their change was named")
	}
}

func TestLaterChangesAreFoundBehindAGap(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	c.CreateUser("thief")
	_, chosen := db.awaitExtract(c)

	// The lock-down is in no batch, but in the next full backup.
	must(n.Operator().LockDownUser(t.Context(), "thief"))(t)
	_, lost := db.awaitExtract(c)
	db.exec("DELETE FROM keystone_backups WHERE kind = 'batch' AND last_index > $1", chosen.Index)
	c.CreateUser("later")
	if _, out := db.awaitExtract(c); out.Index <= lost.Index {
		t.Fatalf("got entry %d, want one after %d", out.Index, lost.Index)
	}

	n = db.restoreTo(c, chosen.Created).Nodes[0]
	if got := listed(t, n); len(got) != 1 || signsIn(t, n, "thief", "") {
		t.Errorf("got %q, want the lock-down", got)
	}
}

func TestKeysThatARuleEndedStayEnded(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	operator := c.Nodes[0].Operator()
	must(operator.CreateAPIKey(t.Context(), client.KeyOwner{User: "ada"}, api.APIKeyRequest{Name: "script"}))(t)

	before := time.Now()
	must(operator.RevokeAll(t.Context(), "theft"))(t)

	operator = db.restoreTo(c, before).Nodes[0].Operator()
	resumed := must(operator.ResumeAPIKeys(t.Context(), api.SuspendedAPIKeysRequest{All: true}))(t)
	if len(resumed.IDs) > 0 {
		t.Errorf("the keys %v work again", resumed.IDs)
	}
}

func TestEndedKeysAreFoundBesideADamagedFullBackup(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	operator := c.Nodes[0].Operator()
	must(operator.CreateAPIKey(t.Context(), client.KeyOwner{User: "ada"}, api.APIKeyRequest{Name: "script"}))(t)

	_, chosen := db.awaitExtract(c)
	must(operator.RevokeAll(t.Context(), "theft"))(t)

	// A gap brings a second full backup, and is then filled again.
	batch := addBatches(c, db, "later")
	db.exec("CREATE TABLE saved AS SELECT * FROM keystone_backups WHERE id = " + fmt.Sprint(batch))
	db.exec(damages["deleted"], batch)
	db.awaitExtract(c)
	stopAll(c)
	db.exec("INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved")
	db.exec("UPDATE keystone_backups SET "+flipContent+" WHERE kind = 'part' AND last_index > $1", chosen.Index)

	file, _, err := db.extract(chosen.Created, "")
	check(t, err)

	operator = db.restore(file, c.Nodes[0]).Nodes[0].Operator()
	resumed := must(operator.ResumeAPIKeys(t.Context(), api.SuspendedAPIKeysRequest{All: true}))(t)
	if len(resumed.IDs) > 0 {
		t.Errorf("the keys %v work again", resumed.IDs)
	}
}

func TestLaterChangesAreFoundInTheNextChain(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("first")
	c.CreateUser("second")

	before := time.Now()
	must(c.Nodes[0].Operator().LockDownUser(t.Context(), "first"))(t)
	db.awaitExtract(c)

	// The operator restores, notices that it was of no use, and restores to the same time again.
	restored := db.restoreTo(c, before, backingUpTo(db.url))
	must(restored.Nodes[0].Operator().LockDownUser(t.Context(), "second"))(t)

	n := db.restoreTo(restored, before).Nodes[0]
	wantSignIns(t, n, map[string]bool{"first": false, "second": false})
}

func (db database) hasNewerThan(meta backup.Meta) bool {
	db.t.Helper()
	table := backuptable.Open(db.url)
	defer table.Close()

	_, found, err := continuous.NewerThan(db.t.Context(), table, []secret.ClusterSecret{db.secret}, meta)
	check(db.t, err)
	return found
}

func TestRestoreLeavesNoChangesBehindUnnoticed(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	oldFile, old := db.awaitExtract(c)
	c.CreateUser("ada")
	db.awaitExtract(c)
	stopAll(c)

	_, latest, err := db.extract(time.Time{}, "")
	check(t, err)
	if !db.hasNewerThan(old.Meta) || db.hasNewerThan(latest.Meta) || len(latest.Abandoned) > 0 {
		t.Errorf("only the older file lacks changes: got %+v", latest)
	}

	_, out := db.awaitExtract(db.restore(oldFile, c.Nodes[0], backingUpTo(db.url)))
	if len(out.Abandoned) != 1 || out.Abandoned[0].ChainID != latest.ChainID {
		t.Fatalf("got %+v, want the chain %s", out.Abandoned, latest.ChainID)
	}

	if _, again, err := db.extract(time.Time{}, latest.ChainID); err != nil || again.StateHash != latest.StateHash {
		t.Errorf("got %+v (%v), want the abandoned state", again, err)
	}
}

func TestKeyThatWasImportedAndRevokedLaterStaysOut(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	ctx, operator := t.Context(), c.Nodes[0].Operator()
	must(operator.CreateClient(ctx, api.CreateClientRequest{ClientID: "job", Name: "Job"}))(t)

	const revoked, needed = "the-key-that-is-revoked-later", "the-key-that-is-still-needed"
	importKeys := func(name string) {
		r := api.ImportRequest{Source: name, Cursor: "end", OnConflict: api.ConflictSkip}
		for _, key := range []string{revoked, needed} {
			r.APIKeys = append(r.APIKeys, api.ImportAPIKey{KeyHash: fmt.Sprintf("%x", secret.DigestOfAPIKey([]byte(key))), ClientID: "job"})
		}
		must(operator.Import(ctx, r))(t)
	}
	works := func(key string) bool { return must(operator.Introspect(ctx, key))(t).Active }

	before := time.Now()
	importKeys("first")
	check(t, c.Nodes[0].Client().Revoke(ctx, revoked))

	operator = db.restoreTo(c, before).Nodes[0].Operator()
	importKeys("second")
	if works(revoked) || !works(needed) {
		t.Errorf("the revoked key works: %t, and the other one: %t", works(revoked), works(needed))
	}

	changes := must(operator.UndoneChanges(ctx, ""))(t).Changes
	if len(changes) != 1 || !strings.HasPrefix(changes[0].Detail, "imported API key") {
		t.Errorf("the list is %+v", changes)
	}
}

func TestSuspendedKeysAreResumedInPages(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	for range 5 {
		must(c.Nodes[0].Operator().CreateAPIKey(t.Context(), client.KeyOwner{User: "ada"}, api.APIKeyRequest{Name: "script"}))(t)
	}

	before := time.Now()
	c.CreateUser("later")
	operator := db.restoreTo(c, before).Nodes[0].Operator()
	page := api.SuspendedAPIKeysRequest{All: true, Limit: 2}
	for _, want := range []int{2, 2, 1, 0} {
		resumed := must(operator.ResumeAPIKeys(t.Context(), page))(t).IDs
		if len(resumed) != want {
			t.Fatalf("a page has %d keys, want %d", len(resumed), want)
		}
		if want > 0 {
			page.After = resumed[want-1]
		}
	}
}
