//go:build system

package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// mixedFleet is a center and a site of different releases, between which files are carried.
type mixedFleet struct {
	center, ship *node
	file         string
}

func startMixedFleet(t *testing.T, center, ship string) mixedFleet {
	f := mixedFleet{newNode(t, center).start(), newNode(t, ship).start(), filepath.Join(t.TempDir(), "carried")}
	f.ship.createUser("captain")
	f.ship.call(operator, "PUT "+admin+"/users/captain/roles", `{"roles":["admin"]}`)
	f.center.createUser("sailor")
	f.center.call(operator, "POST "+admin+"/groups", `{"name":"Crew"}`)
	f.center.call(operator, "PATCH "+admin+"/groups/Crew/members", `{"add":["sailor"]}`)
	return f
}

func (f mixedFleet) enroll(fields string) {
	request := f.ship.call(operator, "POST "+admin+"/center/request", "")["request"]
	f.center.call(operator, "POST "+admin+"/sites", fmt.Sprintf(`{"name":"ship","request":%q,%s}`, request, fields))
	feed := f.center.call(operator, "POST "+admin+"/sites/ship/feed", "")
	f.ship.call(operator, "POST "+admin+"/center/feed", fmt.Sprintf(`{"content":%q,"fingerprint":%q,"offline":true}`, feed["content"], feed["fingerprint"]))
}

// exchange carries a feed to the site and a report back, and returns the site as its center shows it then.
func (f mixedFleet) exchange() api.Site {
	f.center.run("site", "feed", "ship", "-o", f.file+".feed")
	f.ship.run("site", "import", f.file+".feed")
	f.ship.run("site", "report", "-o", f.file+".report")
	return decode[api.Site](f.center.T, f.center.run("site", "import", f.file+".report", "--json"))
}

func (n *node) awaitProfiles() {
	testwait.Until(n.T, "command version 5 is active", func() bool {
		status, _ := n.send(operator, "POST "+admin+"/site-profiles", `{"name":"probe"}`)
		return status/100 == 2
	})
}

func TestFleetWithRelease030(t *testing.T) {
	t.Parallel()
	old, today := release.Named("0.3.0").Program(t), release.Build(t, release.Root(t))
	t.Run("as the site", func(t *testing.T) { testOlderSite(t, old, today) })
	t.Run("as the center", func(t *testing.T) {
		f := startMixedFleet(t, old, today)
		f.ship.awaitProfiles()
		f.enroll(`"groups":["Crew"]`)
		f.ship.login("sailor")
		f.center.call(operator, "POST "+admin+"/users/sailor/lock-down", "")

		if shown := f.exchange(); shown.PendingRevocations != 0 || shown.AuditGaps+shown.AuditForks != 0 || shown.LastContact == nil {
			t.Errorf("the center shows %+v", shown)
		}

		f.ship.refuse("POST /api/v1/auth/token", credentials("sailor"))
	})
}

func testOlderSite(t *testing.T, old, today string) {
	f := startMixedFleet(t, today, old)
	f.center.awaitProfiles()
	f.center.call(operator, "POST "+admin+"/clients", `{"client_id":"wiki","name":"Wiki","redirect_uris":["https://wiki.{site.domain}/callback"]}`)
	f.center.call(operator, "POST "+admin+"/clients", `{"client_id":"charts","name":"Charts","keycloak_tokens":true}`)
	f.center.call(operator, "POST "+admin+"/site-profiles", `{"name":"ships","groups":["Crew"],"clients":["wiki","charts"],"settings":{"MAX_LOGIN_ATTEMPTS":"3"}}`)
	f.enroll(`"profile":"ships","variables":{"domain":"ship.example"}`)
	fed := func(id string) api.Client { return decode[api.Client](t, f.ship.run("client", "show", id, "--json")) }
	f.ship.login("sailor")
	if wiki := fed("wiki"); !wiki.IsActive || !slices.Equal(wiki.RedirectURIs, []string{"https://wiki.ship.example/callback"}) || fed("charts").IsActive {
		t.Errorf("the older site has %q, and must have disabled charts", wiki.RedirectURIs)
	}
	shown := f.exchange()
	if shown.Format != 1 || !slices.Contains(shown.Attention, api.AttentionOlderRelease) || !strings.Contains(fmt.Sprint(shown.Warnings), `"charts" is disabled at the site`) {
		t.Errorf("the center shows format %d, %q and %q", shown.Format, shown.Attention, shown.Warnings)
	}

	f.ship.stop()
	f.ship.program = today
	f.ship.start().process.Await("the upgraded site announces its format", func() bool { return f.exchange().Format == 3 })
	if shown = f.exchange(); len(shown.Warnings) > 0 || !fed("charts").IsActive {
		t.Errorf("after the upgrade the center warns %q, and charts must be enabled", shown.Warnings)
	}
	if status, answer := f.ship.send(operator, "PATCH "+admin+"/settings", `{"settings":{"MAX_LOGIN_ATTEMPTS":"4"}}`); !strings.Contains(string(answer), "can only make it stricter") {
		t.Errorf("loosening the profile's setting answers %d %s", status, answer)
	}
}
