package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// BeginKeyReplacement records which secrets count as stolen. It takes the place of an unfinished run. Invariant: the secrets that
// the unfinished run waited for still count as stolen. It has no value.
type BeginKeyReplacement struct {
	StolenSecrets []string `cbor:"1,keyasint,omitempty"` // fingerprints
}

func (*BeginKeyReplacement) event() Event { return Event{"cluster.key_replacement_started", ""} }

// Validate implements Command.
func (*BeginKeyReplacement) Validate() error { return nil }

func (c *BeginKeyReplacement) apply(tx *store.Tx, m Meta) (any, error) {
	k, _ := tx.KeyReplacement()
	k.Run, k.StolenSecrets = m.Index, append(k.StolenSecrets, c.StolenSecrets...)
	for _, key := range tx.Keys() {
		if key.Algorithm == "HS256" {
			k.StolenSharedKeys = append(k.StolenSharedKeys, key.ID)
		}
	}

	slices.Sort(k.StolenSecrets)
	slices.Sort(k.StolenSharedKeys)
	k.StolenSecrets, k.StolenSharedKeys = slices.Compact(k.StolenSecrets), slices.Compact(k.StolenSharedKeys)
	tx.PutKeyReplacement(k)
	return nil, nil
}

// InstallKeys replaces all data keys and signing keys, deletes the ACME account and its certificates, and begins a new
// epoch. Invariant: it happens once per run, and leaves no data key out. Its value is the iam.Epoch.
type InstallKeys struct {
	Run        uint64        `cbor:"1,keyasint"`
	DataKeys   []iam.DataKey `cbor:"2,keyasint,omitempty"` // the next generation of each, in the order of their names
	SigningKey iam.Key       `cbor:"3,keyasint"`
}

func (c *InstallKeys) revocation() *RevokeAll {
	return &RevokeAll{Reason: "all keys were replaced", Key: c.SigningKey}
}

func (c *InstallKeys) event() Event { return c.revocation().event() }

// Validate implements Command.
func (c *InstallKeys) Validate() error {
	for _, k := range c.DataKeys {
		if err := (&PutDataKey{Key: k}).Validate(); err != nil {
			return err
		}
	}
	return (&AddKey{Key: c.SigningKey}).Validate()
}

func (c *InstallKeys) apply(tx *store.Tx, m Meta) (any, error) {
	k, _ := tx.KeyReplacement()
	isNext := func(next, old iam.DataKey) bool {
		return next.Name == old.Name && int(next.Generation) == int(old.Generation)+1
	}
	if k.Run != c.Run || !k.Waits() || !slices.EqualFunc(c.DataKeys, tx.DataKeys(), isNext) {
		return nil, errReplacementChanged()
	}

	k.Installed, k.Incomplete = m.Index, true
	k.Replaced = slices.Concat(k.Replaced, k.StolenSecrets, k.StolenSharedKeys)
	tx.PutKeyReplacement(k)

	for _, key := range c.DataKeys {
		tx.PutDataKey(key)
	}

	for _, item := range tx.ACMEItems("", maxACMEItems) {
		tx.DeleteACMEItem(item.Key)
	}

	tx.DeleteKey(c.SigningKey.ID) // the operator may have brought in the new HS256 key already
	return c.revocation().apply(tx, m)
}

func errReplacementChanged() error {
	return iam.Errorf(iam.Conflict, "The replacement of the keys has changed in the meantime. Try again.")
}

// MaxResealed bounds the values of one ResealSecrets.
const MaxResealed = 500

// ResealSecrets stores secrets again under new data keys. Invariant: a secret that was changed or deleted since the proposer read it
// stays so. The rows keep their versions, because their meaning is the same. It has no value.
type ResealSecrets struct {
	Table  string           `cbor:"1,keyasint"` // one of store.SealedTables
	Values []ResealedSecret `cbor:"2,keyasint"`
}

// ResealedSecret is the new form of a store.SealedValue.
type ResealedSecret struct {
	Row    []byte            `cbor:"1,keyasint"`
	Was    [sha256.Size]byte `cbor:"2,keyasint"` // the digest of the old form
	Sealed []byte            `cbor:"3,keyasint"`
}

func (*ResealSecrets) event() Event { return Event{} }

// Validate implements Command.
func (c *ResealSecrets) Validate() error {
	isIncomplete := func(v ResealedSecret) bool { return len(v.Row) == 0 || len(v.Sealed) == 0 }
	if !slices.Contains(store.SealedTables(true), c.Table) || len(c.Values) > MaxResealed || slices.ContainsFunc(c.Values, isIncomplete) {
		return iam.Errorf(iam.InternalError, "Encrypting secrets again needs a table with secrets, and at most %d complete values.", MaxResealed)
	}
	return nil
}

func (c *ResealSecrets) apply(tx *store.Tx, _ Meta) (any, error) {
	for _, v := range c.Values {
		tx.Reseal(c.Table, v.Row, v.Was, v.Sealed)
	}
	return nil, nil
}

// EventKeysReplaced is the audit entry of a finished replacement.
const EventKeysReplaced = "cluster.keys_replaced"

// EndKeyReplacement finishes or cancels a run. Invariant: once keys were installed, a run can only finish. It has no value.
type EndKeyReplacement struct {
	Run    uint64 `cbor:"1,keyasint"`
	Cancel bool   `cbor:"2,keyasint,omitempty"`
}

func (c *EndKeyReplacement) event() Event {
	if c.Cancel {
		return Event{"cluster.key_replacement_canceled", ""}
	}
	return Event{EventKeysReplaced, ""}
}

// Validate implements Command.
func (*EndKeyReplacement) Validate() error { return nil }

func (c *EndKeyReplacement) apply(tx *store.Tx, m Meta) (any, error) {
	k, _ := tx.KeyReplacement()
	switch {
	case k.Run == 0:
		return nil, iam.Errorf(iam.Conflict, "No replacement of the keys is under way.")
	case k.Run != c.Run, !c.Cancel && k.Waits():
		return nil, errReplacementChanged()
	case c.Cancel && k.Incomplete:
		return nil, iam.Errorf(iam.Conflict, "The replacement can't be canceled, because some keys have already been replaced.")
	case !c.Cancel:
		k.FinishedAt = m.At
	}

	tx.PutKeyReplacement(iam.KeyReplacement{Installed: k.Installed, FinishedAt: k.FinishedAt, Replaced: k.Replaced})
	return nil, nil
}

// refuseStolenKey keeps a node with an outdated JWT_SECRET_KEY from bringing that key back.
func refuseStolenKey(r *store.Reader, key iam.Key) error {
	if k, _ := r.KeyReplacement(); slices.Contains(k.Replaced, key.ID) {
		return iam.Errorf(iam.Conflict, "JWT_SECRET_KEY on this node still has a key that was stolen. Set it to a new key on every node, restart the nodes, and try again.")
	}
	return nil
}

// refuseOutdatedSeals refuses a command whose proposer encrypted a secret just before the data keys were replaced. The thief's keys
// would open that secret.
func refuseOutdatedSeals(cmd Command, before *store.Reader, changes []store.Change) error {
	switch cmd.(type) {
	case *BeginFeed, *AdvanceFeed: // they bring no secrets, but move stored ones to and from dormant accounts
		return nil
	}
	if k, _ := before.KeyReplacement(); k.Installed == 0 || !slices.ContainsFunc(changes, before.BringsOutdatedSeal) {
		return nil
	}
	return iam.Errorf(iam.Conflict, "Nothing was saved, because Keystone replaced its encryption keys during this request. Try again.")
}

// WithdrawKey deletes a signing key at once, regardless of the tokens that it signed. Invariant: an active signing key remains. If the key
// is active, its published successor takes over, or Next if there is none. If it is pending, the previous key stays active.
type WithdrawKey struct {
	ID   string  `cbor:"1,keyasint"`
	Next iam.Key `cbor:"2,keyasint"` // the new signing key, if no other key can take over
}

func (c *WithdrawKey) event() Event { return Event{"key.withdrawn", c.ID} }

// Validate implements Command.
func (c *WithdrawKey) Validate() error {
	if c.ID == "" || len(c.ID) > 128 {
		return iam.Errorf(iam.InternalError, "The id of the key to withdraw is missing or longer than 128 bytes.")
	}
	return (&AddKey{Key: c.Next}).Validate()
}

func (c *WithdrawKey) apply(tx *store.Tx, m Meta) (any, error) {
	k, ok := tx.Key(c.ID)
	if !ok {
		return nil, iam.NoSuch("key")
	}

	if _, exists := tx.Key(c.Next.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "The key was not withdrawn, because Keystone failed to create a replacement key with a unique id. Try again.")
	}
	if !follows(c.Next, k) {
		return nil, iam.Errorf(iam.Conflict, "The key was not withdrawn, because Keystone failed to create a suitable replacement key. Try again.")
	}

	others := slices.DeleteFunc(tx.Keys(), func(other iam.Key) bool { return other.ID == k.ID || !follows(k, other) })
	slices.SortFunc(others, func(a, b iam.Key) int { return int(min(max(a.SignFrom-b.SignFrom, -1), 1)) })
	later := slices.IndexFunc(others, func(other iam.Key) bool { return other.SignFrom > k.SignFrom })
	tx.DeleteKey(k.ID)

	switch {
	case later >= 0: // if the withdrawn key has started signing, its successor starts now at the latest
		if next := others[later]; next.SignFrom > m.At && k.SignFrom <= m.At {
			next.SignFrom = m.At
			tx.PutKey(next)
		}
	case k.SignFrom > m.At && len(others) > 0:
		before := others[len(others)-1]
		before.VerifyUntil = 0
		tx.PutKey(before)
	default:
		next := c.Next
		next.CreatedAt, next.VerifyUntil, next.SignFrom = m.At, 0, m.At
		tx.PutKey(next)
	}
	return nil, nil
}
