package fsm

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// changeSeparator stands between the changes in one audit entry.
const changeSeparator = "; "

// auditValues writes the old and new values of the settings, clients, roles, groups and attributes that a command has
// changed. It looks at the changed rows, so no command can forget it. A new row gets no entry, except for the first
// values of a user's mapped attributes.
func auditValues(tx *store.Tx, m Meta, cmd Command, before *store.Reader, changes []store.Change) {
	if m.Version.Predates(iam.ValuesAreAudited) {
		return
	}

	nameOf := func(id iam.ID) string { return cmp.Or(nameInRule(&tx.Reader, id), nameInRule(before, id), id.String()) }
	claims := sync.OnceValue(func() []iam.TypedClaim { return iam.TypedClaimsOf(tx.ClientsWithAttributeClaims()) })

	for _, row := range lastVersions(changes) {
		switch next := row.(type) {
		case iam.User:
			if old, existed := before.User(next.ID); iam.AttributesDiffer(&old, &next) {
				values := iam.AttributeChanges(old.Attributes, next.Attributes, !existed, claims(), m.Version)
				recordValues(tx, m, "user.attributes_changed", next.ID.String(), values)
			}
		case iam.Client:
			if old, existed := before.Client(next.ID); existed {
				recordValues(tx, m, "client.values_changed", next.ClientID, iam.ClientFields.ValueChanges(&old, &next, nameOf))
			}
		case iam.Role:
			if old, existed := before.Role(next.ID); existed {
				recordValues(tx, m, "role.values_changed", next.ID.String(), iam.RoleFields.ValueChanges(&old, &next, nameOf))
			}
		case iam.Group:
			if old, existed := before.Group(next.ID); existed {
				recordValues(tx, m, "group.values_changed", next.ID.String(), iam.GroupFields.ValueChanges(&old, &next, nameOf))
			}
		case iam.Settings:
			recordValues(tx, m, "settings.values_changed", "", changedSettings(cmd, before, next, nameOf))
		}
	}
}

// changedSettings prefers the command's own list, which has the names and units that administrators know.
func changedSettings(cmd Command, before *store.Reader, next iam.Settings, nameOf func(iam.ID) string) []string {
	if c, ok := cmd.(*ChangeSettings); ok && len(c.Values) > 0 {
		return c.Values
	}

	old, _ := before.Settings()
	if old.Version == 0 { // the nodes' own configurations had the old values
		return nil
	}
	return iam.SettingsFields.ValueChanges(&old, &next, nameOf)
}

// lastVersions returns each written user, client, role and group, and the settings, as the command has left them.
func lastVersions(changes []store.Change) (rows []any) {
	type key struct {
		kind string
		id   iam.ID
	}
	seen := map[key]bool{}

	for _, c := range slices.Backward(changes) {
		var k key
		switch row := c.Row.(type) {
		case iam.User:
			k = key{"user", row.ID}
		case iam.Client:
			k = key{"client", row.ID}
		case iam.Role:
			k = key{"role", row.ID}
		case iam.Group:
			k = key{"group", row.ID}
		case iam.Settings:
			k = key{kind: "settings"}
		default:
			continue
		}

		if !seen[k] && !c.Deleted {
			rows = append(rows, c.Row)
		}
		seen[k] = true
	}

	slices.Reverse(rows)
	return rows
}

// nameInRule returns the name of the group, role or provider with an ID, or "".
func nameInRule(r *store.Reader, id iam.ID) string {
	group, _ := r.Group(id)
	role, _ := r.Role(id)
	provider, _ := r.Provider(id)
	return cmp.Or(group.Name, role.Name, provider.Name)
}

// recordValues begins another entry when one is full. Otherwise, many long changes could push out the one that matters.
func recordValues(tx *store.Tx, m Meta, auditType, target string, changes []string) {
	for len(changes) > 0 {
		fitting, size := 1, len(changes[0])
		for fitting < len(changes) {
			if size += len(changeSeparator) + len(changes[fitting]); size > maxGrants {
				break
			}
			fitting++
		}

		granted(tx, m, auditType, target, []string{strings.Join(changes[:fitting], changeSeparator)})
		changes = changes[fitting:]
	}
}
