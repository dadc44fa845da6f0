package importfile

import (
	"regexp"
	"strings"
	"testing"
)

func TestOnlyABanOrAFirstDayHasAnEnd(t *testing.T) {
	const ldif = "dn: uid=ada\nuid: ada\npwdStartTime: 20990101000000Z\n"
	for text, want := range map[string]string{
		"uid,banned_until,valid_from\nada,2098-01-01,2099-01-01": disabled + " until=2099-01-01",
		"uid,valid_from,banned_until\nada,2099-01-01,2098-01-01": disabled + " until=2099-01-01",
		"uid,valid_from,banned_until\nada,2099-01-01,infinity":   disabled,
		"uid,banned_until,is_active\nada,2099-01-01,no":          disabled,
		"uid,deleted_at,banned_until\nada,2020-01-01,2099-01-01": disabled,
		"uid,pwdStartTime,is_active\nada,20990101000000Z,no":     disabled,
		ldif + "nsAccountLock: true\n":                           disabled,
		ldif + "shadowExpire: 0\n":                               disabled + " note=is_active",
		ldif + "userPassword: {CRYPT}!$6$salt$hash\n":            disabled + " note=password_hash",
	} {
		checkOutcome(t, text, text, want)
	}
}

func TestAdviceNeverReversesAColumn(t *testing.T) {
	offer := regexp.MustCompile(`to (\w+) \(the person`)
	for _, c := range []struct{ name, value, want string }{
		{"LockoutEnd", "2099-01-01 10:00:00+00", "blocked_until is_disabled"},
		{"LockoutEnd", "2020-01-01", "blocked_until is_disabled"},
		{"LockoutEndDateUtc", "1/2/2099", "blocked_until is_disabled"},
		{"locked_until", "infinity", "blocked_until is_disabled"},
		{"suspension_expires", "2099-01-01", "blocked_until is_disabled"},
		{"unlock_at", "2099-01-01", "blocked_until is_disabled"},
		{"locked_at", "2020-01-01", "is_disabled"},
		{"notBefore", "2099-01-01", "valid_from"},
		{"contractEnd", "2099-01-01", "expires_at is_disabled"},
		{"terminationDate", "2020-01-01", "expires_at is_disabled"},
		{"hrBlocked", "yes", "is_disabled is_active"},
		{"can_login", "false", "is_disabled is_active"},
		{"require_password_reset", "true", "must_change_password is_disabled"},
	} {
		for format, text := range filesWith(t, c.name, c.value) {
			refusal := read(text, Options{})

			var offered []string
			for _, match := range offer.FindAllStringSubmatch(refusal, -1) {
				offered = append(offered, match[1])
			}

			if got := strings.Join(offered, " "); got != c.want {
				t.Errorf("%s with %s: offers %q, want %q: %s", format, c.name, got, c.want, refusal)
			}
		}
	}
}

func TestEachOfferKeepsTheLockedOutPersonOut(t *testing.T) {
	for _, field := range (doubt{name: "LockoutEnd", isTime: true}).fittingFields() {
		for format, text := range filesWith(t, "LockoutEnd", "2099-01-01 10:00:00+00") {
			got := read(text, Options{Columns: map[string]string{"LockoutEnd": field}})
			if !strings.HasPrefix(got, disabled) {
				t.Errorf("%s with %s: %s", format, field, got)
			}
		}
	}
}
