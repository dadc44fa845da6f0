package node

import (
	"context"
	"errors"
	"sync"
	"time"
)

// A node stops within two seconds, even if a client or another server hangs. Only the last batch of a continuous backup
// can take two more, and a provider that is slow to replace refresh tokens up to TokenGrace.
const (
	requestGrace = time.Second            // for the requests under way
	stepGrace    = 400 * time.Millisecond // for background work, all of which ends at the same time
)

// TokenGrace is how long a stopping node waits for a provider's new refresh tokens, during Config.Drain.
const TokenGrace = 7 * time.Second

// awaitStep waits for background work that was told to end, and may be stuck on a server or a network drive.
func awaitStep(done <-chan struct{}) {
	select {
	case <-done:
	case <-time.After(stepGrace):
	}
}

// Close stops the node in stages. First the node reports that it is not ready and transfers the leadership, while it
// keeps serving. It then stops accepting requests, and finishes those in progress. After that it stops its part of the
// cluster, closes the state, and finally unlocks the data folder.
func (n *Node) Close(ctx context.Context) error {
	var errs []error
	if n.server != nil {
		n.leave(ctx)
		errs = append(errs, n.drain(ctx))
	}

	var ending sync.WaitGroup
	for _, end := range []func(){
		n.endWatch, n.endMachine, n.endSelfCheck, n.endSecretChange, n.endWithdrawals, n.signed.end,
		n.endUses, n.endBackup, n.endCert, n.endApply, n.protocols.endAuthority,
	} {
		if end != nil {
			ending.Go(end)
		}
	}

	ending.Wait()
	n.closeListeners()

	if n.audit != nil {
		n.flushAudit(ctx)
	}
	if n.continuous != nil && n.damage.Load() == nil {
		n.continuous.SendLastBatch(ctx)
	}

	n.stopWorkers()
	if n.cluster != nil {
		errs = append(errs, n.cluster.Close(ctx))
	}
	return errors.Join(append(errs, n.release())...)
}

// Close stops the services that StartServices has started. Their API must have finished its requests.
func (s *Services) Close(ctx context.Context) error {
	s.flushAudit(ctx)
	s.stopWorkers()
	return s.release()
}

// stopWorkers ends the parts of the services that may still use the log.
func (s *Services) stopWorkers() {
	if s.mailer != nil {
		s.mailer.Close()
	}
	if s.hasher != nil {
		s.hasher.Close()
	}
	if s.quorum != nil {
		s.quorum.Close()
	}
}

// release closes the parts that the log uses, and unlocks the data folder.
func (s *Services) release() error {
	if s.windows != nil {
		s.windows.Close()
	}

	var errs []error
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	if s.folder != nil {
		errs = append(errs, s.folder.close())
	}
	return errors.Join(errs...)
}

// leave reports that the node is not ready, transfers the leadership, and waits for Config.Drain. Without the transfer,
// writes through this node, or through a node that forwards to it, would wait for an election.
func (n *Node) leave(ctx context.Context) {
	n.server.Leave()
	drained := time.After(n.config.Drain)
	n.awaitRefreshTokens(ctx)
	n.cluster.StepDown(ctx)

	// A damaged node can't answer requests meanwhile, and waiting would delay its repair.
	if n.config.Drain > 0 && n.damage.Load() == nil {
		select {
		case <-drained:
		case <-ctx.Done():
		}
	}
}

// drain waits for the requests in progress, and cancels them after requestGrace. That timeout is not an error, because
// a client or server that hangs is not this node's fault.
func (n *Node) drain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestGrace)
	defer cancel()

	n.events.Close() // streams have no end of their own
	n.center.Close()
	err := n.drainListeners(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		n.config.Logger.Warn("some connections were still busy when the node stopped")
		return nil
	}
	return err
}

// flushAudit writes the pending sign-ins and refusals to the audit log, while this node can still reach the others. It
// has a short timeout, because no node is left to record them if the whole cluster is being stopped.
func (s *Services) flushAudit(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	if err := s.login.Close(ctx); err != nil {
		s.config.Logger.Warn("cannot record the last LDAP and RADIUS sign-ins in the audit log", "error", err)
	}
	if err := s.audit.Close(ctx); err != nil {
		s.config.Logger.Warn("cannot record the last refused requests in the audit log", "error", err,
			"detail", "This node is stopping and cannot write its pending audit entries, so the audit log may lack some requests that the node recently refused.")
	}
}
