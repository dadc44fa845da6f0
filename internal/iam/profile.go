package iam

import (
	"maps"
	"regexp"
	"slices"
)

// Profile has a person's details other than their login names. api.Profile has the same fields in the same order, so
// the two types convert into each other, and the compiler finds a field that one of them lacks.
type Profile struct {
	FirstName   string `cbor:"5,keyasint,omitempty"`
	LastName    string `cbor:"6,keyasint,omitempty"`
	DisplayName string `cbor:"7,keyasint,omitempty"`
	Bio         string `cbor:"8,keyasint,omitempty"`

	// The fields below are called the extension. The schema of Keystone's predecessor has no columns for them, and they
	// need command version 2.

	Phone         string            `cbor:"27,keyasint,omitempty"` // E.164
	PhoneVerified bool              `cbor:"28,keyasint,omitempty"`
	Locale        string            `cbor:"29,keyasint,omitempty"` // BCP 47
	Attributes    map[string]string `cbor:"30,keyasint,omitempty"`
}

// ProfileChange is a partial update of a profile, in which nil leaves a field unchanged. It converts from
// api.ProfileChange.
type ProfileChange struct {
	FirstName     *string
	LastName      *string
	DisplayName   *string
	Bio           *string
	Phone         *string
	PhoneVerified *bool
	Locale        *string
	Attributes    *map[string]string
}

// The attributes that hold a restricted login shell. Unlike other attributes, they take access away.
const (
	ShellAttribute          = "loginShell"
	DirectoryShellAttribute = "directoryLoginShell"
)

// Bounds of the free attributes of a user.
const (
	MaxAttributes     = 50
	maxAttributeValue = 500  // characters
	maxAttributeBytes = 4096 // of all names and values together
)

var (
	phoneForm     = regexp.MustCompile(`^\+[1-9][0-9]{6,14}$`)
	localeForm    = regexp.MustCompile(`^[A-Za-z]{2,8}(-[A-Za-z0-9]{1,8})*$`)
	attributeForm = regexp.MustCompile(`^[A-Za-z0-9_.:-]{1,64}$`)
)

// ProfileText is one text of a profile with its rules.
type ProfileText struct {
	Field  string // its name in the API
	Value  *string
	Change *string // the new value; nil: unchanged
	Max    int     // characters
	IsName bool    // others see it in place of the person
}

// Texts lists the free texts of a profile, each with its part of a change.
func (p *Profile) Texts(c ProfileChange) []ProfileText {
	return []ProfileText{
		{"first_name", &p.FirstName, c.FirstName, 100, true},
		{"last_name", &p.LastName, c.LastName, 100, true},
		{"display_name", &p.DisplayName, c.DisplayName, 100, true},
		{"bio", &p.Bio, c.Bio, 10_000, false},
	}
}

// ForAdministrators returns a field of the change that only administrators may set, or "".
func (c ProfileChange) ForAdministrators() string {
	switch {
	case c.PhoneVerified != nil:
		return "phone_verified"
	case c.Attributes != nil:
		return "attributes"
	}
	return ""
}

// ChangeProfile applies a change without validating it. A new phone number is unverified, unless the change sets
// PhoneVerified.
func (p *Profile) ChangeProfile(c ProfileChange) {
	for _, text := range p.Texts(c) {
		if text.Change != nil {
			*text.Value = *text.Change
		}
	}

	if c.Phone != nil && *c.Phone != p.Phone {
		p.Phone, p.PhoneVerified = *c.Phone, false
	}
	if c.PhoneVerified != nil {
		p.PhoneVerified = *c.PhoneVerified
	}
	if c.Locale != nil {
		p.Locale = *c.Locale
	}

	if c.Attributes != nil {
		if p.Attributes = *c.Attributes; len(p.Attributes) == 0 {
			p.Attributes = nil
		}
	}
}

// CheckProfile returns the first validation error of the profile.
func (p *Profile) CheckProfile() error {
	for _, text := range p.Texts(ProfileChange{}) {
		if err := CheckText(text.Field, *text.Value, text.Max); err != nil {
			return err
		}
	}

	for _, err := range p.CheckExtension() {
		return err
	}
	return nil
}

// CheckExtension returns all validation errors of the extension's fields.
func (p *Profile) CheckExtension() (wrong []error) {
	if p.Phone != "" {
		if err := CheckPhone(p.Phone); err != nil {
			wrong = append(wrong, err)
		}
	}

	if p.PhoneVerified && p.Phone == "" {
		wrong = append(wrong, Invalid("phone_verified", "needs a phone number"))
	}
	if p.Locale != "" && (len(p.Locale) > 35 || !localeForm.MatchString(p.Locale)) {
		wrong = append(wrong, Invalid("locale", "must be a language tag such as en or de-AT"))
	}
	if err := checkAttributes(p.Attributes); err != nil {
		wrong = append(wrong, err)
	}
	return wrong
}

func checkAttributes(all map[string]string) error {
	if len(all) > MaxAttributes {
		return Invalid("attributes", "must have at most %d entries", MaxAttributes)
	}

	size := 0
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !attributeForm.MatchString(name) {
			return Invalid("attributes", "must have names of 1 to 64 letters, digits, dots, colons, underscores or hyphens")
		}
		if err := CheckText("attributes", all[name], maxAttributeValue); err != nil {
			return err
		}

		size += len(name) + len(all[name])
	}

	if size > maxAttributeBytes {
		return Invalid("attributes", "must be at most %d bytes in all", maxAttributeBytes)
	}
	return nil
}

// tidyExtension drops the invalid fields of an imported extension. They don't decide who may sign in.
func (p *Profile) tidyExtension(note func(field, reason string)) {
	for _, err := range p.CheckExtension() {
		field := err.(*Error).Fields[0].Field //nolint:errorlint,forcetypeassert // Invalid made it
		switch field {
		case "phone":
			p.Phone, p.PhoneVerified = "", false
		case "phone_verified":
			p.PhoneVerified = false
		case "locale":
			p.Locale = ""
		case "attributes":
			p.Attributes = nil
		}

		note(field, "is not valid in Keystone, and was left out")
	}
}

// Extended tells whether any field of the extension is set.
func (p *Profile) Extended() bool {
	return p.Phone != "" || p.PhoneVerified || p.Locale != "" || len(p.Attributes) > 0
}

// WithExtension is the profile with the extension of another one.
func (p Profile) WithExtension(of Profile) Profile {
	p.Phone, p.PhoneVerified, p.Locale, p.Attributes = of.Phone, of.PhoneVerified, of.Locale, of.Attributes
	return p
}

// ExtensionChange is the change that gives an empty profile this extension.
func (p Profile) ExtensionChange() (c ProfileChange) {
	if p.Phone != "" {
		c.Phone, c.PhoneVerified = &p.Phone, &p.PhoneVerified
	}
	if p.Locale != "" {
		c.Locale = &p.Locale
	}
	if len(p.Attributes) > 0 {
		c.Attributes = &p.Attributes
	}
	return c
}

// AttributeNames returns the names of the attributes, sorted.
func (p Profile) AttributeNames() []string { return slices.Sorted(maps.Keys(p.Attributes)) }

// MergeAttributes returns the attributes of both maps. Where a name is in both, the value comes from preferred.
func MergeAttributes(others, preferred map[string]string) map[string]string {
	both := map[string]string{}
	maps.Copy(both, others)
	maps.Copy(both, preferred)
	return both
}
