//go:build clusters

package operator

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
)

func TestRefusalNamesTheTypedArgument(t *testing.T) {
	for _, c := range []struct{ use, argument, field, want string }{
		{"create NAME", "Crew", "name", `the name "Crew" is not valid`},
		{"create APPLICATION", "wiki", "application", `the application "wiki" is not valid`},
		{"add NAME REQUEST", "ship", "name", `the name "ship" is not valid`},
		{"create NAME", "Crew", "description", "description is not valid"},
		{"update NAME", "Crew", "name", "name is not valid"}, // the argument is the old name
		{"extend CODE", "SECRET", "code", "the code is not valid"},
	} {
		cmd := &cobra.Command{Use: c.use}
		if err := cmd.ParseFlags([]string{c.argument}); err != nil {
			t.Fatal(err)
		}
		if got := describeProblem(t.Context(), cmd, nil, api.FieldProblem{Field: c.field, Message: "is not valid"}); got != c.want {
			t.Errorf("%s, field %s: got %q, want %q", c.use, c.field, got, c.want)
		}
	}
}
