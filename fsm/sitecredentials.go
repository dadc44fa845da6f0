package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// When a credential ends at the center, the user's credentials of that kind end at the sites too. This file looks at
// the rows that a command wrote, so that a new command cannot forget it. Sessions and API keys are ended through
// iam.Withdrawal.Sessions.

// followAtSites notes for the sites what a command has ended at the center.
func followAtSites(tx *store.Tx, m Meta, cmd Command, before *store.Reader, changes []store.Change) {
	if tx.SiteCount() == 0 {
		return
	}

	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User:
			followUserAtSites(tx, m, before, row, c.Deleted)
		case iam.Factor:
			if _, kept := tx.Factor(row.User, row.ID); c.Deleted && !kept {
				endAtSites(tx, m, row.User, func(p *iam.SitePerson) { *p.Ends.OfFactor(row.Kind) = m.Index })
			}
		case iam.SSHKey:
			if _, kept := tx.SSHKey(row.User, row.ID); c.Deleted && !kept {
				endAtSites(tx, m, row.User, func(p *iam.SitePerson) { p.Ends.SSHKeys = m.Index })
			}
		case iam.Link:
			if c.Deleted {
				followUnlinkAtSites(tx, m, before, row)
			}
		}
	}

	switch c := cmd.(type) {
	case *RevokeSetupLink:
		endAtSites(tx, m, c.User, func(p *iam.SitePerson) { p.Ends.Links = m.Index })
	case *LockDownUser:
		endAtSites(tx, m, c.ID, func(p *iam.SitePerson) {
			p.Ends.Links, p.Ends.LockDown = m.Index, m.Index
			endSitePasswords(tx, m, p)
		})
	case *OffboardUser:
		if len(changes) > 0 { // it was not refused
			endEverythingAtSites(tx, m, c.ID)
		}
	case *LockDownClient:
		if len(changes) > 0 {
			withdrawFromSites(tx, m, c.ID, func(w *iam.Withdrawal) { w.Secrets = m.Index })
		}
	}
}

func followUserAtSites(tx *store.Tx, m Meta, before *store.Reader, u iam.User, deleted bool) {
	old, existed := before.User(u.ID)
	switch {
	case deleted:
		tx.DeleteSitePerson(u.ID)
	case !existed:
		if w := tx.Withdrawal(u.ID); w.ExpiresAt != 0 { // an import brings a deleted account back, but not its dormant credentials
			w.ExpiresAt = 0
			tx.PutWithdrawal(w)
			endEverythingAtSites(tx, m, u.ID)
		}
	case old.PasswordChangedAt != u.PasswordChangedAt && tx.SitePerson(u.ID).Version != 0: // without a SitePerson, the date is enough
		endAtSites(tx, m, u.ID, func(p *iam.SitePerson) { endSitePasswords(tx, m, p) })
	}
}

// followUnlinkAtSites ends the passwords that stood in for a provider at sites.
func followUnlinkAtSites(tx *store.Tx, m Meta, before *store.Reader, link iam.Link) {
	u, _ := tx.User(link.User)
	provider, _ := before.Provider(link.Provider)
	isDirectory := provider.Kind == iam.ProviderLDAP
	if !isDirectory && (!iam.Unusable(u.PasswordHash) || ownerOf(tx, m, u).IsDirectory()) {
		return
	}
	if old, _ := before.User(u.ID); old.Ownership.Provider == link.Provider && passesToNextOwner(old, u) {
		return
	}

	endAtSites(tx, m, link.User, func(p *iam.SitePerson) {
		p.LeftDirectory, p.Stamp = false, iam.PasswordStamp{}
		p.LostProvider = !isDirectory && len(tx.LinksOf(u.ID)) == 0
		endSitePasswords(tx, m, p)
	})
}

// passesToNextOwner tells whether an account was handed to another provider, or waits for that because its owner was
// deleted. The password for sites then stays like the keys, because a crew at sea can't choose a new one.
func passesToNextOwner(old, u iam.User) bool {
	isHandedOver := u.OwnedByProvider() && u.Ownership.Provider != old.Ownership.Provider
	return (isHandedOver || u.Ownership.StoppedWithOwner) && !isMoved(old, u)
}

// changeSitePerson writes what the center knows about a user for its sites, unless the user is gone.
func changeSitePerson(tx *store.Tx, m Meta, user iam.ID, change func(*iam.SitePerson)) (exists bool) {
	if _, exists = tx.User(user); exists {
		p := tx.SitePerson(user)
		change(&p)
		p.Version = m.Index
		tx.PutSitePerson(p)
	}
	return exists
}

// endAtSites is changeSitePerson for a change that takes something away, which is pending until the sites confirm it.
func endAtSites(tx *store.Tx, m Meta, user iam.ID, change func(*iam.SitePerson)) {
	if changeSitePerson(tx, m, user, change) && tx.Withdrawal(user).Index != m.Index {
		withdrawFromSites(tx, m, user, func(*iam.Withdrawal) {})
	}
}

// endSitePasswords drops the password that the center keeps for sites, and has sites end those that were set there.
func endSitePasswords(tx *store.Tx, m Meta, p *iam.SitePerson) {
	u, _ := tx.User(p.User)
	p.Password, p.UnusedSince = iam.KeptPassword{}, 0
	p.PasswordEndedAt = max(m.At, p.PasswordEndedAt+1, u.PasswordChangedAt+1) // sites only notice a date that differs
}

// endFirstFactorsAtSites also reaches what was set up at a site, and so has no row here whose end could be followed.
func endFirstFactorsAtSites(tx *store.Tx, m Meta, user iam.ID) {
	if tx.SiteCount() == 0 && tx.SitePerson(user).Password.Hash == "" {
		return
	}

	endAtSites(tx, m, user, func(p *iam.SitePerson) {
		p.Ends.Passkeys, p.Ends.SSHKeys, p.Ends.Links = m.Index, m.Index, m.Index
		endSitePasswords(tx, m, p)
	})
}

func endEverythingAtSites(tx *store.Tx, m Meta, user iam.ID) {
	endAtSites(tx, m, user, func(p *iam.SitePerson) {
		p.Ends.Links = m.Index
		endSitePasswords(tx, m, p)
	})
	noteFactorReset(tx, m, user)
	noteSignOut(tx, m, user)
}

// EndSiteCredentials ends a person's passwords for sites, and with them the sessions, API keys and links that they have there.
// Invariant: nothing changes about how they sign in at the center.
type EndSiteCredentials struct {
	User        iam.ID `cbor:"1,keyasint"`
	WithFactors bool   `cbor:"2,keyasint,omitempty"` // also the second factors that were set up at sites
	// Only, if set, ends just this type of second factor or key, and nothing else.
	Only iam.CredentialType `cbor:"1192,keyasint,omitempty"`
}

func (c *EndSiteCredentials) event() Event {
	return Event{"user.site_credentials_ended", c.User.String()}
}

// Validate implements Command.
func (c *EndSiteCredentials) Validate() error {
	if c.Only != "" && new(iam.CredentialEnds).OfType(c.Only) == nil {
		return iam.Errorf(iam.InternalError, "Only second factors and SSH keys can be ended at sites by their type.")
	}
	return nil
}

func (c *EndSiteCredentials) apply(tx *store.Tx, m Meta) (any, error) {
	switch _, exists := tx.User(c.User); {
	case !exists:
		return nil, noUser()
	case tx.SiteCount() == 0:
		return nil, errNoSites()
	case c.Only != "":
		endAtSites(tx, m, c.User, func(p *iam.SitePerson) { *p.Ends.OfType(c.Only) = m.Index })
	case c.WithFactors:
		endEverythingAtSites(tx, m, c.User)
	default:
		endAtSites(tx, m, c.User, func(p *iam.SitePerson) { endSitePasswords(tx, m, p) })
	}
	return nil, nil
}

func errNoSites() error { return iam.Errorf(iam.Conflict, "This cluster has no sites.") }
