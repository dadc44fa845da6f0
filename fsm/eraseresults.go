package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxErasedResults bounds the requests of one EraseResults.
const MaxErasedResults = 500

// EraseResults drops the results that are stored for retries of these requests, because they hold a deleted user's data. Invariant: a
// retry is still recognized, and is refused instead of being applied again.
type EraseResults struct {
	Requests []iam.ID `cbor:"1,keyasint"`
}

func (*EraseResults) event() Event { return Event{} }

// Validate implements Command.
func (c *EraseResults) Validate() error {
	if len(c.Requests) == 0 || len(c.Requests) > MaxErasedResults {
		return iam.Errorf(iam.InternalError, "Between 1 and %d results can be erased at a time.", MaxErasedResults)
	}
	return nil
}

func (c *EraseResults) apply(tx *store.Tx, _ Meta) (any, error) {
	erased := iam.Errorf(iam.Conflict, "This request was already carried out. "+
		"Its result is no longer stored, because it was about a user who has been deleted.")
	for _, id := range c.Requests {
		if o, ok := tx.Outcome(id); ok && o.Refusal == nil {
			o.Value, o.Refusal, o.Worded = nil, erased, true
			tx.PutOutcome(o)
		}
	}
	return nil, nil
}
