package importmerge

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
)

func importUserDetails(u *iam.User, d api.UserDetails) {
	resource.ImportPlainUserFields(u, d)
	u.ConfirmedApart, u.ExpiresAt = iam.TimeOf(d.ConfirmedApart), iam.ExpiryOf(&d.ExpiresAt)
	u.DisabledUntil, u.PasswordExpiresAt = iam.ExpiryOf(&d.DisabledUntil), iam.ExpiryOf(&d.PasswordExpiresAt)
	u.Ownership.ConfirmedAt = iam.TimeOf(d.OwnerConfirmedAt)

	for _, hash := range d.PreviousHashes {
		kept, _ := secret.Keep(hash) // a hash that can't be verified is marked, and matches no password
		u.PreviousHashes = append(u.PreviousHashes, kept)
	}
}

func importClientDetails(c *iam.Client, d api.ClientDetails) {
	resource.ImportPlainFields(c, d)
	c.Registrant, c.ManageDigest, c.Hold = iam.Registrant(d.Registrant), d.RegistrationDigest, iam.Hold(d.Hold)
	c.Workload = resource.ReadWorkload(d.Workload)
	c.Associations = resource.MergeAssociations(iam.Associations{}, api.ClientOptions{
		AndroidApps:    api.To(d.AndroidApps),
		AppleApps:      api.To(d.AppleApps),
		PasskeyOrigins: api.To(d.PasskeyOrigins),
	})

	c.PreviousUntil = iam.TimeOf(d.PreviousSecretUntil)
	if c.PreviousHash, c.PreviousDigest = iam.ParseSecretForm(d.PreviousSecretHash); c.PreviousHash != "" {
		c.PreviousHash, _ = secret.Keep(c.PreviousHash)
	}

	for _, older := range d.OlderSecrets {
		hash, digest := iam.ParseSecretForm(older.Hash)
		if hash != "" {
			hash, _ = secret.Keep(hash)
		}
		c.OlderSecrets = append(c.OlderSecrets, iam.OldSecret{Digest: digest, Hash: hash, Until: iam.TimeOf(older.Until)})
	}

	if s := d.SAML; s != nil {
		c.SAML = &iam.SAML{
			LogoutURI:      s.LogoutURI,
			LogoutByForm:   s.LogoutByForm,
			Certificates:   s.Certificates,
			NameID:         s.NameID,
			SignedRequests: s.SignedRequests,
		}

		c.SAML.Unasked, c.SAML.Required, c.SAML.LogoutResponseURI = s.Unasked, s.Required, s.LogoutResponseURI
		for _, i := range s.Indexes {
			c.SAML.Indexes = append(c.SAML.Indexes, iam.SAMLIndex(i))
		}

		for _, a := range s.Attributes {
			c.SAML.Attributes = append(c.SAML.Attributes, iam.SAMLAttribute(a))
		}
	}
}

// importedFactor converts a second factor. An invalid ID or kind stays zero, so that the batch refuses the user.
func importedFactor(user iam.ID, f api.ImportFactor) iam.Factor {
	id, _ := iam.ParseID(f.ID)
	return iam.Factor{
		User:       user,
		ID:         id,
		Kind:       iam.FactorKind(max(0, slices.Index(iam.ImportFactorKinds[:], f.Kind))),
		Name:       f.Name,
		Credential: f.Credential,
		PublicKey:  f.PublicKey,
		Counter:    f.Counter,
		Synced:     f.Synced,
		Transports: f.Transports,
		Model:      f.Model,
		Codes:      f.CodeDigests,
		Phone:      f.Phone,
		Suspended:  f.Suspended,
		CreatedAt:  iam.TimeOf(f.CreatedAt),
		LastUsed:   iam.TimeOf(f.LastUsed),
	}
}
