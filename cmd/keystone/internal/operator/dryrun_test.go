//go:build clusters

package operator

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

func TestExplainFailedPreview(t *testing.T) {
	for want, refusal := range map[string]*client.Error{
		"needs the scope read:users": {Code: "insufficient_scope", Rule: api.RuleEndpointScope},
		"admin:roles":                {Code: "insufficient_scope", Description: "The token does not have the scope admin:roles."},
		"There is no such group.":    {Code: "not_found", Description: "There is no such group."},
	} {
		if err := ExplainFailedPreview(refusal); !strings.Contains(err.Error(), want) || client.CodeOf(err) != refusal.Code {
			t.Errorf("%v became %v, want %q", refusal, err, want)
		}
	}
}
