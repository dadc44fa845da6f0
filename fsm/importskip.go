package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SkipUnchanged takes the users out of a large batch whose rows would write nothing, so that no node logs or applies
// them. It tries the rows, and so needs no rules of its own. The proposer calls it. With CountSignIns, it returns the
// SignInObstacles of those users.
func (c *ImportBatch) SkipUnchanged(s *store.Store, now iam.Time) (map[iam.ID]access.Decision, error) {
	obstacles := map[iam.ID]access.Decision{}
	hasOnlyUsers := c.rows()+len(c.Paused)+len(c.Exported) == len(c.Users)
	if !hasOnlyUsers || !c.isBulk() || c.WithholdGains || c.OnlyCredentials {
		return obstacles, nil
	}

	err := s.DryRun(func(tx *store.Tx) error {
		b := c.begin(tx, metaOfTrial(tx, now))

		// Any valid row takes its user off the brake's list.
		if state, _ := tx.Import(c.Source); len(state.AtBrake) > 0 {
			return nil
		}

		c.Users = slices.DeleteFunc(c.Users, func(row ImportedUser) bool {
			id := row.User.ID
			if !b.writesNothing(row) {
				return false
			}

			c.Unchanged++
			if c.CountSignIns {
				u, _ := tx.User(id)
				obstacles[id] = access.SignInObstacle(&tx.Reader, u, now)
			}
			return true
		})
		return nil
	})
	return obstacles, err
}

// writesNothing imports the row of an existing user, and tells whether it has left no trace, not even a note.
func (b *importing) writesNothing(row ImportedUser) bool {
	if row.Refused || !b.tx.HasUser(row.User.ID) {
		return false
	}

	before := b.tx.Changed()
	b.out, b.pending = ImportOutcome{}, nil
	_, err := b.takeUserRow(row, false)

	return err == nil && b.out.Unchanged == 1 && len(b.out.Notes) == 0 && b.tx.Changed() == before
}
