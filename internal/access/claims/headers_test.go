package claims_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestEachCutHeaderIsDescribed(t *testing.T) {
	client := &iam.Client{AccessRules: iam.AccessRules{Claims: []iam.Claim{{Name: "groups"}}}}
	describe := func(count int) []string {
		names := slices.Repeat([]string{strings.Repeat("x", 24)}, count)
		return claims.DescribeCutHeaders(client, names, names, map[string]any{"groups": names})
	}

	if warnings := describe(122); warnings != nil {
		t.Errorf("all values fit, but: %q", warnings)
	}
	for _, header := range []string{"X-Auth-Roles", "X-Auth-Scope", "X-Auth-Claim-Groups"} {
		if said := fmt.Sprint(describe(221)); !strings.Contains(said, header+" has only 122 of 221 values") {
			t.Errorf("%s is missing from %s", header, said)
		}
	}
}

func TestCutHeaderSaysSoWithinItsLimit(t *testing.T) {
	const limit = claims.DefaultHeaderKiB << 10
	long := func(bytes int) string { return strings.Repeat("x", bytes) }
	mark := len(claims.Truncated)

	for name, c := range map[string]struct {
		names []string
		want  string
	}{
		"exactly full":         {[]string{"a", long(limit - 2)}, "a " + long(limit-2)},
		"one byte more":        {[]string{"a", long(limit - 1), "b"}, "a (truncated)"},
		"a single long name":   {[]string{long(limit + 1)}, "(truncated)"},
		"room for the mark":    {[]string{long(limit - mark - 1), long(20)}, long(limit-mark-1) + " (truncated)"},
		"no room for the mark": {[]string{"a", long(limit - mark - 2), long(20)}, "a (truncated)"},
		"a line break":         {[]string{"a\r\nb"}, "a  b"},
	} {
		if got, _ := claims.AppendNames([]byte("Name: "), c.names, claims.DefaultHeaderKiB); string(got) != "Name: "+c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}
