package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A feed doesn't say why a person or a client is missing from it. So a site keeps people's API keys and device passwords, and decides
// when the row returns: they work again unless the center has decided something meanwhile that ends them.

// keepKeysDormant copies the keys of a person who is about to be removed.
func (f feeding) keepKeysDormant(u iam.User, center iam.Center, d *iam.DormantAccount) {
	if !f.m.Has(ruleKeysOutlastDoubt) {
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

// followLosses ends what a fed person has at the applications that they have lost since the last feed.
func (f feeding) followLosses(old, u iam.User, was, is iam.MembershipLosses) {
	m := f.m
	m.inferred = is.OnlyInferredSince(was) || f.noActSince(was.Decided, is.Decided)
	withdrawApplications(f.tx, m, old, u)
	if is.Decided != was.Decided { // the loss may concern a dormant client, whose keys count as ended until it returns
		removeEndedAPIKeys(f.tx, m, u.ID)
	}
}

// keyAwaitsClient tells whether a site has a key whose client is gone, and may return.
func keyAwaitsClient(tx *store.Tx, m Meta, id iam.ID) bool {
	k, _ := tx.APIKey(id)
	client := access.ClientNamed(&tx.Reader, k.ClientID)
	return m.Has(ruleKeysOutlastDoubt) && tx.IsSite() && client != nil && client.ID.IsZero()
}

// hasRoomForDormantKeys tells whether an owner can get another key without losing those that may return with their client.
func hasRoomForDormantKeys(tx *store.Tx, m Meta, owner iam.ID) bool {
	return m.Has(ruleKeysOutlastDoubt) && tx.IsSite() && len(tx.APIKeysOf(owner)) < min(iam.MaxAPIKeys, iam.MaxDevicePasswords)
}

// keepClientKeysDormant notes which keys were valid for a client that is about to be removed. The keys stay stored, and count as ended.
func (f feeding) keepClientKeysDormant(c iam.Client, center iam.Center, was iam.FedRow, d *iam.DormantAccount) {
	_, someHaveLapsed := f.tx.Review(c.ID)
	if !f.m.Has(ruleKeysOutlastDoubt) || someHaveLapsed {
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

// clientKeysOutlasted tells whether the center can't have ended a dormant client's keys without saying so in a lapse.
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
