//go:build clusters

package sites_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// lena, otto and the pilot bob are in the directory. noor and the pilot pia have accounts of the center's own.
var everybodyAtSea = []string{"bob", "lena", "noor", "otto", "pia"}

func TestAYearAtSea(t *testing.T) {
	t.Parallel()
	v := startVoyage(t, release.Last(), "bob", "lena", "otto")
	v.sailAYear(v.signOn())
}

// sailAYear follows a fleet that one file defines: ship7 has a link, ship8 gets files, and ship9 runs an earlier release.
func (v *voyage) sailAYear(master *softkey.Key) {
	t := v.t
	v.sailTo(30)
	v.callAtPort(shipOf(v.byFile), v.old)
	v.expectCrews("bob lena pia", "bob noor pia", "bob otto pia")

	v.sailTo(60)
	v.pilotLeavesTheCompany()
	v.sailTo(90)
	v.muster("Crew 7", []string{"otto"}, "lena")
	v.muster("Crew 8", []string{"lena"})
	v.muster("Crew 9", nil, "otto")
	v.callAtPort(shipOf(v.byFile), v.old)
	v.expectCrews("otto pia", "lena noor pia", "pia")

	v.sailTo(120)
	v.callAtPort(shipOf(v.byFile), v.old)
	v.shipMissesItsFeeds(master)

	v.sailTo(360)
	v.callAtPort(shipOf(v.byFile), v.old)
	v.shipIsRestored()
	v.centerIsRestored()
	v.shipIsStolen()
	v.sailTo(406) // when the stolen ship's feed has expired
	v.expectCrews("otto", "", "")
	for _, p := range []*place{v.place, v.linked, v.byFile} {
		must(0, p.node().Running().Store().Check())(t)
	}
}

// expectCrews takes the names of all who can sign in on ship7, ship8 and ship9.
func (v *voyage) expectCrews(crews ...string) {
	v.t.Helper()
	for i, s := range v.ships() {
		v.expectAboard(s, strings.Fields(crews[i])...)
	}
}

// signOn fills the crews, and returns the passkey of mira, who administers ship8.
func (v *voyage) signOn() *softkey.Key {
	t := v.t
	for _, name := range []string{"noor", "pia", "mira"} {
		v.CreateUser(name)
	}
	signInAshore := func() {
		for _, name := range []string{"bob", "lena", "otto"} {
			must(v.signIn(name))(t)
		}
	}
	signInAshore() // creates their accounts
	v.muster("Pilots", []string{"bob", "pia"})
	v.muster("Crew 7", []string{"lena"})
	v.muster("Crew 8", []string{"noor", "mira"})
	v.muster("Crew 9", []string{"otto"})
	v.muster("Officers", []string{"mira"})
	signInAshore() // keeps their passwords for the ships
	key := &softkey.Key{Origin: centerURL, Verified: true}
	must(0, addPasskey(v.place, must(v.signIn("mira"))(t), key))(t)
	key.Origin = v.byFile.node().Config().Settings.URL

	v.connect(v.linked, new(wire))
	v.callAtPort(shipOf(v.byFile), v.old)
	v.expectCrews("bob lena pia", "bob noor pia", "bob otto pia")
	for _, s := range v.ships() {
		if got := must(s.operator().ClientByID(t.Context(), "wiki"))(t).RedirectURIs; !slices.Equal(got, []string{"https://wiki." + s.name + ".auth.example.com/callback"}) {
			t.Errorf("the wiki on %s has the addresses %q", s.name, got)
		}
	}
	return key
}

// pilotLeavesTheCompany deletes bob from the directory, and nobody tells Keystone.
func (v *voyage) pilotLeavesTheCompany() {
	v.directory.dismiss("bob")
	v.expectAboard(shipOf(v.linked), "lena", "pia")
	v.expectAboard(shipOf(v.byFile), "bob", "noor", "pia")
	v.callAtPort(shipOf(v.byFile), v.old)
	v.expectCrews("lena pia", "noor pia", "otto pia")
}

// shipMissesItsFeeds keeps ship8 at sea from day 120 to day 180. Its feed expires on day 165.
func (v *voyage) shipMissesItsFeeds(master *softkey.Key) {
	t, ctx, ship8 := v.t, v.t.Context(), v.byFile
	v.sailTo(160)
	ship8.open("/login").Shows("needs an update")
	v.setActive("noor", false)

	v.sailTo(166)
	v.expectCrews("otto pia", "", "pia")
	code := v.extensionCode(ship8, 10)
	if !slices.ContainsFunc(code.Revocations, func(r api.PendingRevocation) bool { return r.Name == "noor" && r.Change == "disabled" }) {
		t.Fatalf("the code comes with %+v", code.Revocations)
	}
	mira := ship8.node().Client().WithToken(ship8.consoleToken(ship8.usePasskey(master)))
	must(mira.BlockUser(ctx, "noor", "disabled at the center"))(t)
	must(mira.ExtendFeed(ctx, code.Code))(t)
	v.expectAboard(shipOf(ship8), "lena", "pia")

	v.sailTo(176)
	v.expectAboard(shipOf(ship8))
	must(ship8.node().Client().WithToken(ship8.consoleToken(ship8.usePasskey(master))).ExtendFeedInEmergency(ctx))(t)
	until := must(ship8.as("ship8-admin").ExtendFeedInEmergency(ctx))(t).ValidUntil
	v.expectAboard(shipOf(ship8), "lena", "pia")
	if promised := v.site(ship8).Deadline; promised.Before(*until) {
		t.Errorf("the center has promised %s, and the ship admits people until %s", promised, until)
	}

	v.sailTo(180)
	v.setActive("noor", true)
	v.callAtPort(shipOf(ship8), v.old)
	must(ship8.admin().UnblockUser(ctx, "noor"))(t)
	v.expectCrews("otto pia", "lena noor pia", "pia")
}

// shipIsRestored has ship8 lose a block with its disk, and get it back from the center.
func (v *voyage) shipIsRestored() {
	ship8 := v.byFile
	backup := ship8.backup()
	must(ship8.admin().BlockUser(v.t.Context(), "lena", "lost her phone"))(v.t)
	v.callAtPort(shipOf(ship8))
	ship8.restore(backup)
	v.callAtPort(shipOf(ship8), v.old)
	v.expectAboard(shipOf(ship8), "noor", "pia")
	must(ship8.admin().UnblockUser(v.t.Context(), "lena"))(v.t)
	v.callAtPort(shipOf(ship8))
	v.expectCrews("otto pia", "lena noor pia", "pia")
}

// centerIsRestored has the center forget that it disabled pia. No ship lets her back in.
func (v *voyage) centerIsRestored() {
	t, ctx := v.t, v.t.Context()
	backup := v.backup()
	v.setActive("pia", false)
	v.callAtPort(shipOf(v.byFile), v.old)
	v.expectCrews("otto", "lena noor", "")
	v.restore(backup)

	for _, s := range v.ships() {
		refused(t, second(v.admin().SiteFeed(ctx, s.name)), "keystone site resume")
		must(v.admin().ResumeSite(ctx, s.name))(t)
	}

	v.callAtPort(shipOf(v.byFile), v.old)
	testwait.Until(t, "the linked ship does not block her for a review", func() bool { return v.linked.user("pia").Blocked })
	v.expectCrews("otto", "lena noor", "")
}

// shipIsStolen retires ship8, which never hears of it and stops admitting people when its feed expires.
func (v *voyage) shipIsStolen() {
	t, ctx := v.t, v.t.Context()
	v.callAtPort(shipOf(v.byFile), v.old)
	loot := must(v.byFile.signIn("noor"))(t)
	must(v.admin().RetireSite(ctx, "ship8"))(t)
	refused(t, second(v.admin().SiteFeed(ctx, "ship8")), "retired")
	refused(t, second(v.admin().CreateExtensionCode(ctx, "ship8", api.ExtensionCodeRequest{})), "retired")
	var exposed []string
	for _, p := range must(v.admin().ResetExposed(ctx, "ship8", ""))(t).People {
		exposed = append(exposed, p.Username)
	}

	if slices.Sort(exposed); !slices.Equal(exposed, []string{"bob", "lena", "mira", "noor", "pia"}) {
		t.Errorf("the thief has the password hashes of %q", exposed)
	}
	if _, err := v.signIn("noor"); err == nil || v.active(loot.AccessToken) || v.linked.active(loot.AccessToken) {
		t.Error("a password or a token from the stolen ship still works")
	}
}
