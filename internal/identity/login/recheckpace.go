package login

import (
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// recheckPace limits the harm of a provider that answers too late. If its tokens work once, each timeout suspends a
// person. And it may well refuse the probe's code quickly, so only a real token shows that it is fast enough again.
type recheckPace struct {
	wasLate  bool            // an answer of the last batch was lost
	heldBack int             // how many tokens fewer than usual a batch has
	lost     map[iam.ID]bool // the people whose last answer was lost
}

func (p *recheckPace) batchSize() int { return fsm.MaxTokenChanges - p.heldBack }

// follow shrinks the batches to one token after a lost answer, and lets them grow by one with each batch that brings
// tokens in time. It tells whether a token was lost that had not been lost before.
func (p *recheckPace) follow(batch tokenBatch) (hasLostMore bool) {
	if len(batch.holders) == 0 {
		return false
	}
	if p.lost == nil {
		p.lost = map[iam.ID]bool{}
	}

	p.wasLate = false
	bringsTokens := false
	for _, holder := range batch.holders {
		user := holder.token.User
		if holder.answer.MayBeSpent {
			hasLostMore = hasLostMore || !p.lost[user]
			p.wasLate, p.lost[user] = true, true
			continue
		}

		delete(p.lost, user)
		bringsTokens = bringsTokens || holder.answer.Verdict == fsm.Confirmed
	}

	switch {
	case p.wasLate:
		p.heldBack = fsm.MaxTokenChanges - 1
	case bringsTokens:
		p.heldBack = max(0, p.heldBack-1)
	}
	return hasLostMore
}
