package fsm

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ImportedGroup is a group of another system. It refers to its roles, parents and provider by name.
type ImportedGroup struct {
	Group    iam.Group `cbor:"1,keyasint"`
	Roles    []string  `cbor:"2,keyasint,omitempty"`
	Parents  []string  `cbor:"3,keyasint,omitempty"`
	Provider string    `cbor:"4,keyasint,omitempty"`

	Posix iam.PosixChoice `cbor:"600,keyasint,omitzero"`
	// Organization is set for the group org/NAME.
	Organization *ImportedOrganization `cbor:"441,keyasint,omitzero"`
	// CreatesOrganization says that the organization in a name such as org/NAME/GROUP is created if it is unknown.
	CreatesOrganization bool `cbor:"442,keyasint,omitempty"`
}

// StandIn is the id by which an imported row refers to a role or a group until the batch has looked its name up.
func StandIn(kind iam.ImportKind, name string) iam.ID { return iam.DerivedID(kind.String(), name) }

func checkImportedGroup(r ImportedGroup) error {
	return cmp.Or(
		r.Group.Check(), checkReferencedNames("roles", r.Roles), checkReferencedGroups("parents", r.Parents, iam.MaxGroupParents), iam.CheckText("provider", r.Provider, 100),
		checkMoments(moment{"created_at", r.Group.CreatedAt}, moment{"updated_at", r.Group.UpdatedAt}),
	)
}

func checkReferencedGroups(field string, names []string, most int) error {
	if len(names) > most {
		return iam.Invalid(field, "must have at most %d entries", most)
	}

	for _, name := range names {
		if err := iam.CheckText(field, name, iam.MaxGroupName); err != nil {
			return err
		}
	}
	return nil
}

// The parts of a group.
const (
	groupNamePart = iota
	groupTextPart
	groupRolesPart
	groupParentsPart
	groupSourcePart
)

// group imports a group, and merges it with a local group of the same name.
func (b *importing) group(row ImportedGroup) {
	theirs, p := row.Group, partsOfGroup(row)
	rec, known := b.resume(iam.ImportGroup, theirs.ID, theirs.Name)
	here, exists := b.groupHere(theirs, rec)
	if known && !exists {
		b.refuse(iam.ImportGroup, theirs.ID, "id", deletedHereReason)
		return
	}

	organization, isNewOrganization, err := b.organizationOfGroup(row)
	if err != nil {
		b.refuse(iam.ImportGroup, theirs.ID, "name", "the organization can't be created: "+refusalText(err))
		return
	}
	if isNewOrganization { // the row may be the group that came with it, which counts as new
		here, _ = b.groupHere(theirs, rec)
		here.CreatedAt, here.UpdatedAt = 0, 0
	}
	if b.refusesFed(iam.ImportGroup, theirs.ID, here.Fed) {
		return
	}

	_, anyImportBroughtIt := b.tx.Imported(iam.ImportGroup, theirs.ID)
	isNamedOtherwise := exists && iam.Fold(here.Name) != iam.Fold(theirs.Name)
	if !b.m.Version.Predates(iam.ImportsKeepGroupsApart) && anyImportBroughtIt && !known && isNamedOtherwise {
		b.refuse(iam.ImportGroup, theirs.ID, "id", "another import has a group with this ID and another name. If it is the same group, give it the same name in Keystone")
		return
	}

	// If the source has replaced a group with a new one of the same name, nothing of the old one may stay, least of all its roles.
	first, brought := b.known(iam.ImportGroup, here.ID)
	replaces := exists && brought && !first.Adopted

	if b.takesRest {
		p.marks = withMarksOf(p.marks, rec.Marks, groupNamePart, groupSourcePart)
	}

	g := b.mergedGroup(row, here, p, rec.Marks, replaces)
	if !exists {
		g.Organization = organization
	}
	if b.takesRest {
		g.Roles = p.withoutAdditions(groupRolesPart, g.Roles, here.Roles)
		g.Parents = p.withoutAdditions(groupParentsPart, g.Parents, here.Parents)
	}

	earlierDetails := rec.Details
	b.takeProtection(&g, theirs, &rec)

	if b.narrows() {
		wanted := g
		g = iam.GroupFields.Narrow(here, wanted)
		if b.m.Version.Has(iam.LimitsHoldForPresentMembers) && checkMembershipLimit(b.tx, b.m, here, g) != nil {
			g.MaxMembership = here.MaxMembership // a refused limit must not hold back what the row takes away
		}

		rec.Details = b.groupDetails().marksAfterRefusal(&here, &wanted, &g, earlierDetails, rec.Details)
		p.marks = withMarksOf(p.marks, rec.Marks, groupTextPart)
		row.Posix = iam.PosixChoice{}
	}

	outcome := outcomeOf(exists, bytes.Equal(store.Encode(&here), store.Encode(&g)))
	if outcome != iam.ImportUnchanged {
		g.Version = b.m.Index
		if !b.writeGroup(row, here, g) {
			return
		}
		b.out.Revoked = b.out.Revoked || exists
	}

	marks, organizationMarks := rec.Details, rec.OrganizationMark
	if row.Organization != nil && g.IsWholeOrganization() {
		var changed bool
		if organizationMarks, changed = b.takeOrganization(g.ID, *row.Organization, organizationMarks); changed {
			outcome = outcomeOf(exists, false)
		}
	}

	rec = adopt(rec, iam.ImportGroup, theirs.ID, here.ID, known, exists)
	rec.Details, rec.OrganizationMark = marks, organizationMarks
	if isNewOrganization && g.ID != theirs.ID {
		rec.Here = g.ID
	}

	rec.Marks = p.marks
	rec.Given = slices.Concat(b.given(iam.ImportRole, row.Roles), b.given(iam.ImportGroup, row.Parents))
	b.remember(rec)
	b.done(iam.ImportGroup, theirs.ID, b.takePosix(posixOwnerOfGroup(g), row.Posix, outcome))
}

// writeGroup replaces the stored group, or refuses the row.
func (b *importing) writeGroup(row ImportedGroup, here, g iam.Group) (isWritten bool) {
	actorID, _ := iam.ParseID(b.m.Actor) // zero for a client and the operator
	actor, _ := b.tx.User(actorID)
	err := access.CheckNestingBy(&b.tx.Reader, actor, here, g)
	if err == nil {
		err = replaceGroup(b.tx, b.m, here, g)
	}

	var refusal *iam.Error
	if !errors.As(err, &refusal) {
		b.auditGroup(here, g)
		return true
	}

	field, reason := "name", refusal.Message
	if len(refusal.Fields) > 0 {
		field, reason = refusal.Fields[0].Field, refusal.Fields[0].Message
	}

	b.refuseByRule(iam.ImportGroup, row.Group.ID, iam.RuleOf(refusal), field, reason)
	b.takeRestOfRow(iam.ImportGroup, row.Group.ID, func() { b.group(row) })
	return false
}

// groupHere finds the local group that was imported under this ID, or else the one with the same name.
func (b *importing) groupHere(theirs iam.Group, rec iam.Imported) (iam.Group, bool) {
	if here, exists := b.tx.Group(cmp.Or(rec.Local(), theirs.ID)); exists {
		return here, true
	}
	return b.tx.GroupByName(theirs.Name)
}

// mergedGroup returns the stored group g, which may be zero, updated with the parts that the source has changed. A
// group that existed before the import keeps the parts that the source leaves empty.
func (b *importing) mergedGroup(row ImportedGroup, g iam.Group, p *columnGroups, was []byte, replaces bool) iam.Group {
	theirs := row.Group
	takes := func(part int, said bool) bool { return p.changed(was, part) && (said || replaces || len(was) > 0) }

	if g.ID.IsZero() {
		g.ID, g.Provisioned = theirs.ID, theirs.Provisioned
	}

	g.CreatedAt, g.UpdatedAt = b.times(theirs.CreatedAt, theirs.UpdatedAt, g.CreatedAt, g.UpdatedAt)
	if takes(groupNamePart, true) {
		g.Name = theirs.Name
	}
	if takes(groupTextPart, theirs.Description != "") {
		g.Description = theirs.Description
	}

	var all bool
	if takes(groupRolesPart, len(row.Roles) > 0) {
		if g.Roles, all = b.rolesNamed(row.Roles); !all {
			p.forget(groupRolesPart)
		}
	}

	if takes(groupParentsPart, len(row.Parents) > 0) {
		if g.Parents, all = b.groupsNamed("parents", row.Parents); !all {
			p.forget(groupParentsPart)
		}
	}

	if takes(groupSourcePart, row.Provider+theirs.ExternalID != "") {
		provider, found := b.tx.ProviderByName(row.Provider)
		g.Provider, g.ExternalID = provider.ID, theirs.ExternalID
		if !found && row.Provider != "" {
			b.note("provider", "there is no identity provider with this name, so the group was imported without a provider")
			p.forget(groupSourcePart)
		}
	}
	return g
}

func (b *importing) groupsNamed(field string, names []string) (found []iam.ID, all bool) {
	return b.named(field, "group", names, map[string]iam.ID{}, func(name string) (iam.ID, bool) {
		g, ok := b.tx.GroupByName(name)
		return g.ID, ok
	})
}

// standIns returns the IDs from which the mark of a row's roles, groups or scopes is computed.
func standIns(kind iam.ImportKind, names []string) (ids []iam.ID) {
	for _, name := range names {
		ids = append(ids, StandIn(kind, name))
	}
	return iam.SortedIDs(ids)
}

const unknownInAccessRules = "its access rules name a role or a group that does not exist"

// bindAccessRules replaces the stand-ins in a client's access rules with local ids. If a role or group is missing, it
// returns the reason for refusing the client, which could otherwise be open to everybody.
func (b *importing) bindAccessRules(row *ImportedClient) (missing string) {
	ids := map[iam.ID]iam.ID{}
	for _, name := range row.RuleRoles {
		role, _ := b.tx.RoleByName(name)
		ids[StandIn(iam.ImportRole, name)] = role.ID
	}

	for _, name := range row.RuleGroups {
		g, _ := b.tx.GroupByName(name)
		ids[StandIn(iam.ImportGroup, name)] = g.ID
	}

	row.Client.AccessRules = row.Client.WithReferences(func(standIn iam.ID) iam.ID {
		if ids[standIn].IsZero() {
			missing = unknownInAccessRules
		}
		return cmp.Or(ids[standIn], standIn)
	})

	old, _ := b.tx.Client(row.Client.ID)
	switch {
	case missing != "" && b.batch.Rehearsal: // an earlier batch may bring it
		b.noteRule(iam.RuleUnknown("role or group"), "allowed_groups", missing)
		return ""
	case missing == "" && row.Client.HasAccessRules() && checkAccessRules(b.tx, old, row.Client) != nil:
		return "Keystone already has the maximum number of clients with allowed_roles or allowed_groups. Delete one of those clients first"
	}
	return missing
}

// refuseAccessRules refuses a client for a reason that bindAccessRules has returned.
func (b *importing) refuseAccessRules(client iam.ID, reason string) {
	var rule iam.Rule
	if reason == unknownInAccessRules {
		rule = iam.RuleUnknown("role or group")
	}
	b.refuseByRule(iam.ImportClient, client, rule, "allowed_groups", reason)
}

func partsOfGroup(row ImportedGroup) *columnGroups {
	p := &columnGroups{grow: true}
	p.add(row.Group.Name)
	p.add(row.Group.Description)
	p.add(row.Roles...)
	p.add(row.Parents...)
	p.add(row.Provider, row.Group.ExternalID)
	return p
}
