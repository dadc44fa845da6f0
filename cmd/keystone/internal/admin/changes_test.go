//go:build clusters

package admin

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAReplacedListNamesTheRemovedEntries(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{`{"group_roles":["a=x","b=y"]}`, `{"group_roles":["c=z"]}`, `group_roles: added c=z; removed a=x, b=y`},
		{`{"android_apps":[{"package_name":"a"}]}`, `{}`, `android_apps: removed {"package_name":"a"}`},
		{
			`{"radius":{"attributes":[{"vlan":1},{"attribute":"6"}],"mschapv2":true}}`,
			`{"radius":{"attributes":[{"attribute":"6"},{"vlan":2}],"mschapv2":true}}`,
			`radius.attributes: added 2; removed 1`,
		},
		{`{"scopes":["a","b"]}`, `{"scopes":["b","a"]}`, `scopes: ["a","b"] → ["b","a"]`},
		{`{"attributes":{},"ended":["a"]}`, `{"attributes":{"ended":"May"}}`, `attributes.ended: none → "May"`},
	} {
		lines, err := changedFields(json.RawMessage(c.before), json.RawMessage(c.after))
		if got := strings.Join(lines, "\n"); err != nil || got != c.want {
			t.Errorf("got %s (%v), want %s", got, err, c.want)
		}
	}
}
