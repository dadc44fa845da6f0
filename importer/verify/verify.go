package verify

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Options says how two sides are compared.
type Options struct {
	// Name is the import's name, used to derive IDs for keys that are not UUIDs; "" = as [importer.Source.RecognizeName] finds it.
	Name string
	// Strict also counts changes from normal use of the cluster as differences: rows that were created, changed or
	// deleted there, and newer sign-ins, passwords and counters.
	Strict bool
	// Renamed accepts the names that an import has chosen because of a conflict.
	Renamed bool
	// Sample is the iam.ImportedKeyID of an API key that works at the source, or zero.
	Sample iam.ID
	// Most limits how many differences are listed. All of them are counted.
	Most int
	// Progress is called with the number of rows of a kind that have been compared so far. It may be nil.
	Progress func(kind string, rows int64)
}

// Report is the result of a comparison.
type Report struct {
	Index       uint64       `json:"index"` // the last log entry that the comparison includes
	Same        bool         `json:"same"`  // there is no difference
	Kinds       []Kind       `json:"kinds"`
	Differences []Difference `json:"differences"` // the first of them
	More        int64        `json:"more"`        // how many are not listed
	// MissingUsers counts the users who are gone from the source, and suspended or disabled in the cluster. They don't
	// count as differences.
	MissingUsers int64 `json:"missing_users,omitempty"`
	// MissingClients is the same for disabled clients.
	MissingClients int64 `json:"missing_clients,omitempty"`
	// Paused names the scopes, roles and groups that are gone from the source, such as "role editor".
	Paused []string `json:"paused,omitempty"`

	Outcome importer.Outcome `json:"outcome"`
	// NotCompared lists the data that Same does not cover, in addition to Outcome.StayedBehind.
	NotCompared []string `json:"not_compared,omitempty"`
	// OwnChanges counts the rows in which a field was changed in Keystone and not at the source, by names such as
	// user.groups. They don't count as differences.
	OwnChanges map[string]int `json:"changed_in_keystone,omitempty"`
	// MoreAccess names the users whom such a change has enabled, made a superuser, or given a later expiry date.
	MoreAccess []string `json:"more_access_in_keystone,omitempty"`
	// NewInProfile lists the data that has begun to differ between users since an explicit mapping was written. It does
	// not count as a difference.
	NewInProfile []mapping.ProfileEntry `json:"new_in_profile,omitempty"`
}

// Kind counts the rows of one kind.
type Kind struct {
	Kind            string `json:"kind"` // scope, role, user, client or group
	Source          int64  `json:"source"`
	Cluster         int64  `json:"cluster"`
	Same            int64  `json:"same"`
	Different       int64  `json:"different"`
	OnlyAtSource    int64  `json:"only_at_source"`
	OnlyInCluster   int64  `json:"only_in_cluster"`
	Own             int64  `json:"own"`             // rows of the cluster that no import brought; not differences
	DeletedHere     int64  `json:"deleted_here"`    // imported rows that were deleted in the cluster; not differences
	MovedOn         int64  `json:"moved_on"`        // matching rows that were used or changed in the cluster since the import
	MustReset       int64  `json:"must_reset"`      // matching rows whose password hash has a format that can't be verified
	HashedAnew      int64  `json:"hashed_anew"`     // matching rows whose password Keystone rehashed at a sign-in
	Unrepresentable int64  `json:"unrepresentable"` // rows of the source that an import has to refuse; they are differences
}

// What is different about a row.
const (
	OnlyAtSource    = "only at the source"
	OnlyInCluster   = "only in the cluster"
	Different       = "different"
	Unrepresentable = "cannot be imported"
)

// Difference is a row that differs between the source and the cluster. It names the row and the fields, and
// includes no other value.
type Difference struct {
	Kind   string   `json:"kind"`
	ID     string   `json:"id"` // at the source, or in the cluster if only the cluster has the row
	What   string   `json:"what"`
	Fields []string `json:"fields,omitempty"` // which are different
	Reason string   `json:"reason,omitempty"` // why it cannot be imported
	Key    string   `json:"key,omitempty"`    // the row's key in the source, if that differs from ID
	Name   string   `json:"name,omitempty"`   // the username or client_id
}

// findings is the result of comparing two rows.
type findings struct {
	fields                         []string
	movedOn, mustReset, hashedAnew bool
}

func (f *findings) differ(field string, differs bool) {
	if differs {
		f.fields = append(f.fields, field)
	}
}

// verifier holds the state of one comparison.
type verifier struct {
	o      Options
	now    *export.State
	report *Report
	kind   *Kind
	names  map[iam.ID]string // of roles and scopes

	// sourceRoles are the roles that the source has too. If one is the default role, its removal at the source must still show.
	sourceRoles map[iam.ID]bool
	// otherImports tells by the name of an import whether its rows are from another source.
	otherImports func(name string) bool
	key, name    string         // of the current row; see Difference
	uncompared   map[string]int // counts for Verification.NotCompared

	exported, detailed bool // see Source

	namedFields      []string // see namedField
	hasWholeProfiles bool     // see source.Database.HasWholeProfiles

	organizations fsm.OrganizationFinder // of now
	records       fsm.ImportRecords

	// usersOfSource has the users who can sign in at the source. It is nil unless the source has API keys.
	usersOfSource map[string]bool
}

func (v *verifier) begin(kind string) {
	v.key, v.name = "", ""
	v.report.Kinds = append(v.report.Kinds, Kind{Kind: kind})
	v.kind = &v.report.Kinds[len(v.report.Kinds)-1]
}

func (v *verifier) add(id, what, reason string, fields ...string) {
	switch what {
	case OnlyAtSource:
		v.kind.OnlyAtSource++
	case OnlyInCluster:
		v.kind.OnlyInCluster++
	case Unrepresentable:
		v.kind.Unrepresentable++
	default:
		v.kind.Different++
	}

	v.report.Same = false
	if len(v.report.Differences) >= v.o.Most {
		v.report.More++
		return
	}

	d := Difference{Kind: v.kind.Kind, ID: id, What: what, Fields: fields, Reason: reason, Name: v.name}
	if v.key != id {
		d.Key = v.key
	}

	v.report.Differences = append(v.report.Differences, d)
}

// compared counts a row that is on both sides.
func (v *verifier) compared(id string, f findings) {
	if len(f.fields) > 0 {
		v.add(id, Different, "", f.fields...)
		return
	}

	v.kind.Same++
	for _, c := range []struct {
		into *int64
		is   bool
	}{{&v.kind.MovedOn, f.movedOn}, {&v.kind.MustReset, f.mustReset}, {&v.kind.HashedAnew, f.hashedAnew}} {
		if c.is {
			*c.into++
		}
	}
}

// here counts a row that only the cluster has. If the row was imported, it has since been deleted from the source.
func (v *verifier) here(kind iam.ImportKind, id iam.ID) {
	v.kind.Cluster++
	record, brought := v.now.Imported(kind, id)
	if v.names[id] != "" { // the source may have given it another ID, whose record then counts
		record = v.records.Of(kind, id)
		brought = brought || (!record.ID.IsZero() && !record.Adopted)
	}
	if brought && v.otherImports(record.Source) && !v.o.Strict {
		brought = false
		v.uncompared[kind.String()+"s of the import "+record.Source]++
	}

	u, _ := v.now.User(id)
	isShutOut := u.SuspendedBy(iam.DoubtOfImport) || (!u.Active && !v.exported)
	if brought && kind == iam.ImportUser && !v.o.Strict && isShutOut {
		v.report.MissingUsers++
		return
	}

	c, _ := v.now.Client(id)
	if brought && kind == iam.ImportClient && !v.o.Strict && !c.Active && (record.AwaitsDeletion || !v.exported) {
		v.report.MissingClients++
		return
	}

	if brought && v.names[id] != "" && !v.o.Strict && record.Missing {
		v.report.Paused = append(v.report.Paused, kind.String()+" "+v.names[id])
		return
	}

	if brought || v.o.Strict {
		v.key, v.name = cmp.Or(v.names[id], u.ExternalID, c.ClientID), cmp.Or(u.Username, c.ClientID)
		v.add(id.String(), OnlyInCluster, "")
		v.key = ""
		return
	}

	v.kind.Own++
}

func (v *verifier) tell() {
	if n := v.kind.Source; v.o.Progress != nil && n%1000 == 0 {
		v.o.Progress(v.kind.Kind, n)
	}
}

// Run compares a source, read as an import reads it, with the state of a cluster. It reads both sides together in
// the order of IDs, so it needs little memory for any number of rows.
func Run(ctx context.Context, src *importer.Source, snapshot *export.Snapshot, o Options) (*Report, error) {
	report := &Report{Same: true, Differences: []Difference{}}
	r := &source.Reader{Source: src.Database, Rows: schema.PageSize, Patience: verifyPatience, Say: func(string) {}}
	defer r.Disconnect(ctx)

	err := snapshot.View(func(now *export.State) (err error) {
		samples := sampleImports(now)
		if o.Name == "" {
			if o.Name, err = src.ChooseName(ctx, samples); err != nil {
				return err
			}
		}

		src.SetName(o.Name)
		report.Index = now.Index
		state, _ := now.Import(o.Name)
		src.RecallFactorRule(state.StrictFactors)
		v := &verifier{
			o:          o,
			now:        now,
			report:     report,
			names:      map[iam.ID]string{},
			uncompared: map[string]int{},
			exported:   src.Exported,
			detailed:   src.Detailed,
		}

		v.records.Reader = now.Reader
		v.sourceRoles = map[iam.ID]bool{}
		v.namedFields = src.Tables[schema.Users].NamedFields()
		v.hasWholeProfiles = src.HasWholeProfiles()
		recognized := !src.KeepsIDs() || len(samples[o.Name]) > 0 // otherwise any import may have brought this source's rows
		v.otherImports = func(name string) bool { return recognized && name != o.Name }
		if err := v.run(ctx, r); err != nil {
			return err
		}
		if err := v.checkNewColumns(ctx, src, state.Restrictions); err != nil {
			return err
		}

		v.completeReport(src)
		report.NewInProfile, err = src.Draft.NewInProfile(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return report, nil
}

// verifyPatience is how long the source may be unreachable.
const verifyPatience = 30 * time.Second

// comparisons has the comparison for each kind of row. Refresh tokens have none, because the cluster deletes an imported
// token when it is first used.
var comparisons = map[*schema.Table]func(context.Context, *verifier, *source.Reader) error{
	schema.Scopes:      verifyScopes,
	schema.Roles:       verifyRoles,
	schema.FormerPosix: verifyFormerPosix,
	schema.Groups:      verifyGroups,
	schema.Users:       verifyUsers,
	schema.Clients:     verifyClients,
	schema.APIKeys:     verifyAPIKeys,
}

func (v *verifier) run(ctx context.Context, r *source.Reader) error {
	for _, shape := range schema.SendOrder {
		if shape == schema.Tokens {
			continue
		}
		if err := comparisons[shape](ctx, v, r); err != nil {
			return err
		}
	}

	// Sort by number, so that each kind keeps its place in the list when another kind is added.
	slices.SortFunc(v.report.Kinds, func(a, b Kind) int { return cmp.Compare(schema.ImportKind(a.Kind), schema.ImportKind(b.Kind)) })
	return nil
}

func verifyScopes(ctx context.Context, v *verifier, r *source.Reader) error {
	return byName(v, iam.ImportScope, rowsOf(ctx, r, schema.Scopes, (*source.Row).Scope), export.ScopeKind.All(v.now),
		func(s *api.ImportScope) string { return s.Name }, func(s *iam.Scope) (string, iam.ID) { return s.Name, s.ID }, v.scope)
}

func verifyRoles(ctx context.Context, v *verifier, r *source.Reader) error {
	return byName(v, iam.ImportRole, rowsOf(ctx, r, schema.Roles, (*source.Row).Role), export.RoleKind.All(v.now),
		func(s *api.ImportRole) string { return s.Name }, func(r *iam.Role) (string, iam.ID) { return r.Name, r.ID }, v.role)
}

// verifyGroups compares the groups, if the source has any.
func verifyGroups(ctx context.Context, v *verifier, r *source.Reader) error {
	if !v.exported && r.Source.Tables[schema.Groups] == nil {
		return nil
	}
	return byName(v, iam.ImportGroup, rowsOf(ctx, r, schema.Groups, (*source.Row).Group), export.GroupKind.All(v.now),
		func(g *api.ImportGroup) string { return iam.Fold(g.Name) }, func(g *iam.Group) (string, iam.ID) { return iam.Fold(g.Name), g.ID }, v.group)
}

func verifyUsers(ctx context.Context, v *verifier, r *source.Reader) error {
	read := (*source.Row).User
	if r.Source.Tables[schema.APIKeys] != nil {
		v.usersOfSource = map[string]bool{}
		read = v.readKeyOwner
	}
	return compareAll(ctx, v, r, iam.ImportUser, schema.Users, read, export.UserKind, v.user)
}

func verifyClients(ctx context.Context, v *verifier, r *source.Reader) error {
	return compareAll(ctx, v, r, iam.ImportClient, schema.Clients, (*source.Row).Client, export.ClientKind, v.client)
}

// compareAll compares users or clients. If both sides sort their IDs in the same order, it reads them side by side.
func compareAll[S, T any](ctx context.Context, v *verifier, r *source.Reader, what iam.ImportKind, s *schema.Table, read func(*source.Row) S, k export.Kind[T], compare func(*S, *T) findings) error {
	source := rowsOf(ctx, r, s, read)
	if t := r.Source.Tables[s]; t == nil || t.Native() || t.Ordered {
		return join(ctx, v, what, source, k.All(v.now), k.ID, compare)
	}
	return oneByOne(ctx, v, what, source, k, compare)
}

// oneByOne looks up each source row in the cluster, and then finds the rows that only the cluster has.
func oneByOne[S, T any](ctx context.Context, v *verifier, what iam.ImportKind, source iter.Seq2[sourced[S], error], k export.Kind[T], compare func(*S, *T) findings) error {
	v.begin(what.String())
	seen := map[iam.ID]struct{}{}
	for s, err := range source {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}

		v.kind.Source++
		v.tell()
		v.key, v.name = s.key, s.name
		row, here := k.Get(v.now.Reader, s.id)
		if _, twice := seen[s.id]; here && !twice {
			seen[s.id] = struct{}{}
			v.kind.Cluster++
		}

		switch {
		case s.problem != nil:
			v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
		case !here:
			v.onlyAtSource(what, s.id)
		default:
			v.compared(s.id.String(), compare(&s.row, &row))
		}
	}

	for row := range k.All(v.now) {
		if _, both := seen[k.ID(&row)]; !both {
			v.here(what, k.ID(&row))
		}
	}
	return nil
}

// rowsOf yields the rows of a table of the source in the order of ids; none where the mapping leaves the table out.
func rowsOf[S any](ctx context.Context, r *source.Reader, s *schema.Table, read func(*source.Row) S) iter.Seq2[sourced[S], error] {
	return func(yield func(sourced[S], error) bool) {
		t := r.Source.Tables[s]
		if t == nil {
			return
		}

		nameless, err := r.Nameless(ctx, t)
		if err != nil {
			yield(sourced[S]{}, err)
			return
		}

		for range nameless {
			if !yield(sourced[S]{problem: &Difference{Fields: []string{"id"}, Reason: "the row cannot be imported, because its ID is null in the database"}}, nil) {
				return
			}
		}

		if err := r.Shadows(ctx, t); err != nil {
			yield(sourced[S]{}, err)
			return
		}

		for after := ""; ; {
			page, err := r.Page(ctx, t, after)
			if err != nil {
				yield(sourced[S]{}, err)
				return
			}

			for _, one := range page {
				after, _ = one.Value("id")
				if one.Gone {
					continue // if the cluster still has it, the scan of the cluster reports that
				}

				found := sourced[S]{row: read(one), key: one.Name(), name: one.Label()}
				found.id = one.Table.IDOf(one.Table.Spec, after)
				if one.Reason != "" {
					found.problem = &Difference{ID: one.Name(), Fields: []string{one.Field}, Reason: one.Reason}
				}
				if !yield(found, nil) {
					return
				}
			}

			if len(page) < r.Rows {
				return
			}
		}
	}
}

// sourced is a row of the source.
type sourced[S any] struct {
	id      iam.ID
	key     string // at the source
	name    string
	row     S
	problem *Difference // why it cannot be imported
}

// join compares two sequences of rows that are both sorted by ID, so it need not remember the rows that it has seen.
func join[S, T any](ctx context.Context, v *verifier, kind iam.ImportKind, source iter.Seq2[sourced[S], error], cluster iter.Seq[T],
	idOf func(*T) iam.ID, compare func(*S, *T) findings,
) error {
	v.begin(kind.String())
	next, stop := iter.Pull(cluster)
	defer stop()

	row, more := next()
	var last iam.ID
	for s, err := range source {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}

		v.kind.Source++
		v.tell()

		if v.name = s.name; s.problem != nil { // the problem may be the ID itself
			v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
			if s.id.IsZero() {
				continue
			}
		}

		if !last.IsZero() && !export.Less(last, s.id) {
			return fmt.Errorf("the %q rows are compared in the order of their IDs, but the source sorts their IDs differently than Keystone. "+
				"In the source database, change the type of the ID column to uuid", v.kind.Kind)
		}

		last = s.id
		for more && export.Less(idOf(&row), s.id) {
			v.here(kind, idOf(&row))
			row, more = next()
		}

		v.name = s.name
		if !more || idOf(&row) != s.id {
			if s.problem == nil {
				v.onlyAtSource(kind, s.id)
			}
			continue
		}

		v.kind.Cluster++
		if s.problem == nil {
			v.compared(s.id.String(), compare(&s.row, &row))
		}

		row, more = next()
	}

	for ; more; row, more = next() {
		v.here(kind, idOf(&row))
	}
	return nil
}

// byName matches roles, scopes or groups by name, because their IDs differ if the cluster had the name before the import.
// There are never many of them.
func byName[S, T any](v *verifier, kind iam.ImportKind, source iter.Seq2[sourced[S], error], cluster iter.Seq[T],
	nameOf func(*S) string, nameHere func(*T) (string, iam.ID), compare func(*S, *T) findings,
) error {
	v.begin(kind.String())
	rows := map[string]T{}
	for row := range cluster {
		name, id := nameHere(&row)
		rows[name], v.names[id] = row, name
	}

	for s, err := range source {
		if err != nil {
			return err
		}

		v.kind.Source++
		name := nameOf(&s.row)
		v.key = name
		row, there := rows[name]
		if record, found := v.recordOfRow(kind, s.id.String()); !there && found { // one side has renamed it
			name = v.names[record.Local()]
			row, there = rows[name]
		}

		switch {
		case s.problem != nil:
			v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
		case !there:
			v.onlyAtSource(kind, s.id)
		default:
			v.kind.Cluster++
			v.compared(s.id.String(), compare(&s.row, &row))
		}

		delete(rows, name)
	}

	left := make([]iam.ID, 0, len(rows))
	for _, row := range rows {
		_, id := nameHere(&row)
		left = append(left, id)
	}

	slices.SortFunc(left, func(a, b iam.ID) int { return slices.Compare(a[:], b[:]) })
	for _, id := range left {
		v.here(kind, id)
	}
	return nil
}

// sameNames compares the names of a row's roles or scopes, ignoring order and duplicates.
func (v *verifier) sameNames(theirs []string, ours []iam.ID) bool {
	return slices.Equal(naming.Distinct(theirs), naming.Distinct(v.namesOf(ours)))
}

func (v *verifier) namesOf(ids []iam.ID) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = v.names[id]
	}
	return names
}
