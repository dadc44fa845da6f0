package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A person whom a feed removes loses their account at once. The password and second factors that they had set up at the site stay
// dormant for iam.DormantTime, so that a mistake in a selection can be undone.

// removeFedUser deletes a fed account, and keeps its credentials unless the site is retired.
func (f feeding) removeFedUser(u iam.User) error {
	tx, m := f.tx, f.m
	center, _ := tx.Center()
	if m.Version.Predates(iam.SitesKeepCredentials) || center.Begun.Retired {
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

	f.keepKeysDormant(u, center, &d)

	if err := removeUser(tx, m, u); err != nil {
		return err
	}

	mayNeedCode := d.AwaitsFactor || len(d.Row.Passkeys) > 0
	if d.Row.ID == u.ID && (mayNeedCode || u.SitePassword || len(d.Factors)+len(d.SSHKeys)+len(d.Keys) > 0 || d.LockedUntil != 0) {
		tx.PutDormantAccount(d)
	}
	return nil
}

// welcomeBack returns the dormant credentials to an account that a feed is about to create again, except those that the
// center has ended in the meantime. The parameter is describes the user's row in that feed.
func (f feeding) welcomeBack(u *iam.User, is iam.FedRow) {
	tx, m := f.tx, f.m
	if m.Version.Predates(iam.SitesKeepCredentials) {
		return
	}

	if r, revoked := tx.Revocation(iam.RevokedUser, u.ID.String()); revoked && r.Before > m.At { // or it would revoke their new tokens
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
		u.LockedUntil = d.LockedUntil
		returned = append(returned, "+lock")
	}

	makerLockedDown := !d.PasswordMaker.IsZero() && tx.RuleMarks(d.PasswordMaker).SetupLinks > d.Index
	if d.PasswordHash != "" && d.Row.PasswordChangedAt == is.PasswordChangedAt && !makerLockedDown {
		u.PasswordHash, u.PreviousHashes, u.PasswordChangedAt, u.MustChangePassword = d.PasswordHash, d.PreviousHashes, d.PasswordChangedAt, d.MustChangePassword
		u.SitePassword = true
		returned = append(returned, "+site_password")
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

	u.AwaitsFactor = d.AwaitsFactor || (hadFactor && len(is.Passkeys) == 0 && f.lacksFactorForSite(*u))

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
	d := iam.DormantAccount{
		Row:        iam.FedRow{Kind: iam.FedKindClient, ID: c.ID},
		LockedDown: c.SiteLock != 0,
		Index:      f.m.Index,
		ExpiresAt:  f.m.At.Add(iam.DormantTime),
	}

	was, _ := f.tx.FedRow(iam.FedKindClient, c.ID)
	d.Row.Secrets = was.Secrets
	f.keepClientKeysDormant(c, center, was, &d)

	if isSecretDigest(c.SecretDigest) {
		d.SecretDigest, d.SealedSecret = c.SecretDigest, c.SealedSecret
	}
	if !f.m.Version.Predates(iam.SitesKeepCredentials) && !center.Begun.Retired &&
		(d.LockedDown || d.SecretDigest != nil || d.KeysFrom != 0) {
		f.tx.PutDormantAccount(d)
	}
}

// welcomeClientBack is like welcomeBack, for a client. A client that returns after a restore of the center needs a new
// secret.
func (f feeding) welcomeClientBack(c *iam.Client, is iam.FedRow, lapses iam.ClientLapses) {
	d, dormant := f.tx.DormantAccount(c.ID)
	if !dormant {
		return
	}
	f.tx.DeleteDormantAccount(c.ID)
	if d.ExpiresAt <= f.m.At {
		return
	}
	*c = c.WithSiteLock(d.LockedDown)
	if d.SecretDigest != nil && f.restoredAt == 0 {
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
	c.SealedSecret, c.PreviousSealed, c.OlderSecrets = nil, nil, nil
}

// factorsWereReset tells whether the center has ended all of a person's factors between two feeds.
func factorsWereReset(was, is iam.FedRow) bool {
	if is.Ends.OfOlderSites() != 0 { // Factors then also changes when only one kind ends
		return is.Ends.AllFactors > was.Factors
	}
	return was.Factors != is.Factors
}

// factorKindEnded tells whether the center has ended a factor of this kind between two feeds.
func factorKindEnded(was, is iam.FedRow, kind iam.FactorKind) bool {
	known := *was.Ends.OfFactor(kind)
	if iam.CommandVersion(was.Commands).Predates(iam.SitesKeepCredentials) {
		// The site knew only Factors, and reset all factors for it.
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

// A feed doesn't say why a person or a client is missing from it. So a site keeps people's API keys and device passwords, and decides
// when the row returns: they work again unless the center has decided something meanwhile that ends them.

// keepKeysDormant copies the keys of a person who is about to be removed.
func (f feeding) keepKeysDormant(u iam.User, center iam.Center, d *iam.DormantAccount) {
	if f.m.Version.Predates(iam.KeysOutlastDoubt) {
		return
	}

	d.LastFeed = center.Applied.PlaceInHistory()
	for _, k := range f.tx.APIKeysOf(u.ID) {
		judged := k
		if _, exists := f.tx.ClientByClientID(k.ClientID); !exists { // the client may return too
			judged.ClientID = ""
		}
		if k.SSH == nil && !access.KeyOfUserEnded(trustedMoment(f.tx, f.m), judged, u) {
			k.InDoubtSince = cmp.Or(k.InDoubtSince, u.Suspension.Since, f.m.At)
			d.Keys = append(d.Keys, k)
		}
	}

	d.KeyMakers = slices.DeleteFunc(f.tx.MadeFor(u.ID), func(made iam.MadeCredential) bool { return !isKey(made) })
}

// keysEndedBetween tells whether the center has done something to a person between two feeds that may have ended their keys.
func (f feeding) keysEndedBetween(was, is iam.FedRow) bool {
	acted := func(was, is uint64) bool { return was != is && !f.noActSince(was, is) }
	signedOut := f.restoredAt != 0 || was.Sessions != is.Sessions || was.PasswordChangedAt != is.PasswordChangedAt
	onlyRestored := f.signingOut(was, is).suspendsKeys
	lostFactor := was.Factors != is.Factors || acted(was.Ends.Passkeys, is.Ends.Passkeys) || acted(was.Ends.RecoveryCodes, is.Ends.RecoveryCodes)
	return (signedOut && !onlyRestored) || lostFactor || was.Losses.Decided != is.Losses.Decided
}

// returnKeys gives a person their dormant keys, and tells whether there were any to give.
func (f feeding) returnKeys(u iam.User, d iam.DormantAccount, is iam.FedRow) (returned bool) {
	tx := f.tx
	if f.keysEndedBetween(d.Row, is) || access.StatusOfAccount(u, f.m.At) != access.Admitted {
		return false
	}

	for _, k := range d.Keys {
		if tx.TrustedTime().Sub(k.InDoubtSince) > iam.SuspensionTime {
			continue
		}

		if i := slices.IndexFunc(d.KeyMakers, func(made iam.MadeCredential) bool { return made.ID == k.ID }); i >= 0 {
			made := d.KeyMakers[i]
			if made.EndsWithMaker && tx.RuleMarks(made.Maker).SetupLinks >= d.Index { // the maker may have been locked down
				continue
			}
			tx.PutMade(made)
		}

		tx.PutAPIKey(k)
		endDoubtOfKey(tx, f.m, u, k)
		returned = true
	}
	return returned
}

// keyAwaitsClient tells whether a site has a key whose client is gone, and may return.
func keyAwaitsClient(tx *store.Tx, id iam.ID) bool {
	k, _ := tx.APIKey(id)
	client := access.ClientNamed(&tx.Reader, k.ClientID)
	return tx.IsSite() && client != nil && client.ID.IsZero()
}

// hasRoomForDormantKeys tells whether an owner can get another key without losing those that may return with their client.
func hasRoomForDormantKeys(tx *store.Tx, m Meta, owner iam.ID) bool {
	return tx.IsSite() && len(tx.APIKeysOf(owner)) < min(iam.MaxAPIKeys, iam.MaxDevicePasswords) &&
		!m.Version.Predates(iam.KeysOutlastDoubt)
}

// keepClientKeysDormant notes which keys were valid for a client that is about to be removed. The keys stay stored, and count as ended.
func (f feeding) keepClientKeysDormant(c iam.Client, center iam.Center, was iam.FedRow, d *iam.DormantAccount) {
	_, someHaveLapsed := f.tx.Review(c.ID)
	if f.m.Version.Predates(iam.KeysOutlastDoubt) || someHaveLapsed {
		return
	}

	marks := f.tx.RuleMarks(c.ID)
	d.KeysFrom = max(access.KeysValidFrom(&f.tx.Reader, &c), marks.KeyBound, marks.CertBound)
	d.ClientID = c.ClientID
	d.FactorRequired = marks.FactorRequired
	d.Row.Digest = was.Digest
	d.Row.Sessions = was.Sessions
	d.Row.Tokens = was.Tokens
	d.LastFeed = center.Applied.PlaceInHistory()
}

// clientKeysOutlasted reports whether it is certain that the center has not ended a dormant client's keys, except
// through the lapses that the feed reports.
func (f feeding) clientKeysOutlasted(d iam.DormantAccount, is iam.FedRow) bool {
	center, _ := f.tx.Center()
	if d.LastFeed != nil && d.LastFeed.RecordsLapses && d.LastFeed.Recipient == center.Begun.Recipient {
		return d.Row.Sessions == is.Sessions || f.noActSince(d.Row.Sessions.Index, is.Sessions.Index)
	}
	return len(is.Digest) > 0 && slices.Equal(d.Row.Digest, is.Digest) && f.restoredAt == 0
}

// returnClientKeys makes people's keys for a client valid again. After a restore of the center they return suspended.
func (f feeding) returnClientKeys(c iam.Client, d iam.DormantAccount, is iam.FedRow) {
	revoked, _ := f.tx.Revocation(iam.RevokedClient, c.ClientID)
	hadNamesake := revoked.Index > d.Index // keys name their client only by its client_id
	if !f.clientKeysOutlasted(d, is) || hadNamesake || !d.KeepsKeysAt(f.tx.TrustedTime()) {
		return
	}

	marks := f.tx.RuleMarks(c.ID)
	marks.APIKeys = d.KeysFrom
	marks.FactorRequired = d.FactorRequired
	marks.Returned = f.m.Index
	f.tx.PutRuleMarks(marks)

	if d.Row.Tokens.Index != is.Tokens.Index { // the client may now exclude people whom only the site has admitted
		beginReview(f.tx, f.m, c)
	}
}

// endKeysForDormantClient removes a person's keys for a client that may return.
func (f feeding) endKeysForDormantClient(user, client iam.ID) {
	d, _ := f.tx.DormantAccount(client)
	if _, hasNamesake := f.tx.ClientByClientID(d.ClientID); d.ClientID != "" && !hasNamesake {
		removeAPIKeys(f.tx, user, func(k iam.APIKey) bool { return k.ClientID == d.ClientID })
	}
}
