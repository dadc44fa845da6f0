//go:build system

package services_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// merchant has an organization, a role, a group, an API and a robot with a key. They all have its name.
type merchant struct {
	*tradingFloor
	name       string
	production api.APIKey
}

func (f *tradingFloor) openMerchant(name string) *merchant {
	m := &merchant{tradingFloor: f, name: name}
	f.must(f.operator.CreateRole(f.Context(), api.RoleRequest{Name: name}))
	f.must(f.operator.CreateGroup(f.Context(), api.GroupSpec{Name: api.To(name + "-group")}))
	f.must(f.operator.CreateOrganization(f.Context(), api.OrganizationSpec{Name: api.To(name)}))
	m.createAPI()
	m.createRobot()

	var err error
	request := api.APIKeyRequest{Name: "Production", Application: name}
	m.production, err = f.operator.CreateAPIKey(f.Context(), client.KeyOwner{User: name}, request)
	f.must(nil, err)
	return m
}

func (m *merchant) createAPI() {
	m.must(m.create(fmt.Sprintf(`{"client_id":%q,"protocol":"api","audiences":["https://%[1]s.example"],
		"admit":[%[1]q],"cache_lease":true}`, m.name)))
}

func (m *merchant) createRobot() {
	request := api.CreateUserRequest{Username: m.name, IsRobot: true, Organization: m.name, Roles: []string{m.name}}
	m.must(m.operator.CreateUser(m.Context(), request))
}

// robotEvent changes something for a merchant. In its JSON, NAME stands for the merchant's name.
type robotEvent func(*merchant)

func changeRobot(change string) robotEvent {
	return func(m *merchant) {
		m.must(m.operator.UpdateUser(m.Context(), m.name, decoded[api.UpdateUserRequest](m.tradingFloor, m.fill(change))))
	}
}

func changeAPI(change string) robotEvent {
	return func(m *merchant) { m.patch(m.name, m.fill(change)) }
}

func changeOrganization(change string) robotEvent {
	return func(m *merchant) {
		spec := decoded[api.OrganizationSpec](m.tradingFloor, m.fill(change))
		m.must(m.operator.PatchOrganization(m.Context(), m.name, spec))
	}
}

func changeSetting(name, value string) robotEvent {
	return func(m *merchant) { m.must(m.operator.ChangeSettings(m.Context(), map[string]*string{name: &value})) }
}

func inTurn(events ...robotEvent) robotEvent {
	return func(m *merchant) {
		for _, event := range events {
			event(m)
		}
	}
}

func (m *merchant) fill(text string) string { return strings.ReplaceAll(text, "NAME", m.name) }

type keyFate string

const keyStays, keyPauses, keyEnds keyFate = "stays", "pauses", "ends"

var (
	enableRobot = changeRobot(`{"is_active":true}`)
	enableAPI   = changeAPI(`{"is_active":true}`)
	giveRole    = changeRobot(`{"roles":["NAME"]}`)
	takeRole    = changeRobot(`{"roles":[]}`)
)

// robotEvents has the events that end a person's key. Each before makes the key depend on what the event takes away.
var robotEvents = []struct {
	name                string
	fate                keyFate
	before, event, undo robotEvent
}{
	{"signed out", keyStays, nil, func(m *merchant) {
		_, err := m.operator.SignOutUser(m.Context(), m.name)
		if err == nil || !strings.Contains(err.Error(), "keystone api-key revoke") {
			m.Errorf("signing a robot out: %v", err)
		}
	}, inTurn()},
	{"gets a password", keyStays, nil, func(m *merchant) {
		if _, err := m.operator.SetPassword(m.Context(), m.name, testcluster.Password); err == nil {
			m.Error("a robot got a password")
		}
	}, inTurn()},
	{
		"no personal keys", keyStays, nil,
		changeSetting("KEYSTONE_PERSONAL_API_KEYS", "false"), changeSetting("KEYSTONE_PERSONAL_API_KEYS", "true"),
	},
	{
		"everybody needs a factor", keyStays, nil,
		changeSetting("KEYSTONE_SECOND_FACTOR", "required"), changeSetting("KEYSTONE_SECOND_FACTOR", "optional"),
	},
	{"the role needs a factor", keyStays, nil, func(m *merchant) {
		m.must(m.operator.PatchRole(m.Context(), m.name, decoded[api.PatchRoleRequest](m.tradingFloor, `{"second_factor":true}`)))
	}, inTurn()},
	{"the API needs a factor", keyStays, nil, changeAPI(`{"second_factor":true}`), changeAPI(`{"second_factor":false}`)},

	{"disabled", keyPauses, nil, changeRobot(`{"is_active":false}`), enableRobot},
	{"expired", keyPauses, nil, changeRobot(`{"expires_at":"2020-01-01T00:00:00Z"}`), changeRobot(`{"expires_at":null}`)},
	{
		"locked", keyPauses, nil,
		func(m *merchant) { m.must(m.operator.LockUser(m.Context(), m.name)) },
		func(m *merchant) { m.must(m.operator.UnlockUser(m.Context(), m.name)) },
	},
	{"loses its role", keyPauses, nil, takeRole, giveRole},
	{
		"leaves its group", keyPauses,
		inTurn(changeAPI(`{"admit":["NAME","NAME-group"]}`), changeRobot(`{"groups":["NAME-group"],"roles":[]}`)),
		changeRobot(`{"groups":[]}`), changeRobot(`{"groups":["NAME-group"]}`),
	},
	{
		"the organization loses its role", keyPauses, inTurn(changeOrganization(`{"roles":["NAME"]}`), takeRole),
		changeOrganization(`{"roles":[]}`), changeOrganization(`{"roles":["NAME"]}`),
	},
	{
		"the organization is disabled", keyPauses, nil,
		changeOrganization(`{"disabled":true}`), changeOrganization(`{"disabled":false}`),
	},
	{"a slip in admit", keyPauses, nil, changeAPI(`{"admit":[]}`), changeAPI(`{"admit":["NAME"]}`)},
	{"the API is disabled", keyPauses, nil, changeAPI(`{"is_active":false}`), enableAPI},

	{"revoked", keyEnds, nil, func(m *merchant) {
		m.must(m.operator.RevokeAPIKey(m.Context(), client.KeyOwner{User: m.name}, m.production.ID))
	}, inTurn()},
	{"moved", keyEnds, nil, changeRobot(`{"organization":""}`), changeRobot(`{"organization":"NAME"}`)},
	{"locked down", keyEnds, nil, func(m *merchant) { m.must(m.operator.LockDownUser(m.Context(), m.name)) }, enableRobot},
	{
		"off-boarded", keyEnds, nil,
		func(m *merchant) { m.must(m.operator.OffboardUser(m.Context(), m.name)) }, inTurn(enableRobot, giveRole),
	},
	{
		"deleted", keyEnds, nil,
		func(m *merchant) { m.must(nil, m.operator.DeleteUser(m.Context(), m.name)) }, (*merchant).createRobot,
	},
	{
		"the API is deleted", keyEnds, nil,
		func(m *merchant) { m.must(nil, m.operator.DeleteClient(m.Context(), m.name)) }, (*merchant).createAPI,
	},
	{
		"the API is locked down", keyEnds, nil,
		func(m *merchant) { m.must(m.operator.LockDownClient(m.Context(), m.name)) }, enableAPI,
	},
	{"revoke-all", keyEnds, nil, func(m *merchant) { m.must(m.operator.RevokeAll(m.Context(), "a drill")) }, inTurn()},
}

func TestWhatEndsAndWhatPausesARobotsKey(t *testing.T) {
	testcluster.InParallel(t)
	cluster := testcluster.StartWith(t, 3, testcluster.WithSteadyLeader)

	for i, c := range robotEvents {
		t.Run(c.name, func(t *testing.T) {
			f := &tradingFloor{T: t, cluster: cluster, operator: cluster.Leader().Operator(), secret: secret.NewClientSecret()}
			m := f.openMerchant(fmt.Sprint("merchant", i))
			if c.before != nil {
				c.before(m)
			}

			other := cluster.Followers()[0]
			sdk := m.cacheAt(other)

			c.event(m)
			m.wantKey("after the event", other, sdk, c.fate == keyStays)

			c.undo(m)
			if c.fate == keyPauses { // only a revocation waits for all nodes
				testwait.Until(t, "the key works again", func() bool { return m.passesGateway(other) })
			}
			cluster.WaitAgreed()
			m.wantKey("after its undoing", other, sdk, c.fate != keyEnds)
		})
	}
}

// cacheAt returns an introspector that has the key's answer under a lease from a node.
func (m *merchant) cacheAt(n *testcluster.Node) *client.Introspector {
	m.cluster.WaitAgreed()
	sdk, err := client.NewIntrospector(client.IntrospectorConfig{
		URLs:         []string{"http://" + n.Config().HTTP},
		ClientID:     m.name,
		ClientSecret: m.secret,
		Audience:     "https://" + m.name + ".example",
		CacheLease:   true,
	})
	m.must(nil, err)
	m.Cleanup(sdk.Close)

	testwait.Until(m.T, "the SDK has cached the answer", func() bool {
		said, _ := sdk.Introspect(m.Context(), m.production.Key)
		return said.Active && said.IsRobot && sdk.CacheStats().Hits > 0
	})
	m.wantKey("at first", n, sdk, true)
	return sdk
}

func (m *merchant) passesGateway(n *testcluster.Node) bool {
	response, _ := m.send(n, http.MethodGet, "/api/v1/auth/verify?application="+m.name, "", func(r *http.Request) {
		r.Header.Set("Authorization", "Bearer "+m.production.Key)
	})

	passes := response.StatusCode == http.StatusOK
	if mark := response.Header.Get("X-Auth-Robot"); passes && mark != "true" {
		m.Errorf("X-Auth-Robot is %q", mark)
	}
	return passes
}

// wantKey asks the SDK first, and the gateway twice: the second request takes the short path.
func (m *merchant) wantKey(when string, n *testcluster.Node, sdk *client.Introspector, works bool) {
	m.Helper()
	said, err := sdk.Introspect(m.Context(), m.production.Key) // an API that is disabled gets an error
	if said.Active != works {
		m.Errorf("%s, the SDK accepts the key: %t (%v)", when, said.Active, err)
	}
	for range 2 { // the second answer comes from the cache
		if m.passesGateway(n) != works {
			m.Errorf("%s, the gateway does not say %t", when, works)
		}
	}
}

func TestPreviewsCountTheKeysOfRobotsAndServices(t *testing.T) {
	f := openTradingFloor(t)
	m := f.openMerchant("acme")
	f.key(client.KeyOwner{User: "acme"}, "acme")
	f.key(client.KeyOwner{Client: "job"}, "")
	f.key(client.KeyOwner{Client: "job"}, "")

	for _, c := range []struct {
		request               string
		robots, paused, ended int
	}{
		{`{"kind":"client","name":"acme","change":{"admit":[]}}`, 1, 2, 0},
		{`{"kind":"client","name":"acme","change":{"second_factor":true}}`, 0, 0, 0},
		{`{"kind":"organization","name":"acme","change":{"disabled":true}}`, 1, 2, 0},
		{`{"kind":"user","name":"acme","change":{"roles":[]}}`, 1, 2, 0},
		{`{"kind":"user","name":"acme","action":"lock_down"}`, 1, 0, 2},
		{`{"kind":"client","name":"acme","delete":true}`, 1, 0, 2},
		{`{"kind":"client","name":"job","change":{"grant_types":["password"]}}`, 0, 0, 2},
	} {
		got, err := m.operator.PreviewAccess(t.Context(), decoded[api.AccessPreviewRequest](f, c.request))
		f.must(nil, err)

		isRight := got.Robots == c.robots && got.PausedRobotKeys == c.paused && got.APIKeys == c.ended
		if stops := loss.ReasonToStop(got) != ""; !isRight || stops != (c.ended > 0) {
			t.Errorf("%s: stops a script: %t, and has %+v", c.request, stops, got)
		}
	}
}
