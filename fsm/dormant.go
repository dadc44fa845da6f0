package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A person whom a feed removes loses their account at once. The password and second factors that they had set up at the site stay
// dormant for iam.DormantTime, so that a mistake in a selection can be undone.

// removeFedUser deletes a fed account, and keeps its credentials unless the site is retired.
func (f feeding) removeFedUser(u iam.User) error {
	tx, m := f.tx, f.m
	center, _ := tx.Center()
	if m.Version < iam.SiteCredentialsSince || center.Begun.Retired {
		return removeUser(tx, m, u)
	}
	d := iam.DormantAccount{Index: m.Index, ExpiresAt: m.At.Add(iam.DormantTime), AwaitsFactor: u.AwaitsFactor}
	d.Row, _ = tx.FedRow(iam.FedKindUser, u.ID)
	d.Factors = slices.DeleteFunc(tx.FactorsOf(u.ID), func(factor iam.Factor) bool { return slices.Contains(d.Row.Passkeys, factor.ID) })
	d.SSHKeys = slices.DeleteFunc(tx.SSHKeysOf(u.ID), func(k iam.SSHKey) bool { return k.Fed })
	if u.SitePassword {
		d.PasswordHash, d.PreviousHashes, d.PasswordChangedAt, d.MustChangePassword = u.PasswordHash, u.PreviousHashes, u.PasswordChangedAt, u.MustChangePassword
	}
	if iam.LockHasNoEnd(u.LockedUntil) {
		d.LockedUntil = u.LockedUntil
	}
	for _, made := range tx.MadeFor(u.ID) {
		if made.Type == iam.TypeSitePassword && made.EndsWithMaker {
			d.PasswordMaker = made.Maker
		}
	}
	d.Guarded = hasGuardedAccess(tx, m, u)
	f.keepKeysDormant(u, center, &d)
	if err := removeUser(tx, m, u); err != nil {
		return err
	}
	mayNeedCode := m.Has(ruleRecoveryEndsCredentials) && (d.AwaitsFactor || len(d.Row.Passkeys) > 0)
	if d.Row.ID == u.ID && (mayNeedCode || u.SitePassword || len(d.Factors)+len(d.SSHKeys)+len(d.Keys) > 0 || d.LockedUntil != 0) {
		tx.PutDormantAccount(d)
	}
	return nil
}

// welcomeBack gives an account that a feed is about to create its dormant credentials, apart from those that the center has ended
// meanwhile. is describes the row in that feed.
func (f feeding) welcomeBack(u *iam.User, is iam.FedRow) {
	tx, m := f.tx, f.m
	if m.Version < iam.SiteCredentialsSince {
		return
	}
	if r, revoked := tx.Revocation(iam.RevokedUser, u.ID.String()); revoked && r.Before > m.At { // or it would reach their new tokens
		r.Before, r.Index = m.At, m.Index
		tx.PutRevocation(r)
	}
	d, dormant := tx.DormantAccount(u.ID)
	if !dormant {
		return
	}
	tx.DeleteDormantAccount(u.ID)
	if d.ExpiresAt <= m.At {
		return
	}
	d.Row = f.withoutUndoneActs(d.Row, is)
	var returned []string
	if d.LockedUntil != 0 {
		u.LockedUntil, returned = d.LockedUntil, append(returned, "+lock")
	}
	makerLockedDown := !d.PasswordMaker.IsZero() && tx.RuleMarks(d.PasswordMaker).SetupLinks > d.Index
	if d.PasswordHash != "" && d.Row.PasswordChangedAt == is.PasswordChangedAt && !makerLockedDown {
		u.PasswordHash, u.PreviousHashes, u.PasswordChangedAt, u.MustChangePassword = d.PasswordHash, d.PreviousHashes, d.PasswordChangedAt, d.MustChangePassword
		u.SitePassword, returned = true, append(returned, "+site_password")
	}
	hadFactor := len(d.Factors)+len(d.Row.Passkeys) > 0
	factors := slices.DeleteFunc(d.Factors, func(factor iam.Factor) bool {
		_, taken := tx.FactorByCredential(factor.Credential)
		return taken || factorsWereReset(d.Row, is) || factorKindEnded(d.Row, is, factor.Kind) || (factor.Kind == iam.FactorPasskey && f.sharesPasskeys)
	})
	if slices.ContainsFunc(factors, func(factor iam.Factor) bool { return factor.Kind != iam.FactorRecovery }) {
		for _, factor := range factors {
			tx.PutFactor(factor)
		}
		returned = append(returned, "+factors")
	}
	u.AwaitsFactor = d.AwaitsFactor || (hadFactor && len(is.Passkeys) == 0 && f.lacksFactorForSite(*u, d.Guarded))
	if d.Guarded {
		markGuarded(tx, m, u.ID, m.Index)
	}
	if len(d.SSHKeys) > 0 && !siteSSHKeysEnded(d.Row, is) {
		for _, k := range d.SSHKeys {
			tx.PutSSHKey(k)
		}
		returned = append(returned, "+ssh_keys")
	}
	if f.returnKeys(*u, d, is) {
		returned = append(returned, "+api_keys")
	}
	granted(tx, m, "user.site_credentials_returned", u.ID.String(), returned)
}

// keepClientDormant keeps the secret that the site gave a client which the feed removes, and the site's lock-down of it.
func (f feeding) keepClientDormant(c iam.Client) {
	center, _ := f.tx.Center()
	d := iam.DormantAccount{Row: iam.FedRow{Kind: iam.FedKindClient, ID: c.ID}, LockedDown: c.SiteLock != 0, Index: f.m.Index, ExpiresAt: f.m.At.Add(iam.DormantTime)}
	was, _ := f.tx.FedRow(iam.FedKindClient, c.ID)
	d.Row.Secrets = was.Secrets
	f.keepClientKeysDormant(c, center, was, &d)
	if isSecretDigest(c.SecretDigest) {
		d.SecretDigest, d.SealedSecret = c.SecretDigest, c.SealedSecret
	}
	if f.m.Version >= iam.SiteCredentialsSince && !center.Begun.Retired && (d.LockedDown || d.SecretDigest != nil || d.KeysFrom != 0) {
		f.tx.PutDormantAccount(d)
	}
}

// welcomeClientBack is welcomeBack for a client. After a restore of the center it needs a new secret, like every client that returns then.
func (f feeding) welcomeClientBack(c *iam.Client, is iam.FedRow, lapses iam.ClientLapses) {
	d, dormant := f.tx.DormantAccount(c.ID)
	if !dormant {
		return
	}
	if f.tx.DeleteDormantAccount(c.ID); d.ExpiresAt <= f.m.At {
		return
	}
	if *c = c.WithSiteLock(d.LockedDown); d.SecretDigest != nil && f.restoredAt == 0 {
		c.SecretDigest, c.SealedSecret = d.SecretDigest, d.SealedSecret
	}
	f.endLockedDownSecrets(c, d.Row, is)
	f.returnClientKeys(*c, d, is)
	f.followClientLapses(*c, lapses)
}

// endLockedDownSecrets ends the secrets that the site gave a client, if the center has locked the client down between two feeds.
func (f feeding) endLockedDownSecrets(c *iam.Client, was, is iam.FedRow) {
	if is.Secrets <= was.Secrets {
		return
	}
	noteLeakedSecrets(f.tx, f.m, *c) // or an apply file at the site would bring them back
	dateLockDown(f.tx, f.m, *c)
	c.SecretDigest, c.SecretHash, c.PreviousDigest, c.PreviousHash, c.PreviousUntil = iam.NoSecret, "", nil, "", 0
	c.SealedSecret, c.PreviousSealed = nil, nil
}

// factorsWereReset tells whether the center has ended all of a person's factors between two feeds.
func factorsWereReset(was, is iam.FedRow) bool {
	if is.Ends.OfOlderSites() != 0 { // Factors also changes for one kind then
		return is.Ends.AllFactors > was.Factors
	}
	return was.Factors != is.Factors
}

// factorKindEnded tells whether the center has ended a factor of this kind between two feeds.
func factorKindEnded(was, is iam.FedRow, kind iam.FactorKind) bool {
	known := *was.Ends.OfFactor(kind)
	if was.Commands < iam.SiteCredentialsSince { // the site knew only Factors, and reset all factors for it
		known = was.Factors
	}
	return *is.Ends.OfFactor(kind) > known
}

// maxForgotten bounds the rows that one step of a retired site's last feed removes.
const maxForgotten = 200

// forgetRetiredPeople removes what a retired site still has about fed people, and tells whether more may be left.
func forgetRetiredPeople(tx *store.Tx, center iam.Center) (more bool) {
	if !center.Begun.Retired {
		return false
	}
	dormant, names := tx.FirstDormantAccounts(maxForgotten), tx.FirstBlockedNames(maxForgotten)
	for _, d := range dormant {
		tx.DeleteDormantAccount(d.Row.ID)
	}
	for _, n := range names {
		tx.DeleteBlockedNames(n.User)
	}
	return len(dormant) == maxForgotten || len(names) == maxForgotten
}
