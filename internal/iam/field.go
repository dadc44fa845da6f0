package iam

import (
	"cmp"
	"slices"
	"strings"
)

// Field classifies one field of a row by what changing it does.
type Field[R any] struct {
	Go   string // its name in the row
	Name string // its name in the API; "" if no spec sets it
	// Is is required for users, clients, roles and groups: see Compare and Narrow. Users and clients also need By.
	Is Meaning[R]
	By Writer
	// Loss is the weight of a loss in this field. Weigh replaces it where the weight depends on other fields.
	Loss  Loss
	Weigh func(old, next *R) Loss
	// Undone is the kind as which a restore lists the loss of a user's permission or restriction. It is "" if the
	// restore needs more than the field to tell.
	Undone UndoneKind
	// Needs is the permission that a change requires in addition to the right to edit such rows.
	Needs Need
	// When limits Needs to some changes. If it is nil, Needs applies to all changes.
	When func(old, next *R) bool
	// Audit is the type of the audit entry that shows the change. "": ValueChanges shows it. For a user, only a
	// switch can have one, and other fields are only named.
	Audit string
}

// Fields classifies every field of a kind of row.
type Fields[R any] []Field[R]

// Need is a permission that a change requires. The zero Need requires nothing.
type Need struct {
	Scope string // or allRights
	Why   string // what the change does
	Code  Code   // of the refusal; "" = Forbidden
}

const allRights = "all administrative scopes"

func (n Need) metBy(by Permissions) bool {
	return n.Scope == "" || (n.Scope == allRights && by.Everything() && !by.Temporary) || by.Grants(n.Scope)
}

// Check refuses a caller who lacks the right. action begins the message.
func (n Need) Check(by Permissions, action string) error {
	if n.metBy(by) {
		return nil
	}

	needed := n.Scope
	if needed != allRights {
		needed = "the scope " + needed
	} else if by.Temporary {
		needed += " without an end time"
	}
	return Errorf(cmp.Or(n.Code, Forbidden), "You don't have permission to do this. %s %s. You need %s.", action, n.Why, needed)
}

// Differences names the fields in which two rows differ. An empty list is the same as none.
func (fields Fields[R]) Differences(old, next *R) (names []string) {
	for i := range fields {
		if f := &fields[i]; f.Name != "" && f.differs(old, next) {
			names = append(names, f.Name)
		}
	}
	return names
}

// Unmet returns the first of the differences for which the caller lacks a permission, with its need. The name is "" if there is none.
func (fields Fields[R]) Unmet(by Permissions, old, next *R, differences []string) (name string, need Need) {
	for _, f := range fields {
		if slices.Contains(differences, f.Name) && (f.When == nil || f.When(old, next)) && !f.Needs.metBy(by) {
			return f.Name, f.Needs
		}
	}
	return "", Need{}
}

// Permit refuses a caller who lacks a permission that one of the differences needs.
func (fields Fields[R]) Permit(by Permissions, old, next *R, differences []string) error {
	name, need := fields.Unmet(by, old, next, differences)
	if name == strings.ToLower(name) && !strings.Contains(name, " ") { // not a setting in capitals, and not a phrase
		name = `the field "` + name + `"`
	}
	return need.Check(by, "Setting "+name)
}

// Without returns the elements of all that are not in some.
func Without[T comparable](all, some []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return slices.Contains(some, one) })
}

func losesAny[T comparable](old, next []T) bool {
	return slices.ContainsFunc(old, func(one T) bool { return !slices.Contains(next, one) })
}
