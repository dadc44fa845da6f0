package importmerge

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// settleDoubts completes the rows whose source is unsure about a value. It returns a note for each row that it has refused.
func (s Service) settleDoubts(ctx context.Context, r *api.ImportRequest) (refusals []api.ImportNote, err error) {
	if r.MostSuspended < 0 {
		return nil, iam.Invalid("most_suspended", "must not be negative")
	}
	if !r.KeepFactorOwners && !slices.ContainsFunc(r.Users, isInDoubt) && !slices.ContainsFunc(r.RefusedUsers, isInDoubt) {
		return nil, nil
	}

	err = s.State.ReadLatest(ctx, func(state *store.Reader) error {
		for _, users := range [][]api.ImportUser{r.Users, r.RefusedUsers} {
			for i := range users {
				u := &users[i]

				u.Active = u.Active || u.Suspended
				u.HasFactor = u.HasFactor || (r.KeepFactorOwners && recordOf(state, r.Source, u.ID).LeftFactor)
			}
		}

		r.Users = slices.DeleteFunc(r.Users, func(u api.ImportUser) bool {
			if !wouldRevokeOnAGuess(state, r.Source, u) {
				return false
			}

			r.RefusedUsers = append(r.RefusedUsers, u)
			field, _ := iam.TidyText(u.UnreadableFields[0], 50)
			refusals = append(refusals, api.ImportNote{
				Kind:    "user",
				ID:      u.ID,
				Outcome: api.ImportRefused,
				Field:   field,
				Reason:  "can't be read: correct it in the source",
			})
			return true
		})
		return nil
	})

	for i := range r.RefusedUsers {
		if u := &r.RefusedUsers[i]; len(u.UnreadableFields) > 0 {
			dropGuesses(u)
			if !slices.Contains(r.BlockedUsers, u.ID) {
				r.BlockedUsers = append(r.BlockedUsers, u.ID)
			}
		}
	}
	return refusals, err
}

func isInDoubt(u api.ImportUser) bool { return u.Suspended || len(u.UnreadableFields) > 0 }

// recordOf returns what a source has imported of a user, or the zero record.
func recordOf(state *store.Reader, source, user string) iam.Imported {
	id, _ := iam.ParseID(user) // an invalid ID is refused later
	if rec, _ := state.Imported(iam.ImportUser, id); fsm.MayUpdate(state, source, rec) {
		return rec
	}
	return iam.Imported{}
}

// wouldRevokeOnAGuess tells whether a row with an unreadable value is about a user who has credentials to lose.
func wouldRevokeOnAGuess(state *store.Reader, source string, u api.ImportUser) bool {
	if len(u.UnreadableFields) == 0 {
		return false
	}
	stored, _ := state.User(recordOf(state, source, u.ID).ID)
	return stored.Active && stored.LockedUntil < iam.LockedByAdministrator
}

// dropGuesses gives the unreadable fields of a refused row values that take nothing away.
func dropGuesses(u *api.ImportUser) {
	for _, field := range u.UnreadableFields {
		switch field {
		case "is_active":
			u.Active = true
		case "locked_until":
			u.LockedUntil = time.Time{}
		case "expires_at":
			u.ExpiresAt = time.Time{}
		}
	}
}
