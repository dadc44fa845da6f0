package iam

// The limits of certificates for applications.
const (
	MaxAppCertificates     = 500
	MaxAppCertificateNames = 20
)

// AuthorityServerName is in every certificate that the cluster issues to its own nodes. Wi-Fi profiles recognize Keystone by it.
const AuthorityServerName = "keystone.internal"

// AppCertificate is a TLS server certificate that the HTTPS authority has issued to an application. A renewal keeps the row, its names
// and its key. Feeds and exports don't carry it, because it belongs to one cluster's authority.
type AppCertificate struct {
	ID          ID       `cbor:"1,keyasint"`
	Names       []string `cbor:"2,keyasint"`
	Certificate []byte   `cbor:"3,keyasint"` // the latest, in DER
	Serial      string   `cbor:"4,keyasint"` // of the latest, in hexadecimal
	SignedWith  ID       `cbor:"5,keyasint"` // the Authority.KeyID
	ExpiresAt   Time     `cbor:"6,keyasint"`
	IssuedBy    string   `cbor:"7,keyasint,omitempty"` // as in AuditEntry.Actor
	// Retired ends renewals and notices. Nothing revokes the certificate, so the row still keeps Keystone from taking its names.
	Retired bool `cbor:"8,keyasint,omitempty"`
	// IssuerLockedDown ends renewals, because a thief may have the key. Unlike Retired, it asks for attention.
	IssuerLockedDown bool `cbor:"9,keyasint,omitempty"`
}

// IsAccepted tells whether clients that trust the authority accept the certificate.
func (c AppCertificate) IsAccepted(a Authority, now Time) bool {
	return c.SignedWith == a.KeyID && now < c.ExpiresAt
}
