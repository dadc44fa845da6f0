package api

import "time"

// AppCertificates are the TLS certificates that the cluster has issued to applications, and the root that vouches for them.
type AppCertificates struct {
	Domains      []string         `json:"domains"`      // The domains in which applications can get certificates.
	Certificates []AppCertificate `json:"certificates"` // The certificates, sorted by their first name.
	// The name under which devices should save the root certificate. Absent if the node does not use automatic HTTPS.
	RootFileName string `json:"root_file_name,omitzero"`
}

// AppCertificate is the TLS server certificate of an application.
type AppCertificate struct {
	Names     []string  `json:"names"`      // The host names.
	Serial    string    `json:"serial"`     // The serial number of the latest renewal, in hexadecimal.
	ExpiresAt time.Time `json:"expires_at"` // When the latest renewal expires.
	IssuedBy  string    `json:"issued_by"`  // Who issued it, named as in the audit log.
	// One of "valid", "expiring" (within 30 days), "expired", "retired", "root_replaced" and "issuer_locked_down". Clients accept a
	// retired certificate until it expires.
	State string `json:"state"`
}

// IssuedAppCertificate is a certificate with the files that its server needs.
type IssuedAppCertificate struct {
	Certificate AppCertificate `json:"certificate"` // The names and the dates.
	ChainPEM    string         `json:"chain_pem"`   // The certificate, followed by any others that the server must send with it.
	RootPEM     string         `json:"root_pem"`    // The root certificate that clients must trust.
}

// AppCertificateRequest asks for a new certificate.
type AppCertificateRequest struct {
	Names []string `json:"names"` // From 1 to 20 host names, without wildcards.
	// A certificate signing request in PEM. Keystone takes only its public key, and refuses a request that asks for other names.
	CSR string `json:"csr"`
	// Whether to replace a certificate that has these names and another key. That certificate stays valid, but can no longer be renewed.
	Replace bool `json:"replace,omitzero"`
}

// AppCertificateRenewal asks for the renewal of a certificate.
type AppCertificateRenewal struct {
	// A certificate signing request in PEM, signed with the certificate's key. It must have the common name "Keystone renewal", and exactly
	// the certificate's host names as alternative names.
	CSR   string `json:"csr"`
	Force bool   `json:"force,omitzero"` // Whether to renew a certificate that is not due yet.
}

// AppDomainRequest widens the root certificate.
type AppDomainRequest struct {
	Domain string `json:"domain"`           // The domain in which applications can then get certificates. It must not be a public suffix.
	DryRun bool   `json:"dry_run,omitzero"` // Whether to only check the domain and describe the effects.
}

// AppDomainChange is the outcome of widening the root certificate.
type AppDomainChange struct {
	Domain  string   `json:"domain"`  // The domain as certificates spell it.
	Effects []string `json:"effects"` // What the change means for devices, in sentences. Empty if the root already had the domain.
}
