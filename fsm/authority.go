package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutAuthority creates, renews or replaces the cluster's certificate authority. Invariant: of two nodes that do so at the same time, only
// one succeeds. It has no value.
type PutAuthority struct {
	Authority iam.Authority `cbor:"1,keyasint"`
	// Was is the authority that the proposer knows. It is zero if there is none.
	Was iam.ID `cbor:"2,keyasint,omitzero"`
}

func (c *PutAuthority) event() Event { return Event{"authority.saved", c.Authority.ID.String()} }

// Validate implements Command.
func (c *PutAuthority) Validate() error {
	a, longest := c.Authority, 4<<10
	if a.ForHTTPS {
		longest = 64 << 10 // its certificate lists names
	}

	for _, part := range [][]byte{a.Certificate, a.SealedKey, a.SealedServerKey} {
		if a.ID.IsZero() || len(part) == 0 || len(part) > longest {
			return iam.Errorf(iam.InternalError, "A certificate authority needs an id, a certificate and encrypted keys.")
		}
	}
	return nil
}

func (c *PutAuthority) apply(tx *store.Tx, m Meta) (any, error) {
	old, _ := tx.Authority()
	if c.Authority.ForHTTPS {
		old, _ = tx.HTTPSAuthority()
	}
	if old.ID != c.Was {
		return nil, iam.Errorf(iam.Conflict, "Somebody else changed the certificate authority at the same time. Try again.")
	}

	tx.PutAuthority(c.Authority)
	granted(tx, m, "authority.domain_added", "", iam.Without(c.Authority.Domains, old.Domains))
	return nil, nil
}

// PutAppCertificate records a certificate before the proposer hands it to an application. Invariant: it has no reserved name, each name
// is in at most one certificate that can be renewed, and a renewal keeps the names. It has no value.
type PutAppCertificate struct {
	Certificate iam.AppCertificate `cbor:"1,keyasint"`
	Renews      bool               `cbor:"2,keyasint,omitempty"` // whether it renews the row with the same ID
}

// event is zero because apply writes an entry with the names and the serial number.
func (*PutAppCertificate) event() Event { return Event{} }

// Validate implements Command.
func (c *PutAppCertificate) Validate() error {
	n := c.Certificate
	hasNames := len(n.Names) > 0 && len(n.Names) <= iam.MaxAppCertificateNames
	hasCertificate := len(n.Certificate) > 0 && len(n.Certificate) <= 16<<10
	if n.ID.IsZero() || n.SignedWith.IsZero() || !hasNames || !hasCertificate {
		return iam.Errorf(iam.InternalError, "An application's certificate needs an id, an authority and names.")
	}
	return nil
}

func (c *PutAppCertificate) apply(tx *store.Tx, m Meta) (any, error) {
	next := c.Certificate
	authority, _ := tx.HTTPSAuthority()
	if authority.KeyID != next.SignedWith {
		return nil, iam.Errorf(iam.Conflict, "The certificate authority was just replaced. Try again.")
	}

	if err := access.CheckAppNames(&tx.Reader, next.Names); err != nil {
		return nil, err
	}
	if c.Renews {
		return nil, renewAppCertificate(tx, m, next)
	}

	all := tx.AppCertificates()
	var outdated []iam.ID
	for _, old := range all {
		others := iam.Without(old.Names, next.Names)
		switch {
		case len(others) == 0, old.Retired && !old.IsAccepted(authority, m.At):
			outdated = append(outdated, old.ID)
		case len(others) < len(old.Names) && !old.Retired:
			return nil, iam.Errorf(iam.Conflict, "One of these names shares a certificate with %s. Include all names of that certificate, or first run: keystone authority retire %[1]s", others[0])
		}
	}

	if len(all)-len(outdated) >= iam.MaxAppCertificates {
		return nil, iam.Errorf(iam.Conflict, "The cluster already has %d certificates for applications, which is the limit. Retired certificates count until they expire.", iam.MaxAppCertificates)
	}

	for _, id := range outdated {
		tx.DeleteAppCertificate(id)
	}

	saveAppCertificate(tx, m, "app_certificate.issued", next)
	return nil, nil
}

func renewAppCertificate(tx *store.Tx, m Meta, next iam.AppCertificate) error {
	old, _ := tx.AppCertificate(next.ID)
	if old.Retired || old.IssuerLockedDown || old.SignedWith != next.SignedWith || !slices.Equal(old.Names, next.Names) {
		return iam.Errorf(iam.Conflict, "The certificate was just retired or replaced, so it can't be renewed.")
	}
	saveAppCertificate(tx, m, "app_certificate.renewed", next)
	return nil
}

// endRenewalsOfIssuer keeps whoever stole an administrator's account from renewing the certificates that they issued with it.
func endRenewalsOfIssuer(tx *store.Tx, issuer iam.ID) {
	actor := issuer.String()
	if client, isClient := tx.Client(issuer); isClient {
		actor = iam.ClientActor(client.ClientID)
	}

	for _, c := range tx.AppCertificates() {
		if c.IssuedBy == actor && !c.IssuerLockedDown {
			c.IssuerLockedDown = true
			tx.PutAppCertificate(c)
		}
	}
}

func saveAppCertificate(tx *store.Tx, m Meta, event string, c iam.AppCertificate) {
	tx.PutAppCertificate(c)
	tx.AppendAudit(iam.AuditEntry{
		At:        m.At,
		Type:      event,
		Actor:     m.Actor,
		Target:    c.Names[0],
		Result:    iam.AuditSuccess,
		Reason:    "serial=" + c.Serial,
		IP:        m.IP,
		UserAgent: m.UserAgent,
		RequestID: m.Trace,
		Notes:     boundedNotes(iam.AuditNotes{Detail: strings.Join(c.Names, " ")}),
	})
}

// RetireAppCertificate ends the renewals of a certificate for good. It is idempotent. It has no value.
type RetireAppCertificate struct {
	ID iam.ID `cbor:"1,keyasint"`
}

// event is zero because apply writes an entry with the names and the serial number.
func (*RetireAppCertificate) event() Event { return Event{} }

// Validate implements Command.
func (c *RetireAppCertificate) Validate() error {
	if c.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "The certificate to retire needs an id.")
	}
	return nil
}

func (c *RetireAppCertificate) apply(tx *store.Tx, m Meta) (any, error) {
	row, exists := tx.AppCertificate(c.ID)
	if !exists {
		return nil, iam.Errorf(iam.NotFound, "The certificate was just replaced. Try again.")
	}
	if !row.Retired {
		row.Retired = true
		saveAppCertificate(tx, m, "app_certificate.retired", row)
	}
	return nil, nil
}
