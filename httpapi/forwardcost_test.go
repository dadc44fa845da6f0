package httpapi_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TestForwardAuthenticationSharesRows: a second request decodes no client, role or group. Each gets a description so long that one copy
// of it would show among the allocations.
func TestForwardAuthenticationSharesRows(t *testing.T) {
	const long = 4 << 20
	s := newStack(struct{ testing.TB }{t}) // not beside other tests
	s.operate(post("/admin/groups", `{"name":"Team"}`))
	cookie := siteCookie(s.behindProxy(), wikiPage).String()
	for header, value := range map[string]string{"Cookie": cookie, "Authorization": "Bearer " + s.user.AccessToken} {
		_, err := s.store.Update(func(tx *store.Tx) error {
			description := strings.Repeat("x", long)
			client, _ := tx.ClientByClientID("wiki")
			role, _ := tx.RoleByName("staff")
			group, _ := tx.GroupByName("Team")
			client.Description, role.Description, group.Description = description, description, description
			tx.PutClient(client)
			tx.PutRole(role)
			tx.PutGroup(group)
			user, _ := tx.UserByUsername("alice")
			user.Groups = append(user.Groups[:0], group.ID)
			tx.PutUser(user)
			return nil
		})

		must(t, err)
		must(t, s.store.Flush()) // which begins a new state
		decodedRows := func() uint64 {
			s.server.View.Commit([]store.Change{{Row: iam.Sweep{}}}) // outdates the cached cookies and claims

			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)

			if status := s.askAsScript(wikiPage, header, value); status != 200 {
				t.Fatalf("%s: status %d", header, status)
			}

			runtime.ReadMemStats(&after)
			return (after.TotalAlloc - before.TotalAlloc) / long
		}
		if first, second := decodedRows(), decodedRows(); first < 2 || second != 0 {
			t.Errorf("%s: the first request decodes %d rows, and the second %d", header, first, second)
		}
	}
}
