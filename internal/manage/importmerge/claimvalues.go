package importmerge

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An import stores a value that a claim can't read, because the rest of its row may take access away.

// clientsWithAttributeClaims reads no client for a batch without attributes.
func (s Service) clientsWithAttributeClaims(r api.ImportRequest) (clients []iam.Client, err error) {
	isAttribute := func(field string) bool { return strings.HasPrefix(field, iam.AttributePrefix) }
	hasAttributes := func(u api.ImportUser) bool { return u.Attributes != nil || len(u.LostAttributes) > 0 }
	namesAttributes := r.Partial != nil && slices.ContainsFunc(r.Partial.Fields, isAttribute)
	if !namesAttributes && !slices.ContainsFunc(r.Users, hasAttributes) {
		return nil, nil
	}

	err = s.State.Read(func(reader *store.Reader) error {
		clients = reader.ClientsWithAttributeClaims()
		return nil
	})
	return clients, err
}

// spellHeadersAsClaims gives the attributes of a table the letter case of the claims that read them.
func spellHeadersAsClaims(r *api.ImportRequest, clients []iam.Client) {
	if r.Partial == nil || !r.Partial.HasHeaders {
		return
	}

	partial := *r.Partial
	partial.Fields = slices.Clone(partial.Fields)
	r.Partial = &partial

	for i, field := range partial.Fields {
		// Where several columns or claims differ only in case, the exact name decides.
		spellings := sourcesLike(field, clients)
		if len(spellings) != 1 || slices.Contains(partial.Fields, spellings[0]) {
			continue
		}

		partial.Fields[i] = spellings[0]
		from, to := field[len(iam.AttributePrefix):], spellings[0][len(iam.AttributeSource):]
		renameAttribute(r.Users, from, to)
		renameAttribute(r.RefusedUsers, from, to)
	}
}

// sourcesLike returns the sources of claims that are this attribute in some letter case.
func sourcesLike(field string, clients []iam.Client) (sources []string) {
	if !strings.HasPrefix(field, iam.AttributePrefix) {
		return nil
	}

	for i := range clients {
		for _, c := range clients[i].Claims {
			if strings.EqualFold(c.From, field) && !slices.Contains(sources, c.From) {
				sources = append(sources, c.From)
			}
		}
	}
	return sources
}

func renameAttribute(rows []api.ImportUser, from, to string) {
	for i := range rows {
		if rows[i].Attributes == nil {
			continue
		}

		attributes := maps.Clone(*rows[i].Attributes) // a file sends the same rows in its trials
		if value, has := attributes[from]; has {
			delete(attributes, from)
			attributes[to] = value
			rows[i].Attributes = &attributes
		}
	}
}

// withholdLostValues keeps the default of a claim from replacing a value that the source has, or was meant to have.
func withholdLostValues(rows []api.ImportUser, clients []iam.Client) {
	for _, c := range iam.TypedClaimsOf(clients) {
		isRead := func(name string) bool { return strings.EqualFold(name, c.Attribute) }
		withheld := iam.Profile{Attributes: map[string]string{c.Attribute: iam.WithheldValue}}

		for i := range rows {
			if slices.ContainsFunc(rows[i].LostAttributes, isRead) {
				sent := iam.ProfileChange(rows[i].ProfileChange).Profile()
				sent, _ = sent.WithFields([]string{iam.AttributePrefix + c.Attribute}, withheld)
				rows[i].Attributes = &sent.Attributes
			}
		}
	}
}

// thousandsForm is a number that a file with decimal commas means to be a thousand times as large.
var thousandsForm = regexp.MustCompile(`\.[0-9]{3}$`)

// noteClaimValues notes the source's values that a claim can't read, or may misread.
func (in *incomingBatch) noteClaimValues(r api.ImportRequest, clients []iam.Client) {
	isFile := r.Partial != nil

	for _, c := range iam.TypedClaimsOf(clients) {
		field := iam.AttributePrefix + c.Attribute
		if r.OnlyCredentials || (isFile && !slices.Contains(r.Partial.Fields, field)) {
			continue
		}

		for i := range in.batch.Users {
			u := &in.batch.Users[i].User
			note := iam.FieldError{Field: field}

			switch value := u.Attributes[c.Attribute]; {
			case c.CannotRead(value):
				note.Message = "is not " + c.Needs() + ", so " + c.Title() + " has no value"
			case isFile && thousandsForm.MatchString(value):
				note.Message = "has three digits after a dot, which " + c.Title() + " reads as decimal places. " +
					"If the dot separates thousands, remove it"
			default:
				continue
			}

			in.noteKept(iam.ImportUser, u.ID, []iam.FieldError{note})
		}
	}
}
