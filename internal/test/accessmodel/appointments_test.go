//go:build clusters

package accessmodel

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestExpiredAppointments: nothing that an administrator for one hour has arranged gives anybody administrative rights afterwards.
func TestExpiredAppointments(t *testing.T) {
	s := startEmptySite(t, nil)
	succeed(t)(s.operator.CreateUser(t.Context(), api.CreateUserRequest{
		Username: "root",
		Password: testcluster.Password,
		Roles:    []string{"admin"},
	}))

	s.letProviderFillGroup()
	upstream := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(upstream.Close)
	seen := outcomes{}
	checkSequences(t, 20, func(rt *rapid.T) {
		a := &administration{site: s, rt: rt, ctx: t.Context(), upstream: upstream.Listener.Addr().String()}
		a.reset()
		a.populate()
		a.appointForAnHour()
		before := a.look()
		rt.Repeat(map[string]func(*rapid.T){"change": func(*rapid.T) {
			name := pick(rt, "change", sortedKeys(changes)...)
			a.takenOver = ""
			_, err := changes[name](a)
			seen.count("a change by a temporary administrator", err == nil)

			if isRefusal(err) {
				return
			}

			a.must(nil, err)
			if slices.ContainsFunc(before.holders[a.takenOver].rights, administers) {
				rt.Fatalf("%s: they can go on acting as %s", name, a.takenOver)
			}

			after := a.look()
			if all := lastingGains(before, after); len(all) > 0 {
				rt.Fatalf("%s:\n%s", name, strings.Join(all, "\n"))
			}

			before = after
		}})
	})

	seen.requireBoth(t)
}

func (a *administration) appointForAnHour() {
	a.must(a.operator.PatchRole(a.ctx, "limited", api.PatchRoleRequest{Scopes: api.To(allAdminScopes)}))
	ends := map[string]*time.Time{"limited": new(time.Now().Add(time.Hour))}
	a.must(a.operator.UpdateUser(a.ctx, "limited", api.UpdateUserRequest{RoleEnds: &ends}))
	tokens, err := a.public.Login(a.ctx, api.TokenRequest{Username: "limited", Password: testcluster.Password})
	a.must(nil, err)
	a.as = a.public.WithToken(tokens.AccessToken)
}

// lastingGains lists the administrative access that a change gives. None of the changes has an end time. A new role has no holders.
func lastingGains(before, after configuration) (all []string) {
	for name, is := range after.holders {
		was, existed := before.holders[name]
		if is.disabled || (!existed && strings.HasPrefix(name, "role ")) {
			continue
		}

		for _, right := range is.rights {
			had := !was.disabled && was.rights.holds(right)
			if !had && administers(right) {
				all = append(all, fmt.Sprintf("%s gains %s", name, right))
			}
		}
	}

	for fact := range after.gainingNeed {
		opens := strings.Contains(fact, " administrators' tokens by ") || strings.HasPrefix(fact, "trusted provider ")
		if opens && before.gainingNeed[fact] == nil {
			all = append(all, fact)
		}
	}

	slices.Sort(all)
	return all
}
