package fsm

import (
	"crypto/sha256"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// IssueSSHCertificate records a certificate for the person who has approved a device request of Linux hosts. The proposer signs it
// afterwards. Invariant: a request gives one certificate, only while the hosts admit the person as they signed in, and the certificate
// ends by the person's deadline. Its serial number is the log index, which even a restore never uses twice. Its value is the iam.APIKey.
type IssueSSHCertificate struct {
	ID          iam.ID `cbor:"1,keyasint"`
	Request     iam.ID `cbor:"2,keyasint"`
	User        iam.ID `cbor:"3,keyasint"`
	Authority   iam.ID `cbor:"4,keyasint"` // that the proposer will sign with
	Fingerprint string `cbor:"5,keyasint"` // of the public key that it will sign
}

// Kind implements Command.
func (*IssueSSHCertificate) Kind() Kind { return kindIssueSSHCertificate }

// Revokes implements Command.
func (*IssueSSHCertificate) Revokes() bool { return false }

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
		At: m.At, Type: "ssh_certificate.issued", Actor: k.Owner.String(), Target: k.Owner.String(), Result: iam.AuditSuccess,
		Reason: k.ID.String() + " serial=" + strconv.FormatUint(k.Index, 10) + " " + c.Fingerprint,
		IP:     m.IP, UserAgent: m.UserAgent, RequestID: m.Trace, Notes: iam.AuditNotes{Client: k.ClientID, User: k.Owner},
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
		ID: c.ID, Owner: c.User, ClientID: client.ClientID, Name: c.Fingerprint, Digest: digest[:],
		CreatedAt: m.At, ExpiresAt: access.SSHCertificateEnd(moment, u, client), Index: m.Index,
		ACR: b.ACR, AMR: b.AMR, OpenedBy: b.OpenedBy,
		SSH: &iam.SSHCertificate{Authority: c.Authority, PosixName: identity.Name, KnownDevice: b.KnownDevice},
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
