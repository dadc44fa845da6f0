package source

import (
	"fmt"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// AsTimed converts the value to the type that the rule needs. A text that is not a valid time counts as the most
// restrictive time.
func AsTimed(a postgres.Column, rule string) postgres.Column {
	if rule == mapping.Blocked && strings.HasPrefix(a.Type, "time ") { // a time of day can only be set or not
		a.Expression, a.Category = Gate{Column: a}.Name()+"::text", "S"
	}

	unreadable := map[string]string{
		mapping.ValidUntil:    "-infinity",
		mapping.PasswordUntil: "-infinity",
		mapping.BlockedUntil:  "infinity",
		mapping.ValidFrom:     "infinity",
	}[rule]
	if a.Category == "S" && unreadable != "" {
		a.Expression = "coalesce(" + InstantOf(a) + ", CASE WHEN lower(" + Gate{Column: a}.Name() + ") NOT IN (" + postgres.Literals(NotSet) + ") THEN timestamptz '" + unreadable + "' END)"
		a.Type, a.Category = "timestamp with time zone", "D"
	}
	return a
}

// InstantOf returns the SQL that converts the value to a time, or to null. Numbers are seconds or milliseconds since
// 1970, and 0 means never.
func InstantOf(a postgres.Column) string {
	name := Gate{Column: a}.Name()
	ofNumber := fmt.Sprintf("CASE WHEN %[1]s::float8 BETWEEN 1 AND 1e11 THEN to_timestamp(%[1]s::float8) WHEN %[1]s::float8 BETWEEN 1e11 AND 1e14 THEN to_timestamp(%[1]s::float8 / 1000) END", name)
	switch {
	case a.Category == "N":
		return "(" + ofNumber + ")"
	case a.Category == "S":
		const iso = `^[1-9]\d{3}-(0[1-9]|1[0-2])-[0-3]\d([ T][\d:.]+ ?(Z|UTC|[-+][\d:]+)?)?$`
		return fmt.Sprintf(`(CASE WHEN %[1]s ~ '%[2]s' THEN %[1]s::timestamptz WHEN %[1]s ~ '^\d{9,13}$' THEN %[3]s END)`, name, iso, ofNumber)
	case a.Category == "D" && !strings.HasPrefix(a.Type, "time "):
		return name + "::timestamptz"
	}
	return "NULL::timestamptz"
}

// EarliestEnd is the SQL for the time at which the first of the gates closes, or null.
func EarliestEnd(gates []Gate) string {
	all := []string{"NULL::timestamptz"}
	for _, g := range gates {
		if g.Means.Rule == mapping.ValidUntil {
			all = append(all, InstantOf(g.Column))
		}
	}
	return "least(" + strings.Join(all, ", ") + ")"
}

// planTimes writes the SQL for two times of a row: until when its gates keep it out, and when its password expires.
// The first is null if no gate does, and infinity if one of them has no end. The second is null once it has passed.
func (t *Table) planTimes() {
	outUntil, passwordEnd := []string{"NULL::timestamptz"}, []string{"NULL::timestamptz"}
	for _, g := range t.Gates {
		closed, _ := g.SQL()
		at, end := InstantOf(g.Column), "timestamptz 'infinity'"

		switch g.Means.Rule {
		case mapping.Deleted, mapping.Verified, mapping.SecondFactor, mapping.MustChange:
			continue
		case mapping.PasswordUntil:
			passwordEnd = append(passwordEnd, "CASE WHEN NOT "+closed+" THEN "+at+" END")
			continue
		case mapping.BlockedUntil, mapping.ValidFrom:
			end = "coalesce(" + at + ", " + end + ")"
		case mapping.ValidUntil:
			if t.Spec == schema.Users { // the expiry keeps them out, if readEnd can read it
				closed += " AND coalesce(" + at + " < '1971-01-02', true)"
			}
		}

		if t.Spec == schema.Users || t.Spec == schema.Clients {
			outUntil = append(outUntil, "CASE WHEN "+closed+" THEN "+end+" END")
		}
	}

	t.outUntil = "greatest(" + strings.Join(outUntil, ", ") + ")"
	t.passwordEnd = "least(" + strings.Join(passwordEnd, ", ") + ")"
}

// addTimes gives a user the times of the gates. u must not be disabled by those gates yet.
func (r *Row) addTimes(u *api.ImportUser) {
	if iam.EndsLater(iam.TimeOf(u.PasswordExpiresAt), iam.TimeOf(r.passwordEnd)) {
		u.PasswordExpiresAt = r.passwordEnd
	}

	switch {
	case u.Active && r.out:
		u.Active, u.DisabledUntil = false, r.outUntil
	case u.Active:
		u.DisabledUntil = time.Time{}
	case r.out && iam.EndsLater(iam.TimeOf(r.outUntil), iam.TimeOf(u.DisabledUntil)): // an export has a time too
		u.DisabledUntil = r.outUntil
	}

	if r.unknownStatus {
		u.DisabledUntil = time.Time{}
	}
}

// AnyClosed returns the SQL condition that at least one of the gates is closed.
func AnyClosed(gates []Gate) string {
	conditions := make([]string, len(gates))
	for i, g := range gates {
		conditions[i], _ = g.SQL()
	}
	return postgres.AnyOf(conditions)
}
