package crash_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// TestUpgradeSkipsARelease follows "Skip a release" in docs/run/upgrade.md.
func TestUpgradeSkipsARelease(t *testing.T) {
	releases := release.Since("0.6.0")
	for _, r := range releases[:len(releases)-1] {
		t.Run(r.Version, func(t *testing.T) { upgradeAllAtOnce(t, r.Program(t)) })
	}
}

func upgradeAllAtOnce(t *testing.T, old string) {
	next := made(t, shipped)
	all := startProcesses(t, old)
	first := all[0]
	tokens := map[string]api.TokenResponse{}
	for _, name := range []string{"stayer", "leaver"} {
		first.hire(name)
		issued, err := first.client().Login(t.Context(), api.TokenRequest{Username: name, Password: upgradePassword})
		if err != nil {
			t.Fatal(err)
		}
		tokens[name] = issued
	}
	first.shell(old, "keystone user disable leaver --data "+first.folder)
	saved := t.TempDir() + "/before.ksb"
	first.shell(old, "keystone backup create "+saved+" --plain --data "+first.folder)

	for _, p := range all {
		p.stop()
	}
	for _, p := range all {
		p.start(next)
	}
	for _, p := range all {
		p.ready()
	}

	awaitAgreement(t, first, fsm.Version())
	first.shell(next, "keystone backup verify "+saved)
	for name, issued := range tokens {
		_, signInErr := all[1].client().Login(t.Context(), api.TokenRequest{Username: name, Password: upgradePassword})
		_, refreshErr := all[2].client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: issued.RefreshToken})
		if admitted := name == "stayer"; (signInErr == nil) != admitted || (refreshErr == nil) != admitted {
			t.Errorf("%s: sign-in %v, refresh %v", name, signInErr, refreshErr)
		}
	}
}
