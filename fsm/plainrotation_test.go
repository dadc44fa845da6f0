package fsm

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestOnlyPlainRotationsNameAnEarlierEntry(t *testing.T) {
	m := peopled(t)
	sum := func(n byte) []byte { d := sha256.Sum256([]byte{n}); return d[:] }
	start := login(m, bob, 1)
	start.Session.Refresh = sum(0)
	m.do(start)

	present := func(token byte) *RotateSession {
		return &RotateSession{
			ID:        start.Session.ID,
			Family:    start.Session.Family,
			Presented: sum(token),
			Next:      sum(token + 1),
			TokenID:   iam.NewID().String(),
			ExpiresAt: m.now.Add(time.Hour),
		}
	}

	steps := []struct {
		what  string
		cmd   Command
		after uint64 // how many entries earlier; 0: not set
	}{
		{"a rotation", present(0), 1},
		{"the next rotation", present(1), 2},
		{"another command", &PutScope{Scope: iam.Scope{ID: iam.NewID(), Name: "read:logs"}}, 0},
		{"a rotation after that", present(2), 1},
		{"a repeated refresh", present(2), 0},
		{"a rotation after that", present(3), 1},
		{"a replay", present(0), 0},
		{"a refused rotation", present(4), 0},
	}

	var batch []*raft.Log
	for _, step := range steps {
		batch = append(batch, m.entry(Origin{RequestID: iam.NewID()}, step.cmd))
	}

	for i, answer := range m.deliver(batch...) {
		step, want := steps[i], uint64(0)
		if step.after != 0 {
			want = batch[i].Index - step.after
		}

		if got := answer.(Response).Result.After; got != want {
			t.Errorf("%s at %d comes after %d, want %d", step.what, batch[i].Index, got, want)
		}
		if _, want := step.cmd.(*RotateSession); IsRotation(batch[i].Data) != want {
			t.Errorf("%s: IsRotation is not %v", step.what, want)
		}
	}
}
