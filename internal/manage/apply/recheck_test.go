//go:build clusters

package apply_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

func providerEntry(name, kind, host, recheck string) string {
	const rest = `"title": "T", "client_id": "id", "enabled": false`
	return fmt.Sprintf(`{"name": %q, "kind": %q, "issuer": "https://%s", %s%s}`, name, kind, host, rest, recheck)
}

func (s site) rechecks(name string) bool {
	s.t.Helper()
	p, err := s.caller.Provider(s.t.Context(), name)
	must(s.t, err)
	return p.Recheck
}

// The command line and the console send the field to the API only if somebody has chosen a value.
func TestNewProvidersRecheckAtEveryEntrance(t *testing.T) {
	t.Parallel()
	s := start(t)

	for entrance, create := range map[string]func(entry string){
		"apply": func(entry string) { s.apply("providers: [" + entry + "]") },
		"api": func(entry string) {
			var request api.ProviderRequest
			must(t, json.Unmarshal([]byte(entry), &request))
			_, err := s.caller.CreateProvider(t.Context(), request)
			must(t, err)
		},
	} {
		for i, c := range []struct {
			kind, host, recheck string
			want                bool
		}{
			{"oidc", "NAME.invalid", "", true},
			{"oidc", "NAME.invalid", `, "recheck": null`, true},
			{"oidc", "NAME.invalid", `, "recheck": false`, false},
			{"gitlab", "NAME.invalid", "", true},
			{"gitlab", "NAME.invalid", `, "recheck": false`, false},
			{"gitlab", "gitlab.com", "", false},
			{"github", "NAME.invalid", "", false},
		} {
			name := fmt.Sprint(entrance, i)
			host := strings.ReplaceAll(c.host, "NAME", name)
			create(providerEntry(name, c.kind, host, c.recheck))
			if got := s.rechecks(name); got != c.want {
				t.Errorf("%s, %+v: recheck is %t", entrance, c, got)
			}

			s.expect("providers: ["+providerEntry(name, c.kind, host, "")+"]", plain, "")
			s.expect(s.dump(), plain, "")
			must(t, s.caller.DeleteProvider(t.Context(), name))
		}
	}
}

func TestOlderProviderDoesNotBeginToRecheck(t *testing.T) {
	t.Parallel()
	s := start(t)

	older := iam.Provider{
		ID:       iam.NewID(),
		Name:     "older",
		Title:    "T",
		Kind:     iam.ProviderOIDC,
		Issuer:   "https://older.invalid",
		ClientID: "id",
		Disabled: true,
	}
	_, err := s.Nodes[0].Running().Login().State.Propose(t.Context(), fsm.Origin{}, &fsm.PutProvider{Provider: older})
	must(t, err)

	file := func(recheck string) string {
		return "providers: [" + providerEntry("older", "oidc", "older.invalid", recheck) + "]"
	}
	s.expect(file(""), plain, "")
	s.expect(s.dump(), plain, "")
	if dump := s.dump(); s.rechecks("older") || !strings.Contains(dump, "recheck: false") {
		t.Errorf("the provider or its copy rechecks:\n%s", dump)
	}

	for _, want := range []bool{true, false} {
		s.expect(file(fmt.Sprint(`, "recheck": `, want)), plain, "update provider older recheck")
		if got := s.rechecks("older"); got != want {
			t.Errorf("recheck is %t, want %t", got, want)
		}
	}
}
