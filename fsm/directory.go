package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// FollowDirectory records an LDAP directory's answer about a person whose account it owns. Invariant: an answer never
// replaces a later one; a person who has left is admitted nowhere until they are back in the directory; leaving and a
// new password sign the person out everywhere. It has no value.
type FollowDirectory struct {
	Link iam.Link `cbor:"1,keyasint"` // the link that was used to ask the directory
	// AskedAfter is a log index that was applied before the directory was asked.
	AskedAfter uint64               `cbor:"2,keyasint"`
	Left       bool                 `cbor:"3,keyasint,omitempty"` // the directory does not admit the person
	Stamp      iam.PasswordStamp    `cbor:"4,keyasint,omitzero"`
	Checksum   iam.PasswordChecksum `cbor:"5,keyasint,omitzero"` // set only if Stamp is not exact
	// Missing says that Left is only inferred, because the entry can't be found or read. The person is then suspended.
	Missing bool `cbor:"1180,keyasint,omitempty"`
}

// event is zero because apply writes entries for what changes.
func (*FollowDirectory) event() Event { return Event{} }

// Validate implements Command.
func (c *FollowDirectory) Validate() error {
	if c.Missing && !c.Left {
		return iam.Errorf(iam.InternalError, "A directory can't admit a person whose entry is missing.")
	}
	return (&NoteDirectoryAnswer{Link: c.Link, Stamp: c.Stamp}).Validate()
}

// Effects reports whether the command would change anything, and whether it would find a new password. The periodic
// check uses it to avoid needless writes.
func (c *FollowDirectory) Effects(r *store.Reader) (changes, newPassword bool) {
	u, _ := r.User(c.Link.User)
	link := access.OwnerOf(r, u).Link
	if u.OwnedByProvider() || link.Provider != c.Link.Provider || link.Subject != c.Link.Subject || link.Answered > c.AskedAfter {
		return false, false
	}
	news, newPassword := c.comparePassword(link)
	return news || c.Left != u.LeftDirectory || c.suspends(u, r.Now()) != u.SuspendedBy(iam.DoubtOfDirectory), newPassword
}

// suspends reports whether the person is suspended after this answer. A missing entry never turns a certain departure
// into a suspension. Once a suspension is overdue, it becomes a certain departure.
func (c *FollowDirectory) suspends(u iam.User, now iam.Time) bool {
	inDoubt := u.SuspendedBy(iam.DoubtOfDirectory) && !u.Suspension.OverdueAt(now)
	return c.Missing && (inDoubt || !u.LeftDirectory)
}

// comparePassword reports whether the stamp and the checksum replace those of the link, and whether they show a new
// password. An inexact stamp alone is no evidence of a new password. Otherwise, a new phone number would end all of a
// person's device passwords.
func (c *FollowDirectory) comparePassword(link iam.Link) (news, newPassword bool) {
	switch {
	case c.Left:
		return false, false
	case link.Answered == 0:
		return true, false
	case c.Stamp.Exact:
		news = c.Stamp != link.Stamp
		return news, news && showsNewPassword(link.Stamp, c.Stamp)
	case c.Checksum.Value == 0, c.Checksum == link.Checksum:
		return false, false
	case link.Checksum.Value == 0, c.Checksum.OfEntry != link.Checksum.OfEntry, c.Checksum.Generation != link.Checksum.Generation:
		return true, false
	}

	// An unchanged entry may accept several passwords, such as one that ends with a one-time code.
	news = c.Checksum.OfEntry || c.Stamp != link.Stamp || c.Stamp.Value == ""
	return news, news
}

// showsNewPassword reports whether an exact stamp that differs from the known stamp means a new password. An entry gets
// its first exact stamp with a new password, but also when the search account gains the permission to read an old
// stamp. So a first exact stamp counts only if it is not older than the known stamp.
func showsNewPassword(known, exact iam.PasswordStamp) bool {
	second := func(s iam.PasswordStamp) string { return s.Value[:min(len(s.Value), len("YYYYMMDDhhmmss"))] }
	return known.Exact || second(exact) >= second(known)
}

func (c *FollowDirectory) apply(tx *store.Tx, m Meta) (any, error) {
	changes, newPassword := c.Effects(&tx.Reader)
	if !changes {
		return nil, nil
	}

	u, _ := tx.User(c.Link.User)
	owner := ownerOf(tx, m, u)
	if news, _ := c.comparePassword(owner.Link); news {
		owner.Link.Stamp, owner.Link.Checksum = c.Stamp, c.Checksum
	}

	owner.Link.Answered = m.Index
	tx.PutLink(owner.Link)

	if c.Left {
		m = m.because(iam.CauseLeftDirectory)
	}

	suspends := c.suspends(u, tx.TrustedTime())
	if c.Left != u.LeftDirectory || suspends != u.SuspendedBy(iam.DoubtOfDirectory) {
		if suspends {
			suspend(tx, m, &u, iam.DoubtOfDirectory)
		} else {
			liftSuspension(tx, m, &u, iam.DoubtOfDirectory)
		}

		if !c.Left {
			endLockout(tx, m, &u)
			granted(tx, m, "user.returned_to_directory", u.ID.String(), []string{owner.Directory})
		} else if !u.LeftDirectory {
			granted(tx, m, "user.left_directory", u.ID.String(), []string{owner.Directory})
		}

		u.LeftDirectory = c.Left
		u.OwningDirectory = owner.Directory
		putChangedUser(tx, m, u)
	}

	if newPassword {
		setPasswordLost(tx, m, u.ID, false)
		granted(tx, m, "password.changed_in_directory", u.ID.String(), []string{owner.Directory})
	}
	if (c.Left && !suspends) || newPassword {
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
		endSessionsOf(tx, m, u.ID)
	}
	return nil, nil
}

// NoteDirectoryFaults stores what the last check of a provider has found, so that every node can ring the alarm. An
// outage pauses the provider's iam.OwnerLimits. Invariant: it ends nobody's access, and keeps the provider's version. It
// has no value.
type NoteDirectoryFaults struct {
	Provider iam.ID              `cbor:"1,keyasint"`
	Faults   iam.DirectoryFaults `cbor:"2,keyasint,omitempty"`
}

func (*NoteDirectoryFaults) event() Event { return Event{} }

// Validate implements Command.
func (*NoteDirectoryFaults) Validate() error { return nil }

func (c *NoteDirectoryFaults) apply(tx *store.Tx, m Meta) (any, error) {
	p, exists := tx.Provider(c.Provider)
	if !exists {
		return nil, noProvider()
	}
	if !m.Version.Predates(iam.ProvidersOwnAccounts) {
		p.Outages = outagesAfter(p, c.Faults, m.At)
	}

	p.Faults = c.Faults
	tx.PutProvider(p)
	return nil, nil
}

// NoteSubgroups stores iam.Link.Subgroups. Invariant: it changes nothing else, and ignores a link that is gone or replaced. It has no
// value.
type NoteSubgroups struct {
	Link iam.Link `cbor:"1,keyasint"`
}

func (*NoteSubgroups) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteSubgroups) Validate() error {
	if len(c.Link.Subgroups) > iam.MaxSubgroupsSize {
		return iam.Errorf(iam.InternalError, "The names of a person's subgroups must not be longer than %d bytes together.", iam.MaxSubgroupsSize)
	}
	return nil
}

func (c *NoteSubgroups) apply(tx *store.Tx, _ Meta) (any, error) {
	link, exists := tx.Link(c.Link.User, c.Link.Provider)
	if exists && link.Subject == c.Link.Subject {
		link.Subgroups = c.Link.Subgroups
		tx.PutLink(link)
	}
	return nil, nil
}

// NewOwner hands an account to an LDAP directory, to an OpenID or SAML provider, or with neither field to Keystone.
type NewOwner struct {
	Link     *iam.Link `cbor:"1,keyasint,omitempty"` // to the person's entry in a directory
	Provider iam.ID    `cbor:"270,keyasint,omitzero"`
	// KeepLocal, without the other fields, sets iam.Ownership.KeptLocal. An account that is local already loses nothing.
	KeepLocal bool `cbor:"330,keyasint,omitempty"`
}

// ownerOf returns the owner of an account.
func ownerOf(tx *store.Tx, m Meta, u iam.User) access.AccountOwner {
	if m.Version.Predates(iam.AccountsHaveOwners) {
		return access.AccountOwner{}
	}
	return access.OwnerOf(&tx.Reader, u)
}

// transferAccount changes the owner in u, which the caller writes.
func transferAccount(tx *store.Tx, m Meta, u *iam.User, to NewOwner) error {
	switch {
	case !to.Provider.IsZero():
		return handOver(tx, m, u, to.Provider)
	case to.Link == nil && u.OwnedByProvider():
		announceOwner(tx, m, u.ID, ownerOf(tx, m, *u), access.AccountOwner{})
		leaveProvider(tx, m, u)
		return nil
	case to.Link == nil && to.KeepLocal:
		u.Ownership.KeptLocal = true
		if ownerOf(tx, m, *u).IsLocal() {
			granted(tx, m, "user.owner_changed", u.ID.String(), []string{"+" + access.OwnerLocal})
			return nil
		}
	}
	return transferWithDirectory(tx, m, u, to.Link)
}

// transferWithDirectory hands an account to the directory of a link, or with nil from a directory to Keystone. No
// password, SSH key or session passes from one owner to the next.
func transferWithDirectory(tx *store.Tx, m Meta, u *iam.User, link *iam.Link) error {
	was, next := ownerOf(tx, m, *u), access.AccountOwner{}
	if link != nil {
		p, _ := tx.Provider(link.Provider)
		if p.Kind != iam.ProviderLDAP || p.Disabled || link.User != u.ID || link.Check() != nil {
			return noProvider()
		}
		if other, taken := tx.LinkBySubject(p.ID, link.Subject); taken && other.User != u.ID {
			return iam.Errorf(iam.Conflict, "This directory user is already linked to another Keystone account.")
		}

		next.Directory = p.Name
	}

	unlinkDirectories(tx, m, u)
	if link != nil {
		forgetMembershipsFrom(tx, m, u, link.Provider) // what an earlier link left behind
		dropMembershipsFrom(tx, m, u.ID, link.Provider)
		putLink(tx, m, *link)
	}

	u.OwningDirectory, u.PasswordHash, u.PasswordChangedAt = next.Directory, iam.UnusableHash, m.At
	u.MustChangePassword, u.LeftDirectory = false, false
	u.PasswordLost = u.PasswordLost && link != nil // another entry may have the same password
	liftSuspension(tx, m, u, iam.DoubtOfDirectory)
	leaveProvider(tx, m, u)

	endCredentials(tx, m, u.ID, access.OwnerChanged)
	endSessionsOf(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	announceOwner(tx, m, u.ID, was, next)
	return nil
}

// leaveDirectory ends a directory's ownership, and no credential. The caller writes u.
func leaveDirectory(tx *store.Tx, m Meta, u *iam.User) {
	unlinkDirectories(tx, m, u)
	liftSuspension(tx, m, u, iam.DoubtOfDirectory)
	u.OwningDirectory, u.LeftDirectory = "", false
}

func unlinkDirectories(tx *store.Tx, m Meta, u *iam.User) {
	for _, l := range tx.LinksOf(u.ID) {
		if p, _ := tx.Provider(l.Provider); p.Kind == iam.ProviderLDAP {
			forgetMembershipsFrom(tx, m, u, p.ID)
			deleteLink(tx, m, l.User, l.Provider)
		}
	}
}

// forgetMembershipsFrom is dropMembershipsFrom for a user whom the caller writes.
func forgetMembershipsFrom(tx *store.Tx, m Meta, u *iam.User, provider iam.ID) {
	if !m.Version.Predates(iam.MembershipsHaveTerms) {
		*u = access.WithoutMembershipsFrom(&tx.Reader, *u, provider)
	}
}

// withdrawOwner signs a user out, however they signed in, if the directory that owns the account is being disabled or
// deleted. For an account from an earlier release, it also records the owner, because the link may be deleted next.
func withdrawOwner(tx *store.Tx, m Meta, user, provider iam.ID) {
	u, _ := tx.User(user)
	owner := ownerOf(tx, m, u)
	if !owner.IsDirectory() || owner.Provider.ID != provider {
		return
	}

	endSessionsOf(tx, m, u.ID)
	noteSignOut(tx, m, u.ID)

	if u.OwningDirectory != owner.Directory {
		u.OwningDirectory = owner.Directory
		touchUser(tx, u)
	}
}

// removeConnectedAccounts removes the links of a user, except the one to the owner of the account.
func removeConnectedAccounts(tx *store.Tx, m Meta, u iam.User) {
	owner := ownerOf(tx, m, u)
	for _, l := range tx.LinksOf(u.ID) {
		if l.Provider != owner.Provider.ID {
			deleteLink(tx, m, l.User, l.Provider)
		}
	}
}

// removeAddedLinks removes every link that a thief could have added. An account that has no password anywhere keeps those with which
// it was created, imported or linked automatically.
func removeAddedLinks(tx *store.Tx, m Meta, u iam.User) {
	if !iam.Unusable(u.PasswordHash) || !ownerOf(tx, m, u).IsLocal() {
		removeConnectedAccounts(tx, m, u)
		return
	}

	imported, _ := tx.Imported(iam.ImportUser, u.ID)
	added := slices.DeleteFunc(tx.LinksOf(u.ID), func(l iam.Link) bool {
		isAutomatic := !m.Version.Predates(iam.AutomaticLinkStays) && access.WasLinkedAutomatically(&tx.Reader, u, l)
		return m.Version.Predates(iam.MailboxesAreClaimed) || l.LinkedAt == u.CreatedAt ||
			slices.Contains(imported.Links, linkID(l)) || isAutomatic
	})
	for _, l := range added {
		deleteLink(tx, m, l.User, l.Provider)
	}
}
