//go:build system && unix

package ldap_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// office is a node with the application nas, which admits the group Staff.
type office struct {
	*testcluster.Cluster
	testldap.Server
	nas    testldap.App
	admin  *client.Client
	people []api.User // whom nas admits
}

const oddGroup = `R+D, (all*) <"x">;\`

// groupsOf returns the direct groups of the n-th person. Staff contains Night Shift, which contains Bridge.
func groupsOf(n int) []string {
	return [][]string{{"Staff"}, {"Night Shift"}, {"Bridge", oddGroup}, {"Staff", oddGroup, "Küche"}}[n%4]
}

func got[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatalf("%+v", err)
		}
		return value
	}
}

func list(names ...string) api.Patch[[]string] { return api.To(names) }

func newOffice(t *testing.T) *office {
	o := &office{Cluster: testcluster.StartWith(t, 1, testcluster.WithProtocols)}
	o.admin, o.Server = o.Nodes[0].Operator(), testldap.Of(o.Nodes[0])
	ctx := t.Context()
	for _, name := range []string{"Staff", oddGroup, "Küche", "Board"} {
		got(o.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To(name)}))(t)
	}

	got(o.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("Night Shift"), Parents: list("Staff")}))(t)
	got(o.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("Bridge"), Parents: list("Night Shift")}))(t)
	o.nas = testldap.NewApp(t, o.admin, "nas", api.ClientOptions{AllowedGroups: list("Staff")})
	first, last := []string{"Ada", "Jörg", "Mary Ann", "A*"}, []string{"Hill", "van der Berg", "O'Neil (ext)", "Hill, Jr.", "Müller"}
	for n := range 24 {
		name := fmt.Sprintf("%s%d", []string{"ada", "Bob", "cy-"}[n%3], n)
		r := api.CreateUserRequest{
			Username:        name,
			Email:           strings.ToLower(name) + "@example.org",
			IsVerified:      n%5 != 4,
			Groups:          groupsOf(n),
			WithoutPassword: n > 1,
		}
		if r.FirstName, r.LastName = &first[n%4], &last[n%5]; !r.WithoutPassword {
			r.Password = testcluster.Password
		}
		if n >= len(first)*len(last) { // unlike slapd, Keystone finds nobody by a shared full name: see TestSharedFullNameIsNoLoginName
			r.LastName = new("Hill-Berg")
		}

		o.people = append(o.people, got(o.admin.CreateUser(ctx, r))(t))
	}

	got(o.admin.CreateUser(ctx, api.CreateUserRequest{
		Username: "outsider",
		Password: testcluster.Password,
		Groups:   []string{"Board", "Küche"},
	}))(t)

	got(o.admin.CreateUser(ctx, api.CreateUserRequest{
		Username: "leaver",
		Password: testcluster.Password,
		Groups:   []string{"Staff"},
	}))(t)

	got(o.admin.LockDownUser(ctx, "leaver"))(t)
	return o
}

func TestServer(t *testing.T) {
	o := newOffice(t)
	for _, step := range []struct {
		name  string
		check func(*testing.T)
	}{
		{"same as slapd", o.checkAgainstSlapd},
		{"audit", o.checkAudit},
		{"binds", o.checkBinds},
		{"what is hidden", o.checkHidden},
		{"paging", o.checkPaging},
		{"needs of clients", o.checkNeedsOfClients},
		{"ldapsearch", o.checkLDAPSearch},
		{"Net::LDAP", o.checkNetLDAP},
		{"Gitea", o.checkGitea},
		{"claims", o.checkClaims},
		{"POSIX accounts", o.checkPosix},
		{"password changes", o.checkPasswordChanges},
		{"open connections", o.checkOpenConnections},
		{"large tree", o.checkLargeTree},
	} {
		t.Run(step.name, step.check)
	}
}

func (o *office) service(t *testing.T) *ldap.Conn { return o.Bound(t, o.nas.Service(), o.nas.Secret) }

func subtree(base, filter string, attributes ...string) *ldap.SearchRequest {
	return &ldap.SearchRequest{BaseDN: base, Scope: ldap.ScopeWholeSubtree, Filter: filter, Attributes: attributes}
}

func codeOf(err error) int {
	var refusal *ldap.Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &refusal):
		return int(refusal.ResultCode)
	}
	return -1
}

func wantCode(t *testing.T, what string, err error, want int) {
	t.Helper()
	if codeOf(err) != want {
		t.Errorf("%s: %v, want the result %d", what, err, want)
	}
}

func second[T any](_ T, err error) error { return err }

func (o *office) checkBinds(t *testing.T) {
	conn, device := o.Dial(t), o.nas.DevicePassword(t, o.admin, "ada0")
	other := testldap.NewApp(t, o.admin, "other", api.ClientOptions{Passwords: api.To("device")})
	web := testldap.App{
		Name:   "web",
		Secret: got(o.admin.CreateClient(t.Context(), api.CreateClientRequest{ClientID: "web", Name: "Web"}))(t).ClientSecret,
	}
	for _, c := range []struct{ name, password, bound string }{
		{o.nas.Service(), o.nas.Secret, o.nas.Service()},
		{o.nas.Person("ada0"), testcluster.Password, o.nas.Person("ada0")},
		{"UID=ADA0, OU=People, DC=NAS, DC=Keystone", device, o.nas.Person("ada0")},
		{o.nas.Service(), other.Secret, ""},
		{o.nas.Person("ada0"), "wrong", ""},
		{o.nas.Person("Bob1"), device, ""},
		{o.nas.Person("ada0@example.org"), testcluster.Password, ""},
		{o.nas.Person("outsider"), testcluster.Password, ""},
		{o.nas.Person("leaver"), testcluster.Password, ""},
		{o.nas.Person("nobody"), testcluster.Password, ""},
		{other.Person("ada0"), device, ""},
		{other.Person("ada0"), testcluster.Password, ""},
		{web.Service(), web.Secret, ""},
		{web.Person("ada0"), testcluster.Password, ""},
	} {
		err := conn.Bind(c.name, c.password)
		isUniform := codeOf(err) == ldap.LDAPResultInvalidCredentials && strings.Contains(err.Error(), "The name or password is wrong")
		if who := strings.TrimPrefix(got(conn.WhoAmI(nil))(t).AuthzID, "dn:"); who != c.bound || isUniform != (c.bound == "") {
			t.Errorf("%s is bound as %q: %v", c.name, who, err)
		}
	}
}

func (o *office) checkAudit(t *testing.T) {
	conn := o.Dial(t)
	for _, c := range []struct{ name, password, cause string }{
		{"outsider", testcluster.Password, "not_assigned"}, {"leaver", testcluster.Password, "user_disabled"}, {"ada0", "wrong", "wrong_password"},
	} {
		wantCode(t, c.name, conn.Bind(o.nas.Person(c.name), c.password), ldap.LDAPResultInvalidCredentials)
		var events []api.AuditEvent
		testwait.Poll(t, "the audit log has the refusal", func() error {
			events = got(o.admin.AuditEvents(t.Context(), client.AuditQuery{Type: "login.failed"}))(t).Events
			if events = slices.DeleteFunc(events, func(e api.AuditEvent) bool { return e.Username != c.name || e.ClientID != "nas" }); len(events) == 0 {
				return errors.New("not yet")
			}
			return nil
		})

		if events[0].Cause != c.cause || events[0].Explanation == "" {
			t.Errorf("want the cause %s: %+v", c.cause, events[0])
		}
	}
}

func (o *office) checkHidden(t *testing.T) {
	service, person := o.service(t), o.Bound(t, o.nas.Person("Bob1"), testcluster.Password)
	for _, name := range []string{o.nas.Person("outsider"), o.nas.Person("leaver"), o.nas.Group("Board"), "dc=other,dc=keystone"} {
		wantCode(t, name, second(service.Search(subtree(name, "(objectClass=*)"))), ldap.LDAPResultNoSuchObject)
		wantCode(t, name, second(service.Compare(name, "objectClass", "top")), ldap.LDAPResultNoSuchObject)
	}

	filter := "(|(uid=outsider)(memberUid=outsider)(member=" + o.nas.Person("leaver") + ")(memberOf=" + o.nas.Group("Board") + ")(userPassword=*))"
	if found := got(service.Search(subtree(o.nas.Base(), filter)))(t); len(found.Entries) > 0 {
		t.Errorf("%s is not hidden", found.Entries[0].DN)
	}

	var seen []string
	for _, e := range got(person.Search(subtree(o.nas.Base(), "(|(uid=*)(member=*))")))(t).Entries {
		seen = append(seen, e.GetAttributeValue("uid")+strings.Join(e.GetAttributeValues("memberUid"), ","))
	}

	if !slices.Equal(seen, []string{"Bob1", "Bob1", "Bob1"}) {
		t.Errorf("a person sees %q, want their own entry and two groups", seen)
	}

	wantCode(t, "anonymous", second(o.Dial(t).Search(subtree(o.nas.Base(), "(uid=*)"))), ldap.LDAPResultInsufficientAccessRights)
}

func (o *office) checkPaging(t *testing.T) {
	conn := o.service(t)
	all := describe(got(conn.Search(subtree(o.nas.Base(), "(objectClass=*)")))(t))
	for _, size := range []uint32{1, 7, 100, 900, 1000} {
		if paged := describe(got(conn.SearchWithPaging(subtree(o.nas.Base(), "(objectClass=*)"), size))(t)); !slices.Equal(paged, all) {
			t.Errorf("pages of %d have %d of %d entries", size, len(paged), len(all))
		}
	}

	r, page := subtree(o.nas.Base(), "(uid=*)"), ldap.NewControlPaging(5)
	r.Controls = []ldap.Control{page}
	next := func() (int, []byte) {
		found := got(conn.Search(r))(t)
		return len(found.Entries), found.Controls[0].(*ldap.ControlPaging).Cookie
	}

	n, cookie := next()
	page.PagingSize, page.Cookie = 0, cookie

	if after, last := next(); n != 5 || len(cookie) == 0 || after != 0 || len(last) != 0 {
		t.Errorf("a page of %d entries, and %d after it was canceled", n, after)
	}

	page.PagingSize, page.Cookie = 5, []byte("forged")
	wantCode(t, "a forged cookie", second(conn.Search(r)), ldap.LDAPResultProtocolError)
	r.Controls, r.SizeLimit = nil, len(o.people)
	wantCode(t, "as many entries as the limit", second(conn.Search(r)), 0)
	r.SizeLimit--
	wantCode(t, "the size limit across pages", second(conn.SearchWithPaging(r, 5)), ldap.LDAPResultSizeLimitExceeded)
}

func (o *office) checkNeedsOfClients(t *testing.T) {
	anonymous, conn := o.Dial(t), o.service(t)
	read := func(c *ldap.Conn, name string, attributes ...string) *ldap.Entry {
		return got(c.Search(&ldap.SearchRequest{
			BaseDN:     name,
			Filter:     "(objectClass=*)",
			Attributes: attributes,
		}))(t).Entries[0]
	}

	schema := read(anonymous, read(anonymous, "", "+").GetAttributeValue("subschemaSubentry"), "objectClasses")
	if !strings.Contains(strings.Join(schema.GetAttributeValues("objectClasses"), ""), "'inetOrgPerson'") {
		t.Error("the schema lacks inetOrgPerson")
	}

	if base := read(conn, o.nas.Base(), "dn"); base.DN != o.nas.Base() || read(conn, "", "namingContexts").GetAttributeValue("namingContexts") != base.DN {
		t.Errorf("the base is %q", base.DN)
	}

	for filter, want := range map[string]int{
		"(objectClass=sudoRole)": 0,
		"(&(uid=ada0)(!(uidNumber=0))(!(gidNumber=0))(!(sshPublicKey=*)))":                 1,
		"(|" + strings.Repeat("(&(objectClass=person)(uid=nobody))", 500) + "(uid=ada0))":  1,
		"(&(objectClass=groupOfUniqueNames)(uniqueMember=" + o.nas.Person("Bob1") + "))":   2,
		"(entryUUID=" + strings.ToUpper(o.people[3].ID) + ")":                              1,
		"(memberOf:1.2.840.113556.1.4.1941:=" + o.nas.Group("Night Shift") + ")":           12,
		"(&(uid=*)(modifyTimestamp>=20200101000000Z)(modifyTimestamp<=29990101000000.0Z))": 24,
		"(&(cn=Night Shift)(modifyTimestamp>=20200101000000Z))":                            1,
	} {
		if found := got(conn.Search(subtree(o.nas.Base(), filter)))(t); len(found.Entries) != want {
			t.Errorf("%.80s finds %d entries, want %d", filter, len(found.Entries), want)
		}
	}

	if found := got(conn.Search(subtree("", "(uid=ada0)")))(t).Entries; len(found) != 1 || found[0].DN != o.nas.Person("ada0") {
		t.Errorf("a search from the empty base finds %v", found)
	}
	if second(anonymous.Search(subtree("", "(uid=ada0)"))) == nil {
		t.Error("a search from the empty base needs no bind")
	}

	for name, want := range map[string]bool{"Bob1": true, "ada0": false} {
		if got(conn.Compare(o.nas.Group("Night Shift"), "member", o.nas.Person(name)))(t) != want {
			t.Errorf("comparing the member %s does not give %t", name, want)
		}
	}

	r := subtree(o.nas.Base(), "(uid=ada0)")
	for critical, want := range map[bool]int{true: ldap.LDAPResultUnavailableCriticalExtension, false: 0} {
		r.Controls = []ldap.Control{ldap.NewControlString("1.2.3.4", critical, "")}
		wantCode(t, "an unknown control", second(conn.Search(r)), want)
	}

	wantCode(t, "a write", conn.Del(ldap.NewDelRequest(o.nas.Person("ada0"), nil)), ldap.LDAPResultUnwillingToPerform)
}

func (o *office) checkClaims(t *testing.T) {
	app := testldap.NewApp(t, o.admin, "claims", api.ClientOptions{Claims: api.To(map[string]api.Claim{
		"family":       {From: "family_name"},
		"mail":         {From: "preferred_username"},
		"uid":          {From: "given_name"},
		"userPassword": {From: "id"},
	})})

	found := got(o.Bound(t, app.Service(), app.Secret).Search(subtree(app.Base(), "(&(FAMILY=hill)(mail=ada0))")))(t).Entries
	if len(found) != 1 || found[0].GetAttributeValue("family") != "Hill" || found[0].GetAttributeValue("uid") != "ada0" || found[0].GetAttributeValue("userPassword") != "" {
		t.Fatalf("%+v", found)
	}

	explained := got(o.admin.ExplainAccess(t.Context(), "ada0", app.Name, ""))(t)
	if entry := explained.Claims["ldap"]; len(explained.Claims) != 1 || entry["dn"] != found[0].DN || fmt.Sprint(entry["family"]) != "[Hill]" {
		t.Errorf("access explain says %+v", explained)
	}

	if refused := got(o.admin.ExplainAccess(t.Context(), "outsider", "nas", ""))(t); refused.Allowed || len(refused.Claims) > 0 {
		t.Errorf("access explain says %+v", refused)
	}
}

func (o *office) checkPasswordChanges(t *testing.T) {
	const next, third = "Quite-Another-Phrase-71", "Yet-One-More-Saying-28"
	got(o.admin.CreateUser(t.Context(), api.CreateUserRequest{
		Username:           "newcomer",
		Password:           testcluster.Password,
		MustChangePassword: true,
		Groups:             []string{"Staff"},
	}))(t)

	name, conn := o.nas.Person("newcomer"), o.Dial(t)
	for password, want := range map[string]int8{testcluster.Password: ldap.BeheraPasswordExpired, "wrong": -1} {
		result, err := conn.SimpleBind(ldap.NewSimpleBindRequest(name, password, []ldap.Control{ldap.NewControlBeheraPasswordPolicy()}))
		if wantCode(t, password, err, ldap.LDAPResultInvalidCredentials); result.Controls[0].(*ldap.ControlBeheraPasswordPolicy).Error != want {
			t.Errorf("%s: %v", password, result.Controls[0])
		}
	}

	change := func(c *ldap.Conn, user, old, chosen string, want int) {
		t.Helper()
		wantCode(t, old+" to "+chosen, second(c.PasswordModify(ldap.NewPasswordModifyRequest(user, old, chosen))), want)
	}

	change(o.service(t), name, "", next, ldap.LDAPResultUnwillingToPerform)
	change(conn, name, "wrong", next, ldap.LDAPResultInvalidCredentials)
	change(conn, o.nas.Person("outsider"), testcluster.Password, next, ldap.LDAPResultInvalidCredentials)
	change(conn, "uid=newcomer,ou=people,dc=other,dc=keystone", testcluster.Password, next, ldap.LDAPResultInvalidCredentials)

	for client, rules := range map[string]api.ClientOptions{"for-board": {AllowedGroups: list("Board")}, "guarded": {SecondFactor: api.To(true)}} {
		change(conn, testldap.NewApp(t, o.admin, client, rules).Person("newcomer"), testcluster.Password, next, ldap.LDAPResultInvalidCredentials)
	}

	change(conn, name, testcluster.Password, next, 0)
	own, elsewhere := o.Bound(t, name, next), o.Bound(t, name, next)
	change(own, "", "wrong", third, ldap.LDAPResultInvalidCredentials)
	change(own, "", next, "short", ldap.LDAPResultConstraintViolation)
	change(own, "", next, third, 0)
	wantCode(t, "the connection that made the change", second(own.WhoAmI(nil)), 0)
	wantCode(t, "another connection", second(elsewhere.WhoAmI(nil)), ldap.LDAPResultInsufficientAccessRights)
	wantCode(t, "the old password", conn.Bind(name, next), ldap.LDAPResultInvalidCredentials)
	wantCode(t, "the new password", conn.Bind(name, third), 0)
}

// checkOpenConnections has the events that end an application's bind. TestTakingAccessAway has those for people.
func (o *office) checkOpenConnections(t *testing.T) {
	ctx := t.Context()
	patch := func(name string, r api.PatchClientRequest) error { return second(o.admin.PatchClient(ctx, name, r)) }
	for name, end := range map[string]func(string) error{
		"locked-down": func(name string) error { return second(o.admin.LockDownClient(ctx, name)) },
		"deleted":     func(name string) error { return o.admin.DeleteClient(ctx, name) },
		"rotated":     func(name string) error { return second(o.admin.RotateSecret(ctx, name, api.RotateSecretRequest{})) },
		"moved":       func(name string) error { return patch(name, api.PatchClientRequest{AllowedIPs: list("192.0.2.0/24")}) },
		"paused": func(name string) error {
			return errors.Join(patch(name, api.PatchClientRequest{IsActive: api.To(new(false))}), patch(name, api.PatchClientRequest{IsActive: api.To(new(true))}))
		},
	} {
		app := testldap.NewApp(t, o.admin, name, api.ClientOptions{})
		conn := o.Bound(t, app.Service(), app.Secret)
		if err := end(name); err != nil {
			t.Fatal(err)
		}
		wantCode(t, name, second(conn.Search(subtree(app.Base(), "(uid=ada0)"))), ldap.LDAPResultInsufficientAccessRights)
	}
}

// checkLargeTree needs several reads of the store for one search.
func (o *office) checkLargeTree(t *testing.T) {
	const people = 1200
	group := got(o.admin.CreateGroup(t.Context(), api.GroupSpec{Name: api.To("Fleet"), Parents: list("Staff")}))(t)
	o.importPeople(t, group.ID, people)
	open := testldap.NewApp(t, o.admin, "open", api.ClientOptions{})
	for _, app := range []testldap.App{o.nas, open} {
		conn := o.Bound(t, app.Service(), app.Secret)
		conn.SetTimeout(time.Minute)

		for filter, want := range map[string]int{"(uid=sailor*)": people, "(memberOf=" + app.Group("Fleet") + ")": people, "(uid=*r1199)": 1} {
			whole, paged := got(conn.Search(subtree(app.Base(), filter, "uid")))(t), got(conn.SearchWithPaging(subtree(app.Base(), filter, "uid"), 900))(t)
			if found := slices.Compact(describe(whole)); len(found) != want || !slices.Equal(found, describe(paged)) {
				t.Errorf("%s in %s: %d entries, and %d in pages", filter, app.Name, len(whole.Entries), len(paged.Entries))
			}
		}

		if members := got(conn.Search(subtree(app.Group("Fleet"), "(cn=*)")))(t).Entries[0].GetAttributeValues("member"); len(members) != people {
			t.Errorf("%d members", len(members))
		}
	}
}

func (o *office) importPeople(t *testing.T, group string, count int) {
	var ids []iam.ID
	for n := 0; n < count; {
		batch := &fsm.ImportBatch{Source: fmt.Sprint("sailors", n), Cursor: "1", OnConflict: iam.ConflictFail}
		for ids = nil; len(ids) < 100; n++ {
			u := iam.User{ID: iam.NewID(), Username: fmt.Sprint("sailor", n), PasswordHash: iam.UnusableHash, Active: true}
			batch.Users, ids = append(batch.Users, fsm.ImportedUser{User: u, Hash: make([]byte, 32)}), append(ids, u.ID)
		}

		for _, command := range []fsm.Command{batch, &fsm.ChangeMembers{Group: got(iam.ParseID(group))(t), Add: ids}} {
			got(o.Nodes[0].Running().Cluster().Propose(t.Context(), fsm.Origin{Actor: "operator"}, command))(t)
		}
	}
}
