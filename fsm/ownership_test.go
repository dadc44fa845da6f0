package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func genFollowProvider(t *rapid.T, h *hints) Command {
	l := h.latestLink(t)
	answer := ProviderAnswer{User: l.User, Subject: l.Subject, Verdict: Verdict(between(t, "verdict", 1, 3))}
	return &FollowProvider{Provider: l.Provider, AskedAfter: 1 << 40, Answers: []ProviderAnswer{answer}}
}

func genConfirmSignIn(t *rapid.T, h *hints) Command { return &ConfirmSignIn{Link: h.latestLink(t)} }

func genInheritAccounts(t *rapid.T, h *hints) Command {
	return &InheritAccounts{Provider: h.latest(t, h.providers, []iam.ID{id('I', 1)})}
}

func (h *hints) latestLink(t *rapid.T) iam.Link {
	if len(h.links) == 0 {
		return iam.Link{User: h.latest(t, h.people, []iam.ID{ann, bob}), Provider: id('I', 1), Subject: "1"}
	}
	return h.links[len(h.links)-1]
}

// ownedEpisode ends with a sign-in of somebody whose account a provider has created.
func ownedEpisode(iam.ID, iam.Time) []Command {
	u := person(9, "ida", roleUser)
	link := iam.Link{User: u.ID, Provider: id('I', 4), Subject: "ida"}
	return []Command{&PutProvider{Provider: provider(4, "acme-4")}, &CreateUser{User: u, Link: &link}, &ConfirmSignIn{Link: link}}
}

const (
	ourTenant     = "11111111-0000-4000-8000-000000000000"
	partnerTenant = "22222222-0000-4000-8000-000000000000"
)

// company is a cluster with a provider for two tenants.
type company struct {
	*machine
	t *testing.T
	p iam.Provider
}

func newCompany(t *testing.T, version uint64) *company {
	c := &company{machine: peopled(t), t: t, p: provider(1, "acme")}
	c.atVersion(version)
	c.p.Kind, c.p.Issuer = iam.ProviderMicrosoft, iam.MicrosoftIssuer("organizations")
	c.change(func(p *iam.Provider) { p.Organizations = []string{ourTenant, partnerTenant} })
	return c
}

func (c *company) change(edit func(*iam.Provider)) {
	edit(&c.p)
	c.do(&PutProvider{Provider: c.p})
}

// hire has the provider create an account with a browser session, an API key from that sign-in and an SSH key.
func (c *company) hire(n int, tenant string, roles ...iam.ID) iam.Link {
	u := person(n, fmt.Sprint("person", n), append(roles, roleUser)...)
	u.PasswordHash = iam.UnusableHash
	link := iam.Link{User: u.ID, Provider: c.p.ID, Subject: fmt.Sprint(tenant, " ", n)}
	c.do(&CreateUser{User: u, Link: &link})

	start := signInBy(c.machine, u.ID, n, viaProvider(link.Subject, false))
	start.Browser.IdleSeconds, start.Browser.EndsAt = 400*24*3600, c.now.Add(400*24*time.Hour)
	c.do(start)

	c.write(func(tx *store.Tx, meta Meta) {
		tx.PutAPIKey(iam.APIKey{
			ID:        u.ID,
			Owner:     u.ID,
			Digest:    slices.Concat(u.ID[:], u.ID[:]),
			Index:     meta.Index,
			ExpiresAt: c.now.Add(365 * 24 * time.Hour),
			AMR:       []string{iam.MethodFederated},
			OpenedBy:  []iam.Credential{{Kind: iam.CredentialProvider, ID: c.p.ID}},
		})
	})
	return link
}

func (c *company) answer(l iam.Link, verdict Verdict) {
	answer := ProviderAnswer{User: l.User, Subject: l.Subject, Verdict: verdict}
	c.do(&FollowProvider{Provider: c.p.ID, AskedAfter: c.index, Answers: []ProviderAnswer{answer}})
}

// want checks what works for a person, as words out of "session passkey key site".
func (c *company) want(l iam.Link, want string) {
	c.t.Helper()
	var works []string
	add := func(word string, decision access.Decision) {
		if decision == access.Admitted {
			works = append(works, word)
		}
	}

	u, keyWorks := c.userOf(l.User), c.lastingKeyWorks(l.User)
	c.view(func(r *store.Reader) {
		r.SetNow(c.now)
		for _, b := range r.BrowsersOf(u.ID, 1) {
			add("session", access.Admit(c.latest(r), access.InBrowser(r, b)))
		}

		passkey := access.Entry{Occasion: access.NewLogin, User: u, Strength: access.Strength{ACR: iam.ACRPasskey}}
		add("passkey", access.Admit(c.latest(r), passkey))
		if keyWorks {
			works = append(works, "key")
		}
		add("site", access.AdmitAtSites(r, u, iam.SitePerson{}))
	})

	if got := strings.Join(works, " "); got != want {
		c.t.Errorf("these work: %q, want %q", got, want)
	}
}

const (
	allWork = "session passkey key site"
	oneDay  = 24 * time.Hour
)

func TestLimitsRunFromTheLastConfirmation(t *testing.T) {
	c := newCompany(t, Version())
	leaver, colleague, provisioned := c.hire(3, ourTenant), c.hire(4, ourTenant), c.hire(5, ourTenant)
	c.provision(c.addDirectory(2, "entra").ClientID, provisioned)

	began := c.now
	for _, step := range []struct {
		after time.Duration
		works string
	}{
		{12*time.Hour - time.Minute, allWork},
		{12 * time.Hour, "key site"},
		{30*oneDay - time.Minute, "key site"},
		{30 * oneDay, "site"},
		{180*oneDay - time.Minute, "site"},
		{180 * oneDay, ""},
	} {
		c.now = began.Add(step.after)
		c.do(&ConfirmSignIn{Link: colleague})
		c.want(leaver, step.works)
		c.want(colleague, allWork)
		c.want(provisioned, allWork)
	}

	c.do(&UpdateUser{User: c.userOf(leaver.User)})
	c.want(leaver, "")
	c.do(&UpdateUser{User: c.userOf(leaver.User), Confirms: true})
	c.want(leaver, allWork)
}

func TestNoLimitRunsInAnOutage(t *testing.T) {
	for _, fault := range []iam.DirectoryFaults{iam.DirectoryUnreachable, iam.ProviderRefusesSecret} {
		c := newCompany(t, Version())
		lapsed := c.hire(3, ourTenant)
		c.wait(13 * time.Hour)
		worker := c.hire(4, ourTenant)
		c.wait(2 * time.Hour)

		c.do(&NoteDirectoryFaults{Provider: c.p.ID, Faults: fault})
		c.wait(7 * oneDay)
		c.change(func(p *iam.Provider) { p.Title = "Renamed" })
		c.want(worker, allWork)
		c.want(lapsed, "key site")

		c.do(&NoteDirectoryFaults{Provider: c.p.ID, Faults: iam.ProviderRefusesMost})
		c.wait(9 * time.Hour)
		c.want(worker, allWork)
		c.wait(2 * time.Hour)
		c.want(worker, "key site")
	}
}

func TestLongOutageOutlastsManyShortOnes(t *testing.T) {
	c := newCompany(t, Version())
	worker := c.hire(3, ourTenant)
	for i := range 2 * maxOutages {
		c.do(&NoteDirectoryFaults{Provider: c.p.ID, Faults: iam.DirectoryUnreachable})
		if c.wait(time.Minute); i == 0 {
			c.wait(7 * oneDay)
		}
		c.do(&NoteDirectoryFaults{Provider: c.p.ID})
	}

	c.want(worker, allWork)
	c.view(func(r *store.Reader) {
		if p, _ := r.Provider(c.p.ID); len(p.Outages) != maxOutages {
			t.Errorf("%d outages are stored", len(p.Outages))
		}
	})
}

func TestProviderSuspends(t *testing.T) {
	limitTo := func(tenants ...string) func(*company, iam.Link) {
		return func(c *company, _ iam.Link) { c.change(func(p *iam.Provider) { p.Organizations = tenants }) }
	}
	setDisabled := func(disabled bool) func(*company, iam.Link) {
		return func(c *company, _ iam.Link) { c.change(func(p *iam.Provider) { p.Disabled = disabled }) }
	}

	for name, test := range map[string]struct {
		do, undo  func(*company, iam.Link)
		colleague string
	}{
		"a refusal":           {func(c *company, l iam.Link) { c.answer(l, Refused) }, nil, allWork},
		"a dropped tenant":    {limitTo(ourTenant), limitTo(ourTenant, partnerTenant), allWork},
		"a disabled provider": {setDisabled(true), setDisabled(false), ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, Version())
			partner, colleague := c.hire(3, partnerTenant), c.hire(4, ourTenant)
			test.do(c, partner)
			c.want(partner, "")
			c.want(colleague, test.colleague)

			if test.undo != nil {
				c.answer(partner, Confirmed) // their refresh token still works
				test.undo(c, partner)
				c.want(partner, "")
			}

			c.do(&ConfirmSignIn{Link: partner})
			c.want(partner, "passkey key site")
		})
	}
}

func TestAnswersOfAProvider(t *testing.T) {
	c := newCompany(t, Version())
	l := c.hire(3, ourTenant)
	refusal := &FollowProvider{Provider: c.p.ID, AskedAfter: c.index, Answers: []ProviderAnswer{{l.User, l.Subject, Refused}}}
	c.do(&ConfirmSignIn{Link: l})
	c.do(refusal) // it is older than the sign-in
	c.answer(iam.Link{User: l.User, Subject: "somebody else"}, Refused)
	c.want(l, allWork)

	c.answer(l, SessionsRefused)
	c.want(l, "passkey key site")

	c.wait(31 * oneDay)
	c.answer(l, Confirmed)
	c.want(l, "passkey key site")
}

func TestOwnedAccountGetsNoPassword(t *testing.T) {
	c := newCompany(t, Version())
	l := c.hire(3, ourTenant)
	password := NewPassword{Hash: "new", OldHash: iam.UnusableHash}
	for _, cmd := range []Command{
		&SetPassword{ID: l.User, New: password},
		&ChangePassword{ID: l.User, New: password},
		&IssueSetupLink{User: l.User, Digest: digest(1), Seconds: 3600},
	} {
		if refusal := c.refuse(cmd, iam.Conflict); !strings.Contains(refusal.Message, `"acme"`) {
			t.Errorf("%T: %s", cmd, refusal.Message)
		}
	}

	c.do(&IssueEmailToken{Purpose: iam.ResetPassword, User: l.User, Digest: digest(2), Email: c.userOf(l.User).Email})
	c.refuse(&ResetPassword{Digest: digest(2), User: l.User, New: password}, iam.Conflict)
	c.refuse(&UnlinkIdentity{User: l.User, Provider: c.p.ID}, iam.Conflict)

	c.do(&UpdateUser{User: c.userOf(l.User), Owner: &NewOwner{}})
	c.want(l, allWork)
	c.do(&SetPassword{ID: l.User, New: password})

	c.do(&ConfirmSignIn{Link: l, Email: c.userOf(l.User).Email, InDomains: true})
	if c.userOf(l.User).OwnedByProvider() {
		t.Error("the provider has taken back an account that an administrator made local")
	}
}

func TestProviderTakesAccountsInItsDomains(t *testing.T) {
	for name, test := range map[string]struct {
		edit                      func(*iam.User)
		inDomains, isTaken, keeps bool
	}{
		"confirmed":                {func(u *iam.User) { u.Verified = true }, true, true, true},
		"made by an administrator": {func(u *iam.User) { u.Holder = iam.HolderVouched }, true, true, true},
		"registered by a stranger": {func(u *iam.User) { u.Holder = iam.HolderRegistrant }, true, true, false},
		"of unknown origin":        {func(*iam.User) {}, true, true, false},
		"outside the domains":      {func(u *iam.User) { u.Verified = true }, false, false, true},
		"protected":                {func(u *iam.User) { u.Verified, u.Superuser = true, true }, true, false, true},
		"disabled":                 {func(u *iam.User) { u.Verified, u.Active = true, false }, true, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, Version())
			u := person(3, "cat", roleUser)
			u.Verified = false
			test.edit(&u)
			c.do(&CreateUser{User: u})
			c.giveLastingKey(u.ID)

			first := &ConfirmSignIn{Link: iam.Link{User: u.ID, Provider: c.p.ID, Subject: "1"}, Email: u.Email}
			if first.InDomains = test.inDomains; !test.isTaken {
				c.refuse(first, iam.Conflict)
				return
			}

			c.do(first)
			u = c.userOf(u.ID)
			if !u.OwnedByProvider() || !u.Verified || u.PasswordHash != iam.UnusableHash || c.lastingKeyWorks(u.ID) != test.keeps {
				t.Errorf("the key works: %t, the account is %+v", c.lastingKeyWorks(u.ID), u)
			}

			second, third := *first, *first
			second.Link.Subject, third.Link.Subject = "2", "3"
			c.refuse(&second, iam.Conflict)

			c.do(&UpdateUser{User: u, Owner: &NewOwner{Provider: c.p.ID}})
			c.do(&second)
			c.refuse(&third, iam.Conflict)
			c.refuse(first, iam.Conflict)
		})
	}
}

func TestAccountThatConnectsAProviderByHand(t *testing.T) {
	c := newCompany(t, Version())
	c.do(link(bob, "b"))
	signedIn := &ConfirmSignIn{Link: link(bob, "b").Link, Email: c.userOf(bob).Email}
	for _, signedIn.InDomains = range []bool{false, true} {
		c.do(signedIn)
		if owned := c.userOf(bob).OwnedByProvider(); owned != signedIn.InDomains {
			t.Errorf("in the domains: %t, owned: %t", signedIn.InDomains, owned)
		}
	}
}

func TestHandOverOfALeaverLetsNobodyIn(t *testing.T) {
	c := newCompany(t, Version())
	l := c.hire(3, ourTenant)
	c.do(&DeleteProvider{ID: c.p.ID})
	c.want(l, "")

	successor := provider(2, "successor")
	c.do(&PutProvider{Provider: successor})
	c.do(&UpdateUser{User: c.userOf(l.User), Owner: &NewOwner{Provider: successor.ID}})
	c.want(l, "")

	c.do(&ConfirmSignIn{Link: iam.Link{User: l.User, Provider: successor.ID, Subject: "new"}})
	c.want(l, "passkey key site")
}

func TestProviderInheritsAccountsAtTheUpgrade(t *testing.T) {
	c := newCompany(t, uint64(iam.ProvidersOwnAccounts)-1)
	worker, admin := c.hire(3, ourTenant), c.hire(4, ourTenant, roleAdmin)
	c.do(&SetPassword{ID: worker.User, New: NewPassword{Hash: "hash", OldHash: iam.UnusableHash}})
	start := signIn(c.machine, worker.User, 9)
	start.Browser.IdleSeconds, start.Browser.EndsAt = 400*24*3600, c.now.Add(400*24*time.Hour)
	c.do(start)
	c.giveLastingKey(worker.User)

	c.wait(100 * oneDay)
	c.do(link(bob, ourTenant+" by hand"))
	c.do(&Activate{Version: Version()})
	c.do(&InheritAccounts{Provider: c.p.ID})

	if u := c.userOf(worker.User); !u.OwnedByProvider() || u.PasswordHash != "hash" || c.userOf(bob).OwnedByProvider() {
		t.Errorf("bob is owned: %t, the worker is %+v", c.userOf(bob).OwnedByProvider(), u)
	}
	c.want(worker, allWork)

	c.wait(29 * oneDay)
	c.want(worker, "session key site")
	c.wait(200 * oneDay)
	c.want(worker, "")
	c.want(admin, allWork)
}

func TestLimitedPublicProviderInheritsItsAccounts(t *testing.T) {
	c := newCompany(t, Version())
	c.change(func(p *iam.Provider) { p.Organizations = nil })
	partner, colleague := c.hire(3, partnerTenant), c.hire(4, ourTenant)
	c.wait(200 * oneDay)
	c.want(partner, allWork)

	c.change(func(p *iam.Provider) { p.Organizations = []string{ourTenant} })
	c.want(partner, "")

	c.do(&InheritAccounts{Provider: c.p.ID})
	c.want(colleague, allWork)
	if !c.userOf(colleague.User).OwnedByProvider() {
		t.Error("the provider does not own the people who remain")
	}
}

func TestImportsFollowTheOwner(t *testing.T) {
	m := peopled(t)
	source := importInto(m)
	cat := theirs(3, "cat", iam.UnusableHash)
	cat.User.Ownership = iam.Ownership{Name: "acme", ConfirmedAt: m.now.Add(-oneDay)}
	source.bring(people(cat))

	hasAccess := func() (has bool) {
		u := m.userOf(cat.User.ID)
		m.view(func(r *store.Reader) { has = access.HasAccess(r, u, m.now) })
		return has
	}
	if hasAccess() {
		t.Error("the account of a missing provider has access")
	}

	m.do(&PutProvider{Provider: provider(1, "acme")})
	source.bring(people(cat))
	if got := m.userOf(cat.User.ID).Ownership; !hasAccess() || got.ConfirmedAt != cat.User.Ownership.ConfirmedAt {
		t.Errorf("with the provider, the ownership is %+v", got)
	}

	m.wait(time.Minute)
	withPassword := theirs(3, "cat", "newer")
	withPassword.User.PasswordChangedAt = m.now
	source.bring(people(withPassword))
	if u := m.userOf(cat.User.ID); !u.OwnedByProvider() || u.PasswordHash != iam.UnusableHash {
		t.Errorf("after a row with a password and no owner, the account is %+v", u)
	}
}

func TestImportWithoutConnectedAccounts(t *testing.T) {
	for name, c := range map[string]struct{ tellsLinks, suspended, mayLink bool }{
		"links were not exported":  {mayLink: true},
		"the source has no link":   {tellsLinks: true},
		"the person may have left": {suspended: true},
	} {
		m := peopled(t)
		m.do(&PutProvider{Provider: provider(1, "acme")})

		cat := theirs(3, "cat", iam.UnusableHash)
		cat.User.Ownership = iam.Ownership{Name: "acme", ConfirmedAt: m.now}
		cat.TellsLinks, cat.Suspended = c.tellsLinks, c.suspended
		importInto(m).bring(people(cat))

		if got := m.userOf(cat.User.ID).Ownership; got.Provider.IsZero() || got.MayLink != c.mayLink {
			t.Errorf("%s: the ownership is %+v", name, got)
		}
	}
}

func TestSSHKeysHaveTheLimitOfKeys(t *testing.T) {
	c := newCompany(t, Version())
	l := c.hire(3, ourTenant)
	c.write(func(tx *store.Tx, _ Meta) {
		tx.PutSSHKey(iam.SSHKey{ID: l.User, User: l.User, PublicKey: []byte("key")})
	})

	wantKeys := func(when string, want int) {
		t.Helper()
		u := c.userOf(l.User)
		c.view(func(r *store.Reader) {
			r.SetNow(c.now)
			if got := access.AuthorizedSSHKeys(r, u, &iam.Client{}); len(got) != want {
				t.Errorf("%s, hosts accept %q", when, got)
			}
		})
	}

	c.wait(30*oneDay - time.Minute)
	wantKeys("within the limit", 1)
	c.wait(time.Minute)
	wantKeys("after the limit", 0)
	c.do(&ConfirmSignIn{Link: l})
	wantKeys("after a sign-in", 1)
}

func TestOldEntriesGiveProvidersNoAccounts(t *testing.T) {
	for _, version := range []uint64{uint64(iam.ProvidersOwnAccounts) - 1, Version()} {
		m := peopled(t)
		m.atVersion(version)
		p := provider(1, "acme")
		p.Kind, p.Issuer = iam.ProviderMicrosoft, iam.MicrosoftIssuer("organizations")
		p.Organizations = []string{ourTenant, partnerTenant}
		m.do(&PutProvider{Provider: p})

		u := person(3, "cat", roleUser)
		m.do(&CreateUser{User: u, Link: &iam.Link{User: u.ID, Provider: p.ID, Subject: ourTenant + " c"}})
		m.do(signInBy(m, u.ID, 1, viaProvider(ourTenant+" c", false)))
		m.do(&NoteDirectoryFaults{Provider: p.ID, Faults: iam.DirectoryUnreachable})
		p.Organizations = []string{ourTenant}
		m.do(&PutProvider{Provider: p})

		isNew, isOwned := version == Version(), m.userOf(u.ID).OwnedByProvider()
		m.view(func(r *store.Reader) {
			p, _ := r.Provider(p.ID)
			got := []bool{isOwned, p.HasInherited, len(p.Outages) > 0, len(r.BrowsersOf(u.ID, 1)) > 0}
			if slices.Contains(got, !isNew) {
				t.Errorf("version %d: %v", version, got)
			}
		})
	}
}
