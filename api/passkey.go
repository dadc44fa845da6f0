package api

// PasskeyOptions are the options that a browser or a phone needs to create a passkey.
type PasskeyOptions struct {
	// PublicKey is for PublicKeyCredential.parseCreationOptionsFromJSON (WebAuthn Level 3 §5.1.8).
	PublicKey map[string]any `json:"public_key"`
}

// NewPasskeyRequest adds a passkey that was made from PasskeyOptions.
type NewPasskeyRequest struct {
	Name       string         `json:"name"`       // A name to tell this passkey from others.
	Credential map[string]any `json:"credential"` // The result of PublicKeyCredential.toJSON.
}
