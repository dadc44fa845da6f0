package fsm

import (
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// MaxAlerts bounds the alerts that are stored, and those that one command begins or ends.
	MaxAlerts = 200
	// relapseWindow is how long an ended alert is kept, to recognize that it has returned.
	relapseWindow = 24 * time.Hour
)

// RecordAlerts writes the beginnings and ends of serious findings to the audit log. Invariant: for each finding, beginnings and ends
// alternate, however many nodes propose them and however late. An empty command only advances the state's time.
type RecordAlerts struct {
	Began []AlertSighting `cbor:"1,keyasint,omitempty"`
	Ended []AlertEnd      `cbor:"2,keyasint,omitempty"`
}

// AlertSighting is a finding that a node has seen for long enough. It has ages instead of dates, because the finding may be that the
// node's clock was wrong.
type AlertSighting struct {
	Key          iam.AlertKey  `cbor:"1,keyasint"`
	Severity     string        `cbor:"2,keyasint"`
	Summary      string        `cbor:"3,keyasint"`
	ReportedBy   []string      `cbor:"4,keyasint,omitempty"`
	FirstSeenAgo time.Duration `cbor:"5,keyasint,omitempty"`
	LastSeenAgo  time.Duration `cbor:"6,keyasint,omitempty"`
}

// AlertEnd ends an alert, unless the alert has begun again since Version.
type AlertEnd struct {
	Key     iam.AlertKey `cbor:"1,keyasint"`
	Version uint64       `cbor:"2,keyasint"`
}

func (*RecordAlerts) event() Event { return Event{} }

// Validate implements Command.
func (c *RecordAlerts) Validate() error {
	if len(c.Began) > MaxAlerts || len(c.Ended) > MaxAlerts {
		return iam.Errorf(iam.InternalError, "At most %d findings can be recorded at a time.", MaxAlerts)
	}

	for _, seen := range c.Began {
		if seen.Key.Code == "" || seen.LastSeenAgo < 0 || seen.FirstSeenAgo < seen.LastSeenAgo {
			return iam.Errorf(iam.InternalError, "A finding needs a code, and the period in which it was seen.")
		}
	}
	return nil
}

func (c *RecordAlerts) apply(tx *store.Tx, m Meta) (any, error) {
	alerts := tx.Alerts()
	alerts.All = slices.DeleteFunc(alerts.All, func(a iam.Alert) bool { return !a.IsOpen() && a.EndedAt.Add(relapseWindow) < m.At })
	before := tx.Changed()

	for _, end := range c.Ended {
		if alert := alerts.Find(end.Key); alert.IsOpen() && alert.Version == end.Version {
			alert.EndedAt = m.At
			alerts.Put(alert)
			announceAlert(tx, m, iam.EventFindingEnded, alert, "")
		}
	}

	for _, seen := range c.Began {
		earlier := alerts.Find(seen.Key)
		alreadyRecorded := earlier.IsOpen() || earlier.EndedAt >= m.At.Add(-seen.LastSeenAgo)
		if alreadyRecorded || len(alerts.All) >= MaxAlerts {
			continue
		}

		alert := iam.Alert{
			Key:        seen.Key,
			Severity:   seen.Severity,
			ReportedBy: seen.ReportedBy,
			Since:      max(m.At.Add(-seen.FirstSeenAgo), earlier.EndedAt),
			Version:    m.Index,
		}
		if earlier.EndedAt != 0 {
			alert.Relapses = earlier.Relapses + 1
		}

		alerts.Put(alert)
		announceAlert(tx, m, iam.EventFindingBegan, alert, seen.Summary)
	}

	if tx.Changed() != before {
		tx.PutAlerts(alerts)
	}
	return nil, nil
}

func announceAlert(tx *store.Tx, m Meta, event string, alert iam.Alert, summary string) {
	tx.AppendAudit(iam.AuditEntry{
		At:     m.At,
		Type:   event,
		Actor:  iam.ActorSystem,
		Target: strings.TrimSuffix(alert.Key.Code+":"+alert.Key.Node, ":"),
		Result: iam.AuditSuccess,
		Reason: alert.Severity,
		Notes:  boundedNotes(iam.AuditNotes{Detail: summary}),
	})
}
