package importfile

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Cluster receives the batches. The command line uses the API, and an upload uses the node itself.
type Cluster interface {
	// Cursor returns how far an import has come, or "" if it never began.
	Cursor(ctx context.Context, source string) (string, error)
	Forget(ctx context.Context, source string) error
	Import(ctx context.Context, r api.ImportRequest) (api.ImportResponse, error)
	// Users returns a page of the IDs of an import's users.
	Users(ctx context.Context, source, after string) (api.ImportedRows, error)
}

// Run says how a file is imported.
type Run struct {
	OnConflict string // "": skip
	Batch      int    // the most rows in one request; 0: 1000
	DryRun     bool
	Restart    bool // begin anew, even if the same file was imported in part
	// MostSuspended is api.ImportRequest.MostSuspended.
	MostSuspended int
	// SuspendMissing says that the file has all people of its import.
	SuspendMissing bool
	// TakeOver is api.ImportPartial.TakeOver.
	TakeOver bool
	// CountSignIns sets that field in the requests that the report counts.
	CountSignIns bool

	Progress func(kind string, done int)    `json:"-"` // called after each batch, if set
	Note     func(api.ImportFileNote) error `json:"-"` // called with every note, also beyond those of the report, if set

	isReported          bool // the run is not just a trial
	expectedSuspensions int
	unused              map[namedRow]bool // see findUnused
}

// conflictRuleOfTrials lets a dry run go on after a conflict.
func (o Run) conflictRuleOfTrials() string {
	if o.OnConflict == api.ConflictFail {
		return api.ConflictSkip
	}
	return o.OnConflict
}

const (
	usualBatch = 1000
	// batchBytes is how much JSON fits into one log entry, with room for what the node adds to the rows.
	batchBytes = 160 << 10
	// A cursor consists of cursorPrefix, the file's digest, and either the number of finished rows or placeEnd.
	cursorPrefix = "file "
	placeEnd     = "end"
)

// IsCursor tells whether an import's cursor is that of a file.
func IsCursor(cursor string) bool { return strings.HasPrefix(cursor, cursorPrefix) }

// Import sends the file to the cluster. After an error, the report describes what was done until then.
func (f *parsedFile) Import(ctx context.Context, to Cluster, o Run) (api.ImportFileReport, error) {
	o.OnConflict, o.Batch = cmp.Or(o.OnConflict, api.ConflictSkip), cmp.Or(o.Batch, usualBatch)
	if err := f.askCluster(ctx, to, &o); err != nil {
		return f.newRun(to, o).finish(), err
	}

	o.isReported = true
	if o.OnConflict == api.ConflictFail {
		// A batch fails as a whole, but those before it would stay. So the whole file is tried first.
		trial := f.newRun(to, o)
		trial.o.OnConflict, trial.o.DryRun, trial.report.DryRun = api.ConflictSkip, true, true
		if !o.DryRun {
			trial.o.Note, trial.o.Progress, trial.o.CountSignIns, trial.o.isReported = nil, nil, false, false
		}

		if err := trial.all(ctx); err != nil || o.DryRun {
			return trial.finish(), err
		}
		if trial.conflict != nil {
			return trial.finish(), trial.conflict
		}
	}

	r := f.newRun(to, o)
	err := r.all(ctx)
	return r.finish(), err
}

// askCluster finds out what must be known before anything changes.
func (f *parsedFile) askCluster(ctx context.Context, to Cluster, o *Run) (err error) {
	if err := f.findOwnRoles(ctx, to); err != nil {
		return err
	}

	f.earlier = nil
	if err := f.recognize(ctx, to, *o); err != nil {
		return err
	}

	if f.detectedOrganization {
		if _, err := f.lookUpSample(ctx, to, true); err != nil {
			return err
		}
	}

	if o.expectedSuspensions, err = f.countSuspensions(ctx, to, *o); err != nil {
		return err
	}

	o.unused, err = f.findUnused(ctx, to, *o)
	return err
}

// run is one pass of a file to the cluster.
type run struct {
	tally
	file *parsedFile
	to   Cluster
	o    Run

	cursor     string
	skip, done int             // rows that an earlier run has imported, and that this one has read
	repeated   map[*twins]bool // identical rows whose first one has been read
	named      map[string]bool // see waitsForName
	continues  bool            // the import has run before
	missing    map[string]bool // see listEarlierUsers
	// postponed are the rows that wait for a name which a later row may free or take. hasReadAll ends the waiting.
	postponed  []*row
	hasReadAll bool

	rows    []*row // of the batch
	request api.ImportRequest
	partial api.ImportPartial
	size    int
}

func (f *parsedFile) newRun(to Cluster, o Run) *run {
	r := &run{file: f, to: to, o: o, repeated: map[*twins]bool{}, named: map[string]bool{}}
	r.report = api.ImportFileReport{
		Source:     f.source,
		Format:     f.format,
		Encoding:   f.encoding.Name,
		DryRun:     o.DryRun,
		Columns:    f.columns,
		LeftBehind: f.leftBehind(),
		Counts:     []api.ImportCounts{},
		People:     []api.ImportPerson{},
		Notes:      []api.ImportFileNote{},
	}
	if f.columns != nil {
		r.report.Fields = Fields()
	}
	return r
}

func (r *run) all(ctx context.Context) error {
	if err := r.begin(ctx); err != nil {
		return err
	}

	if r.o.isReported && !r.report.Resumed {
		if err := r.file.listEarlierUsers(ctx, r.to); err != nil {
			return err
		}
		r.missing = maps.Clone(r.file.earlier)
	}

	if err := r.file.each(func(one *row) error { return r.take(ctx, one) }); err != nil {
		return err
	}

	r.hasReadAll = true
	for _, one := range r.postponed {
		if err := r.enqueue(ctx, one); err != nil {
			return err
		}
	}

	err := r.send(ctx, placeEnd)
	if err == nil {
		err = r.settleMissing(ctx)
	}

	r.report.Finished = err == nil
	return err
}

func (r *run) cursorAt(place string) string { return cursorPrefix + r.file.digest + " " + place }

// begin resumes where an earlier run of the same file stopped. Any other file starts at its beginning.
func (r *run) begin(ctx context.Context) (err error) {
	if r.cursor, err = r.to.Cursor(ctx, r.file.source); err != nil || r.cursor == "" {
		return err
	}
	if !IsCursor(r.cursor) {
		return &Error{Reason: "this import would be named " + strconv.Quote(r.file.source) +
			", but an import from another kind of source already has that name. Choose another name", Option: "name"}
	}

	if r.continues = true; r.o.DryRun {
		return nil
	}

	done, same := strings.CutPrefix(r.cursor, r.cursorAt(""))
	if n, err := strconv.Atoi(done); same && err == nil && !r.o.Restart && !r.o.SuspendMissing {
		r.skip, r.report.Resumed = n, true
		return nil
	}

	r.cursor = ""
	return r.to.Forget(ctx, r.file.source)
}

func (r *run) take(ctx context.Context, one *row) error {
	if r.file.o.VerifyAddresses && one.user.Email != "" {
		one.user.Verified, one.user.MustConfirm = true, false
	}

	r.settleTwin(one)
	r.file.organizations.refuseUnclearKey(one)

	var err error
	switch waits := r.waitsForName(one); {
	case r.done < r.skip || r.o.unused[namedRow{one.kind, one.name}]:
	case waits:
		r.postponed = append(r.postponed, one)
	default:
		err = r.enqueue(ctx, one)
	}

	r.done++
	return err
}

// enqueue adds a row to the batch, which it sends first if it is full.
func (r *run) enqueue(ctx context.Context, one *row) error {
	if len(r.rows) > 0 && (r.rows[0].kind != one.kind || len(r.rows) >= r.o.Batch || r.size > batchBytes) {
		place := strconv.Itoa(r.done)
		if len(r.postponed) > 0 { // a resumed run would skip these rows, so it must begin anew
			place += " with " + strconv.Itoa(r.countsOf(kindUser).Read) + " done"
		}

		if err := r.send(ctx, place); err != nil {
			return err
		}
	}

	r.rows = append(r.rows, one)
	if one.refused() {
		r.addRefused(one)
		return nil
	}

	wire, err := r.add(one)
	if err != nil {
		return err
	}

	encoded, err := json.Marshal(wire)
	r.size += len(encoded)
	return err
}

// add puts a row into the request, and returns it as it is sent.
func (r *run) add(one *row) (any, error) {
	switch one.kind {
	case kindRole:
		role := api.ImportRole{ID: one.id, Name: one.name, Description: one.description, Scopes: one.scopes}
		r.request.Roles = append(r.request.Roles, role)
		return role, nil
	case kindGroup:
		group := api.ImportGroup{
			ID:          one.id,
			Name:        one.name,
			Description: one.description,
			Roles:       one.roles,
			Parents:     one.groups,
		}
		group.GIDNumber = one.gidNumber
		r.request.Groups = append(r.request.Groups, group)
		return group, nil
	case kindClient:
		client, err := one.withSecretHash()
		r.request.Clients = append(r.request.Clients, client)
		return client, err
	}

	user := one.sentUser()
	if one.sharesEmail {
		r.partial.SharedEmails = append(r.partial.SharedEmails, user.Email)
	}

	r.request.Users = append(r.request.Users, user)
	return user, nil
}

// send imports the current batch. place is the position in the file after the batch, for the cursor.
func (r *run) send(ctx context.Context, place string) error {
	request, partial, rows := r.request, r.partial, r.rows
	r.request, r.partial, r.rows, r.size = api.ImportRequest{}, api.ImportPartial{}, nil, 0

	request.Source, request.OnConflict, request.DryRun, request.IgnoreRateLimits = r.file.source, r.o.OnConflict, r.o.DryRun, true
	request.MostSuspended = r.o.MostSuspended
	request.ExpectedSuspensions = r.o.expectedSuspensions
	request.CountSignIns = r.o.CountSignIns && len(rows) > 0 && rows[0].kind == kindUser
	request.After, request.Cursor = r.cursor, r.cursorAt(place)

	partial.Fields = slices.Sorted(maps.Keys(r.file.provided))
	partial.StatusColumns = r.file.statusColumns
	partial.DefinesGroups = r.file.definesGroups
	partial.DetectedOrganization = r.file.detectedOrganization
	partial.HasHeaders = r.file.columns != nil
	partial.IDsCountLines = r.file.idsCountLines
	partial.Recognized = r.file.isRecognized
	partial.AddsOnly = r.file.isPart
	partial.TakeOver = r.o.TakeOver
	partial.MayPostpone = r.continues && !r.hasReadAll && !r.o.DryRun
	request.Partial = &partial

	if r.file.o.Administrators {
		request.Administrators = new(true)
	}
	if r.file.o.VerifyAddresses && r.file.provided[fieldEmail] && !r.file.provided[fieldVerified] {
		request.Partial.Fields = append(request.Partial.Fields, fieldVerified)
	}

	for _, one := range rows {
		if one.refused() && request.Partial.Refused < iam.MaxImportRows {
			request.Partial.Refused++
		}
	}

	answer, err := r.to.Import(ctx, request)
	if err != nil {
		return err
	}
	if r.cursor = answer.Cursor; len(rows) == 0 {
		return nil
	}

	for _, id := range answer.UserIDs {
		delete(r.missing, id)
	}

	kind := rows[0].kind
	rows = slices.DeleteFunc(rows, func(one *row) bool {
		waits := slices.Contains(answer.Postponed, one.id)
		if waits {
			r.postponed = append(r.postponed, one)
		}
		return waits
	})

	for _, note := range r.count(kind, rows, answer) {
		if r.o.Note == nil {
			break
		}
		if err := r.o.Note(note); err != nil {
			return err
		}
	}

	if r.o.Progress != nil {
		r.o.Progress(kind, r.done)
	}
	return nil
}
