//go:build clusters

package cluster_test

import (
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// rotator is a cluster with one session. Raft itself would tell its followers of a commit only after an hour.
type rotator struct {
	leader, follower, other *node
	session                 iam.ID
	token                   byte // the number of the current refresh token
}

func digestOfToken(number byte) []byte {
	sum := sha256.Sum256([]byte{number})
	return sum[:]
}

func startRotator(t *testing.T) *rotator {
	timings := fast()
	timings.Commit = time.Hour
	leader, followers := leaderOf(t, threeWith(t, timings))
	r := &rotator{leader: leader, follower: followers[0], other: followers[1], session: iam.NewID()}

	user := iam.User{ID: iam.NewID(), Username: "ada", PasswordHash: "hash", Active: true}
	roles := []iam.Role{{ID: iam.NewID(), Name: iam.RoleAdmin}, {ID: iam.NewID(), Name: iam.RoleUser}}
	r.follower.propose(fsm.Origin{}, &fsm.Initialize{Settings: settings.Defaults().Initial(), Roles: roles})
	r.follower.propose(fsm.Origin{}, &fsm.CreateUser{User: user})
	r.follower.propose(fsm.Origin{}, &fsm.StartSession{VerifiedHash: user.PasswordHash, Session: iam.Session{
		ID:        r.session,
		UserID:    user.ID,
		Family:    digestOfToken(0),
		Refresh:   digestOfToken(0),
		TokenID:   "first",
		ExpiresAt: iam.Now().Add(time.Hour),
	}})

	testwait.Until(t, "the followers have leases", func() bool { return r.follower.HasLease() && r.other.HasLease() })
	return r
}

func (r *rotator) present(token byte) *fsm.RotateSession {
	return &fsm.RotateSession{
		ID:        r.session,
		Family:    digestOfToken(0),
		Presented: digestOfToken(token),
		Next:      digestOfToken(token + 1),
		TokenID:   iam.NewID().String(),
		ExpiresAt: iam.Now().Add(time.Hour),
	}
}

func (r *rotator) next() *fsm.RotateSession {
	r.token++
	return r.present(r.token - 1)
}

// unannouncedRotation rotates until the follower's lease is not being renewed at the same moment, which would announce the entry.
func (r *rotator) unannouncedRotation(t *testing.T) (index uint64) {
	t.Helper()
	for range 5 {
		index = r.follower.propose(fsm.Origin{}, r.next()).Index
		time.Sleep(10 * time.Millisecond) // virtual time, in which a notice would arrive
		if r.follower.Applied() < index {
			return index
		}
	}

	t.Fatal("the follower has learned of each rotation at once")
	return 0
}

// TestWhoeverWaitsForARotationIsTold: the next renewal of a lease would tell them too, but that is up to 200 ms away.
func TestWhoeverWaitsForARotationIsTold(t *testing.T) {
	for name, await := range map[string]func(context.Context, *rotator) error{
		"a read that catches up": func(ctx context.Context, r *rotator) error { return r.follower.ReadIndex(ctx) },
		"a repeated refresh": func(ctx context.Context, r *rotator) error {
			_, err := r.follower.Propose(ctx, fsm.Origin{}, r.present(r.token-1))
			return err
		},
		"a replay": func(ctx context.Context, r *rotator) error {
			_, err := r.follower.Propose(ctx, fsm.Origin{}, r.present(r.token+7))
			return err
		},
		"a revocation that was made already": func(ctx context.Context, r *rotator) error {
			_, err := r.leader.AwaitRevocation(ctx)
			return err
		},
		"a follower of the last release": func(ctx context.Context, r *rotator) error {
			entry, err := fsm.Encode(fsm.Origin{RequestID: iam.NewID()}, iam.Now(), r.next())
			if err == nil {
				err = r.leader.Receive(ctx, entry)
			}
			return err
		},
	} {
		runVirtual(t, name, func(t *testing.T) {
			r := startRotator(t)
			r.unannouncedRotation(t)

			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
			defer cancel()

			if err := await(ctx, r); err != nil {
				t.Fatal(err)
			}
			if err := r.follower.WaitApplied(ctx, r.leader.Applied()); err != nil {
				t.Errorf("the follower was not told: %v", err)
			}
		})
	}
}

// A lease counts only once its holder has applied all that the leader had, including rotations.
func TestRotationsDoNotPauseLeases(t *testing.T) {
	runVirtual(t, "three seconds", func(t *testing.T) {
		r := startRotator(t)
		for range 40 {
			r.leader.propose(fsm.Origin{}, r.next())
			for range 75 {
				time.Sleep(time.Millisecond)
				if !r.follower.HasLease() || !r.other.HasLease() {
					t.Fatalf("a follower has no lease after rotation %d", r.token)
				}
			}
		}
	})
}
