package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// announcement is one signal about a user, or about one of their sessions.
type announcement struct {
	signal  iam.Signal
	user    string
	session iam.ID
}

// announcementsIn returns what a command's own audit entry announces, and the entries among its changes.
func announcementsIn(own iam.AuditEntry, changes []store.Change) map[announcement]bool {
	made := map[announcement]bool{{own.Signal(), own.Target, own.Session}: true}
	for _, c := range changes {
		if e, isEntry := c.Row.(iam.AuditEntry); isEntry && !c.Deleted {
			made[announcement{e.Signal(), e.Target, e.Session}] = true
		}
	}
	return made
}

// announceLostSessions writes an audit entry for the sessions that a command has ended before their time, unless it has written one that
// services hear of. It looks at the changed rows, so no command can forget it.
func announceLostSessions(tx *store.Tx, m Meta, own iam.AuditEntry, changes []store.Change) {
	if !m.Has(ruleLossesAreAnnounced) {
		return
	}
	var made map[announcement]bool // most commands end no session
	for _, c := range changes {
		user, session := lostSessionIn(tx, m, c)
		if user.IsZero() {
			continue
		}
		if made == nil {
			made = announcementsIn(own, changes)
		}
		all := announcement{signal: iam.SignalSessionRevoked, user: user.String()}
		one := announcement{all.signal, all.user, session}
		if made[all] || made[one] {
			continue
		}
		if isSignedOutEverywhere(tx, m, user) {
			one = all
		}
		made[one] = true
		record(tx, m, subject{Event: Event{iam.AuditSessionRevoked, one.user}, session: one.session}, nil)
	}
}

// lostSessionIn returns the user who loses a session by a change, if there is one. A zero session stands for all of theirs.
func lostSessionIn(tx *store.Tx, m Meta, c store.Change) (user, session iam.ID) {
	switch row := c.Row.(type) {
	case iam.Session:
		if !c.Deleted || row.ExpiresAt <= m.At {
			break
		}
		if deferred, _ := tx.Revocation(iam.RevokedSessions, row.UserID.String()); deferred.Index <= row.Index {
			return row.UserID, row.ID
		}
	case iam.Browser:
		if c.Deleted && row.ExpiresAt > m.At && isSignedOutEverywhere(tx, m, row.UserID) {
			user = row.UserID
		}
	case iam.Revocation: // see endLater
		if !c.Deleted && row.Kind == iam.RevokedSessions && row.Index == m.Index {
			user, _ = iam.ParseID(row.Subject)
		}
	}
	return user, iam.ID{}
}

// isSignedOutEverywhere tells whether this command has revoked a user's tokens, and has spared none of their sessions.
func isSignedOutEverywhere(tx *store.Tx, m Meta, user iam.ID) bool {
	revoked, _ := tx.Revocation(iam.RevokedUser, user.String())
	return revoked.Index == m.Index && len(tx.SessionsOf(user, 1))+len(tx.BrowsersOf(user, 1)) == 0
}

// maxAnnounced bounds the sessions that one command removes if each may need a logout notice and an audit entry.
const maxAnnounced = 500

// keepLogoutRecipient lets the logout notices of a client outlast its deletion. The sweep writes those for which this command has no room.
func keepLogoutRecipient(tx *store.Tx, m Meta, c iam.Client) {
	if !m.Has(ruleLossesAreAnnounced) || c.BackchannelURI == "" {
		return
	}
	tx.PutDeletedClient(iam.DeletedClient{
		ID:             c.ID,
		ClientID:       c.ClientID,
		BackchannelURI: c.BackchannelURI,
		IDAlgorithm:    c.IDAlgorithm,
		Index:          m.Index,
		ExpiresAt:      m.At.Add(2 * iam.LogoutNoticeLifetime),
	})
}
