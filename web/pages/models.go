package pages

import "time"

// Forms with several submit buttons send the one that was used as the field Answer.
const (
	Answer = "answer"

	Allow    = "allow"    // Consent
	Deny     = "deny"     // Consent
	Continue = "continue" // ChooseAccount: with the present account
	Other    = "other"    // ChooseAccount: with another one
	Confirm  = "confirm"  // SignOut
	Cancel   = "cancel"   // SignOut
)

// Person is somebody who is signed in. Only Username is required.
type Person struct{ Name, Username, Email string }

// Scope is something that an app asks for. The built-in scopes of OpenID Connect are described in the language of the
// page, all others by Description.
type Scope struct{ Name, Description string }

// SignIn asks for username and password. It sends username, password, and remember=on if that was checked.
type SignIn struct {
	Form     Form
	App      string // where the person wants to go; "" = nowhere else
	Username string // filled in already

	// Again is the name of a user who is signed in but must authenticate again. NotYou is the address for anybody else.
	Again, NotYou string

	MayRemember, Remember bool // whether "Stay signed in" is offered, and checked

	Forgot, Register string // addresses; "" = not offered
	Passkey          string // PublicKeyCredentialRequestOptionsJSON; "" = no passkeys here

	Providers []Provider
	Found     Found
	Faults    []Fault

	AskForReset bool      // no mail can be sent, so people who forgot their password have to ask somebody
	FactorFrom  time.Time // end of the grace period for second factors; zero = there is none
	Join        string    // where people enter the code of an invitation; "" = not offered

	// Local is set if an email address alone may lead to a provider. It is the address of the page on which none does.
	Local string

	Retry Retry
}

// Retry lets the script of a busy sign-in page send the form again. With the zero value, the person has to do that.
type Retry struct {
	Key   string // decrypts the password that the script has kept
	After time.Duration
}

// Provider is another service with which people can sign in. Its Form leads there.
type Provider struct {
	Name, Title string
	Form        Form
}

// Found is an identity that is linked to the account once somebody has signed in or registered. Provider is "" where there is none.
type Found struct{ Provider, Account string }

// ChooseAccount asks whether to go on as the person who is signed in. It sends Answer = Continue or Other.
type ChooseAccount struct {
	Form   Form
	App    string
	Person Person
}

// Consent asks whether an app may have access. It sends Answer = Allow or Deny.
type Consent struct {
	Form      Form
	App       string // its name, as registered
	Site      string // host of its website; "" = unknown
	Verified  bool   // the operator vouches for the app; if not, the page warns
	Person    Person
	NotYou    string // address where another account can be chosen; "" = not offered
	Scopes    []Scope
	ReturnsTo string // host of the redirect URI, or the scheme of a native app; "" for a device
	Device    *Device

	SSH bool // the application is a group of Linux hosts, and the device gets a certificate for them
}

// Device is a device that is waiting for access.
type Device struct {
	Code    string // that it shows
	Address string // IP address from which it asks; "" = unknown
}

// DeviceCode asks for the code that a device shows. It sends user_code.
type DeviceCode struct {
	Form   Form
	Code   string // filled in already
	Faults []Fault
}

// DeviceDone says that a device gets access, or that it gets none.
type DeviceDone struct {
	App     string
	Allowed bool
	SSH     bool // the request was for an SSH certificate
}

// SignOut asks whether to sign out. It sends Answer = Confirm or Cancel.
type SignOut struct {
	Form   Form
	App    string // which asks for it; "" = the person does
	Person Person
}

// SignedOut says that the person is signed out.
type SignedOut struct {
	App, Return string // the app and its registered address to go back to; "" = none
	SignIn      string // address; "" = not offered
	Deleted     bool   // the person has just deleted their account
}

// Register asks for a new account. It sends username, email and password.
type Register struct {
	Form            Form
	Username, Email string // filled in already
	EmailOptional   bool
	ByAddress       bool // an email address alone may lead to a provider
	Rules           PasswordRules
	SignIn          string // address for those who have an account
	Providers       []Provider
	Found           Found
	Faults          []Fault
}

// Forgot asks for the address to which a link for a new password is sent. It sends email.
type Forgot struct {
	Form   Form
	Email  string // filled in already
	SignIn string // address
	Faults []Fault
}

// Reset asks for a new password. It sends password.
type Reset struct {
	Form     Form
	Username string // for password managers; "" = unknown
	Rules    PasswordRules
	Faults   []Fault

	Fed bool // the account comes from a center, so the password works only at this site
}

// VerifyEmail asks to confirm an e-mail address by a click, because mail scanners open links too.
type VerifyEmail struct {
	Form            Form
	Email, Username string // "" = unknown
	Faults          []Fault
	AskPassword     bool // nothing else shows that the visitor holds the account
	NeedPassword    bool // it cannot be left empty
}

// Done says that a step succeeded, and what comes next.
type Done struct {
	What     Outcome
	Email    string // where mail was sent to
	Username string // of the account that was set up
	Next     string // address of the sign-in page; "" = no link

	SignedIn       bool // already, in this browser
	KeptOut        bool // the person can't sign in yet
	LostFactor     bool // the account that was set up has lost its second factors
	NeedsSetupCode bool // for the next one
}

// Outcome is a step that succeeded.
type Outcome string

// The outcomes. ResetRequested is the answer whether or not there is an account, so that nobody can find out.
const (
	Registered       Outcome = "registered"        // the account can be used
	ConfirmationSent Outcome = "confirmation_sent" // registered, but the e-mail address has to be confirmed first
	AccountSetUp     Outcome = "account_set_up"    // by an invitation or a reset link
	EmailConfirmed   Outcome = "email_confirmed"
	ResetRequested   Outcome = "reset_requested"
	PasswordChanged  Outcome = "password_changed"
)

// Account shows people their own account.
type Account struct {
	APIKeys         string // address of that page; "" = people have none
	DevicePasswords string // address of that page; "" = no application accepts one from this person
	SSH             string // address of that page; "" = the person has no key, and no host admits them
	Sites           string // address of that page; "" = no site selects the person
	Owned           bool   // by a provider, so the person has no password to change
	Organization    string // the title of the person's organization; "" = none
	Person          Person
	Now             time.Time // "last active" is counted from it
	Browsers        []Browser
	Apps            []AllowedApp

	EndBrowser Form // sends browser=ID
	EndAll     Form // signs out everywhere
	RemoveApp  Form // sends app=ID

	NewAddress NewAddress

	Unverified bool // the person has an address that is not verified
	Verify     Form // sends verify=1; it has no Action where no mail can be sent

	Passkeys Passkeys
	Factors  Factors
	Password string // address at which people change it; "" = they have none here
	// Activity is the address of that page. Profile and Data are not shown.
	Profile, Activity, Data string

	Identities Identities
	Console    string // address of the administration console; "" for those who may not use it
	// NeedsAttention tells an administrator that the cluster has a serious finding.
	NeedsAttention bool

	Changed Change // what the person just did; "" = nothing
	Faults  []Fault

	Fed          bool // the account comes from a center …
	SitePassword bool // … and has a password of its own at this site

	Notices AccountNotices
}

// NewAddress is an email address that the account gets once the person confirms it.
type NewAddress struct {
	Email  string    // "" = none is waiting
	Until  time.Time // when its link expires
	Cancel Form      // sends cancel-address=1
}

// Browser is a browser in which a user is signed in.
type Browser struct {
	ID        string
	UserAgent string // as the browser sent it
	Address   string // IP address
	Seen      time.Time
	Current   bool // it is the one that shows the page
}

// AllowedApp is an app to which somebody gave access.
type AllowedApp struct {
	ID     string
	Name   string
	Site   string // host of its website; "" = unknown
	Scopes []Scope
	Since  time.Time
}

// Passkeys is the part of the account page that lists the passkeys.
type Passkeys struct {
	All []Passkey
	// Options is the PublicKeyCredentialCreationOptionsJSON for a new passkey. It is "" if the login is too old, and
	// SignIn is then the address at which the user signs in again.
	Options, SignIn string
	UserAgent       string // of the browser, after which a new one is named
	NoDomain        bool   // the address of this server is an IP address, for which browsers make no passkeys
	Form            Form   // sends passkey=JSON and name, remove-passkey=ID, or rename-passkey=ID and passkey-name

	StartWithin time.Duration // after that, the user signs in again before the device creates a passkey

	AtCenter bool // this is a site, and new ones are made at its center
}

// Passkey is one of the user's passkeys.
type Passkey struct {
	ID, Name    string
	Synced      bool      // it can be on several devices
	Since, Used time.Time // Used is zero if the passkey was never used
}

// Identities are the services with which people can sign in to the account, or could.
type Identities struct {
	All    []Identity
	Unlink Form // sends unlink=NAME
}

// Identity is what the account page shows of a Provider. Its Form links it to the account.
type Identity struct {
	Provider
	Linked  bool
	IsOwner bool   // of the account, so that it can't be disconnected
	Account string // the person's username or email address at the provider; "" = unknown
	Since   time.Time
}

// Change is something that people did on their account page.
type Change string

// The changes.
const (
	BrowserEnded   Change = "browser_ended"
	AppRemoved     Change = "app_removed"
	PasskeyAdded   Change = "passkey_added"
	PasskeyRemoved Change = "passkey_removed"
	PasskeyRenamed Change = "passkey_renamed"
	FactorAdded    Change = "factor_added"
	FactorRemoved  Change = "factor_removed"
	NewPassword    Change = "new_password"
	ProfileChanged Change = "profile_changed"
	EmailAsked     Change = "email_asked"
	EmailCanceled  Change = "email_canceled"
	FactorRenamed  Change = "factor_renamed"
	CodesAdded     Change = "codes_added"

	VerificationSent Change = "verification_sent"
	DeviceForgotten  Change = "device_forgotten"

	IdentityLinked   Change = "identity_linked"
	IdentityUnlinked Change = "identity_unlinked"
)

// ChangePassword asks somebody who is signed in for the present password and another one.
type ChangePassword struct {
	Form     Form
	Username string // for password managers
	Rules    PasswordRules
	Back     string // address of the account page
	Faults   []Fault

	Fed bool // the account comes from a center, so the password works only at this site
}

// Profile lets users edit their profile.
type Profile struct {
	Form                       Form
	FirstName, LastName, Phone string
	Email                      string
	NewAddress                 NewAddress
	MayChangeEmail             bool   // messages can be sent, with which a new address is confirmed
	Back                       string // address of the account page
	Faults                     []Fault

	HasDisplayName bool // which others see in place of the first and last name, so the form has display_name too
	DisplayName    string

	Fed bool // the account comes from a center, and is changed there

	Data string // address of the page on which people download or delete their data

	NoPassword bool   // a recent sign-in confirms a new email address
	SignIn     string // address at which such a person signs in again; "" = they need not

	Locale    string  // the person's language as a BCP 47 tag; "" = no preference
	Languages []Field // from Languages.Choices
}

// Activity shows people what was done with their account, the latest first.
type Activity struct {
	Events []Event
	Now    time.Time
	Back   string // address of the account page

	OnlyPasskeys bool // so the person has no password to change
	Owned        bool // by a provider; likewise
	Partial      bool // the search has not reached the older events
}

// Event is something that was done with an account.
type Event struct {
	Type               string // as in the audit log, one of EventTypes
	At                 time.Time
	Address, UserAgent string
	ByOther            bool // by an administrator
	// Application is set for a sign-in by LDAP or RADIUS, and Cause, as in the audit log, if it was refused.
	Application, Cause string
}

// Data lets people download what is stored about them, and delete their account.
type Data struct {
	Form     Form   // sends download=1, or confirm=1 to delete the account
	SignIn   string // where people prove again who they are; "" if they just did
	MayLeave bool   // they may delete the account themselves
	Back     string // address of the account page
	Faults   []Fault
}

// Problem is an error page. It never links to the app: its address may be what is wrong.
type Problem struct {
	Status  int    // of HTTP
	Reason  Code   // what people are told; "" = by Status
	Code    string // for developers: the error code, such as invalid_request
	Text    string // for developers: the exact sentence
	Request string // id of the request in the logs
	Restart string // where to start again; "" = none
}

// FormPost sends an authorization response to an app by a form (OAuth 2.0 Form Post Response Mode). A script does it at
// once; without scripts there is a button. Form.Action is the registered redirect URI.
type FormPost struct {
	Form  Form
	App   string
	Nonce string // of the Content-Security-Policy, which must allow the script by it

	WithoutScript string // an address that a browser without scripts opens by itself instead, or ""
}

// NeedsHTTPS says that browsers keep no session without HTTPS.
type NeedsHTTPS struct {
	Secure string // the same page with https; "" = unknown
}
