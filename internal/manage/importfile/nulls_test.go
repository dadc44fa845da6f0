package importfile

import (
	"strings"
	"testing"
)

func TestNullForEverybody(t *testing.T) {
	for _, c := range []struct {
		members    string // of the first of two people
		field      string
		isProvided bool
		isReported bool
	}{
		{`"attributes.tier": null`, "attributes.tier", false, true},
		{`"phone": null`, fieldPhone, false, false},
		{`"roles": null`, fieldRoles, false, true},
		{`"memberOf": null`, fieldGroups, false, true},
		{`"groups": null, "memberOf": "CN=Sales"`, fieldGroups, true, false},
	} {
		text := `[{"username": "ada", ` + c.members + `}, {"username": "bob"}]`
		f, err := open(text, Options{})
		if err != nil {
			t.Fatal(err)
		}

		isReported := false
		for what := range f.left {
			isReported = isReported || strings.HasPrefix(what, "null in "+c.field)
		}

		if f.provided[c.field] != c.isProvided || isReported != c.isReported {
			t.Errorf("with %s, the file has %v, and leaves %v", c.members, f.provided, f.left)
		}
	}
}
