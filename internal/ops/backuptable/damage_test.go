package backuptable

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestRowIsLeftOutOnlyForLastingDamage(t *testing.T) {
	for name, c := range map[string]struct {
		err      pgconn.PgError
		failures int
		want     string
	}{
		"a damaged page":          {pgconn.PgError{Severity: "ERROR", Code: "XX001"}, 9, "left out"},
		"a damaged value":         {pgconn.PgError{Severity: "ERROR", Code: "XX000", Routine: "palloc"}, 9, "left out"},
		"a passing error":         {pgconn.PgError{Severity: "ERROR", Code: "XX000", Routine: "lookup"}, 1, "read"},
		"a pooler that hangs up":  {pgconn.PgError{Severity: "FATAL", Code: "XX000"}, 9, "error"},
		"a pooler that stays":     {pgconn.PgError{Severity: "ERROR", Code: "XX000"}, 9, "error"},
		"a server that breaks up": {pgconn.PgError{SeverityUnlocalized: "PANIC", Code: "XX001"}, 9, "error"},
	} {
		got := "left out"
		err := aroundDamage([]int{1}, func([]int) error {
			if c.failures--; c.failures >= 0 {
				return &c.err
			}
			got = "read"
			return nil
		})
		if err != nil {
			got = "error"
		}

		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
