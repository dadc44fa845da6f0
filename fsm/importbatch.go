package fsm

import (
	"cmp"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ImportBatch imports rows from another system and advances the import's cursor. Invariant: rows and cursor are stored atomically, so a
// crash neither loses nor repeats a row. The invariants of the single-row commands also hold: names are unique, references are valid, one
// administrator remains, and no token grants more than the rows allow.
//
// Rows and fields that the source has not changed since the last import are skipped. A local edit therefore stays until the source
// changes the same field. Its value is an ImportOutcome.
type ImportBatch struct {
	Source     string `cbor:"1,keyasint"`
	After      string `cbor:"2,keyasint"` // the cursor that the import has now
	Cursor     string `cbor:"3,keyasint"` // the cursor after this batch
	OnConflict string `cbor:"4,keyasint"` // iam.ConflictSkip, iam.ConflictRename or iam.ConflictFail
	// Superusers allows the batch to create and change superusers.
	Superusers bool `cbor:"5,keyasint,omitempty"`
	// Refused is the number of rows that the proposer had to leave out. It is added to the import's counters.
	Refused int `cbor:"6,keyasint,omitempty"`

	Scopes   []iam.Scope         `cbor:"7,keyasint,omitempty"`
	Roles    []ImportedRole      `cbor:"8,keyasint,omitempty"`
	Users    []ImportedUser      `cbor:"9,keyasint,omitempty"`
	Clients  []ImportedClient    `cbor:"10,keyasint,omitempty"`
	Sessions []iam.LegacySession `cbor:"11,keyasint,omitempty"`
	Deleted  []ImportedKey       `cbor:"12,keyasint,omitempty"`
	// Unchanged is the number of rows that SkipUnchanged has taken out.
	Unchanged int `cbor:"1491,keyasint,omitempty"`
	// KeepRates keeps the local rate limits of existing clients, and gives new clients none.
	KeepRates bool `cbor:"13,keyasint,omitempty"`
	// Groups are imported after the roles, in the given order.
	Groups []ImportedGroup `cbor:"70,keyasint,omitempty"`
	// FormerPosix are imported before groups and users, so that no group or user is assigned one of these names or
	// numbers.
	FormerPosix []iam.FormerPosix `cbor:"600,keyasint,omitempty"`
	// APIKeys are imported after their owners. The key of a service names its owner only by ClientID.
	APIKeys []ImportedAPIKey `cbor:"1490,keyasint,omitempty"`
	// KeysEndForGood keeps the API keys in Deleted from arriving later, even if they were never imported.
	KeysEndForGood bool `cbor:"2340,keyasint,omitempty" since:"13"`
	// Blocked are users and clients whose rows are too damaged to tell what access they have.
	Blocked []BlockedAccount `cbor:"960,keyasint,omitempty"`
	// Paused are scopes, roles, groups and API keys whose rows are gone; see pause.
	Paused []ImportedKey `cbor:"1553,keyasint,omitempty"`
	// Exported are rows that an export has written into the source; see takeExported.
	Exported []ImportedKey `cbor:"1554,keyasint,omitempty"`
	// StrictFactors changes iam.Import.StrictFactors.
	StrictFactors *bool `cbor:"1270,keyasint,omitempty"`
	// ExactRoles turns Settings.ImportDefaultRole off for this batch.
	ExactRoles bool `cbor:"1271,keyasint,omitempty"`
	// WithholdGains makes each row count as a refused row does: it only takes access away.
	WithholdGains bool `cbor:"1540,keyasint,omitempty"`
	// TrustPasswords exempts changed passwords from WithholdGains; see takesNewPassword.
	TrustPasswords bool `cbor:"1543,keyasint,omitempty"`
	// OnlyCredentials says that the rows are incomplete; see takeOnlyCredentials.
	OnlyCredentials bool `cbor:"1545,keyasint,omitempty"`
	// UndatedPasswords tells a missing column from an empty date, which an older copy may have.
	UndatedPasswords bool `cbor:"1547,keyasint,omitempty"`
	// SuspendDisabled applies Blocked to disabled users too. A sync deletes a missing user who is not suspended.
	SuspendDisabled bool `cbor:"1548,keyasint,omitempty"`
	// RowsMissing says that the rows in Blocked are gone, not unreadable.
	RowsMissing bool `cbor:"1551,keyasint,omitempty"`
	// DeletesLater marks the accounts in Blocked, so that a later sync can tell them from those to keep. Clients keep their keys.
	DeletesLater bool `cbor:"1960,keyasint,omitempty"`
	// Sync, ConfirmedCopy and Restrictions change those fields of iam.Import.
	Sync          *iam.ImportSync `cbor:"1541,keyasint,omitempty"`
	ConfirmedCopy string          `cbor:"1542,keyasint,omitempty"`
	Restrictions  *string         `cbor:"1544,keyasint,omitzero"`
	// NamesFields says that ProfileFields, which may be empty, is all that the source has of the users' extensions.
	NamesFields   bool     `cbor:"2250,keyasint,omitempty"`
	ProfileFields []string `cbor:"2251,keyasint,omitempty"`
	// PartialFields are the profile fields that a partial source has. Its rows have the stored values of the others.
	PartialFields []string `cbor:"2252,keyasint,omitempty"`
	// Omitted are the API's names of other fields of users that a partial source lacks.
	Omitted []string `cbor:"2253,keyasint,omitempty"`

	// MostSuspended is the limit for ApplyBrake. 0 means iam.MostVanished.
	MostSuspended int `cbor:"-"`
	// ExpectedSuspensions tells ApplyBrake how many users the whole run would suspend.
	ExpectedSuspensions int `cbor:"-"`
	// CountSignIns asks the proposer for ImportOutcome.Obstacles.
	CountSignIns bool `cbor:"-"`
	// Rehearsal marks a dry run, which skips the cursor check.
	Rehearsal bool `cbor:"-"`
}

// ImportedRole is a role of another system. It refers to its scopes by name.
type ImportedRole struct {
	Role   iam.Role `cbor:"1,keyasint"`
	Scopes []string `cbor:"2,keyasint,omitempty"`
}

// ImportedUser is a user of another system. It refers to its roles by name. If Keystone cannot verify the source's
// password hash, the user's hash is iam.UnusableHash.
type ImportedUser struct {
	User  iam.User `cbor:"1,keyasint"`
	Roles []string `cbor:"2,keyasint,omitempty"`
	// Hash is the SHA-256 of the source's password hash.
	Hash []byte `cbor:"3,keyasint"`
	// Apps are the user's authenticator apps at the source. TellsApps says whether the source reports them.
	Apps      []iam.Factor `cbor:"4,keyasint,omitempty"`
	TellsApps bool         `cbor:"5,keyasint,omitempty"`
	// Links are the user's identities at providers. TellsLinks says whether the source reports them.
	Links      []iam.Link `cbor:"6,keyasint,omitempty"`
	TellsLinks bool       `cbor:"7,keyasint,omitempty"`
	// Factors are the user's other second factors. TellsFactors says whether the source reports them.
	Factors      []iam.Factor `cbor:"8,keyasint,omitempty"`
	TellsFactors bool         `cbor:"9,keyasint,omitempty"`
	// Groups are the names of the groups of which the user is a direct member.
	Groups []string `cbor:"70,keyasint,omitempty"`
	// Memberships are the terms of some of the Roles and Groups.
	Memberships []ImportedMembership `cbor:"360,keyasint,omitempty"`

	Posix   iam.PosixChoice `cbor:"600,keyasint,omitzero"`
	SSHKeys []iam.SSHKey    `cbor:"610,keyasint,omitempty"`
	// GuardedAccess is ignored. Log entries of command version 7 have it.
	GuardedAccess bool `cbor:"1198,keyasint,omitempty"`
	// OffboardedAt is when the user was last offboarded at the source.
	OffboardedAt iam.Time `cbor:"830,keyasint,omitempty"`
	// LeavesFactor says that the user has a second factor at the source, but that the row brings none.
	LeavesFactor bool `cbor:"833,keyasint,omitempty"`
	// TakenOver says that the user comes from the import of another file, and now belongs to this one.
	TakenOver bool `cbor:"1491,keyasint,omitempty"`
	// SecondList says that the user stays with the import of another file; see userOfSecondList.
	SecondList bool `cbor:"20,keyasint,omitempty" since:"13"`
	// AddsOnly says that the row takes no role or group from an existing user, and that its lists are not recorded.
	AddsOnly bool `cbor:"21,keyasint,omitempty" since:"13"`
	// Refused says that the proposer has refused the row, and counted it. The row only takes access away.
	Refused bool `cbor:"970,keyasint,omitempty"`
	// Suspended says that the source has suspended the user.
	Suspended bool `cbor:"1270,keyasint,omitempty"`
	// MailResetHeld is access.MailboxMayBeStolen at the source.
	MailResetHeld bool `cbor:"1690,keyasint,omitempty"`
	// WasLinked is access.WasEverLinked at the source.
	WasLinked bool `cbor:"185,keyasint,omitempty"`
	// DisabledBy is for iam.Imported.DisabledBy.
	DisabledBy []string `cbor:"440,keyasint,omitempty"`
	// Organization is nil if the source does not say. Administers says that the user is one of its administrators.
	Organization *NamedOrganization `cbor:"441,keyasint,omitzero"`
	Administers  bool               `cbor:"442,keyasint,omitempty"`
	// TellsExtension says that the row has a phone number, a locale or attributes, even if they are empty. Only
	// the merge from before iam.SixImportRules reads it.
	TellsExtension bool `cbor:"2250,keyasint,omitempty"`
}

// ImportedClient is a client of another system. It refers to its scopes by name. The hash of its secret is handled like
// the password hash in ImportedUser.
type ImportedClient struct {
	Client iam.Client `cbor:"1,keyasint"`
	Scopes []string   `cbor:"2,keyasint,omitempty"`
	Hash   []byte     `cbor:"3,keyasint,omitempty"`
	// RuleRoles and RuleGroups are the names for which the access rules of Client have a StandIn.
	RuleRoles  []string `cbor:"70,keyasint,omitempty"`
	RuleGroups []string `cbor:"71,keyasint,omitempty"`
	// Organization is the name of the organization whose directory the client is.
	Organization string `cbor:"441,keyasint,omitempty"`
}

// ImportedKey names a row by its id at the source.
type ImportedKey struct {
	Kind iam.ImportKind `cbor:"1,keyasint"`
	ID   iam.ID         `cbor:"2,keyasint"`
}

// ImportOutcome is the result of an ImportBatch.
type ImportOutcome struct {
	Created   int          `cbor:"1,keyasint,omitempty"`
	Updated   int          `cbor:"2,keyasint,omitempty"`
	Unchanged int          `cbor:"3,keyasint,omitempty"`
	Deleted   int          `cbor:"4,keyasint,omitempty"`
	Refused   int          `cbor:"5,keyasint,omitempty"`
	Notes     []ImportNote `cbor:"6,keyasint,omitempty"`
	// Revoked says that something was taken away from somebody who may hold a token for it.
	Revoked bool `cbor:"7,keyasint,omitempty"`

	// Restricted counts the refused rows that took access away, Suspended those that suspended their user, and AtBrake
	// those that the brake kept from suspending their user.
	Restricted int `cbor:"1270,keyasint,omitempty"`
	Suspended  int `cbor:"1271,keyasint,omitempty"`
	AtBrake    int `cbor:"1272,keyasint,omitempty"`

	// Moved counts the existing users whose organization has changed. NewOrganizations have only an ID and a name.
	Moved            int                 `cbor:"443,keyasint,omitempty"`
	NewOrganizations []NamedOrganization `cbor:"444,keyasint,omitempty"`

	// Obstacles are the batch's SignInObstacles, if it has CountSignIns.
	Obstacles map[iam.ID]access.Decision `cbor:"-"`
	// Changes has an entry such as iam.ImportLosesSignIn for each change of access. Only DryRun fills it.
	Changes []string `cbor:"-"`
}

// ImportNote explains why a row was refused, or how it was altered.
type ImportNote struct {
	Kind    iam.ImportKind `cbor:"1,keyasint"`
	ID      iam.ID         `cbor:"2,keyasint"`
	Outcome string         `cbor:"3,keyasint"` // iam.ImportCreated and so on
	Field   string         `cbor:"4,keyasint,omitempty"`
	Reason  string         `cbor:"5,keyasint"`
	Rule    iam.Rule       `cbor:"6,keyasint,omitempty"`
}

func (c *ImportBatch) event() Event {
	if c.isSignOfLife() {
		return Event{}
	}
	return Event{"import.batch", c.Source}
}

// DryRun returns a batch's outcome without storing anything. It does not see the rows of earlier dry runs.
func DryRun(s *store.Store, now iam.Time, c *ImportBatch) (out ImportOutcome, err error) {
	if _, err := Encode(Origin{}, now, c); err != nil {
		return out, err
	}

	tried := *c
	tried.Rehearsal = true
	err = s.DryRun(func(tx *store.Tx) error {
		before := c.readAccess(&tx.Reader, now)
		value, err := tried.applyWithMoves(tx, metaOfTrial(tx, now))
		if err == nil {
			out = value.(ImportOutcome)
			out.Changes = before.changes(&tx.Reader, now)
		}

		if c.CountSignIns {
			out.Obstacles = c.SignInObstacles(&tx.Reader, now)
		}
		return err
	})
	return out, err
}

func metaOfTrial(tx *store.Tx, now iam.Time) Meta {
	return Meta{Index: tx.Meta.Index + 1, At: max(now, tx.Meta.Time), Version: iam.CommandVersion(max(1, tx.Meta.Needs))}
}

func (c *ImportBatch) begin(tx *store.Tx, m Meta) *importing {
	return &importing{
		batch:          c,
		users:          c.sourceOfUsers(),
		tx:             tx,
		m:              m,
		begun:          tx.Changed(),
		out:            ImportOutcome{Unchanged: c.Unchanged},
		auditBegun:     tx.Meta.AuditSequence,
		roles:          map[string]iam.ID{},
		scopes:         map[string]iam.ID{},
		defaultRoles:   defaultRoleCache{},
		administrative: map[iam.ID]bool{},
		guarded:        map[iam.ID]bool{},
		records:        ImportRecords{Reader: &tx.Reader, Source: c.Source},
	}
}

func (c *ImportBatch) apply(tx *store.Tx, m Meta) (any, error) {
	state, known := tx.Import(c.Source)
	if state.Cursor != c.After && !c.Rehearsal {
		refusal := iam.Errorf(iam.Conflict, "This batch does not start where the previous batch ended. "+
			"Get the import's cursor with GET /api/v1/admin/imports/NAME. "+
			"Then continue from there, with that cursor in the field \"after\".")

		refusal.Fields = []iam.FieldError{{
			Field:   "after",
			Message: "the cursor is " + state.Cursor,
		}} // programs may parse this text
		return nil, refusal
	}

	if c.isBulk() {
		tx.InBulk()
	}

	b := c.begin(tx, m)
	take := b.take
	if c.OnConflict == iam.ConflictFail { // a row may conflict with another row of this batch
		take = func() error { return tx.Attempt(b.take) }
	}
	if err := take(); err != nil {
		return nil, err
	}

	b.out.Notes = append(b.out.Notes, b.losses...)
	b.auditOrdinaryNewcomers()
	if !known {
		state.Source, state.StartedAt = c.Source, m.At
	}

	state.Cursor, state.UpdatedAt = c.Cursor, m.At
	state.Created += int64(b.out.Created)
	state.Updated += int64(b.out.Updated)
	state.Unchanged += int64(b.out.Unchanged)
	state.Deleted += int64(b.out.Deleted)
	state.Refused += int64(b.out.Refused + c.Refused)
	b.recordBrake(&state)
	c.recordSync(&state)

	if c.StrictFactors != nil {
		state.StrictFactors = *c.StrictFactors
	}

	tx.PutImport(state)
	return b.out, nil
}

// bulkRows is the batch size that suggests a bulk import. Smaller batches are incremental updates.
const bulkRows = 32

func (c *ImportBatch) isBulk() bool { return c.rows()+c.Unchanged >= bulkRows }

// importing is the state of one ImportBatch while it is being applied.
type importing struct {
	batch *ImportBatch
	users userSource
	tx    *store.Tx
	m     Meta
	begun int // how many rows the transaction had changed before
	out   ImportOutcome
	// auditBegun is the last audit entry from before the batch.
	auditBegun uint64
	// isNewcomer says that the current user did not exist before.
	isNewcomer bool
	// newcomers counts the users and clients that the batch has created. heldCreations are entries about them.
	newcomers     int
	heldCreations []heldCreation
	// administrative caches givesAdministration.
	administrative map[iam.ID]bool
	// guarded caches isGuarded.
	guarded map[iam.ID]bool
	// takesRest is set during takeRestOfRow.
	takesRest bool
	// givenRoles caches rolesForImported.
	givenRoles *givenRoles
	// organizations is for findOrganization.
	organizations *OrganizationFinder
	// records finds the records of scopes, roles and groups by their local IDs.
	records ImportRecords
	// pending are notes about the current row, whose outcome is not known yet.
	pending []ImportNote
	// losses are the notes of watchLosses. They follow the other notes, because a row's first note gives the cause.
	losses []ImportNote
	// roles and scopes cache ids by name. The zero id means not found.
	roles, scopes map[string]iam.ID
	defaultRoles  defaultRoleCache // a batch writes its roles before its users
}

// take writes the rows in dependency order. Deletions come first, to free their names. An error refuses the whole batch.
func (b *importing) take() error {
	for _, key := range b.batch.Deleted {
		b.delete(key)
	}

	for _, key := range b.batch.Paused {
		b.pause(key)
	}

	for _, key := range b.batch.Exported {
		b.takeExported(key)
	}

	if b.batch.OnlyCredentials {
		b.takeOnlyCredentials()
		return nil
	}
	if b.batch.WithholdGains {
		b.takeOnlyLosses()
		return nil
	}

	for _, s := range b.batch.Scopes {
		b.scope(s)
	}

	for _, r := range b.batch.Roles {
		b.role(r)
	}

	for _, former := range b.batch.FormerPosix {
		b.formerPosix(former)
	}

	for _, g := range b.batch.Groups {
		b.group(g)
	}

	if err := importWithRetry(b, b.batch.Users, b.takeUserRow); err != nil {
		return err
	}
	if err := importWithRetry(b, b.batch.Clients, b.client); err != nil {
		return err
	}

	for _, account := range b.batch.Blocked {
		b.takeBlocked(account)
	}

	for _, k := range b.batch.APIKeys {
		b.apiKey(k)
	}

	for _, s := range b.batch.Sessions {
		b.session(s)
	}
	return nil
}

// importWithRetry imports rows whose names may conflict. A row whose name is taken is retried after the others, which
// may free the name.
func importWithRetry[R any](b *importing, rows []R, take func(row R, last bool) (waits bool, err error)) error {
	var waiting []R
	for _, row := range rows {
		waits, err := take(row, false)
		if err != nil {
			return err
		}
		if waits {
			b.pending = nil
			waiting = append(waiting, row)
		}
	}

	for _, row := range waiting {
		if _, err := take(row, true); err != nil {
			return err
		}
	}
	return nil
}

// note adds a note about the current row.
func (b *importing) note(field, reason string) { b.noteRule("", field, reason) }

// noteRule is note for a cause that programs must recognize.
func (b *importing) noteRule(rule iam.Rule, field, reason string) {
	b.pending = append(b.pending, ImportNote{Field: field, Reason: reason, Rule: rule})
}

// done records the outcome of the current row, with its pending notes.
func (b *importing) done(kind iam.ImportKind, id iam.ID, outcome string) {
	switch outcome {
	case iam.ImportCreated:
		b.out.Created++
	case iam.ImportUpdated:
		b.out.Updated++
	case iam.ImportUnchanged:
		b.out.Unchanged++
	case iam.ImportDeleted:
		b.out.Deleted++
	case iam.ImportRefused:
		b.out.Refused++
	}

	for _, n := range b.pending {
		n.Kind, n.ID, n.Outcome = kind, id, outcome
		b.out.Notes = append(b.out.Notes, n)
	}

	b.pending = nil
	b.m.later = b.work() >= maxWork
}

// work is the number of rows that the batch has changed. Its audit entries must not use up the room for revocations.
func (b *importing) work() int {
	return b.tx.Changed() - b.begun - int(b.tx.Meta.AuditSequence-b.auditBegun)
}

// maxWork is the number of changed rows after which a batch defers removing sessions. Each imported row may end hundreds.
const maxWork = 5000

// refuse skips the current row, and replaces its pending notes with the reason.
func (b *importing) refuse(kind iam.ImportKind, id iam.ID, field, reason string) {
	b.refuseByRule(kind, id, "", field, reason)
}

// refuseByRule is refuse for a cause that programs must recognize.
func (b *importing) refuseByRule(kind iam.ImportKind, id iam.ID, rule iam.Rule, field, reason string) {
	b.pending = nil
	b.noteRule(rule, field, reason)
	b.done(kind, id, iam.ImportRefused)
}

// known returns the record that an earlier import from this source has stored about a row.
func (b *importing) known(kind iam.ImportKind, id iam.ID) (rec iam.Imported, known bool) {
	rec, known = b.tx.Imported(kind, id)
	if !known || !MayUpdate(&b.tx.Reader, b.batch.Source, rec) {
		return iam.Imported{}, false // new, or from another import
	}
	return rec, true
}

// remember stores the record that known returns.
func (b *importing) remember(rec iam.Imported) {
	rec.Source = cmp.Or(rec.Source, b.batch.Source)
	b.tx.PutImported(rec)
}

// deletedHereReason is the reason for refusing a row that was imported earlier and then deleted here. An account
// that an administrator has removed must not come back just because the source has touched its row.
const deletedHereReason = "this row was imported earlier and then deleted in Keystone. " +
	"Keystone does not bring it back unless you start a new import, with another --name"

// named resolves names to ids, and adds a note about unknown names.
func (b *importing) named(field, what string, names []string, cache map[string]iam.ID, find func(string) (iam.ID, bool)) (found []iam.ID, all bool) {
	var missing []string
	for _, name := range names {
		id, asked := cache[name]
		if !asked {
			id, _ = find(name)
			cache[name] = id
		}

		if id.IsZero() {
			missing = append(missing, name)
		} else {
			found = append(found, id)
		}
	}

	if len(missing) > 0 {
		const most = 5 // keeps the response from being much larger than the request
		more := ""
		if len(missing) > most {
			missing, more = missing[:most], " and more"
		}
		b.noteRule(iam.RuleUnknown(what), field, "there is no "+what+" named "+strings.Join(missing, ", ")+more)
	}
	return distinct(found), len(missing) == 0
}

func (b *importing) scopesNamed(names []string) (found []iam.ID, all bool) {
	return b.named("scopes", "scope", names, b.scopes, func(name string) (iam.ID, bool) {
		s, ok := b.tx.ScopeByName(name)
		if !b.mayGiveScope(s) {
			return iam.ID{}, false
		}
		return s.ID, ok
	})
}

func (b *importing) rolesNamed(names []string) (found []iam.ID, all bool) {
	return b.named("roles", "role", names, b.roles, func(name string) (iam.ID, bool) {
		r, ok := b.tx.RoleByName(name)
		return r.ID, ok
	})
}

// ForgetImport deletes an import's progress, so that it can start over. The rows' digests stay, so unchanged rows are not rewritten.
type ForgetImport struct {
	Source string `cbor:"1,keyasint"`
}

func (c *ForgetImport) event() Event { return Event{"import.forgotten", c.Source} }

// Validate implements Command.
func (c *ForgetImport) Validate() error { return checkSource(c.Source) }

func (c *ForgetImport) apply(tx *store.Tx, m Meta) (any, error) {
	state, known := tx.Import(c.Source)
	if !known {
		return nil, iam.Errorf(iam.NotFound, "There is no import of this name.")
	}

	if sync := syncAfterReset(state, m.At); state.StrictFactors || state.ConfirmedCopy != "" || sync != nil {
		tx.PutImport(iam.Import{
			Source:        c.Source,
			StartedAt:     m.At,
			UpdatedAt:     m.At,
			StrictFactors: state.StrictFactors,
			ConfirmedCopy: state.ConfirmedCopy,
			Sync:          sync,
		})
	} else {
		tx.DeleteImport(c.Source)
	}
	return nil, nil
}
