//go:build system

package tokens_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

func BenchmarkBesideLastRelease(b *testing.B) {
	people := *crowd / 5
	against := "release " + release.Last().Version
	c := startCompany(testbench.Start(b, 3))
	old := startCompany(testbench.StartProgram(b, release.Last().Program(b), 3))
	ours, _ := c.refreshers(b, c.Fill(people, c.shop.ClientID))
	theirs, _ := old.refreshers(b, old.Fill(people, old.shop.ClientID))
	ours.Send(b, connections)
	theirs.Send(b, connections)

	signIns, oldSignIns := c.passwordUsers(b, people), old.passwordUsers(b, people)
	c.CompareCrowds(b, testbench.AtLeast(0.9, "crowd-login-release", "Password sign-ins, one after the other", against), signIns, oldSignIns)

	b.Run("crowd-write-pages", func(b *testing.B) {
		const writes = 30
		time.Sleep(6 * time.Second) // the earlier writes reach the state files
		pages, oldPages := c.CountWrittenPages(b), old.CountWrittenPages(b)
		second := time.Tick(time.Second)
		for i := range writes {
			for _, side := range []*company{c, old} {
				change := api.UpdateUserRequest{ProfileChange: api.ProfileChange{LastName: new(fmt.Sprint("Name ", i))}}
				_, err := side.Nodes[0].Operator.UpdateUser(b.Context(), fill.Username(1+i*people/writes), change)
				testbench.Check(b, err)
			}
			<-second
		}
		row := limits.Row{
			Name:   "crowd-write-pages",
			What:   "Pages of 4 KiB that a node writes for each change, at one change per second",
			Target: 14,
		}
		detail := fmt.Sprintf("%s: %.0f", against, oldPages()/writes)
		testbench.Record(b, row, []float64{pages() / writes}, detail)
	})

	what := testbench.Sprintf("Token refreshes of %d people", people)
	c.CompareReleases(b, testbench.AtLeast(0.9, "crowd-refresh-release", what, against), old.Cluster, ours, theirs)
}

func (c *company) passwordUsers(b *testing.B, people int) *testbench.Crowd {
	node := c.connect(b, 0)
	return testbench.NewCrowd(people, []testbench.Sender{func(person int) error {
		_, err := node.Login(b.Context(), api.TokenRequest{Username: fill.Username(person + 1), Password: fill.Password})
		return err
	}})
}
