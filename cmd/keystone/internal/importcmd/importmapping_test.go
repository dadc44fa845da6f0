//go:build clusters

package importcmd

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer/draft"
)

func TestQuestionsHaveNoDefaultAnswer(t *testing.T) {
	for _, c := range []struct {
		typed, want string
		takesValues bool
	}{
		{typed: "2\n", want: "ignored"},
		{typed: "\nyes\n3\nblocked\n", want: "blocked"},
		{typed: "1\n[1, 2]\n", want: "[1, 2]", takesValues: true},
		{typed: "\n"},
	} {
		q := draft.Question{
			Key:         "bans",
			Choices:     []draft.Choice{{Answer: "blocked"}, {Answer: "ignored"}},
			TakesValues: c.takesValues,
		}

		answer, err := askQuestion(t.Context(), bufio.NewReader(strings.NewReader(c.typed)), io.Discard, q)
		if (err != nil) != (c.want == "") || (err == nil && answer.String() != c.want) {
			t.Errorf("%q gives %s, %v", c.typed, answer, err)
		}
	}
}
