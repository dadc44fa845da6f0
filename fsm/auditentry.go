package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// subject is an Event with the further details that go into its audit entry.
type subject struct {
	Event
	session iam.ID
	change  string // what was given (+) or taken (-)
	notes   iam.AuditNotes
	repeats bool // a successful rotation would add nothing to the audit log
}

// factorNames has the API's name for each kind of factor.
var factorNames = map[iam.FactorKind]string{
	iam.FactorTOTP:     "totp",
	iam.FactorPasskey:  "passkey",
	iam.FactorRecovery: "recovery_codes",
	iam.FactorEmail:    "email",
	iam.FactorSMS:      "sms",
}

// subjectOf completes a command's event with details from the state, such as the owner of a session or browser. Call it before applying the
// command, which may remove the session.
func subjectOf(tx *store.Tx, m Meta, cmd Command) subject {
	s := subject{Event: cmd.event()}

	switch c := cmd.(type) {
	case *StartSession:
		s.session = c.Session.ID
	case *RedeemCode:
		s.session = c.Session.ID
	case *RedeemLegacy:
		s.session = c.Session.ID
	case *RotateSession:
		if row, ok := tx.Session(c.ID); ok {
			s.Target, s.session = row.UserID.String(), row.ID
			s.repeats = c.repeatsAuditedRotation(m, row)
		}
	case *EndSessions:
		if row, ok := tx.Session(c.Session); ok && c.means(row) {
			s.Target, s.session = row.UserID.String(), row.ID
		}
	case *ProveBrowser:
		if b, ok := tx.Browser(c.ID); ok {
			s.Target = b.UserID.String()
		}
	case *AddFactor:
		s.change = "+" + factorNames[c.Factor.Kind]
	case *RedeemSetupLink:
		if c.Passkey != nil {
			s.change = "+" + factorNames[iam.FactorPasskey]
		}
	case *RemoveFactor:
		if f, ok := tx.Factor(c.User, c.ID); ok {
			s.change = "-" + factorNames[f.Kind]
		}
	case *BlockUser:
		u, _ := tx.User(c.User)
		u.Blocked = false
		if c.Lift && (!u.Active || staysShutOut(tx, u)) {
			s.change = StillShutOut
		}
		if c.Lift && c.FalseAlarm && tx.RuleMarks(c.User).LockedDownAt != 0 {
			s.change = strings.TrimSpace(falseAlarm + " " + s.change)
		}
	case *RevokeToken:
		if !c.User.IsZero() {
			s.Target = c.User.String()
		}
	}
	return s
}

// nameOfDeleted returns the reason for an entry about a deletion, which is then the only place that has the row's name.
func nameOfDeleted(tx *store.Tx, m Meta, e Event) string {
	if !strings.HasSuffix(e.Type, ".deleted") || e.Type == "user.deleted" || m.Version.Predates(iam.OneWayToChange) {
		return ""
	}

	target, _ := iam.ParseID(e.Target) // no row has the zero id
	for _, c := range slices.Backward(tx.ChangesSince(m.begun)) {
		if id, name := iam.AuditName(c.Row); c.Deleted && id == target && name != "" {
			return iam.ReasonOfDeletion(name)
		}
	}
	return ""
}

// watchFields reads the row that an audit event is about, before the command is applied. It returns a function that
// lists the fields that have changed since, for the audit entry's reason. It returns nil for other events, and for
// new rows.
func watchFields(tx *store.Tx, e Event) func() string {
	switch e.Type {
	case "client.updated":
		return watchRow(func() (iam.Client, bool) { return tx.ClientByClientID(e.Target) }, iam.ClientFields)
	case "user.updated":
		return watchRow(rowWithID(tx.User, e.Target), iam.UserFields)
	case "group.saved":
		return watchRow(rowWithID(tx.Group, e.Target), iam.GroupFields)
	case "organization.updated":
		return watchRow(rowWithID(tx.Organization, e.Target), iam.OrganizationFields)
	case "role.saved":
		return watchRow(rowWithID(tx.Role, e.Target), iam.RoleFields)
	case "scope.saved":
		return watchRow(rowWithID(tx.Scope, e.Target), iam.ScopeFields)
	case "provider.saved":
		return watchRow(rowWithID(tx.Provider, e.Target), iam.ProviderFields)
	case "stream.saved":
		return watchRow(rowWithID(tx.Stream, e.Target), iam.WebhookFields)
	}
	return nil
}

func rowWithID[R any](find func(iam.ID) (R, bool), target string) func() (R, bool) {
	id, _ := iam.ParseID(target) // no row has the zero id
	return func() (R, bool) { return find(id) }
}

func watchRow[R any](read func() (R, bool), fields iam.Fields[R]) func() string {
	old, exists := read()
	if !exists {
		return nil
	}
	return func() string {
		next, _ := read()
		return cut(strings.Join(differingFields(fields, &old, &next), " "), 255)
	}
}

// differingFields lists the changed fields by their API names. If the table has a phrase instead of a name, it uses
// the Go name, because a phrase may be reworded.
func differingFields[R any](fields iam.Fields[R], old, next *R) (names []string) {
	for _, d := range fields.Compare(old, next) {
		if strings.Contains(d.Name, " ") {
			names = append(names, strings.ToLower(d.Go))
		} else if d.Name != "" {
			names = append(names, d.Name)
		}
	}
	return slices.Compact(names)
}

func differingUserFields(old, next *iam.User) []string {
	return differingFields(iam.UserFields, old, next)
}

// boundedNotes cuts the texts, so that a full batch of refusals fits into one command.
func boundedNotes(n iam.AuditNotes) iam.AuditNotes {
	n.Client, n.Cause = cut(n.Client, 255), iam.Cause(cut(string(n.Cause), 64))
	n.Provider = cut(n.Provider, 50)
	n.Detail, n.Requests = cut(n.Detail, iam.MaxAuditDetail), cut(n.Requests, iam.MaxAuditRequests)
	return n
}

// notesOf returns the notes for the audit entry of a command that was just applied.
func notesOf(tx *store.Tx, m Meta, cmd Command, value any, refusal *iam.Error) iam.AuditNotes {
	switch c := cmd.(type) {
	case *StartSession:
		return signInNotes(c.Session.ClientID, refusal)
	case *RecordSignIn:
		return signInNotes(c.Client, refusal)
	case *StartBrowser:
		return browserNotes(tx, c.Client, value, refusal)
	case *ProveBrowser:
		return browserNotes(tx, c.Client, value, refusal)
	case *RedeemLegacy:
		return iam.AuditNotes{Client: c.Session.ClientID}
	case *RedeemCode:
		n := iam.AuditNotes{Client: c.Session.ClientID, Routine: refusal == nil} // the browser's entry is the sign-in
		if refusal != nil {
			n.Cause = codeCause(tx, m, c, value)
		}
		return n
	case *RotateSession:
		return rotationNotes(tx, m, c, value, refusal)
	}
	return iam.AuditNotes{}
}

// signInNotes returns the notes for a sign-in, with a cause if the sign-in waits for the second factor. Any other
// refusal is marked as routine, because the node that received the request records a LoginFailed entry for it.
func signInNotes(clientID string, refusal *iam.Error) iam.AuditNotes {
	n := iam.AuditNotes{Client: clientID}
	switch {
	case refusal == nil:
	case refusal.Code == iam.SecondFactorRequired, refusal.Code == iam.SecondFactorUnset:
		n.Cause = iam.CauseOf(refusal)
	default:
		n.Routine = true
	}
	return n
}

// browserNotes is like signInNotes for the hosted pages, where a sign-in may also wait for a new password or for the
// user to accept the notice.
func browserNotes(tx *store.Tx, clientID string, value any, refusal *iam.Error) iam.AuditNotes {
	n := signInNotes(browserClient(tx, clientID, value), refusal)
	b, _ := value.(iam.Browser)
	if b.Shared {
		n.Detail = "On a shared computer."
	}
	if b.Steps != 0 {
		n.Cause = iam.Cause(access.SignInUnfinished)
	}
	return n
}

// browserClient returns the application that a sign-in on the hosted pages was for. It returns "" if the application is
// unknown, or if the user is signed in but the application does not admit them.
func browserClient(tx *store.Tx, clientID string, value any) string {
	client, known := tx.ClientByClientID(clientID)
	if !known {
		return ""
	}

	if b, signedIn := value.(iam.Browser); signedIn {
		u, _ := tx.User(b.UserID)
		if access.AdmitToClient(&tx.Reader, u, &client, access.LoginOfBrowser(b).Strength) != access.Admitted {
			return ""
		}
	}
	return client.ClientID
}

// codeCause says why a code opened no session.
func codeCause(tx *store.Tx, m Meta, c *RedeemCode, value any) iam.Cause {
	if detectedReplay(value) {
		return iam.CauseCodeReplayed
	}

	if b, open := tx.Browser(c.Session.Browser); open {
		entry := access.InBrowser(&tx.Reader, b)
		entry.Client, entry.Since = access.ClientNamed(&tx.Reader, c.Session.ClientID), c.Issued
		if decision := admit(tx, m, entry); decision != access.Admitted {
			return iam.Cause(decision)
		}
	}
	return iam.CauseCodeVoided
}

func rotationNotes(tx *store.Tx, m Meta, c *RotateSession, value any, refusal *iam.Error) iam.AuditNotes {
	if rotation, ok := value.(Rotation); ok && !rotation.Killed {
		return iam.AuditNotes{Client: rotation.Session.ClientID}
	}
	if detectedReplay(value) {
		revoked, _ := tx.Revocation(iam.RevokedSession, c.ID.String())
		return iam.AuditNotes{Client: revoked.Ended.Client, User: revoked.Ended.User, Cause: iam.CauseRefreshReplayed}
	}

	s, open := tx.Session(c.ID)
	if !open || refusal == nil {
		return iam.AuditNotes{Client: c.ClientID}
	}

	n, entry := iam.AuditNotes{Client: s.ClientID, User: s.UserID}, access.InSession(&tx.Reader, s)
	switch decision := admit(tx, m, entry); {
	case decision != access.Admitted:
		n.Cause = iam.Cause(decision)
	case s.ExpiresAt <= m.At:
		n.Cause = iam.CauseSessionTimedOut
	case !c.presentedBy(entry.Client):
		n.Cause = iam.CauseOtherClient
	}
	return n
}
