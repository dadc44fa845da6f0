//go:build clusters

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEnvFile(t *testing.T) {
	const mail = "KEYSTONE_SMTP_USERNAME=relay\n"
	for text, want := range map[string]string{
		mail + "KEYSTONE_SMTP_PASSWORD=pa$SWORD#1":                                            "pa$SWORD#1",
		"\ufeff# mail\r\n" + mail + "export KEYSTONE_SMTP_PASSWORD = two words # comment\r\n": "two words",
		mail + `KEYSTONE_SMTP_PASSWORD=' ${a} \n# '`:                                          ` ${a} \n# `,
		mail + `KEYSTONE_SMTP_PASSWORD="a \"b\" \\" # c`:                                      `a "b" \`,
		mail + "KEYSTONE_SMTP_PASSWORD=first\nkeystone_smtp_password=last":                    "last",
		mail + "KEYSTONE_SMTP_PASSWORD=a\nPEM=\"b\nKEYSTONE_SMTP_PASSWORD=c\n\"\nURL=${HOST}": "a",
		mail + "KEYSTONE_SMTP_PASSWORD= # none":                                               "",
	} {
		if c, problem := loadFile(t, "", text); problem != "" || c.Mail.SMTP.Password.Reveal() != want {
			t.Errorf("%q sets %q, want %q: %s", text, c.Mail.SMTP.Password.Reveal(), want, problem)
		}
	}

	for text, want := range map[string]string{
		"PORT=1\nhunter2":                               "FILE:2: each line of a .env file must have the form NAME=VALUE, such as",
		"JWT_SECRET_KEY=\"hunter2":                      "FILE:1: JWT_SECRET_KEY has quotation marks",
		"JWT_SECRET_KEY='a'hunter2":                     "FILE:1: JWT_SECRET_KEY has quotation marks",
		"JWT_SECRET_KEY=${hunter2}":                     "FILE:1: JWT_SECRET_KEY refers to another variable",
		"JWT_SECRET_KEY=hunter2\nJWT_SECRET_KEY_FILE=a": "FILE:1: JWT_SECRET_KEY and JWT_SECRET_KEY_FILE are both set",
		"\nKEYSTONE_NAEM=a":                             "FILE:2: KEYSTONE_NAEM is not a setting: did you mean KEYSTONE_NAME?",
		"PORT=x":                                        "FILE:1: PORT must be",
	} {
		if _, problem := loadFile(t, "", text); !strings.HasPrefix(problem, want) || strings.Contains(problem, "hunter2") {
			t.Errorf("%q gives %q, want %q", text, problem, want)
		}
	}

	if c, problem := loadFile(t, "", "PORT=9000\nHOST=::1", "PORT=9001\r"); c.Node.HTTP != "[::1]:9001" {
		t.Errorf("the environment must win over the file, whatever its line ends: %s %s", c.Node.HTTP, problem)
	}
}

func TestUnreadEnvFile(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, ".env")
	for _, c := range []struct {
		text, named string
		remarks     int
	}{{"JWT_ISSUER=a", "", 1}, {"JWT_ISSUER=a", path, 0}, {"NEXTAUTH_URL=a", "", 0}} {
		writeSample(t, path, c.text)
		if got := UnreadEnvFile(folder, c.named); len(got) != c.remarks {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestVariablesInEnvFileGetAWarning(t *testing.T) {
	for value, warnings := range map[string]int{`$NAME`: 1, `"a-$name"`: 1, `'$NAME'`: 0, `"\$NAME"`: 0, `5$`: 0, `a # $NAME`: 0} {
		path := filepath.Join(t.TempDir(), "keystone.env")
		if err := os.WriteFile(path, []byte("OTHER=$HOME\nJWT_ISSUER="+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := EnvFileRemarks(t.TempDir(), path); len(got) != warnings {
			t.Errorf("%s: %q", value, got)
		}
	}
}

func FuzzEnvFile(f *testing.F) {
	f.Add("export PORT='1' # a\nHOST=\"a\\\"\nb\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		file, _ := parseEnvFile("f", text)
		for key, e := range file {
			if !isSetting(strings.ToUpper(key)) || e.Text == "" {
				t.Errorf("%q sets %s to %q", text, key, e.Text)
			}
		}
	})
}
