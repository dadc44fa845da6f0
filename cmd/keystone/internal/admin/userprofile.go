package admin

import (
	"maps"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
)

// profileFlags are the flags for what is known about a person.
func profileFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.String("first-name", "", "first name")
	f.String("last-name", "", "last name")
	f.String("display-name", "", "display name")
	f.String("bio", "", "a few words about the person")
	f.String("phone", "", "phone number such as +4930123456; a new number counts as unconfirmed unless you add --phone-verified")
	f.Bool("phone-verified", false, "whether the phone number is confirmed")
	f.String("locale", "", "language tag, such as en or de-AT")
	f.StringToString("attribute", nil, "custom attribute as name=value; can be repeated; replaces all custom attributes")
}

// profileChange is what those flags say.
func profileChange(cmd *cobra.Command) (c api.ProfileChange, any bool) {
	any = readTexts(cmd, map[string]**string{
		"first-name": &c.FirstName, "last-name": &c.LastName, "display-name": &c.DisplayName, "bio": &c.Bio,
		"phone": &c.Phone, "locale": &c.Locale,
	})
	f := cmd.Flags()
	if f.Changed("phone-verified") {
		verified, _ := f.GetBool("phone-verified")
		c.PhoneVerified, any = &verified, true
	}
	if f.Changed("attribute") {
		attributes, _ := f.GetStringToString("attribute")
		c.Attributes, any = &attributes, true
	}
	return c, any
}

// profileRows are the lines about it that not everybody has.
func profileRows(p api.Profile) (rows []table.Row) {
	if p.Phone != "" {
		state := "unverified"
		if p.PhoneVerified {
			state = "verified"
		}
		rows = append(rows, table.Row{"phone", p.Phone + ", " + state})
	}
	if p.Locale != "" {
		rows = append(rows, table.Row{"locale", p.Locale})
	}
	for _, name := range slices.Sorted(maps.Keys(p.Attributes)) {
		rows = append(rows, table.Row{"attribute " + name, p.Attributes[name]})
	}
	return rows
}

// readTexts sets what was given, and tells whether anything was.
func readTexts(cmd *cobra.Command, flags map[string]**string) (any bool) {
	f := cmd.Flags()
	for name, into := range flags {
		if f.Changed(name) {
			text, _ := f.GetString(name)
			*into, any = &text, true
		}
	}
	return any
}
