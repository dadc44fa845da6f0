package breaks

import (
	"github.com/keystone-auth/keystone/internal/iam"
)

// missingUsersAreDeleted names the missing users whom a sync has so far kept for good.
func missingUsersAreDeleted(c Cluster) *Break {
	const page = 1000

	var names []string
	records := c.State.ImportedRows(iam.ImportUser, iam.ID{}, page)
	for ; len(records) > 0; records = c.State.ImportedRows(iam.ImportUser, records[len(records)-1].ID, page) {
		for i := range records {
			if !records[i].Missing || records[i].AwaitsDeletion {
				continue
			}
			if u, _ := c.State.User(records[i].ID); u.SuspendedBy(iam.DoubtOfImport) {
				names = append(names, u.Username)
			}
		}
	}

	if len(names) == 0 {
		return nil
	}
	return &Break{
		Code: "missing_users_are_deleted",
		Change: "A sync now deletes every user who has been missing from a plain table for 30 days. " +
			"These users are suspended because their rows are gone.",
		Step:     "If a sync reads their table and you want to keep them, restore their rows, or read the users through a view",
		Concerns: names,
	}
}
