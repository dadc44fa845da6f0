//go:build clusters

package sites_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

func TestLastFeedEmptiesTheSiteAndItsFiles(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mirabelle", "noortje"), t.Context()
	s := f.startSite("ship7", 3)
	s.equip("noortje")
	s.WaitReady()
	fed := [][]byte{[]byte("mirabelle"), []byte("noortje")}
	for _, p := range []*place{f.place, s} {
		view(t, p, func(r *store.Reader) {
			u, _ := r.UserByUsername("noortje")
			fed = append(fed, []byte(u.PasswordHash))
		})
	}

	for _, name := range []string{"before-recovery-20200102T030405Z", "damaged-20200102T030405.000Z"} {
		folder := filepath.Join(s.Nodes[0].Dir, name)
		if err := errors.Join(os.Mkdir(folder, 0o700), os.WriteFile(filepath.Join(folder, "state.db"), fed[0], 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	f.setCrew("noortje", false)
	f.carry(s)
	refused(t, second(f.admin().LastSiteFeed(ctx, "ship7")), "You must retire the site before")
	must(f.admin().RetireSite(ctx, "ship7"))(t)
	must(s.take(must(f.admin().LastSiteFeed(ctx, "ship7"))(t).Content))(t)

	for _, n := range s.Nodes {
		testwait.Until(t, "a node does not ask for its restart", func() bool { return len(n.Running().Emptied()) > 0 })
	}

	s.restartAt(0)
	must(s.signIn("ship7-admin"))(t)
	s.CreateUser("caretaker")

	if status := s.status(); status.State != api.FeedRetired {
		t.Errorf("the site is %+v", status)
	}

	for _, n := range s.Nodes {
		if len(n.Running().Emptied()) > 0 {
			t.Error("a node asks for another restart")
		}
	}

	for _, n := range s.Nodes {
		n.Stop()
		disk := everythingIn(t, n.Dir)
		for _, text := range fed {
			if bytes.Contains(disk, text) || !bytes.Contains(disk, []byte("ship7-admin")) {
				t.Errorf("the disk still has %q, or has lost the local accounts", text)
			}
		}
	}

	s.restartAt(0)
}
