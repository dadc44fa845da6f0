package access

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file says where each kind of Credentials is stored.

func ownerOfUserRow(row any) (iam.ID, bool) {
	u, ok := row.(iam.User)
	return u.ID, ok
}

func ownerOfClientRow(row any) (iam.ID, bool) {
	c, ok := row.(iam.Client)
	return c.ID, ok
}

func ownerOfLinkRow(row any) (iam.ID, bool) {
	l, ok := row.(iam.Link)
	return l.User, ok
}

func ownerOfKeyRow(row any) (iam.ID, bool) {
	k, ok := row.(iam.APIKey)
	return k.Owner, ok
}

func listPassword(ofSite bool) func(Moment, iam.ID) []Credential {
	return func(m Moment, owner iam.ID) []Credential {
		u, exists := m.State.User(owner)
		if !exists || iam.Unusable(u.PasswordHash) || u.SitePassword != ofSite {
			return nil
		}
		return []Credential{{CreatedAt: u.PasswordChangedAt, Temporary: u.MustChangePassword, stamp: u.PasswordHash}}
	}
}

// factorKind completes the row of a second factor. Nobody can make one for somebody else, except with a setup link.
func factorKind(of iam.FactorKind, k CredentialKind) CredentialKind {
	k.Fates, k.MakerLockDown, k.Activity, k.Restore = factorFates, ListedForReview, true, RestoreKeeps
	k.ownerIn = func(row any) (iam.ID, bool) {
		f, ok := row.(iam.Factor)
		return f.User, ok && f.Kind == of
	}

	k.list = func(m Moment, owner iam.ID) (all []Credential) {
		for _, f := range m.State.FactorsOf(owner) {
			if f.Kind == of {
				all = append(all, Credential{
					ID:        f.ID,
					Name:      f.Name,
					CreatedAt: f.CreatedAt,
					LastUsed:  f.LastUsed,
					Suspended: f.Suspended,
				})
			}
		}
		return all
	}
	return k
}

func listLinks(m Moment, owner iam.ID) (all []Credential) {
	for _, l := range m.State.LinksOf(owner) {
		p, _ := m.State.Provider(l.Provider)
		all = append(all, Credential{
			ID:        l.Provider,
			Name:      p.Name,
			CreatedAt: l.LinkedAt,
			LastUsed:  l.LastUsed,
			stamp:     l.Subject,
		})
	}
	return all
}

// ticketKind completes the row of a secret that an administrator passes on, and that works once.
func ticketKind(purpose iam.EmailTokenPurpose, k CredentialKind) CredentialKind {
	k.Strength, k.MakerLockDown, k.Restore = cmp.Or(k.Strength, SetsUpCredential), EndedWithMaker, RestoreEnds
	k.ownerIn = func(row any) (iam.ID, bool) {
		t, ok := row.(iam.EmailToken)
		return t.User, ok && t.Purpose == purpose
	}

	k.list = func(m Moment, owner iam.ID) []Credential {
		t, exists := m.State.EmailToken(purpose, owner)
		if !exists || TicketEnded(m, t) {
			return nil
		}
		return []Credential{{ExpiresAt: t.ExpiresAt, stamp: string(t.Digest)}}
	}

	k.count = func(m Moment) int {
		return len(slices.DeleteFunc(m.State.EmailTokens(purpose), func(t iam.EmailToken) bool { return TicketEnded(m, t) }))
	}
	return k
}

func listAPIKeys(m Moment, owner iam.ID) (all []Credential) {
	for _, k := range APIKeysOf(m, owner) {
		all = append(all, credentialOfKey(m.State, k))
	}
	return all
}

func credentialOfKey(r *store.Reader, k iam.APIKey) Credential {
	return Credential{
		Type:      k.Type(),
		Owner:     k.Owner,
		ID:        k.ID,
		Name:      k.Name,
		CreatedAt: k.CreatedAt,
		ExpiresAt: k.ExpiresAt,
		LastUsed:  k.LastUsed,
		Suspended: APIKeySuspended(r, k),
	}
}

// CredentialOfAPIKey describes a key with its maker.
func CredentialOfAPIKey(r *store.Reader, k iam.APIKey) Credential {
	c := credentialOfKey(r, k)
	for _, made := range r.MadeFor(k.Owner) {
		if made.Type == c.Type && made.ID == c.ID {
			c.Made = &made
		}
	}
	return c
}

func countKeys(of iam.CredentialType) func(Moment) int {
	return func(m Moment) int {
		return len(slices.DeleteFunc(m.State.AllAPIKeys(), func(k iam.APIKey) bool { return k.Type() != of || APIKeyEnded(m, k) }))
	}
}

func listClientSecret(m Moment, owner iam.ID) []Credential {
	c, _ := m.State.Client(owner)
	if c.SecretHash == "" && (len(c.SecretDigest) == 0 || bytes.Equal(c.SecretDigest, iam.NoSecret)) {
		return nil
	}
	return []Credential{{stamp: string(c.SecretDigest) + c.SecretHash}}
}

// isWorkingSecret is false for the placeholder of a missing secret, and if a client authenticates in another way.
func isWorkingSecret(c *iam.Client, digest []byte, hash string) bool {
	isSet := (len(digest) > 0 && !bytes.Equal(digest, iam.NoSecret)) || (hash != "" && !iam.Unusable(hash))
	return isSet && (c.AuthMethod() == iam.AuthBasic || c.Protocol == iam.ProtocolRADIUS)
}

func hasSecret(c *iam.Client) bool { return isWorkingSecret(c, c.SecretDigest, c.SecretHash) }

// LacksSecret tells whether a client should authenticate with a secret, and has none.
func LacksSecret(c *iam.Client) bool {
	return c.AuthMethod() == iam.AuthBasic && c.SAML == nil && !hasSecret(c)
}

// OldSecretsOf returns the replaced secrets of a client that still work, the one that was replaced last first.
func OldSecretsOf(c *iam.Client, now iam.Time) (all []Credential) {
	for _, s := range iam.StillInGrace(c.OldSecrets(), now) {
		if isWorkingSecret(c, s.Digest, s.Hash) {
			old := Credential{Type: iam.TypeClientSecret, Owner: c.ID, Name: "replaced", ExpiresAt: s.Until}
			old.stamp = string(s.Digest) + s.Hash
			all = append(all, old)
		}
	}
	return all
}
