package api

// PasskeyOptions are the options that a browser or a phone needs to create a passkey.
type PasskeyOptions struct {
	// The options to pass to PublicKeyCredential.parseCreationOptionsFromJSON (WebAuthn Level 3 §5.1.8).
	PublicKey map[string]any `json:"public_key"`
}

// NewPasskeyRequest adds a passkey that a browser or phone has created with the options from Keystone.
type NewPasskeyRequest struct {
	// A name that distinguishes this passkey from the user's other passkeys.
	Name       string         `json:"name"`
	Credential map[string]any `json:"credential"` // The result of PublicKeyCredential.toJSON.
}
