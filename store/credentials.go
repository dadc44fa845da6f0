package store

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

var (
	madeCredentials = table[iam.MadeCredential]{
		bucket: "made",
		key:    madeKey,
		indexes: []index[iam.MadeCredential]{
			{bucket: "made_by_maker", keys: func(c *iam.MadeCredential) [][]byte {
				if c.Maker.IsZero() {
					return nil
				}
				return [][]byte{makerKey(c.Maker, c.EndsWithMaker)}
			}},
			{bucket: "made_by_expiry", keys: func(c *iam.MadeCredential) [][]byte { return instant(c.ExpiresAt) }},
		},
	}
	ruleMarks = table[iam.RuleMarks]{
		bucket: "rule_marks",
		common: true,
		key:    func(m *iam.RuleMarks) []byte { return m.Subject[:] },
	}
	leakedSecrets = table[iam.LeakedSecret]{
		bucket: "leaked_secrets",
		key:    func(s *iam.LeakedSecret) []byte { return s.Digest },
	}
)

func madeKey(c *iam.MadeCredential) []byte { return append(pair(c.Owner, c.ID), c.Type...) }

func makerKey(maker iam.ID, ends bool) []byte {
	if ends {
		return append(maker[:], 1)
	}
	return append(maker[:], 0)
}

// MadeFor returns the records of who created the credentials of a user or a client.
func (r *Reader) MadeFor(owner iam.ID) (all []iam.MadeCredential) {
	c := r.bucket(madeCredentials.bucket).cursor()
	for k, data := c.Seek(owner[:]); len(k) > len(owner) && iam.ID(k[:len(owner)]) == owner; k, data = c.Next() {
		if row, ok := madeCredentials.read(r, data); ok {
			all = append(all, row)
		}
	}
	return all
}

// OwnersOfMade returns the users and clients for whom somebody of one of these ranks has created a credential. The
// operator does not count.
func (r *Reader) OwnersOfMade(ranks ...iam.MakerRank) (owners []iam.ID) {
	const maker, madeAs = 4, 8
	c := r.bucket(madeCredentials.bucket).cursor()
	for k, row := c.First(); k != nil; k, row = c.Next() {
		rank := iam.MakerRank(fieldOfRow(row, madeAs).number)
		if slices.Contains(ranks, rank) && fieldOfRow(row, maker).body != nil {
			owners = append(owners, iam.ID(k))
		}
	}
	return slices.Compact(owners)
}

// MadeBy returns up to most credentials that a user or a client created for others. endsWithMaker selects either those
// that end with a lock-down of their maker, or all the others.
func (r *Reader) MadeBy(maker iam.ID, endsWithMaker bool, most int) []iam.MadeCredential {
	return madeCredentials.under(r, "made_by_maker", makerKey(maker, endsWithMaker), most)
}

// PutMade records the maker of a credential.
func (tx *Tx) PutMade(c iam.MadeCredential) { madeCredentials.put(tx, c) }

// DeleteMade forgets the maker of a credential.
func (tx *Tx) DeleteMade(c iam.MadeCredential) { madeCredentials.remove(tx, madeKey(&c)) }

// RuleMarks returns the marks of a user, group, role or client, and those of the settings for the zero id. Most subjects have none.
func (r *Reader) RuleMarks(subject iam.ID) iam.RuleMarks {
	marks, _ := ruleMarks.get(r, subject[:])
	marks.Subject = subject
	return marks
}

// PutRuleMarks writes the marks of a subject.
func (tx *Tx) PutRuleMarks(m iam.RuleMarks) { ruleMarks.put(tx, m) }

// DeleteRuleMarks removes the marks of a subject that is gone.
func (tx *Tx) DeleteRuleMarks(subject iam.ID) { ruleMarks.remove(tx, subject[:]) }

// IsLeakedSecret tells whether a client had the secret with this digest when it was locked down.
func (r *Reader) IsLeakedSecret(digest []byte) bool {
	return len(digest) > 0 && r.bucket(leakedSecrets.bucket).get(digest) != nil
}

// PutLeakedSecret records that no client may be given the secret with this digest.
func (tx *Tx) PutLeakedSecret(digest []byte) { leakedSecrets.put(tx, iam.LeakedSecret{Digest: digest}) }

// EmailTokens returns all email tokens of one purpose, except those that a new epoch has ended. Some may have expired.
func (r *Reader) EmailTokens(purpose iam.EmailTokenPurpose) (all []iam.EmailToken) {
	sieve, c := r.sieve(), r.bucket(tickets.bucket).cursor()
	for k, data := c.Seek(ticketKey(purpose, iam.ID{})); k != nil; k, data = c.Next() {
		row, ok := tickets.read(r, data)
		if !ok || row.Purpose != purpose {
			break
		}
		if sieve.ticket(&row) {
			all = append(all, row)
		}
	}
	return all
}

// APIKeys returns up to most API keys, device passwords and SSH certificates after the given id, in the order of ids.
func (r *Reader) APIKeys(after iam.ID, most int) []iam.APIKey {
	return apiKeys.page(r, start(after), most)
}

// AllAPIKeys returns everybody's API keys, oldest first, including those that are no longer valid.
func (r *Reader) AllAPIKeys() []iam.APIKey { return apiKeys.page(r, nil, math.MaxInt) }
