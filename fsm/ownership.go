package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ConfirmSignIn records that an OpenID or SAML provider has just signed a person in. It confirms an account that the
// provider owns, and takes one with an address in its domains. Invariant: it links an identity only if
// access.MayLinkAsOwner allows it; no credential of a stranger who registered the address stays, nor one of an
// earlier subject. It has no value.
type ConfirmSignIn struct {
	Link iam.Link `cbor:"1,keyasint"`
	// Email is the account's address, if the provider has confirmed it for this identity.
	Email     string `cbor:"2,keyasint,omitempty"`
	InDomains bool   `cbor:"3,keyasint,omitempty"` // the provider has the domain of Email
}

// Revokes implements sometimesRevoking. Only a new link or the proof of an address can end credentials.
func (c *ConfirmSignIn) Revokes() bool { return c.Link.Automatic || c.Email != "" }

// event is zero because apply writes entries for what changes. The sign-in has its own.
func (*ConfirmSignIn) event() Event { return Event{} }

// Validate implements Command.
func (c *ConfirmSignIn) Validate() error { return c.Link.Check() }

func (c *ConfirmSignIn) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.Link.User)
	p, _ := tx.Provider(c.Link.Provider)
	if !exists {
		return nil, noUser()
	}
	if !enabled(tx, c.Link.Provider) {
		return nil, noProvider()
	}

	holder, isLinked := tx.LinkBySubject(p.ID, c.Link.Subject)
	hasAddress := c.Email != "" && c.Email == u.Email
	inDomains := hasAddress && c.InDomains
	isOwner := u.Ownership.Provider == p.ID

	switch {
	case isLinked && holder.User != u.ID, !isLinked && !access.MayLinkAsOwner(&tx.Reader, p, u, inDomains):
		return nil, notLinkedAutomatically()
	case !isOwner && (!inDomains || !access.MayTakeAccount(&tx.Reader, p, u)):
		return nil, nil
	}

	switch {
	case !isLinked:
		if access.MayHaveNewHolder(&tx.Reader, p, u) {
			endEarlierHolder(tx, m, &u)
		}
		if hasAddress {
			claimForProvider(tx, m, &u)
		}
		c.link(tx, m, &u, p)
	case !isOwner: // the person has signed in to the account to connect it, so it is theirs
		claimMailbox(tx, m, &u, access.KeepsCredentials)
	}

	if !isOwner {
		passToProvider(tx, m, &u, p)
	}

	confirmPerson(tx, m, &u)
	u.Ownership.MayLink, u.Ownership.LinkWorkedAt = false, m.At
	touchUser(tx, u)
	return nil, nil
}

// endEarlierHolder ends everything with which the account's earlier holder could get in. Second factors that open
// nothing alone stay, because they keep out somebody who merely has the address now. The caller writes u.
func endEarlierHolder(tx *store.Tx, m Meta, u *iam.User) {
	endCredentials(tx, m, u.ID, access.FirstFactorsClaimed)
	reloadMemberships(tx, u)
	tx.DeleteProviderToken(u.ID, u.Ownership.Provider)

	for _, f := range tx.FactorsOf(u.ID) {
		if f.Kind == iam.FactorPasskey {
			removeFactor(tx, f)
			noteFactorReset(tx, m, u.ID)
		}
	}

	if !iam.Unusable(u.PasswordHash) {
		u.PasswordHash, u.PasswordChangedAt = iam.UnusableHash, m.At
	}

	endFirstFactorsAtSites(tx, m, u.ID)
	endSessionsOf(tx, m, u.ID)
	noteSignOut(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
}

// link also replaces an earlier subject. The groups that the provider has given follow its answer afterwards.
func (c *ConfirmSignIn) link(tx *store.Tx, m Meta, u *iam.User, p iam.Provider) {
	if _, isRenewed := tx.Link(u.ID, p.ID); !isRenewed {
		dropMembershipsFrom(tx, m, u.ID, p.ID) // what an earlier link left behind
		reloadMemberships(tx, u)
	}

	link := c.Link
	link.Automatic = true
	putLink(tx, m, link)

	u.UpdatedAt, u.Version = m.At, m.Index
	record(tx, m, subject{Event: Event{"identity.linked", u.ID.String()}, notes: iam.AuditNotes{Provider: p.Name}}, nil)
}

func notLinkedAutomatically() error {
	return iam.Errorf(iam.Conflict, "This account can't be linked automatically. Sign in to it first.")
}

// claimForProvider confirms an account's address on the word of its provider. If a stranger may have registered the
// account, its credentials end. An imported one keeps those second factors that open nothing alone. The caller writes u.
func claimForProvider(tx *store.Tx, m Meta, u *iam.User) {
	local := *u
	local.Ownership = iam.Ownership{} // a hand-over says nothing about who holds the account
	claim := access.ClaimMailbox(momentOf(tx, m), local)
	if claim == access.KeepsCredentials {
		claimMailbox(tx, m, u, claim)
		return
	}

	if _, isImported := tx.Imported(iam.ImportUser, u.ID); !isImported || claim != access.TakesFirstFactors {
		claim = access.TakesAccount
	}
	claimMailbox(tx, m, u, claim)

	u.PasswordHash, u.PasswordChangedAt = iam.UnusableHash, m.At
	endSessionsOf(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
}

// newOwnership is that of an account which a provider gets now.
func newOwnership(p iam.Provider, m Meta) iam.Ownership {
	return iam.Ownership{Provider: p.ID, Name: p.Name, ConfirmedAt: m.At, Answered: m.Index}
}

// passToProvider makes a provider the owner of an account. Only the password ends, and it goes on working at sites,
// which can't reach the provider. The caller writes u.
func passToProvider(tx *store.Tx, m Meta, u *iam.User, p iam.Provider) {
	was := access.OwnerOf(&tx.Reader, *u)
	isOwnPassword := was.Directory == "" && !iam.Unusable(u.PasswordHash) && !u.MustChangePassword
	if isOwnPassword && tx.SiteCount() > 0 {
		changeSitePerson(tx, m, u.ID, func(person *iam.SitePerson) {
			person.Password = iam.KeptPassword{Hash: u.PasswordHash, SetAt: u.PasswordChangedAt}
		})
	}

	u.PasswordHash, u.MustChangePassword = iam.UnusableHash, false
	u.Ownership = newOwnership(p, m)
	u.UpdatedAt, u.Version = m.At, m.Index
	announceOwner(tx, m, u.ID, was, access.AccountOwner{ProviderName: p.Name})
}

func announceOwner(tx *store.Tx, m Meta, user iam.ID, was, next access.AccountOwner) {
	granted(tx, m, "user.owner_changed", user.String(), []string{"+" + next.String(), "-" + was.String()})
}

// handOver gives an account to a provider on an administrator's word, and allows one automatic link. Whoever was shut
// out by their former owner stays so until the new one confirms them. The caller writes u.
func handOver(tx *store.Tx, m Meta, u *iam.User, provider iam.ID) error {
	p, _ := tx.Provider(provider)
	if !p.MayOwnAccounts() || p.Disabled {
		return noProvider()
	}

	if u.Ownership.Provider == p.ID {
		allowLink(tx, m, u)
		granted(tx, m, "user.link_renewed", u.ID.String(), []string{p.Name})
		return nil
	}

	wasShutOut := u.LeftDirectory || access.StatusAtProviders(&tx.Reader, *u) != access.Admitted
	isInGoodStanding := access.IsInGoodStanding(&tx.Reader, *u)
	former := u.Ownership.Provider
	passToProvider(tx, m, u, p)
	unlinkFormerOwner(tx, m, u, former)
	allowLink(tx, m, u)

	if wasShutOut {
		suspend(tx, m, u, iam.DoubtOfProvider)
	}
	u.Ownership.StoppedWithOwner = isInGoodStanding && u.SuspendedBy(iam.DoubtOfProvider)
	leaveDirectory(tx, m, u)
	return nil
}

// unlinkFormerOwner keeps a provider from opening an account that another one has got. Keys stay, as in every
// hand-over. The caller writes u.
func unlinkFormerOwner(tx *store.Tx, m Meta, u *iam.User, former iam.ID) {
	if _, isLinked := tx.Link(u.ID, former); !isLinked {
		return
	}

	forgetMembershipsFrom(tx, m, u, former)
	deleteLink(tx, m, u.ID, former)

	usedFormer := func(l access.Login) bool { return l.UsedProvider(iam.CredentialProvider, former) }
	endMatchingSessions(tx, m, u.ID, iam.ID{}, usedFormer)
	voidPending(tx, m, u.ID)
}

func allowLink(tx *store.Tx, m Meta, u *iam.User) {
	u.Ownership.MayLink, u.Ownership.LinkAllowedAt = true, m.At
	u.Ownership.WasProtected = access.NewProtection(&tx.Reader).OfUser(*u) != ""
}

// leaveProvider ends a provider's ownership. The link stays, as a connected account. The caller writes u.
func leaveProvider(tx *store.Tx, m Meta, u *iam.User) {
	if u.OwnedByProvider() {
		liftSuspension(tx, m, u, iam.DoubtOfProvider)
		u.Ownership = iam.Ownership{KeptLocal: true}
	}
}

// InheritAccounts makes a provider the owner of the accounts that came from it while it could own none: before an
// upgrade, or while it was open to anybody. Invariant: protected accounts stay local, and no password ends. Its value
// is the After of the next command, which is needed until the provider has iam.Provider.HasInherited.
type InheritAccounts struct {
	Provider iam.ID `cbor:"1,keyasint"`
	After    iam.ID `cbor:"2,keyasint,omitzero"` // the last user who is done
}

// event is zero because apply writes an entry for each account.
func (*InheritAccounts) event() Event { return Event{} }

// Validate implements Command.
func (*InheritAccounts) Validate() error { return nil }

func (c *InheritAccounts) apply(tx *store.Tx, m Meta) (any, error) {
	p, _ := tx.Provider(c.Provider)
	if !p.AwaitsInheritance() || p.SignOut != nil {
		return iam.ID{}, nil
	}

	done := c.After
	users, begun := tx.LinkedUsers(p.ID, done, maxUnlinked), tx.Changed()
	for _, user := range users {
		if tx.Changed()-begun >= maxSignOutWork {
			return done, nil
		}
		inheritAccount(tx, m, user, p)
		done = user
	}

	if len(users) == maxUnlinked {
		return done, nil
	}

	p.HasInherited = true
	tx.PutProvider(p)
	return iam.ID{}, nil
}

func inheritAccount(tx *store.Tx, m Meta, user iam.ID, p iam.Provider) {
	u, _ := tx.User(user)
	link, _ := tx.Link(user, p.ID)
	if !access.MayInherit(&tx.Reader, p, u, link) {
		return
	}

	u.Ownership = newOwnership(p, m)
	u.Ownership.InheritedAt = m.At
	u.Version = m.Index // so that no cached answer about a key outlasts its limit
	touchUser(tx, u)
	announceOwner(tx, m, u.ID, access.AccountOwner{}, access.AccountOwner{ProviderName: p.Name})

	if isDropped(p, link, u) {
		suspendOwned(tx, m, u.ID, p.ID)
	}
}

// isDropped tells whether a provider has been limited to organizations other than the person's.
func isDropped(p iam.Provider, link iam.Link, u iam.User) bool {
	return link.Excluded && !access.AdmitsOrganizationOf(p, link, u)
}
