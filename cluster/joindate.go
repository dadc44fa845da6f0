package cluster

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

const (
	// joinDateTolerance is by how much the audit entry of a join may be dated too early.
	joinDateTolerance = 10 * time.Second
	joinDateTimeout   = time.Second
)

// dateJoin advances the time of an idle cluster's state. A change of the membership carries no time, so its audit entry gets that of
// the last command.
func (n *Node) dateJoin(ctx context.Context) {
	tick := new(fsm.RecordAlerts)
	state := n.config.FSM
	if state.Needs() < fsm.Needs(tick) || n.Now().Sub(state.Time()) < joinDateTolerance {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, joinDateTimeout)
	defer cancel()
	_, _ = n.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, tick) // a cluster that can't write may need the new node most
}
