package node

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

const (
	confirmLeaversPath = "/providers/confirm-leavers"
	redeemingPath      = "/providers/redeeming"
)

// watchOwners makes the leader watch the directories and providers, and lets the other nodes hurry it.
func (n *Node) watchOwners(people *login.Service, every time.Duration) {
	people.AskLeaderToConfirm = func(ctx context.Context, provider iam.ID) []string {
		ctx, cancel := context.WithTimeout(ctx, login.ConfirmationPatience+time.Second)
		defer cancel()

		results, _ := askAllNodes(ctx, n, confirmLeaversPath, provider, people.ConfirmIfLeader)
		return results
	}

	cluster.Offer(n.cluster, confirmLeaversPath, people.ConfirmIfLeader)
	cluster.Offer(n.cluster, redeemingPath, n.reportRedeeming)

	serving, stop := context.WithCancel(context.Background())
	n.endOwnerWatch = stop
	n.cluster.Lead(func(term context.Context) {
		ctx, cancel := context.WithCancel(serving)
		defer cancel()

		context.AfterFunc(term, cancel)
		people.WatchOwners(ctx, every)
	})
}

// reportRedeeming returns one row if this node waits for a provider's refresh tokens, and none otherwise.
func (n *Node) reportRedeeming(context.Context, struct{}) ([]bool, error) {
	if n.login.IsRedeeming() {
		return []bool{true}, nil
	}
	return nil, nil
}

// awaitRefreshTokens sends no further refresh token to a provider, and waits until the successors of those under way are
// stored. A follower waits too, because the leader needs it for that if the whole cluster is being stopped.
func (n *Node) awaitRefreshTokens(ctx context.Context) {
	if n.endOwnerWatch == nil {
		return
	}
	n.endOwnerWatch()

	mayHaveTokens := false
	_ = n.store.View(func(r *store.Reader) error { // if it can't be read, it can't take tokens either
		mayHaveTokens = r.HasProviderThat(store.MayOwnAccounts)
		return nil
	})

	ctx, cancel := context.WithTimeout(ctx, TokenGrace)
	defer cancel()

	for mayHaveTokens && ctx.Err() == nil && n.isAnyNodeRedeeming(ctx) {
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (n *Node) isAnyNodeRedeeming(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, stepGrace)
	defer cancel()

	busy, _ := askAllNodes(ctx, n, redeemingPath, struct{}{}, n.reportRedeeming)
	return len(busy) > 0 || n.login.IsRedeeming()
}
