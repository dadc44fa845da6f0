package fsm

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CreateAPIKey gives a person or a service an API key. Invariant: unless the key replaces another, it has no scope that
// its owner lacks, and the owner has at most iam.MaxAPIKeys. Its value is the iam.APIKey.
type CreateAPIKey struct {
	Key  iam.APIKey `cbor:"1,keyasint"`
	Days int64      `cbor:"2,keyasint"`
	// Caller is the session or browser session in which a user creates their own key. The key ends with that session's credentials.
	Caller iam.ID `cbor:"3,keyasint,omitzero"`
	// Replaces is the key that is rotated. It keeps working for at most GraceSeconds.
	Replaces     iam.ID `cbor:"4,keyasint,omitzero" since:"13"`
	GraceSeconds int64  `cbor:"5,keyasint,omitempty" since:"13"`
}

// Revokes is true for a rotation, because no node may accept the old key beyond its new end.
func (c *CreateAPIKey) Revokes() bool { return c.rotates() }

// event is zero because apply writes an entry that names the key and its scopes.
func (*CreateAPIKey) event() Event { return Event{} }

// Validate implements Command.
func (c *CreateAPIKey) Validate() error {
	if c.Key.ID.IsZero() || len(c.Key.Digest) != sha256.Size || c.Key.SSH != nil {
		return iam.Errorf(iam.InternalError, "An API key needs an id and the hash of its secret.")
	}
	if _, err := c.Key.Lifetime(c.Days); err != nil {
		return err
	}
	if c.GraceSeconds < 0 || c.GraceSeconds > iam.MaxGrace {
		return iam.Invalid("grace_seconds", "must be from 0 to %d", iam.MaxGrace)
	}
	return c.Key.Check()
}

func (c *CreateAPIKey) apply(tx *store.Tx, m Meta) (any, error) {
	k, err := c.completedKey(tx, m)
	if err != nil {
		return nil, err
	}

	moment := momentOf(tx, m)
	if err := cmp.Or(checkKeyMaker(tx, m, k), c.checkRotation(moment, k), access.AdmitAPIKey(moment, k)); err != nil {
		return nil, err
	}

	if c.callerHasEnded(&tx.Reader) {
		return nil, iam.Errorf(iam.InsufficientLogin, "This session ended when a second factor became required. Sign in again.")
	}

	// A rotation keeps the scopes that the owner has lost. They grant nothing, because each use checks them.
	if !c.rotates() && len(access.Filter(k.Scope, access.HoldsForAPIKey(&tx.Reader, k))) < len(k.Scope) {
		if k.Service {
			return nil, iam.Invalid("scopes", "must list only scopes that the client has. Add the missing scope to the client first")
		}
		return nil, iam.Invalid("scopes", "must list only scopes that the user has. Add the missing scope to one of the user's roles first")
	}

	_, sameID := tx.APIKey(k.ID)
	_, sameSecret := tx.APIKeyByDigest(k.Digest)
	switch live := access.UnpausedAPIKeysOf(moment, k.Owner); {
	case sameID || sameSecret:
		return nil, iam.Errorf(iam.Conflict, "Keystone generated an API key whose id or secret is already in use. Try again to get a different key.")
	case k.Device && len(access.DevicePasswordsOf(moment, k.Owner)) >= iam.MaxDevicePasswords:
		return nil, iam.Errorf(iam.Conflict, "A person can have at most %d device passwords: revoke one first.", iam.MaxDevicePasswords)
	case !k.Device && !c.rotates() && len(live) >= iam.MaxAPIKeys:
		return nil, iam.Errorf(iam.Conflict, "A person or service can have at most %d API keys: revoke one first.", iam.MaxAPIKeys)
	}

	if !hasRoomForDormantKeys(tx, m, k.Owner) {
		removeEndedAPIKeys(tx, m, k.Owner)
	}

	tx.PutAPIKey(k)
	granted(tx, m, string(k.Type())+".created", ownerInAudit(k), append([]string{k.ID.String()}, difference(nil, k.Scope, func(s string) string { return s })...))
	if c.rotates() {
		c.retireReplacedKey(tx, m)
	}
	return k, nil
}

// checkKeyMaker comes before all other checks of the key's API, whose refusals would reveal that the API exists.
func checkKeyMaker(tx *store.Tx, m Meta, k iam.APIKey) error {
	if k.Type() != iam.TypeAPIKey || !m.Version.Has(iam.APIsChooseKeyMakers) {
		return nil
	}

	switch client := access.ClientNamed(&tx.Reader, k.ClientID); {
	case m.Actor == k.Owner.String():
		return access.CheckSelfServiceKey(client, iam.KeysByPeople)
	case !m.Agent.IsZero():
		return access.CheckSelfServiceKey(client, iam.KeysByOrganizations)
	}
	return nil
}

// callerHasEnded reports whether a second-factor rule has ended the caller's session. Such a session's last access
// token works until it expires, and must not be used to create a key. Before command version 5, these rules leave no
// marks.
func (c *CreateAPIKey) callerHasEnded(r *store.Reader) bool {
	if s, ok := r.Session(c.Caller); ok {
		return access.EndedByFactorRule(r, access.InSession(r, s))
	}
	b, ok := r.Browser(c.Caller)
	return ok && access.EndedByFactorRule(r, access.InBrowser(r, b))
}

// completedKey returns the key, completed with its timestamps and with details of its owner and of the caller's login.
func (c *CreateAPIKey) completedKey(tx *store.Tx, m Meta) (iam.APIKey, error) {
	k := c.Key
	lifetime, _ := c.Key.Lifetime(c.Days)
	k.CreatedAt, k.ExpiresAt = m.At, m.At.Add(lifetime)
	k.LastUsed = 0
	k.Index = m.Index
	k.Scope = slices.Compact(slices.Sorted(slices.Values(k.Scope)))
	var login access.Login
	if k.Service {
		client, ok := tx.Client(k.Owner)
		if !ok {
			return k, noClient()
		}
		k.ClientID = client.ClientID
	} else if _, ok := tx.User(k.Owner); !ok {
		return k, noUser()
	} else if err := checkCaller(tx, k.Owner, c.Caller); err != nil {
		return k, err
	} else {
		login = loginOfCaller(tx, c.Caller)
	}

	k.ACR, k.AMR, k.OpenedBy = login.ACR, login.AMR, login.OpenedBy
	k = access.WithRemainingFactors(momentOf(tx, m), k)
	return k, nil
}

func ownerInAudit(k iam.APIKey) string {
	if k.Service {
		return k.ClientID
	}
	return k.Owner.String()
}

// RevokeAPIKey removes an API key, if it belongs to Owner.
type RevokeAPIKey struct {
	Owner iam.ID `cbor:"1,keyasint"`
	ID    iam.ID `cbor:"2,keyasint"`
}

func (*RevokeAPIKey) event() Event { return Event{} }

// Validate implements Command.
func (*RevokeAPIKey) Validate() error { return nil }

func (c *RevokeAPIKey) apply(tx *store.Tx, m Meta) (any, error) {
	k, ok := tx.APIKey(c.ID)
	if !ok || k.Owner != c.Owner {
		return nil, iam.NoSuch("API key")
	}
	tx.DeleteAPIKey(k.ID)
	granted(tx, m, string(k.Type())+".revoked", ownerInAudit(k), []string{k.ID.String()})
	return nil, nil
}

// removeAPIKeys removes those keys of a user or a client that match.
func removeAPIKeys(tx *store.Tx, owner iam.ID, matches func(iam.APIKey) bool) {
	for _, k := range tx.APIKeysOf(owner) {
		if matches(k) {
			tx.DeleteAPIKey(k.ID)
		}
	}
}

// RecordKeyUse records when one node last saw each API key in use. That also counts as activity of the key's owner.
// Deleted keys are skipped.
type RecordKeyUse struct {
	Uses []Use `cbor:"1,keyasint"`
}

func (*RecordKeyUse) event() Event { return Event{} }

// Validate implements Command.
func (c *RecordKeyUse) Validate() error { return (&RecordUse{Uses: c.Uses}).Validate() }

func (c *RecordKeyUse) apply(tx *store.Tx, m Meta) (any, error) {
	for _, u := range c.Uses {
		if k, ok := tx.APIKey(u.ID); ok && u.Last > k.LastUsed {
			k.LastUsed = min(u.Last, m.At)
			tx.PutAPIKey(k)
			endDoubtOfUsedKey(tx, m, k)
			noteOwnerActive(tx, m, k)
		}
	}
	return nil, nil
}

// noteOwnerActive keeps somebody who uses an API key from being disabled as inactive.
func noteOwnerActive(tx *store.Tx, m Meta, k iam.APIKey) {
	if m.Version.Predates(iam.KeysCountAsActivity) || k.Service {
		return
	}
	var more iam.Activity
	if u, ok := tx.User(k.Owner); ok && !u.Robot && seen(m, &u, &more) {
		touchUser(tx, u)
		countUserActivity(tx, m, u.LoadTest, more)
	}
}

func usedKeySince(tx *store.Tx, owner iam.ID, since iam.Time) bool {
	return slices.ContainsFunc(tx.APIKeysOf(owner), func(k iam.APIKey) bool { return k.LastUsed >= since })
}

// A group that a provider no longer shows may only be hidden or renamed. Its members lose it at once, but their API
// keys and device passwords for its applications stay stored. These grant no access meanwhile, because each use checks
// the application's access rules.

// doubtKeys is called when a user's roles or groups change. It marks the keys that an inferred loss of access has
// stopped, and unmarks the keys that work again.
func doubtKeys(tx *store.Tx, m Meta, old, u iam.User) {
	gains := lacks(old.Roles, u.Roles) || lacks(old.Groups, u.Groups)
	if m.Version.Predates(iam.KeysOutlastDoubt) || (!m.inferred && !gains) {
		return
	}

	for _, k := range tx.APIKeysOf(u.ID) {
		stops := m.inferred && access.HasApplicationOfKey(&tx.Reader, old, k) && !access.HasApplicationOfKey(&tx.Reader, u, k)
		if stops && k.SSH == nil && !access.KeyOfUserEnded(trustedMoment(tx, m), k, old) {
			k.InDoubtSince = m.At
			tx.PutAPIKey(k)
		} else {
			endDoubtOfKey(tx, m, u, k)
		}
	}
}

// endDoubtOfKey removes a key's mark if its owner has regained access to the key's application in time.
func endDoubtOfKey(tx *store.Tx, m Meta, owner iam.User, k iam.APIKey) {
	if k.InDoubtSince == 0 || !access.HasApplicationOfKey(&tx.Reader, owner, k) || access.KeyOfUserEnded(trustedMoment(tx, m), k, owner) {
		return
	}
	k.InDoubtSince = 0
	k.DoubtEnded = m.Index
	tx.PutAPIKey(k)
}

// endDoubtOfUsedKey handles access that was restored by a change of a group or a client. Such a change writes no user
// row, so doubtKeys does not see it.
func endDoubtOfUsedKey(tx *store.Tx, m Meta, k iam.APIKey) {
	if k.InDoubtSince != 0 {
		owner, _ := tx.User(k.Owner)
		endDoubtOfKey(tx, m, owner, k)
	}
}

// noteLostMemberships records for sites that a command has taken roles or groups from a user, and whether that loss was
// decided or only inferred.
func noteLostMemberships(m Meta, cmd Command, before *store.Reader, u iam.User, losses *iam.MembershipLosses) {
	old, _ := before.User(u.ID)
	loses := lacks(u.Roles, old.Roles) || lacks(u.Groups, old.Groups)
	if !loses {
		return
	}

	if infersLosses(cmd, before) {
		losses.Inferred = m.Index
	} else {
		losses.Decided = m.Index
	}
}

// MaxResumedKeys bounds the keys of one ResumeAPIKeys.
const MaxResumedKeys = 200

// ResumeAPIKeys resumes or revokes API keys that a restore or a recovery has suspended. Invariant: a key that has ended
// for any other reason stays ended. Keys that are not suspended are skipped. Its value is the ids of the keys that it
// changed.
type ResumeAPIKeys struct {
	IDs    []iam.ID `cbor:"1,keyasint"`
	Revoke bool     `cbor:"2,keyasint,omitempty"`
}

// event is zero because apply writes an entry for each key.
func (*ResumeAPIKeys) event() Event { return Event{} }

// Validate implements Command.
func (c *ResumeAPIKeys) Validate() error {
	if len(c.IDs) > MaxResumedKeys {
		return iam.Errorf(iam.InternalError, "One command can resume at most %d API keys.", MaxResumedKeys)
	}
	return nil
}

func (c *ResumeAPIKeys) apply(tx *store.Tx, m Meta) (any, error) {
	changed := []iam.ID{}
	for _, id := range c.IDs {
		k, exists := tx.APIKey(id)
		if !exists || !access.APIKeySuspended(&tx.Reader, k) || access.APIKeyEnded(momentOf(tx, m), k) {
			continue
		}

		changed = append(changed, id)
		if c.Revoke {
			tx.DeleteAPIKey(id)
			granted(tx, m, string(k.Type())+".revoked", ownerInAudit(k), []string{id.String()})
			continue
		}

		k.Index = m.Index
		tx.PutAPIKey(k)
		granted(tx, m, string(k.Type())+".resumed", ownerInAudit(k), []string{id.String()})
	}
	return changed, nil
}

// recordLapsedKeys keeps a record of each expired key that a service still needs, so that the alarm about it continues.
// No secret matches such a record. It stays until somebody revokes it or creates another key for the service.
func recordLapsedKeys(tx *store.Tx, m Meta, since int) {
	for _, c := range slices.Clone(tx.ChangesSince(since)) {
		if k, isKey := c.Row.(iam.APIKey); isKey && c.Deleted && access.ServiceKeyLapsed(momentOf(tx, m), k) {
			k.ExpiresAt = 0
			k.Digest = slices.Concat(k.ID[:], k.ID[:])
			tx.PutAPIKey(k)
		}
	}
}
