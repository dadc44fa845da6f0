package importmerge

import (
	"fmt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// blockedAccounts lists the users and clients whose rows the caller could not read. A blocked user may also have a
// refused row, which only helps to find the account and tells whether the source has disabled it.
func blockedAccounts(r api.ImportRequest) (blocked []fsm.BlockedAccount, err error) {
	if max(len(r.BlockedUsers), len(r.RefusedUsers))+len(r.BlockedClients) > iam.MaxImportRows {
		return nil, iam.Errorf(iam.PayloadTooLarge, "The batch has more than %d refused and blocked rows: split it into smaller batches.", iam.MaxImportRows)
	}

	disabled := map[string]bool{}
	for _, u := range r.RefusedUsers {
		disabled[u.ID] = disabled[u.ID] || !u.Active
	}

	add := func(kind iam.ImportKind, text string) bool {
		id, err := iam.ParseID(text)
		if err == nil {
			blocked = append(blocked, fsm.BlockedAccount{
				ImportedKey: fsm.ImportedKey{Kind: kind, ID: id},
				Disabled:    disabled[text],
			})
		}
		return err == nil
	}
	for i, id := range r.BlockedUsers {
		if !add(iam.ImportUser, id) {
			return nil, iam.Invalid(fmt.Sprintf("blocked_users[%d]", i), "must be a UUID")
		}
	}

	for i, id := range r.BlockedClients {
		if !add(iam.ImportClient, id) {
			return nil, iam.Invalid(fmt.Sprintf("blocked_clients[%d]", i), "must be a UUID")
		}
	}
	return blocked, nil
}

// addRefusedUsers adds the refused rows, which may only take access away. It skips users who have another row in the
// batch. A blocked user's row is added only if it names its unreadable fields.
func (in *incomingBatch) addRefusedUsers(users []api.ImportUser) {
	hasRow := map[iam.ID]bool{}
	blocked := map[iam.ID]bool{}
	for _, account := range in.batch.Blocked {
		if account.Kind == iam.ImportUser {
			blocked[account.ID] = true
		}
	}

	for i := range in.batch.Users {
		hasRow[in.batch.Users[i].User.ID] = true
	}

	for _, u := range users {
		if id, err := iam.ParseID(u.ID); err == nil && !hasRow[id] && (!blocked[id] || len(u.UnreadableFields) > 0) {
			row := in.user(id, u)
			row.Refused = true
			hasRow[id] = true
			in.refused[fsm.ImportedKey{Kind: iam.ImportUser, ID: id}] = true
			in.batch.Users = append(in.batch.Users, row)
		}
	}
}
