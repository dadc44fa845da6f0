package pages

import "time"

// Factor asks for a code after the password. It sends code.
type Factor struct {
	Form     Form
	App      string // where the person wants to go; "" = nowhere else
	Recovery bool   // a recovery code is asked for, not one of an authenticator app
	NoCode   bool   // no code can be entered: a passkey has to be used, or a code sent
	SentTo   string // where a code was sent; "" = nowhere yet
	Sendable []SendableCode
	Passkey  string // as in SignIn, for the passkeys of this person; "" = there are none
	Switch   string // address where the other kind is asked for; "" = the person has no other
	// OneTimeCode says that the recovery form asks for the help desk's code. AskOneTimeCode is the address of that form; "" = the person has no such code.
	OneTimeCode    bool
	AskOneTimeCode string
	// KnownDays is for how many days the person may choose not to be asked again in this browser, which sends known=1; 0 = not at all.
	KnownDays int64
	Known     bool // as it was chosen
	Faults    []Fault
}

// SendableCode is a way in which the person can get a code. Its button sends send=Way.
type SendableCode struct {
	Way string
	To  string // an address or phone number, of which only a part is shown
}

// SetUpCodes sets up codes by SMS or email in two steps. The first sends phone or send=1, after which the person gets a
// code. The second sends code.
type SetUpCodes struct {
	Form   Form
	SMS    bool   // and not by e-mail
	Phone  string // filled in already
	SentTo string // as in Factor
	Cancel string
	Faults []Fault
}

// SetUpFactor shows the secret for an authenticator app, and asks for a code from the app. It sends code.
type SetUpFactor struct {
	Form   Form
	App    string // as in Factor
	Must   bool   // the account cannot be used without a second factor
	URI    string // otpauth://, for people whose app is on the same device
	Secret string // for people who cannot scan
	QR     QR
	Cancel string // an address; "" = not offered

	// What can be set up instead.
	Passkey        string // the options to make one, as JSON; "" = not offered
	UserAgent      string // for the name of the passkey
	ByEmail, BySMS string // addresses; "" = not offered

	Faults []Fault

	NeedsSetupCode bool   // the form also sends setup_code, which an administrator of this site gives out
	SetupCode      string // as it was entered
}

// QR is a QR code: a path of SVG in a square of that size.
type QR struct {
	Size int
	Path string
}

// RecoveryCodes shows codes that are never shown again.
type RecoveryCodes struct {
	Codes []string
	Next  string // an address
	// StoppedByFactor names the applications that refuse the account password of somebody who has a second factor.
	StoppedByFactor []string
}

// Factors are the authenticator apps and recovery codes of an account.
type Factors struct {
	Apps         []OwnFactor
	CodesLeft    int  // recovery codes that are not used yet
	MayHaveCodes bool // recovery codes are useful only together with another factor
	Sent         []OwnFactor
	SetUp        string
	// SetUpEmail and SetUpSMS are where codes by e-mail and SMS are turned on; "" = not offered.
	SetUpEmail, SetUpSMS string
	SignIn               string // as in Passkeys: set if the login is too old or too weak for changes
	Form                 Form   // sends remove-factor=ID, rename-factor=ID and passkey-name, new-codes=1 or forget-device=ID
	Devices              []KnownDevice
	// PasswordSuffices says that the person has a password and no second factor of any kind.
	PasswordSuffices bool
	StoppedByFactor  []string // as in RecoveryCodes
	// OnlyPasskeys hides this part, because the person is never asked for a code.
	OnlyPasskeys bool
}

// KnownDevice is a browser in which the person is not asked for a second factor.
type KnownDevice struct {
	Browser
	Until time.Time
}

// OwnFactor is an authenticator app, or an email address or phone number that gets codes.
type OwnFactor struct {
	ID          string
	To          string    // address or phone number, or the name of an app, if it has one
	SMS         bool      // To is a phone number
	Since, Used time.Time // Used is zero until a sign-in uses the factor
}

// groups is the secret in groups of four, which are easier to type.
func (p SetUpFactor) groups() string {
	var text []byte
	for i := range len(p.Secret) {
		if i > 0 && i%4 == 0 {
			text = append(text, ' ')
		}
		text = append(text, p.Secret[i])
	}
	return string(text)
}
