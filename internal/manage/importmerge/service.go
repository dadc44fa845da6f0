// Package importmerge turns a batch of an import into a command. It reads the rows, completes the rows of a partial
// source from the state, and explains the outcome of each row. It knows no protocol: batches come from the API and from
// uploaded files.
package importmerge

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Service imports batches.
type Service struct {
	State    *state.State
	Accounts *accounts.Service
}

// Import imports rows from another system, and returns the log index of the change.
func (s Service) Import(
	ctx context.Context, t accounts.Target, r api.ImportRequest,
) (answer api.ImportResponse, index uint64, err error) {
	withClaims, err := s.clientsWithAttributeClaims(r)
	if err != nil {
		return answer, 0, err
	}
	spellHeadersAsClaims(&r, withClaims)

	unreadable, err := s.settleDoubts(ctx, &r)
	if err != nil {
		return answer, 0, err
	}

	settled, err := s.settlePartial(ctx, &r)
	if err != nil {
		return answer, 0, err
	}

	if err := s.keepExpiredDisabled(ctx, &r); err != nil {
		return answer, 0, err
	}

	blocked, err := blockedAccounts(r)
	if err != nil {
		return answer, 0, err
	}

	if err := s.settleOrganizations(ctx, &r, &settled); err != nil {
		return answer, 0, err
	}
	if err := s.refuseProtectedGains(ctx, &r, &settled); err != nil {
		return answer, 0, err
	}

	leftOut, err := settleProfileFields(&r)
	if err != nil {
		return answer, 0, err
	}

	withholdLostValues(r.Users, withClaims)
	withholdLostValues(r.RefusedUsers, withClaims)

	in := readImport(r, s.Accounts.Login.Now())
	in.addSyncOptions(r)
	in.batch.Refused += settled.refused + len(unreadable)
	in.notes = append(in.notes, unreadable...)
	in.batch.Blocked = append(blocked, settled.disabled...)

	in.addSpellings(r.Users)
	in.noteClaimValues(r, withClaims)
	in.addRefusedUsers(r.RefusedUsers)
	in.addStandings(r.Partial, &settled)
	in.nameFields(r)

	if err := readKeys(r, &in.batch); err != nil {
		return answer, 0, err
	}
	if err := s.checkGroupIdentities(ctx, in); err != nil {
		return answer, 0, err
	}
	if err := s.checkPlaceholdersAreKnown(in); err != nil {
		return answer, 0, err
	}
	if err := s.sealApps(ctx, in); err != nil {
		return answer, 0, err
	}
	if err := s.link(in); err != nil {
		return answer, 0, err
	}

	out, index, err := s.Accounts.Import(ctx, t, &in.batch, r.DryRun)
	if err != nil {
		return answer, 0, err
	}
	if err := s.noteTakenPosixNames(in); err != nil {
		return answer, 0, err
	}

	answer = settled.addTo(in.response(r, out))
	answer.Notes = append(answer.Notes, leftOut...)
	if r.RowsMissing {
		err = s.nameUsers(answer.Notes)
	}
	return answer, index, err
}

// nameUsers adds the usernames to notes about missing rows, because the caller knows only their IDs.
func (s Service) nameUsers(notes []api.ImportNote) error {
	return s.State.Read(func(r *store.Reader) error {
		for i := range notes {
			id, _ := iam.ParseID(notes[i].ID)
			u, _ := r.User(id)
			notes[i].Name = u.Username
		}
		return nil
	})
}

// addSyncOptions copies the options with which a sync tells how far it trusts its source.
func (in *incomingBatch) addSyncOptions(r api.ImportRequest) {
	in.batch.WithholdGains = r.WithholdGains
	in.batch.OnlyCredentials = r.OnlyCredentials
	in.batch.TrustPasswords = (r.WithholdGains || r.OnlyCredentials) && r.TrustPasswords
	in.batch.UndatedPasswords = r.UndatedPasswords
	in.batch.SuspendDisabled = r.SuspendDisabled
	in.batch.RowsMissing = r.RowsMissing
	in.batch.KeysEndForGood = r.KeysEndForGood
	in.batch.DeletesLater = r.RowsMissing && r.DeletesLater
	in.batch.Sync = (*iam.ImportSync)(r.Sync)
	in.batch.ConfirmedCopy = r.ConfirmedCopy
	in.batch.Restrictions = r.Restrictions
}

// addSpellings tells the state machine how the keys of the users' organizations are spelled.
func (in *incomingBatch) addSpellings(users []api.ImportUser) {
	spellings := map[iam.ID]string{}
	for i := range users {
		if key := users[i].Organization; key != nil {
			spellings[fsm.ImportedOrganizationID(withSingleSpaces(*key))] = spellingOf(*key)
		}
	}

	for i := range in.batch.Users {
		row := &in.batch.Users[i]
		if row.Organization != nil {
			row.Organization.Spelling = spellings[row.Organization.ID]
		}
	}
}

// sealApps seals the secrets of authenticator apps before any part of the batch is proposed.
func (s Service) sealApps(ctx context.Context, in *incomingBatch) error {
	for i := range in.batch.Users {
		row := &in.batch.Users[i]
		apps, tells := in.apps[row.User.ID]
		if !tells {
			continue
		}

		left, err := s.Accounts.SealApps(ctx, row, apps)
		if err != nil {
			return err
		}

		in.noteKept(iam.ImportUser, row.User.ID, left)
	}
	return nil
}

// link finds the providers at which users have accounts.
func (s Service) link(in *incomingBatch) error {
	left, err := s.Accounts.LinkImported(in.batch.Users, in.identities)
	for i := range in.batch.Users {
		id := in.batch.Users[i].User.ID
		in.noteKept(iam.ImportUser, id, left[id])
	}
	return err
}

// response builds the API's response from the outcome of a batch.
func (in *incomingBatch) response(r api.ImportRequest, out fsm.ImportOutcome) api.ImportResponse {
	notes, refused := in.notes, in.refused
	for _, n := range out.Notes {
		if n.Outcome == iam.ImportRefused {
			refused[fsm.ImportedKey{Kind: n.Kind, ID: n.ID}] = true
		}
	}

	for _, n := range in.kept {
		if !refused[fsm.ImportedKey{Kind: n.Kind, ID: n.ID}] {
			notes = append(notes, api.ImportNote{
				Kind:    n.Kind.String(),
				ID:      n.ID.String(),
				Outcome: api.ImportKept,
				Field:   n.Field,
				Reason:  n.Reason,
				Rule:    string(n.Rule),
			})
		}
	}

	hasUsableHash := map[iam.ID]bool{}
	for i := range in.batch.Users {
		u := &in.batch.Users[i].User
		hasUsableHash[u.ID] = !iam.Unusable(u.PasswordHash)
	}

	for _, n := range out.Notes {
		if n.Reason == fsm.UnusableHashNote && hasUsableHash[n.ID] {
			continue // the password was removed in Keystone, so the source's hash is not to blame
		}

		if better, known := in.reasons[rowField{n.Kind, n.ID, n.Field}]; known && n.Outcome != iam.ImportRefused {
			n.Reason = better
		}

		notes = append(notes, api.ImportNote{
			Kind:    n.Kind.String(),
			ID:      n.ID.String(),
			Outcome: n.Outcome,
			Field:   n.Field,
			Reason:  n.Reason,
			Rule:    string(n.Rule),
		})
	}

	answer := api.ImportResponse{
		Cursor:         r.Cursor,
		Created:        out.Created,
		Updated:        out.Updated,
		Unchanged:      out.Unchanged,
		Deleted:        out.Deleted,
		Refused:        out.Refused,
		Notes:          notes,
		Moved:          out.Moved,
		RefusalEffects: api.RefusalEffects{Restricted: out.Restricted, Suspended: out.Suspended, AtBrake: out.AtBrake},
	}
	if r.CountSignIns {
		answer.SignIns = map[string]int{string(access.Admitted): 0}
		for _, obstacle := range out.Obstacles {
			answer.SignIns[string(obstacle)]++
		}
	}

	if len(out.Changes) > 0 {
		answer.AccessChanges = map[string]int{}
		for _, change := range out.Changes {
			answer.AccessChanges[change]++
		}
	}

	answer.NewOrganizations = namesByID(out.NewOrganizations)
	if r.DryRun {
		answer.Cursor = r.After
	}
	return answer
}

func each[From, To any](all []From, fn func(From) To) []To {
	out := make([]To, 0, len(all))
	for _, one := range all {
		out = append(out, fn(one))
	}
	return out
}
