package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A link or code works only while its creator has the permission to create it. This file revokes it when the creator loses a required role
// or group, so that it stays invalid if the creator regains the permission.

// ticketKinds are the credentials that somebody passes on to a person, with the audit entry for their end.
var ticketKinds = map[iam.CredentialType]struct {
	purpose iam.EmailTokenPurpose
	revoked string
}{
	iam.TypeSetupLink:   {iam.SetupLink, "setup_link.revoked"},
	iam.TypeSetupCode:   {iam.FactorCode, "factor.setup_code_revoked"},
	iam.TypeOneTimeCode: {iam.OneTimeCode, "one_time_code.revoked"},
}

func revokeTicket(tx *store.Tx, m Meta, t iam.CredentialType, owner iam.ID, reason string) {
	tx.DeleteTicket(ticketKinds[t].purpose, owner)
	granted(tx, m, ticketKinds[t].revoked, owner.String(), []string{reason})
}

func endTicketWithMaker(tx *store.Tx, m Meta, c access.Credential) {
	revokeTicket(tx, m, c.Type, c.Owner, makerLockedDown)
}

// maxTicketsReviewed bounds the credentials that one command looks at because their makers have lost a role or a group. Where that
// is not enough, all links of the maker end.
const maxTicketsReviewed = 100

// endOutgrownTickets looks at the links and codes that were made by the users whom a command has changed.
func endOutgrownTickets(tx *store.Tx, m Meta, before *store.Reader, users []iam.ID) {
	left := maxTicketsReviewed
	for _, id := range users {
		old, existed := before.User(id)
		if !existed {
			continue
		}
		u, exists := tx.User(id)
		if lost := lacks(u.Roles, old.Roles) || lacks(u.Groups, old.Groups); !exists || !lost {
			continue
		}
		made := tx.MadeBy(id, true, left+1)
		if len(made) > left && !holdsEverything(tx, u) {
			marks := tx.RuleMarks(id)
			marks.SetupLinks = m.Index
			tx.PutRuleMarks(marks)
		} else if len(made) <= left {
			left -= len(made)
			endIfBeyondMaker(tx, m, made)
		}
	}
}

func holdsEverything(tx *store.Tx, u iam.User) bool {
	held := access.Resolve(&tx.Reader, u)
	return iam.Permissions{Scopes: held.Scopes()}.Everything()
}

func endIfBeyondMaker(tx *store.Tx, m Meta, all []iam.MadeCredential) {
	for _, made := range all {
		kind, isTicket := ticketKinds[made.Type]
		if _, exists := tx.EmailToken(kind.purpose, made.Owner); !isTicket || !exists {
			continue
		}
		if owner, _ := tx.User(made.Owner); !access.MakerCouldStillMake(momentOf(tx, m), made.Maker, made.Type, owner) {
			revokeTicket(tx, m, made.Type, made.Owner, ownerOutranksMaker)
			tx.DeleteMade(made)
		}
	}
}
