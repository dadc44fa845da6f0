package importfile

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// The outcomes for the person ada.
const (
	enabled    = "user ada"
	disabled   = "user ada disabled"
	lockedOut  = "user ada locked note=locked_until"
	expired    = "user ada expires=2020-01-01"
	newSecret  = "user ada must-change"
	notPerson  = "error: the file was read as"
	unreadable = "refused in"
	asks       = "error: line"
)

func workbook(t testing.TB, rows ...[]string) string {
	t.Helper()
	book := excelize.NewFile()
	for i, cells := range rows {
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &cells); err != nil {
			t.Fatal(err)
		}
	}

	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return saved.String()
}

// filesWith returns a file of each format in which ada has one more field.
func filesWith(t *testing.T, name, value string) map[string]string {
	rows := [][]string{{"uid", name}, {"ada", value}}
	var table strings.Builder
	csv.NewWriter(&table).WriteAll(rows)
	return map[string]string{
		"csv":  table.String(),
		"xlsx": workbook(t, rows...),
		"json": fmt.Sprintf(`[{"username":"ada",%q:%q}]`, name, value),
		"ldif": fmt.Sprintf("dn: uid=ada\nuid: ada\n%s: %s\n", name, value),
	}
}

func checkOutcome(t *testing.T, what, text, want string) {
	t.Helper()
	got := read(text, Options{})
	isError := strings.HasPrefix(want, "error: ") || strings.Contains(want, "refused in")
	if got != want && (!isError || !strings.HasPrefix(got, want)) {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func TestDirectoryAttributesKeepOutInEveryFormat(t *testing.T) {
	var covered []string
	for _, c := range []struct{ attribute, value, want string }{
		{"objectClass", "contact", notPerson},
		{"objectClass", "computer", notPerson},
		{"objectClass", "user", enabled},
		{"objectCategory", "CN=Computer,CN=Schema,CN=Configuration,DC=example,DC=com", notPerson},
		{"sAMAccountType", "805306369", notPerson},
		{"sAMAccountType", "805306368", enabled},
		{"userAccountControl", "512", enabled},
		{"userAccountControl", "66048", enabled},
		{"userAccountControl", "514", disabled},
		{"userAccountControl", "66050", disabled},
		{"userAccountControl", "4096", notPerson},
		{"userAccountControl", "normal", unreadable},
		{"msDS-User-Account-Control-Computed", "16", lockedOut},
		{"msDS-UserAccountDisabled", "TRUE", disabled},
		{"isDeleted", "TRUE", disabled},
		{"accountExpires", "0", enabled},
		{"accountExpires", "9223372036854775807", enabled},
		{"accountExpires", "132223104000000000", expired},
		{"lockoutTime", "0", enabled},
		{"lockoutTime", "132223104000000000", lockedOut},
		{"pwdLastSet", "0", newSecret},
		{"pwdAccountLockedTime", "000001010000Z", disabled},
		{"pwdAccountLockedTime", "20200101000000Z", lockedOut},
		{"pwdStartTime", "20990101000000Z", disabled + " until=2099-01-01"},
		{"pwdStartTime", "20200101000000Z", enabled},
		{"pwdEndTime", "20200101000000Z", expired},
		{"pwdReset", "TRUE", newSecret},
		{"shadowExpire", "18262", expired},
		{"shadowExpire", "-1", enabled},
		{"shadowMax", "90", enabled}, // these two keep somebody out only together: see TestPasswordsThatExpiredLongAgo
		{"shadowInactive", "0", enabled},
		{"shadowExpire", "0", disabled + " note=is_active"},
		{"accountUnlockTime", "0", disabled},
		{"shadowLastChange", "0", newSecret},
		{"sambaAcctFlags", "[DU         ]", disabled},
		{"sambaAcctFlags", "[W          ]", notPerson},
		{"sambaKickoffTime", "1577836800", expired},
		{"sambaKickoffTime", "2147483647", enabled},
		{"nsAccountLock", "true", disabled},
		{"nsAccountLock", "false", enabled},
		{"nsRoleDN", "cn=nsManagedDisabledRole,dc=example,dc=com", disabled},
		{"accountUnlockTime", "19700101000000Z", disabled},
		{"accountUnlockTime", "20990101000000Z", lockedOut},
		{"accountUnlockTime", "20200101000000Z", enabled},
		{"krbPrincipalExpiration", "20200101000000Z", expired},
		{"krbTicketFlags", "192", disabled},
		{"krbTicketFlags", "640", newSecret},
		{"krbTicketFlags", "128", enabled},
		{"entryDN", "uid=ada,cn=deleted users,cn=accounts,cn=provisioning,dc=example", disabled},
		{"entryDN", "uid=ada,cn=users,cn=accounts,dc=example", enabled},
		{"objectClass", "nsTombstone", notPerson},
		{"ds-pwp-account-disabled", "true", disabled},
		{"ds-pwp-account-activation-time", "20990101000000Z", disabled + " until=2099-01-01"},
		{"ds-pwp-account-expiration-time", "20200101000000.000Z", expired},
		{"loginDisabled", "TRUE", disabled},
		{"loginActivationTime", "20990101000000Z", disabled + " until=2099-01-01"},
		{"loginExpirationTime", "20200101000000Z", expired},
		{"lockedByIntruder", "TRUE", lockedOut},
		{"orclIsEnabled", "DISABLED", disabled},
		{"orclActiveStartDate", "20990101000000z", disabled + " until=2099-01-01"},
		{"orclActiveStartDate", "20200101000000z", enabled},
		{"orclActiveEndDate", "20200101000000z", expired},
		{"inetUserStatus", "Inactive", disabled},
		{"ibm-pwdAccountLocked", "true", disabled},
		{"zimbraAccountStatus", "closed", disabled},
		{"zimbraAccountStatus", "lockout", lockedOut},
		{"zimbraAccountStatus", "active", enabled},
		{"userPassword", "{CRYPT}!$6$salt$hash", disabled + " note=password_hash"},
		{"userPassword", "!{SSHA}aGFzaA==", disabled + " note=password_hash"},
		{"userPassword", "{SSHA}!aGFzaA==", disabled + " note=password_hash"},
		{"userPassword", "{CRYPT}!", enabled + " note=password_hash"},
		{"can_login", "false", asks},
		{"Sign-in-allowed", "False", asks},
		{"leavingDate", "2020-01-01", asks},
		{"lastWorkingDay", "2020-01-01", asks},
		{"deactivationDate", "2020-01-01", asks},
		{"activationDate", "2020-01-01", enabled},
		{"lastActive", "2020-01-01", enabled},
		{"msExchRecipientSoftDeletedStatus", "0", enabled},
		{"ProtectedFromAccidentalDeletion", "False", enabled},
		{"employeeStatus", "T", asks},
		{"accountState", "gone", asks},
		{"state", "blocked", asks},
		{"terminationDate", "2020-01-01", asks},
		{"state", "Ohio", enabled},
		{"passwordExpirationTime", "20200101000000Z", enabled},
	} {
		covered = append(covered, c.attribute)
		for format, text := range filesWith(t, c.attribute, c.value) {
			checkOutcome(t, fmt.Sprintf("%s with %s %s", format, c.attribute, c.value), text, c.want)
		}
	}

	for _, attribute := range accountstate.Attributes() {
		if !slices.Contains(covered, attribute) {
			t.Errorf("no case has the attribute %s", attribute)
		}
	}
}

func TestStatusWordsKeepOutInEveryTable(t *testing.T) {
	for _, c := range []struct{ header, value, want string }{
		{"Status", "ACTIVE", enabled},
		{"Status", "PROVISIONED", enabled},
		{"Status", "STAGED", disabled},
		{"Status", "SUSPENDED", disabled},
		{"Status", "DEPROVISIONED", disabled},
		{"Status", "LOCKED_OUT", lockedOut},
		{"Status", "PASSWORD_EXPIRED", newSecret},
		{"Status", "Password reset", newSecret},
		{"status", "Member", enabled},
		{"status", "Primary Owner", enabled},
		{"status", "Single-Channel Guest", enabled},
		{"status", "Deactivated", disabled},
		{"status", "Bot", notPerson},
		{"status", "blocked_pending_approval", disabled},
		{"Status", "Active (never signed in)", enabled},
		{"Status", "Active (locked)", unreadable},
		{"Status", "Member [deactivated]", unreadable},
		{"Status", "Suspended (password expired)", disabled},
		{"employeeStatus", "Active (suspended)", asks},
		{"employeeStatus", "Member", asks},
		{"Blocked", "admin", unreadable},
		{"Enabled", "False", disabled},
		{"LockedOut", "True", lockedOut},
		{"LockedOut", "False", enabled},
		{"accountExpires", "9.22337E+18", enabled},
		{"Block sign in (Yes/No) [accountEnabled] Required", "Yes", disabled},
		{"Anmeldung blockieren (Ja/Nein) [accountEnabled] Erforderlich", "Ja", disabled},
	} {
		for format, text := range filesWith(t, c.header, c.value) {
			if format != "ldif" {
				checkOutcome(t, fmt.Sprintf("%s with %s %s", format, c.header, c.value), text, c.want)
			}
		}
	}
}

func TestOtherFormatsKeepOut(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`{"realm":"a","users":[{"username":"ada"}]}`, disabled},
		{`{"realm":"a","users":[{"username":"ada","enabled":true}],"enabled":false}`, disabled + " note=is_active"},
		{`{"realm":"a","users":[{"username":"ada","enabled":true,"enabled":false}]}`, disabled + " note=json"},
		{`{"realm":"a","users":[{"username":"ada","enabled":true}],"users":[]}`, "error: line 1: the realm has the field \"users\" twice"},
		{`{"username":"ada","blocked":true}`, disabled},
		{`{"username":"ada","blocked":true,"blocked":false}`, "refused in 1, blocked: occurs twice"},
		{`{"username":"ada","app_metadata":{"disabled":true}}`, asks},
		{"users:\n  ada:\n    disabled: yes\n", disabled},
		{"users:\n  ada:\n    suspended: true\n", asks},
		{"ada:!$6$salt$hash\nbob:$1$\n", disabled + " note=password_hash\nuser bob note=password_hash"},
		{"dn: cn=Ada\nobjectClass: inetOrgPerson\ncn: Ada\nmail: ada@example.com\n", "refused in 1, username: is missing. The entry has neither a uid nor a password"},
		{"dn: cn=Ada\nobjectClass: person\nobjectClass: contact\nmail: ada@example.com\n", notPerson},
		{"sAMAccountName,objectClass\nada,user\npc,top;person;user;computer\nsales,group\n", enabled},
	} {
		checkOutcome(t, c.text, c.text, c.want)
	}
}

func TestUnknownStatusCanBeAnswered(t *testing.T) {
	for format, text := range filesWith(t, "hrBlocked", "yes") {
		for want, o := range map[string]Options{
			disabled: {Columns: map[string]string{"hrBlocked": "is_disabled"}},
			enabled:  {Columns: map[string]string{"hrBlocked": ""}},
		} {
			if got := read(text, o); got != want {
				t.Errorf("%s with %v: %s, want %s", format, o.Columns, got, want)
			}
		}

		if got := read(text, Options{IgnoreUnknownStatus: true}); got != enabled {
			t.Errorf("%s, ignoring it: %s", format, got)
		}
	}
}
