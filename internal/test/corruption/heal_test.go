//go:build system

package corruption

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (m *member) wantMetrics(lines ...string) {
	m.t.Helper()
	response, err := http.Get("http://" + m.config.HTTP + "/metrics")
	must(m.t, err)
	defer response.Body.Close()

	page, _ := io.ReadAll(response.Body)
	for _, line := range lines {
		if !bytes.Contains(page, []byte("\n"+line+"\n")) {
			m.t.Errorf("the metrics of %s lack %q", m.config.Name, line)
		}
	}
}

// wantNoLeader watches the members for several election timeouts.
func wantNoLeader(t *testing.T, members ...*member) {
	t.Helper()
	for end := time.Now().Add(2500 * time.Millisecond); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		for _, m := range members {
			if leader := m.running.Load().Cluster().Leader(); leader != "" {
				t.Fatalf("%s follows %s", m.config.Name, leader)
			}
		}
	}
}

func TestScrubFindsWhatNobodyReads(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(c *node.Config) { c.ScrubEvery = 200 * time.Millisecond })
	leader, other, _ := s.byRole()
	must(t, flipText(leader.file(logFile), "user0003@example"))
	testwait.Poll(t, "the node did not heal", func() error {
		found, err := other.AuditEvents(t.Context(), client.AuditQuery{
			Type:   "cluster.node_healed",
			Target: leader.config.Name,
		})
		if err == nil && len(found.Events) != 1 {
			err = errors.New("no audit entry")
		}
		return err
	})

	s.waitHealthy()
	leader.wantMetrics("keystone_damaged_copies 1", "keystone_healing 0")
	status, err := leader.Cluster(t.Context())
	must(t, err)
	var copies []string
	for _, n := range status.Nodes {
		copies = append(copies, n.DamagedCopies...)
	}

	if len(copies) != 1 {
		t.Fatalf("the status names %q", copies)
	}
	if kept, err := os.ReadFile(leader.file(filepath.Join(copies[0], logFile))); !bytes.Contains(kept, []byte("user0003@exampld")) {
		t.Errorf("the damaged log was not kept: %v", err)
	}
}

// Two nodes acknowledge a change. One of them forgets it, and must not help the third one to lead without it.
func TestAcknowledgedChangeSurvives(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	keeper, forgetful, behind := s.byRole()
	behind.stop()
	s.disable(keeper, 1)
	forgetful.stop()
	keeper.stop()
	must(t, flipText(forgetful.file(logFile), "LastVoteTerm", "CurrentTerm"))
	forgetful.start()
	behind.start()
	wantNoLeader(t, forgetful, behind)
	forgetful.wantMetrics("keystone_healing 1")
	forgetful.stop() // healing goes on after a restart
	forgetful.config.Initial = nil
	forgetful.start()
	keeper.start()
	s.waitHealthy()

	for _, m := range s.members {
		testwait.Poll(t, "no answer", func() error { return s.ask(m) })
	}
}

func TestDamagedNodesFormNoEmptyCluster(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	for _, m := range s.members {
		m.stop()
		must(t, flipText(m.file(logFile), "user0003"))
	}

	for _, m := range s.members {
		m.start()
	}

	wantNoLeader(t, s.members...)
}

func TestRecoveryFromTheLastIntactNode(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	for _, m := range s.members {
		m.stop()
	}

	for _, m := range s.members[:2] {
		must(t, flipText(m.file(logFile), "user0003"))
		m.start()
	}

	_, _, err := node.Recover(s.members[2].config)
	must(t, err)
	s.members[2].start()
	s.waitHealthy()
	testwait.Poll(t, "no answer", func() error { return s.ask(s.members[0]) })
}

// With both files gone, only a backup is left.
func TestLoneNodeStops(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(*node.Config) {})
	m := s.members[0]
	m.stop()
	must(t, errors.Join(flipText(m.file(stateFile), "user0003"), os.Remove(m.file(logFile))))

	c := m.config
	c.Backup.Folder = t.TempDir()
	latest := filepath.Join(c.Backup.Folder, "keystone-20260102T000000Z-9.ksb")
	must(t, errors.Join(os.WriteFile(latest, nil, 0o600), os.WriteFile(strings.Replace(latest, "0102T", "0101T", 1), nil, 0o600)))
	_, err := node.Start(t.Context(), c)
	if err == nil || !strings.Contains(err.Error(), m.file(stateFile)+" is damaged") || !strings.Contains(err.Error(), "keystone restore "+latest) ||
		strings.Contains(err.Error(), "cluster recover") {
		t.Fatalf("Start says %v", err)
	}
	if _, _, err := node.Recover(m.config); !node.IsDamage(err) {
		t.Fatalf("Recover says %v", err)
	}
}

// TestDamageIsNoVerdictOnTokens: the request that finds the damage must not call a good token bad.
func TestDamageIsNoVerdictOnTokens(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	leader, victim, _ := s.byRole()
	ctx := t.Context()
	_, err := leader.CreateUser(ctx, api.CreateUserRequest{
		Username: "grace",
		Email:    "marker@example.org",
		Password: testcluster.Password,
	})

	must(t, err)
	tokens, err := leader.Login(ctx, api.TokenRequest{Username: "grace", Password: testcluster.Password})
	must(t, err)

	for name, ask := range map[string]func() (active bool, err error){
		"introspection": func() (bool, error) {
			answer, err := victim.Introspect(ctx, tokens.AccessToken)
			return answer.Active, err
		},
		"bearer": func() (bool, error) {
			_, err := victim.WithToken(tokens.AccessToken).Profile(ctx)
			return err == nil, err
		},
	} {
		s.waitHealthy()
		victim.stop()
		victim.start() // it remembers no token, and has its rows in the file
		s.waitHealthy()
		must(t, flipText(victim.file(stateFile), "marker@example"))

		if active, err := ask(); !active && (err == nil || client.CodeOf(err) == "invalid_token") {
			t.Errorf("%s calls the token bad: %v", name, err)
		}

		testwait.Poll(t, "the node did not heal", func() error { return victim.running.Load().Store().Scrub(ctx) })
	}
}
