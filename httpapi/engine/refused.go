package engine

import (
	"cmp"
	"log/slog"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state/audit"
)

// Diagnosis returns the details that administrators see if the request fails. After the first call, Origin includes
// them.
func (x *Exchange) Diagnosis() *iam.Diagnosis {
	if x.diagnosis == nil {
		x.diagnosis = new(iam.Diagnosis)
	}
	return x.diagnosis
}

// DiagnoseGrant begins the diagnosis of a token request. Pass the request's outcome to the Fail method of the result.
func (x *Exchange) DiagnoseGrant(r *oauth.Request) *iam.Diagnosis {
	d := x.Diagnosis()
	d.Client = x.server.knownClient(r.Client.ID)
	d.Refresh = r.Grant == oauth.GrantRefreshToken
	if r.Grant == oauth.GrantPassword {
		d.SigningIn(r.Username)
	}
	r.Origin.Diagnosis = d
	return d
}

// refused records a refusal in the audit log, if it is worth keeping. It is called once for every request. err is nil
// if the response is not an error, but that response may still be a form that reports a failed sign-in.
func (x *Exchange) refused(err error) {
	if err == nil && x.diagnosis != nil {
		err = x.diagnosis.Failure
	}

	x.failure = err
	x.countSignIn(err)
	if err == nil || x.server.Audit == nil {
		return
	}

	refusal, _ := RefusalOf(err)
	e := iam.AuditEntry{Actor: x.actor(), Reason: string(refusal.Code), RequestID: x.id}
	e.Type = x.refusalType(refusal, e.Actor)
	if e.Type == "" {
		return
	}

	e.Notes = x.notes(refusal)
	if e.Type == fsm.LoginFailed && x.overloadedByLoadTest(refusal, e.Notes.User) {
		e.Type = audit.RequestRefused // which the analytics do not count
	}

	switch e.Type {
	case audit.ClientRefused:
		e.Target = x.server.knownClient(x.presented)
	case fsm.LoginFailed:
		if !e.Notes.User.IsZero() {
			e.Target = e.Notes.User.String()
		}
	default:
		e.Target = x.Route.Method + " " + x.Route.Path
	}

	if ip := x.ip(); ip.IsValid() {
		e.IP = ip.String()
	}

	e.UserAgent = x.userAgent()
	x.server.Audit.Refused(e)
}

// refusalType returns the type of a refusal's audit entry, or "" if the engine records none.
func (x *Exchange) refusalType(refusal *iam.Error, actor string) string {
	d, code := x.diagnosis, refusal.Code
	switch {
	case iam.IsBusy(refusal): // nobody has failed, and entries would add to the load
		return ""
	case code == iam.RateLimitExceeded:
		return audit.LimitExceeded
	case code == iam.InvalidClient, code == iam.ClientDisabled, code == iam.Forbidden && x.presented != "" && actor == "":
		return audit.ClientRefused
	case code == iam.InsufficientScope, code == iam.Forbidden:
		return audit.AccessDenied
	case d == nil || d.Failure == nil || d.Recorded:
		return ""
	case code == iam.AuthorizationPending, code == iam.SlowDown: // a device waits
		return ""
	case d.SignIn && (code == iam.SecondFactorRequired || code == iam.SecondFactorUnset): // the command has recorded that it waits
		return ""
	case d.SignIn:
		return fsm.LoginFailed
	}
	return audit.RequestRefused
}

// notes completes the diagnosis, and returns it in the audit log's format.
func (x *Exchange) notes(refusal *iam.Error) iam.AuditNotes {
	d := x.Diagnosis()
	if d.User.IsZero() && d.Name != "" {
		d.User = x.server.Login.Whose(d.Name)
	}

	d.Client = x.server.knownClient(cmp.Or(d.Client, x.presented))
	n := iam.AuditNotes{Client: d.Client, User: d.User, Cause: iam.CauseOf(refusal), Provider: d.Provider}
	switch {
	case n.Cause == iam.CauseNoAccount:
		n = n.BlockedBy(d.InTheWay)
	case n.Cause != "":
	case d.SignIn && refusal.Code == iam.AccessDenied: // a refusal by the leader comes without its cause
		n.Cause = iam.CauseNotAssigned
	case d.SignIn && refusal.Code == iam.InvalidGrant: // wrong passwords and codes are recorded where they are checked
		n.Cause = iam.CauseProofOutdated
	case len(refusal.Fields) > 0 && refusal.Fields[0].Field == "setup_code":
		n.Cause = iam.Cause(refusal.Code)
		n.Detail = "The setup code is missing, wrong or expired."
	default:
		n.Cause, n.Detail = iam.Cause(refusal.Code), cmp.Or(refusal.WithoutNames, refusal.Message)
	}

	n.Detail = withRefusedValue(n.Detail, x.refusedValue(refusal))

	// These refusals are routine: every session ends with a refused refresh, and crawlers request unknown paths.
	refreshAfterEnd := d.Refresh && (n.Cause == iam.Cause(iam.InvalidGrant) || n.Cause == iam.CauseSessionEnded)
	notFoundWithoutClient := refusal.Code == iam.NotFound && n.Client == ""
	n.Routine = d.Recorded || refreshAfterEnd || notFoundWithoutClient
	d.Cause = cmp.Or(d.Cause, n.Cause)
	return n
}

// failed tells whether to log the request even on a LogDebug route, because somebody may look up its ID.
func (x *Exchange) failed() bool {
	return x.diagnosis != nil && (x.diagnosis.Failure != nil || x.diagnosis.Recorded)
}

// logDiagnosis adds the diagnosis of a failure to the request's log line. During a flood of failures, only this line
// has it, not the audit log.
func (x *Exchange) logDiagnosis(line *slog.Record) {
	d := x.diagnosis
	if d == nil || d.Cause == "" {
		return
	}

	line.AddAttrs(slog.String("cause", string(d.Cause)))
	if client := x.server.knownClient(d.Client); client != "" {
		line.AddAttrs(slog.String("client_id", client))
	}
	if !d.User.IsZero() {
		line.AddAttrs(slog.String("user_id", d.User.String()))
	}
}

// knownClient returns the presented client ID only if that client exists. An unknown ID may be a misplaced secret, so it is not logged.
func (s *Server) knownClient(presented string) string {
	if _, known := s.View.Client(presented); !known {
		return ""
	}
	return presented
}
