package admin

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) auditRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/audit",
			Handle:     engine.Handle(a.auditEvents),
			Permission: iam.ScopeReadAudit,
			Doc: engine.Doc{
				Tag:     "Audit",
				Summary: "List audit events",
				ID:      "listEvents",
				Success: "One page of events.",
				Sorts:   []string{"sequence"},
				Text: "To find a person's events, use the parameter `user`. The parameter `search` finds any text, and the names of " +
					"users, clients, groups and other resources. Unless its text is an ID, it reads at most 20,000 events for each page.\n\n" +
					"Each event contains the hash of the previous event. The command `keystone audit verify` uses these hashes to detect changed or removed events.",
				Query: auditFilters,
			},
		},
		{
			Method:     "GET",
			Path:       "/audit/export",
			Handle:     engine.Raw(a.exportAudit),
			Permission: iam.ScopeReadAudit,
			Doc: engine.Doc{
				Tag:     "Audit",
				Summary: "Export the audit log",
				ID:      "exportEvents",
				Success: "One event on each line, oldest first.",
				Text: "Each line is one `AuditEvent` as JSON. The export has the same events as the list with the same filters. " +
					"Signed events also have the field `checkpoints`, with which `keystone audit verify --file` checks an unfiltered export. " +
					"If the export fails, the HTTP response ends without its final chunk.",
				Query: append(auditFilters, auditSearch, auditAfter, auditSites),
				Media: "application/x-ndjson",
				Fails: []iam.Code{iam.ValidationError},
			},
		},
		{
			Method:     "GET",
			Path:       "/audit/checkpoints",
			Handle:     engine.Handle(a.auditCheckpoints),
			Permission: iam.ScopeReadAudit,
			Doc: engine.Doc{
				Tag:     "Audit",
				Summary: "Get the signed hashes (checkpoints) for verifying the audit log",
				ID:      "auditCheckpoints",
				Success: "Signed checkpoints, oldest first.",
				Query:   []engine.Parameter{auditAfter},
				Fails:   []iam.Code{iam.ValidationError},
			},
		},
	}
}

var auditSearch = engine.Parameter{
	Name:   "search",
	Schema: engine.Object{{"type", "string"}},
	Text:   "Only events that contain this text, or that are about somebody or something with this name.",
}

var auditSites = engine.Parameter{
	Name:   "sites",
	Schema: engine.Object{{"type", "boolean"}},
	Text: "Also export the audit events of remote sites. These events come first, grouped by site, and have the field `site`. " +
		"The parameters `after` and `view` don't apply to them.",
}

const (
	contentLines = "application/x-ndjson"
	// exportAtOnce is how many events of an export are read in one transaction.
	exportAtOnce = 500
	// exportWriteTimeout is how long the client may take to read one part of an export.
	exportWriteTimeout = 10 * time.Second
	// checkpointsAtOnce limits the checkpoints in one response.
	checkpointsAtOnce = 1000
	// maxTypes limits the event types that one query can name.
	maxTypes = 32
)

// auditEvents searches the audit log, the newest first.
func (a *API) auditEvents(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.AuditEvents, error) {
	list, err := x.List("sequence")
	if err != nil {
		return api.AuditEvents{}, err
	}

	q, err := a.auditQuery(x)
	if err != nil {
		return api.AuditEvents{}, err
	}

	q.Search, q.Oldest, q.Most = list.Search, !list.Descending, list.PerPage
	tooManyNames, err := a.resolveAuditSearch(ctx, &q)
	if err != nil {
		return api.AuditEvents{}, err
	}

	q.Skip = (list.Number - 1) * list.PerPage
	if list.After != nil {
		q.Skip, q.After = 0, sequenceOf(*list.After)
	}

	found, err := a.Audit.Find(q)
	if err != nil {
		return api.AuditEvents{}, err
	}

	out := api.AuditEvents{Partial: found.Partial || tooManyNames, Indexing: found.Indexing, TooManyNames: tooManyNames}
	out.Page = api.Page{
		Total:   found.Total,
		Number:  list.Number,
		PerPage: list.PerPage,
		Pages:   (found.Total + list.PerPage - 1) / list.PerPage,
	}
	if found.Next != 0 {
		next := placeOfSequence(found.Next).Cursor(list.Field)
		out.NextCursor = &next
	}

	return out, a.Store.View(func(r *store.Reader) error {
		out.Events = audit.Events(r, found.Entries)
		return nil
	})
}

// auditQuery parses the filters of a request for audit events.
func (a *API) auditQuery(x *engine.Exchange) (q audit.Query, err error) {
	if q.From, err = queryTimeOrDate(x, "from", 0); err != nil {
		return q, err
	}
	if q.To, err = queryTimeOrDate(x, "to", 24*time.Hour); err != nil {
		return q, err
	}

	q.Actor, q.Target, q.Result = x.Query("actor"), x.Query("target"), x.Query("result")
	q.Client, q.Request = x.Query("client_id"), strings.TrimSpace(x.Query("request_id"))
	q.View = audit.View(x.Query("view"))
	if q.View != "" && q.View != audit.Brief && q.View != audit.SignIns {
		return q, iam.Invalid("view", "must be %s or %s", audit.Brief, audit.SignIns)
	}
	if types := x.Query("type"); types != "" {
		q.Types = strings.Split(types, ",")
	}
	if len(q.Types) > maxTypes {
		return q, iam.Invalid("type", "must list at most %d event types", maxTypes)
	}
	if q.Result != "" && q.Result != iam.AuditSuccess && q.Result != iam.AuditRefused {
		return q, iam.Invalid("result", "must be %s or %s", iam.AuditSuccess, iam.AuditRefused)
	}

	if after := x.Query("after"); after != "" {
		if q.After, err = strconv.ParseUint(after, 10, 63); err != nil {
			return q, iam.Invalid("after", "must be the sequence number of an event")
		}
	}

	err = a.Store.View(func(r *store.Reader) error {
		q.ResolveNames(r)
		return resolvePerson(r, &q, x.Query("user"))
	})
	return q, err
}

// queryTimeOrDate is like queryTime, but also accepts a date. The date stands for that long after its start in UTC.
func queryTimeOrDate(x *engine.Exchange, name string, intoDay time.Duration) (iam.Time, error) {
	if day, err := time.Parse(time.DateOnly, x.Query(name)); err == nil {
		return iam.TimeOf(day.Add(intoDay)), nil
	}

	at, err := queryTime(x, name)
	if err != nil {
		return 0, iam.Invalid(name, "must be a time such as 2026-01-31T12:00:00Z, or a date such as 2026-01-31")
	}
	return at, nil
}

func queryTime(x *engine.Exchange, name string) (iam.Time, error) {
	text := x.Query(name)
	if text == "" {
		return 0, nil
	}

	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return 0, iam.Invalid(name, "must be a time such as 2026-01-31T12:00:00Z")
	}
	return iam.TimeOf(at), nil
}

// placeOfSequence returns an event's position in a list, for use in a cursor.
func placeOfSequence(sequence uint64) engine.Position {
	return engine.Position{Value: engine.ByTime(iam.Time(sequence))}
}

// sequenceOf is the inverse of placeOfSequence.
func sequenceOf(p engine.Position) (sequence uint64) {
	for _, b := range []byte(p.Value[:min(8, len(p.Value))]) {
		sequence = sequence<<8 | uint64(b)
	}
	return min(sequence, 1<<62) // a client can send any cursor
}

// auditCheckpoints returns the signed checkpoints with which the audit log can be verified.
func (a *API) auditCheckpoints(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.AuditCheckpoints, error) {
	q, err := a.auditQuery(x)
	if err != nil {
		return api.AuditCheckpoints{}, err
	}

	rows, head, err := a.Audit.Checkpoints(q.After, checkpointsAtOnce)
	out := api.AuditCheckpoints{
		Sequence:    head.Sequence,
		Hash:        head.Hash.String(),
		Checkpoints: make([]api.AuditCheckpoint, 0, len(rows)),
	}
	for _, c := range rows {
		out.Checkpoints = append(out.Checkpoints, describeCheckpoint(c))
	}

	if len(rows) == checkpointsAtOnce {
		out.Next = rows[len(rows)-1].Sequence
	}
	return out, err
}

func describeCheckpoint(c iam.AuditCheckpoint) api.AuditCheckpoint {
	return api.AuditCheckpoint{
		Sequence:  c.Sequence,
		Hash:      c.Hash.String(),
		Time:      c.At.Std(),
		Removed:   c.Removed,
		PublicKey: hex.EncodeToString(c.Key),
		Signature: hex.EncodeToString(c.Signature),
	}
}

// exportedEvents puts the checkpoints into their events, so that an export can be verified by itself and still has
// only one kind of line.
func exportedEvents(r *store.Reader, entries []iam.AuditEntry) []api.ExportedAuditEvent {
	events, oldest := make([]api.ExportedAuditEvent, len(entries)), r.Checkpoints(0, 1)
	for i, event := range audit.Events(r, entries) {
		e := entries[i]
		events[i].AuditEvent = event

		if len(oldest) > 0 && oldest[0].Removed && oldest[0].Hash == e.Previous {
			events[i].Checkpoints = append(events[i].Checkpoints, describeCheckpoint(oldest[0]))
		}
		if own, isSigned := r.Checkpoint(e.Sequence); isSigned && !own.Removed {
			events[i].Checkpoints = append(events[i].Checkpoints, describeCheckpoint(own))
		}
	}
	return events
}

// exportAudit writes the audit log as JSON lines, the oldest first, however long it is.
func (a *API) exportAudit(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}

	q, err := a.auditQuery(x)
	if err != nil {
		return err
	}

	q.Search, q.Most = iam.Fold(x.Query("search")), exportAtOnce
	tooManyNames, err := a.resolveAuditSearch(x.Context(), &q)
	if err != nil {
		return err
	}
	if tooManyNames {
		return iam.Invalid("search",
			"matches more than %d users, so the export would be incomplete. Use a longer text", maxPeopleNamed)
	}

	sites, err := a.exportedSites(x, q)
	if err != nil {
		return err
	}

	a.sendLines(x, func(_ context.Context, w *bufio.Writer) (more bool, err error) {
		if !sites.Done() {
			return true, a.writeSiteEvents(w, sites)
		}

		entries, next, err := a.Audit.Span(q)
		if err != nil {
			return false, err
		}

		var events []api.ExportedAuditEvent
		if err := a.Store.View(func(r *store.Reader) error {
			events = exportedEvents(r, entries)
			return nil
		}); err != nil {
			return false, err
		}

		q.After = next
		return next != 0, writeLines(w, events)
	})
	return nil
}

// exportedSites returns a walk over the audit events of sites. The walk is empty unless the request asks for them.
func (a *API) exportedSites(x *engine.Exchange, q audit.Query) (*audit.SiteWalk, error) {
	sites := new(audit.SiteWalk)
	switch x.Query("sites") {
	case "", "false":
		return sites, nil
	case "true":
		err := a.Store.View(func(r *store.Reader) error {
			sites = audit.WalkSites(r, q)
			return nil
		})
		return sites, err
	}
	return nil, iam.Invalid("sites", "must be true or false")
}

func (a *API) writeSiteEvents(w *bufio.Writer, sites *audit.SiteWalk) error {
	var events []api.AuditEvent
	if err := a.Store.View(func(r *store.Reader) error {
		events = sites.Next(r)
		return nil
	}); err != nil {
		return err
	}
	return writeLines(w, events)
}

// sendLines streams any number of JSON lines. part writes the next lines, and tells whether there are more. No
// transaction is open while sendLines waits for the client.
func (a *API) sendLines(x *engine.Exchange, part func(ctx context.Context, w *bufio.Writer) (more bool, err error)) {
	x.HTTP.SetContentType(contentLines)
	ctx, conn := x.Context(), x.HTTP.Conn() // x must not be used once the handler has returned
	x.HTTP.SetBodyStreamWriter(func(w *bufio.Writer) {
		for more := true; more; {
			err := conn.SetWriteDeadline(time.Now().Add(exportWriteTimeout))
			if err == nil {
				more, err = part(ctx, w)
			}
			if err = errors.Join(err, ctx.Err()); err == nil {
				err = w.Flush()
			}

			if err != nil {
				a.Logger.Debug("an export failed", "error", err)
				_ = conn.Close() // so that the client can't mistake a partial export for a complete one
				return
			}
		}
	})
}

func writeLines[T any](w *bufio.Writer, all []T) error {
	for i := range all {
		if err := json.MarshalWrite(w, all[i]); err != nil {
			return err
		}
		if err := w.WriteByte('\n'); err != nil {
			return err
		}
	}
	return nil
}
