package settings

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

// Setting is one row of the table.
type Setting struct {
	Name    string // of the environment variable
	Default string // "" where there is none, or where it depends on other settings
	Doc     string
	Want    string // what a value looks like
	List    bool   // several values with commas between

	set func(*iam.Settings, string) error
	get func(*iam.Settings) string
}

// Set parses a value in the form that people write, and stores it in the settings.
func (s Setting) Set(into *iam.Settings, value string) error { return s.set(into, value) }

// Value returns the setting's value in the form that people write.
func (s Setting) Value(of iam.Settings) string { return s.get(&of) }

// All returns every row, in the order in which they are shown.
func All() []Setting { return slices.Clone(table) }

// Find returns the row of that name, in any letter case.
func Find(name string) (Setting, bool) {
	i := slices.IndexFunc(table, func(s Setting) bool { return strings.EqualFold(s.Name, name) })
	if i < 0 {
		return Setting{}, false
	}
	return table[i], true
}

// Defaults returns the settings with their documented defaults.
func Defaults() iam.Settings {
	var s iam.Settings
	for _, row := range table {
		if row.Default == "" {
			continue
		}
		if err := row.set(&s, row.Default); err != nil {
			panic("BUG: the default of " + row.Name + " is refused: " + err.Error())
		}
	}

	Settle(&s)
	return s
}

// Settle fills in derived settings: the issuer defaults to the public URL, or else to PlainIssuer.
func Settle(s *iam.Settings) {
	if s.Issuer == "" {
		s.Issuer = s.URL
	}
	if s.Issuer == "" {
		s.Issuer = PlainIssuer
	}
}

// Change returns the settings with new values, which are keyed by name. A nil value restores the default. changed has
// the names of the settings that differ now, in the order of the table. The error is an *iam.Error that names every
// invalid value.
func Change(was iam.Settings, values map[string]*string) (now iam.Settings, changed []string, err error) {
	now = was
	refusal := iam.Invalid("", "")
	refusal.Fields = nil
	byName := map[string]*string{}
	var named []string
	for name, value := range values {
		row, known := Find(name)
		_, twice := byName[row.Name]
		switch {
		case !known:
			refusal.Fields = append(refusal.Fields, iam.FieldError{Field: name, Message: "is not a cluster-wide setting"})
		case twice:
			refusal.Fields = append(refusal.Fields, iam.FieldError{Field: name, Message: "is there twice"})
		default:
			byName[row.Name] = value
			if value != nil || row.Name == PassphraseName {
				named = append(named, row.Name)
			}
		}
	}

	for _, row := range table {
		value, given := byName[row.Name]
		switch {
		case !given:
			continue
		case value == nil && row.Name == issuerName:
			now.Issuer = ""
			continue
		case value == nil:
			value = &row.Default
		case row.Name != issuerName: // services compare the issuer exactly
			value = new(typed.Line(*value))
		}

		if err := row.set(&now, *value); err != nil {
			refusal.Fields = append(refusal.Fields, iam.FieldError{Field: row.Name, Message: "must be " + row.Want})
		}
	}

	if refusal.Fields != nil {
		slices.SortFunc(refusal.Fields, func(a, b iam.FieldError) int { return strings.Compare(a.Field, b.Field) })
		return was, nil, refusal
	}

	HonorRequiredCharacters(&now, named)
	Settle(&now)

	if err := now.CheckAll(); err != nil {
		return was, nil, err
	}
	return now, Differing(was, now), nil
}

// Differing names the settings whose values are not the same.
func Differing(a, b iam.Settings) []string {
	return DifferingAmong(a, b, func(string) bool { return true })
}

// ValueChanges lists the old and new values of the settings that differ, for the audit log.
func ValueChanges(old, next iam.Settings) (changes []string) {
	for _, row := range table {
		if was, is := row.Value(old), row.Value(next); was != is {
			changes = append(changes, iam.TextChange(row.Name, was, is))
		}
	}
	return changes
}

// DifferingAmong compares only the chosen settings, which is much cheaper if they are few.
func DifferingAmong(a, b iam.Settings, isChosen func(name string) bool) []string {
	var names []string
	for _, row := range table {
		if isChosen(row.Name) && row.Value(a) != row.Value(b) {
			names = append(names, row.Name)
		}
	}
	return names
}
