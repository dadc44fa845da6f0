package settings

import "testing"

// TestWhichValueIsStricter has a looser and a stricter value of every setting that travels to sites.
func TestWhichValueIsStricter(t *testing.T) {
	pairs := map[string][][2]string{
		"KEYSTONE_PASSWORD_GRANT": {{"true", "false"}}, "KEYSTONE_PERSONAL_API_KEYS": {{"true", "false"}}, "KEYSTONE_SECOND_FACTOR": {{"optional", "required"}},
		"KEYSTONE_KNOWN_DEVICE_DAYS": {{"30", "1"}, {"1", "0"}}, "MAX_LOGIN_ATTEMPTS": {{"5", "3"}, {"0", "1000"}}, "ACCOUNT_LOCKOUT_MINUTES": {{"15", "60"}},
		"ACCESS_TOKEN_EXPIRE_MINUTES": {{"15", "5"}}, "REFRESH_TOKEN_EXPIRE_DAYS": {{"30", "7"}}, "SERVICE_TOKEN_EXPIRE_MINUTES": {{"15", "5"}},
		"KEYSTONE_SIGN_IN_IDLE_MINUTES": {{"600", "480"}, {"480", "30"}}, "KEYSTONE_SIGN_IN_HOURS": {{"200", "168"}, {"168", "12"}},
		"KEYSTONE_SIGN_IN_REMEMBER_DAYS": {{"30", "1"}, {"1", "0"}}, "KEYSTONE_SESSION_LIMIT": {{"0", "20"}, {"3", "1"}},
		"KEYSTONE_SHARED_COMPUTER_IDLE_MINUTES": {{"60", "15"}, {"15", "5"}},

		"PASSWORD_MIN_LENGTH": {{"8", "12"}}, "PASSWORD_PREVENT_REUSE_COUNT": {{"0", "5"}}, "PASSWORD_MAX_AGE_DAYS": {{"0", "365"}, {"365", "90"}},
		"KEYSTONE_COMMAND_LINE_LOGIN":     {{"true", "false"}},
		"KEYSTONE_LOCKOUT_UNTIL_UNLOCKED": {{"false", "true"}},
		"PASSWORD_PASSPHRASE_LENGTH":      {{"20", "30"}, {"30", "0"}},
		"PASSWORD_REQUIRE_UPPERCASE":      {{"false", "true"}}, "PASSWORD_REQUIRE_LOWERCASE": {{"false", "true"}},
		"PASSWORD_REQUIRE_DIGITS": {{"false", "true"}}, "PASSWORD_REQUIRE_SPECIAL": {{"false", "true"}},
	}
	for _, name := range Defaults().Security().Names() {
		row, known := Find(name)
		if !known || pairs[name] == nil {
			t.Fatalf("%s travels, but is no setting or has no values here", name)
		}
		for _, pair := range pairs[name] {
			looser, stricter := Defaults(), Defaults()
			if row.Set(&looser, pair[0]) != nil || row.Set(&stricter, pair[1]) != nil {
				t.Fatalf("%s cannot be %q", name, pair)
			}
			more := stricter.Security().StricterThan(looser.Security())
			if len(more) != 1 || len(looser.Security().StricterThan(stricter.Security())) != 0 || row.Value(looser.WithSecurity(more)) != pair[1] {
				t.Errorf("%s=%s is not stricter than %s: %v", name, pair[1], pair[0], more)
			}
		}
	}
}
