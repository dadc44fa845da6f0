package export

import (
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// detailsText returns the value for a column named details: JSON, or nil if there are no details.
func detailsText(details any) any {
	if text := schema.JSONText(details); text != "{}" {
		return text
	}
	return nil
}

// RoleDetails returns the fields of a role that have no documented column.
func RoleDetails(r *iam.Role) api.RoleDetails {
	return api.RoleDetails{
		SecondFactor:  r.SecondFactor,
		DirectoryName: r.DirectoryName,
		ExternalID:    r.ExternalID,
		Protected:     r.Protected,
		BuiltIn:       r.BuiltIn,
	}
}

// ownerConfirmedAt is zero while SCIM confirms the person, so that an unchanged account gives an unchanged row.
func ownerConfirmedAt(r *store.Reader, u iam.User) time.Time {
	if at := access.ConfirmedAt(r, u); u.OwnedByProvider() && at != iam.NoLapse {
		return at.Std()
	}
	return time.Time{}
}

// UserDetails leaves out the fields that have their own column in keystone_users.
func UserDetails(u *iam.User) api.UserDetails {
	d := resource.ExportPlainUserFields(u)
	d.ConfirmedApart, d.ExpiresAt = u.ConfirmedApart.Std(), u.ExpiresAt.Std()
	d.DisabledUntil, d.PasswordExpiresAt = u.DisabledUntil.Std(), u.PasswordExpiresAt.Std()
	d.OwnerConfirmedAt = u.Ownership.ConfirmedAt.Std()
	return d
}

// ClientDetails leaves out the fields that have their own column in keystone_clients.
func ClientDetails(c *iam.Client) api.ClientDetails {
	d := resource.ExportPlainFields(c)
	d.Audiences = nil
	d.Registrant = string(c.Registrant)
	d.RegistrationDigest = c.ManageDigest
	d.Hold = string(c.Hold)
	d.Workload = resource.DescribeWorkload(c)
	if d.Workload != nil {
		d.Workload.HasBearerToken = false // the token is never exported
	}

	for _, older := range c.OlderSecrets {
		d.OlderSecrets = append(d.OlderSecrets, api.OlderSecret{
			Hash:  iam.SecretForm(older.Hash, older.Digest),
			Until: older.Until.Std().UTC(),
		})
	}

	d.PasskeyOrigins = c.PasskeyOrigins
	for _, app := range c.AndroidApps {
		d.AndroidApps = append(d.AndroidApps, api.AndroidApp{PackageName: app.Package, Fingerprints: app.Fingerprints})
	}

	for _, app := range c.AppleApps {
		d.AppleApps = append(d.AppleApps, api.AppleApp{TeamID: app.Team, BundleID: app.Bundle})
	}

	if s := c.SAML; s != nil {
		d.SAML = &api.ImportSAML{
			LogoutURI:      s.LogoutURI,
			LogoutByForm:   s.LogoutByForm,
			Certificates:   s.Certificates,
			NameID:         s.NameID,
			SignedRequests: s.SignedRequests,
		}

		d.SAML.Unasked = s.Unasked
		d.SAML.Required = s.Required
		d.SAML.LogoutResponseURI = s.LogoutResponseURI
		for _, i := range s.Indexes {
			d.SAML.Indexes = append(d.SAML.Indexes, api.ImportSAMLIndex(i))
		}

		for _, a := range s.Attributes {
			d.SAML.Attributes = append(d.SAML.Attributes, api.ImportSAMLAttribute(a))
		}
	}
	return d
}

func (s *State) exportedSSHKeys(user iam.ID) (keys []api.ImportSSHKey) {
	for _, k := range s.SSHKeysOf(user) {
		keys = append(keys, api.ImportSSHKey{
			ID:           k.ID.String(),
			Name:         k.Name,
			PublicKey:    k.Line(),
			SecondFactor: k.SecondFactor,
			CreatedAt:    k.CreatedAt.Std(),
		})
	}
	return keys
}
