package fsm

import (
	"cmp"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file is the whole path of a command. Each step calls the next:
//
//  1. applyEntry decodes the entry, and advances the state's time and command version.
//  2. applyOnce answers a retry. Afterward, it stores the outcome and writes the audit entries.
//  3. applyWithSites protects fed data at a site, and records lost access at a center.
//  4. applyAndFollow makes the further changes that follow from the rows that the command wrote.
//  5. The command's own apply makes the change.

// optionalSteps is a set of steps that a command skips, as declared in the registry. Changing the set for a released
// command changes its outcome.
type optionalSteps uint8

const (
	siteRules optionalSteps = 1 << iota // step 3: skipped by commands that apply the feed, or change no more than sign-ins do
	followUps                           // step 4: skipped by frequent commands that change no rule and no credential
)

func skipsStep(cmd Command, step optionalSteps) bool { return registry[KindOf(cmd)].skips&step != 0 }

func (f *FSM) applyEntry(tx *store.Tx, entry *raft.Log) (any, error) {
	if entry.Type == raft.LogConfiguration {
		announceNodes(tx, entry.Data)
		tx.Meta.Configuration, tx.Meta.ConfigurationIndex = entry.Data, entry.Index
		return nil, tx.Err()
	}

	e, cmd, err := decode(entry.Data, f.Version)
	if err != nil {
		return nil, err
	}

	formerVersion := iam.CommandVersion(tx.Meta.Needs)
	tx.Meta.AdvanceTime(e.At, !formerVersion.Predates(iam.GapsInTimeDontAge))
	if e.MinVersion > 1 {
		tx.Meta.Needs = max(tx.Meta.Needs, e.MinVersion)
	}

	m := Meta{Origin: e.Origin, Index: entry.Index, At: tx.Meta.Time, Version: iam.CommandVersion(max(1, tx.Meta.Needs))}
	m.formerVersion = formerVersion
	tx.BeginEntry(m.Version)
	earlier := tx.Changed()
	response, err := applyOnce(tx, m, cmd)
	response.Revokes = response.Revokes || Revokes(cmd) || mayChangeAPIClaims(tx, m, response.Result, tx.ChangesSince(earlier))

	if err == nil {
		err = tx.Err()
	}
	return response, err
}

// applyOnce applies the command, unless its request id shows that it was applied before.
func applyOnce(tx *store.Tx, m Meta, cmd Command) (Response, error) {
	if past, ok := tx.Outcome(m.RequestID); ok && past.ExpiresAt > m.At && !detectsRetries(m, cmd, outcomeRevoked(cmd, past)) {
		if past.Kind != uint64(KindOf(cmd)) || past.Actor != m.Actor {
			return Response{Refusal: iam.Errorf(iam.Conflict, "The idempotency key was used for another request.")}, nil
		}

		return Response{
			Result:  Result{Index: past.Index, Value: past.Value},
			Refusal: past.Refusal,
			Revokes: outcomeRevoked(cmd, past),
		}, nil
	}

	m.importNotes = notesOfImport(cmd)
	m.Agent = agentOfCommand(tx, m)
	event := subjectOf(tx, m, cmd)
	changedFields := watchFields(tx, event.Event)
	m.begun = tx.Changed()
	value, err := applyWithSites(tx, m, cmd)
	var refusal *iam.Error
	if err != nil && !errors.As(err, &refusal) {
		return Response{}, err
	}

	response := Response{Result: Result{Index: m.Index}, Refusal: refusal}
	if refusal == nil && value != nil {
		response.Result.Value = store.Encode(value)
	}

	killed := detectedReplay(value)
	if !m.RequestID.IsZero() && !detectsRetries(m, cmd, killed) {
		tx.PutOutcome(store.Outcome{
			RequestID: m.RequestID,
			Index:     m.Index,
			Kind:      uint64(KindOf(cmd)),
			Value:     response.Result.Value,
			Refusal:   refusal,
			ExpiresAt: m.At.Add(OutcomeLifetime),
			Actor:     m.Actor,
			Worded:    refusal != nil || KindOf(cmd) == kindImportBatch,
		})
	}

	response.Revokes = killed
	switch v := value.(type) {
	case Rotation:
		response.Rotated = !killed && !v.Replayed && !v.Limited
		if killed {
			event.Type, refusal = "session.replayed", badRefresh() // the command succeeded, but the refresh failed
		} else if v.Limited || (event.repeats && !v.Replayed) { // the receiving node audits an exceeded limit
			event.Type = ""
		}
	case Redemption:
		if killed {
			event.Type, refusal = "code.replayed", badCode()
		}
	case ImportOutcome:
		response.Revokes = v.Revoked
	}

	if changedFields != nil && event.change == "" {
		event.change = changedFields()
	}

	event.notes = notesOf(tx, m, cmd, value, refusal)
	event.notes.Provider = providerInAudit(tx, m, cmd)
	announceLostSessions(tx, m, auditEntryOf(m, event, refusal), tx.ChangesSince(m.begun))
	record(tx, m, event, refusal)
	return response, nil
}

// applyWithSites applies a command under the rules of siteguard.go. A cluster that is neither site nor center pays nothing for them.
func applyWithSites(tx *store.Tx, m Meta, cmd Command) (value any, err error) {
	isSite := tx.IsSite()
	_, carriesOutEnds := cmd.(*SignOutExpired) // enforces end times set by the center, including those of memberships
	mayChangeFedRows := carriesOutEnds || followsRestore(cmd)
	if (!isSite && tx.SiteCount() == 0) || skipsStep(cmd, siteRules) || (isSite && mayChangeFedRows) {
		return applyAndFollow(tx, m, cmd)
	}

	refusal := tx.Inspect(func() { value, err = applyAndFollow(tx, m, cmd) }, func(before *store.Reader, changes []store.Change) error {
		for _, c := range changes {
			if !isSite {
				noteWithdrawal(tx, m, cmd, before, c)
				noteNarrowing(tx, m, before, c)
				noteAccountReset(tx, m, cmd, before, c)
				noteUnvettedJoin(tx, m, cmd, before, c)
			} else if refusal := checkNotFed(before, c); refusal != nil {
				return refusal
			}
		}
		return nil
	})
	if refusal != nil {
		return nil, refusal
	}
	return value, err
}

// applyAndFollow applies a command, and then looks at the rows that it wrote: it marks the rules that have changed, and
// records who made each credential. This is done here so that no command can forget it, whether the command comes from
// the API, an import or a feed.
func applyAndFollow(tx *store.Tx, m Meta, cmd Command) (value any, err error) {
	if m.Version.Predates(iam.ChangesAreFollowedUp) || skipsStep(cmd, followUps) {
		return cmd.apply(tx, m)
	}

	refusal := tx.Inspect(func() { value, err = cmd.apply(tx, m) }, func(before *store.Reader, changes []store.Change) error {
		if err := refuseOutdatedSeals(cmd, before, changes); err != nil {
			return err
		}
		if err := checkOrganizations(tx, m, cmd, before, changes); err != nil {
			return err
		}
		if err := checkRobots(tx, cmd, changes); err != nil {
			return err
		}

		markRules(tx, m, before, changes)
		noteOutsiders(tx, changes)
		reviewKeptSessions(tx, m, before, changes)
		recordMakers(tx, m, cmd, before, changes)
		users := changedUsers(changes)
		leaveOrganizations(tx, m, cmd, before, users)
		noteEndedByMoves(tx, m, before, value)
		withdrawInheritedProofs(tx, m, cmd, before, changes)
		for _, user := range users {
			endOutgrownKeys(tx, m, before, user)
		}

		endOutgrownTickets(tx, m, before, users)
		keepFormerMembersProtected(tx, m, cmd, before, users)
		rememberFreedUsernames(tx, m, before, users)
		followAtSites(tx, m, cmd, before, changes)
		endOutdatedInvitations(tx, m, before, changes)
		endRenamedCertificates(tx, changes)
		dropSettledRequests(tx, before, users)
		forgetUndoneChanges(tx, changes)
		followPosix(tx, changes)
		followProvisioners(tx, m, before, changes)
		announceStandings(tx, m, cmd, before, changes)
		auditValues(tx, m, cmd, before, changes)
		return nil
	})
	if refusal != nil {
		return nil, refusal
	}
	return value, err
}

// detectedReplay tells whether a command ended a session because a single-use token or code was replayed.
func detectedReplay(value any) bool {
	switch v := value.(type) {
	case Rotation:
		return v.Killed
	case Redemption:
		return v.Killed
	}
	return false
}

// detectsRetries tells whether a command detects retries by itself, so that its outcome need not be stored under the
// request id. A rotation detects them by the presented token. A stored outcome would also be returned for a token that
// was replaced twice, and is therefore stolen. RedeemCode and StartBrowser detect retries by the session.
func detectsRetries(m Meta, cmd Command, killed bool) bool {
	switch c := cmd.(type) {
	case *RotateSession:
		return !killed && !m.Version.Predates(iam.RotationsDetectRetries)
	case *RedeemCode:
		return true
	case *StartBrowser:
		return c.recognisesItself()
	}
	return false
}

// outcomeRevoked tells whether a stored outcome shows that the command revoked access, after a replayed refresh token
// or in an import. A retry must then wait for all nodes, just like the first request.
func outcomeRevoked(cmd Command, past store.Outcome) bool {
	switch cmd.(type) {
	case *RotateSession:
		var r Rotation
		return past.Value != nil && store.Decode(past.Value, &r) == nil && r.Killed
	case *ImportBatch:
		var o ImportOutcome
		return past.Value != nil && store.Decode(past.Value, &o) == nil && o.Revoked
	}
	return false
}

// record writes the audit entry of a command.
func record(tx *store.Tx, m Meta, e subject, refusal *iam.Error) {
	if e.Type != "" {
		e.change = cmp.Or(e.change, nameOfDeleted(tx, m, e.Event))
		tx.AppendAudit(auditEntryOf(m, e, refusal))
	}
}

func auditEntryOf(m Meta, e subject, refusal *iam.Error) iam.AuditEntry {
	entry := iam.AuditEntry{
		At:        m.At,
		Type:      e.Type,
		Target:    e.Target,
		Result:    iam.AuditSuccess,
		Actor:     m.Actor,
		IP:        m.IP,
		UserAgent: m.UserAgent,
		RequestID: m.Trace,
		Session:   e.session,
		Reason:    e.change,
		Notes:     cmp.Or(e.notes, m.importNotes),
	}
	if refusal != nil {
		entry.Result, entry.Reason = iam.AuditRefused, string(refusal.Code)
	}
	return entry
}
