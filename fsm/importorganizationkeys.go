package fsm

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// NamedOrganization is how a user's row names their organization. The zero value means none.
type NamedOrganization struct {
	// ID is the ImportedOrganizationID of the row's key, so that neither a new name nor a new title hides the organization.
	ID iam.ID `cbor:"1,keyasint,omitzero"`
	// Name and Title are for a new organization. The name may be taken, or be no valid name.
	Name  string `cbor:"2,keyasint,omitempty"`
	Title string `cbor:"3,keyasint,omitempty"`
	// Key is the row's key, if that is a valid name.
	Key string `cbor:"4,keyasint,omitempty"`
	// KeyMayBeTitle says that the source has no titles beside its keys.
	KeyMayBeTitle bool `cbor:"5,keyasint,omitempty"`
	// Spelling is for iam.Organization.ImportKey.
	Spelling string `cbor:"6,keyasint,omitempty"`
}

// MaxNameFromTitle leaves room for the suffix that keeps two organizations apart.
const MaxNameFromTitle = 40

// ImportedOrganizationID returns the ID of the organization that an import creates for a key.
func ImportedOrganizationID(key string) iam.ID {
	return iam.DerivedID("imported organization", iam.Fold(key))
}

func (n *NamedOrganization) check() error {
	if n == nil {
		return nil
	}
	return cmp.Or(
		iam.CheckText("organization", n.Key, 100),
		iam.CheckText("organization", n.Name, 100),
		iam.CheckText("organization", n.Spelling, 100),
		iam.CheckText("organization", n.Title, iam.MaxOrganizationTitle),
	)
}

// WhySpellingDiffers returns "" unless a key has found an organization only because letter case is ignored.
func WhySpellingDiffers(o iam.Organization, spelling string) string {
	if o.ImportKey == "" || slices.Contains([]string{o.ImportKey, o.Name, o.Title}, spelling) {
		return ""
	}

	return "differs only in letter case from \"" + o.ImportKey + "\", the key of the organization " + o.Name +
		". If they are one organization, use that spelling. Otherwise change the key"
}

// IsNone tells whether the user belongs to no organization.
func (n NamedOrganization) IsNone() bool { return n.ID.IsZero() }

// newOrganization returns the organization to create if there is no match.
func (n NamedOrganization) newOrganization(r *store.Reader) iam.Organization {
	o := iam.Organization{ID: n.ID, Name: n.Name, Title: n.Title, ImportKey: n.Spelling}
	if _, taken := r.OrganizationByName(o.Name); taken || iam.CheckOrganizationName(o.Name) != nil {
		o.Name = strings.TrimPrefix(o.Name+"-"+suffixes(o.ID)[0], "-")
	}
	return o
}

func (n NamedOrganization) mark() []byte {
	if n.IsNone() {
		return nil
	}

	mark := iam.MarkOfText(n.ID.String())
	return mark[:]
}

// OrganizationFinder finds the organizations that rows name. Titles have no index, so it reads them once.
type OrganizationFinder struct {
	Reader  *store.Reader
	byTitle map[string][]iam.ID
}

// Find returns the organization that is meant, if there is exactly one match. n may be nil.
func (f *OrganizationFinder) Find(n *NamedOrganization) (_ iam.Organization, matches int) {
	if n == nil || n.IsNone() {
		return iam.Organization{}, 0
	}

	if n.Key != "" {
		if o, exists := f.Reader.OrganizationByName(n.Key); exists && !f.isOnlyNamesake(o, n) {
			return f.unlessTitleIsShared(o, n)
		}
	}
	if o, exists := f.Reader.Organization(n.ID); exists {
		return o, 1
	}

	// Long titles may be equal only because they were cut.
	if !n.KeyMayBeTitle || utf8.RuneCountInString(n.Title) >= iam.MaxOrganizationTitle {
		return iam.Organization{}, 0
	}

	titled := f.withTitle(cmp.Or(n.Title, n.Key))
	if len(titled) != 1 {
		return iam.Organization{}, len(titled)
	}

	o, _ := f.Reader.Organization(titled[0])
	return o, 1
}

// isOnlyNamesake tells whether a text such as "Muller" has found another company, whose name was made from "Müller".
func (f *OrganizationFinder) isOnlyNamesake(o iam.Organization, n *NamedOrganization) bool {
	if n.Title == "" || o.ID == n.ID {
		return false
	}

	_, hasOwn := f.Reader.Organization(n.ID)
	if !n.KeyMayBeTitle { // an import names an organization after its title, which may be another's key
		isOther := hasOwn || (o.ID.IsDerived() && iam.Fold(o.Title) != iam.Fold(n.Title))
		return isOther && !f.Reader.CommandVersion().Predates(iam.SixImportRules)
	}
	return hasOwn || o.ID == ImportedOrganizationID(o.Title)
}

// unlessTitleIsShared guesses no customer from a text such as "Globex", if it is the title of several. The first of
// them has it as its name.
func (f *OrganizationFinder) unlessTitleIsShared(o iam.Organization, n *NamedOrganization) (_ iam.Organization, matches int) {
	if !n.KeyMayBeTitle || n.Title == "" {
		return o, 1
	}

	if titled := f.withTitle(n.Title); len(titled) > 1 {
		return iam.Organization{}, len(titled)
	}
	return o, 1
}

func (f *OrganizationFinder) withTitle(title string) []iam.ID {
	if f.byTitle == nil {
		f.byTitle = map[string][]iam.ID{}
		for _, o := range f.Reader.OrganizationsByID(iam.ID{}, iam.MaxOrganizations) {
			f.byTitle[iam.Fold(o.Title)] = append(f.byTitle[iam.Fold(o.Title)], o.ID)
		}
	}
	return f.byTitle[iam.Fold(title)]
}
