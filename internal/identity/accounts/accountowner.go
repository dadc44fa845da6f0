package accounts

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

// planTransfer returns the change that gives an account the owner named in c, or nil if there is nothing to change.
func (s *Service) planTransfer(ctx context.Context, u iam.User, c UserChange, by By) (*fsm.NewOwner, error) {
	named := c.Owner
	if named == nil {
		return nil, nil
	}

	was, err := s.Login.AccountOwner(u)
	if err != nil {
		return nil, err
	}

	directoryDeleted := was.IsDirectory() && was.Provider.ID.IsZero()
	isSame := was.String() == *named && !directoryDeleted
	addsMark := *named == access.OwnerLocal && !u.Ownership.KeptLocal
	switch {
	case isSame && c.Username != nil: // a program that writes a whole user back must not hand a leaver's account to a namesake
		return nil, nil
	case isSame && !was.IsProvider() && !addsMark:
		return s.planRelink(ctx, u, was, by)
	}

	var p iam.Provider
	if err := s.State.Read(func(r *store.Reader) (err error) {
		if *named != access.OwnerLocal {
			p, err = receivingOwner(r, *named)
		}
		return cmp.Or(access.MayActFor(s.actor(r, by), access.ChangeOwner, access.OfTransfer(u, p)), err, checkMayLink(r, p, u))
	}); err != nil {
		return nil, err
	}

	if *named == access.OwnerLocal {
		return &fsm.NewOwner{KeepLocal: true}, nil
	}
	if p.MayOwnAccounts() {
		return &fsm.NewOwner{Provider: p.ID}, nil
	}

	name, searchedBy := u.Email, "email address"
	if name == "" && was.IsDirectory() { // the username came from that directory
		name, searchedBy = u.Username, "username"
	} else if !u.Verified {
		return nil, iam.Invalid("owner", "requires the user to have a verified email address, because Keystone uses that address to find them in the directory. "+
			"Have the user confirm their address, or mark it as verified")
	}

	entry, found, err := s.Login.Federation.FindPerson(ctx, p, name)
	switch {
	case err != nil:
		return nil, errDirectoryUnreachable()
	case !found:
		return nil, iam.Invalid("owner", "refers to an LDAP directory in which Keystone can't identify this user. The directory must have exactly one entry with the user's %s", searchedBy)
	}

	return &fsm.NewOwner{Link: &iam.Link{
		User:     u.ID,
		Provider: p.ID,
		Subject:  entry.Subject,
		Account:  entry.Account(),
	}}, nil
}

// checkMayLink refuses a new owner that could never link the account, because it is another organization's, or doesn't
// confirm its address.
func checkMayLink(r *store.Reader, p iam.Provider, u iam.User) error {
	if !login.ConcernsAccount(r, p, u) {
		return iam.Invalid("owner", "can't be the provider of an organization that the user doesn't belong to. "+
			"Move the user into that organization first")
	}

	_, isLinked := r.Link(u.ID, p.ID)
	if !p.MayOwnAccounts() || u.Ownership.Provider == p.ID || isLinked || login.MayOpen(r, p, u) {
		return nil
	}

	switch holder, isClaimed := login.ProviderOfAddress(r, u.Email); {
	case u.Email == "":
		return iam.Invalid("owner", "can't be a provider, because the user has no email address by which it could "+
			"find the account. Set the address first")
	case isClaimed && holder.ID != p.ID:
		return iam.Invalid("owner", "can't be this provider, because the domain of the user's email address belongs to "+
			"the provider %q. Move the domain or change the address first", holder.Name)
	}
	return iam.Invalid("owner", "can't be the provider %q, because it doesn't confirm the user's email address, and so "+
		"could never open the account. Add the domain to the provider, or change the address first", p.Name)
}

// planRelink returns the change that links an account to an entry that its directory has created again, or nil if there
// is no such entry.
func (s *Service) planRelink(ctx context.Context, u iam.User, owner access.AccountOwner, by By) (*fsm.NewOwner, error) {
	if !owner.IsDirectory() || owner.Withdrawn() {
		return nil, nil
	}

	link, err := s.findNewEntry(ctx, u, owner)
	if err != nil && u.LeftDirectory { // for anybody else, naming the present owner needs no directory
		return nil, errDirectoryUnreachable()
	}
	if link == nil {
		return nil, nil
	}

	return &fsm.NewOwner{Link: link}, s.State.Read(func(r *store.Reader) error {
		return access.MayActFor(s.actor(r, by), access.ChangeOwner, access.OfTransfer(u, owner.Provider))
	})
}

// findNewEntry looks for another entry with the account's address or username, unless the directory still admits the linked one.
func (s *Service) findNewEntry(ctx context.Context, u iam.User, owner access.AccountOwner) (*iam.Link, error) {
	linked := owner.Link.Subject
	standings, err := s.Login.Federation.Standings(ctx, owner.Provider, []string{linked})
	if err != nil || standings[linked].Present {
		return nil, err
	}

	names := []string{u.Username}
	if u.Email != "" && u.Verified {
		names = []string{u.Email, u.Username}
	}

	for _, name := range names {
		entry, found, err := s.Login.Federation.FindPerson(ctx, owner.Provider, name)
		if err != nil {
			return nil, err
		}
		if found && entry.Subject != linked {
			return &iam.Link{User: u.ID, Provider: owner.Provider.ID, Subject: entry.Subject, Account: entry.Account()}, nil
		}
	}
	return nil, nil
}

func errDirectoryUnreachable() error {
	return iam.Unavailable(time.Second, "The directory cannot be reached: run keystone provider test to find out why.")
}

// receivingOwner returns the enabled provider that an owner of the form "ldap:NAME" or "provider:NAME" refers to.
func receivingOwner(r *store.Reader, owner string) (iam.Provider, error) {
	_, name, _ := strings.Cut(owner, ":")
	p, exists := r.ProviderByName(name)

	prefix := access.OwnerProviderPrefix
	if p.Kind == iam.ProviderLDAP {
		prefix = access.OwnerLDAPPrefix
	}

	switch {
	case !exists || p.Disabled || owner != prefix+name:
		return p, iam.Invalid("owner", `must be "local" for Keystone, "ldap:NAME" for an enabled LDAP directory, `+
			`or "provider:NAME" for an enabled OpenID or SAML provider`)
	case p.OpenToAnybody():
		return p, iam.Invalid("owner", "can't be a provider that is open to anybody. Limit it to your organization first")
	}
	return p, nil
}
