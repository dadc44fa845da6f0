package importmerge

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// APIKeyOf converts the row of an API key. It leaves out the scopes that no key can have, and notes that. An invalid hash
// or owner gives a key that the command refuses.
func APIKeyOf(row api.ImportAPIKey) (k fsm.ImportedAPIKey, notes []iam.FieldError) {
	name, _ := iam.TidyText(strings.Join(strings.Fields(row.Name), " "), 100)
	k.APIKey = iam.APIKey{
		ID:        iam.NewID(), // applications see it, so it must tell nothing about a weak secret
		Service:   row.ClientID != "",
		ClientID:  cmp.Or(row.ClientID, row.Application),
		Name:      name,
		ExpiresAt: iam.TimeOf(row.ExpiresAt),
		LastUsed:  iam.TimeOf(row.LastUsed),
	}

	if withSingleSpaces(row.Organization) != "" {
		named := api.UserDetails{Organization: &row.Organization}
		if row.OrganizationTitle != "" {
			named.OrganizationTitle = &row.OrganizationTitle
		}

		k.Organization, k.Roles = NamedOrganization(named), row.Roles
		k.Organization.Spelling = spellingOf(row.Organization)
	}

	k.Owner, _ = iam.ParseID(row.UserID)
	k.Digest, _ = hex.DecodeString(row.KeyHash)
	if k.Check() != nil {
		k.Name = "Imported key"
	}
	if !row.ExpiresAt.IsZero() {
		k.ExpiresAt = max(k.ExpiresAt, 1) // 0 would mean no end
	}

	k.Scope = slices.DeleteFunc(slices.Clone(row.Scopes), func(scope string) bool {
		return iam.APIKey{Name: k.Name, Scope: []string{scope}}.Check() != nil
	})
	if len(k.Scope) < len(row.Scopes) {
		notes = append(notes, iam.FieldError{
			Field:   "scopes",
			Message: "a scope was left out, because its name is not valid or it opens Keystone's own API",
		})
	}
	return k, notes
}

func (in *incomingBatch) apiKey(row api.ImportAPIKey) {
	k, notes := APIKeyOf(row)
	if len(row.KeyHash) != hex.EncodedLen(sha256.Size) || len(k.Digest) != sha256.Size { // it may be a plain key
		in.refuse(iam.ImportAPIKey.String(), "", "key_hash", "must be a SHA-256 hash in hexadecimal")
		return
	}

	if reason := whyKeyIsUnreadable(row.Organization); reason != "" {
		in.refuse(iam.ImportAPIKey.String(), iam.ImportedKeyID(k.Digest).String(), "organization", reason)
		return
	}

	in.noteKept(iam.ImportAPIKey, iam.ImportedKeyID(k.Digest), notes)
	in.batch.APIKeys = append(in.batch.APIKeys, k)
}
