//go:build clusters

package admission_test

import (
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
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// staff is people of a real directory. Each has a device password for an application that needs a role from the directory.
type staff struct {
	*visitor  // the first of them
	directory *directoryServer
	people    []*visitor
	binds     []func() bool
}

func newStaff(t *testing.T, size int, checkEvery time.Duration) *staff {
	s := &staff{directory: startDirectory(t)}
	e := newEntrance(t, testcluster.WithProtocols, func(c *node.Config) { c.Outbound.Roots, c.DirectoryEvery = s.directory.roots, checkEvery })
	addDirectory(t, e.Cluster, s.directory.secure)

	for range size {
		v := e.newVisitor(t, wayIn{app: true, register: func(app *api.CreateClientRequest) {
			registerForLDAP(app)
			app.AllowedRoles = api.To([]string{"editor"})
		}})
		s.directory.join(v)
		s.people, s.binds = append(s.people, v), append(s.binds, v.bindWithDevicePassword())
	}

	s.visitor = s.people[0]

	// Access rules don't apply to the directory's root account.
	s.configure(api.ProviderSettings{
		ClientID:     api.To("uid=bob,dc=example,dc=org"),
		ClientSecret: api.To("directory-Password-1"),
	})
	return s
}

func (s *staff) configure(settings api.ProviderSettings) {
	s.must(s.operator.PatchProvider(s.t.Context(), "ldap", settings))
	s.catchUp()
}

func (s *staff) hide(dn string, hidden bool) {
	change := ldap.NewModifyRequest(dn, nil)
	change.Replace("description", []string{map[bool]string{true: "hidden", false: "shown"}[hidden]})
	s.directory.change(s.t, func(conn *ldap.Conn) error { return conn.Modify(change) })
}

func (s *staff) filterOut(typo bool) {
	s.configure(api.ProviderSettings{UserFilter: api.To(map[bool]string{
		true:  "(objectClass=persn)",
		false: "(objectClass=person)",
	}[typo])})
}

func (s *staff) wantBinds(when string, want ...bool) {
	s.t.Helper()
	s.catchUp()
	for i, bind := range s.binds {
		if got := bind(); got != want[i] {
			s.t.Errorf("%s: the device password of person %d works: %t", when, i, got)
		}
	}
}

// awaitAlarms waits until the doctor has exactly these critical findings about directories.
func (s *staff) awaitAlarms(want ...string) {
	s.t.Helper()
	testwait.Poll(s.t, "the doctor", func() error {
		report, err := s.operator.Doctor(s.t.Context())
		s.must(report, err)
		var got []string
		for _, f := range report.Findings {
			if strings.HasPrefix(f.Code, "directory_") && f.Severity == api.SeverityCritical {
				got = append(got, f.Code)
			}
		}

		if !slices.Equal(got, want) {
			return fmt.Errorf("it finds %v, want %v", got, want)
		}
		return nil
	})
}

func (s *staff) wantProviderTest(when string, works bool) {
	s.t.Helper()
	if test, err := s.operator.TestProvider(s.t.Context(), "ldap"); err != nil || test.Works != works {
		s.t.Errorf("the provider's test %s: %+v, %v", when, test, err)
	}
}

func isSuspended(u iam.User, _ iam.Link) bool   { return u.Suspended() }
func isInDirectory(u iam.User, l iam.Link) bool { return !u.LeftDirectory && l.Answered != 0 }

func TestNewLeaderChecksDirectoriesAtOnce(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 1, time.Hour)
	s.hide(s.dn(), true)
	s.must(s.operator.TransferLeadership(t.Context(), ""))
	s.WaitReady()
	s.awaitRound(isSuspended)
	s.wantBinds("after the election", false)
}

func TestDirectoryMistakesAreUndone(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 1, 200*time.Millisecond)
	key, err := s.operator.CreateAPIKey(t.Context(), client.KeyOwner{User: s.name}, api.APIKeyRequest{
		Name:   "script",
		Scopes: []string{"profile"},
	})

	s.must(key, err)

	for name, mistake := range map[string]func(bool){
		"a narrow filter": func(made bool) {
			s.configure(api.ProviderSettings{UserFilter: api.To(map[bool]string{true: "(uid=bob)", false: "(uid=*)"}[made])})
		},
		"a hidden entry": func(made bool) { s.hide(s.dn(), made) },
	} {
		t.Log(name)
		mistake(true)
		s.awaitRound(isSuspended)
		s.wantBinds(name, false)
		workedMeanwhile := testcluster.IsActive(t, s.Cluster, key.Key)
		mistake(false)
		s.awaitRound(isInDirectory)
		s.wantBinds(name+", corrected", true)

		if works := testcluster.IsActive(t, s.Cluster, key.Key); workedMeanwhile || !works {
			t.Errorf("%s: the API key worked meanwhile: %t, and afterwards: %t", name, workedMeanwhile, works)
		}
	}

	s.hide(s.dn(), true)
	s.awaitRound(isSuspended)
	s.directory.set(s.visitor, "userPassword", nextPassword)
	s.hide(s.dn(), false)
	s.awaitRound(isInDirectory)
	s.wantBinds("after a new password", false)
}

func TestLosingSomeDirectoryGroups(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 1, time.Hour)
	other := ldap.NewAddRequest("cn=Others,dc=example,dc=org", nil)
	other.Attribute("objectClass", []string{"groupOfNames"})
	other.Attribute("member", []string{s.dn()})
	s.directory.change(t, func(conn *ldap.Conn) error { return conn.Add(other) })
	s.configure(api.ProviderSettings{SyncGroups: api.To(true)})
	s.wantBinds("at first", true)
	signIn := func() {
		s.must(s.Leader().Client().Login(t.Context(), api.TokenRequest{Username: s.name, Password: testcluster.Password}))
	}
	for name, mistake := range map[string]func(bool){
		"a hidden group": func(made bool) { s.hide("cn=Editors,dc=example,dc=org", made) },
		"a misspelled group": func(made bool) {
			group := map[bool]string{true: "Edtors", false: "Editors"}[made]
			s.configure(api.ProviderSettings{GroupRoles: api.To([]string{"editor=cn=" + group + ",dc=example,dc=org"})})
		},
	} {
		for _, noticedAtSignIn := range []bool{false, true} {
			if mistake(true); noticedAtSignIn {
				signIn()
			}

			s.wantBinds(name, false)
			mistake(false)
			signIn()
			s.wantBinds(name+", corrected", true)
		}
	}

	s.directory.changeMembership(s.visitor, (*ldap.ModifyRequest).Delete)
	signIn()
	s.directory.changeMembership(s.visitor, (*ldap.ModifyRequest).Add)
	signIn()
	s.wantBinds("after a removal from the group", false)
}

func TestHiddenSubgroupEndsNoKeys(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 1, time.Hour)
	dn := func(name string) string { return "cn=" + name + ",dc=example,dc=org" }
	for name, member := range map[string]string{"Others": s.dn(), "Choir": s.dn(), "Team": s.dn(), "Department": dn("Team"), "Division": dn("Department")} {
		group := ldap.NewAddRequest(dn(name), nil)
		group.Attribute("objectClass", []string{"groupOfNames"})
		group.Attribute("member", []string{member, dn("placeholder")})
		s.directory.change(t, func(conn *ldap.Conn) error { return conn.Add(group) })
	}

	s.configure(api.ProviderSettings{GroupRoles: api.To([]string{"editor=" + dn("Division")})})
	signIn := func() {
		s.must(s.Leader().Client().Login(t.Context(), api.TokenRequest{Username: s.name, Password: testcluster.Password}))
	}

	signIn()

	for _, name := range []string{"Team", "Department"} {
		s.hide(dn(name), true)
		s.wantBinds(name+" is hidden", false)
		s.hide(dn(name), false)
		signIn()
		s.wantBinds(name+" is shown again", true)
	}

	s.hide(dn("Choir"), true) // which gives nothing, and so casts no doubt
	for _, edit := range []func(*ldap.ModifyRequest, string, []string){(*ldap.ModifyRequest).Delete, (*ldap.ModifyRequest).Add} {
		change := ldap.NewModifyRequest(dn("Team"), nil)
		edit(change, "member", []string{s.dn()})
		s.directory.change(t, func(conn *ldap.Conn) error { return conn.Modify(change) })
		signIn()
	}

	s.wantBinds("after a removal from the subgroup", false)
}

func TestDirectoryThatShowsNothing(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 4, 200*time.Millisecond)
	gone := s.people[3]
	s.people[1].awaitRound(isInDirectory)
	s.hide(gone.dn(), true)
	gone.awaitRound(isSuspended)
	for name, mistake := range map[string]func(bool){
		"a typo in the filter": s.filterOut,
		"a hidden base":        func(made bool) { s.hide("dc=example,dc=org", made) },
		"hidden groups":        func(made bool) { s.hide("cn=Editors,dc=example,dc=org", made) },
		"a typo in the base of groups": func(made bool) {
			s.configure(api.ProviderSettings{GroupBaseDN: api.To(map[bool]string{true: "ou=grups,dc=example,dc=org"}[made])})
		},
	} {
		mistake(true)
		s.awaitAlarms("directory_people_missing")
		s.wantBinds(name, true, true, true, false)
		s.wantProviderTest(name, false)
		mistake(false)
		s.awaitAlarms()
	}
	s.wantProviderTest("after the corrections", true)

	s.filterOut(true)
	s.awaitAlarms("directory_people_missing")
	s.directory.set(s.people[0], "pwdAccountLockedTime", "000001010000Z")
	s.directory.set(s.people[1], "userPassword", nextPassword)
	s.hide(gone.dn(), false)
	s.must(s.operator.ConfirmLeavers(t.Context(), "ldap"))
	s.wantBinds("after changes during a typo", false, false, true, false)
	s.directory.stop()
	s.awaitAlarms("directory_unreachable")
}

func TestActiveDirectoryThatHidesWhoIsDisabled(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 2, 200*time.Millisecond)
	for i, v := range s.people {
		entry := ldap.NewAddRequest(v.dn(), nil)
		entry.Attribute("objectClass", []string{"inetOrgPerson", "extensibleObject"})
		entry.Attribute("userAccountControl", []string{"512"})
		entry.Attribute("userPassword", []string{testcluster.Password})

		for _, attribute := range []string{"cn", "sn", "sAMAccountName", "objectGUID"} {
			entry.Attribute(attribute, []string{v.name})
		}

		s.directory.change(t, func(conn *ldap.Conn) error { return conn.Del(ldap.NewDelRequest(v.dn(), nil)) })
		s.directory.change(t, func(conn *ldap.Conn) error { return conn.Add(entry) })
		s.must(s.operator.UpdateUser(t.Context(), v.name, api.UpdateUserRequest{Owner: new("ldap:ldap")}))
		v.awaitRound(isInDirectory)
		s.binds[i] = v.bindWithDevicePassword()
	}

	s.wantProviderTest("with the attribute", true)
	s.directory.set(s.visitor, "userAccountControl", "514")
	s.awaitRound(func(u iam.User, _ iam.Link) bool { return u.LeftDirectory })

	for _, v := range s.people {
		s.directory.set(v, "description", "hardened")
	}

	s.awaitAlarms("directory_hides_disabled")
	s.wantProviderTest("without the attribute", false)
	s.must(s.operator.ConfirmLeavers(t.Context(), "ldap"))
	s.wantBinds("without the attribute", false, true)

	if u, err := s.operator.User(t.Context(), s.name); err != nil || !u.LeftDirectory {
		t.Errorf("the departure is lifted: %+v, %v", u, err)
	}
}

func TestDirectoryIsAskedBetweenRounds(t *testing.T) {
	testcluster.InParallel(t)
	s := newStaff(t, 4, time.Hour)
	preview := func(field string, value any) api.AccessLoss {
		loss, err := s.operator.PreviewAccess(t.Context(), api.AccessPreviewRequest{
			Kind:   "provider",
			Name:   "ldap",
			Change: map[string]any{field: value},
		})

		s.must(loss, err)
		return loss
	}
	if loss := preview("user_filter", "(objectClass=persn)"); loss.Suspended != 0 || loss.Unchecked["ldap"] == "" {
		t.Errorf("the preview of a filter that matches nobody: %+v", loss)
	}
	if loss := preview("user_filter", "(uid=bob)"); loss.Suspended != 4 || loss.DevicePasswords != 4 {
		t.Errorf("the preview of a typo: %+v", loss)
	}
	if loss := preview("group_roles", []string{"editor=cn=Edtors,dc=example,dc=org"}); loss.Rights != 4 || loss.SuspendedDevicePasswords != 4 {
		t.Errorf("the preview of a wrong group: %+v", loss)
	}
	if loss := preview("user_filter", "(objectClass=person)"); loss.People+len(loss.Unchecked) != 0 {
		t.Errorf("the preview of a right filter: %+v", loss)
	}

	for _, v := range s.people {
		s.hide(v.dn(), true)
	}

	p, err := s.operator.Provider(t.Context(), "ldap")
	s.must(p, err)
	id, err := iam.ParseID(p.ID)
	s.must(id, err)
	testcluster.Propose(t, s.Leader(), &fsm.SetLeaverBrake{
		Provider: id,
		Brake:    iam.LeaverBrake{Missing: 4, People: 4},
	}) // as release 0.6.0 did

	s.wantBinds("with their entries hidden", false, false, false, false)
	s.awaitAlarms()
	s.directory.stop()

	if loss := preview("user_filter", "(objectClass=person)"); loss.Unchecked["ldap"] == "" {
		t.Errorf("the preview without a directory: %+v", loss)
	}
}
