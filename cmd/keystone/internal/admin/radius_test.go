//go:build clusters

package admin

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
)

func TestRADIUSFlags(t *testing.T) {
	const vlan, filter = `{"vlan":1}`, `{"attribute":"11","text":"old"}`
	for flag, want := range map[string]string{
		"--vlan=a=b=20":                  `{"attributes":[` + filter + `,{"group":"a=b","vlan":20}]}`,
		"--vlan=":                        `{"attributes":[` + filter + `]}`,
		"--radius-attribute=6:integer=0": `{"attributes":[` + vlan + `,{"attribute":"6","integer":0}]}`,
		"--radius-attribute=Deck 2=9.1:text=shell:priv-lvl=15": `{"attributes":[` + vlan + `,{"group":"Deck 2","attribute":"9.1","text":"shell:priv-lvl=15"}]}`,
		"--radius-attribute=11:text=a=1:text=b":                `{"attributes":[` + vlan + `,{"attribute":"11","text":"a=1:text=b"}]}`,
		"--disconnect-port=none":                               `{"attributes":[` + vlan + `,` + filter + `],"no_disconnect":true}`,
		"--vlan==20":                                           "", "--vlan=Crew=4095": "", "--radius-attribute=9.1=x": "", "--radius-attribute=6:integer=-1": "", "--disconnect-port=0": "",
		"--radsec-certificate=radius_test.go": "",
	} {
		f, o := pflag.NewFlagSet("", pflag.ContinueOnError), api.RADIUSOptions{Attributes: []api.RADIUSAttribute{{VLAN: 1}, {
			Attribute: "11",
			Text:      "old",
		}}}

		radiusFlags(f)
		f.Parse([]string{flag})
		err := readRADIUSFlags(f, &o)
		if got, _ := json.Marshal(o); (err != nil) != (want == "") || (err == nil && string(got) != want) {
			t.Errorf("%s: %s, %v", flag, got, err)
		}
	}
}

func TestRADIUSRulesAreEditedOneByOne(t *testing.T) {
	const before = "Crew=20 99 Crew=11:text=crew 11:text=all"
	for flags, want := range map[string]string{
		"--add-vlan=Guests=30 --add-vlan=Deck=40":  "Crew=20 Guests=30 Deck=40 99 Crew=11:text=crew 11:text=all",
		"--add-vlan=crew=20":                       before,
		"--add-vlan=Crew=21":                       "Crew=21 99 Crew=11:text=crew 11:text=all",
		"--add-vlan=98":                            "Crew=20 98 Crew=11:text=crew 11:text=all",
		"--remove-vlan=CREW=20":                    "99 Crew=11:text=crew 11:text=all",
		"--remove-vlan=99 --add-vlan=Guests=30":    "Crew=20 Crew=11:text=crew 11:text=all Guests=30",
		"--add-radius-attribute=Crew=11:text=more": "Crew=20 99 Crew=11:text=crew Crew=11:text=more 11:text=all",
		"--add-radius-attribute=Crew=6:integer=7":  before + " Crew=6:integer=7",
		"--remove-radius-attribute=11:text=all":    "Crew=20 99 Crew=11:text=crew",

		"--remove-vlan=Crew=21":                 `"Crew=21" is not in the list ["Crew=20" "99"]`,
		"--remove-radius-attribute=11:text=ALL": "is not in the list",
		"--add-vlan=Crew":                       "must be GROUP=ID or ID",
		"--vlan=1 --add-vlan=Crew=2":            "cannot be combined",
	} {
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		radiusFlags(f)
		defineRADIUSRuleEdits(f)
		if err := f.Parse(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}

		o := api.RADIUSOptions{Attributes: []api.RADIUSAttribute{
			{Group: "Crew", VLAN: 20},
			{VLAN: 99},
			{Group: "Crew", Attribute: "11", Text: "crew"},
			{Attribute: "11", Text: "all"},
		}}
		if err := readRADIUSFlags(f, &o); err != nil {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %s", flags, err, want)
			}
			continue
		}

		var rules []string
		for _, rule := range o.Attributes {
			rules = append(rules, radiusRuleText(rule))
		}
		if got := strings.Join(rules, " "); got != want {
			t.Errorf("%s: %s, want %s", flags, got, want)
		}
	}
}
