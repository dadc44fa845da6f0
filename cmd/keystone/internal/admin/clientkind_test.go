//go:build clusters

package admin

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

// consoleKinds returns the settings of each kind as the console's source spells them.
func consoleKinds(t *testing.T) map[string]string {
	t.Helper()
	source, err := os.ReadFile("../../../../web/console/src/clients/kinds.ts")
	if err != nil {
		t.Fatal(err)
	}

	shared, list, _ := strings.Cut(string(source), "export const kinds")
	list, _, _ = strings.Cut(list, "\n];")
	settings, kinds := regexp.MustCompile(`settings: \{.*\}`), map[string]string{}
	for _, entry := range strings.Split(list, `id: "`)[1:] {
		name, _, _ := strings.Cut(entry, `"`)
		kinds[name] = settings.FindString(strings.Replace(entry, "...installed", shared, 1))
	}
	return kinds
}

func asTypeScript(d *shorthand.ClientDefaults) string {
	if d == nil {
		return ""
	}

	text := fmt.Sprintf("client_type: %q, grant_types: %s, require_pkce: %t", d.Type, strings.ReplaceAll(fmt.Sprintf("%q", d.Grants), " ", ", "), d.PKCE)
	if d.Protocol != "" {
		text += fmt.Sprintf(", protocol: %q", d.Protocol)
	}
	if d.Linux {
		text += ", linux: true"
	}
	return "settings: { " + text + " }"
}

func TestKindsAreThoseOfTheConsole(t *testing.T) {
	console := consoleKinds(t)
	for _, kind := range shorthand.ClientKinds {
		if want, exists := console[kind.Name]; !exists || asTypeScript(kind.Defaults) != want {
			t.Errorf("--kind %s has\n%s\nbut the console has\n%s", kind.Name, asTypeScript(kind.Defaults), want)
		}
		delete(console, kind.Name)
	}

	if len(console) > 0 {
		t.Errorf("only the console has %v", console)
	}
}

func TestExamplesOfKinds(t *testing.T) {
	for _, kind := range shorthand.ClientKinds {
		flags := clientCreateCommand().Flags()
		err := flags.Parse(strings.Fields(exampleOfKind(kind)))
		if err == nil {
			err = checkKindFlags(flags)
		}
		if err != nil {
			t.Errorf("%s: %v", exampleOfKind(kind), err)
		}
	}
}

func TestFlagGroupsNameRealFlags(t *testing.T) {
	flags := clientCreateCommand().Flags()
	for _, group := range clientFlagGroups {
		for word := range strings.FieldsSeq(group.flags) {
			exists := false
			flags.VisitAll(func(flag *pflag.Flag) { exists = exists || clientFlagGroup{flags: word}.hasFlag(flag) })
			if !exists {
				t.Errorf("the help for %s names --%s, which does not exist", group.title, word)
			}
		}
	}
}
