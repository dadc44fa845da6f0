package importmerge

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

var (
	accents      = regexp.MustCompile(`\p{Mn}`)
	betweenWords = regexp.MustCompile(`[^a-z0-9]+`)
	onlyDigits   = regexp.MustCompile(`^\d*$`)
)

// NamedOrganization reads the organization of a user's row. It returns nil if the row does not say.
func NamedOrganization(u api.UserDetails) *fsm.NamedOrganization {
	if u.Organization == nil {
		return nil
	}

	key := withSingleSpaces(*u.Organization)
	if key == "" {
		return &fsm.NamedOrganization{}
	}

	n := &fsm.NamedOrganization{ID: fsm.ImportedOrganizationID(key), KeyMayBeTitle: u.OrganizationTitle == nil}
	if name := strings.ToLower(key); iam.CheckOrganizationName(name) == nil {
		n.Key = name
	}
	n.Name = cmp.Or(n.Key, nameFromTitle(key))

	if key != n.Key {
		n.Title = key
	}
	if u.OrganizationTitle != nil {
		n.Title = cmp.Or(withSingleSpaces(*u.OrganizationTitle), n.Title)

		// A number as the name would be taken for the key of another tenant.
		if name := nameFromTitle(*u.OrganizationTitle); !isOpaque(name) {
			n.Name = name
		}
	}

	n.Title, _ = iam.TidyText(n.Title, iam.MaxOrganizationTitle)
	return n
}

func withSingleSpaces(text string) string { return strings.Join(strings.Fields(text), " ") }

// isOpaque tells whether a text is empty, a number or a UUID.
func isOpaque(text string) bool {
	_, err := iam.ParseID(text)
	return err == nil || onlyDigits.MatchString(text)
}

func nameFromTitle(title string) string {
	name := accents.ReplaceAllString(norm.NFKD.String(strings.ToLower(title)), "")
	name = betweenWords.ReplaceAllString(name, "-")

	return strings.Trim(name[:min(len(name), fsm.MaxNameFromTitle)], "-")
}

// namesOwnOrganization tells whether a file means an organization by a group's name. Its groups come before its people,
// whose rows would otherwise create it.
func namesOwnOrganization(r api.ImportRequest, g iam.Group) bool {
	_, _, isReserved := iam.SplitOrganizationGroup(g.Name)
	return isReserved && r.Partial != nil && slices.Contains(r.Partial.Fields, "organization")
}

// refuseAccidentalMoves stops an import that would take people out of their applications, only because its file has
// always had a column with the name of their employer.
func (p *partialBatch) refuseAccidentalMoves(r *api.ImportRequest) error {
	if !r.Partial.DetectedOrganization {
		return nil
	}

	isMoved := func(u api.ImportUser) bool {
		id, _ := iam.ParseID(u.ID)
		a := p.account(id)
		staysPut := a.Username == "" || !p.mayUpdate(a.ID) || p.hasSecondListRow(u.ID)
		if staysPut || !a.Organization.IsZero() || u.Organization == nil {
			return false
		}

		named := NamedOrganization(u.UserDetails)
		return named.MovesSince(a.record) && !named.IsNone() && whyKeyIsUnreadable(*u.Organization) == ""
	}
	if !slices.ContainsFunc(r.Users, isMoved) && !slices.ContainsFunc(p.Lookup, isMoved) {
		return nil
	}

	return iam.Errorf(iam.Conflict, "The file's column of organizations would move people of an earlier import into "+
		"organizations, whose people can use only the applications that admit them. "+
		"To do that, add --column COLUMN=organization. To ignore the column, add --column COLUMN=")
}

// whyKeyIsUnreadable returns "" unless a key may stand for several organizations, or for none.
func whyKeyIsUnreadable(key string) string {
	key = strings.TrimSpace(key)
	isSign := func(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }

	switch {
	case key == "":
	case strings.ContainsAny(key, ";|\n") || strings.ContainsAny(key[:1], "[{"):
		return "looks like a list or an object, but a person can belong to only one organization. Write only its key"
	case !strings.ContainsFunc(key, isSign) || slices.Contains(wordsForNone, iam.Fold(key)):
		return "is not the key of an organization. If the person belongs to none, leave the value empty"
	}
	return ""
}

var wordsForNone = []string{"n/a", "n.a.", "none", "null", "nil", "nan", "undefined", "unknown", "false", "true"}

// spellingOf returns a row's key as iam.Organization.ImportKey has it. The letter case of a UUID means nothing.
func spellingOf(key string) string {
	if key = withSingleSpaces(key); isOpaque(key) {
		return ""
	}

	key, _ = iam.TidyText(key, 100)
	return key
}

// whyKeyIsRefused returns "" if a row's key certainly means one organization, or none.
func whyKeyIsRefused(state *store.Reader, source string, u *api.ImportUser) string {
	named, spelling := NamedOrganization(u.UserDetails), spellingOf(*u.Organization)

	o, _ := state.Organization(named.ID)
	if reason := fsm.WhySpellingDiffers(o, spelling); reason != "" {
		return reason
	}

	reason := whyKeyIsUnreadable(*u.Organization)
	if reason == "" {
		return ""
	}
	if _, isName := state.OrganizationByName(named.Key); isName || !named.MovesSince(recordOf(state, source, u.ID)) {
		return ""
	}
	return reason
}

// settleOrganizations refuses the rows whose organization can't be read, and gives all groups their full names.
func (s Service) settleOrganizations(ctx context.Context, r *api.ImportRequest, settled *settledRows) error {
	isExport := r.ExactRoles && r.Partial == nil
	if isExport || len(r.Users)+len(r.RefusedUsers) == 0 {
		return nil
	}

	return s.State.ReadLatest(ctx, func(state *store.Reader) error {
		finder := &fsm.OrganizationFinder{Reader: state}
		dropUnreadableKey := func(u *api.ImportUser) (reason string) {
			if u.Organization == nil {
				return ""
			}
			if reason = whyKeyIsRefused(state, r.Source, u); reason != "" {
				u.Organization = nil
			}
			return reason
		}

		r.Users = slices.DeleteFunc(r.Users, func(u api.ImportUser) bool {
			reason := dropUnreadableKey(&u)
			if reason != "" {
				settled.refuse(iam.ImportUser, u.ID, "organization", "", reason)
				r.RefusedUsers = append(r.RefusedUsers, u)
			}
			return reason != ""
		})

		namesGroups := r.Partial == nil || slices.Contains(r.Partial.Fields, "groups")
		for _, users := range [][]api.ImportUser{r.Users, r.RefusedUsers} {
			for i := range users {
				dropUnreadableKey(&users[i])
				if namesGroups {
					UseFullGroupNames(finder, r.Source, &users[i])
				}
			}
		}
		return nil
	})
}

// UseFullGroupNames gives the groups of a row the names that they have here. For an organization's person, "Sales" is
// the organization's group, and "group/Sales" is the operator's.
func UseFullGroupNames(finder *fsm.OrganizationFinder, source string, u *api.ImportUser) {
	if len(u.Groups) == 0 {
		return
	}

	prefix, kept := groupPrefix(finder, source, u)
	fullName := func(name string) string {
		name = resource.GroupName(name)
		if _, _, isFull := iam.SplitOrganizationGroup(name); isFull || name == "" {
			return name
		}
		if short, isOperators := iam.CutGroupMark(name); isOperators {
			return short
		}
		if prefix == "" || kept(name) {
			return name
		}
		return prefix + name
	}

	u.Groups = each(u.Groups, fullName)
	for i := range u.Memberships {
		u.Memberships[i].Group = fullName(u.Memberships[i].Group)
	}
}

// groupPrefix returns how the groups of a row's organization begin, or "". kept tells whether a name still means the
// operator's group, because the import has given that membership already.
func groupPrefix(finder *fsm.OrganizationFinder, source string, u *api.ImportUser) (prefix string, kept func(string) bool) {
	state := finder.Reader
	named := NamedOrganization(u.UserDetails)
	if (named == nil || named.IsNone()) && len(state.OrganizationsByID(iam.ID{}, 1)) == 0 {
		return "", nil
	}

	record := recordOf(state, source, u.ID)
	stored, _ := state.User(record.ID)
	o, _ := state.Organization(stored.Organization)

	if named.MovesSince(record) {
		var matches int
		if o, matches = finder.Find(named); matches != 1 && !named.IsNone() {
			return iam.Organization{Name: named.Name}.NameOfGroup(""), func(string) bool { return false }
		}
	}

	if o.ID.IsZero() {
		return "", nil
	}

	// The same list as last time changes nothing, even if a membership was removed here.
	staysInside := o.ID == stored.Organization
	row := fsm.ImportedUser{Groups: groupNames(u.Groups)}
	isAsBefore := staysInside && slices.Contains(row.UnchangedFields(record, nil), "groups")

	return o.NameOfGroup(""), func(name string) bool {
		g, exists := state.GroupByName(name)
		terms, _ := stored.RecordedTerms(g.ID)
		return isAsBefore || (staysInside && exists && terms.Source == iam.SourceImport)
	}
}

// namesByID returns nil if there are no organizations.
func namesByID(all []fsm.NamedOrganization) map[string]string {
	if len(all) == 0 {
		return nil
	}

	names := map[string]string{}
	for _, o := range all {
		names[o.ID.String()] = o.Name
	}
	return names
}
