package admin

import (
	"fmt"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

// membershipEndFlags adds --for and --until. what is the thing that ends, such as "the membership".
func membershipEndFlags(cmd *cobra.Command, what string) {
	cmd.Flags().String("for", "", "duration of "+what+", such as 30m, 4h or 7d")
	cli.SetsField(cmd.Flags(), "until", "for")
	cmd.Flags().String("until", "", "last day of "+what+", such as 2030-06-30 (UTC). You can also give an RFC 3339 time, or \"never\" for no end date")
	cmd.MarkFlagsMutuallyExclusive("for", "until")
}

const reasonUsage = "why you make this change; the audit log keeps this text"

// readMembershipEnd reads --for and --until. It returns nil for no end, and whether one of the flags was given.
func readMembershipEnd(cmd *cobra.Command) (end *time.Time, given bool, err error) {
	f := cmd.Flags()
	switch length, until := f.Lookup("for"), f.Lookup("until"); {
	case length != nil && length.Changed:
		end, err = endAfter(length.Value.String(), time.Now())
		return end, true, err
	case until != nil && until.Changed:
		end, err = parseEnd("--until", until.Value.String())
		return end, true, err
	}
	return nil, false, nil
}

// endAfter parses the value of --for, which may have weeks and days, and returns the time that long after now.
func endAfter(text string, now time.Time) (*time.Time, error) {
	length, err := shorthand.ParseDuration(text)
	if err != nil || length < time.Second {
		return nil, cli.BadValue("for", "must be a length of time such as 30m, 4h, 1d12h or 2w")
	}
	return new(now.Add(length).Round(time.Second)), nil
}

// parseEnd parses a flag's value that is a time, or a day whose end is meant. It returns nil for "never".
func parseEnd(flag, text string) (*time.Time, error) {
	if text == "never" {
		return nil, nil
	}

	at, err := time.Parse(time.RFC3339, text)
	if day, notADay := time.Parse(time.DateOnly, text); notADay == nil {
		at, err = day.AddDate(0, 0, 1), nil
	}
	if at.Year() > 9999 { // 9999-12-31 means "no end" in many personnel systems
		return nil, fmt.Errorf("the date in \"%s %s\" is too far in the future. If you want no end date, use \"%s never\"", flag, text, flag)
	}
	if err != nil {
		return nil, fmt.Errorf("%s must be a day such as 2030-06-30, a time such as 2030-06-30T17:00:00+02:00, or the word \"never\"", flag)
	}
	return &at, nil
}

var inactiveMemberships = map[string]string{
	"ended":             "has ended",
	"provider_disabled": "inactive, because the provider is disabled",
	"not_linked":        "inactive, because the account is not linked to the provider",
}

// shownSource returns the source of a membership. If the membership is inactive, it adds the reason.
func shownSource(t api.MembershipTerms) string {
	source := strings.TrimSpace(t.Source + " " + t.Provider)
	if why := inactiveMemberships[t.State]; why != "" {
		return source + " (" + why + ")"
	}
	return source
}

func shownEnd(t api.MembershipTerms) string {
	if t.Until == nil {
		return ""
	}
	return shownExpiry(*t.Until)
}

// membershipRows lists a user's memberships that have an end time or come from a provider.
func membershipRows(u api.User) []table.Row {
	var lines []string
	for _, m := range u.Memberships {
		if m.Until == nil && m.Source != "provider" {
			continue
		}

		line := m.Group
		if m.Role != "" {
			line = "role " + m.Role
		}

		line += ": from " + shownSource(m.MembershipTerms)
		if m.Until != nil {
			line += ", ends " + shownEnd(m.MembershipTerms)
		}

		lines = append(lines, line)
	}

	if len(lines) == 0 {
		return nil
	}
	return []table.Row{{"memberships", strings.Join(lines, "\n")}}
}
