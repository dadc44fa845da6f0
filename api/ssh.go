package api

import "time"

// SSHKeyRequest adds an SSH public key to an account.
type SSHKeyRequest struct {
	// One key, as in a file that ends in .pub: Ed25519, ECDSA, or RSA with at least 2048 bits.
	PublicKey string `json:"public_key"`
	// A name that says where the key is kept, such as Work laptop. The default is the key's comment.
	Name string `json:"name,omitzero"`
}

// SSHKey is a public key with which a person logs in to Linux hosts.
type SSHKey struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`        // A name that says where the key is kept, such as Work laptop.
	PublicKey   string    `json:"public_key"`  // The public key, in the format of an authorized_keys file.
	Fingerprint string    `json:"fingerprint"` // The fingerprint of the key, as shown by ssh-keygen -l.
	CreatedAt   time.Time `json:"created_at"`
	// Whether the key was added after a sign-in with a second factor. Hosts that require a second factor accept only such keys.
	SecondFactor bool `json:"second_factor"`
	// Whether the key is suspended. Keystone suspends a key if the person now needs a second factor, but added the key without using a
	// second factor.
	Suspended bool `json:"suspended,omitzero"`
	// Only at a site: whether the key was copied from the center (your main cluster).
	Fed bool `json:"fed,omitzero"`
}

// SSHCertificate is a short-lived certificate for one person and one group of Linux hosts.
type SSHCertificate struct {
	ID          string    `json:"id"`
	Serial      uint64    `json:"serial"`      // The serial number, which appears in sshd's log.
	ClientID    string    `json:"client_id"`   // The client_id of the client that represents the Linux hosts.
	PosixName   string    `json:"posix_name"`  // The name of the person's account on the hosts.
	Principal   string    `json:"principal"`   // The certificate's only principal.
	Fingerprint string    `json:"fingerprint"` // The fingerprint of the key that was signed.
	CreatedAt   time.Time `json:"created_at"`
	ExpiresAt   time.Time `json:"expires_at"` // When the certificate expires.
	// The certificate, in the format of a -cert.pub file. It is shown only in the response that issues it.
	Certificate string `json:"certificate,omitzero"`
}

// SSHCredentials are the SSH keys and certificates of one person.
type SSHCredentials struct {
	Keys         []SSHKey         `json:"keys"`         // The SSH keys, oldest first.
	Certificates []SSHCertificate `json:"certificates"` // The certificates that are neither expired nor revoked, oldest first.
}

// SSHLoginRequest starts the sign-in that a person needs to get an SSH certificate.
type SSHLoginRequest struct {
	ClientID string `json:"client_id"` // The client_id of the client that represents the Linux hosts.
}

// SSHCertificateRequest requests an SSH certificate for a person who has completed the sign-in.
type SSHCertificateRequest struct {
	DeviceCode string `json:"device_code"` // The device code from the response that started the sign-in.
	PublicKey  string `json:"public_key"`  // The public key to sign.
}

// SSHAuthority is the certificate authority that signs the cluster's SSH certificates.
type SSHAuthority struct {
	// The authority's public key. Put this key in the file that is configured as TrustedUserCAKeys for sshd.
	PublicKey   string    `json:"public_key"`
	Fingerprint string    `json:"fingerprint"` // The fingerprint of the authority's key, as shown by ssh-keygen -l.
	CreatedAt   time.Time `json:"created_at"`
}

// ImportSSHKey is an SSH public key of an imported user.
type ImportSSHKey struct {
	ID        string `json:"id,omitempty"`   // The ID of the key. If it is absent, the ID is derived from the key.
	Name      string `json:"name,omitempty"` // The name of the key. The default is the key's comment.
	PublicKey string `json:"public_key"`     // The public key in the format of an authorized_keys file, without options.
	// Whether the key was added after a sign-in with a second factor. Hosts that require a second factor accept only such keys.
	SecondFactor bool      `json:"second_factor,omitempty"`
	CreatedAt    time.Time `json:"created_at,omitzero"`
}
