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
