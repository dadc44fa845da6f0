//go:build clusters

package admin

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

func TestAddingARoleAgainReplacesOnlyAPastEnd(t *testing.T) {
	for state, end := range map[string]time.Time{"ended": time.Now(), "active": time.Now().Add(time.Hour)} {
		terms := api.MembershipTerms{State: state, Until: &end}
		u := api.User{Roles: []string{"editor"}, Memberships: []api.Membership{{Role: "editor", MembershipTerms: terms}}}
		if replaces := replacesEndOfRole(u, "editor", nil, false); replaces != (state == "ended") {
			t.Errorf("%s: replaces = %t", state, replaces)
		}
	}
}
