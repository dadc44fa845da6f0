//go:build clusters

package fsm

import (
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testdisk"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// roomForUnflushed is a disk size, in MiB, that holds all that the store accepts in memory while it can't write. On a
// smaller disk, the speed of the machine would decide whether the changes fit.
const roomForUnflushed = 64

// TestFullDisk: the state machine stands still while there is no room, says so, and goes on where it was.
func TestFullDisk(t *testing.T) {
	disk := testdisk.New(t, roomForUnflushed)
	m := newMachine(t, filepath.Join(disk.Dir, "data"))
	m.do(&RevokeToken{Jti: "first"})
	free := disk.Fill()
	done := make(chan struct{})
	var over atomic.Bool
	go func() {
		defer close(done)
		for !over.Load() {
			m.do(&RevokeToken{Jti: iam.NewID().String()})
		}
	}()

	testwait.Until(t, "the disk is full", m.fsm.Stuck)

	at := m.fsm.Applied()
	over.Store(true)
	free()
	<-done
	m.do(&RevokeToken{Jti: "last"})

	testwait.Until(t, "the file follows", func() bool { return !m.fsm.Stuck() })

	if m.fatal != nil || m.fsm.Applied() <= at {
		t.Errorf("it did not go on: at %d of %d, %v", m.fsm.Applied(), at, m.fatal)
	}

	m.reopen()
	m.check()
}

// TestStopOnAFullDisk: a state machine that stands still can be stopped, and has applied nothing then. Its file
// stands at an earlier index, and the log leads on from there to the same state.
func TestStopOnAFullDisk(t *testing.T) {
	disk := testdisk.New(t, roomForUnflushed)
	m := newMachine(t, filepath.Join(disk.Dir, "data"))
	free := disk.Fill()
	var log []*raft.Log
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for responses := []any{nil}; responses != nil; {
			log = append(log, m.entry(Origin{}, &RevokeToken{Jti: iam.NewID().String()}))
			responses = m.deliver(log[len(log)-1])
		}
	}()

	testwait.Until(t, "the disk is full", m.fsm.Stuck)

	m.fsm.Stop()
	<-ended
	last := uint64(len(log) - 1)
	if got := m.meta().Index; got != last || m.fsm.Applied() != last {
		t.Errorf("the state is at %d, and was told of at %d, want %d", got, m.fsm.Applied(), last)
	}

	hash, _ := m.fsm.StateHash(last)
	m.close()
	free()
	m.open()

	if got := m.fsm.Applied(); got >= last {
		t.Errorf("the file stands at %d, as if there had been room for %d", got, last)
	}

	m.check()
	m.deliver(log[:last]...)

	if got, ok := m.fsm.StateHash(last); !ok || got != hash {
		t.Error("the log leads to another state after the restart")
	}
}
