package access

import (
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// One organization changes nothing of another, and learns nothing about it. Sees is that rule. The state machine applies
// it to the rows that a command has written: CheckAgent for those who act for an organization, and
// CheckOrganizationRows for everybody. MayActFor asks the same questions beforehand; see guardagent.go.

// Sees tells whether an agent may know of an account, a group or a client of that organization. Somebody who is no agent
// is not limited by organizations.
func Sees(agent iam.Agent, organization iam.ID) bool {
	return agent.IsZero() || agent.Organization == organization
}

// AgentOf returns as which agent the holder of these permissions can act, or the zero Agent.
func AgentOf(m Moment, by iam.Permissions) iam.Agent {
	if by.Person.IsZero() {
		return DirectoryAgent(m.State, by.Client)
	}

	u, _ := m.State.User(by.Person)
	return administratorAgent(m, u, by)
}

// DirectoryAgent returns the agent that a client is, or the zero Agent if it belongs to no organization.
func DirectoryAgent(r *store.Reader, clientID string) iam.Agent {
	if clientID == "" || !r.HasOrganizations() {
		return iam.Agent{}
	}

	client, _ := r.ClientByClientID(clientID)
	return DirectoryOf(client.Organization)
}

func administratorAgent(m Moment, u iam.User, by iam.Permissions) iam.Agent {
	isAgent := AdministersOrganization(m.State, u) && by.Grants(iam.ScopeReadProfile) &&
		Usable(m, u) == Admitted && CheckManagersClient(m.State, by) == nil
	if !isAgent {
		return iam.Agent{}
	}
	return iam.Agent{Organization: u.Organization, Kind: iam.AgentAdministrator}
}

// AdministersOrganization tells whether a user is one of the administrators of their organization.
func AdministersOrganization(r *store.Reader, u iam.User) bool {
	o, _ := r.Organization(u.Organization)
	return slices.Contains(o.Admins, u.ID)
}

// OrganizationIsDisabled tells whether an organization keeps its people and clients out. The zero id keeps nobody out.
func OrganizationIsDisabled(r *store.Reader, organization iam.ID) bool {
	o, exists := r.Organization(organization)
	return o.Disabled || (!exists && !organization.IsZero())
}

// ProviderServes tells whether a provider may create and adopt accounts of that organization. For the zero id, that is
// any provider of no organization.
func ProviderServes(r *store.Reader, provider, organization iam.ID) bool {
	o, _ := r.OrganizationOfProvider(provider)
	return o.ID == organization
}

// providerOfAddress encodes an international domain without mapping its letters. The tables for that differ between
// releases of Go, so nodes could disagree. An unusual spelling is therefore nobody's domain, and is never confirmed.
func providerOfAddress(r *store.Reader, address string) (iam.Provider, bool) {
	at := strings.LastIndexByte(address, '@')
	domain, err := idna.Punycode.ToASCII(iam.Fold(address[at+1:]))
	if at < 0 || err != nil {
		return iam.Provider{}, false
	}
	return r.ProviderByDomain(domain)
}

// MayConfirmAddress tells whether an organization's agents may say that an address is verified.
func MayConfirmAddress(r *store.Reader, organization iam.ID, address string) bool {
	o, _ := r.Organization(organization)
	p, hasProvider := providerOfAddress(r, address)

	// Folding makes an ASCII letter of some others, such as the Kelvin sign.
	isLookAlike := isASCII(iam.Fold(address)) && !isASCII(address)
	return hasProvider && p.ID == o.Provider && !isLookAlike
}

// HasForeignAddress tells whether an account of an organization has an address that the organization can't confirm.
func HasForeignAddress(r *store.Reader, u iam.User) bool {
	return !u.Organization.IsZero() && u.Email != "" && !MayConfirmAddress(r, u.Organization, u.Email)
}

// CheckAddressFor refuses an address that an organization's agents may not give to an account, because it is in the
// domains of another provider, or would get around an end date. To them the former looks like any address that is taken.
func CheckAddressFor(r *store.Reader, u iam.User, address string) error {
	return checkAddressIn("e-mail address", r, u, address)
}

func checkAddressIn(field string, r *store.Reader, u iam.User, address string) error {
	_, hasProvider := providerOfAddress(r, address)
	if hasProvider && !MayConfirmAddress(r, u.Organization, address) {
		return iam.Errorf(iam.Conflict, "The %s is already taken.", field).Breaks(iam.RuleTaken)
	}

	if IsAddressOfBoundedColleague(r, u, address) {
		return iam.Errorf(iam.Conflict, "The %s is reserved, because an account with an end date had this address. "+
			"Use another address, or ask an administrator of this service.", field).Breaks(iam.RuleTaken)
	}
	return nil
}

// CheckUsernameFor refuses a username that an organization's agents may not give to an account, because applications
// could take it for one of their own.
func CheckUsernameFor(name string) error {
	if name != "" && IsSystemAccount(name) {
		return iam.Invalid("username", "is reserved for a system account: choose another one")
	}
	return nil
}

// CheckNamesFor is CheckUsernameFor and CheckAddressFor for the names that a change gives to an organization's account.
// A username or a name in a directory can be an address too.
func CheckNamesFor(r *store.Reader, old, next iam.User) error {
	if iam.Fold(old.Username) != iam.Fold(next.Username) {
		if err := CheckUsernameFor(next.Username); err != nil {
			return err
		}
		if err := checkAddressIn("username", r, next, next.Username); err != nil {
			return err
		}

		// Others would take the account for that of the address's owner.
		if strings.Contains(next.Username, "@") && !MayConfirmAddress(r, next.Organization, next.Username) {
			return iam.Invalid("username", "can be an email address only in your organization's own domains: "+
				"choose a username without @").Breaks(iam.RuleUsername)
		}
	}

	if old.DirectoryName != next.DirectoryName {
		if err := checkAddressIn("userName", r, next, next.DirectoryName); err != nil {
			return err
		}
	}

	if SameMailbox(old.Email, next.Email) {
		return nil
	}
	return CheckAddressFor(r, next, next.Email)
}

// OrganizationOfGroups returns the organization that an invitation to these groups leads into, or the zero id.
func OrganizationOfGroups(r *store.Reader, groups []iam.ID) iam.ID {
	for _, id := range groups {
		if g, _ := r.Group(id); !g.Organization.IsZero() {
			return g.Organization
		}
	}
	return iam.ID{}
}

// OrganizationNamed returns the id of the organization that a request names in its field "organization". The empty name
// stands for none.
func OrganizationNamed(r *store.Reader, name string) (iam.ID, error) {
	o, exists := r.OrganizationByName(iam.Fold(name))
	if !exists && name != "" {
		return iam.ID{}, iam.Invalid("organization", "must be the name of an existing organization").
			Breaks(iam.RuleUnknown("organization"))
	}
	return o.ID, nil
}

// OrganizationName returns the name of an organization, or "" for the zero id.
func OrganizationName(r *store.Reader, id iam.ID) string {
	o, _ := r.Organization(id)
	return o.Name
}

// GroupTitles is GroupNames for people who are invited. They know an organization by its title, not as "org/acme".
func GroupTitles(r *store.Reader, ids []iam.ID) []string {
	return sortedNames(ids, func(id iam.ID) string {
		g, _ := r.Group(id)
		o, isOrganizations := r.Organization(g.Organization)
		if !isOrganizations {
			return g.Name
		}

		if _, short, _ := iam.SplitOrganizationGroup(g.Name); short != "" {
			return o.Label() + " (" + short + ")"
		}
		return o.Label()
	})
}

// MovedTo returns the user as an account of another organization, or with the zero id of none. They lose the groups of
// their present one, and stay an outsider.
func MovedTo(r *store.Reader, u iam.User, organization iam.ID) iam.User {
	if left := u.Organization; !left.IsZero() && left != organization {
		u = u.WithoutMemberships(func(id iam.ID) bool {
			g, _ := r.Group(id)
			return g.Organization == left
		})
	}
	return u.InOrganization(organization)
}

// HoldAfterDisabling returns an account's hold after the help desk or its organization has disabled it. A disabled
// account never gets their hold, or they could enable any account by disabling it first. If both want the person out,
// neither may undo the other's decision.
func HoldAfterDisabling(u iam.User, by iam.Hold) iam.Hold {
	isOrganizations := !u.Organization.IsZero() && !isHeldByCluster(u)

	switch {
	case u.Active:
		return by
	case by == iam.HoldHelpDesk && isOrganizations, by == iam.HoldOrganization && u.Hold == iam.HoldHelpDesk:
		return iam.HoldDisabled
	}
	return u.Hold
}
