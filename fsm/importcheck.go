package fsm

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"regexp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var sourceForm = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

func checkSource(s string) error {
	if len(s) > iam.MaxSourceName || !sourceForm.MatchString(s) {
		return iam.Invalid("source", "must be 1 to %d letters, digits, dots, underscores or hyphens", iam.MaxSourceName)
	}
	return nil
}

func checkCursor(field, s string) error {
	if len(s) > iam.MaxCursor {
		return iam.Invalid(field, "must be at most %d bytes", iam.MaxCursor)
	}
	return iam.CheckText(field, s, iam.MaxCursor)
}

// Validate implements Command.
func (c *ImportBatch) Validate() error {
	for _, err := range []error{checkSource(c.Source), checkCursor("after", c.After), checkCursor("cursor", c.Cursor), c.checkSync(), c.checkKeys()} {
		if err != nil {
			return err
		}
	}

	switch {
	case c.Cursor == "" && c.After != "": // both are empty in the early parts of a first batch that was split
		return iam.Invalid("cursor", "must not be empty")
	case c.OnConflict != iam.ConflictSkip && c.OnConflict != iam.ConflictRename && c.OnConflict != iam.ConflictFail:
		return iam.Invalid("on_conflict", "must be skip, rename or fail")
	case c.Refused < 0 || max(c.Refused-c.countRefusedUsers(), len(c.Blocked))+c.rows() > iam.MaxImportRows:
		return iam.Errorf(iam.PayloadTooLarge, "The batch has more than %d rows: split it into smaller batches.", iam.MaxImportRows)
	}

	sifted := *c
	if wrong := sifted.DropInvalid(); len(wrong) > 0 {
		return iam.Invalid(wrong[0].Field, "%s", wrong[0].Reason)
	}
	return nil
}

func (c *ImportBatch) rows() int {
	return len(c.Scopes) + len(c.Roles) + len(c.Groups) + len(c.Users) + len(c.Clients) + len(c.Sessions) +
		len(c.Deleted) + len(c.FormerPosix) + len(c.APIKeys)
}

// DropInvalid removes the rows that are invalid regardless of the state, counts them as refused, and returns a note for
// each. One bad row in a million must not stop the others.
func (c *ImportBatch) DropInvalid() (notes []ImportNote) {
	s := sieve{seen: map[ImportedKey]bool{}, notes: &notes}
	c.Scopes = sift(s, iam.ImportScope, c.Scopes, func(r iam.Scope) iam.ID { return r.ID }, checkImportedScope)
	c.Roles = sift(s, iam.ImportRole, c.Roles, func(r ImportedRole) iam.ID { return r.Role.ID }, checkImportedRole)
	c.FormerPosix = sift(s, iam.ImportFormerPosix, c.FormerPosix, func(r iam.FormerPosix) iam.ID { return r.Owner }, checkFormerPosix)
	c.Groups = sift(s, iam.ImportGroup, c.Groups, func(r ImportedGroup) iam.ID { return r.Group.ID }, checkImportedGroup)
	c.Users = sift(s, iam.ImportUser, c.Users, func(r ImportedUser) iam.ID { return r.User.ID }, checkImportedUser)
	c.Clients = sift(s, iam.ImportClient, c.Clients, func(r ImportedClient) iam.ID { return r.Client.ID }, checkImportedClient)
	c.APIKeys = sift(s, iam.ImportAPIKey, c.APIKeys, idOfImportedKey, checkImportedAPIKey)
	c.Sessions = sift(s, iam.ImportSession, c.Sessions, func(r iam.LegacySession) iam.ID { return r.ID }, checkLegacySession)
	c.Deleted = slices.DeleteFunc(slices.Clone(c.Deleted), func(key ImportedKey) bool {
		return s.refuses(key, checkKey(key))
	})

	c.Refused += len(notes)
	return notes
}

// sieve refuses rows one by one.
type sieve struct {
	seen  map[ImportedKey]bool
	notes *[]ImportNote
}

func sift[R any](s sieve, kind iam.ImportKind, rows []R, id func(R) iam.ID, check func(R) error) []R {
	return slices.DeleteFunc(slices.Clone(rows), func(row R) bool {
		err := check(row)
		if id(row).IsZero() {
			err = iam.Invalid("id", "must be a UUID")
		}
		return s.refuses(ImportedKey{kind, id(row)}, err)
	})
}

func (s sieve) refuses(key ImportedKey, err error) bool {
	if err == nil && s.seen[key] {
		err = iam.Invalid("id", "is also used by another row of the batch")
	}

	s.seen[key] = true
	if err == nil {
		return false
	}

	note := ImportNote{Kind: key.Kind, ID: key.ID, Outcome: iam.ImportRefused, Reason: "is not valid"}
	var refusal *iam.Error
	if errors.As(err, &refusal) {
		note.Reason, note.Rule = refusal.Message, iam.RuleOf(refusal)
		if len(refusal.Fields) > 0 {
			note.Field, note.Reason = refusal.Fields[0].Field, refusal.Fields[0].Message
		}
	}

	*s.notes = append(*s.notes, note)
	return true
}

// checkKeys checks Paused and Exported.
func (c *ImportBatch) checkKeys() error {
	isAccount := func(key ImportedKey) bool { return key.Kind == iam.ImportUser || key.Kind == iam.ImportClient }
	isNoRow := func(key ImportedKey) bool { return !isAccount(key) && !canBePaused(key.Kind) }
	hasNoPause := func(key ImportedKey) bool { return key.Kind != iam.ImportAPIKey && !canBePaused(key.Kind) }

	switch {
	case len(c.Paused)+len(c.Exported) > iam.MaxImportRows:
		return iam.Invalid("paused", "and \"exported\" must together have at most %d entries", iam.MaxImportRows)
	case slices.ContainsFunc(c.Paused, hasNoPause):
		return iam.Invalid("paused", "may list only scopes, roles, groups and API keys")
	case slices.ContainsFunc(c.Exported, isNoRow):
		return iam.Invalid("exported", "may list only scopes, roles, groups, users and clients")
	}
	return nil
}

func checkKey(key ImportedKey) error {
	if key.Kind != iam.ImportAPIKey && (key.Kind < iam.ImportScope || key.Kind > iam.ImportGroup) {
		return iam.Invalid("kind", "must be \"scope\", \"role\", \"group\", \"user\", \"client\", \"api_key\" or \"session\"")
	}
	if key.ID.IsZero() {
		return iam.Invalid("id", "must be a UUID")
	}
	return nil
}

func checkImportedScope(s iam.Scope) error {
	if err := (&PutScope{Scope: s}).Validate(); err != nil {
		return err
	}
	return checkMoments(moment{"created_at", s.CreatedAt}, moment{"updated_at", s.UpdatedAt})
}

func checkImportedRole(r ImportedRole) error {
	if err := (&PutRole{Role: r.Role}).Validate(); err != nil {
		return err
	}
	if err := checkReferencedNames("scopes", r.Scopes); err != nil {
		return err
	}
	return checkMoments(moment{"created_at", r.Role.CreatedAt}, moment{"updated_at", r.Role.UpdatedAt})
}

func checkImportedUser(r ImportedUser) error {
	u := r.User
	if err := cmp.Or(checkUser(u), checkImportedRobot(r)); err != nil {
		return err
	}
	if err := checkImportedHash("password_hash", u.PasswordHash, r.Hash); err != nil {
		return err
	}
	if err := checkReferencedNames("roles", r.Roles); err != nil {
		return err
	}
	if err := cmp.Or(checkImportedApps(r), iam.CheckStatusColumns(r.DisabledBy), r.Organization.check()); err != nil {
		return err
	}
	if err := cmp.Or(checkImportedLinks(r), checkImportedFactors(r), checkImportedSSHKeys(r), checkReferencedGroups("groups", r.Groups, iam.MaxGroupsOfUser), checkUserDetails(u), checkImportedMemberships(r)); err != nil {
		return err
	}

	return checkMoments(moment{"created_at", u.CreatedAt}, moment{"updated_at", u.UpdatedAt}, moment{"locked_until", u.LockedUntil},
		moment{"last_login", u.LastLogin}, moment{"password_changed_at", u.PasswordChangedAt})
}

func checkImportedClient(r ImportedClient) error {
	c := r.Client
	if err := cmp.Or(c.Check(), checkClientDetails(c), iam.CheckText("organization", r.Organization, 100)); err != nil {
		return err
	}

	if c.Type == iam.Confidential && !secretless(c) && !(len(c.SecretDigest) == sha256.Size && c.SecretHash == "" && len(r.Hash) == sha256.Size) {
		if err := checkImportedHash("client_secret_hash", c.SecretHash, r.Hash); err != nil {
			return err
		}
	}

	if c.TotalRequests < 0 {
		return iam.Invalid("total_requests", "must not be negative")
	}
	if err := checkReferencedNames("scopes", r.Scopes); err != nil {
		return err
	}
	return checkMoments(moment{"created_at", c.CreatedAt}, moment{"updated_at", c.UpdatedAt}, moment{"last_used", c.LastUsed})
}

func checkLegacySession(s iam.LegacySession) error {
	switch {
	case s.UserID.IsZero():
		return iam.Invalid("user_id", "must be a UUID")
	case s.TokenHash == "" || len(s.TokenHash) > iam.MaxHashLength:
		return iam.Invalid("token_hash", "must be 1 to %d bytes", iam.MaxHashLength)
	case s.ExpiresAt == 0:
		return iam.Invalid("expires_at", "is required")
	}

	for _, err := range []error{
		iam.CheckText("client_ip", s.IP, 64),
		iam.CheckText("user_agent", s.UserAgent, 256),
	} {
		if err != nil {
			return err
		}
	}
	return checkMoments(moment{"issued_at", s.IssuedAt}, moment{"expires_at", s.ExpiresAt})
}

func checkImportedHash(field, hash string, digest []byte) error {
	if hash == "" || len(hash) > iam.MaxHashLength || len(digest) != sha256.Size {
		return iam.Invalid(field, "must be 1 to %d bytes", iam.MaxHashLength)
	}
	return iam.CheckText(field, hash, iam.MaxHashLength)
}

// checkReferencedNames checks only that the names are text of limited length. An unknown name gets a note later, and
// does not refuse the row.
func checkReferencedNames(field string, names []string) error {
	for _, name := range names {
		if err := iam.CheckText(field, name, 100); err != nil {
			return err
		}
	}
	return nil
}

// moment is a time with the name of its field.
type moment struct {
	field string
	at    iam.Time
}

// checkMoments refuses times before 1970, which an index could not sort correctly.
func checkMoments(all ...moment) error {
	for _, m := range all {
		if m.at < 0 {
			return iam.Invalid(m.field, "must not be before 1970")
		}
	}
	return nil
}

// partBytes limits the size of the rows in one part of a batch, so that the part fits into a log entry together with
// its other fields and the envelope.
const partBytes = MaxCommand * 3 / 4

// withoutRows returns the options that each part of the batch needs.
func (c *ImportBatch) withoutRows() *ImportBatch {
	return &ImportBatch{
		Source:           c.Source,
		After:            c.After,
		Cursor:           c.After,
		OnConflict:       c.OnConflict,
		Superusers:       c.Superusers,
		KeepRates:        c.KeepRates,
		ExactRoles:       c.ExactRoles,
		WithholdGains:    c.WithholdGains,
		TrustPasswords:   c.TrustPasswords,
		OnlyCredentials:  c.OnlyCredentials,
		UndatedPasswords: c.UndatedPasswords,
		SuspendDisabled:  c.SuspendDisabled,
		RowsMissing:      c.RowsMissing,
		DeletesLater:     c.DeletesLater,
		NamesFields:      c.NamesFields,
		ProfileFields:    c.ProfileFields,
		PartialFields:    c.PartialFields,
		Omitted:          c.Omitted,
		KeysEndForGood:   c.KeysEndForGood,
	}
}

// Split divides a batch into parts that each fit into a log entry. Only the last part moves the cursor.
func (c *ImportBatch) Split() (parts []*ImportBatch) {
	var size, rows int
	begin := func() {
		size, rows = 0, 0
		parts = append(parts, c.withoutRows())
	}

	begin()
	next := func(row []byte) *ImportBatch {
		if rows > 0 && (size+len(row) > partBytes || rows == iam.MaxImportRows) {
			begin()
		}
		size, rows = size+len(row), rows+1
		return parts[len(parts)-1]
	}

	// Keep the order in which a single batch would import the rows.
	for i := range c.Deleted {
		p := next(store.Encode(&c.Deleted[i]))
		p.Deleted = append(p.Deleted, c.Deleted[i])
	}

	for i := range c.Paused {
		p := next(store.Encode(&c.Paused[i]))
		p.Paused = append(p.Paused, c.Paused[i])
	}

	for i := range c.Exported {
		p := next(store.Encode(&c.Exported[i]))
		p.Exported = append(p.Exported, c.Exported[i])
	}

	for i := range c.Scopes {
		p := next(store.Encode(&c.Scopes[i]))
		p.Scopes = append(p.Scopes, c.Scopes[i])
	}

	for i := range c.Roles {
		p := next(store.Encode(&c.Roles[i]))
		p.Roles = append(p.Roles, c.Roles[i])
	}

	for i := range c.FormerPosix {
		p := next(store.Encode(&c.FormerPosix[i]))
		p.FormerPosix = append(p.FormerPosix, c.FormerPosix[i])
	}

	for i := range c.Groups {
		p := next(store.Encode(&c.Groups[i]))
		p.Groups = append(p.Groups, c.Groups[i])
	}

	for i := range c.Users {
		p := next(store.Encode(&c.Users[i]))
		p.Users = append(p.Users, c.Users[i])
	}

	for i := range c.Clients {
		p := next(store.Encode(&c.Clients[i]))
		p.Clients = append(p.Clients, c.Clients[i])
	}

	for i := range c.Blocked {
		p := next(store.Encode(&c.Blocked[i]))
		p.Blocked = append(p.Blocked, c.Blocked[i])
	}

	for i := range c.APIKeys {
		p := next(store.Encode(&c.APIKeys[i]))
		p.APIKeys = append(p.APIKeys, c.APIKeys[i])
	}

	for i := range c.Sessions {
		p := next(store.Encode(&c.Sessions[i]))
		p.Sessions = append(p.Sessions, c.Sessions[i])
	}

	parts[0].Unchanged = c.Unchanged
	parts[0].StrictFactors = c.StrictFactors
	parts[0].Sync = c.Sync
	parts[0].ConfirmedCopy = c.ConfirmedCopy
	parts[0].Restrictions = c.Restrictions
	last := parts[len(parts)-1]
	last.Cursor, last.Refused = c.Cursor, min(c.Refused, iam.MaxImportRows-rows)
	return parts
}
