//go:build clusters

package accessreport_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

const trades = "write:trades"

// firm is a cluster with people who have, lack or have lost the scope write:trades.
type firm struct {
	*testing.T
	cluster  *testcluster.Cluster
	operator *client.Client
	tokens   map[string]string // real tokens and keys, by the label of their row in a report
	nextWeek time.Time
}

func (f *firm) must(_ any, err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func list(names ...string) api.Patch[[]string] { return api.To(names) }

func newFirm(t *testing.T) *firm {
	c, ctx := testcluster.StartWith(t, 1, func(c *node.Config) { c.NoLimits = true }), t.Context()
	f := &firm{T: t, cluster: c, operator: c.Leader().Operator(), tokens: map[string]string{}}
	f.nextWeek = time.Now().Add(7 * 24 * time.Hour).Truncate(time.Second).UTC()

	for role, scope := range map[string]string{"trader": trades, "chief": "admin:trades", "viewer": "read:trades"} {
		f.must(f.operator.CreateScope(ctx, api.CreateScopeRequest{Name: scope}))
		f.must(f.operator.CreateRole(ctx, api.RoleRequest{Name: role, Scopes: []string{scope}}))
	}

	f.must(f.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Trading"), Roles: list("trader", "viewer")}))
	f.must(f.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("=Desk"), Parents: list("Trading")}))
	for _, name := range []string{"acme", "gone"} {
		f.must(f.operator.CreateOrganization(ctx, api.OrganizationSpec{Name: api.To(name), Roles: list("trader")}))
	}

	f.hirePeople()
	f.addServices()
	return f
}

func (f *firm) hirePeople() {
	ctx, desk := f.Context(), []string{"=Desk"}
	for name, r := range map[string]api.CreateUserRequest{
		"nested": {Groups: desk}, "timed": {Groups: desk}, "ended": {Groups: desk}, "disabled": {Groups: desk}, "locked": {Groups: desk},
		"twice": {Groups: desk, Roles: []string{"user", "trader"}}, "chief": {Roles: []string{"chief"}}, "viewer": {Roles: []string{"viewer"}},
		"partner": {Organization: "acme"}, "former": {Organization: "gone"}, "root": {},
	} {
		r.Username, r.Password = name, testcluster.Password
		f.must(f.operator.CreateUser(ctx, r))
		if name == "root" {
			f.must(f.operator.UpdateUser(ctx, name, api.UpdateUserRequest{IsSuperuser: new(true)}))
		}

		f.tokens[name] = testcluster.Login(f.T, f.cluster.Leader(), name).AccessToken
		if name != "viewer" {
			f.addKey(client.KeyOwner{User: name}, "bot", trades)
		}
	}

	f.addKey(client.KeyOwner{User: "nested"}, "reader", "read:trades")

	f.must(f.operator.ChangeMembers(ctx, "=Desk", api.MembersRequest{Add: []string{"timed", "twice"}, Until: &f.nextWeek}))
	f.must(f.operator.UpdateUser(ctx, "disabled", api.UpdateUserRequest{IsActive: new(false)}))
	f.must(f.operator.LockUser(ctx, "locked"))
	f.must(f.operator.PatchOrganization(ctx, "gone", api.OrganizationSpec{Disabled: api.To(true)}))
	f.addSuspendedCopyOf("nested")
}

func (f *firm) addSuspendedCopyOf(name string) {
	var u iam.User
	f.must(nil, f.cluster.Leader().Running().Store().View(func(r *store.Reader) error {
		u, _ = r.UserByUsername(name)
		return nil
	}))

	suspended := iam.User{ID: iam.NewID(), Username: "suspended", Active: true, PasswordHash: u.PasswordHash, Groups: u.Groups}
	suspended.Suspension = iam.Suspension{By: iam.DoubtOfImport, Since: iam.Now()}
	testcluster.Propose(f.T, f.cluster.Leader(), &fsm.CreateUser{User: suspended})
	if _, err := f.cluster.Leader().Client().Login(f.Context(), api.TokenRequest{Username: "suspended", Password: testcluster.Password}); err == nil {
		f.Fatal("a suspended user has signed in")
	}
}

func (f *firm) addServices() {
	for name, scope := range map[string]string{"robot": "admin:trades", "ticker": "read:trades", "retired": trades} {
		made, err := f.operator.CreateClient(f.Context(), api.CreateClientRequest{ClientID: name, Name: name, Scopes: []string{scope}})
		f.must(nil, err)

		tokens, err := f.cluster.Leader().Client().ServiceToken(f.Context(), api.ServiceTokenRequest{ClientID: name, ClientSecret: made.ClientSecret})
		f.must(nil, err)
		f.tokens[name] = tokens.AccessToken
		f.addKey(client.KeyOwner{Client: name}, "bot", strings.Replace(scope, "admin:", "write:", 1))
	}

	f.addKey(client.KeyOwner{Client: "robot"}, "reader", "read:trades")
	f.must(f.operator.PatchClient(f.Context(), "retired", api.PatchClientRequest{IsActive: api.To(new(false))}))
}

func (f *firm) addKey(owner client.KeyOwner, name, scope string) {
	f.Helper()
	k, err := f.operator.CreateAPIKey(f.Context(), owner, api.APIKeyRequest{Name: name, Scopes: []string{scope}})
	f.must(nil, err)
	f.tokens[owner.User+owner.Client+"/"+name] = k.Key
}

func label(h api.Holder) string { return strings.TrimSuffix(h.Name+"/"+h.KeyName, "/") }

// report reads small pages, so that their borders are tested too.
func (f *firm) report(as *client.Client, of api.HoldersQuery) (all []api.Holder) {
	f.Helper()
	for q := (client.ListQuery{PerPage: 2}); ; {
		part, err := as.Holders(f.Context(), of, q)
		f.must(nil, err)
		all = append(all, part.Holders...)
		if part.NextCursor == nil {
			return all
		}
		q.Cursor = *part.NextCursor
	}
}

func labels(all []api.Holder) (names []string) {
	for _, h := range all {
		names = append(names, label(h))
	}
	slices.Sort(names)
	return names
}

func (f *firm) introspected(has func(api.Introspection) bool) (names []string) {
	for name, token := range f.tokens {
		answer, err := f.operator.Introspect(f.Context(), token)
		f.must(nil, err)
		if answer.Active && has(answer) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestReport(t *testing.T) {
	f, ctx := newFirm(t), t.Context()

	// The membership ends by itself, after the backup.
	var file string
	var end time.Time
	testwait.Poll(t, "a backup is made before a membership ends", func() error {
		end = time.Now().Add(3 * time.Second)
		_, err := f.operator.ChangeMembers(ctx, "=Desk", api.MembersRequest{Add: []string{"ended"}, Until: &end})
		var meta backup.Meta
		if file, meta = testcluster.TakeBackup(t, f.cluster.Leader()); err != nil || !meta.Created.Before(end.Add(-time.Second)) {
			return fmt.Errorf("the machine is too slow: %w", err)
		}
		return nil
	})

	testwait.Poll(t, "the membership ends", func() error {
		if u, err := f.operator.User(ctx, "ended"); err != nil || len(u.Groups) > 0 {
			return fmt.Errorf("the groups are %q: %w", u.Groups, err)
		}
		return nil
	})

	for name, check := range map[string]func(*firm){
		"agrees with introspections": checkAgreement, "rows": checkRows, "limited callers": checkLimitedCallers,
		"all keys": checkAllKeys, "last use": checkLastUse, "backup": func(f *firm) { checkBackup(f, file) },
	} {
		t.Run(name, func(t *testing.T) {
			own := *f
			own.T = t
			check(&own)
		})
	}
}

func checkAgreement(f *firm) {
	for _, scope := range []string{trades, "read:trades", "admin:trades"} {
		want := f.introspected(func(i api.Introspection) bool { return iam.Grants(strings.Fields(i.Scope), scope) })
		if got := labels(f.report(f.operator, api.HoldersQuery{Scope: scope})); len(want) == 0 || !slices.Equal(got, want) {
			f.Errorf("%s: the report has %q, and introspections %q", scope, got, want)
		}
	}

	// In this firm, exactly the members of Trading and the user "viewer" have the role viewer.
	for of, isWanted := range map[api.HoldersQuery]func(api.Introspection) bool{
		{Role: "trader"}:   func(i api.Introspection) bool { return slices.Contains(i.Roles, "trader") },
		{Group: "Trading"}: func(i api.Introspection) bool { return slices.Contains(i.Roles, "viewer") && i.Username != "viewer" },
	} {
		if got, want := labels(f.report(f.operator, of)), f.introspected(isWanted); len(want) == 0 || !slices.Equal(got, want) {
			f.Errorf("%+v: the report has %q, and introspections %q", of, got, want)
		}
	}
}

func checkRows(f *firm) {
	const nested = "=Desk > Trading > role trader"
	rows := map[string]api.Holder{}
	for _, h := range f.report(f.operator, api.HoldersQuery{Scope: trades}) {
		rows[label(h)] = h
	}

	for name, want := range map[string]struct {
		through string
		until   time.Time
	}{
		"nested": {through: nested}, "timed": {nested, f.nextWeek}, "timed/bot": {nested, f.nextWeek},
		"twice": {through: "role trader | " + nested}, "root": {through: "superuser"},
		"partner": {through: "org/acme > role trader"}, "robot": {through: "the client's scopes"},
	} {
		got := rows[name]
		hasRightEnd := (got.Until == nil && want.until.IsZero()) || (got.Until != nil && got.Until.Equal(want.until))
		if got.Through != want.through || !hasRightEnd {
			f.Errorf("%s: %+v", name, got)
		}
	}

	var csv bytes.Buffer
	f.must(nil, f.operator.ExportHolders(f.Context(), api.HoldersQuery{Scope: trades}, &csv))
	if text := csv.String(); strings.Count(text, "\n") != len(rows)+1 || !strings.Contains(text, ",bot,'"+nested+","+f.nextWeek.Format(time.RFC3339)) {
		f.Errorf("as CSV:\n%s", text)
	}

	for _, bad := range []api.HoldersQuery{{}, {Scope: trades, Role: "trader"}, {Scope: "write:trade"}, {Role: "x"}, {Group: "x"}} {
		if _, err := f.operator.Holders(f.Context(), bad, client.ListQuery{}); client.CodeOf(err) != string(iam.ValidationError) {
			f.Errorf("%+v: %v", bad, err)
		}
	}
}

func checkLimitedCallers(f *firm) {
	ctx, leader := f.Context(), f.cluster.Leader()
	f.must(f.operator.CreateRole(ctx, api.RoleRequest{Name: "people", Scopes: []string{iam.ScopeReadUsers}}))
	f.cluster.CreateUser("clerk", "people")
	clerk := leader.Client().WithToken(testcluster.Login(f.T, leader, "clerk").AccessToken)

	var csv bytes.Buffer
	f.must(nil, clerk.ExportHolders(ctx, api.HoldersQuery{Scope: trades}, &csv))
	keys, err := clerk.AllAPIKeys(ctx, client.ListQuery{PerPage: 100})
	f.must(nil, err)
	seen := fmt.Sprint(csv.String(), f.report(clerk, api.HoldersQuery{Scope: trades}))
	for _, k := range keys.APIKeys {
		seen += fmt.Sprint(*k.Owner)
	}
	if strings.Contains(seen, "robot") || !strings.Contains(seen, api.HolderServiceKey) {
		f.Errorf("without read:clients: %s", seen)
	}

	f.must(f.operator.PatchOrganization(ctx, "acme", api.OrganizationSpec{Admins: list("partner")}))
	partner := leader.Client().WithToken(testcluster.Login(f.T, leader, "partner").AccessToken)
	for _, err := range []error{
		testcluster.ErrorOf(partner.AllAPIKeys(ctx, client.ListQuery{})),
		testcluster.ErrorOf(partner.Holders(ctx, api.HoldersQuery{Scope: trades}, client.ListQuery{})),
	} {
		if client.CodeOf(err) != string(iam.InsufficientScope) {
			f.Errorf("an organization's administrator: %v", err)
		}
	}
}

func checkAllKeys(f *firm) {
	for filter, want := range map[[2]string]string{
		{"organization", "acme"}: "[partner/bot]",
		{"scope", "read:trades"}: "[nested/reader robot/reader ticker/bot]",
		{"unused_days", "1"}:     "[]",
		{"application", "robot"}: "[]",
		{"organization", "x"}:    "validation_error[]",
		{"scope", "x"}:           "validation_error[]",
		{"application", ""}:      "validation_error[]",
		{"unused_days", "0"}:     "validation_error[]",
	} {
		part, err := f.operator.AllAPIKeys(f.Context(), client.ListQuery{Filters: map[string]string{filter[0]: filter[1]}})
		var names []string
		for _, k := range part.APIKeys {
			names = append(names, k.Owner.Name+"/"+k.Name)
		}

		slices.Sort(names)
		if got := client.CodeOf(err) + fmt.Sprint(names); got != want {
			f.Errorf("%q: %s", filter, got)
		}
	}
}

func checkLastUse(f *firm) {
	f.cluster.CreateUser("script")
	k, err := f.operator.CreateAPIKey(f.Context(), client.KeyOwner{User: "script"}, api.APIKeyRequest{Name: "cron"})
	f.must(nil, err)
	if u, err := f.operator.User(f.Context(), "script"); err != nil || u.LastUsed != nil {
		f.Errorf("before any use: %v, %v", u.LastUsed, err)
	}

	id, err := iam.ParseID(k.ID)
	f.must(nil, err)
	testcluster.Propose(f.T, f.cluster.Leader(), &fsm.RecordKeyUse{Uses: []fsm.Use{{ID: id, Last: iam.Now()}}})
	if u, err := f.operator.User(f.Context(), "script"); err != nil || u.LastUsed == nil || u.LastLogin != nil {
		f.Errorf("after a use of the key: %v, %v", u.LastUsed, err)
	}
}

func checkBackup(f *firm, file string) {
	var then api.Holders
	f.must(backup.Read(file, backup.Keys{}, f.TempDir(), nil, func(m access.Moment) error {
		right, err := accessreport.FindRight(m.State, api.HoldersQuery{Scope: trades})
		then, _ = accessreport.Holders(m, right, true, accessreport.Page{Most: 100})
		return err
	}))

	now := labels(f.report(f.operator, api.HoldersQuery{Scope: trades}))
	if lost := iam.Without(labels(then.Holders), now); fmt.Sprint(lost) != "[ended ended/bot]" || len(then.Holders) != len(now)+2 {
		f.Errorf("the backup has %q, and the cluster %q", labels(then.Holders), now)
	}
}
