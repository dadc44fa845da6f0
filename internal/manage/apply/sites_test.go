//go:build clusters

package apply_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestSiteAndCenter(t *testing.T) {
	t.Parallel()
	const shared = `
scopes: [{name: "read:cargo"}]
roles: [{name: crew, scopes: ["read:cargo"]}]
groups: [{name: Deck}]
clients: [{client_id: wiki, name: Wiki, scopes: ["read:cargo"]}]
`
	ctx, center, ship := t.Context(), start(t), start(t)
	center.apply(shared + "settings: {KEYSTONE_PUBLIC_URL: 'https://auth.example', PASSWORD_MIN_LENGTH: 10}")
	ship.apply("settings: {KEYSTONE_PUBLIC_URL: 'https://ship.auth.example'}")
	ship.CreateUser("captain", "admin")
	request, err := ship.caller.RequestEnrollment(ctx)
	must(t, err)
	_, err = center.caller.AddSite(ctx, api.SiteSpec{
		Name:    api.To("ship"),
		Request: request.Request,
		Roles:   api.To([]string{"crew"}),
		Groups:  api.To([]string{"Deck"}),
		Clients: api.To([]string{"wiki"}),
	})
	must(t, err)
	feed, err := center.caller.SiteFeed(ctx, "ship")
	must(t, err)
	_, err = ship.caller.ImportFeed(ctx, api.FeedRequest{
		Content:     feed.Content,
		Fingerprint: feed.Fingerprint,
		Offline:     true,
	})
	must(t, err)

	center.refused("groups: []", prune, "file:1: groups could not be pruned. The problem is with the group \"Deck\": The site \"ship\" uses this")
	center.refused("roles: []", prune, "file:1: roles could not be pruned. The problem is with the role \"crew\": The site \"ship\" uses this")
	center.expect(center.dump(), prune, "")

	ship.expect("groups: [{name: Galley, parents: [Deck]}]\nlooks: [{client_id: wiki, color: '#284ea7'}]", plain, "create group Galley; create look wiki")
	dump := ship.dump()
	for _, fed := range []string{"cargo", "crew", "name: Deck", "name: Wiki", "PASSWORD_M", "PASSKEY_DOMAIN"} {
		if strings.Contains(dump, fed) {
			t.Errorf("the dump has %s:\n%s", fed, dump)
		}
	}
	ship.unchanged(func() {
		ship.expect(dump, prune, "")
		done := ship.expect(strings.ReplaceAll(shared, "Wiki", "Other")+"settings: {password_min_length: 4, KEYSTONE_PASSKEY_DOMAIN: null}", plain, "")
		if notes := strings.Join(done.Notes, "\n"); len(done.Notes) != 5 || strings.Count(notes, "main cluster") != 5 {
			t.Errorf("the notes are\n%s", notes)
		}
	})
	const secret = "clients: [{client_id: wiki, client_secret: {env: CLIENT}}]"
	if done := ship.expect(secret, plain, "update client wiki client_secret"); len(done.Notes) > 0 {
		t.Errorf("the notes are %q", done.Notes)
	}
	ship.expect(secret, prune, "")
	_, err = ship.token("wiki", "CLIENT")
	must(t, err)
}
