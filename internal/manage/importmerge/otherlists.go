package importmerge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A person can be in two lists, such as the staff's and the canteen's. This file keeps one from overruling the other.

// isSecondList tells whether the account belongs to another file's import, and stays there.
func (p *partialBatch) isSecondList(a account) bool {
	return a.Username != "" && a.record.Source != p.source && p.mayUpdate(a.ID) && !p.TakeOver
}

// settleList decides what a row may do to an account of another file. It returns a reason if the row must be refused.
func (p *partialBatch) settleList(a account, u *api.ImportUser, uuid string) (refusal string) {
	if reason := p.whyListIsRefused(a, u, uuid); reason != "" {
		return reason
	}

	if p.isSecondList(a) {
		p.uncovered[a.ID] = true
	} else if a.record.Source != p.source && p.mayUpdate(a.ID) {
		p.takenOver[a.ID] = true
	}
	return ""
}

// hasSecondListRow tells whether the state machine gets a user's row as that of a second list.
func (s *settledRows) hasSecondListRow(user string) bool {
	id, _ := iam.ParseID(user)
	return s.knowsLists && s.uncovered[id]
}

// addStandings tells the state machine what each row may do, including the refused rows.
func (in *incomingBatch) addStandings(partial *api.ImportPartial, settled *settledRows) {
	for i := range in.batch.Users {
		row := &in.batch.Users[i]
		row.TakenOver = settled.takenOver[row.User.ID]
		row.SecondList = settled.knowsLists && settled.uncovered[row.User.ID]
		row.AddsOnly = settled.knowsLists && partial.AddsOnly
	}
}

// whyListIsRefused returns "" unless a row would overrule the list that its account comes from.
func (p *partialBatch) whyListIsRefused(a account, u *api.ImportUser, uuid string) string {
	if a.Username == "" || !p.mayUpdate(a.ID) {
		return ""
	}

	// Two customers' files may have the same name.
	changesCustomer := !a.Organization.IsZero() && NamedOrganization(u.UserDetails).MovesSince(a.record)
	hasReliableID := uuid != "" || (!p.IDsCountLines && len(u.ExternalID) > longestLineNumber)
	if changesCustomer && !hasReliableID && u.Email != "" && a.Email != "" && !a.hasAddressOf(u) {
		return "belongs to a user with another email address and another organization. If this is another list, " +
			"give the import another name. If this is the same person, first change the address in Keystone"
	}

	// Until the cluster knows second lists, it would apply all of a row.
	var change string
	switch {
	case p.knowsLists:
	case p.isSecondList(a):
		change = cmp.Or(p.changeThatLetsIn(a, u), p.changeOfMemberships(a, u))
	case p.AddsOnly:
		change = p.changeOfMemberships(a, u)
	}
	if change == "" {
		return ""
	}

	if !u.Active && p.sourceHas["is_active"] && !changesCustomer && a.Active {
		key := fsm.ImportedKey{Kind: iam.ImportUser, ID: a.ID}
		p.disabled = append(p.disabled, fsm.BlockedAccount{ImportedKey: key, Disabled: true})
	}

	name := strings.TrimPrefix(a.record.Source, iam.FileSourcePrefix)
	return "belongs to a user of the import \"" + name + "\", and another list can't " + change +
		". Make that change in Keystone, or import this row with --name " + name
}

// changeThatLetsIn describes how the row would open the account, or returns "".
func (p *partialBatch) changeThatLetsIn(a account, u *api.ImportUser) string {
	setsEndOfBan := !u.DisabledUntil.IsZero() && !u.DisabledUntil.Equal(a.DisabledUntil.Std())
	endsLater := u.ExpiresAt.IsZero() || u.ExpiresAt.After(a.ExpiresAt.Std())

	switch {
	case !a.Active && (u.Active || setsEndOfBan):
		return "enable the user"
	case p.sourceHas["expires_at"] && a.ExpiresAt != 0 && endsLater:
		return "extend the account"
	case a.hasOtherHash(u):
		return "replace the password"
	}
	return ""
}

// changeOfMemberships describes how the row would move the account or take a membership away, or returns "".
func (p *partialBatch) changeOfMemberships(a account, u *api.ImportUser) string {
	switch {
	case NamedOrganization(u.UserDetails).MovesSince(a.record):
		return "change the organization"
	case p.sourceHas["groups"] && p.dropsGroup(a, u):
		return "take groups away"
	case p.sourceHas["roles"] && p.dropsRole(a, u):
		return "take roles away"
	}
	return ""
}

func (p *partialBatch) dropsGroup(a account, u *api.ImportUser) bool {
	row := fsm.ImportedUser{Groups: groupNames(u.Groups)}
	if slices.Contains(row.UnchangedFields(a.record, nil), "groups") {
		return false
	}

	named := *u
	UseFullGroupNames(&fsm.OrganizationFinder{Reader: p.Reader}, p.source, &named)

	stays := map[iam.ID]bool{a.Organization: true}
	for _, name := range named.Groups {
		group, _ := p.GroupByName(name)
		stays[group.ID] = true
	}

	return slices.ContainsFunc(a.Groups, func(id iam.ID) bool {
		_, exists := p.Group(id)
		return exists && !stays[id]
	})
}

func (p *partialBatch) dropsRole(a account, u *api.ImportUser) bool {
	stays := map[iam.ID]bool{}
	for _, name := range append(slices.Clone(u.Roles), p.defaultRole) {
		role, _ := p.role(name)
		stays[role.ID] = true
	}

	return slices.ContainsFunc(a.Roles, func(id iam.ID) bool {
		_, exists := p.Role(id)
		return exists && !stays[id]
	})
}
