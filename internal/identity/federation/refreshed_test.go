package federation_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

const day = 24 * time.Hour

func (c *employer) pass(d time.Duration) { c.state.Advance(iam.Time(0).Add(d)) }

// confirms runs a check a little later, and tells whether it has confirmed the person.
func (c *employer) confirms(user iam.ID) bool {
	c.t.Helper()
	c.pass(time.Second)
	c.confirm()

	u, _, _ := c.read(user)
	return u.Ownership.ConfirmedAt == c.state.Now()
}

// join gives a person groups as a sign-in does.
func (c *employer) join(user iam.ID, names ...string) {
	var groups []federation.Group
	for _, name := range names {
		groups = append(groups, federation.Group{Key: name})
	}
	if err := c.people.TakeGroups(c.t.Context(), fsm.Origin{}, user, c.p, groups); err != nil {
		c.t.Error(err)
	}
}

func (c *employer) groupsOf(user iam.ID) string {
	var names []string
	_ = c.state.Store.View(func(r *store.Reader) error {
		u, _ := r.User(user)
		for _, id := range u.Groups {
			g, _ := r.Group(id)
			names = append(names, g.Name)
		}
		return nil
	})

	slices.Sort(names)
	return strings.Join(names, " ")
}

func (c *employer) syncGroups(claim string) {
	c.p.SyncGroups, c.p.GroupsClaim = true, claim
	c.state.Must(c.t, &fsm.PutProvider{Provider: c.p})
}

func TestGroupsFollowARefresh(t *testing.T) {
	c := newEmployer(t)
	ada, groupless := c.hire("ada", true), c.hire("groupless", true)
	c.syncGroups("")
	c.userinfo["groupless"] = nil
	c.lead(time.Hour)

	type claims = jwt.MapClaims
	sales, silent := claims{"groups": []string{"Sales"}}, claims{}
	overage := claims{"_claim_names": claims{"groups": "src1"}}
	tooMany := claims{"groups": slices.Repeat([]string{"Sales"}, iam.MaxGroupsOfUser+1)}

	for _, step := range []struct {
		name              string
		claim             string
		idToken, userinfo claims // without userinfo, that endpoint fails
		want              string
		confirmed         bool
	}{
		{"no refresh has listed groups", "", silent, silent, "Admins Sales", false},
		{"in the ID token", "", sales, nil, "Sales", true},
		{"only in userinfo", "", silent, sales, "Sales", true},
		{"the last group is lost", "", silent, silent, "", true},
		{"userinfo fails", "", silent, nil, "Admins Sales", false},
		{"overage", "", overage, silent, "Admins Sales", false},
		{"too many", "", tooMany, silent, "Admins Sales", false},
		{"a new claim, which no refresh has listed", "teams", silent, silent, "Admins Sales", false},
		{"an empty list", "teams", claims{"teams": []string{}}, nil, "", true},
	} {
		c.syncGroups(step.claim)
		c.join(ada, "Admins", "Sales")
		c.locked(func() {
			c.idToken["ada"], c.userinfo["ada"] = step.idToken, step.userinfo
			if step.userinfo == nil {
				delete(c.userinfo, "ada")
			}
		})

		if confirmed := c.confirms(ada); confirmed != step.confirmed || c.groupsOf(ada) != step.want {
			t.Errorf("%s: confirmed: %t, with the groups %q", step.name, confirmed, c.groupsOf(ada))
		}
		if u, _, _ := c.read(groupless); u.Ownership.ConfirmedAt != c.state.Now() {
			t.Errorf("%s: somebody without groups is not confirmed", step.name)
		}
		c.want(step.name, ada, false, 0)
	}
}

func TestSlowRefreshGivesNoGroupBack(t *testing.T) {
	c := newEmployer(t)
	ada := c.hire("ada", true)
	c.syncGroups("")
	c.join(ada, "Admins", "Old", "Sales")

	c.outage = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.PostFormValue("refresh_token") != "" { // she signs in meanwhile
			c.state.Must(t, &fsm.ConfirmSignIn{Link: iam.Link{User: ada, Provider: c.p.ID, Subject: "ada"}})
			c.join(ada, "Old", "Sales")
		}

		claims := jwt.MapClaims{"iss": c.up.URL, "aud": "keystone", "sub": "ada", "groups": []string{"Admins", "Sales"}}
		c.up.issue(w, claims, `"refresh_token": "ada 1"`)
	})

	c.lead(time.Hour)
	if c.confirm(); c.groupsOf(ada) != "Sales" {
		t.Errorf("the groups are %q", c.groupsOf(ada))
	}
}

func TestNewTokensAloneConfirmNobody(t *testing.T) {
	c := newEmployer(t)
	ada := c.hire("ada", true)
	c.sendsNoIDToken = true
	c.lead(time.Hour)

	if c.confirms(ada) {
		t.Error("a person whom userinfo refuses is confirmed")
	}

	c.locked(func() { c.userinfo["ada"] = jwt.MapClaims{"sub": "bea"} })
	if c.confirms(ada) {
		t.Error("userinfo about somebody else confirms")
	}

	c.locked(func() { c.userinfo["ada"] = nil })
	if !c.confirms(ada) {
		t.Error("userinfo with the subject does not confirm")
	}
}

func TestRefreshMustNameTheOrganization(t *testing.T) {
	c := newEmployer(t, func(p *iam.Provider) { p.Kind, p.Organizations = iam.ProviderGoogle, []string{"example.org"} })
	ada := c.hire("ada", true)
	c.lead(time.Hour)

	for domain, want := range map[string]bool{"example.org": true, "other.example": false, "": false} {
		c.locked(func() { c.idToken["ada"] = jwt.MapClaims{"hd": domain} })
		if c.confirms(ada) != want {
			t.Errorf("with the domain %q, confirmed: %t", domain, !want)
		}
	}
}

func TestTokenConfirmsOnlyAfterARecentSignIn(t *testing.T) {
	for kind, lasts := range map[iam.ProviderKind]bool{
		iam.ProviderOIDC: false, iam.ProviderGitLab: false, iam.ProviderMicrosoft: true,
	} {
		c := newEmployer(t, func(p *iam.Provider) { p.Kind = kind })
		ada := c.hire("ada", true)
		c.up.Now = c.state.Now
		c.lead(10_000 * time.Hour) // so that the weeks bring no token its turn
		if c.pass(29 * day); !c.confirms(ada) {
			t.Errorf("%s: the token does not confirm within the key limit", kind)
		}

		before, _, _ := c.read(ada)
		if c.pass(2 * day); c.confirms(ada) != lasts {
			t.Errorf("%s: after the key limit, the token confirms: %t", kind, !lasts)
		}
		if lasts {
			continue
		}

		if result := c.confirm(); !strings.Contains(result, "confirmed: 0. Refused: 0. Neither confirmed nor refused: 1.") {
			t.Errorf("%s: the result is %q", kind, result)
		}
		if after, _, _ := c.read(ada); after.Ownership.ConfirmedAt != before.Ownership.ConfirmedAt {
			t.Errorf("%s: the last confirmation has moved", kind)
		}

		c.locked(func() { c.disabled["ada"] = true })
		c.confirm()
		c.want("after a refusal", ada, true, 0)
	}
}

func TestEntraSuspendsOnlyForADeparture(t *testing.T) {
	c := newEmployer(t, func(p *iam.Provider) { p.Kind = iam.ProviderMicrosoft })
	ada := c.hire("ada", true)
	c.outage = answerWith(400, `{"error": "invalid_grant", "error_codes": [700003]}`)
	c.lead(time.Hour)

	if result := c.confirm(); !strings.Contains(result, "confirmed: 0. Refused: 0. Neither confirmed nor refused: 1.") {
		t.Errorf("the result is %q", result)
	}
	c.want("after her laptop is deleted", ada, false, 0)

	c.locked(func() { c.outage = answerWith(400, `{"error": "invalid_grant", "error_codes": [50057]}`) })
	c.confirm()
	c.want("after she is disabled", ada, true, 0)
}

func TestUnauthorizedSuspendsIfTheSecretWorks(t *testing.T) {
	c := newEmployer(t)
	ada := c.hire("ada", true)
	c.outage = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.PostFormValue("refresh_token") == "" {
			answerWith(403, `{"error": "invalid_grant"}`)(w, r)
			return
		}
		answerWith(401, `{"error": "unauthorized"}`)(w, r)
	})

	c.lead(time.Hour)
	c.confirm()
	c.want("after she is blocked", ada, true, 0)
}

func TestLostAnswersHoldBackTheOtherTokens(t *testing.T) {
	const people = 2*fsm.MaxTokenChanges + 10
	c := newEmployer(t)
	for n := range people {
		c.hire(fmt.Sprint("person", n), true)
	}

	// The probe gets its answer, but those to refresh tokens are lost.
	sent := map[string]bool{}
	c.outage = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token := r.PostFormValue("refresh_token"); token != "" {
			sent[token] = true
			panic(http.ErrAbortHandler)
		}
		answerWith(400, `{"error": "invalid_grant"}`)(w, r)
	})

	c.lead(time.Second)
	result := c.confirm()
	c.locked(func() {
		if len(sent) != fsm.MaxTokenChanges || !strings.Contains(result, "could not check everybody") {
			t.Errorf("%d tokens were sent, and the result is %q", len(sent), result)
		}
		c.outage = nil
	})

	if result := c.confirm(); !strings.Contains(result, fmt.Sprintf("confirmed: %d.", people)) {
		t.Errorf("when the provider answers again, the result is %q", result)
	}
}

func TestOneLostAnswerHoldsUpNobody(t *testing.T) {
	const people = 2 * fsm.MaxTokenChanges
	c := newEmployer(t)
	for n := range people {
		c.hire(fmt.Sprint("person", n), true)
	}

	c.loses = "person7"
	c.lead(time.Second)

	for range 2 {
		testwait.Until(t, "all others are confirmed", func() bool {
			return strings.Contains(c.confirm(), fmt.Sprintf("confirmed: %d.", people-1))
		})
	}
}

type mailbox chan mail.Message

func (m mailbox) Send(_ context.Context, message mail.Message) error {
	m <- message
	return nil
}

func TestPeopleAreToldBeforeTheirKeysStop(t *testing.T) {
	c := newEmployer(t, func(p *iam.Provider) { p.Recheck = nil })
	ada := c.hire("ada", true)
	c.hire("keyless", false)

	inbox := make(mailbox, 10)
	c.people.Mailer = mail.NewMailer(inbox, slog.New(slog.DiscardHandler))
	t.Cleanup(c.people.Mailer.Close)
	c.lead(10 * time.Millisecond)

	wantEmails := func(when string, want int) {
		t.Helper()
		probes := c.probes.Load()
		testwait.Until(t, "two hours of rounds pass", func() bool { return c.probes.Load() > probes+24 && len(inbox) >= want })
		if len(inbox) != want {
			t.Fatalf("%s, there are %d emails", when, len(inbox))
		}
	}

	c.pass(22 * day)
	wantEmails("eight days before", 0)

	c.pass(day + time.Minute)
	wantEmails("a week before", 1)

	c.pass(day)
	wantEmails("a day later", 1)

	email := <-inbox
	if email.To != "ada@example.org" || !strings.Contains(email.Text, "\nhttps://auth.example/login/with/acme\n") {
		t.Errorf("the email is %+v", email)
	}

	c.state.Must(t, &fsm.ConfirmSignIn{Link: iam.Link{User: ada, Provider: c.p.ID, Subject: "ada"}})
	c.pass(6 * day)
	wantEmails("after a sign-in", 0)

	c.pass(18 * day)
	wantEmails("a week before the next end", 1)
}
