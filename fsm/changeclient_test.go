package fsm

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// shuffleClientField gives a field one of few values.
func shuffleClientField(r *rand.Rand, c *iam.Client, name string) {
	texts := map[string][]string{
		"Grants": iam.GrantTypes, "Passwords": iam.PasswordModes, "Type": {string(iam.Public), string(iam.Confidential)},
	}[name]
	if texts == nil {
		texts = []string{"a", "b", "c"}
	}

	var shuffle func(v reflect.Value)
	shuffle = func(v reflect.Value) {
		switch n := r.IntN(3); {
		case n == 0:
			v.SetZero()
		case v.Type() == reflect.TypeFor[iam.ID]():
			v.Set(reflect.ValueOf(iam.ID{byte(n)}))
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.CanInt():
			v.SetInt(int64(n))
		case v.CanUint():
			v.SetUint(uint64(n))
		case v.Kind() == reflect.String:
			v.SetString(texts[r.IntN(len(texts))])
		case v.Kind() == reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
		case v.Kind() == reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), n, n))
			for i := range n {
				shuffle(v.Index(i))
			}
		}
	}
	shuffle(reflect.ValueOf(c).Elem().FieldByName(name))
}

// changesOfClients yields random clients, each with a copy in which one field may differ.
func changesOfClients(each func(field string, old, next iam.Client)) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var old iam.Client
		for _, f := range iam.ClientFields {
			if f.Go != "Protocol" && f.Go != "Routes" && r.IntN(2) == 0 { // the last release has no routes
				shuffleClientField(r, &old, f.Go)
			}
		}

		next, field := old, iam.ClientFields[r.IntN(len(iam.ClientFields))].Go
		shuffleClientField(r, &next, field)
		each(field, old, next)
	}
}

// Nodes of the last release must revoke the same tokens and end the same sessions.
func TestClientTableRevokesLikeTheLastRelease(t *testing.T) {
	changesOfClients(func(field string, old, next iam.Client) {
		signsOut := (next.ThirdParty && !old.ThirdParty) || lacks(next.RedirectURIs, old.RedirectURIs) ||
			losesGrant(old, next, iam.GrantAuthorizationCode) || losesGrant(old, next, iam.GrantDeviceCode) ||
			losesGrant(old, next, iam.GrantPassword) || losesGrant(old, next, iam.GrantRefreshToken)
		if endsLogins(old, next) != signsOut {
			t.Fatalf("%s: the released rule ends sessions: %v", field, signsOut)
		}

		revokes := restricted(old, next) || iam.AdmitsFewer(&old, &next) || (old.Workload != nil && next.Workload == nil)
		if iam.ClientFields.Loses(&old, &next, iam.CutsAccess) != revokes {
			t.Fatalf("%s: the released rule revokes tokens: %v", field, revokes)
		}
	})
}

// disagreements returns the fields for which only the released rule holds, and those for which only the table's does.
func disagreements(released, table func(old, next iam.Client) bool) (onlyReleased, onlyTable []string) {
	fields := map[bool][]string{}
	changesOfClients(func(field string, old, next iam.Client) {
		if holds := table(old, next); holds != released(old, next) {
			fields[holds] = append(fields[holds], field)
		}
	})
	return fields[false], fields[true]
}

func TestClientTableDiffersOnlyByName(t *testing.T) {
	skipInQuickRun(t, "works through a long table")

	was, is := Meta{Version: iam.CommandVersion(iam.OneWayToChange - 1)}, Meta{Version: iam.CommandVersion(version)}
	tellsSites := func(m Meta) func(old, next iam.Client) bool {
		return func(old, next iam.Client) bool {
			return iam.ClientFields.Loses(&old, &next, iam.CutsAccess) || restrictsClient(m, old, next)
		}
	}
	onlyNarrows := func(m Meta) func(old, next iam.Client) bool {
		return func(old, next iam.Client) bool { return onlyNarrowsClient(m, old, next) }
	}
	withholdsLoss := func(m Meta) func(old, next iam.Client) bool {
		return func(old, next iam.Client) bool {
			return iam.ClientFields.Compare(new(narrowClient(m, old, next)), &next).Lost()
		}
	}

	const overlooked = "Audiences InsecureRedirects KeepSessions PasskeyOrigins Routes WildcardRedirects "
	for name, c := range map[string]struct {
		rule                    func(Meta) func(old, next iam.Client) bool
		onlyReleased, onlyTable string
	}{
		"sites": {
			tellsSites,
			// Links give no access, and a first key that changes no method of authentication takes none.
			"WebhookURL WebsiteURL CertName Keys KeysURI",
			overlooked + "AdmittedGroups AdmittedRoles AllowedGroups AllowedRoles BackchannelURI CertThumbprints Hold " +
				"LimitRoles LogoutURIs Protocol RADIUS SAML ServiceRoles SiteLock TokenRoles Type WebOrigins Workload",
		},
		"only narrows": {
			onlyNarrows,
			// Default grants depend on the URIs. Only random rows have the same ID for a role and a group.
			"RedirectURIs AdmittedGroups AdmittedRoles",
			// The released rule could not rank these, and disabled the client.
			overlooked + "AccessLifetime Active Asks BoundTokens CertBound Grants Hold LimitRoles Passwords PreviousUntil " +
				"Pushed RefreshLifetime Scopes ServiceRoles SiteLock SudoGroup ThirdParty TokenRoles Trusted Type WithoutPKCE",
		},
		"withholds a loss": {
			withholdsLoss,
			overlooked + "ManageDigest Passwords PreviousHash Workload",
			// The released rule copied these with their gains. withholdClientRules lets no such change get that far.
			"AllowedGroups AllowedIPs AllowedRoles BackchannelURI Claims Grants Protocol RADIUS RedirectURIs SAML",
		},
	} {
		released, table := disagreements(c.rule(was), c.rule(is))
		released = iam.Without(released, strings.Fields(c.onlyReleased))
		table = iam.Without(table, strings.Fields(c.onlyTable))
		if len(released)+len(table) > 0 {
			t.Errorf("%s: only the released rule holds for %q, and only the table for %q", name, released, table)
		}
	}
}

// A refused row that only narrows a client is applied by Narrow, and leaves the client enabled.
func TestNarrowAppliesAllThatOnlyNarrows(t *testing.T) {
	notInRefusedRows := []string{"AccessLifetime", "RefreshLifetime", "SiteLock"}
	changesOfClients(func(field string, old, next iam.Client) {
		if !iam.ClientFields.Compare(&old, &next).OnlyNarrows() || slices.Contains(notInRefusedRows, field) {
			return
		}

		narrowed := iam.ClientFields.Narrow(old, next)
		if left := iam.ClientFields.Compare(&narrowed, &next); left.Lost() && len(next.GrantTypes()) > 0 {
			t.Fatalf("%s: a loss of %s is not applied", field, left[0].Go)
		}
	})
}

func TestSitesHearOfEveryLossOfAClient(t *testing.T) {
	m := peopled(t)
	m.do(feedSource())
	m.do(&PutSite{Site: siteRow(0, "ship")})

	for _, c := range []struct {
		change func(*iam.Client)
		told   bool
	}{
		{func(c *iam.Client) { c.WebsiteURL, c.InsecureRedirects = "https://app.example", true }, false},
		{func(c *iam.Client) { c.InsecureRedirects = false }, true},
		{func(c *iam.Client) { c.KeysURI = "https://app.example/keys" }, true}, // it replaces the secret
	} {
		client := changedRow(m.client(), c.change)
		m.do(&UpdateClient{Client: client})
		m.view(func(r *store.Reader) {
			if told := r.Withdrawal(client.ID).Index == m.index; told != c.told {
				t.Errorf("told: %t, after %+v", told, client)
			}
		})
	}
}

func TestSitesHearOfAChangedLimit(t *testing.T) {
	m := peopled(t)
	m.do(feedSource())
	m.do(&PutSite{Site: siteRow(0, "ship")})

	api := program(2, "trades")
	api.Protocol, api.Audiences = iam.ProtocolAPI, []string{"https://trades.example"}
	api.Claims = []iam.Claim{{Name: "limit", From: "attributes.limit"}}
	m.do(&CreateClient{Client: api})

	for _, attribute := range []string{"desk", "limit"} {
		u := m.userOf(person(2, "bob").ID)
		u.Attributes = map[string]string{attribute: "5"}
		m.do(&UpdateUser{User: u})
		m.view(func(r *store.Reader) {
			if told := r.Withdrawal(u.ID).Index == m.index; told != (attribute == "limit") {
				t.Errorf("told: %t, after a change of %s", told, attribute)
			}
		})
	}
}

func TestEndingAWorkloadRevokesItsTokens(t *testing.T) {
	m := peopled(t)
	m.do(&UpdateClient{Client: changedRow(m.client(), func(c *iam.Client) {
		c.Workload = &iam.Workload{Issuer: "https://platform.example", Subject: "job"}
	})})

	old := m.client()
	ended := iam.UndoneChange{Kind: iam.UndoneSecret, Slot: iam.SlotClientKeys, Subject: old.ID}
	m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{ended}})
	if c := m.client(); c.Workload != nil || c.Generation == old.Generation {
		t.Errorf("got %+v", c)
	}
}

func TestSourceDoesNotEnableAClientThatARestoreSuspends(t *testing.T) {
	type source func(*testing.T) (m *machine, say func(active bool))

	importing := func(t *testing.T) (*machine, func(bool)) {
		s, row := importInto(peopled(t)), tool(7, "wiki", "h")
		row.Client.ID = wiki
		return s.machine, func(active bool) {
			row.Client.Active = active
			s.bring(ImportBatch{Clients: []ImportedClient{row}})
		}
	}
	feeding := func(t *testing.T) (*machine, func(bool)) {
		m := joinedSite(t)
		return m, func(active bool) {
			m.takeFeed(fedClient(wiki, "wiki", func(c *iam.FedClient) { c.Client.Active = active }))
		}
	}

	for name, open := range map[string]source{"import": importing, "feed": feeding} {
		for _, c := range []struct{ before, later, confirm, want bool }{
			{before: false, later: true, want: true},
			{before: false, later: true, confirm: true},
			{before: true, later: false},
		} {
			m, say := open(t)
			isActive := func() bool { return stored(m, (*store.Reader).Client, wiki).Active }
			say(c.before)

			held := iam.UndoneChange{Kind: iam.UndoneDisabling, SubjectType: iam.SubjectClient, Subject: wiki}
			m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{held}})
			if say(c.later); isActive() {
				t.Errorf("%s, %+v: enabled while its hold is listed", name, c)
			}
			if m.settleUndone(c.confirm, 1); isActive() != c.want {
				t.Errorf("%s, %+v: enabled afterward: %t", name, c, isActive())
			}
		}
	}
}
