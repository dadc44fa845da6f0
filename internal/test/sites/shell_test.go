//go:build clusters

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestRestrictedShellGoesOnlyIfNamed(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "ada")
	s := f.startSite("ship", 1)
	for _, name := range []string{"loginShell", "directoryLoginShell"} {
		for _, step := range []struct {
			sent map[string]string
			want string
		}{
			{map[string]string{name: "/sbin/nologin"}, "/sbin/nologin"},
			{map[string]string{"room": "12"}, "/sbin/nologin"},
			{map[string]string{}, "/sbin/nologin"},
			{map[string]string{name: ""}, ""},
		} {
			must(f.admin().UpdateUser(t.Context(), "ada", api.UpdateUserRequest{ProfileChange: api.ProfileChange{Attributes: &step.sent}}))(t)
			f.carry(s)
			if got, has := s.user("ada").Attributes[name]; got != step.want || has != (got != "") {
				t.Errorf("after %v, the site has %s = %q, want %q", step.sent, name, got, step.want)
			}
		}
	}
}
