package fsm

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// credentialMaker identifies who creates the credentials that one command writes.
type credentialMaker struct {
	known  bool
	id     iam.ID // zero for the operator
	person bool
	byLink bool // the holder of the maker's setup link has chosen the credential, and is usually its owner
	// byPassword says that the holder of the old password has chosen the new one. That may be whoever made the old password.
	byPassword bool
}

// passwordReviewTime is how long the record of who set another user's password survives changes of that password.
const passwordReviewTime = 30 * 24 * time.Hour

func makerOfCommand(before *store.Reader, m Meta, cmd Command) credentialMaker {
	switch c := cmd.(type) {
	case *ImportBatch, *BeginFeed, *AdvanceFeed: // these copy credentials that were made elsewhere
		return credentialMaker{}
	case *ChangePassword, *FinishSignInStep:
		return credentialMaker{byPassword: true}
	case *CreateInvitation:
		return credentialMaker{known: true, id: c.Invitation.Maker}
	case *AcceptInvitation:
		invitation, found := before.InvitationByDigest(c.Digest)
		return credentialMaker{known: found, id: invitation.Maker, byLink: true}
	case *RedeemSetupLink: // the maker of a mailed link has not seen it
		link, found := before.EmailTokenByDigest(c.Digest)
		return credentialMaker{known: found && link.Email == "", id: link.Maker, byLink: true}
	}
	return actorAsMaker(before, m)
}

func actorAsMaker(before *store.Reader, m Meta) credentialMaker {
	if m.Actor == "" || m.Actor == iam.ActorSystem || m.Actor == iam.ActorOperator {
		return credentialMaker{known: m.Actor == iam.ActorOperator}
	}
	if user, err := iam.ParseID(m.Actor); err == nil {
		return credentialMaker{known: true, id: user, person: true}
	}
	client, found := before.ClientByClientID(iam.ActorClientID(m.Actor))
	return credentialMaker{known: found, id: client.ID}
}

// recordMakers keeps iam.MadeCredential in step with the credentials that a command has created, replaced or removed.
func recordMakers(tx *store.Tx, m Meta, cmd Command, before *store.Reader, changes []store.Change) {
	maker := makerOfCommand(before, m, cmd)
	for _, kind := range access.Credentials() {
		var owners []iam.ID
		for _, c := range changes {
			if owner, ok := kind.OwnerIn(c.Row); ok {
				owners = append(owners, owner)
			}
		}

		for _, owner := range iam.SortedIDs(owners) {
			maker.record(tx, m, before, kind, owner)
		}
	}
}

func changedUsers(changes []store.Change) (ids []iam.ID) {
	for _, c := range changes {
		if u, isUser := c.Row.(iam.User); isUser {
			ids = append(ids, u.ID)
		}
	}
	return iam.SortedIDs(ids)
}

func (maker credentialMaker) record(tx *store.Tx, m Meta, before *store.Reader, kind access.CredentialKind, owner iam.ID) {
	recorded := slices.DeleteFunc(tx.MadeFor(owner), func(made iam.MadeCredential) bool { return made.Type != kind.Type })
	forOther := maker.known && maker.id != owner
	if !forOther && len(recorded) == 0 {
		return
	}

	earlier := trustedMoment(tx, m)
	earlier.State = before
	was, is := kind.List(earlier, owner), kind.List(trustedMoment(tx, m), owner)
	isNew := func(c access.Credential) bool {
		return !slices.ContainsFunc(was, func(old access.Credential) bool { return old.ID == c.ID && !c.Replaces(old, m.At) })
	}
	for _, made := range recorded {
		switch i := slices.IndexFunc(is, func(c access.Credential) bool { return c.ID == made.ID }); {
		case i >= 0 && !isNew(is[i]):
		case i >= 0 && !slices.Contains(before.MadeFor(owner), made) && isKey(made): // see returnKeys
		case i < 0 && keyAwaitsClient(tx, made.ID):
		case i >= 0 && maker.byPassword && !made.Maker.IsZero() && m.At.Sub(made.At) < passwordReviewTime:
			made.EndsWithMaker = false // it is usually the owner's, so a lock-down only lists it
			tx.PutMade(made)
		default:
			forgetMaker(tx, made)
			passOnHelpDeskMaker(tx, m, made)
		}
	}

	for _, c := range is {
		if forOther && isNew(c) {
			tx.PutMade(iam.MadeCredential{
				Owner:         owner,
				Type:          kind.Type,
				ID:            c.ID,
				Maker:         maker.id,
				At:            m.At,
				ExpiresAt:     c.ExpiresAt,
				EndsWithMaker: maker.ends(before, kind, c),
				MadeAs:        maker.rank(before, m),
			})
		}
	}
}

func (maker credentialMaker) rank(before *store.Reader, m Meta) iam.MakerRank {
	if maker.id.IsZero() {
		return iam.RankUnknown
	}
	return access.RankOfMaker(momentIn(before, m), maker.id)
}

// ends reports whether a lock-down of the maker will end the new credential c.
func (maker credentialMaker) ends(before *store.Reader, kind access.CredentialKind, c access.Credential) bool {
	if maker.id.IsZero() || maker.byLink {
		return false
	}
	if kind.MakerLockDown == access.EndedIfReset {
		_, existed := before.User(c.Owner)
		return c.Temporary || (existed && maker.person)
	}
	return kind.MakerLockDown == access.EndedWithMaker
}

// endings has the functions that end a credential whose maker is locked down. Each kind in access.Credentials that can
// end with its maker needs an entry.
var endings = map[iam.CredentialType]func(*store.Tx, Meta, access.Credential){
	iam.TypePassword:     endPassword,
	iam.TypeSitePassword: endPassword,
	iam.TypeSetupLink:    endTicketWithMaker,
	iam.TypeSetupCode:    endTicketWithMaker,
	iam.TypeOneTimeCode:  endTicketWithMaker,
	iam.TypeGroupInvitation: func(tx *store.Tx, m Meta, c access.Credential) {
		i, _ := tx.Invitation(c.ID)
		endInvitation(tx, m, i, makerLockedDown)
	},
	iam.TypeAPIKey:         endKeyWithMaker,
	iam.TypeDevicePassword: endKeyWithMaker,
}

func endKeyWithMaker(tx *store.Tx, m Meta, c access.Credential) {
	k, _ := tx.APIKey(c.ID)
	tx.DeleteAPIKey(c.ID)
	granted(tx, m, string(k.Type())+".revoked", ownerInAudit(k), []string{k.ID.String(), makerLockedDown})
}

// makerLockedDown is in the reason of the audit entry about a credential that has ended with its maker.
const makerLockedDown = "maker_locked_down"

func endPassword(tx *store.Tx, m Meta, c access.Credential) {
	u, _ := tx.User(c.Owner)
	if removeFactorsSince(tx, m, u.ID, c.Made.At) {
		u.AwaitsFactor = true // the factor may have been the owner's, and the mailbox alone must not replace it
	}
	recoverAccount(tx, m, &u)
	NewPassword{Hash: iam.UnusableHash, Remember: len(u.PreviousHashes) + 1}.setAndSignOut(tx, m, u)
	granted(tx, m, "password.removed", c.Owner.String(), []string{makerLockedDown})
}

// forgetMaker deletes the record of who made a credential that has ended. A key for a dormant client is deleted too,
// because it would otherwise return without a maker.
func forgetMaker(tx *store.Tx, made iam.MadeCredential) {
	tx.DeleteMade(made)
	if isKey(made) && made.EndsWithMaker {
		removeAPIKeys(tx, made.Owner, func(k iam.APIKey) bool { return k.ID == made.ID })
	}
}

func isKey(made iam.MadeCredential) bool {
	return made.Type == iam.TypeAPIKey || made.Type == iam.TypeDevicePassword
}

// ownerOutranksMaker is in the reason of the audit entry about a key that endOutgrownKeys has ended.
const ownerOutranksMaker = "owner_outranks_maker"

// endOutgrownKeys ends the API keys that others have made for a user who has now got a role, a group or an attribute that the maker
// could not give. Otherwise a help desk could make a key for everybody, and wait until somebody joins Finance.
func endOutgrownKeys(tx *store.Tx, m Meta, before *store.Reader, user iam.ID) {
	keys := slices.DeleteFunc(tx.MadeFor(user), func(made iam.MadeCredential) bool { return !isKey(made) })
	if len(keys) == 0 || tx.IsRobot(user) { // a customer's production must not stop because it got a role
		return
	}

	old, _ := before.User(user)
	u, _ := tx.User(user)
	for _, made := range keys {
		if access.MakerCouldGive(momentOf(tx, m), made.Maker, old, u) {
			continue
		}
		if _, exists := tx.APIKey(made.ID); exists {
			tx.DeleteAPIKey(made.ID)
			granted(tx, m, "api_key.revoked", user.String(), []string{made.ID.String(), ownerOutranksMaker})
		}

		tx.DeleteMade(made)
	}
}

// maxLockDownWork is the number of changed rows at which a lock-down stops ending credentials. One password may add 1,400 more.
const maxLockDownWork = 500

// endMadeCredentials ends the credentials that a locked-down user or client created for others. begun is tx.Changed() at the start of the
// command. If there are too many for one command, the proposer repeats the lock-down; see store.Reader.MadeBy.
func endMadeCredentials(tx *store.Tx, m Meta, maker iam.ID, begun int) {
	if m.Version.Predates(iam.ChangesAreFollowedUp) {
		return
	}

	for _, made := range tx.MadeBy(maker, true, maxLockDownWork) {
		if tx.Changed()-begun >= maxLockDownWork {
			break
		}
		if c, exists := access.FindMade(trustedMoment(tx, m), made); exists {
			endings[made.Type](tx, m, c)
		}

		forgetMaker(tx, made)
	}

	endRenewalsOfIssuer(tx, maker)
	marks := tx.RuleMarks(maker) // ends at once the links that are left, and those from before command version 5
	marks.SetupLinks = m.Index
	tx.PutRuleMarks(marks)
}

func isSecretDigest(digest []byte) bool { return len(digest) > 0 && !bytes.Equal(digest, iam.NoSecret) }

// secretFingerprint is the digest by which a client secret is noted as leaked, and nil if there is no secret. An imported secret is
// known only by the text of its hash.
func secretFingerprint(digest []byte, hash string) []byte {
	switch {
	case isSecretDigest(digest):
		return digest
	case hash == "" || iam.Unusable(hash):
		return nil
	}
	sum := sha256.Sum256([]byte(hash))
	return sum[:]
}

func currentSecret(c iam.Client) []byte  { return secretFingerprint(c.SecretDigest, c.SecretHash) }
func previousSecret(c iam.Client) []byte { return secretFingerprint(c.PreviousDigest, c.PreviousHash) }

func oldSecret(s iam.OldSecret) []byte   { return secretFingerprint(s.Digest, s.Hash) }
func isPlaceholder(s iam.OldSecret) bool { return oldSecret(s) == nil }

// secretsOf returns the fingerprints of all secrets in a client's row.
func secretsOf(c iam.Client) [][]byte {
	all := [][]byte{currentSecret(c)}
	for _, s := range c.OldSecrets() {
		all = append(all, oldSecret(s))
	}
	return slices.DeleteFunc(all, func(secret []byte) bool { return secret == nil })
}

func hasSecret(c iam.Client, secret []byte) bool { return containsDigest(secretsOf(c), secret) }

func containsDigest(all [][]byte, digest []byte) bool {
	return slices.ContainsFunc(all, func(one []byte) bool { return bytes.Equal(one, digest) })
}

// noteLeakedSecrets makes sure that no client gets the secrets of a locked-down client again, such as from an old file.
func noteLeakedSecrets(tx *store.Tx, m Meta, c iam.Client) {
	if m.Version.Predates(iam.LeakedSecretsAreNoted) {
		return
	}
	for _, digest := range append(tx.RuleMarks(c.ID).ReplacedSecrets, secretsOf(c)...) {
		if digest != nil && !tx.IsLeakedSecret(digest) {
			tx.PutLeakedSecret(digest)
		}
	}
}

// A link or code works only while its creator has the permission to create it. The code below revokes it when the creator loses a required role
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

// maxTicketsReviewed limits the credentials that one command checks because their makers have lost a role or a group.
// If a maker has more, all of that maker's links end.
const maxTicketsReviewed = 100

// endOutgrownTickets revokes the links and codes whose makers could no longer create them, because the command has
// taken a role or a group from the maker.
func endOutgrownTickets(tx *store.Tx, m Meta, before *store.Reader, users []iam.ID) {
	left := maxTicketsReviewed
	for _, id := range users {
		old, existed := before.User(id)
		if !existed {
			continue
		}

		u, exists := tx.User(id)
		lost := lacks(u.Roles, old.Roles) || lacks(u.Groups, old.Groups)
		if !exists || !lost {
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
