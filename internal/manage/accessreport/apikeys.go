package accessreport

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// KeyFilter selects API keys. A zero field selects all.
type KeyFilter struct {
	ID           iam.ID
	Scope        string   // which the key's own scopes grant
	Application  string   // the client_id that a person's key is for
	Organization string   // of the key's owner
	UnusedSince  iam.Time // the key was neither created nor used since then
}

// APIKeys returns one page of everybody's API keys that have not ended, and the ID after which more may follow.
func APIKeys(m access.Moment, f KeyFilter, p Page) (keys []iam.APIKey, next iam.ID, err error) {
	r := m.State
	organization, err := access.OrganizationNamed(r, f.Organization)
	if err == nil && f.Scope != "" {
		err = checkScope(r, f.Scope)
	}
	if client := access.ClientNamed(r, f.Application); client != nil && client.ID.IsZero() {
		err = iam.UnknownReference("application", "client")
	}
	if err != nil {
		return nil, next, err
	}

	isSelected := func(k iam.APIKey) bool {
		switch {
		case k.Type() != iam.TypeAPIKey,
			f.Scope != "" && !iam.Grants(k.Scope, f.Scope),
			f.Application != "" && (k.Service || k.ClientID != f.Application),
			f.UnusedSince != 0 && max(k.CreatedAt, k.LastUsed) >= f.UnusedSince:
			return false
		}
		return (organization.IsZero() || organizationOfOwner(m, k) == organization) && !access.APIKeyEnded(m, k)
	}

	if !f.ID.IsZero() {
		if k, exists := r.APIKey(f.ID); exists && isSelected(k) {
			keys = append(keys, k)
		}
		return keys, next, nil
	}

	read := func(p Page) []iam.APIKey { return r.APIKeys(p.After, p.Most) }
	next = walk(p, read, func(k iam.APIKey) (iam.ID, bool) {
		selected := isSelected(k)
		if selected {
			keys = append(keys, k)
		}
		return k.ID, selected
	})
	return keys, next, nil
}

func organizationOfOwner(m access.Moment, k iam.APIKey) iam.ID {
	if k.Service {
		c, _ := m.State.Client(k.Owner)
		return c.Organization
	}

	u, _ := m.State.User(k.Owner)
	return u.Organization
}
