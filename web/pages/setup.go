package pages

// Setup lets somebody with an invitation or a reset link choose how to sign in. It sends password, or passkey=JSON and name.
type Setup struct {
	Form       Form
	Username   string
	Invitation bool // the account is new
	Rules      PasswordRules
	Passkey    string // PublicKeyCredentialCreationOptionsJSON; "" = not offered
	UserAgent  string // of the browser, after which a passkey is named
	Faults     []Fault

	Fed bool // the account comes from a center, so the password works only at this site

	Loss ResetLoss
}

// ReplacePassword asks somebody who is signing in for a new password. It sends password, or Answer = Cancel.
type ReplacePassword struct {
	Form          Form
	App, Username string
	Temporary     bool // else the old one has expired
	Rules         PasswordRules
	Faults        []Fault

	Fed bool // the account comes from a center, so the password works only at this site
}

// Notice is the organization's text that somebody must accept to sign in. It sends Answer = Confirm or Cancel.
type Notice struct {
	Form      Form
	App, Text string
	Faults    []Fault
}

// Navigation is the menu of the account pages, by their addresses. Activity, Data and WiFi are not shown: the pages Account,
// Profile and Applications lead there.
type Navigation struct {
	Applications, Account, Profile, Activity, Data, SignOut string

	Current string // one of the above

	Groups  string // of the page for managers; "" = the person manages no group
	Waiting int    // access requests for these groups

	Request string // of the page for access requests; "" = no group takes requests from the person

	People string // of the page for an organization's administrators; "" = the person is none

	WiFi string // of that page; "" = no RADIUS application admits the person
}

// Applications lists the applications that somebody may use.
type Applications struct {
	All     []Application
	Notices AccountNotices
	WiFi    string // address of that page; "" = no RADIUS application admits the person

	WithPassword []PasswordApplication
}

// Application is an application that the user can open.
type Application struct {
	Name, URL string
	Site      string // host of the URL
}
