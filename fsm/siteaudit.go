package fsm

import (
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// grantedToSite writes an audit entry for changes to the data that a site receives.
func grantedToSite(tx *store.Tx, m Meta, was, is iam.Site) {
	profileName := func(id iam.ID) string { p, _ := tx.SiteProfile(id); return "profile/" + p.Name }
	profileOf := func(s iam.Site) []iam.ID { return iam.Without([]iam.ID{s.Profile}, []iam.ID{{}}) }
	granted(tx, m, "site.selection_changed", is.ID.String(), slices.Concat(
		definitionChanges(tx, m, !was.ID.IsZero(), was.Definition(), is.Definition()),
		difference(profileOf(was), profileOf(is), profileName),
		wordChanges(variableWords(was), variableWords(is)),
	))
}

// definitionChanges returns the words of an audit entry for a changed site or profile.
func definitionChanges(tx *store.Tx, m Meta, existed bool, was, is iam.SiteDefinition) []string {
	clientID := func(id iam.ID) string { c, _ := tx.Client(id); return c.ClientID }
	words := slices.Concat(
		difference(was.Roles, is.Roles, roleName(tx)),
		difference(was.Groups, is.Groups, func(id iam.ID) string { return iam.GroupMark + groupName(tx)(id) }),
		difference(was.Clients, is.Clients, func(id iam.ID) string { return "client/" + clientID(id) }),
		marked("all_roles", was.AllRoles, is.AllRoles),
		marked("passwords", existed && !was.NoPasswords, !is.NoPasswords),
		difference(was.AdminGroups, is.AdminGroups, func(id iam.ID) string { return "admin_group/" + groupName(tx)(id) }),
	)
	if m.Version < 5 {
		return words
	}
	return append(words, wordChanges(limitWords(was), limitWords(is))...)
}

func limitWords(d iam.SiteDefinition) (words []string) {
	names := []string{"max_age", "max_extension", "emergency_extension"}
	for i, seconds := range []int64{d.MaxAgeSeconds, d.MaxExtensionSeconds, d.EmergencyExtensionSeconds} {
		if seconds != 0 {
			words = append(words, names[i]+"="+strconv.FormatInt(seconds, 10))
		}
	}
	for _, name := range d.Settings.Names() {
		words = append(words, name+"="+strconv.FormatInt(d.Settings[name], 10))
	}
	return words
}

func variableWords(s iam.Site) (words []string) {
	for _, name := range s.VariableNames() {
		words = append(words, "site."+name+"="+s.Variables[name])
	}
	return words
}

func wordChanges(was, is []string) (changes []string) {
	for _, word := range was {
		changes = append(changes, marked(word, true, slices.Contains(is, word))...)
	}
	for _, word := range is {
		changes = append(changes, marked(word, slices.Contains(was, word), true)...)
	}
	return changes
}
