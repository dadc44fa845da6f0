package importfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/iam"
)

// findOrganizationKey reads a column such as org_name as the organization's key, unless another column has the key.
func findOrganizationKey(columns []column, certainty []int) {
	hasKey := slices.ContainsFunc(columns, func(c column) bool {
		return c.field == fieldOrganization || (c.field == "" && meanings[plainHeader(c.header)].field == fieldOrganization)
	})

	for i := range columns {
		if !hasKey && columns[i].field == fieldOrgTitle && certainty[i] == byVagueName {
			columns[i].field = fieldOrganization
		}
	}
}

// setOrganization reads a key, an object with a key and a title, or a list of one of these. The cluster refuses the rest.
func (r *row) setOrganization(cell string) {
	v := jsontext.Value(cell)
	if items := listItems(v); len(items) == 1 {
		v = items[0]
		cell = scalar(v)
	} else if names, isArray := splitArray(cell); isArray && len(names) <= 1 && len(items) == 0 && !isNestedJSON(cell) {
		cell = cmp.Or(names...)
	}

	r.user.Organization = &cell
	if v.Kind() != '{' || !v.IsValid() {
		return
	}

	object := r.fieldsOf(v)
	text := func(name string) string { return scalar(object.at(name)) }

	key := cmp.Or(text("id"), text("uuid"), text("key"), text("slug"), text("name"), cell)
	title := cmp.Or(text("display_name"), text("displayName"), text("title"), text("name"))

	r.user.Organization = &key
	if title != "" && title != key {
		r.user.OrganizationTitle = &title
	}
}

func (r *row) organization() string {
	if r.user.Organization == nil {
		return ""
	}
	return *r.user.Organization
}

// organizationName returns a text that two rows share if their new organizations would get the same name.
func (r *row) organizationName() string {
	if title := r.user.OrganizationTitle; title != nil && *title != "" {
		return plainHeader(*title)
	}
	return plainHeader(r.organization())
}

// organizationRank orders the keys with one title. A key that stands alone comes last, because it may be that title.
func (r *row) organizationRank() string {
	if r.user.OrganizationTitle == nil {
		return "2" + r.organization()
	}
	return "1" + r.organization()
}

// waitsForName holds a row back until the lowest key with the same title has come. So that key gets the plain name,
// whatever the order of the rows.
func (r *run) waitsForName(one *row) bool {
	if one.organization() == "" || one.refused() || !r.o.isReported {
		return false
	}

	name := one.organizationName()
	r.named[name] = r.named[name] || one.organizationRank() == r.file.lowestKeys[name]
	return !r.named[name]
}

// keySpellings has the first two spellings of each organization's key, by the folded key.
type keySpellings map[string][]string

func (s keySpellings) add(key string) {
	if known := s[iam.Fold(key)]; key != "" && len(known) < 2 && !slices.Contains(known, key) {
		s[iam.Fold(key)] = append(known, strings.Clone(key))
	}
}

// refuseUnclearKey refuses a row whose key may be another spelling of the same organization, or another company's key.
func (s keySpellings) refuseUnclearKey(one *row) {
	if known := s[iam.Fold(one.organization())]; len(known) > 1 {
		one.refuseOrganization(fmt.Sprintf("%q and %q differ only in letter case. If they are one organization, "+
			"use one spelling. Otherwise change one key", printable(slices.Min(known)), printable(slices.Max(known))))
	}
}

// refuseOrganization refuses a row, and leaves a known person in their organization.
func (r *row) refuseOrganization(reason string) {
	r.user.Organization = nil
	r.refuseReadable(iam.FieldError{Field: fieldOrganization, Message: reason})
}
