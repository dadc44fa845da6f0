package fsm

import (
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The audit log must show which permissions were granted and revoked, not only that a row changed. So besides its usual entry, a command
// writes one for each kind of permission that it changes.

// maxGrants bounds the text of one entry in bytes: a role may hold thousands of scopes.
const maxGrants = 4000

// falseAlarm is in the reason of an audit entry that ends a lock-down, and lets the old credentials work again.
const falseAlarm = "false_alarm"

// granted writes an audit entry that lists what was given (+) and taken (-), unless changes is empty.
func granted(tx *store.Tx, m Meta, kind, target string, changes []string) {
	if len(changes) == 0 {
		return
	}

	text := strings.Join(changes, " ")
	if len(text) > maxGrants {
		end := strings.LastIndexByte(text[:maxGrants], ' ')
		if end < 0 { // a single value from a feed can be this long
			end = maxGrants
		}
		text = cut(text, end) + " ..."
	}

	tx.AppendAudit(iam.AuditEntry{
		At:        m.At,
		Type:      kind,
		Target:    target,
		Result:    iam.AuditSuccess,
		Reason:    text,
		Actor:     m.Actor,
		IP:        m.IP,
		UserAgent: m.UserAgent,
		RequestID: m.Trace,
		Notes:     m.importNotes,
	})
}

// difference returns the sorted names of the added items (+), followed by those of the removed items (-).
func difference[T comparable](was, is []T, name func(T) string) []string {
	var changes []string
	for _, side := range []struct {
		sign       string
		these, but []T
	}{{"+", is, was}, {"-", was, is}} {
		var names []string
		for _, one := range side.these {
			if !slices.Contains(side.but, one) {
				names = append(names, side.sign+name(one))
			}
		}

		slices.Sort(names)
		changes = append(changes, names...)
	}
	return changes
}

// marked returns +name if a flag was set, and -name if it was cleared.
func marked(name string, was, is bool) []string {
	switch {
	case is && !was:
		return []string{"+" + name}
	case was && !is:
		return []string{"-" + name}
	}
	return nil
}

// grantedToUser records how the rights of a user changed. For a new user, it leaves out the default role.
func grantedToUser(tx *store.Tx, m Meta, was, is iam.User, reason string) {
	id := is.ID.String()
	roles := difference(was.Roles, is.Roles, roleName(tx))
	settings, _ := tx.Settings()
	if was.ID.IsZero() {
		roles = slices.DeleteFunc(roles, func(change string) bool { return change == "+"+settings.DefaultRole })
	} else {
		kind := map[bool]string{true: "user.enabled", false: "user.disabled"}[is.Active]

		activity := marked("active", was.Active, is.Active)
		if is.Active != was.Active && reason != "" {
			activity = append(activity, reason)
		}
		if is.Active && !was.Active && (is.Blocked || staysShutOut(tx, is)) {
			activity = append(activity, StillShutOut)
		}

		granted(tx, m, kind, id, activity)
		if changesMailbox(was, is) { // whoever reads its mail can reset the password
			granted(tx, m, "user.email_changed", id, []string{"email"})
		}
	}

	grantedExpiry(tx, m, was, is)
	granted(tx, m, "user.roles_changed", id, roles)
	grantedGroups(tx, m, was, is)
	grantedEnds(tx, m, was, is)
	grantedForReason(tx, m, was, is)
	grantedMarks(tx, m, id, &was, &is)
	grantedOrganization(tx, m, was, is)
}

// grantedMarks writes the entries that iam.UserFields names.
func grantedMarks(tx *store.Tx, m Meta, id string, was, is *iam.User) {
	pair := borrowPair(was, is)
	defer userPairs.Put(pair)

	for i := range iam.UserFields {
		if f := &iam.UserFields[i]; f.Audit != "" {
			granted(tx, m, f.Audit, id, marked(f.Word(), f.IsOn(&pair.old), f.IsOn(&pair.next)))
		}
	}
}

// grantedExpiry records that the end of an account was set, moved or removed.
func grantedExpiry(tx *store.Tx, m Meta, was, is iam.User) {
	if was.ExpiresAt != is.ExpiresAt {
		granted(tx, m, store.AuditAccountEnd, is.ID.String(), []string{expiryText(is.ExpiresAt)})
	}
}

func expiryText(at iam.Time) string {
	if at == 0 {
		return "never"
	}
	return at.Std().Format(time.RFC3339)
}

// grantedToClient records how the rights of a client changed.
func grantedToClient(tx *store.Tx, m Meta, was, is iam.Client) {
	granted(tx, m, "client.scopes_changed", is.ClientID, difference(was.Scopes, is.Scopes, scopeName(tx)))
	granted(tx, m, "client.trust_changed", is.ClientID, marked("trusted", was.Trusted, is.Trusted))

	if !was.ID.IsZero() {
		granted(tx, m, "client.activity_changed", is.ClientID, marked("active", was.Active, is.Active))
	}

	same := func(text string) string { return text }
	granted(tx, m, "client.redirect_uris_changed", is.ClientID, difference(was.RedirectURIs, is.RedirectURIs, same))
	granted(tx, m, "client.requestable_scopes_changed", is.ClientID, difference(was.Asks, is.Asks, same))
	granted(tx, m, "client.first_party_changed", is.ClientID, marked("first_party", was.SkipsConsent(), is.SkipsConsent()))
	grantedAccess(tx, m, was, is)
	grantedAssociations(tx, m, was, is)
}

// grantedToRole records how the rights of all who hold a role changed.
func grantedToRole(tx *store.Tx, m Meta, was, is iam.Role) {
	granted(tx, m, "role.scopes_changed", is.ID.String(), difference(was.Scopes, is.Scopes, scopeName(tx)))
	granted(tx, m, "role.protection_changed", is.ID.String(), marked("protected", was.Protected, is.Protected))
}

func scopeName(tx *store.Tx) func(iam.ID) string {
	return func(id iam.ID) string {
		scope, _ := tx.Scope(id)
		return scope.Name
	}
}
