package pages

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/language"
)

// texts are all sentences of the pages in one language. The files in the folder text have the same names, so that one
// search finds a sentence and where it is used. {app} and the like stand for what is filled in.
type texts struct {
	tag language.Tag // for the plural rules

	Name      string // of the language, in that language
	Direction string // ltr or rtl

	Layout struct {
		ContinueTo, NotYou, Language, ShowPassword, Help, Privacy string
	}
	SignIn struct {
		Title, Again, Username, Password, Remember, Submit, Forgot, NoAccount, Register string
		Passkey, Resumed                                                                string
	}
	Factor struct {
		Title, Code, CodeHint, Submit, Lost, UseRecovery, Recovery, RecoveryHint, UseApp, Passkey string
		Send, SendAgain, Sent, Known                                                              string
	}
	SetUpCodes struct {
		ByEmail, BySMS, Explain, Phone, PhoneHint, Send, Submit string
	}
	SetUpFactor struct {
		Title, Must, Scan, Open, QR, Type, CodeHint, Submit, Passkey, Email, SMS, Cancel string
	}
	RecoveryCodes struct {
		Title, Explain, Keep, Next string
	}
	Choose struct {
		Title, Other string
	}
	Consent struct {
		Title, Lets, Unverified, Returns, Revoke, Allow, Deny string
	}
	Denied struct {
		Title, Explain, FactorTitle, FactorExplain, SetUp string
	}
	Device struct {
		Title, Explain, Code, CodeHint, Submit, Compare, Phishing, From string
		Allowed, AllowedExplain, Denied, DeniedExplain                  string
	}
	Scopes struct {
		OpenID, Profile, Email, Phone, Address, Groups, OfflineAccess string
	}
	SignOut struct {
		Title, Asked, Explain, Confirm, Cancel, Done, DoneExplain, Back, Again string
	}
	Register struct {
		Title, Username, UsernameHint, Email, Password, Submit, HaveAccount, SignIn string
	}
	Forgot struct {
		Title, Explain, Email, Submit, Back string
	}
	Reset struct {
		Title, Password, Submit string
	}
	Setup struct {
		Title, Username, Passkey, PasskeyHint, SignInAs, LinkCreated, LinkExpired string
	}
	Step struct {
		Temporary, Expired, Notice, Accept, Decline, AccountExpired string
	}
	Address struct {
		Optional, Unverified, Verify, VerifyByAdmin, VerifySent string
	}
	SaveCodes struct {
		Copy, Copied, Download string
	}
	Navigation struct {
		Security, Profile, Activity, Data string
	}
	Tabs struct {
		Applications string
	}
	Question struct {
		Final, Codes, Confirm     string
		Everywhere, App, Provider string
	}
	Rename struct {
		Open, Name, Done, AppDone string
	}
	WrongCodes struct {
		Recovery, OneTime string
	}
	WrongText struct {
		TooLong, Refused string
	}
	Deleted struct {
		Title, Explain string
	}
	NewAddress struct {
		Waiting, Cancel, Canceled string
	}
	Secrets struct {
		Copied, SentTwice, TooOld string
	}
	WiFiDevices struct {
		This, Tile, MacChoose, MacTrust, LinuxChoose, LinuxFields, LinuxIdentity string
	}
	APIKeys struct {
		Title, Explain, Open, New, Ends, Name, Lifetime, Days, Application, NoApplication, Scopes, Create, Created string
		Revoke, Revoked, Refused, Expires, Used, Unused, Closed, Again, WasCreated, WasRevoked, APIOrApplication   string
		Rotate, RotateExplain, OldKey, Grace, AfterOneDay, AfterOneWeek, AtOnce, Rotated, NotRotated, WasRotated   string
	}
	Robots struct {
		Title, Explain, KeysOf, Ends, Closed, NoKeys, NextExpiry string
	}
	Applications struct {
		Title, None string
	}
	Verify struct {
		Title, Explain, ExplainUnknown, Submit string
	}
	Password struct {
		Broken, MinLength, MaxLength, Upper, Lower, Digit, Special, NameInPassword, Common, Keyboard string
		Reused                                                                                       string
	}
	Done struct {
		Registered, CheckMail, ConfirmationSent, ResetRequested, EmailConfirmed, PasswordChanged string
		CanSignIn, KeptOut, SignIn                                                               string
	}
	OnlyPasskeys struct {
		Advice string
	}
	Account struct {
		Title, Browsers, BrowsersExplain, Device, UnknownDevice, Current, LastActive, End, EndAll string
		Apps, AppsExplain, NoApps, Since, Remove, BrowserEnded, AppRemoved, Console               string
		Password, PasswordExplain, PasswordChange, Data, DataExplain, DataOpen, Back              string
	}
	ChangePassword struct {
		Title, Explain, Current, Done string
	}
	Profile struct {
		Title, Explain, Change, FirstName, LastName, EmailHint, PasswordHint, Submit, Done, EmailAsked string

		DisplayName string
	}
	ProviderDenial struct {
		Fault string
	}
	ProfileLanguage struct {
		Hint, None string
	}
	Activity struct {
		Partial                                                                                                                    string
		Title, About, Open, Explain, None, ByOther, SignedIn, SignInFailed, SignedOut, Created, Updated, Locked, Unlocked, Revoked string
		PasswordChanged, ResetAsked, EmailAsked, EmailChanged, EmailConfirmed, FactorAdded, FactorRemoved                          string
		AppAllowed, AppRemoved, DeviceAllowed, DeviceRemembered, DeviceForgotten, IdentityLinked, IdentityUnlinked                 string
	}
	Data struct {
		Title, Explain, Download, Again, Delete, DeleteExplain, DeleteClosed, Confirm string
	}
	Passkeys struct {
		Title, Explain, Name, NameHint, Add, Remove, Used, Unused, Synced, Again, SignIn string
		Unsupported, NoDomain, Added, Removed                                            string
	}
	Factors struct {
		Title, Explain, App, Codes, Left, NewCodes, Add, Remove, Again, SignIn, Added, Removed string
		ByEmail, BySMS, AddEmail, AddSMS, CodesAdded, Known, Until, Forget, Forgotten          string
	}
	Providers struct {
		Or, Continue, SignIn, Register, Title, Explain, Link, Unlink, Linked, Unlinked string
	}
	Domains struct {
		Hint, Local, AtProvider, Outside, NotConnected, NotConnectedExplain string
	}
	Cookies struct {
		Refused string
	}
	Problem struct {
		Title, NotFound, NotSetUp, Unavailable, Details, Status, Code, Text, Request, Restart string
	}
	ProblemTitles problemTitles
	OldTab        struct {
		OtherUser string
	}
	FormPost struct {
		Title, Explain, Submit string
	}
	HTTPS struct {
		Title, Explain, Open string
	}
	Faults struct {
		CheckFields, WrongCredentials, WrongCode, AccountLocked, AccountDisabled, EmailUnconfirmed         string
		PasswordExpired, TooManyTries, SessionExpired, LinkExpired, RegistrationClosed, Unavailable        string
		NotFound, NotSetUp, BadRequest, Internal, Required, Taken, UsernameForm, EmailForm                 string
		PasskeyRefused, PasskeyKnown, PasskeyFailed, FactorNeeded, UnknownDevice, WrongPassword, LastAdmin string
		ProviderFailed, ProviderOutsider, IdentityTaken, IdentityNeeded, IdentityOutdated, PasskeyNeeded   string
		WrongSentCode, MailboxReset, PhoneForm, PhoneCountry, BrokenLink, NotAllowed                       string
	}
	Site struct {
		Account, SitePassword, OnlyHere, Profile, Passkeys, SetupCode, SetupCodeHint string
		WrongSetupCode, Blocked, FeedExpired, ClockBehind                            string
	}
	Attention struct {
		Notice string
	}
	Busy struct {
		TryAgain, Retrying string
	}
	FeedNotice struct {
		Ending, Expired string
	}
	HelpDesk struct {
		UseCode, Code, CodeHint, CodeCreated, CodeUsed, Locked, WasLocked string
	}
	OwnSites  ownSiteTexts
	KeyStates struct {
		Suspended, Paused, WasResumed, PasswordRemoved, Extend string
	}
	Overview struct {
		NoFactor, AddFactor, FactorFrom, SetUpFactor, SignInFactorFrom, ForgotWithoutMail, Passphrase, Join string
		LastSignIn, LastSignInFrom, NoFailures, Failures, FailuresAtLeast                                   string
	}
	Holder struct {
		PasswordOptional, PasswordNeeded string
	}
	Groups  groupTexts
	Request requestTexts
	Join    joinTexts

	Organization organizationTexts

	DevicePasswords devicePasswordTexts
	PasswordApps    passwordAppTexts
	RootCertificate rootCertificateTexts
	WiFi            wifiTexts
	SharedComputer  sharedComputerTexts
	SSH             sshTexts
	Refusals        refusalTexts
	ResetNotes      resetTexts

	Mail mailTexts
	Time struct {
		Soon, Minutes, Hours, Days, Now, Ago, Date string
		Months                                     string // twelve words
	}
}

// problemTitles are the titles of error pages that say what happened. They are not in texts.Problem, because a new field there would
// change an exported type.
type problemTitles struct {
	LinkExpired, PageExpired, NoCookies, TooManyTries, RegistrationClosed, RefusedAtSite string
}

// fillGaps gives a title to each page that has none.
func (p *problemTitles) fillGaps(general string) {
	for _, title := range []*string{&p.LinkExpired, &p.PageExpired, &p.NoCookies, &p.TooManyTries, &p.RegistrationClosed, &p.RefusedAtSite} {
		*title = cmp.Or(*title, general)
	}
}

// fill replaces {name} in a sentence.
func fill(sentence, name, value string) string {
	return strings.ReplaceAll(sentence, "{"+name+"}", value)
}

// count is Count for a sentence of a page. Most have only one form, in which a colon or a bar is just text.
func (t *texts) count(sentence string, n int) string {
	if !namedForm.MatchString(sentence) {
		return fill(sentence, "n", strconv.Itoa(n))
	}
	return fillPlural(t.tag, sentence, n)
}

// wait says how long something takes, rounded up.
func (t *texts) wait(d time.Duration) string {
	up := func(unit time.Duration) int { return int((d + unit - 1) / unit) }
	switch {
	case d <= 0:
		return t.Time.Soon
	case d <= time.Hour:
		return t.count(t.Time.Minutes, up(time.Minute))
	case d <= 24*time.Hour:
		return t.count(t.Time.Hours, up(time.Hour))
	}
	return t.count(t.Time.Days, up(24*time.Hour))
}

// ago says when something was: how long ago within a day, else the date.
func (t *texts) ago(now, then time.Time) string {
	d := now.Sub(then)
	switch {
	case d < time.Minute:
		return t.Time.Now
	case d < 24*time.Hour:
		return fill(t.Time.Ago, "wait", t.wait(d.Truncate(time.Minute)))
	}
	return t.date(then)
}

// date writes the day in UTC, because the time zone of the reader is unknown.
func (t *texts) date(day time.Time) string {
	year, month, d := day.UTC().Date()
	names := strings.Fields(t.Time.Months)
	if len(names) != 12 {
		return day.UTC().Format(time.DateOnly)
	}
	return strings.NewReplacer("{day}", strconv.Itoa(d), "{month}", names[month-1], "{year}", strconv.Itoa(year)).Replace(t.Time.Date)
}
