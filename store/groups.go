package store

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// PutGroup writes a group.
func (tx *Tx) PutGroup(g iam.Group) {
	old, existed := tx.Group(g.ID)
	groups.put(tx, g)
	if tx.err != nil {
		return
	}

	change := &tx.changes[len(tx.changes)-1]
	change.Unreferenced = !existed && !tx.isGroupReferenced(g)
	change.HoldersOnly = existed && old.Name == g.Name
}

// isGroupReferenced tells whether a group can affect anybody. Even a new group can, because feeds and imports may write
// a reference to it first.
func (r *Reader) isGroupReferenced(g iam.Group) bool {
	_, hidesRole := r.RoleByName(iam.Fold(g.Name)) // in claims that list groups beside roles
	return hidesRole || len(g.ManagedBy) > 0 ||
		len(r.MembersOf(g.ID, iam.ID{}, 1)) > 0 ||
		len(r.GroupsInside(g.ID, 1)) > 0 ||
		len(r.GroupsManagedBy(g.ID, 1)) > 0 ||
		len(r.ClientsNaming(g.ID, 1)) > 0
}

// DeleteGroup removes a group. Its id stays in the rows of its members, as a dangling reference.
func (tx *Tx) DeleteGroup(id iam.ID) { groups.remove(tx, id[:]) }

// GroupCount is how many groups there are.
func (tx *Tx) GroupCount() int { return int(tx.Meta.Rows[groups.bucket]) }

// Group returns the group with that id.
func (r *Reader) Group(id iam.ID) (iam.Group, bool) { return groups.get(r, id[:]) }

// GroupByName finds a group without regard to letter case.
func (r *Reader) GroupByName(name string) (iam.Group, bool) {
	return groups.by(r, "groups_by_name", []byte(iam.Fold(name)))
}

// GroupOfProvider returns the group that has that key at an identity provider.
func (r *Reader) GroupOfProvider(provider iam.ID, key string) (iam.Group, bool) {
	return groups.by(r, "groups_by_source", subjectKey(provider, iam.Fold(key))[0])
}

// Groups returns up to most groups after the given id, in the order of ids.
func (r *Reader) Groups(after iam.ID, most int) []iam.Group {
	return groups.page(r, start(after), most)
}

// GroupsWithRole returns the ids of up to most groups that hold the role themselves.
func (r *Reader) GroupsWithRole(role iam.ID, most int) []iam.ID {
	return r.idsUnder("groups_by_role", role, iam.ID{}, most)
}

// GroupsInside returns the ids of up to most groups that have that parent.
func (r *Reader) GroupsInside(parent iam.ID, most int) []iam.ID {
	return r.idsUnder("groups_by_parent", parent, iam.ID{}, most)
}

// GroupsManagedBy returns the ids of up to most groups that name this one in ManagedBy.
func (r *Reader) GroupsManagedBy(managers iam.ID, most int) []iam.ID {
	return r.idsUnder("groups_by_manager", managers, iam.ID{}, most)
}

// GroupsAllowingRequests returns the ids of the groups that allow access requests, among those of one organization.
// The zero id stands for the groups without an organization.
func (r *Reader) GroupsAllowingRequests(organization iam.ID) []iam.ID {
	return r.idsUnder("groups_by_requests", organization, iam.ID{}, math.MaxInt)
}

func requestKeys(g *iam.Group) [][]byte {
	if !g.AllowRequests {
		return nil
	}
	return [][]byte{g.Organization[:]}
}

// MembersOf returns the ids of up to most direct members of a group after the given id, in the order of ids.
func (r *Reader) MembersOf(group, after iam.ID, most int) []iam.ID {
	return r.idsUnder("users_by_group", group, after, most)
}

// HoldersAfter returns the ids of up to most users after the given id who were given the role directly, in the order of ids.
func (r *Reader) HoldersAfter(role, after iam.ID, most int) []iam.ID {
	return r.idsUnder("users_by_role", role, after, most)
}

// ConditionalMembers returns the ids of the users whose row says that they have a role or group only until some time,
// or only while a provider vouches for them.
func (r *Reader) ConditionalMembers(roleOrGroup iam.ID) []iam.ID {
	return r.idsUnder("users_by_condition", roleOrGroup, iam.ID{}, math.MaxInt)
}

// conditionKeys returns a user's keys in users_by_condition. A directory may decide about a role that has no terms.
func conditionKeys(u *iam.User) [][]byte {
	var conditional []iam.ID
	if u.OwningDirectory != "" {
		conditional = slices.Clone(u.Roles)
	}
	if u.Robot {
		conditional = append(conditional, iam.RobotsMark)
	}

	for _, t := range u.Memberships {
		if t.Until != 0 || !t.Provider.IsZero() {
			conditional = append(conditional, t.ID)
		}
	}
	return ids(iam.SortedIDs(conditional))
}

// PeopleAfter returns the ids of up to most users after the given id who directly have one of the roles or groups, in
// the order of ids.
func (r *Reader) PeopleAfter(roles, groups []iam.ID, after iam.ID, most int) (ids []iam.ID) {
	var limit []byte // enough users come before this id
	trim := func() {
		ids = iam.SortedIDs(ids)
		if len(ids) > most {
			ids, limit = ids[:most], bytes.Clone(ids[most][:])
		}
	}

	add := func(index string, values []iam.ID) {
		c := r.bucket(index).cursor()
		for _, value := range values {
			for k, key := c.Seek(pair(value, after)); bytes.HasPrefix(k, value[:]); k, key = c.Next() {
				if limit != nil && bytes.Compare(key, limit) >= 0 {
					break
				}
				if id := iam.ID(key); id != after {
					ids = append(ids, id)
				}
				if len(ids)/2 > most {
					trim()
				}
			}
		}
	}

	add("users_by_role", roles)
	add("users_by_group", groups)
	trim()
	return ids
}

// ClientsNaming returns the ids of up to most clients whose access rules name the role or group.
func (r *Reader) ClientsNaming(roleOrGroup iam.ID, most int) []iam.ID {
	return r.idsUnder("clients_by_rule", roleOrGroup, iam.ID{}, most)
}

// RestrictedClients returns the ids of the clients that a role or group opens.
func (r *Reader) RestrictedClients() []iam.ID {
	return r.ClientsNaming(iam.ID{}, iam.MaxRestrictedClients)
}

// ClientsWithAttributeClaims returns the clients that have a claim from a user attribute. It decodes only the clients
// that may have one, because thousands of clients can have registered themselves.
func (r *Reader) ClientsWithAttributeClaims() (found []iam.Client) {
	isFromAttribute := func(c iam.Claim) bool { return strings.HasPrefix(c.From, iam.AttributeSource) }

	c := r.bucket(clients.bucket).cursor()
	for key, data := c.First(); key != nil; key, data = c.Next() {
		if !bytes.Contains(data, []byte(iam.AttributeSource)) {
			continue
		}

		if client, _ := clients.read(r, data); slices.ContainsFunc(client.Claims, isFromAttribute) {
			found = append(found, client)
		}
	}
	return found
}

// ruleKeys returns a client's keys in clients_by_rule. The RestrictedClients are also indexed under the zero id, and
// the APIs under iam.APIsMark.
func ruleKeys(c *iam.Client) [][]byte {
	if !c.HasAccessRules() && !c.IsAPI() {
		return nil
	}
	roles, groups := c.References()
	if c.NamesPeople() {
		roles = append(roles, iam.ID{})
	}
	if c.IsAPI() {
		roles = append(roles, iam.APIsMark)
	}
	return ids(iam.SortedIDs(append(roles, groups...)))
}

func sourceKeys(g *iam.Group) [][]byte {
	if g.Provider.IsZero() {
		return nil
	}
	return subjectKey(g.Provider, iam.Fold(g.ExternalID))
}

// idsUnder returns up to most ids that a non-unique index has for value, starting after the given id. It reads no rows.
func (r *Reader) idsUnder(index string, value, after iam.ID, most int) []iam.ID {
	return r.idsUnderValue(index, value[:], after, most)
}

func (r *Reader) idsUnderValue(index string, value []byte, after iam.ID, most int) (all []iam.ID) {
	c := r.bucket(index).cursor()
	for k, key := c.Seek(append(bytes.Clone(value), after[:]...)); bytes.HasPrefix(k, value) && len(all) < most; k, key = c.Next() {
		if id := iam.ID(key); id != after {
			all = append(all, id)
		}
	}
	return all
}
