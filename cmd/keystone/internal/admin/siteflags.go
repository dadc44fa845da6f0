package admin

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

// definitionFlags defines the flags that sites and profiles share. They choose what is sent to a site.
func definitionFlags(f *pflag.FlagSet) {
	f.StringArray("group", nil, "members of this group can sign in at the site; can be repeated")
	cli.SetsField(f, "groups", "group")
	f.StringSlice("role", nil, "people with this role can sign in at the site; can be repeated")
	cli.SetsField(f, "roles", "role")
	f.StringSlice("client", nil, "client_id of an application to send to the site; can be repeated")
	cli.SetsField(f, "clients", "client")
	f.StringArray("admin-group", nil, "group whose members are administrators at the site; can be repeated. The members must also be able to sign in there, for example through --group or --role")
	cli.SetsField(f, "admin_groups", "admin-group")
	f.String("max-age", "", "how long a feed (the site's copy of users and applications) is valid, from 1h to 365d (default: 14d)")
	cli.SetsField(f, "max_age", "max-age")
	f.String("max-extension", "", "how long a code can keep an offline site working beyond --max-age: 1h to 90d, or 0 to allow no codes (default: 14d). See \"keystone site extension-code\"")
	cli.SetsField(f, "max_extension", "max-extension")
	f.String("emergency-extension", "", "how long two of an offline site's administrators can keep it working beyond --max-age, without a code: 1h to 90d, or 0 to forbid this (default: 0)")
	cli.SetsField(f, "emergency_extension", "emergency-extension")
	f.Bool("no-passwords", false, "send no password hashes to the site. People then sign in there with a passkey, or with a separate password that works only at the site")
	cli.SetsField(f, "no_passwords", "no-passwords")
	f.Bool("all-roles", false, "send each user to the site with all of their roles and groups. By default, the site gets a role or group only if you chose it, or if one of the site's applications uses it")
	cli.SetsField(f, "all_roles", "all-roles")
	f.StringArray("setting", nil, "override one of the main cluster's security settings at the site, in the form NAME=VALUE; can be repeated")
	cli.SetsField(f, "settings", "setting")
}

// selectionFlags defines the flags of a site: those of definitionFlags, and those that a profile does not have.
func selectionFlags(f *pflag.FlagSet) {
	definitionFlags(f)
	f.String("profile", "", "name of a profile (a configuration that sites share). The site gets the profile's groups, roles and applications, plus any that you choose for this site")
	f.StringArray("var", nil, "set a variable for the site, in the form NAME=VALUE; can be repeated. The value replaces {site.NAME} in application addresses such as https://wiki.{site.NAME}/")
	cli.SetsField(f, "variables", "var")
	f.String("site-url", "", "address at which people sign in at the site (default: the address in the site's request)")
	cli.SetsField(f, "url", "site-url")
}

// listEditFlags defines the --add- and --remove- flags, which change single entries of a list.
func listEditFlags(f *pflag.FlagSet) {
	definePairRemovals(f, "setting")
	if f.Lookup("var") != nil { // a profile has no variables
		definePairRemovals(f, "var")
	}

	selected := map[string]string{
		"group":  "groups whose members can sign in at the site",
		"role":   "roles whose holders can sign in at the site",
		"client": "applications that are copied to the site",
	}
	for _, list := range []string{"group", "role", "client"} {
		f.StringArray("add-"+list, nil, "add a "+list+" to the "+selected[list]+"; can be repeated")
		f.StringArray("remove-"+list, nil, "remove a "+list+" from the "+selected[list]+"; can be repeated")
	}
}

// siteValues has the current values of the lists and maps in which flags can change single entries.
type siteValues struct {
	api.SiteSelection
	variables, settings map[string]string
	withProfile         api.SiteSelection // the complete lists of a site that has a profile
}

func valuesOfSite(site api.Site) siteValues {
	own := api.SiteSelection{Roles: site.Roles, Groups: site.Groups, Clients: site.Clients, AdminGroups: site.AdminGroups}
	if site.Added != nil {
		return siteValues{SiteSelection: *site.Added, variables: site.Variables, withProfile: own}
	}
	return siteValues{SiteSelection: own, variables: site.Variables, settings: site.Settings}
}

func valuesOfProfile(p api.SiteProfile) siteValues {
	return siteValues{SiteSelection: p.SiteSelection, settings: p.Settings}
}

// selectionChange builds a change of a site from the flags. given reports whether any of these flags was set.
func selectionChange(f *pflag.FlagSet, now siteValues) (spec api.SiteSpec, given bool, err error) {
	f.Visit(func(flag *pflag.Flag) {
		var wrong error
		value := flag.Value.String()
		list, _ := f.GetStringSlice(flag.Name) // nothing for flags of other types
		switch flag.Name {
		case "group":
			spec.Groups = groupNames(f, flag.Name)
		case "admin-group":
			spec.AdminGroups = groupNames(f, flag.Name)
		case "role":
			spec.Roles = api.To(list)
		case "client":
			spec.Clients = api.To(list)
		case "max-age":
			spec.MaxAge.Sent = true
			spec.MaxAge.Value, wrong = parseFeedAge(value)
		case "max-extension":
			spec.MaxExtension, wrong = parseExtensionLimit(flag.Name, value, iam.DefaultMaxExtension)
		case "emergency-extension":
			spec.EmergencyExtension, wrong = parseExtensionLimit(flag.Name, value, 0)
		case "no-passwords":
			spec.NoPasswords = api.To(value == "true")
		case "all-roles":
			spec.AllRoles = api.To(value == "true")
		case "setting", "remove-setting":
			spec.Settings, wrong = editedPairs(f, "setting", now.settings, strings.ToUpper)
		case "var", "remove-var":
			spec.Variables, wrong = editedPairs(f, "var", now.variables, strings.TrimSpace)
		case "profile":
			spec.Profile = api.To(value)
		case "site-url":
			spec.URL = api.To(value)
		case "name":
			spec.Name = api.To(value)
		case "add-group", "remove-group", "add-role", "remove-role", "add-client", "remove-client":
		default:
			return
		}

		given = true
		err = errors.Join(err, wrong)
	})

	err = errors.Join(err, editList(f, "group", now.Groups, now.withProfile.Groups, &spec.Groups),
		editList(f, "role", now.Roles, now.withProfile.Roles, &spec.Roles), editList(f, "client", now.Clients, now.withProfile.Clients, &spec.Clients))
	return spec, given, err
}

// editList applies --add-LIST and --remove-LIST.
func editList(f *pflag.FlagSet, list string, now, withProfile []string, into *api.Patch[[]string]) error {
	added, _ := f.GetStringArray("add-" + list)
	removed, _ := f.GetStringArray("remove-" + list)
	if len(added)+len(removed) == 0 {
		return nil
	}

	if into.Sent {
		return replacedAndEditedError(list)
	}

	var key func(string) string
	if list == "group" {
		key = iam.Fold
	}

	kept, missing := editEntries(now, added, removed, key)
	if all, _ := f.GetBool("all"); !all && len(missing) > 0 {
		if _, notInProfile := editEntries(withProfile, nil, missing[:1], key); len(notInProfile) == 0 {
			return fmt.Errorf("can't remove the %s %q, because the site gets it from a profile. To remove it from all sites with that profile, use \"keystone site profile update\"", list, missing[0])
		}
		return fmt.Errorf("can't remove the %s %q, because it is not one of the selected %[1]ss", list, missing[0])
	}

	*into = api.To(kept)
	return nil
}

// editedPairs applies flags of the form NAME=VALUE to a copy of the current values.
func editedPairs(f *pflag.FlagSet, flag string, now map[string]string, normalize func(string) string) (api.Patch[map[string]string], error) {
	next := map[string]string{}
	if !cli.Cleared(f, flag) {
		maps.Copy(next, now)
	}

	forAllSites, _ := f.GetBool("all")
	for _, name := range givenValues(f, "remove-"+flag) {
		if _, has := now[normalize(name)]; !has && !forAllSites {
			return api.Patch[map[string]string]{}, fmt.Errorf("there is no %s %q, so nothing was changed", flag, name)
		}
		delete(next, normalize(name))
	}

	for _, pair := range givenValues(f, flag) {
		name, value, _ := strings.Cut(pair, "=")
		if name == "" || strings.TrimSpace(value) == "" {
			return api.Patch[map[string]string]{}, cli.BadValue(flag,
				"must be NAME=VALUE. To remove an entry in an update, pass --remove-%s NAME", flag)
		}
		next[normalize(name)] = value
	}
	return api.To(next), nil
}

func shownPairs(pairs map[string]string) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		lines = append(lines, name+"="+pairs[name])
	}
	return strings.Join(lines, "\n")
}

const wholeDay = 24 * time.Hour

// parseFeedAge returns seconds. An empty text is 0, which stands for the default.
func parseFeedAge(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	age, err := shorthand.ParseDuration(text)
	if err != nil || age < iam.MinFeedAge || age > iam.MaxFeedAge {
		return 0, cli.BadValue("max-age", "must be from 1h to 365d, such as 14d or 36h")
	}
	return int64(age / time.Second), nil
}

// parseExtensionLimit returns seconds. An empty text stands for the usual limit.
func parseExtensionLimit(flag, text string, usual time.Duration) (api.Patch[int64], error) {
	limit, err := shorthand.ParseDuration(text)
	if text == "" {
		limit, err = usual, nil
	}
	if err != nil || (limit != 0 && (limit < time.Hour || limit > iam.MaxFeedExtension)) {
		return api.Patch[int64]{}, cli.BadValue(flag, "must be 0, or from 1h to 90d, such as 7d")
	}
	return api.To(int64(limit / time.Second)), nil
}

// shownFeedAge formats seconds in the form that --max-age accepts, such as 14d. It returns "none" for 0.
func shownFeedAge(seconds int64) string {
	age := time.Duration(seconds) * time.Second
	switch {
	case age == 0:
		return "none"
	case age%wholeDay == 0:
		return fmt.Sprintf("%dd", age/wholeDay)
	case age%time.Hour == 0:
		return fmt.Sprintf("%dh", age/time.Hour)
	}
	return age.String()
}
