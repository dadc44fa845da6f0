//go:build clusters

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

func TestKeysAtASiteOutlastARestoreOfTheCenter(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	f := startFleet(t, "mira", "noor")
	testldap.NewApp(t, f.admin(), "nas", api.ClientOptions{AllowedGroups: list("crew")})
	s := f.startSite("ship7", 1, testcluster.WithProtocols)
	f.change(s, api.SiteSpec{Clients: list("log", "nas")})
	f.carry(s)
	nas := testldap.App{Name: "nas"}
	keys := map[string]string{}
	passwords := map[string]string{}
	for _, name := range []string{"mira", "noor"} {
		keys[name] = must(s.admin().CreateAPIKey(ctx, keyOf(name), api.APIKeyRequest{Name: "script"}))(t).Key
		passwords[name] = nas.DevicePassword(t, s.admin(), name)
	}
	expect := func(name string, want bool) {
		t.Helper()
		binds := testldap.Of(s.node()).Dial(t).Bind(nas.Person(name), passwords[name]) == nil
		if active := s.active(keys[name]); active != want || binds != want {
			t.Errorf("%s: the API key works: %t; the device password works: %t", name, active, binds)
		}
	}
	resumeKeys := func() { must(s.admin().ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{All: true}))(t) }
	expect("mira", true)

	f.restore(f.backup())
	f.setActive("noor", false)
	f.setActive("noor", true)
	must(f.admin().ResumeSite(ctx, "ship7"))(t)
	f.carry(s)
	expect("mira", false)
	resumeKeys()
	f.carry(s)
	expect("mira", true)
	expect("noor", false)

	must(f.admin().RevokeAll(ctx, "a leak"))(t)
	f.restore(f.backup())
	must(f.admin().ResumeSite(ctx, "ship7"))(t)
	f.carry(s)
	resumeKeys()
	expect("mira", false)
}

func TestDormantKeysOutlastARestoreOfTheCenter(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	l := startLapseTrial(t)
	var backup string
	backUp := func(l lapseTrial) { backup = l.backup() }
	restore := func(l lapseTrial) {
		l.restore(backup)
		must(l.admin().ResumeSite(ctx, "ship7"))(t)
	}

	revokeAll := func(l lapseTrial) { must(l.admin().RevokeAll(ctx, "a leak"))(t) }
	noPerson, noClient := shipSelects("nobody"), shipGets()
	type steps []lapseStep
	for _, c := range []struct {
		name      string
		steps     steps
		resumable bool
	}{
		{"the person is away", steps{noPerson, feedArrives, backUp, restore, feedArrives}, true},
		{"the client is away", steps{noClient, feedArrives, backUp, restore, feedArrives}, true},
		{"both are away", steps{noPerson, noClient, feedArrives, backUp, restore, feedArrives}, true},
		{"all was revoked", steps{noPerson, noClient, feedArrives, revokeAll, feedArrives, backUp, restore, feedArrives}, false},
		{"access was taken since", steps{noPerson, feedArrives, backUp, restore, dayInside(), feedArrives}, false},
		{"the restore brings both back", steps{backUp, noPerson, noClient, feedArrives, restore}, true},
	} {
		key := must(l.ship.admin().CreateAPIKey(ctx, keyOf("mira"), api.APIKeyRequest{
			Name:        c.name,
			Application: "log",
		}))(t).Key

		l.run(c.steps...)
		l.restoreAccess()

		if l.ship.user("mira").Blocked {
			must(l.ship.admin().UnblockUser(ctx, "mira"))(t)
		}
		if l.ship.active(key) {
			t.Errorf("%s: the key works before it is resumed", c.name)
		}

		must(l.ship.admin().ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{All: true}))(t)
		if works := l.ship.active(key); works != c.resumable {
			t.Errorf("%s: the key works after it was resumed: %t", c.name, works)
		}
	}
}
