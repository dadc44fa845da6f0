package pages

import (
	"slices"
	"time"
)

// Fault says what is wrong with what somebody entered, or why they cannot go on.
type Fault struct {
	Code  Code
	Field string        // name of the input; "" = the form as a whole
	Wait  time.Duration // for AccountLocked, TooManyTries and Busy: when to try again; 0 = unknown

	KeyBits int // for SSHKeyWeak: the size of an RSA key; 0 = another type of key
	Most    int // for TooLong: how many characters are allowed
}

// Code is a reason that people are told in their language.
type Code string

// Reasons that concern a whole form or page.
const (
	WrongCredentials Code = "wrong_credentials" //nolint:gosec // a name
	WrongCode        Code = "wrong_code"        // or one that was used already
	WrongPassword    Code = "wrong_password"
	LastAdmin        Code = "last_admin"      // at least one administrator must remain
	WrongSentCode    Code = "wrong_sent_code" // or one that has expired
	MailboxReset     Code = "mailbox_reset"   // no codes by email after a reset by email, or a new address from a provider
	AccountLocked    Code = "account_locked"
	AccountDisabled  Code = "account_disabled"
	EmailUnconfirmed Code = "email_unconfirmed"
	PasswordExpired  Code = "password_expired"
	TooManyTries     Code = "too_many_tries"
	PasskeyRefused   Code = "passkey_refused" // it is nobody's, or was removed
	PasskeyKnown     Code = "passkey_known"   // the device has one for this account already
	FactorNeeded     Code = "factor_needed"   // the last one cannot be removed
	PasskeyNeeded    Code = "passkey_needed"  // the user can't sign in without it
	PasskeyFailed    Code = "passkey_failed"  // the browser could not make or use one
	UnknownDevice    Code = "unknown_device"  // no device waits with this code
	ProviderFailed   Code = "provider_failed"
	ProviderDenied   Code = "provider_denied"   // the person canceled, or the provider does not admit them
	ProviderUnproven Code = "provider_unproven" // on a shared computer, the provider has not confirmed a new sign-in
	ProviderOutsider Code = "provider_outsider" // the person belongs to no organization that may sign in
	IdentityTaken    Code = "identity_taken"    // it is linked to another account, or the account to another one
	IdentityNeeded   Code = "identity_needed"   // nothing else opens the account
	IdentityOutdated Code = "identity_outdated" // the provider has a new subject for the person

	AddressAtProvider   Code = "address_at_provider"  // the address is in a provider's domain
	OutsideOrganization Code = "outside_organization" // the account is not in its provider's organization
	SessionExpired      Code = "session_expired"      // the page was open for too long
	OtherUser           Code = "other_user"           // somebody else has signed in since the page was shown
	NoCookies           Code = "no_cookies"           // the browser does not keep them
	LinkExpired         Code = "link_expired"         // a link in a mail is old, or was used
	SetupLinkExpired    Code = "setup_link_expired"   // only an administrator can make another one
	AccountExpired      Code = "account_expired"
	RegistrationClosed  Code = "registration_closed"
	Unavailable         Code = "unavailable"
	Busy                Code = "busy"
	NotFound            Code = "not_found"
	NotSetUp            Code = "not_set_up"  // the cluster does not know its public address
	BadRequest          Code = "bad_request" // an app sent what it should not
	BrokenLink          Code = "broken_link" // its address can't be read
	NotAllowed          Code = "not_allowed"
	Internal            Code = "internal"
)

// Reasons that only a site has.
const (
	Blocked             Code = "blocked"
	FeedExpired         Code = "feed_expired"
	ClockBehindFeed     Code = "clock_behind_feed"
	LockedUntilUnlocked Code = "locked_until_unlocked"
	WrongSetupCode      Code = "wrong_setup_code"
)

// Why a form did not create a secret.
const (
	FormSentTwice Code = "form_sent_twice"
	FormTooOld    Code = "form_too_old"
)

// Why a code that comes from neither an app nor a message was refused.
const (
	WrongRecoveryCode Code = "wrong_recovery_code"
	WrongOneTimeCode  Code = "wrong_one_time_code"
)

// Reasons that concern one field.
const (
	TooLong      Code = "too_long"
	Unacceptable Code = "unacceptable" // for a reason that has no code of its own
	Required     Code = "required"
	Taken        Code = "taken"
	UsernameForm Code = "username_form"
	EmailForm    Code = "email_form"
	PhoneForm    Code = "phone_form"
	PhoneCountry Code = "phone_country" // which gets no text messages
)

// Rules that a new password breaks. The numbers come from the page's PasswordRules.
const (
	MinLength      Code = "min_length"
	MaxLength      Code = "max_length"
	Upper          Code = "upper"
	Lower          Code = "lower"
	Digit          Code = "digit"
	Special        Code = "special"
	NameInPassword Code = "name_in_password"
	Common         Code = "common"
	Keyboard       Code = "keyboard"
	Reused         Code = "reused"
)

// PasswordRules are what a new password must be like. They are shown before somebody enters one.
type PasswordRules struct {
	MinLength, MaxLength         int // characters
	Upper, Lower, Digit, Special bool
	Passphrase                   int // the length from which these four do not apply; 0 = none
}

// passphrase marks a line in the list of rules that only informs. No password can break it.
const passphrase Code = "passphrase"

// rule is a line in the list of rules below a new password.
type rule struct {
	code   Code
	shown  bool // even if the password has not broken it
	broken bool
	text   string
}

// list returns the rules to show: those that can be met in advance, and all that were broken.
func (r PasswordRules) list(t *texts, faults []Fault) []rule {
	p := &t.Password
	var list []rule
	for _, rule := range []rule{
		{code: MinLength, shown: r.MinLength > 1, text: t.count(p.MinLength, r.MinLength)},
		{code: MaxLength, text: t.count(p.MaxLength, r.MaxLength)},
		{code: Upper, shown: r.Upper, text: p.Upper},
		{code: Lower, shown: r.Lower, text: p.Lower},
		{code: Digit, shown: r.Digit, text: p.Digit},
		{code: Special, shown: r.Special, text: p.Special},
		{code: passphrase, shown: r.Passphrase > 0 && (r.Upper || r.Lower || r.Digit || r.Special), text: t.count(t.Overview.Passphrase, max(r.Passphrase, r.MinLength))},
		{code: NameInPassword, text: p.NameInPassword},
		{code: Common, text: p.Common},
		{code: Keyboard, text: p.Keyboard},
		{code: Reused, text: p.Reused},
	} {
		rule.broken = slices.ContainsFunc(faults, func(f Fault) bool { return f.Code == rule.code })
		if rule.shown || rule.broken {
			list = append(list, rule)
		}
	}
	return list
}

// broken tells whether a password broke one of the rules.
func (r PasswordRules) broken(t *texts, faults []Fault) bool {
	return slices.ContainsFunc(r.list(t, faults), func(r rule) bool { return r.broken })
}

// of returns the sentences for one field.
func of(t *texts, faults []Fault, field string) []string {
	var said []string
	for _, f := range faults {
		if text := t.sentence(f); f.Field == field && text != "" {
			said = append(said, text)
		}
	}
	return said
}

// firstWrong returns the name of the first field with a fault, where the user should continue, or otherwise if there is
// none.
func firstWrong(faults []Fault, otherwise string) string {
	for _, f := range faults {
		if f.Field != "" {
			return f.Field
		}
	}
	return otherwise
}

// summary returns the sentences above a form: the faults that concern the whole form, or else a pointer to the marked
// fields.
func summary(t *texts, faults []Fault) []string {
	if said := of(t, faults, ""); said != nil || len(faults) == 0 {
		return said
	}
	return []string{t.Faults.CheckFields}
}

// sentence returns the words for a fault. Broken rules have none: the list of rules marks them.
func (t *texts) sentence(f Fault) string {
	s := &t.Faults
	switch f.Code {
	case WrongCredentials:
		return s.WrongCredentials
	case WrongCode:
		return s.WrongCode
	case WrongSentCode:
		return s.WrongSentCode
	case TooLong:
		return t.count(t.WrongText.TooLong, f.Most)
	case MailboxReset:
		return s.MailboxReset
	case AccountLocked:
		return fill(s.AccountLocked, "wait", t.wait(f.Wait))
	case AccountDisabled:
		return s.AccountDisabled
	case EmailUnconfirmed:
		return s.EmailUnconfirmed
	case PasswordExpired:
		return s.PasswordExpired
	case TooManyTries:
		return fill(s.TooManyTries, "wait", t.wait(f.Wait))
	case PasskeyRefused:
		return s.PasskeyRefused
	case PasskeyKnown:
		return s.PasskeyKnown
	case WrongPassword:
		return s.WrongPassword
	case LastAdmin:
		return s.LastAdmin
	case FactorNeeded:
		return s.FactorNeeded
	case PasskeyFailed:
		return s.PasskeyFailed
	case UnknownDevice:
		return s.UnknownDevice
	case SessionExpired:
		return s.SessionExpired
	case NoCookies:
		return t.Cookies.Refused
	case LinkExpired:
		return s.LinkExpired
	case OtherUser:
		return t.OldTab.OtherUser
	case PasskeyNeeded:
		return t.Faults.PasskeyNeeded
	case FormSentTwice:
		return t.Secrets.SentTwice
	case FormTooOld:
		return t.Secrets.TooOld
	case APIKeyRefused:
		return t.APIKeys.Refused
	case APIKeyNotRotated:
		return t.APIKeys.NotRotated
	case DevicePasswordRefused:
		return t.DevicePasswords.Refused
	case DevicePasswordNeedsFactor:
		return t.DevicePasswords.NeedsFactor
	case SSHKeyPrivate, SSHKeyCertificate, SSHKeyOptions, SSHKeySeveral, SSHKeyWeak, SSHKeyUnreadable, SSHKeyExists, SSHKeyName:
		return t.SSH.fault(f)
	case SetupLinkExpired:
		return t.Setup.LinkExpired
	case AccountExpired:
		return t.Step.AccountExpired
	case RegistrationClosed:
		return s.RegistrationClosed
	case Unavailable:
		return s.Unavailable
	case Busy:
		return t.Busy.TryAgain
	}
	return t.problemSentence(f.Code)
}

// problemSentence continues sentence with the reasons for which a page can't be opened.
func (t *texts) problemSentence(code Code) string {
	s := &t.Faults
	switch code {
	case NotFound:
		return s.NotFound
	case NotSetUp:
		return s.NotSetUp
	case BadRequest:
		return s.BadRequest
	case BrokenLink:
		return s.BrokenLink
	case NotAllowed:
		return s.NotAllowed
	}
	return t.providerSentence(code)
}

// providerSentence continues sentence with the faults of other identity providers.
func (t *texts) providerSentence(code Code) string {
	s := &t.Faults
	switch code {
	case ProviderFailed:
		return s.ProviderFailed
	case ProviderDenied:
		return t.ProviderDenial.Fault
	case ProviderUnproven:
		return t.SharedComputer.ProviderUnproven
	case ProviderOutsider:
		return s.ProviderOutsider
	case AddressAtProvider:
		return t.Domains.AtProvider
	case OutsideOrganization:
		return t.Domains.Outside
	case IdentityTaken:
		return s.IdentityTaken
	case IdentityOutdated:
		return s.IdentityOutdated
	case IdentityNeeded:
		return s.IdentityNeeded
	}
	return t.siteSentence(code)
}

// siteSentence is sentence for the reasons that only a site has.
func (t *texts) siteSentence(code Code) string {
	switch code {
	case Blocked:
		return t.Site.Blocked
	case FeedExpired:
		return t.Site.FeedExpired
	case ClockBehindFeed:
		return t.Site.ClockBehind
	case LockedUntilUnlocked:
		return t.HelpDesk.Locked
	case WrongSetupCode:
		return t.Site.WrongSetupCode
	}
	return t.fieldSentence(code)
}

// fieldSentence is sentence for the reasons that concern one field.
func (t *texts) fieldSentence(code Code) string {
	if sentence, known := t.groupSentence(code); known {
		return sentence
	}

	s := &t.Faults
	switch code {
	case Required:
		return s.Required
	case Unacceptable:
		return t.WrongText.Refused
	case WrongRecoveryCode:
		return t.WrongCodes.Recovery
	case WrongOneTimeCode:
		return t.WrongCodes.OneTime
	case Taken:
		return s.Taken
	case UsernameForm:
		return s.UsernameForm
	case EmailForm:
		return s.EmailForm
	case PhoneForm:
		return s.PhoneForm
	case PhoneCountry:
		return s.PhoneCountry
	case DevicePasswordName:
		return t.DevicePasswords.NameRefused
	case MinLength, MaxLength, Upper, Lower, Digit, Special, NameInPassword, Common, Keyboard, Reused:
		return ""
	}
	return s.Internal
}
