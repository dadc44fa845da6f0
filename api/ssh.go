package api

import "time"

// SSHKeyRequest adds an SSH public key to an account.
type SSHKeyRequest struct {
	// One key, as in a file that ends in .pub: Ed25519, ECDSA, or RSA with at least 2048 bits.
	PublicKey string `json:"public_key"`
	// Where the key is, such as Work laptop. Absent: the key's comment.
	Name string `json:"name,omitzero"`
}

// SSHKey is a public key with which a person logs in to Linux hosts.
type SSHKey struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`        // says where the key is
	PublicKey   string    `json:"public_key"`  // as in an authorized_keys file
	Fingerprint string    `json:"fingerprint"` // as ssh-keygen -l shows it
	CreatedAt   time.Time `json:"created_at"`
	// Whether it was added after a sign-in with a second factor. Hosts that require a second factor accept only such keys.
	SecondFactor bool `json:"second_factor"`
	// It doesn't work, because it was added without the second factor that the person needs now.
	Suspended bool `json:"suspended,omitzero"`
	// It comes from the center of this site.
	Fed bool `json:"fed,omitzero"`
}

// SSHCertificate is a short-lived certificate for one person and one group of Linux hosts.
type SSHCertificate struct {
	ID          string    `json:"id"`
	Serial      uint64    `json:"serial"`      // which sshd logs
	ClientID    string    `json:"client_id"`   // of the hosts
	PosixName   string    `json:"posix_name"`  // the account on the hosts
	Principal   string    `json:"principal"`   // the only one that the certificate has
	Fingerprint string    `json:"fingerprint"` // of the key that was signed
	CreatedAt   time.Time `json:"created_at"`
	ExpiresAt   time.Time `json:"expires_at"` // when it stops working
	// As in a file that ends in -cert.pub. Only in the answer that issues it.
	Certificate string `json:"certificate,omitzero"`
}

// SSHCredentials are the SSH keys and certificates of one person.
type SSHCredentials struct {
	Keys         []SSHKey         `json:"keys"`         // oldest first
	Certificates []SSHCertificate `json:"certificates"` // that are neither expired nor revoked, oldest first
}

// SSHLoginRequest begins a sign-in for an SSH certificate.
type SSHLoginRequest struct {
	ClientID string `json:"client_id"` // of the Linux hosts
}

// SSHCertificateRequest asks for the certificate of a sign-in.
type SSHCertificateRequest struct {
	DeviceCode string `json:"device_code"` // from the answer that began the sign-in
	PublicKey  string `json:"public_key"`  // that is to be signed
}

// SSHAuthority signs the SSH certificates of a cluster.
type SSHAuthority struct {
	PublicKey   string    `json:"public_key"`  // for the file that TrustedUserCAKeys names
	Fingerprint string    `json:"fingerprint"` // as ssh-keygen -l shows it
	CreatedAt   time.Time `json:"created_at"`
}

// ImportSSHKey is an SSH public key of an imported user.
type ImportSSHKey struct {
	ID        string `json:"id,omitempty"`   // absent: derived from the key
	Name      string `json:"name,omitempty"` // absent: the key's comment
	PublicKey string `json:"public_key"`     // as in an authorized_keys file, without options
	// Whether it was added after a sign-in with a second factor. Other keys don't work where one is required.
	SecondFactor bool      `json:"second_factor,omitempty"`
	CreatedAt    time.Time `json:"created_at,omitzero"`
}
