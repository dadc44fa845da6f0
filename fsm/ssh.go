package fsm

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutSSHAuthority creates or replaces the cluster's SSH authority. Invariant: of two nodes that do so at the same time, only one
// succeeds, and the authority that is replaced goes on the revocation list. It has no value.
type PutSSHAuthority struct {
	Authority iam.SSHAuthority `cbor:"1,keyasint"`
	// Was is the authority that the proposer knows. It is zero if there is none.
	Was iam.ID `cbor:"2,keyasint,omitzero"`
}

// Revokes implements sometimesRevoking.
func (c *PutSSHAuthority) Revokes() bool { return !c.Was.IsZero() }

func (c *PutSSHAuthority) event() Event {
	fingerprint := iam.SSHKey{PublicKey: c.Authority.PublicKey}.Fingerprint()
	if c.Was.IsZero() {
		return Event{"ssh_authority.created", fingerprint}
	}
	return Event{"ssh_authority.replaced", fingerprint}
}

// Validate implements Command.
func (c *PutSSHAuthority) Validate() error {
	a := c.Authority
	for _, part := range [][]byte{a.PublicKey, a.SealedKey} {
		if a.ID.IsZero() || len(part) == 0 || len(part) > iam.MaxSSHKeySize || len(a.Replaced) > 0 {
			return iam.Errorf(iam.InternalError, "An SSH certificate authority needs an id, a public key and an encrypted private key.")
		}
	}
	return nil
}

func (c *PutSSHAuthority) apply(tx *store.Tx, m Meta) (any, error) {
	a := c.Authority
	old, exists := tx.SSHAuthority()
	if old.ID != c.Was {
		return nil, iam.Errorf(iam.Conflict, "Somebody else changed the SSH certificate authority at the same time. Try again.")
	}
	if exists {
		a.Replaced = append([][]byte{old.PublicKey}, old.Replaced[:min(len(old.Replaced), iam.MaxReplacedSSHAuthorities-1)]...)
	}

	a.CreatedAt = m.At
	tx.PutSSHAuthority(a)
	return nil, nil
}

// IssueSSHCertificate records a certificate for the person who has approved a device request for Linux hosts. The
// proposer signs it afterwards. Invariant: a request gives one certificate, and only while the hosts admit the person
// with that sign-in; the certificate ends by the person's deadline. Its serial number is the log index, which is never
// used twice, even after a restore. Its value is the iam.APIKey.
type IssueSSHCertificate struct {
	ID          iam.ID `cbor:"1,keyasint"`
	Request     iam.ID `cbor:"2,keyasint"`
	User        iam.ID `cbor:"3,keyasint"`
	Authority   iam.ID `cbor:"4,keyasint"` // the authority that the proposer will sign with
	Fingerprint string `cbor:"5,keyasint"` // of the public key that the proposer will sign
}

// event is zero because apply writes an entry that names the client and the serial number.
func (*IssueSSHCertificate) event() Event { return Event{} }

// Validate implements Command.
func (c *IssueSSHCertificate) Validate() error {
	if c.ID.IsZero() || c.User.IsZero() || c.Authority.IsZero() || c.Fingerprint == "" || len(c.Fingerprint) > iam.MaxSSHKeyName {
		return iam.Errorf(iam.InternalError, "An SSH certificate needs an id, a user, an authority and the fingerprint of a key.")
	}
	return nil
}

func (c *IssueSSHCertificate) apply(tx *store.Tx, m Meta) (any, error) {
	request, exists := tx.DeviceRequest(c.Request)
	if _, taken := tx.APIKey(c.ID); taken || !exists || request.ExpiresAt <= m.At || request.User != c.User {
		return nil, iam.Errorf(iam.ExpiredToken, "The device code has expired, or was used before: run keystone ssh login again.")
	}

	if authority, _ := tx.SSHAuthority(); authority.ID != c.Authority {
		return nil, iam.Unavailable(0, "The SSH certificate authority was just replaced. Try again.")
	}

	k, refusal := c.admitted(tx, m, request)
	if refusal != nil {
		return nil, refusal
	}

	moment := momentOf(tx, m)
	removeAPIKeys(tx, k.Owner, func(old iam.APIKey) bool { return old.SSH != nil && access.APIKeyEnded(moment, old) })

	if live := access.SSHCertificatesOf(moment, k.Owner); len(live) >= iam.MaxSSHCertificates {
		tx.DeleteAPIKey(live[0].ID)
	}

	tx.DeleteDeviceRequest(request.ID)
	tx.PutAPIKey(k)
	noteOwnerActive(tx, m, k)
	tx.AppendAudit(iam.AuditEntry{
		At:        m.At,
		Type:      "ssh_certificate.issued",
		Actor:     k.Owner.String(),
		Target:    k.Owner.String(),
		Result:    iam.AuditSuccess,
		Reason:    k.ID.String() + " serial=" + strconv.FormatUint(k.Index, 10) + " " + c.Fingerprint,
		IP:        m.IP,
		UserAgent: m.UserAgent,
		RequestID: m.Trace,
		Notes:     iam.AuditNotes{Client: k.ClientID, User: k.Owner},
	})
	return k, nil
}

// admitted returns the row of the certificate for an approved request, or why there is none.
func (c *IssueSSHCertificate) admitted(tx *store.Tx, m Meta, request iam.DeviceRequest) (k iam.APIKey, refusal error) {
	moment, client := momentOf(tx, m), access.ClientNamed(&tx.Reader, request.ClientID)
	if client == nil || !client.Linux {
		return k, iam.Errorf(iam.InvalidGrant, "This device code was not issued for signing in to Linux hosts.")
	}
	if decision := access.AdmitSSHLogin(moment, request); decision != access.Admitted {
		return k, decision.SSHLoginRefusal(client)
	}

	u, _ := tx.User(c.User)
	b, _ := tx.Browser(request.Browser)
	identity, _ := tx.Posix(c.User)
	if identity.Name == "" {
		return k, iam.Errorf(iam.AccessDenied, "This account has no login name for Linux hosts (POSIX name) yet. Keystone assigns these names automatically, which can take a moment. "+
			"Try again in a minute, or ask an administrator.")
	}

	digest := sha256.Sum256(c.ID[:])
	k = access.WithRemainingFactors(moment, iam.APIKey{
		ID:        c.ID,
		Owner:     c.User,
		ClientID:  client.ClientID,
		Name:      c.Fingerprint,
		Digest:    digest[:],
		CreatedAt: m.At,
		ExpiresAt: access.SSHCertificateEnd(moment, u, client),
		Index:     m.Index,
		ACR:       b.ACR,
		AMR:       b.AMR,
		OpenedBy:  b.OpenedBy,
		SSH:       &iam.SSHCertificate{Authority: c.Authority, PosixName: identity.Name, KnownDevice: b.KnownDevice},
	})
	if b.Shared {
		k.SSH.SharedBrowser = b.ID
		k.ExpiresAt = min(k.ExpiresAt, b.ExpiresAt)
	}
	if end := access.APIKeyGraceEnd(moment, k); end != 0 {
		k.ExpiresAt = min(k.ExpiresAt, end)
	}
	if !access.SSHCertificateWorks(moment, k) { // the factor of the sign-in may be gone
		return k, access.AccessLapsed.SSHLoginRefusal(client)
	}
	return k, nil
}

// endRenamedCertificates removes the certificates that name somebody's former POSIX name, so that getting the name back revives none.
func endRenamedCertificates(tx *store.Tx, changes []store.Change) {
	for _, c := range changes {
		if identity, ok := c.Row.(iam.PosixIdentity); ok && !identity.IsGroup {
			current, _ := tx.Posix(identity.Owner)
			removeAPIKeys(tx, identity.Owner, func(k iam.APIKey) bool { return k.SSH != nil && k.SSH.PosixName != current.Name })
		}
	}
}

// AddSSHKey gives a person an SSH key. Invariant: only a session of their own that has proven every factor can add one, and a person
// has each key once and at most iam.MaxSSHKeys. Its value is the iam.SSHKey.
type AddSSHKey struct {
	Key    iam.SSHKey `cbor:"1,keyasint"`
	Caller iam.ID     `cbor:"2,keyasint"` // the session or browser session in which the person adds it
}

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
		putChangedUser(tx, m, u)
	}
	granted(tx, m, event, user.String(), fingerprints)
}

// RemoveSSHKey removes an SSH key of that user. A key that a site removes does not come back with the next feed. It has no value.
type RemoveSSHKey struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint"`
}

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
	if iam.CommandVersion(was.Commands).Predates(iam.SitesKeepCredentials) { // the site did not store Ends then
		return was.Factors != is.Factors || was.Sessions != is.Sessions
	}
	return is.Ends.SSHKeys > was.Ends.SSHKeys || is.Ends.LockDown > was.Ends.LockDown || factorsWereReset(was, is)
}
