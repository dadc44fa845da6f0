package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ReasonRecorder is a command that can give roles or groups, and records why in the audit log.
type ReasonRecorder interface {
	RecordReason(string)
}

// RecordReason implements ReasonRecorder.
func (c *CreateUser) RecordReason(reason string) { c.Reason = reason }

// RecordReason implements ReasonRecorder.
func (c *UpdateUser) RecordReason(reason string) { c.Reason = reason }

// RecordReason implements ReasonRecorder.
func (c *ChangeMembers) RecordReason(reason string) { c.Reason = reason }

func checkReason(reason string) error { return iam.CheckName("reason", reason, iam.MaxRequestReason) }

// escapeReason is not strconv.Quote, whose result depends on the Unicode tables of each node's build.
var escapeReason = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// reasonInAudit quotes the text, so that it can't pass for another detail of the entry.
func reasonInAudit(reason string) string { return `reason="` + escapeReason.Replace(reason) + `"` }

// grantedForReason records the reason of a change, if one was given. It is an entry of its own, because programs read
// the lists in the other entries. The reason comes first, because a long list is cut.
func grantedForReason(tx *store.Tx, m Meta, was, is iam.User) {
	if m.givenReason == "" {
		return
	}

	granted(tx, m, "user.change_explained", is.ID.String(), slices.Concat(
		[]string{reasonInAudit(m.givenReason)},
		difference(was.Roles, is.Roles, roleName(tx)),
		difference(was.Groups, is.Groups, markedGroupName(tx)),
		changedEnds(tx, was, is),
	))
}
