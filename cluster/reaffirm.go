package cluster

import (
	"context"

	"github.com/hashicorp/raft"
)

// reaffirm waits until a majority of the voters confirms this leader's term. They had voted for no later leader when the read began, so
// no other node had acknowledged a change. It writes nothing to the log, because anybody can trigger it.
func (l *leases) reaffirm(ctx context.Context) error {
	term := l.term()
	if !l.grants.Leads(term) {
		return errNotLeader
	}

	ctx, cancel := context.WithTimeout(ctx, l.config.Length)
	defer cancel()

	answers := make(chan error, len(l.members.servers()))
	voters, agree := 0, 0
	for _, s := range l.members.servers() {
		if s.Suffrage != raft.Voter {
			continue
		}

		voters++
		if string(s.ID) == l.nodeID {
			agree++
			continue
		}

		go func() { // a fence request for index 0 checks only the term
			var reply fenceReply
			answers <- l.client.call(ctx, target{string(s.Address), string(s.ID)}, "/fence", fenceRequest{Term: term}, &reply)
		}()
	}

	for heard := 1; 2*agree <= voters; heard++ {
		if heard >= voters {
			return errNotLeader
		}
		if err := <-answers; err == nil {
			agree++
		}
	}

	if l.term() != term {
		return errNotLeader
	}
	return nil
}
