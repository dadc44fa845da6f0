package iam

import "cmp"

// FactorKind says what a second factor is.
type FactorKind uint8

// The kinds of factors.
const (
	FactorTOTP     FactorKind = 1 // an authenticator app (RFC 6238)
	FactorPasskey  FactorKind = 2 // a WebAuthn credential, which may also replace the password
	FactorRecovery FactorKind = 3 // a set of codes for somebody who has lost the others
	FactorEmail    FactorKind = 4 // codes that are sent to the e-mail address of the account
	FactorSMS      FactorKind = 5 // codes that are sent to a phone number
)

// SentCode returns the purpose of the codes that are sent for this kind of factor, or 0 if none are sent.
func (k FactorKind) SentCode() EmailTokenPurpose {
	switch k {
	case FactorEmail:
		return EmailCode
	case FactorSMS:
		return SMSCode
	}
	return 0
}

// Factor is a second factor: something that a person has, and uses to authenticate in addition to a password.
type Factor struct {
	User ID         `cbor:"1,keyasint"`
	ID   ID         `cbor:"2,keyasint"`
	Kind FactorKind `cbor:"3,keyasint"`
	Name string     `cbor:"4,keyasint,omitempty"` // chosen by the person

	Seed []byte `cbor:"5,keyasint,omitempty"` // of FactorTOTP, sealed under the data key "factors"
	Step int64  `cbor:"6,keyasint,omitempty"` // of FactorTOTP: the last 30-second step whose code was used
	// Drift is how many seconds the clock of a FactorTOTP was ahead when that code was used (RFC 6238 §6).
	Drift int64 `cbor:"170,keyasint,omitempty"`

	Codes [][]byte `cbor:"7,keyasint,omitempty"` // of FactorRecovery: SHA-256 of each code that is left

	Credential []byte `cbor:"8,keyasint,omitempty"`  // of FactorPasskey: the credential id
	PublicKey  []byte `cbor:"9,keyasint,omitempty"`  // of FactorPasskey: the key in COSE form (RFC 9052)
	Counter    uint32 `cbor:"10,keyasint,omitempty"` // the signature counter; 0 if the passkey has none
	// What the authenticator says about itself (WebAuthn Level 3 §6.1).
	Synced     bool     `cbor:"11,keyasint,omitempty"` // the credential can be copied to other devices
	Transports []string `cbor:"12,keyasint,omitempty"`
	Model      []byte   `cbor:"13,keyasint,omitempty"` // AAGUID
	// Answered are the challenges that a passkey without a counter has answered recently, oldest first. If there are
	// more than MaxAnswered, the oldest are stored as SpentCode rows.
	Answered []Answered `cbor:"20,keyasint,omitempty"`

	Phone string `cbor:"17,keyasint,omitempty"` // of FactorSMS, in the form of E.164
	// Suspended is set on FactorEmail when the password was reset through the same mailbox. Otherwise that mailbox
	// alone would open the account. It is cleared when the person uses another factor.
	Suspended bool `cbor:"18,keyasint,omitempty"`

	// TOTP has the parameters of a FactorTOTP from another system, which may differ from those that Keystone uses.
	TOTP TOTP `cbor:"19,keyasint,omitzero"`

	CreatedAt Time   `cbor:"14,keyasint"`
	LastUsed  Time   `cbor:"15,keyasint,omitempty"`
	Index     uint64 `cbor:"16,keyasint"` // of the log entry that added it
	// AddedIn is the session or browser session that set the factor up, and so has proven it.
	AddedIn ID `cbor:"30,keyasint,omitzero"`
}

// Answered is a challenge that was used to log in, and can't be used again.
type Answered struct {
	Digest    []byte `cbor:"1,keyasint"` // SHA-256
	ExpiresAt Time   `cbor:"2,keyasint"`
}

// MaxAnswered bounds the challenges that are kept with a passkey.
const MaxAnswered = 16

// TOTP has the parameters with which an authenticator app computes codes from its seed (RFC 6238). Zero values stand
// for SHA-1, six digits and 30 seconds. Most apps support nothing else.
type TOTP struct {
	Algorithm string `cbor:"1,keyasint,omitempty"` // SHA256 or SHA512
	Digits    int64  `cbor:"2,keyasint,omitempty"`
	Period    int64  `cbor:"3,keyasint,omitempty"` // seconds
}

// MaxDrift is by how many seconds the clock of an authenticator app may be wrong.
const MaxDrift = 600

// StepSeconds is how long a code lasts.
func (t TOTP) StepSeconds() int64 { return cmp.Or(t.Period, 30) }

// DriftOf returns how many seconds an app's clock is ahead if the app shows the code of step at that time. It returns 0
// if the drift is beyond MaxDrift.
func (t TOTP) DriftOf(step int64, at Time) int64 {
	steps := step - at.Unix()/t.StepSeconds()
	if most := MaxDrift/t.StepSeconds() + 1; steps < -most || steps > most {
		return 0
	}
	return steps * t.StepSeconds()
}

// ImportedApp is an authenticator app of another system, with its seed in plain text. It is never stored.
type ImportedApp struct {
	Secret    string
	Encoding  string
	Type      string
	Algorithm string
	Digits    int64
	Period    int64
	Name      string
}

// MaxImportedApps bounds the imported authenticator apps of one person.
const MaxImportedApps = 5

// MaxFactors bounds the factors of one person.
const MaxFactors = 20

// SecondFactorPolicy says who needs a second factor.
type SecondFactorPolicy string

// The policies. The empty text counts as optional. Whoever has a second factor needs it, whatever the policy.
const (
	PolicyOptional SecondFactorPolicy = "optional" // whoever wants to, and holders of roles that ask for it
	PolicyRequired SecondFactorPolicy = "required" // everybody
)

// DataKey is a key that encrypts data in the state. It is sealed under the cluster secret, so when that secret changes,
// only the key has to be sealed again.
type DataKey struct {
	Name   string `cbor:"1,keyasint"`
	Sealed []byte `cbor:"2,keyasint"` // all its generations, oldest first
	// Generation counts how often the key was replaced after a theft.
	Generation uint8 `cbor:"930,keyasint,omitempty"`
}

// Bound returns the data that the sealed key is bound to, so that no key can take the place of another.
func (k DataKey) Bound() []byte { return []byte("data key " + k.Name) }

// DataKeyFactors seals the seeds of authenticator apps.
const DataKeyFactors = "factors"

// MayConfirmAddress tells whether a person has just turned on email codes. That confirms their address, but leaves the
// version of their row unchanged.
func (f Factor) MayConfirmAddress() bool { return f.Kind == FactorEmail && f.LastUsed == 0 }
