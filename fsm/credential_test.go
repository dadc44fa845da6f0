package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func peopledAtVersion3(t *testing.T) *machine {
	t.Helper()
	m := peopled(t)
	m.atVersion(3)
	return m
}

func trustedProvider() iam.Provider {
	p := provider(1, "acme")
	p.TrustMFA = true
	return p
}

// TestProviderChanges: which sessions end with a change, also of those that an earlier release has opened.
func TestProviderChanges(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*iam.Provider)
		left   []int
	}{
		"title":               {func(p *iam.Provider) { p.Title = "Other" }, []int{1, 2, 3}},
		"more organizations":  {func(p *iam.Provider) { p.Organizations = nil }, []int{1, 2, 3}},
		"no trust_mfa":        {func(p *iam.Provider) { p.TrustMFA = false }, []int{1, 2}},
		"other organizations": {func(p *iam.Provider) { p.Organizations = []string{"example.com"} }, []int{1}},
		"disabled":            {func(p *iam.Provider) { p.Disabled = true }, []int{1}},
	} {
		for _, m := range []*machine{peopled(t), peopledAtVersion3(t)} {
			p := trustedProvider()
			p.Kind, p.Issuer, p.Secret, p.Organizations = iam.ProviderGoogle, "https://accounts.google.com", []byte{1}, []string{"example.org"}
			m.do(&PutProvider{Provider: p})
			m.now = m.now.Add(time.Minute) // the provider has not created this account
			m.do(link(bob, "bob"))

			for i, proofs := range [][]Proof{password(), viaProvider("bob", false), viaProvider("bob", true)} {
				m.do(signInBy(m, bob, i+1, proofs))
				m.do(startSession(login(m, bob, i+1).Session, proofs))
			}

			m.do(&Activate{Version: OldestVersion})
			c.change(&p)
			m.do(&PutProvider{Provider: p})

			for n := 1; n <= 3; n++ {
				_, session := m.session(n)
				if _, browser := m.browser(n); session != browser || session != slices.Contains(c.left, n) {
					t.Errorf("%s: login %d has its session: %t, its browser: %t", name, n, session, browser)
				}
			}
		}
	}
}

func TestOutsiderHasNoAccessUntilTheNextSignIn(t *testing.T) {
	m := peopled(t)
	p := provider(1, "acme")
	p.Kind, p.Issuer, p.Secret = iam.ProviderGoogle, "https://accounts.google.com", []byte{1}
	m.do(&PutProvider{Provider: p})
	cat := theirs(3, "cat", iam.UnusableHash)
	importInto(m).bring(people(cat))
	m.wait(time.Minute) // a link that is as old as its account has created it

	for subject, user := range map[string]iam.ID{"bob": bob, "cat": cat.User.ID} {
		connect := link(user, subject)
		connect.Link.Account = subject + "@partner.example"
		m.do(connect)
	}

	expect := func(after string, hasAccess bool) {
		t.Helper()
		outsider, withPassword := m.userOf(cat.User.ID), m.userOf(bob)
		m.view(func(r *store.Reader) {
			if access.HasAccess(r, outsider, m.now) != hasAccess || !access.HasAccess(r, withPassword, m.now) {
				t.Errorf("after %s: cat has %q, and bob %q", after, access.WhyNoAccess(r, outsider, m.now), access.WhyNoAccess(r, withPassword, m.now))
			}
		})
	}

	p.Organizations = []string{"example.org", "partner.example"}
	m.do(&PutProvider{Provider: p})
	expect("a limit that includes the partner", true)
	p.Organizations = []string{"example.org"}
	m.do(&PutProvider{Provider: p})
	expect("a limit without the partner", false)
	p.Organizations = nil
	m.do(&PutProvider{Provider: p})
	expect("the end of the limit", true)
	p.Organizations = []string{"example.org", "other.example"}
	m.do(&PutProvider{Provider: p})
	expect("another limit", false)
	renamed := viaProvider("cat", false)
	renamed[0].GoogleDomain = "example.org"
	before := m.userOf(cat.User.ID).Version
	m.do(signInBy(m, cat.User.ID, 1, renamed))
	expect("a sign-in", true)

	if m.userOf(cat.User.ID).Version == before {
		t.Error("the user has the same version, so sites would not hear of the return")
	}

	p.Organizations = []string{"example.org"}
	m.do(&PutProvider{Provider: p})
	expect("a limit to the domain of that sign-in", true)
}

func TestProviderDisabledBeforeUpgrade(t *testing.T) {
	m, p := peopledAtVersion3(t), provider(1, "acme")
	m.do(&PutProvider{Provider: p})
	m.do(link(bob, "bob"))
	m.do(startSession(login(m, bob, 1).Session, viaProvider("bob", false)))
	p.Disabled = true
	m.do(&PutProvider{Provider: p})
	m.do(rotate(m, 1, 0))
	m.do(&Activate{Version: OldestVersion})
	m.refuse(rotate(m, 1, 1), iam.InvalidGrant)
	m.do(&PutProvider{Provider: provider(1, "acme")})
	m.refuse(rotate(m, 1, 1), iam.InvalidGrant)
}

// TestProviderSignOut: many sessions end in bounded steps, and none is continued meanwhile.
func TestProviderSignOut(t *testing.T) {
	skipInQuickRun(t, "writes thousands of rows")

	m, p := peopled(t), provider(1, "acme")
	m.do(&PutProvider{Provider: p})
	m.do(link(bob, "bob")) // whose turn is last
	m.do(startSession(login(m, bob, 1).Session, viaProvider("bob", false)))
	s, _ := m.session(1)
	if _, err := m.store.Update(func(tx *store.Tx) error {
		for n := range crowd {
			u := person(0, fmt.Sprint("user", n))
			u.ID, s.UserID, s.ID = nth('U', n), nth('U', n), nth('S', n)
			tx.PutUser(u)
			tx.PutLink(iam.Link{User: u.ID, Provider: p.ID, Subject: u.Username})
			tx.PutSession(s)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	step := func(cmd Command) {
		m.changes = nil
		if m.do(cmd); len(m.changes) > maxChanges {
			t.Fatalf("%T changes %d rows", cmd, len(m.changes))
		}
		m.refuse(rotate(m, 1, 0), iam.InvalidGrant)
		m.view(func(r *store.Reader) { p, _ = r.Provider(p.ID) })
	}

	p.Disabled = true
	step(&PutProvider{Provider: p})
	step(&PutProvider{Provider: provider(1, "acme")})

	for p.SignOut != nil {
		step(&ContinueSignOut{Provider: p.ID})
	}

	if rows := m.meta().Rows; rows["sessions"] != 0 || rows["revocations"] <= crowd {
		t.Errorf("%d sessions are left, with %d revocations", rows["sessions"], rows["revocations"])
	}
}

func TestExpiredConsentDoesNotReturn(t *testing.T) {
	m := peopled(t)
	listening(m, func(c *iam.Client) { c.ThirdParty = true })
	m.do(signIn(m, bob, 1))
	code := exchange(m, id('w', 1), bob, 1)
	code.Session.Scope = []string{"read:orders"}
	m.do(&PutConsent{User: bob, Client: id('c', 1), Scopes: code.Session.Scope})
	m.redeem(code)
	m.wait(iam.ConsentLifetime)
	m.do(&PutConsent{User: bob, Client: id('c', 1), Scopes: []string{"openid"}})
	m.view(func(r *store.Reader) {
		if consent, _ := r.Consent(bob, id('c', 1)); len(consent.Scopes) != 1 || r.SessionCount() != 0 {
			t.Errorf("consent to %v, %d sessions", consent.Scopes, r.SessionCount())
		}
	})
}

func TestSentCodeEndsWithSessions(t *testing.T) {
	m := peopled(t)
	m.do(sendEmail(1))
	m.do(&EndSessions{User: bob})
	m.refuse(&AddFactor{Factor: mailbox(bob, 1), Code: digest(1)}, iam.ValidationError)
}

// TestCallerIsCheckedInApply: a factor may be added between a node's check and the log.
func TestCallerIsCheckedInApply(t *testing.T) {
	m := peopled(t)
	m.do(signIn(m, bob, 1))
	m.do(signIn(m, bob, 2))
	m.do(&AddFactor{Factor: authenticator(bob, 1), Caller: id('w', 1)})
	m.refuse(&AddFactor{Factor: recovery(bob, 2), Caller: id('w', 2)}, iam.InsufficientLogin)
	m.refuse(&RemoveFactor{User: bob, ID: id('f', 1), Caller: id('w', 2)}, iam.InsufficientLogin)
	m.do(&AddFactor{Factor: recovery(bob, 2), Caller: id('w', 1)})
}

// TestResetOfUnverifiedAccounts: a mailbox neither blesses a stranger's credential nor replaces a user's second factor.
func TestResetOfUnverifiedAccounts(t *testing.T) {
	app, key := authenticator(bob, 1), passkey(bob, 1)
	for name, c := range map[string]struct {
		holder         iam.Holder
		role           iam.ID
		factor         iam.Factor
		factors, links int
		verified       bool
	}{
		"registered":                       {iam.HolderRegistrant, roleUser, key, 0, 0, true},
		"registered, then given a role":    {iam.HolderRegistrant, roleAdmin, app, 1, 0, true},
		"made by an administrator":         {iam.HolderVouched, roleUser, key, 1, 1, true},
		"of an earlier release":            {iam.HolderUnknown, roleUser, app, 1, 0, true},
		"an earlier one's, with a passkey": {iam.HolderUnknown, roleAdmin, key, 1, 1, false},
	} {
		m, u := start(t), person(2, "bob", c.role)
		u.Holder = c.holder
		for _, cmd := range []Command{
			initialize(), &CreateUser{User: u}, &PutProvider{Provider: provider(1, "acme")}, link(bob, "bob"), &AddFactor{Factor: c.factor},
			issue(iam.VerifyEmail, 1), issue(iam.ResetPassword, 2), reset(2),
		} {
			m.do(cmd)
		}

		m.view(func(r *store.Reader) {
			if u, _ := r.User(bob); u.Verified != c.verified || len(r.FactorsOf(bob)) != c.factors || len(r.LinksOf(bob)) != c.links {
				t.Errorf("%s: verified %t, %d factors, %d links", name, u.Verified, len(r.FactorsOf(bob)), len(r.LinksOf(bob)))
			}
		})

		if !c.verified {
			m.refuse(&ConfirmEmail{User: bob, Digest: digest(1)}, iam.ValidationError)
			m.do(&ConfirmEmail{User: bob, Digest: digest(1), ByHolder: true})
		}
	}
}

func TestResetKeepsProvidersFactor(t *testing.T) {
	for name, c := range map[string]struct {
		hash              string
		required, allowed bool
	}{
		"no password":               {hash: iam.UnusableHash},
		"second factor is required": {hash: "hash", required: true},
		"a password alone opens it": {hash: "hash", allowed: true},
	} {
		t.Run(name, func(t *testing.T) {
			m, u, byMail := start(t), person(2, "bob", roleUser), reset(1)
			u.Verified, u.PasswordHash, byMail.New.OldHash = true, c.hash, c.hash
			for _, cmd := range []Command{
				initialize(), &PutRole{Role: iam.Role{ID: roleUser, Name: iam.RoleUser, SecondFactor: c.required}},
				&CreateUser{User: u}, &PutProvider{Provider: trustedProvider()}, link(bob, "bob"), issue(iam.ResetPassword, 1),
			} {
				m.do(cmd)
			}

			if !c.allowed {
				m.refuse(byMail, iam.InvalidRequest)
				m.do(&AddFactor{Factor: authenticator(bob, 1)})
			}

			m.do(byMail)
		})
	}
}
