//go:build system

package ldap_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// TestBindVerifiesFewPages takes the median, because the node's background jobs read pages too.
func TestBindVerifiesFewPages(t *testing.T) {
	const people, mostChecksums = 500, 10
	c := testcluster.StartWith(t, 1, testcluster.WithProtocols)
	n := c.Nodes[0]
	if _, err := n.Operator().CreateGroup(t.Context(), api.GroupSpec{Name: api.To("Staff")}); err != nil {
		t.Fatal(err)
	}

	app := testldap.NewApp(t, n.Operator(), "nas", api.ClientOptions{AllowedGroups: api.To([]string{"Staff"})})
	n.Stop()
	passwords, err := fill.SomeMembers(t.Context(), n.Dir, people, people, "Staff", app.Name)
	if err != nil {
		t.Fatal(err)
	}

	n.Start()
	c.WaitReady()
	countChecksums := func() uint64 {
		stats, err := n.Running().Store().Stats()
		if err != nil {
			t.Fatal(err)
		}
		return stats.Checksums
	}

	conn := testldap.Of(n).Dial(t)
	var counts []uint64
	for i, password := range passwords {
		before := countChecksums()
		if err := conn.Bind(app.Person(fill.Username(i+1)), password); err != nil {
			t.Fatal(err)
		}
		counts = append(counts, countChecksums()-before)
	}

	slices.Sort(counts)
	t.Logf("checksums of a bind: %d to %d, median %d", counts[0], counts[people-1], counts[people/2])

	if median := counts[people/2]; median == 0 || median > mostChecksums {
		t.Errorf("a bind computes %d page checksums, want 1 to %d", median, mostChecksums)
	}
}
