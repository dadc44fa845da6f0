package export

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// UnusableElsewhere describes the access in an export that only Keystone understands, and that the FastAPI service would lose
// or never end.
func (s *Snapshot) UnusableElsewhere() (notes []string, err error) {
	err = s.View(func(now *State) error {
		now.ShareRows()

		if clients := now.clientsWithNewSecrets(); len(clients) > 0 {
			notes = append(notes, "only Keystone can check the secrets of these clients, so give them new ones in another system: "+naming.List(clients, naming.MostNamed))
		}

		if count := now.countOwnKeys(); count > 0 {
			notes = append(notes, fmt.Sprintf("API keys that were created in Keystone stay behind, so their owners "+
				"need new ones in another system or cluster: %d", count))
		}

		var ends lostEnds
		holders := rolesThroughGroups{}
		for u := range UserKind.All(now) {
			holders.add(now, u)
			ends.add(now, u)
		}

		if held := holders.describe(); len(held) > 0 {
			notes = append(notes, "these roles are held only through groups, so they are not in the table user_roles: "+naming.List(held, naming.MostNamed))
		}

		notes = append(notes, ends.describe(now)...)
		return nil
	})
	return notes, err
}

// countOwnKeys counts the API keys that have not ended, and that no import has brought.
func (s *State) countOwnKeys() (count int) {
	isImported := map[iam.ID]bool{}
	for rec := range keyRecords.All(s) {
		isImported[rec.Local()] = true
	}

	for _, k := range s.AllAPIKeys() {
		isOwn := k.Type() == iam.TypeAPIKey && !isImported[k.ID]
		if isOwn && !access.APIKeyEnded(access.Moment{State: s.Reader, Now: s.Now}, k) {
			count++
		}
	}
	return count
}

func (s *State) clientsWithNewSecrets() (ids []string) {
	for c := range ClientKind.All(s) {
		if c.SecretHash == "" && len(c.SecretDigest) > 0 {
			ids = append(ids, c.ClientID)
		}
	}
	slices.Sort(ids)
	return ids
}

// rolesThroughGroups has, by the name of a role, the users who hold it only through a group.
type rolesThroughGroups map[string][]string

func (holders rolesThroughGroups) add(s *State, u iam.User) {
	if len(u.Groups) == 0 {
		return
	}

	for _, id := range iam.Without(access.CurrentHeldIDs(s.Reader, u), u.Roles) {
		if role, isRole := s.Role(id); isRole {
			holders[role.Name] = append(holders[role.Name], u.Username+untilText(s.endOfRole(u, id)))
		}
	}
}

func (holders rolesThroughGroups) describe() (held []string) {
	for role, users := range holders {
		slices.Sort(users)
		held = append(held, role+" ("+naming.List(users, 10)+")")
	}

	slices.Sort(held)
	return held
}
