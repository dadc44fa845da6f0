package importfile

import (
	"encoding/base64"
	"strings"
	"testing"
)

func TestPasswordCountsAsAHashIfItNamesItsForm(t *testing.T) {
	bcrypt := "$2a$10$" + strings.Repeat(".", 53)
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	const imported, leftOut, locked = "user ada hash", "user ada note=password_hash", "user ada disabled note=password_hash"

	for _, c := range []struct{ value, want string }{
		{bcrypt, imported},
		{"{CRYPT}" + bcrypt, imported},
		{"pbkdf2_sha256$1000$saltsalt$" + encode(strings.Repeat("x", 32)), imported},
		{"!" + bcrypt, locked},
		{"*LK*", locked},
		{strings.Repeat("ab", 16), leftOut},
		{encode("\x00" + strings.Repeat("x", 48)), leftOut}, // has the shape of a hash of ASP.NET
		{"Pa$$word", leftOut},
		{"$ecret", leftOut},
	} {
		const entry = "dn: uid=ada,dc=example\nobjectClass: inetOrgPerson\nuid: ada\n"
		for _, file := range []string{
			entry + "userPassword: " + c.value,
			entry + "userPassword:: " + encode(c.value),
			"username,password\nada," + c.value,
		} {
			if got := read(file+"\n", Options{}); got != c.want {
				t.Errorf("%q is read as %q, want %q", file, got, c.want)
			}
		}
	}
}
