//go:build clusters

package sites_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// lapseTrial has mira in the group day, which is inside watch. The application log allows watch, night and the role pilot.
type lapseTrial struct {
	fleet
	ship *place
}

type lapseStep func(lapseTrial)

func (l lapseTrial) run(steps ...lapseStep) {
	for _, step := range steps {
		step(l)
	}
}

func joins(group string) lapseStep {
	return func(l lapseTrial) {
		must(l.admin().ChangeMembers(l.t.Context(), group, api.MembersRequest{Add: []string{"mira"}}))(l.t)
	}
}

func leaves(group string) lapseStep {
	return func(l lapseTrial) {
		must(l.admin().ChangeMembers(l.t.Context(), group, api.MembersRequest{Remove: []string{"mira"}}))(l.t)
	}
}

func dayGets(spec api.GroupSpec) lapseStep {
	return func(l lapseTrial) { must(l.admin().PatchGroup(l.t.Context(), "day", spec))(l.t) }
}

func dayInside(groups ...string) lapseStep { return dayGets(api.GroupSpec{Parents: list(groups...)}) }

func dayGives(roles ...string) lapseStep { return dayGets(api.GroupSpec{Roles: list(roles...)}) }

func logGets(options api.ClientOptions) lapseStep {
	return func(l lapseTrial) {
		must(l.admin().PatchClient(l.t.Context(), "log", api.PatchClientRequest{ClientOptions: options}))(l.t)
	}
}

func logAllows(groups ...string) lapseStep {
	return logGets(api.ClientOptions{AllowedGroups: list(groups...), AllowedRoles: list("pilot")})
}

func centerSets(name, value string) lapseStep {
	return func(l lapseTrial) {
		must(l.admin().ChangeSettings(l.t.Context(), map[string]*string{name: &value}))(l.t)
	}
}

func shipSelects(group string) lapseStep {
	return func(l lapseTrial) { l.change(l.ship, api.SiteSpec{Groups: list(group), DropPeople: true}) }
}

func shipGets(clients ...string) lapseStep {
	return func(l lapseTrial) { l.change(l.ship, api.SiteSpec{Clients: list(clients...)}) }
}

func feedArrives(l lapseTrial) { l.carry(l.ship) }

func (l lapseTrial) restoreAccess() {
	l.run(joins("day"), logAllows("watch", "night"), dayInside("watch"), dayGives(), leaves("night"), shipSelects("crew"), shipGets("log"), feedArrives)
}

// keysAfter tells whether a key at the center and one at the site work once the steps are undone.
func (l lapseTrial) keysAfter(steps ...lapseStep) (atCenter, atSite bool) {
	request := api.APIKeyRequest{Name: "script", Application: "log"}
	centerKey := must(l.admin().CreateAPIKey(l.t.Context(), keyOf("mira"), request))(l.t).Key
	siteKey := must(l.ship.admin().CreateAPIKey(l.t.Context(), keyOf("mira"), request))(l.t).Key
	if !l.active(centerKey) || !l.ship.active(siteKey) { // which also fills the caches
		l.t.Fatal("a new key does not work")
	}

	l.run(steps...)
	l.restoreAccess()
	atCenter = l.active(centerKey)
	atSite = l.ship.active(siteKey)
	l.setActive("mira", false) // which makes room for the next keys
	l.setActive("mira", true)
	l.carry(l.ship)
	return atCenter, atSite
}

func startLapseTrial(t *testing.T) lapseTrial {
	f := startFleet(t, "mira")
	for _, name := range []string{"day", "night", "watch", "nobody"} {
		must(f.admin().CreateGroup(t.Context(), api.GroupSpec{Name: api.To(name)}))(t)
	}

	must(f.admin().CreateRole(t.Context(), api.RoleRequest{Name: "pilot"}))(t)
	must(f.admin().CreateRole(t.Context(), api.RoleRequest{Name: "guarded", SecondFactor: new(true)}))(t)
	l := lapseTrial{f, f.startSite("ship7", 1)}
	l.restoreAccess()
	return l
}

func TestAccessTakenAndGivenBackBetweenFeeds(t *testing.T) {
	t.Parallel()
	l := startLapseTrial(t)
	needsFactor := func(on bool) lapseStep { return logGets(api.ClientOptions{SecondFactor: api.To(on)}) }
	bindsTokens := func(on bool) lapseStep {
		return func(l lapseTrial) {
			must(l.admin().PatchClient(t.Context(), "log", api.PatchClientRequest{BoundAccessTokens: api.To(on)}))(t)
		}
	}

	type steps []lapseStep
	for _, c := range []struct {
		name  string
		steps steps
		works bool
	}{
		{"left the group", steps{leaves("day")}, false},
		{"moved without a gap", steps{joins("night"), leaves("day")}, true},
		{"the group left its parent", steps{dayInside()}, false},
		{"a role stood in", steps{dayGives("pilot"), dayInside()}, true},
		{"the group lost the role", steps{dayGives("pilot"), dayInside(), dayGives()}, false},
		{"the group was not allowed", steps{logAllows("night")}, false},
		{"another group was not allowed", steps{logAllows("watch")}, true},
		{"moved too late", steps{logAllows("night"), joins("night")}, false},
		{"the client required a factor", steps{needsFactor(true), needsFactor(false)}, false},
		{"the client required DPoP", steps{bindsTokens(true), bindsTokens(false)}, false},
		{"a role required a factor", steps{dayGives("guarded")}, false},
		{"keys were turned off", steps{centerSets("KEYSTONE_PERSONAL_API_KEYS", "false"), centerSets("KEYSTONE_PERSONAL_API_KEYS", "true")}, false},
		{"all of that was earlier", steps{joins("night"), logAllows("watch"), feedArrives}, true},
	} {
		if atCenter, atSite := l.keysAfter(c.steps...); atCenter != c.works || atSite != c.works {
			t.Errorf("%s: the key works at the center: %t; at the site: %t", c.name, atCenter, atSite)
		}
		if c.works {
			continue
		}

		for absence, before := range map[string]steps{
			"the person was dormant": {shipSelects("nobody"), feedArrives},
			"the client was dormant": {shipGets(), feedArrives},
		} {
			if _, atSite := l.keysAfter(slices.Concat(before, c.steps, steps{feedArrives})...); atSite {
				t.Errorf("%s, while %s: the key works", c.name, absence)
			}
		}
	}

	if _, atSite := l.keysAfter(shipGets(), dayInside()); atSite {
		t.Error("a loss was forgotten, because the client was briefly not selected")
	}
	if _, atSite := l.keysAfter(shipGets(), feedArrives, logAllows("watch")); !atSite {
		t.Error("another group's loss has ended a key for a dormant client")
	}
	if _, atSite := l.keysAfter(shipSelects("nobody"), feedArrives); !atSite {
		t.Error("earlier lapses have ended a dormant key")
	}

	must(l.ship.admin().ChangeMembers(t.Context(), "night", api.MembersRequest{
		Add:   []string{"mira"},
		Until: new(time.Now().Add(day)),
	}))(t)

	if _, atSite := l.keysAfter(leaves("day")); !atSite {
		t.Error("the key has ended, although the site had given the person another group")
	}
}

func TestKeysAtASiteEndLikeThoseAtTheCenter(t *testing.T) {
	t.Parallel()
	l := startLapseTrial(t)
	all := []lapseStep{
		joins("day"), leaves("day"), joins("night"), leaves("night"), dayInside(), dayInside("watch"), dayInside("night"),
		dayGives(), dayGives("pilot"), logAllows("watch"), logAllows("night"), logAllows("day"), logAllows("watch", "night"), feedArrives,
	}
	for seed := range uint64(25) {
		random := rand.New(rand.NewPCG(seed, 0))
		var steps []lapseStep
		chosen := ""
		for range 4 {
			i := random.IntN(len(all))
			steps = append(steps, all[i])
			chosen += fmt.Sprint(" ", i)
		}

		if atCenter, atSite := l.keysAfter(steps...); atCenter != atSite {
			t.Errorf("after the steps%s, the key works at the center: %t; at the site: %t", chosen, atCenter, atSite)
		}
	}
}
