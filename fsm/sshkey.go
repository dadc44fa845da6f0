package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AddSSHKey gives a person an SSH key. Invariant: only a session of their own that has proven every factor can add one, and a person
// has each key once and at most iam.MaxSSHKeys. Its value is the iam.SSHKey.
type AddSSHKey struct {
	Key    iam.SSHKey `cbor:"1,keyasint"`
	Caller iam.ID     `cbor:"2,keyasint"` // the session or browser session in which the person adds it
}

// Kind implements Command.
func (*AddSSHKey) Kind() Kind { return kindAddSSHKey }

// Revokes implements Command.
func (*AddSSHKey) Revokes() bool { return false }

// event is zero because apply writes an entry with the key's fingerprint.
func (*AddSSHKey) event() Event { return Event{} }

// Validate implements Command.
func (c *AddSSHKey) Validate() error {
	if !c.Key.Storable() || c.Key.Fed || c.Caller.IsZero() {
		return iam.Errorf(iam.InternalError, "The command to add an SSH key needs an id, a public key and the caller's session.")
	}
	return iam.CheckSSHKeyName(c.Key.Name)
}

func (c *AddSSHKey) apply(tx *store.Tx, m Meta) (any, error) {
	k := c.Key
	u, err := usableUser(tx, m, k.User)
	if err != nil {
		return nil, err
	}
	if err := checkCaller(tx, u.ID, c.Caller); err != nil {
		return nil, err
	}
	k.CreatedAt, k.SecondFactor = m.At, access.UsedSecondFactor(momentOf(tx, m), u.ID, loginOfCaller(tx, c.Caller))
	if !k.SecondFactor && access.NeedsSecondFactor(&tx.Reader, u) {
		return nil, access.WeakLogin()
	}
	own := 0
	for _, other := range tx.SSHKeysOf(u.ID) {
		if other.ID == k.ID || bytes.Equal(other.PublicKey, k.PublicKey) {
			return nil, iam.Invalid("public_key", "has already been added to this account")
		}
		if !other.Fed {
			own++
		}
	}
	if own >= iam.MaxSSHKeys {
		return nil, iam.Errorf(iam.Conflict, "A person can have at most %d SSH keys: remove one first.", iam.MaxSSHKeys)
	}
	tx.PutSSHKey(k)
	noteSSHKeyChange(tx, m, "ssh_key.added", k.User, k.Fingerprint())
	return k, nil
}

// loginOfCaller returns how a session or browser session was opened.
func loginOfCaller(tx *store.Tx, caller iam.ID) access.Login {
	if s, ok := tx.Session(caller); ok {
		return access.LoginOfSession(s)
	}
	b, _ := tx.Browser(caller)
	return access.LoginOfBrowser(b)
}

// noteSSHKeyChange writes the audit entry, and marks the user as updated, because LDAP and exports treat the keys as part of the user.
func noteSSHKeyChange(tx *store.Tx, m Meta, event string, user iam.ID, fingerprints ...string) {
	if len(fingerprints) == 0 {
		return
	}
	if u, exists := tx.User(user); exists && u.Version != m.Index {
		u.UpdatedAt, u.Version = m.At, m.Index
		tx.PutUser(u)
	}
	granted(tx, m, event, user.String(), fingerprints)
}

// RemoveSSHKey removes an SSH key of that user. A key that a site removes does not come back with the next feed. It has no value.
type RemoveSSHKey struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint"`
}

// Kind implements Command.
func (*RemoveSSHKey) Kind() Kind { return kindRemoveSSHKey }

// Revokes implements Command.
func (*RemoveSSHKey) Revokes() bool { return true }

// event is zero because apply writes an entry with the key's fingerprint.
func (*RemoveSSHKey) event() Event { return Event{} }

// Validate implements Command.
func (*RemoveSSHKey) Validate() error { return nil }

func (c *RemoveSSHKey) apply(tx *store.Tx, m Meta) (any, error) {
	k, exists := tx.SSHKey(c.User, c.ID)
	if !exists {
		return nil, iam.NoSuch("SSH key")
	}
	tx.DeleteSSHKey(k.User, k.ID)
	noteSSHKeyChange(tx, m, "ssh_key.removed", k.User, k.Fingerprint())
	return nil, nil
}

func removeMatchingSSHKeys(tx *store.Tx, m Meta, user iam.ID, matches func(iam.SSHKey) bool) (removed bool) {
	var fingerprints []string
	for _, k := range tx.SSHKeysOf(user) {
		if matches(k) {
			tx.DeleteSSHKey(user, k.ID)
			fingerprints = append(fingerprints, k.Fingerprint())
		}
	}
	noteSSHKeyChange(tx, m, "ssh_key.removed", user, fingerprints...)
	return len(fingerprints) > 0
}

// putSSHKeys makes a fed user's keys follow the feed. was and is describe the user's row in the feed before and in this one.
func (f feeding) putSSHKeys(keys []iam.SSHKey, was, is iam.FedRow) {
	added := slices.DeleteFunc(slices.Clone(keys), func(k iam.SSHKey) bool { return slices.Contains(was.SSHKeys, k.ID) })
	removeMatchingSSHKeys(f.tx, f.m, is.ID, func(k iam.SSHKey) bool {
		if k.Fed {
			return !slices.Contains(is.SSHKeys, k.ID)
		}
		comesByFeed := slices.ContainsFunc(added, func(fed iam.SSHKey) bool { return bytes.Equal(fed.PublicKey, k.PublicKey) })
		return comesByFeed || (!was.ID.IsZero() && siteSSHKeysEnded(was, is))
	})
	for _, k := range added {
		k.User, k.Fed = is.ID, true
		f.tx.PutSSHKey(k)
	}
}

// siteSSHKeysEnded tells whether the center has, between two feeds, ended the keys that a person has added at the site.
func siteSSHKeysEnded(was, is iam.FedRow) bool {
	if was.Commands < iam.SiteCredentialsSince { // the site did not store Ends then
		return was.Factors != is.Factors || was.Sessions != is.Sessions
	}
	return is.Ends.SSHKeys > was.Ends.SSHKeys || is.Ends.LockDown > was.Ends.LockDown || factorsWereReset(was, is)
}
