package node

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/notify/outbox"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// notifyApplications has the leader tell applications that somebody has signed out.
func (n *Node) notifyApplications(memory *view.View) {
	n.outbox = &outbox.Outbox{
		Store:      n.store,
		View:       memory,
		Proposer:   n.proposals,
		Web:        n.web,
		Now:        n.cluster.Now,
		Log:        n.config.Logger,
		Every:      outbox.Every,
		KeepKeyFor: n.tokens.KeepKeyFor,
	}

	n.cluster.Lead(n.outbox.Run)
}

// sendStreams has the leader deliver events to the configured streams.
func (n *Node) sendStreams(s *streams.Service) {
	const problemsPath = "/delivery-problems"
	cluster.Offer(n.cluster, problemsPath, s.OwnProblems)
	s.AllProblems = func(ctx context.Context) []streams.Problem {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()

		all, _ := askAllNodes(ctx, n, problemsPath, struct{}{}, s.OwnProblems)
		return all
	}

	n.cluster.Lead(s.Run)
}

// textMessages returns the sender that passes text messages to the operator's webhook, or nil if there is no webhook.
func (s *Services) textMessages() *mail.SMS {
	if s.config.SMS.URL == "" {
		return nil
	}

	return &mail.SMS{
		URL:        s.config.SMS.URL,
		Secret:     s.config.SMS.Secret,
		Deliveries: &s.texts,
		Web:        s.web,
		Now:        s.log.Now,
		Log:        s.config.Logger,
	}
}
