package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

// Outcome says what the move to Keystone means for the users of the source. A dry run, an import and a verification all
// report it.
type Outcome struct {
	Users     int `json:"users"` // at the source, without the deleted ones
	CanSignIn int `json:"can_sign_in"`
	// CannotSignIn counts the others by reason, such as user_disabled or NotImported.
	CannotSignIn map[string]int `json:"cannot_sign_in,omitempty"`
	// Roles and Groups count the imported users who have each one directly.
	Roles  map[string]int `json:"roles,omitempty"`
	Groups map[string]int `json:"groups,omitempty"`
	// Organizations counts the users of each organization.
	Organizations map[string]int `json:"organizations,omitempty"`
	// NewOrganizations has the names of the created organizations, by ID. Moved counts the existing users whose organization changes.
	NewOrganizations map[string]string `json:"new_organizations,omitempty"`
	Moved            int               `json:"moved,omitempty"`
	// Changes counts the existing users, roles and clients that would gain or lose access, by keys such as loses_sign_in. Only a dry run has it.
	Changes map[string]int `json:"changes,omitempty"`
	// StayedBehind names the tables and columns of a database that are not imported.
	StayedBehind []string `json:"stayed_behind,omitempty"`
	// EmailOnly says that no column of a database is read as the username.
	EmailOnly bool `json:"email_only,omitempty"`
	// UnprovenKeys says what the run assumes about the API keys without evidence.
	UnprovenKeys string `json:"unproven_keys,omitempty"`
}

// NotImported is the reason in Outcome.CannotSignIn for users whom the cluster does not have.
const NotImported = "not_imported"

func increase(counts *map[string]int, name string, n int) {
	if n <= 0 {
		return
	}
	if *counts == nil {
		*counts = map[string]int{}
	}
	(*counts)[name] += n
}

// AddUsers counts n users who have the same obstacle to signing in, or none.
func (o *Outcome) AddUsers(obstacle string, n int) {
	o.Users += n
	if obstacle == string(access.Admitted) {
		o.CanSignIn += n
	} else {
		increase(&o.CannotSignIn, obstacle, n)
	}
}

// AddMember counts the organization, roles and groups of one user.
func (o *Outcome) AddMember(u *api.ImportUser) {
	if named := importmerge.NamedOrganization(u.UserDetails); named != nil && !named.IsNone() {
		label := cmp.Or(named.Title, named.Name)
		if !named.KeyMayBeTitle && named.Title != "" { // two may have the same title
			label += " [" + strings.TrimSpace(*u.Organization) + "]"
		}
		increase(&o.Organizations, label, 1)
	}

	for _, name := range naming.Distinct(u.Roles) {
		increase(&o.Roles, name, 1)
	}
	for _, name := range naming.Distinct(u.Groups) {
		increase(&o.Groups, name, 1)
	}
}

func (o *Outcome) addChanges(answer api.ImportResponse) {
	for change, n := range answer.AccessChanges {
		increase(&o.Changes, change, n)
	}

	o.Moved += answer.Moved
	for id, name := range answer.NewOrganizations {
		if o.NewOrganizations == nil {
			o.NewOrganizations = map[string]string{}
		}
		o.NewOrganizations[id] = name
	}
}

// addBatch adds a batch to the counts. users is the number of users in the batch, including those who could not be
// sent.
func (o *Outcome) addBatch(users int, sent []api.ImportUser, answer api.ImportResponse) {
	refused := map[string]bool{}
	for _, n := range answer.Notes {
		isSkipped := n.Outcome == api.ImportUnchanged && n.Field == "id" // the user was deleted in the cluster
		refused[n.ID] = refused[n.ID] || isSkipped || n.Outcome == api.ImportRefused
	}

	for i := range sent {
		if !refused[sent[i].ID] {
			o.AddMember(&sent[i])
		}
	}

	for obstacle, n := range answer.SignIns {
		o.AddUsers(obstacle, n)
		users -= n
	}

	o.AddUsers(NotImported, users)
}

// DescribeSource adds what follows from the mapping alone.
func (o *Outcome) DescribeSource(s *Source) {
	o.StayedBehind = s.Draft.StayedBehind()
	o.UnprovenKeys = s.Draft.UnprovenKeys()
	o.EmailOnly = slices.Contains(s.Tables[schema.Users].Missing, "username")
}
