//go:build clusters

package admin

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/internal/node/applyfile"
)

// fieldsOfFlags has the flags that don't declare their field, and are not named after it.
var fieldsOfFlags = map[string]string{
	"public": "client_type", "ldap": "protocol", "saml-entity-id": "client_id", "tenant": "issuer",
	"certificate-file": "tls_client_auth_thumbprints", "mschapv2": "radius", "message-authenticator-optional": "radius",
}

func TestFileHasAFieldForEachFlag(t *testing.T) {
	var schema struct {
		Defs map[string]struct{ Properties map[string]any } `json:"$defs"`
	}
	if text, err := applyfile.Schema(); err != nil || json.Unmarshal(text, &schema) != nil {
		t.Fatal("the schema can't be read", err)
	}

	root := &cobra.Command{}
	root.AddCommand(Commands()...)
	setNothing := strings.Fields("ca config data dry-run fingerprint json output token-file url yes")
	for command, entry := range map[string]string{
		"client create": "ClientSpec", "group create": "GroupSpec", "role create": "RoleSpec",
		"scope create": "PatchScopeRequest", "provider create": "ProviderRequest", "webhook create": "WebhookSpec",
		"organization create": "OrganizationSpec", "site add": "SiteSpec", "site profile create": "SiteProfileSpec",
	} {
		cmd, rest, err := root.Find(strings.Fields(command))
		if err != nil || len(rest) > 0 {
			t.Fatalf("%s: %v %v", command, rest, err)
		}

		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			declared := strings.Join(flag.Annotations["request field"], "")
			path := cmp.Or(fieldsOfFlags[flag.Name], declared, strings.ReplaceAll(flag.Name, "-", "_"))
			field, _, _ := strings.Cut(path, ".")
			if schema.Defs[entry].Properties[field] == nil && !slices.Contains(setNothing, flag.Name) {
				t.Errorf("%s has --%s, but a file's %s has no field %s", command, flag.Name, entry, field)
			}
		})
	}
}
