package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutProvider adds an identity provider, or replaces the provider with the same id. Invariant: names and domains are
// unique. A provider keeps its kind, and its issuer once an account is linked to it, because whoever could change them
// could log in as any linked user. An LDAP directory's issuer is just an address. Its value is the iam.Provider.
type PutProvider struct {
	Provider  iam.Provider `cbor:"1,keyasint"`
	IfVersion uint64       `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *PutProvider) event() Event { return Event{"provider.saved", c.Provider.ID.String()} }

// Validate implements Command.
func (c *PutProvider) Validate() error {
	if c.Provider.ID.IsZero() || len(c.Provider.Secret) > 16<<10 {
		return iam.Errorf(iam.InternalError, "A provider needs an id, and its secret must not be larger than 16 KiB.")
	}
	return c.Provider.Check()
}

func (c *PutProvider) apply(tx *store.Tx, m Meta) (any, error) {
	p := c.Provider
	old, exists := tx.Provider(p.ID)
	other, taken := tx.ProviderByName(p.Name)
	joinsList := p.IsListed() && (!exists || !old.IsListed())

	switch {
	case taken && other.ID != p.ID:
		return nil, iam.Errorf(iam.Conflict, "A provider with this name already exists.").Breaks(iam.RuleTaken)
	case !exists && tx.ProviderCount() >= iam.MaxProviders:
		return nil, iam.Errorf(iam.Conflict, "There can be at most %d providers: delete one first.", iam.MaxProviders)
	case joinsList && len(tx.ProvidersThat(store.IsListed)) >= iam.MaxListedProviders:
		return nil, iam.Errorf(iam.Conflict, "At most %d providers can have a button or be an LDAP directory. "+
			"Give this provider a domain, or turn off its button or that of another.", iam.MaxListedProviders)
	case exists && p.Kind != old.Kind:
		return nil, iam.Errorf(iam.Conflict, "You can't change the kind of a provider. Create another provider instead.")
	case exists && p.Issuer != old.Issuer && !mayChangeIssuer(tx, m, old):
		return nil, iam.Errorf(iam.Conflict, "You can't change the issuer of this provider, "+
			"because accounts may be linked to its users. Create another provider instead.")
	}

	if err := cmp.Or(checkDomainsAreFree(tx, p), unchanged(c.IfVersion, old.Version)); err != nil {
		return nil, err
	}

	p.CreatedAt, p.Version, p.SignOut = m.At, m.Index, nil
	p.Faults, p.Outages = old.Faults, old.Outages
	p.HasInherited = !m.Version.Predates(iam.ProvidersOwnAccounts) && p.MayOwnAccounts() && (old.HasInherited || !exists)
	p.RefreshListsGroups = old.RefreshListsGroups && p.GroupsClaim == old.GroupsClaim && p.ClientID == old.ClientID
	p.RemovedRules = rulesRemovedByChange(m, old, p)
	p.Brake = old.Brake
	p.Brake.Confirmed = false // other people may be missing with the new settings
	if exists {
		p.CreatedAt, p.SignOut = old.CreatedAt, beginSignOut(tx, m, old, p)
	}

	tx.PutProvider(p)
	return p, nil
}

func mayChangeIssuer(tx *store.Tx, m Meta, p iam.Provider) bool {
	isUnused := !m.Version.Predates(iam.UnusedIssuersChange) && len(tx.LinksTo(p.ID, 1)) == 0
	isAddress := !m.Version.Predates(iam.DirectoriesCanMove) && p.Kind == iam.ProviderLDAP
	return isUnused || isAddress
}

func checkDomainsAreFree(tx *store.Tx, p iam.Provider) error {
	for _, domain := range p.Domains {
		if other, taken := tx.ProviderByDomain(domain); taken && other.ID != p.ID {
			return iam.Errorf(iam.Conflict, "The domain %s belongs to the provider %s. Remove it there first.",
				domain, other.Name).Breaks(iam.RuleTaken)
		}
	}
	return nil
}

// DeleteProvider removes an identity provider and the links to it. If there are more links than one command can remove,
// the provider is disabled, and the command must be repeated. Its value is true once the provider is gone.
type DeleteProvider struct {
	ID iam.ID `cbor:"1,keyasint"`
}

// maxUnlinked bounds the links that one command removes.
const maxUnlinked = 500

func (c *DeleteProvider) event() Event { return Event{"provider.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteProvider) Validate() error { return nil }

func (c *DeleteProvider) apply(tx *store.Tx, m Meta) (any, error) {
	p, ok := tx.Provider(c.ID)
	if !ok {
		return nil, noProvider()
	}

	links, begun := tx.LinksTo(p.ID, maxUnlinked), tx.Changed()
	more := len(links) == maxUnlinked
	for _, l := range links {
		if !m.Version.Predates(iam.ProviderDeletionIsBounded) && tx.Changed()-begun >= maxSignOutWork {
			more = true
			break
		}
		if keepsKeys := suspendWithOwner(tx, m, l.User, l.Provider); keepsKeys {
			deleteLink(tx, m, l.User, l.Provider) // the suspension has ended the sessions
			voidPending(tx, m, l.User)
			continue
		}

		withdrawOwner(tx, m, l.User, l.Provider)
		withdrawLink(tx, m, l.User, l.Provider)
	}

	if more {
		p.SignOut = &iam.ProviderSignOut{Kind: iam.CredentialProvider}
		p.Disabled, p.Version = true, m.Index
		tx.PutProvider(p)
		return false, nil
	}

	forgetProvider(tx, m, p)
	tx.DeleteProvider(p.ID)
	return true, nil
}

func noProvider() *iam.Error { return iam.NoSuch("provider") }

// LinkIdentity links a user to an identity at a provider, with which they can then log in. Invariant: an identity
// belongs to one user, and a user has at most one identity at each provider. Only a user's first link is automatic.
type LinkIdentity struct {
	Link iam.Link `cbor:"1,keyasint"`
}

func (c *LinkIdentity) event() Event { return Event{"identity.linked", c.Link.User.String()} }

// Validate implements Command.
func (c *LinkIdentity) Validate() error { return c.Link.Check() }

func (c *LinkIdentity) apply(tx *store.Tx, m Meta) (any, error) {
	u, err := usableUser(tx, m, c.Link.User)
	if err != nil {
		return nil, err
	}
	if err := linkable(tx, c.Link); err != nil {
		return nil, err
	}

	old, linked := tx.Link(c.Link.User, c.Link.Provider)
	switch {
	case c.Link.Automatic && linked: // the same person has signed in twice at once
		return nil, nil
	case c.Link.Automatic && !access.AwaitsProvider(&tx.Reader, u):
		return nil, notLinkedAutomatically()
	case !linked && len(tx.LinksOf(u.ID)) >= iam.MaxLinks:
		return nil, iam.Errorf(iam.Conflict, "An account can have at most %d connected accounts.", iam.MaxLinks)
	}

	if !linked { // what an earlier link left behind must not count for this identity
		dropMembershipsFrom(tx, m, c.Link.User, c.Link.Provider)
	}

	link := c.Link
	link.Automatic = link.Automatic || old.Automatic
	putLink(tx, m, link)

	if p, _ := tx.Provider(link.Provider); c.Link.Automatic && access.MayTakeAccount(&tx.Reader, p, u) {
		reloadMemberships(tx, &u)
		passToProvider(tx, m, &u, p)
		putChangedUser(tx, m, u)
	}
	return nil, nil
}

// linkable refuses an identity that is somebody else's, or a second one at the same provider.
func linkable(tx *store.Tx, l iam.Link) error {
	p, ok := tx.Provider(l.Provider)
	if !ok || p.Disabled {
		return noProvider()
	}

	if other, taken := tx.LinkBySubject(l.Provider, l.Subject); taken && other.User != l.User {
		return iam.Errorf(iam.Conflict, "This identity is linked to another account.")
	}
	if old, exists := tx.Link(l.User, l.Provider); exists && old.Subject != l.Subject {
		return iam.Errorf(iam.Conflict, "A different account at this provider is already connected. Disconnect that account first.")
	}
	return nil
}

func putLink(tx *store.Tx, m Meta, l iam.Link) {
	l.LinkedAt, l.LastUsed = m.At, 0
	tx.PutLink(l)
}

// UnlinkIdentity removes a user's link to a provider. Invariant: the user still has a way to log in.
type UnlinkIdentity struct {
	User     iam.ID `cbor:"1,keyasint"`
	Provider iam.ID `cbor:"2,keyasint"`
}

func (c *UnlinkIdentity) event() Event { return Event{"identity.unlinked", c.User.String()} }

// Validate implements Command.
func (c *UnlinkIdentity) Validate() error { return nil }

func (c *UnlinkIdentity) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	if _, linked := tx.Link(c.User, c.Provider); !ok || !linked {
		return nil, iam.Errorf(iam.NotFound, "There is nothing to disconnect, because this provider is not connected to the account.")
	}
	if u.Ownership.Provider == c.Provider {
		return nil, iam.Errorf(iam.Conflict, "You can't disconnect this provider, because it owns the account. "+
			"An administrator can change the account's owner.")
	}
	if ownerOf(tx, m, u).Provider.ID == c.Provider {
		return nil, iam.Errorf(iam.Conflict, "Only an administrator can disconnect this provider, because it is the LDAP directory that checks the account's password.")
	}

	another := func(l iam.Link) bool { return l.Provider != c.Provider && enabled(tx, l.Provider) }
	passkey := func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey }
	needsAnother := iam.Unusable(u.PasswordHash) && !u.OwnedByProvider()
	if needsAnother && !slices.ContainsFunc(tx.LinksOf(u.ID), another) && !slices.ContainsFunc(tx.FactorsOf(u.ID), passkey) {
		return nil, iam.Errorf(iam.Conflict, "You can't disconnect this provider, because it is the only way to log in to the account. Set a password or add a passkey first.")
	}

	if err := checkMayLeaveGroupsOf(tx, m, u, c.Provider); err != nil {
		return nil, err
	}

	withdrawLink(tx, m, c.User, c.Provider)
	return nil, nil
}

func enabled(tx *store.Tx, provider iam.ID) bool {
	p, ok := tx.Provider(provider)
	return ok && !p.Disabled
}

// removeLinks removes the links of a user, and from u the roles and groups that came with them. The link to a provider
// that owns the account stays.
func removeLinks(tx *store.Tx, m Meta, u *iam.User) {
	for _, l := range tx.LinksOf(u.ID) {
		if l.Provider != u.Ownership.Provider {
			deleteLink(tx, m, l.User, l.Provider)
			reloadMemberships(tx, u)
		}
	}
}

// ContinueSignOut ends more of the sessions that a provider has opened, if PutProvider found too many for one command.
// After those, it takes the memberships of removed rules. It is repeated until the provider has no unfinished change.
// Invariant: none of these sessions can be continued in the meantime; one administrator remains.
type ContinueSignOut struct {
	Provider iam.ID `cbor:"1,keyasint"`
}

func (*ContinueSignOut) event() Event { return Event{} }

// Validate implements Command.
func (*ContinueSignOut) Validate() error { return nil }

func (c *ContinueSignOut) apply(tx *store.Tx, m Meta) (any, error) {
	switch p, _ := tx.Provider(c.Provider); {
	case p.SignOut != nil:
		p.SignOut = advanceSignOut(tx, m, p, *p.SignOut)
		tx.PutProvider(p)
	case p.RemovedRules != nil:
		p.RemovedRules = advanceRemovedRules(tx, m, p)
		tx.PutProvider(p)
	}
	return nil, nil
}

// beginSignOut ends the sessions that a change of a provider withdraws. It returns what is left to do, or nil.
func beginSignOut(tx *store.Tx, m Meta, old, p iam.Provider) *iam.ProviderSignOut {
	old, p = withOwnTenants(m, old, p)
	kind := access.WithdrawnByChange(old, p)
	if kind == 0 || m.Version.Predates(iam.RemovalsEndSignIns) {
		return old.SignOut
	}
	if old.SignOut != nil && old.SignOut.Kind == iam.CredentialProvider {
		kind = iam.CredentialProvider // an earlier, wider sign-out is not finished
	}

	voidPending(tx, m, p.ID)
	drops := access.AdmitsFewerOrganizations(old, p) || (old.SignOut != nil && old.SignOut.DropMemberships)
	return advanceSignOut(tx, m, p, iam.ProviderSignOut{
		Kind:            kind,
		DropMemberships: drops,
		OnlyOutsiders:   !m.Version.Predates(iam.ProvidersOwnAccounts) && onlyDropsOrganizations(old, p),
	})
}

// onlyDropsOrganizations tells whether neither a change of a provider nor an unfinished earlier one takes anything from
// the people of the remaining organizations.
func onlyDropsOrganizations(old, p iam.Provider) bool {
	p.Organizations = old.Organizations
	return access.WithdrawnByChange(old, p) == 0 && (old.SignOut == nil || old.SignOut.OnlyOutsiders)
}

// withOwnTenants prepares two versions of a provider for a comparison of whom they admit.
func withOwnTenants(m Meta, old, p iam.Provider) (iam.Provider, iam.Provider) {
	if m.Version.Predates(iam.OwnTenantIsListed) {
		return old, p
	}
	return old.WithOwnTenant(), p.WithOwnTenant()
}

// maxSignOutWork is the number of changed rows at which a command stops signing out users. One user may add 1,300 more.
const maxSignOutWork = 700

// advanceSignOut signs out the next users of a provider. It returns what is left to do, or nil.
func advanceSignOut(tx *store.Tx, m Meta, p iam.Provider, progress iam.ProviderSignOut) *iam.ProviderSignOut {
	users, begun := tx.LinkedUsers(p.ID, progress.After, maxUnlinked), tx.Changed()
	for _, user := range users {
		if tx.Changed()-begun >= maxSignOutWork {
			return &progress
		}
		signOutPerson(tx, m, p, progress, user)
		progress.After = user
	}

	if len(users) == maxUnlinked {
		return &progress
	}
	return nil
}

// signOutPerson applies a provider's sign-out to one of its people. If the provider owns the account, the person is
// suspended instead of losing their keys.
func signOutPerson(tx *store.Tx, m Meta, p iam.Provider, signOut iam.ProviderSignOut, user iam.ID) {
	u, _ := tx.User(user)
	link, _ := tx.Link(user, p.ID)
	if !access.IsSignedOutBy(signOut, p, link, u) {
		return
	}

	isOutsider := signOut.DropMemberships && !access.AdmitsOrganizationOf(p, link, u)
	if signOut.DropMemberships {
		dropMembershipsFrom(tx, m, user, p.ID)
	}
	if isOutsider {
		link.Excluded = true
		tx.PutLink(link)
	}
	if signOut.OnlyOutsiders && p.AwaitsInheritance() { // it was open to anybody until now
		inheritAccount(tx, m, user, p)
		u, _ = tx.User(user)
	}

	if isOutsider {
		suspendOwned(tx, m, user, p.ID)
	} else if p.Disabled {
		suspendWithOwner(tx, m, user, p.ID)
	}
	if signOut.Kind == iam.CredentialProvider {
		withdrawOwner(tx, m, user, p.ID)
		suspendMembershipsFrom(tx, m, user, p.ID)
	}

	usedProvider := func(l access.Login) bool { return l.UsedProvider(signOut.Kind, p.ID) }
	if keepsKeys := u.Ownership.Provider == p.ID && signOut.Kind == iam.CredentialProvider; keepsKeys {
		endMatchingSessions(tx, m, user, iam.ID{}, usedProvider)
	} else {
		endMatchingLogins(tx, m, user, iam.ID{}, usedProvider)
	}
	dropRequestedEmail(tx, m, user)
}
