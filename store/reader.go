package store

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Reader looks at one consistent state. Its answers are copies. A row that cannot be read counts as
// missing, and makes the surrounding View or Update fail.
type Reader struct {
	stack
	err error

	applying *Meta // of the transaction, if this Reader belongs to one

	entryVersion iam.CommandVersion // see EntryVersion
	clock        *func() iam.Time
	now          iam.Time

	shared  *sharedRows // of the state; nil in a transaction
	sharing bool
}

// meta returns the Meta of the state that this Reader sees.
func (r *Reader) meta() (Meta, error) { return decodeMeta(r.bucket(metaBucket).get(metaKey)) }

// Time is the state's own clock, by which its rows are dated. It never runs backwards.
func (r *Reader) Time() iam.Time {
	meta, err := r.meta()
	r.fail(err)
	return meta.Time
}

func (r *Reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// User returns the user with that id.
func (r *Reader) User(id iam.ID) (iam.User, bool) { return users.get(r, id[:]) }

// HasUser tells whether a user exists, without decoding the row.
func (r *Reader) HasUser(id iam.ID) bool { return r.bucket(users.bucket).get(id[:]) != nil }

// UserIDByUsername is UserByUsername without decoding the row.
func (r *Reader) UserIDByUsername(name string) (id iam.ID, isTaken bool) {
	key := r.bucket("users_by_username").get([]byte(iam.Fold(name)))
	copy(id[:], key)
	return id, key != nil
}

// UserByUsername finds a user without regard to letter case.
func (r *Reader) UserByUsername(name string) (iam.User, bool) {
	return users.by(r, "users_by_username", []byte(iam.Fold(name)))
}

// UserByEmail finds a user without regard to letter case.
func (r *Reader) UserByEmail(email string) (iam.User, bool) {
	return users.by(r, "users_by_email", []byte(iam.Fold(email)))
}

// UsersByExternalID returns up to most users with that key. Several imports may have brought the same.
func (r *Reader) UsersByExternalID(key string, most int) []iam.User {
	if key == "" {
		return nil
	}
	return users.under(r, "users_by_external", digested(key)[0], most)
}

// Users returns up to most users after the given id, in the order of ids; the zero id begins.
func (r *Reader) Users(after iam.ID, most int) []iam.User { return users.page(r, start(after), most) }

// UsersWithRole returns up to most holders of the role.
func (r *Reader) UsersWithRole(role iam.ID, most int) []iam.User {
	return users.under(r, "users_by_role", role[:], most)
}

// Superusers returns up to most of the users that hold every scope.
func (r *Reader) Superusers(most int) []iam.User {
	return users.under(r, "users_by_superuser", []byte{1}, most)
}

// EmailToken returns the user's ticket for that purpose.
func (r *Reader) EmailToken(purpose iam.EmailTokenPurpose, user iam.ID) (iam.EmailToken, bool) {
	t, ok := tickets.get(r, ticketKey(purpose, user))
	return kept(t, ok && r.sieve().ticket(&t))
}

// EmailTokenByDigest returns the ticket of which that is the SHA-256.
func (r *Reader) EmailTokenByDigest(digest []byte) (iam.EmailToken, bool) {
	t, ok := tickets.by(r, "tickets_by_digest", digest)
	return kept(t, ok && r.sieve().ticket(&t))
}

// Role returns the role with that id.
func (r *Reader) Role(id iam.ID) (iam.Role, bool) { return roles.get(r, id[:]) }

// RoleByName returns the role of that name.
func (r *Reader) RoleByName(name string) (iam.Role, bool) {
	return roles.by(r, "roles_by_name", []byte(name))
}

// Roles returns up to most roles after the given id, in the order of ids.
func (r *Reader) Roles(after iam.ID, most int) []iam.Role { return roles.page(r, start(after), most) }

// RolesWithScope returns up to most roles that hold the scope.
func (r *Reader) RolesWithScope(scope iam.ID, most int) []iam.Role {
	return roles.under(r, "roles_by_scope", scope[:], most)
}

// Scope returns the scope with that id.
func (r *Reader) Scope(id iam.ID) (iam.Scope, bool) { return scopes.get(r, id[:]) }

// ScopeByName returns the scope of that name.
func (r *Reader) ScopeByName(name string) (iam.Scope, bool) {
	return scopes.by(r, "scopes_by_name", []byte(name))
}

// Scopes returns up to most scopes after the given id, in the order of ids.
func (r *Reader) Scopes(after iam.ID, most int) []iam.Scope {
	return scopes.page(r, start(after), most)
}

// Client returns the client with that id.
func (r *Reader) Client(id iam.ID) (iam.Client, bool) { return clients.get(r, id[:]) }

// ClientByClientID returns the client that presents that name.
func (r *Reader) ClientByClientID(name string) (iam.Client, bool) {
	return clients.by(r, "clients_by_client_id", []byte(name))
}

// Clients returns up to most clients after the given id, in the order of ids.
func (r *Reader) Clients(after iam.ID, most int) []iam.Client {
	return clients.page(r, start(after), most)
}

// ClientsWithScope returns up to most clients that hold the scope.
func (r *Reader) ClientsWithScope(scope iam.ID, most int) []iam.Client {
	return clients.under(r, "clients_by_scope", scope[:], most)
}

// Session returns the session with that id.
func (r *Reader) Session(id iam.ID) (iam.Session, bool) {
	s, ok := sessions.get(r, id[:])
	return kept(s, ok && r.sieve().session(&s))
}

// Sessions returns up to most sessions after the given id, in the order of ids.
func (r *Reader) Sessions(after iam.ID, most int) []iam.Session {
	return only(sessions.page(r, start(after), most), r.sieve().session)
}

// WalkSessions calls fn with the sessions whose ids lie before that one, the zero id for all, beginning with the highest and so
// with the newest, until fn returns false.
func (r *Reader) WalkSessions(before iam.ID, fn func(iam.Session) bool) {
	sieve := r.sieve()
	walkBack(r, &sessions, before, func(s iam.Session) bool { return !sieve.session(&s) || fn(s) })
}

// WalkSessionsOfClient is WalkSessions for the sessions that were opened through a client.
func (r *Reader) WalkSessionsOfClient(clientID string, before iam.ID, fn func(iam.Session) bool) {
	if before.IsZero() {
		before = iam.ID(bytes.Repeat([]byte{0xff}, len(before)))
	}

	for _, client := range digested(clientID) {
		c := r.bucket("sessions_by_client").cursor()
		first := c.Prev
		if next, _ := c.Seek(slices.Concat(client, before[:])); next == nil {
			first = c.Last
		}

		for k, id := first(); bytes.HasPrefix(k, client); k, id = c.Prev() {
			if s, open := r.Session(iam.ID(id)); open && !fn(s) {
				return
			}
		}
	}
}

// WalkBrowsers is WalkSessions for browser sessions.
func (r *Reader) WalkBrowsers(before iam.ID, fn func(iam.Browser) bool) {
	sieve := r.sieve()
	walkBack(r, &browsers, before, func(b iam.Browser) bool { return !sieve.browser(&b) || fn(b) })
}

func walkBack[V any](r *Reader, t *table[V], before iam.ID, fn func(V) bool) {
	c := r.bucket(t.bucket).cursor()
	k, data := c.Last()
	if !before.IsZero() {
		if k, data = c.Seek(before[:]); k == nil {
			k, data = c.Last()
		}
		for k != nil && bytes.Compare(k, before[:]) >= 0 {
			k, data = c.Prev()
		}
	}
	for ; k != nil; k, data = c.Prev() {
		if row, ok := t.read(r, data); !ok || !fn(row) {
			return
		}
	}
}

// SessionsOf returns up to most sessions of the user, oldest first.
func (r *Reader) SessionsOf(user iam.ID, most int) []iam.Session {
	s := r.sieve()
	if s == nil {
		return sessions.under(r, "sessions_by_user", user[:], most)
	}
	open := only(sessions.under(r, "sessions_by_user", user[:], maxOver+most), s.session)
	return open[:min(len(open), most)]
}

// HasSessions reports whether the user has least or more sessions, counting ended ones that are not removed yet.
func (r *Reader) HasSessions(user iam.ID, least int) bool {
	return r.leads("sessions_by_user", user[:], least)
}

// maxOver bounds how many sessions of one user are passed over because they have ended. Nobody has so many.
const maxOver = 1000

// SessionsOfClient returns up to most sessions that were opened through the client, also those that have ended and are
// not removed yet.
func (r *Reader) SessionsOfClient(clientID string, most int) []iam.Session {
	var rows []iam.Session
	for _, value := range digested(clientID) {
		rows = sessions.under(r, "sessions_by_client", value, most)
	}
	return rows
}

// LegacySession returns the refresh token of another system with that id.
func (r *Reader) LegacySession(id iam.ID) (iam.LegacySession, bool) {
	s, ok := legacy.get(r, id[:])
	return kept(s, ok && r.sieve().legacy(&s))
}

// LegacySessions returns up to most refresh tokens of another system after the given id, in the order of ids.
func (r *Reader) LegacySessions(after iam.ID, most int) []iam.LegacySession {
	return only(legacy.page(r, start(after), most), r.sieve().legacy)
}

// LegacySessionsOf reads up to most of the user's refresh tokens from another system, and returns those that are not revoked.
func (r *Reader) LegacySessionsOf(user iam.ID, most int) []iam.LegacySession {
	return only(legacy.under(r, "legacy_by_user", user[:], most), r.sieve().legacy)
}

// Import returns how far the import of that name has come.
func (r *Reader) Import(source string) (iam.Import, bool) { return imports.get(r, []byte(source)) }

// Imports returns at most so many imports, by name.
func (r *Reader) Imports(most int) []iam.Import { return imports.page(r, nil, most) }

// Imported returns what the row with that id at its source was like when it was imported.
func (r *Reader) Imported(kind iam.ImportKind, id iam.ID) (iam.Imported, bool) {
	return imported.get(r, importedKey(kind, id))
}

// ImportedRows returns up to most rows of a kind that imports have brought, after the given id, in the order of ids.
func (r *Reader) ImportedRows(kind iam.ImportKind, after iam.ID, most int) []iam.Imported {
	rows := imported.page(r, importedKey(kind, after), most)
	for i := range rows {
		if rows[i].Kind != kind {
			return rows[:i]
		}
	}
	return rows
}

// ACMEItem returns what is kept for certificates under the key.
func (r *Reader) ACMEItem(key string) (iam.ACMEItem, bool) { return acme.get(r, []byte(key)) }

// ACMEItems returns up to most ACME items whose keys have the prefix, in key order.
func (r *Reader) ACMEItems(prefix string, most int) (items []iam.ACMEItem) {
	c := r.bucket(acme.bucket).cursor()
	for k, _ := c.Seek([]byte(prefix)); k != nil && bytes.HasPrefix(k, []byte(prefix)) && len(items) < most; k, _ = c.Next() {
		if item, ok := acme.get(r, k); ok {
			items = append(items, item)
		}
	}
	return items
}

// Lock returns who holds the lock of that name, or held it last.
func (r *Reader) Lock(name string) (iam.Lock, bool) { return locks.get(r, []byte(name)) }

// Locks returns up to most locks.
func (r *Reader) Locks(most int) []iam.Lock { return locks.page(r, nil, most) }

// Revocation returns what was taken away under that kind and subject.
func (r *Reader) Revocation(kind iam.RevocationKind, subject string) (iam.Revocation, bool) {
	return revocations.get(r, revocationKey(kind, subject))
}

// EachRevocation calls fn with every revocation that expires at or after from, in order of expiry.
func (r *Reader) EachRevocation(from iam.Time, fn func(iam.Revocation)) {
	c := r.bucket(expiry(&revocations)).cursor()
	for k, key := c.Seek(timeKey(from)); k != nil; k, key = c.Next() {
		if row, ok := revocations.get(r, key); ok {
			fn(row)
		}
	}
}

// Key returns the signing key with that kid.
func (r *Reader) Key(kid string) (iam.Key, bool) { return keys.get(r, []byte(kid)) }

// Keys returns every signing key, in the order of kids; there are never many.
func (r *Reader) Keys() []iam.Key { return keys.page(r, nil, 1000) }

// Audit returns up to most audit entries after that sequence number, in order.
func (r *Reader) Audit(after uint64, most int) []iam.AuditEntry {
	return audit.page(r, sequenceKey(after), most)
}

// Outcome returns the result of the command with that request id, if it is still stored.
func (r *Reader) Outcome(request iam.ID) (Outcome, bool) { return outcomes.get(r, request[:]) }

// Epoch returns the present epoch, and false in the first one.
func (r *Reader) Epoch() (iam.Epoch, bool) { return epoch.get(r, []byte("epoch")) }

// EachHot calls fn with every row that a node keeps in memory: revocations, keys, clients, settings, epoch and feed term, in this order.
func (r *Reader) EachHot(fn func(row any)) {
	for _, t := range []anyTable{&revocations, &keys, &clients, &settings, &epoch, &feedTerm} {
		if err := r.each(t, fn); err != nil {
			r.fail(err)
		}
	}
}

func start(after iam.ID) []byte {
	if after.IsZero() {
		return nil
	}
	return after[:]
}
