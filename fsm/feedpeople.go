package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// putUser writes a user from the feed, revokes the access that they have lost, and fills in memo for comparison with the next feed.
func (f feeding) putUser(row iam.FedUser, memo *iam.FedRow) {
	tx, m := f.tx, f.m
	old, exists := tx.User(memo.ID)
	if exists && !old.Fed { // the same person, imported into both clusters
		block, blocked := tx.Block(old.ID)
		if administers(tx, old) || removeUser(tx, m, old) != nil {
			memo.Digest = nil
			return
		}
		if blocked {
			tx.PutBlock(block)
		}

		old, exists = iam.User{}, false
	}

	var was iam.FedRow
	if exists {
		was, _ = tx.FedRow(iam.FedKindUser, memo.ID)
	}

	if !f.sharesPasskeys {
		row.Passkeys = nil
	}

	memo.Sessions, memo.Factors, memo.Ends, memo.PasswordChangedAt = row.Sessions, row.Factors, row.Ends, row.PasswordChangedAt
	memo.Losses = row.Losses
	memo.MailResetHeld = row.MailResetHeld
	was = f.withoutUndoneActs(was, *memo)

	for _, p := range row.Passkeys {
		memo.Passkeys = append(memo.Passkeys, p.ID)
	}

	for _, k := range row.SSHKeys {
		memo.SSHKeys = append(memo.SSHKeys, k.ID)
	}

	u := f.userOf(memo.ID, row, old, !exists || was.PasswordChangedAt != row.PasswordChangedAt)
	f.freeNames(u)
	sinceLastSeen := f.sinceLastFeedOf(u.ID)
	why := byFeed
	if exists {
		m.inferred = row.Losses.OnlyInferredSince(was.Losses) || f.noActSince(was.Losses.Decided, row.Losses.Decided)
		hadFactor := HasSecondFactor(&tx.Reader, u.ID)
		f.withdrawFromUser(old, u, was, *memo)
		u.AwaitsFactor = u.AwaitsFactor || (hadFactor && f.lacksFactorForSite(u))
	} else {
		why.spares |= auditing // a first feed would flood the audit log
		sinceLastSeen.welcomeBack(&u, *memo)
	}

	f.followSuspension(&u, row)
	u = changeUser(tx, m, old, u, why)
	f.putPosix(u.ID, false, row.Posix)
	f.putPasskeys(u.ID, row.Passkeys, was.Passkeys)
	f.putSSHKeys(row.SSHKeys, was, *memo)

	if exists {
		followFeedAfterKeys(tx, m, old, u, func() {
			if row.Losses.Decided != was.Losses.Decided { // it may concern a dormant client, whose keys count as ended
				removeEndedAPIKeys(tx, m, u.ID)
			}
		})
	}

	sinceLastSeen.followPersonLapses(old, u, row.Lapses)
	if row.Reviewed {
		f.liftReview(u)
	} else if !u.Blocked && f.revives(old, u, was, *memo) {
		m.suspendsKeys = f.sharedHistory != 0
		blockUser(tx, m, u, iam.Block{Review: true})
		granted(tx, m, "user.blocked", u.ID.String(), []string{"review"})
	}
}

// lacksFactorForSite tells whether a person has no second factor, and only the site's settings, roles or applications require one.
func (f feeding) lacksFactorForSite(u iam.User) bool {
	r := &f.tx.Reader
	if f.m.Version.Predates(iam.RecoveryEndsCredentials) || u.FedFactor || HasSecondFactor(r, u.ID) {
		return false
	}

	const most = 1000 // bounds the command. One of the clients that are not read may require a factor
	clients := r.Clients(iam.ID{}, most+1)
	standing := access.StandingOf(momentOf(f.tx, f.m), u)
	if len(clients) > most || standing.NeedsSecondFactor(clients) {
		return true
	}
	return standing.Status != access.Admitted && !f.m.Version.Predates(iam.SetupCodesIgnoreHistory)
}

// userOf returns the account that a row describes. A site password stays until the password changes at the center.
func (f feeding) userOf(id iam.ID, row iam.FedUser, old iam.User, newPassword bool) iam.User {
	u := row.User().WithLocalPart(old)
	u.ID, u.Active, u.Holder = id, row.Active || row.Suspended, iam.HolderVouched
	u.Roles, u.Groups = f.fedRoles(row.Roles), f.fedGroups(row.Groups)
	u.Fed, u.FedFactor = true, row.NeedsFactor

	u = f.withSiteMemberships(f.withTimedMemberships(u, row.Timed), old, row)
	settleUser(f.tx, f.m, old, &u)

	if newPassword || !old.SitePassword {
		u.PasswordHash, u.PreviousHashes, u.SitePassword = cmp.Or(row.PasswordHash, iam.UnusableHash), nil, false
		u.PasswordChangedAt, u.MustChangePassword = row.PasswordChangedAt, row.TemporaryPassword
	}
	if newPassword && !iam.LockHasNoEnd(u.LockedUntil) {
		u.LockedUntil = 0
	}
	return u
}

// withTimedMemberships adds the roles and groups that a person has for a limited time, except those that have ended.
func (f feeding) withTimedMemberships(u iam.User, timed []iam.FedMembership) iam.User {
	for _, t := range timed {
		list, local := &u.Roles, f.fedRoles
		if t.IsGroup {
			list, local = &u.Groups, f.fedGroups
		}
		if ids := local([]iam.ID{t.ID}); len(ids) > 0 && t.Until > f.m.At {
			*list = iam.SortedIDs(append(*list, ids[0]))
			u = u.WithTerms(iam.MembershipTerms{ID: ids[0], Source: iam.SourceCenter, Until: t.Until})
		}
	}
	return u
}

// freeNames renames the accounts that have the username or the address of a fed one. They are never merged.
func (f feeding) freeNames(u iam.User) {
	tx := f.tx
	move := func(other iam.User, was, is string) {
		old, _ := tx.User(other.ID)
		changeUser(tx, f.signOutMeta(), old, other, cause{sparedBefore: auditing})
		f.displace(iam.FedKindUser, other.ID, other.Fed, was, is)
	}
	if other, taken := tx.UserByUsername(u.Username); taken && other.ID != u.ID {
		other.Username = freeName(other.Username, func(name string) bool { _, taken := tx.UserByUsername(name); return taken })
		move(other, "username", "username") // the audit log has no names of people
	}

	other, taken := holderOfMailbox(tx, f.m, u.Email)
	isTwinAtCenter := other.Fed && changesMailbox(other, u) // an old center may have both spellings of a mailbox
	if taken && other.ID != u.ID && !isTwinAtCenter {
		other.Email, other.Verified = iam.OtherEmail(other.Email, other.ID), false
		if _, alsoTaken := holderOfMailbox(tx, f.m, other.Email); alsoTaken {
			other.Email = ""
		}
		move(other, "email", "email")
	}
}

// withdrawFromUser repeats at the site the resets, sign-outs and removals that the center has applied to a user since
// the last feed.
func (f feeding) withdrawFromUser(old, u iam.User, was, is iam.FedRow) {
	tx, m := f.tx, f.m
	reset := factorsWereReset(was, is)
	if reset {
		for _, factor := range tx.FactorsOf(u.ID) {
			if !slices.Contains(was.Passkeys, factor.ID) {
				tx.DeleteFactor(u.ID, factor.ID)
			}
		}
		f.audit("factor.reset", u.ID.String())
	}

	f.endSiteCredentials(u, was, is)
	isShutOut := reset || demoted(m, old, u)
	if isShutOut {
		tx.DeleteTicket(iam.FactorCode, u.ID)
	}
	if was.PasswordChangedAt != is.PasswordChangedAt {
		f.audit("password.set", u.ID.String())
	}

	var signsOutAs *Meta
	if isShutOut || was.Sessions != is.Sessions || was.PasswordChangedAt != is.PasswordChangedAt {
		if len(tx.SessionsOf(u.ID, 1)) > 0 {
			f.audit("user.revoked", u.ID.String())
		}

		signsOutAs = new(f.signingOut(was, is))
		signsOutAs.suspendsKeys = signsOutAs.suspendsKeys && !isShutOut
	}
	endLostLogins(tx, m, old, u, signsOutAs)

	for _, id := range iam.Without(was.Passkeys, is.Passkeys) {
		if passkey, exists := tx.Factor(u.ID, id); exists {
			withdrawFactor(tx, m, passkey, iam.ID{})
		}
	}
}

// endSiteCredentials ends a user's credentials that were created at the site, if the center has ended credentials of
// the same kind since the last feed.
func (f feeding) endSiteCredentials(u iam.User, was, is iam.FedRow) {
	tx, m := f.tx, f.m

	for _, factor := range tx.FactorsOf(u.ID) {
		_, left := tx.Factor(u.ID, factor.ID) // recovery codes go with the last other factor
		if left && !slices.Contains(was.Passkeys, factor.ID) && factorKindEnded(was, is, factor.Kind) {
			withdrawFactor(tx, m, factor, iam.ID{})
			f.audit("factor.removed", u.ID.String())
		}
	}

	if is.Ends.Links > was.Ends.Links {
		tx.DeleteTicket(iam.SetupLink, u.ID)
		tx.DeleteTicket(iam.FactorCode, u.ID)
	}
	if is.Ends.LockDown > was.Ends.LockDown {
		endMadeCredentials(tx, f.signOutMeta(), u.ID, f.begun)
		markSiteLockDown(tx, u.ID, 0) // the center's lock-down takes over, and ends with a recovery there
	}
}

// putPasskeys adds the passkeys that the previous feed did not have.
func (f feeding) putPasskeys(user iam.ID, passkeys []iam.FedPasskey, known []iam.ID) {
	tx := f.tx
	for _, p := range passkeys {
		if slices.Contains(known, p.ID) || len(tx.FactorsOf(user)) >= iam.MaxFactors {
			continue
		}
		if other, taken := tx.FactorByCredential(p.Credential); taken {
			withdrawFactor(tx, f.signOutMeta(), other, iam.ID{})
		}

		tx.PutFactor(iam.Factor{
			User:       user,
			ID:         p.ID,
			Kind:       iam.FactorPasskey,
			Name:       p.Name,
			Credential: p.Credential,
			PublicKey:  p.PublicKey,
			Synced:     p.Synced,
			Transports: p.Transports,
			CreatedAt:  f.m.At,
			Index:      f.m.Index,
		})
	}
}

// revives reports whether the first feed of a restored center gives a user access that may have been taken from them
// after the backup was made.
func (f feeding) revives(old, u iam.User, was, is iam.FedRow) bool {
	switch {
	case f.restoredAt == 0 || !u.Active:
		return false
	case old.ID.IsZero():
		return u.CreatedAt < f.restoredAt
	}
	return holdsLess(u, old) || is.PasswordChangedAt < was.PasswordChangedAt || lacks(was.Passkeys, is.Passkeys) || (old.FedFactor && !u.FedFactor) ||
		lacks(was.SSHKeys, is.SSHKeys) || f.holdsRevived(u)
}

// followSuspension suspends a fed user, or lifts that, as the center has. The caller writes u.
func (f feeding) followSuspension(u *iam.User, row iam.FedUser) {
	if row.Suspended {
		suspend(f.tx, f.signOutMeta(), u, iam.DoubtOfCenter)
	} else {
		liftSuspension(f.tx, f.signOutMeta(), u, iam.DoubtOfCenter)
	}
}
