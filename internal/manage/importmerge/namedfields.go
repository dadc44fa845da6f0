package importmerge

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// keepValidFields removes each invalid attribute from the rows, because it would cost its row all other attributes.
func keepValidFields(rows []api.ImportUser, fields []string) (notes []api.ImportNote) {
	for i := range rows {
		sent := iam.ProfileChange(rows[i].ProfileChange)
		if sent.Attributes == nil {
			continue
		}

		valid, leftOut := iam.Profile{}.WithFields(fields, sent.Profile())
		rows[i].ProfileChange = api.ProfileChange(sent.WithExtension(valid))

		for _, field := range leftOut {
			rows[i].LostAttributes = append(rows[i].LostAttributes, field[len(iam.AttributePrefix):])
			notes = append(notes, api.ImportNote{
				Kind:    iam.ImportUser.String(),
				ID:      rows[i].ID,
				Outcome: api.ImportKept,
				Field:   field,
				Reason:  "was left out, because it is too long or has characters that are not allowed",
			})
		}
	}

	return notes
}

// omittable are the fields outside the profile that keep their marks while a partial source lacks them. Otherwise the
// return of their column would undo an edit that was made in Keystone.
var omittable = []string{
	"username", "email", "is_active", "phone_verified", "must_change_password", "expires_at", "roles", "groups",
	"password_expires_at",
}

// nameFields tells the state machine which fields of users the source has.
func (in *incomingBatch) nameFields(r api.ImportRequest) {
	if r.Partial != nil {
		in.batch.Omitted = iam.Without(omittable, r.Partial.Fields)
	}
	if slices.Contains(in.batch.Omitted, "is_active") {
		in.batch.Omitted = append(in.batch.Omitted, "disabled_until")
	}

	in.batch.NamesFields = r.ProfileFields != nil
	in.batch.ProfileFields = r.ProfileFields
	in.batch.PartialFields = profileFieldsOf(r.Partial)
}

// maxPartialFields bounds the marks that each user gets. A file names fewer fields.
const maxPartialFields = 256

// profileFieldsOf returns those fields of a partial source that belong to a profile.
func profileFieldsOf(partial *api.ImportPartial) []string {
	if partial == nil {
		return nil
	}

	fields := slices.DeleteFunc(slices.Clone(partial.Fields), func(field string) bool {
		return !iam.IsProfileText(field) && !iam.IsProfileField(field)
	})

	// This field, which nobody has, shows that the source is partial.
	if len(fields) == 0 {
		return []string{iam.AttributePrefix}
	}

	return fields[:min(len(fields), maxPartialFields)]
}
