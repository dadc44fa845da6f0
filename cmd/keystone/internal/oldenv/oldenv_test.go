//go:build clusters

package oldenv

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// spellings have the value that python-dotenv reads for A.
var spellings = map[string]string{
	"A=x": "x", "  export A = x y \r\n": "x y", "B=1\rA=x\r": "x", "'A'=x": "x", "A=1\nA=2": "2", "A=1\nA": "",
	"A=x#y # z": "x#y", "A=#x": "#x", "A= # x": "", `A="x # y"# z`: "x # y", `A=x"y'`: `x"y'`, "A\u00a0=\u00a0x\u00a0": "x",
	`A=x\n$B`: `x\n$B`, `A="x\t\$\"\\"`: "x\t\\$\"\\", `A='x\n\'\\'`: `x\n'\`, "A=\"x\r\ny\"": "x\ny",
	"B=1\nA='${B}${C:-2}${HOME}'": "12/old", "B=\nA=x${B:-2}": "x", "A=${B": "${B", "A=${B:2}": "${B:2}",
}

func TestValuesAreThoseOfPython(t *testing.T) {
	for text, want := range spellings {
		all, bad := parseDotenv(text, map[string]string{"HOME": "/old"})
		if got := all["A"]; got.value != want || got.err != nil || bad != nil {
			t.Errorf("%q: got %+v and the bad lines %v, want %q", text, got, bad, want)
		}
	}

	for text, want := range map[string]error{"B=${C}\nA=${B}": errUnsetReference, "A=x\n" + strings.Repeat("A=${A}${A}\n", 100): errTooLong} {
		if all, _ := parseDotenv(text, nil); !errors.Is(all["A"].err, want) {
			t.Errorf("%.20q: got %v, want %v", text, all["A"].err, want)
		}
	}
}

func FuzzParseDotenv(f *testing.F) {
	for text := range spellings {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		all, _ := parseDotenv(text, nil)
		for name, v := range all {
			if name == "" || v.line < 1 || len(v.value) > len(text)+maxExpansion {
				t.Errorf("%q is %+v", name, v)
			}
		}
	})
}

const (
	key   = "0123456789abcdef0123456789abcdef"
	least = "DATABASE_URL=postgresql+asyncpg://app:pw@db.example/auth\nJWT_SECRET_KEY=" + key + "\n"
)

func readText(t *testing.T, text string, environment map[string]string) *Service {
	t.Helper()
	path := filepath.Join(t.TempDir(), ".env")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(path, environment)
}

func TestSettingsKeepTheirMeaning(t *testing.T) {
	for line, want := range map[string]string{
		"": "JWT_ALGORITHM=HS256", "JWT_ISSUER=": "JWT_ISSUER=keystone-auth", "jwt_issuer=x": "JWT_ISSUER=keystone-auth",
		"OTHER=${UNSET}": "HOST=0.0.0.0", "PORT=8_001.0": "PORT=8001", "PASSWORD_REQUIRE_DIGITS=Off": "PASSWORD_REQUIRE_DIGITS=false",
		"DEBUG=true": "DEBUG=", "ENVIRONMENT=development\nDEBUG=yes": "DEBUG=true", "DEFAULT_USER_ROLE=user": "DEFAULT_USER_ROLE=own-profile",
		`CORS_ORIGINS=["https://a.example"]`: `ALLOWED_ORIGINS=["https://a.example"]`, "RATE_LIMIT_LOGIN=9 per minute": "RATE_LIMIT_LOGIN=9/minute",
		"PASSWORD_MAX_AGE_DAYS=90": "PASSWORD_MAX_AGE_DAYS=",
	} {
		s := readText(t, "\ufeff"+least+line, nil)
		if name, value, _ := strings.Cut(want, "="); s.Values[name] != value || s.Problems != nil {
			t.Errorf("%q: got %q and %v, want %s", line, s.Values[name], s.Problems, want)
		}
	}
}

func TestAllProblemsAtOnce(t *testing.T) {
	s := readText(t, "JWT_SECRET_KEY=hunter2\nA='hunter2' x\nPORT=x\nJWT_ALGORITHM=HS512\nALLOWED_ORIGINS=*\nPASSWORD_MIN_LENGTH=20\nPASSWORD_MAX_LENGTH=10", nil)
	places, got := []string{":1: JWT_SECRET_KEY", ":2:", ":3: PORT", ":4: JWT_ALGORITHM", ":5: ALLOWED_ORIGINS", "PASSWORD_MIN_LENGTH", DatabaseURL}, fmt.Sprint(s.Problems)
	for _, place := range places {
		if !strings.Contains(got, place) {
			t.Errorf("%s is missing", place)
		}
	}

	if len(s.Problems) != len(places) || strings.Contains(got, "hunter2") {
		t.Error(got)
	}
}

func TestKeyFromTheEnvironment(t *testing.T) {
	other := map[string]string{SigningKey: key + "2"}
	if s := readText(t, least+"JWT_SECRET_KEY=", other); s.Values[SigningKey] != key+"2" || s.Problems != nil {
		t.Errorf("the environment's key is not used: %v", s.Problems)
	}
	if s := readText(t, least, other); len(s.Problems) != 1 {
		t.Errorf("two different keys give %v", s.Problems)
	}
}
