package fsm

import "github.com/keystone-auth/keystone/internal/iam"

// Only mass creation is silent. A file comes again with all its rows, so a batch's size does not tell how many are new.

// heldCreation is the entry about a newcomer. If user is set, their roles and groups get entries too.
type heldCreation struct {
	Event
	user iam.ID
}

// auditCreation writes a notable newcomer's entry at once. Other entries wait until the batch has counted its newcomers.
func (b *importing) auditCreation(created heldCreation, isNotable bool) {
	b.newcomers++

	switch {
	case isNotable:
		record(b.tx, b.m, subject{Event: created.Event}, nil)
	case b.newcomers < bulkRows:
		b.heldCreations = append(b.heldCreations, created)
	}
}

// auditOrdinaryNewcomers writes the entries that have waited, unless the batch was a mass creation.
func (b *importing) auditOrdinaryNewcomers() {
	if b.newcomers >= bulkRows {
		return
	}

	for _, created := range b.heldCreations {
		if u, isUser := b.tx.User(created.user); isUser {
			grantedToUser(b.tx, b.m, iam.User{}, u, "")
		}
		record(b.tx, b.m, subject{Event: created.Event}, nil)
	}
}
