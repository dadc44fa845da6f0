package hosted

import (
	"cmp"
	"errors"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/web/pages"
)

// missing returns a fault for each of the named fields that was left empty.
func missing(form map[string][]string, names ...string) (faults []pages.Fault) {
	for _, name := range names {
		if values := form[name]; len(values) == 0 || values[0] == "" {
			faults = append(faults, pages.Fault{Code: pages.Required, Field: name})
		}
	}
	return faults
}

// faultsOf turns a refusal into the faults that a form shows. It returns nil for an error that has no place in a form.
func faultsOf(err error, now iam.Time) []pages.Fault {
	var refusal *iam.Error
	if !errors.As(err, &refusal) {
		return nil
	}

	f := pages.Fault{Wait: refusal.RetryAfter}
	switch refusal.Code {
	case iam.ValidationError:
		return fieldFaults(refusal.Fields)
	case iam.InvalidGrant:
		f.Code = pages.WrongCredentials
		if iam.CauseOf(err) == iam.CauseLinkOutdated {
			f.Code = pages.IdentityOutdated
		}
		if iam.CauseOf(err) == iam.CauseOutsideOrganization {
			f.Code = pages.OutsideOrganization
		}
	case iam.AccountLocked:
		f.Code, f.Wait = pages.AccountLocked, max(time.Second, refusal.LockedUntil.Sub(now))
		if iam.LockHasNoEnd(refusal.LockedUntil) {
			f.Code, f.Wait = pages.LockedUntilUnlocked, 0
		}
	case iam.AccountDisabled:
		f.Code = pages.AccountDisabled
		if errors.Is(err, login.ErrUnconfirmed) {
			f.Code = pages.EmailUnconfirmed
		}
		if errors.Is(err, login.ErrExpired) {
			f.Code = pages.AccountExpired
		}
		if errors.Is(err, access.ErrVisitExpired) {
			f.Code = pages.VisitExpired
		}
		f.Code = cmp.Or(siteFaults[iam.CauseOf(err)], f.Code)
	case iam.PasswordExpired:
		f.Code = pages.PasswordExpired
	case iam.Conflict:
		f.Code = pages.Taken
	case iam.RateLimitExceeded:
		f.Code = pages.TooManyTries
	case iam.TemporarilyUnavailable:
		f.Code = pages.Unavailable
		if iam.IsBusy(err) {
			f.Code = pages.Busy
		}
	default:
		return nil
	}
	return []pages.Fault{f}
}

var ruleCodes = map[iam.Rule]pages.Code{
	iam.RuleUsername:       pages.UsernameForm,
	iam.RuleEmail:          pages.EmailForm,
	iam.RulePhone:          pages.PhoneForm,
	iam.RuleCountry:        pages.PhoneCountry,
	iam.RuleTaken:          pages.Taken,
	iam.RuleProviderDomain: pages.AddressAtProvider,
	iam.RuleMinLength:      pages.MinLength,
	iam.RuleMaxLength:      pages.MaxLength,
	iam.RuleUpper:          pages.Upper,
	iam.RuleLower:          pages.Lower,
	iam.RuleDigit:          pages.Digit,
	iam.RuleSpecial:        pages.Special,
	iam.RuleNameInPassword: pages.NameInPassword,
	iam.RuleCommon:         pages.Common,
	iam.RuleKeyboard:       pages.Keyboard,
	iam.RuleReused:         pages.Reused,
}

// fieldFaults turns field errors into the faults of a form.
func fieldFaults(fields []iam.FieldError) (faults []pages.Fault) {
	for _, f := range fields {
		code, known := ruleCodes[f.Rule]
		if !known {
			code = pages.Unacceptable
		}

		name := f.Field
		if name == fieldSetupCode { // which only the state machine can check
			code = pages.WrongSetupCode
		}
		if name == "new_password" { // as the API calls it
			name = "password"
		}

		faults = append(faults, pages.Fault{Code: code, Field: name})
	}
	return faults
}

// maxFactorName is the number of characters that the state machine allows in the name of a passkey.
const maxFactorName = 100

// explainLengths says which of the refused texts are too long. A refusal has no rule for that.
func (q *Request) explainLengths(faults []pages.Fault) []pages.Fault {
	limits := map[string]int{"name": maxFactorName}
	for _, text := range new(iam.Profile).Texts(iam.ProfileChange{}) {
		limits[text.Field] = text.Max
	}

	for i, f := range faults {
		most, limited := limits[f.Field]
		if f.Code == pages.Unacceptable && limited && utf8.RuneCountInString(q.Form.Get(f.Field)) > most {
			faults[i].Code, faults[i].Most = pages.TooLong, most
		}
	}
	return faults
}

// statusOf is the HTTP status of a form with faults.
func statusOf(faults []pages.Fault) int {
	if len(faults) == 0 {
		return http.StatusOK
	}

	switch faults[0].Code {
	case pages.TooManyTries:
		return http.StatusTooManyRequests
	case pages.Unavailable, pages.Busy:
		return http.StatusServiceUnavailable
	}
	return http.StatusUnprocessableEntity
}
