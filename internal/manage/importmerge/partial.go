package importmerge

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

// settledRows are the rows of a partial batch whose outcome is known without proposing them.
type settledRows struct {
	unchanged, refused int
	notes              []api.ImportNote
	sentIDs            map[string]string    // the ID that the caller has sent for each user, by the ID in the batch
	disabled           []fsm.BlockedAccount // see identify
	takenOver          map[iam.ID]bool      // for fsm.ImportedUser
	uncovered          map[iam.ID]bool      // the users who stay with another file's import
	knowsLists         bool                 // iam.ImportsFollowEachMembership is in force

	// These are for api.ImportResponse.
	userIDs, postponed []string
	uncoveredIDs       []string
	matches            map[string]int
	earlierImport      string
}

func (s *settledRows) refuse(kind iam.ImportKind, id, field, rule, reason string) {
	s.refused++
	s.notes = append(s.notes, api.ImportNote{
		Kind:    kind.String(),
		ID:      id,
		Outcome: api.ImportRefused,
		Field:   field,
		Rule:    rule,
		Reason:  reason,
	})
}

// addTo adds the settled rows to a response, and puts the IDs that the caller sent into its notes. It does not add the
// number of refused rows, because the batch has counted them.
func (s settledRows) addTo(answer api.ImportResponse) api.ImportResponse {
	answer.Unchanged, answer.Notes = answer.Unchanged+s.unchanged, append(s.notes, answer.Notes...)
	answer.UserIDs, answer.Postponed, answer.Matches = s.userIDs, s.postponed, s.matches
	answer.EarlierImport = s.earlierImport
	answer.UncoveredIDs = s.uncoveredIDs

	for i, n := range answer.Notes {
		answer.Notes[i].ID = cmp.Or(s.sentIDs[n.ID], n.ID)
	}
	return answer
}

// partialBatch completes the rows of a partial source from the state: see api.ImportPartial.
type partialBatch struct {
	*store.Reader
	settledRows
	api.ImportPartial
	source      string
	onConflict  string
	defaultRole string
	ownProfile  iam.ID // zero if that role doesn't exist
	names       *login.NameSearch
	sourceHas   map[string]bool

	stored  map[iam.ID]iam.User              // see storedUser
	records map[fsm.ImportedKey]iam.Imported // see storedRecord
}

// storedUser reads each user of the batch once.
func (p *partialBatch) storedUser(id iam.ID) (u iam.User, exists bool) {
	if u, exists = p.stored[id]; exists {
		return u, true
	}

	if u, exists = p.User(id); exists {
		p.stored[id] = u
	}
	return u, exists
}

// storedRecord reads each record of an earlier import once. It returns the zero record if there is none.
func (p *partialBatch) storedRecord(kind iam.ImportKind, id iam.ID) iam.Imported {
	key := fsm.ImportedKey{Kind: kind, ID: id}
	record, isRead := p.records[key]
	if !isRead {
		record, _ = p.Imported(kind, id)
		p.records[key] = record
	}
	return record
}

// settlePartial completes the rows of a partial batch, and removes those whose outcome is already known.
func (s Service) settlePartial(ctx context.Context, r *api.ImportRequest) (settledRows, error) {
	if r.Partial == nil {
		return settledRows{}, nil
	}
	if r.Partial.Refused < 0 || r.Partial.Refused > iam.MaxImportRows {
		return settledRows{}, iam.Invalid("partial", "must have a number from 0 to %d in \"refused\". That field counts the unreadable rows that you left out of this batch", iam.MaxImportRows)
	}

	if len(r.Partial.Lookup)+len(r.Partial.SharedEmails) > iam.MaxImportRows {
		return settledRows{}, iam.Invalid("partial", "must have at most %d entries in \"lookup\" and \"shared_emails\"", iam.MaxImportRows)
	}

	p := &partialBatch{source: r.Source, sourceHas: map[string]bool{}, settledRows: settledRows{refused: r.Partial.Refused}}
	p.ImportPartial, p.onConflict = *r.Partial, r.OnConflict
	p.stored, p.matches = map[iam.ID]iam.User{}, map[string]int{}
	p.records, p.takenOver = map[fsm.ImportedKey]iam.Imported{}, map[iam.ID]bool{}
	p.uncovered = map[iam.ID]bool{}
	for _, field := range r.Partial.Fields {
		p.sourceHas[field] = true
	}

	err := s.State.ReadLatest(ctx, func(reader *store.Reader) error {
		p.Reader, p.sentIDs = reader, map[string]string{}
		p.names = login.NewNameSearch(reader)
		settings, _ := reader.Settings()
		ownProfile, _ := reader.RoleByName(iam.RoleOwnProfile)
		p.defaultRole, p.ownProfile = settings.DefaultRole, ownProfile.ID
		p.knowsLists = reader.CommandVersion().Has(iam.ImportsFollowEachMembership)
		p.identifyUsers(r)

		r.Roles = slices.DeleteFunc(r.Roles, p.hasRole)
		r.Groups = slices.DeleteFunc(r.Groups, func(g api.ImportGroup) bool { return p.keepsGroup(g, r.Partial.DefinesGroups) })
		r.Users = slices.DeleteFunc(r.Users, func(u api.ImportUser) bool { return p.isForeign(iam.ImportUser, u.ID) })
		r.Users = slices.DeleteFunc(r.Users, func(u api.ImportUser) bool {
			refused := p.refusesUsername(u)
			if refused {
				r.RefusedUsers = append(r.RefusedUsers, u)
			}
			return refused
		})

		r.Clients = slices.DeleteFunc(r.Clients, func(c api.ImportClient) bool { return p.isForeign(iam.ImportClient, c.ID) })
		for i := range r.Users {
			p.completeUser(&r.Users[i])
		}

		for i := range r.RefusedUsers {
			p.completeUser(&r.RefusedUsers[i])
		}
		return p.refuseAccidentalMoves(r)
	})
	return p.settledRows, err
}

func (p *partialBatch) role(name string) (iam.Role, bool) {
	role, found := p.RoleByName(name)
	if !found {
		role, found = p.RoleAlike(name)
	}
	if yieldsToSource(role) { // the holders of the source's role of this name must not become the help desk
		return iam.Role{}, false
	}
	return role, found
}

func yieldsToSource(role iam.Role) bool { return role.BuiltIn && iam.IsDelegationRole(role.Name) }

// hasRole tells whether a role exists already. Its row must then be left out, or the batch would remove all its scopes.
func (p *partialBatch) hasRole(theirs api.ImportRole) bool {
	here, found := p.role(theirs.Name)
	if found {
		p.unchanged++
	}

	if found && here.Name != theirs.Name {
		p.notes = append(p.notes, api.ImportNote{
			Kind:    "role",
			ID:      theirs.ID,
			Outcome: api.ImportKept,
			Field:   "name",
			Reason:  "is treated as the existing role \"" + here.Name + "\"",
		})
	}
	return found
}

// keepsGroup tells whether an existing group must stay as it is. It must, unless this source created it and defines it.
// The source's users join the group either way.
func (p *partialBatch) keepsGroup(theirs api.ImportGroup, defined bool) bool {
	id, _ := iam.ParseID(theirs.ID)
	if _, found := p.GroupByName(theirs.Name); !found || defined && p.isOwn(iam.ImportGroup, id) {
		return false
	}

	p.unchanged++
	if theirs.GIDNumber != 0 {
		p.notes = append(p.notes, api.ImportNote{
			Kind:    "group",
			ID:      theirs.ID,
			Outcome: api.ImportKept,
			Field:   "gid_number",
			Reason:  "was left out, because the group already exists in Keystone",
		})
	}

	if len(theirs.Roles)+len(theirs.Parents) > 0 {
		p.notes = append(p.notes, api.ImportNote{
			Kind:    "group",
			ID:      theirs.ID,
			Outcome: api.ImportKept,
			Field:   "name",
			Reason:  "a group with this name already exists in Keystone. The import does not change that group's roles or parent groups",
		})
	}
	return true
}

func (p *partialBatch) isOwn(kind iam.ImportKind, id iam.ID) bool {
	return createdBy(p.source, p.storedRecord(kind, id))
}

// mayUpdate tells whether a user is the import's own, or that of another file.
func (p *partialBatch) mayUpdate(id iam.ID) bool {
	record := p.storedRecord(iam.ImportUser, id)
	return !record.Adopted && fsm.MayUpdate(p.Reader, p.source, record)
}

// createdBy is false for the zero record.
func createdBy(source string, record iam.Imported) bool {
	return record.Source != "" && record.Source == source && !record.Adopted
}

// isForeign tells whether the ID belongs to a user or client that this source did not create, and if so records a
// refusal.
func (p *partialBatch) isForeign(kind iam.ImportKind, text string) bool {
	id, _ := iam.ParseID(text) // an invalid ID is refused later
	if p.isOwn(kind, id) || (kind == iam.ImportUser && p.mayUpdate(id)) {
		return false
	}

	_, exists := p.User(id)
	if kind == iam.ImportClient {
		_, exists = p.Client(id)
	}
	if !exists {
		return false
	}

	p.refuse(kind, text, "id", api.RuleTaken, "the id belongs to another "+kind.String()+" in Keystone. "+
		"This import can't update that "+kind.String())
	return true
}

// refusesUsername tells whether a username looks too much like another user's, and adds notes about it. It checks only
// usernames that are new here.
func (p *partialBatch) refusesUsername(u api.ImportUser) bool {
	id, _ := iam.ParseID(u.ID)
	if stored, exists := p.storedUser(id); exists && stored.Username == u.Username {
		return false
	}
	if _, known := p.UserByUsername(u.Username); known {
		return false
	}

	lookAlike, unusual := accounts.ReviewImportedUsername(p.Reader, p.names, u.Username, id)
	note := api.ImportNote{
		Kind:    "user",
		ID:      u.ID,
		Outcome: api.ImportKept,
		Field:   "username",
		Reason:  "does not meet the rules for new usernames, but is imported unchanged",
	}
	if lookAlike {
		p.refused++
		note.Outcome, note.Rule, note.Reason = api.ImportRefused, api.RuleTaken, "looks too similar to a username that belongs to another user"
	}
	if lookAlike || unusual {
		p.notes = append(p.notes, note)
	}
	return lookAlike
}

func (p *partialBatch) completeUser(u *api.ImportUser) {
	id, _ := iam.ParseID(u.ID)
	stored, exists := p.storedUser(id)
	u.Robot = u.Robot || stored.Robot

	u.Roles = slices.Clone(u.Roles)
	if !u.Robot {
		u.Roles = append(u.Roles, p.roleForEverybody(u))
	}
	for i, name := range u.Roles {
		if role, found := p.role(name); found {
			u.Roles[i] = role.Name
		}
	}

	if exists {
		p.keepUnlearnedRoles(u, stored)
		p.keepOmitted(u, stored)
	}

	slices.Sort(u.Roles)
	u.Roles = slices.Compact(u.Roles)
	p.keepSSHKeys(u)
}

func keepUnless[T any](sourceHas bool, field *T, stored T) {
	if !sourceHas {
		*field = stored
	}
}

func (p *partialBatch) keepOmitted(u *api.ImportUser, stored iam.User) {
	record := p.storedRecord(iam.ImportUser, stored.ID)
	keepUnless(p.sourceHas["username"], &u.Username, stored.Username)
	keepUnless(p.sourceHas["email"], &u.Email, stored.Email)
	addressReturns := stored.Email == "" && fsm.RemovedVerifiedAddress(record, u.Email)
	keepUnless(p.sourceHas["is_verified"], &u.Verified, addressReturns || (stored.Verified && iam.Fold(u.Email) == iam.Fold(stored.Email)))
	keepUnless(p.sourceHas["is_active"], &u.Active, stored.Active || record.Unreadable)
	if !p.hasSecondListRow(u.ID) {
		p.keepDisabledByOtherColumns(u, stored, record)
	}
	keepUnless(p.sourceHas["first_name"], &u.FirstName, &stored.FirstName)
	keepUnless(p.sourceHas["last_name"], &u.LastName, &stored.LastName)
	keepUnless(p.sourceHas["display_name"], &u.DisplayName, &stored.DisplayName)
	keepUnless(p.sourceHas["bio"], &u.Bio, &stored.Bio)
	keepUnless(p.sourceHas["locale"], &u.Locale, &stored.Locale)
	keepUnless(p.sourceHas["phone"], &u.Phone, &stored.Phone)
	keepUnless(p.sourceHas["phone_verified"], &u.PhoneVerified, new(stored.PhoneVerified && u.Phone != nil && *u.Phone == stored.Phone))
	keepUnless(p.sourceHas["must_change_password"], &u.MustChangePassword, stored.MustChangePassword)
	keepUnless(u.Outsider, &u.Outsider, stored.Outsider)
	keepUnless(p.sourceHas["expires_at"], &u.ExpiresAt, stored.ExpiresAt.Std())
	keepUnless(u.AwaitsFactor || u.Apps != nil, &u.AwaitsFactor, record.AwaitsFactor)

	if u.PasswordHash == "" && record.NoPassword {
		u.PasswordHash = iam.UnusableHash
	}
	if !p.sourceHas["is_active"] && u.LockedUntil.IsZero() {
		u.LockedUntil = record.LockedUntil.Std()
	}

	attributes := map[string]string{}
	for name, value := range stored.Attributes {
		if !p.sourceHas["attributes."+name] {
			attributes[name] = value
		}
	}

	if u.Attributes != nil {
		maps.Copy(attributes, *u.Attributes)
	}

	u.Attributes = &attributes
	if !p.sourceHas["groups"] {
		u.Groups = nil
		for _, id := range stored.Groups {
			if group, found := p.Group(id); found {
				u.Groups = append(u.Groups, group.Name)
			}
		}
	}

	if !p.sourceHas["roles"] {
		u.Roles = nil
		for _, id := range stored.Roles {
			if role, found := p.Role(id); found {
				u.Roles = append(u.Roles, role.Name)
			}
		}
	}
}
