// Package render converts rows of the store to the API's types, for responses that several mounts share.
package render

import (
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var locksWithoutEnd = map[iam.Time]string{
	iam.LockedByAdministrator: "administrator",
	iam.LockedUntilUnlocked:   "failed_sign_ins",
}

// User is a user as others may see them, with names instead of ids.
func User(st *store.Store, now iam.Time, u iam.User) (out api.User, err error) {
	err = st.View(func(r *store.Reader) error {
		r.ShareRows()
		out = UserIn(r, now, u)
		return nil
	})
	return out, err
}

// UserIn is User for a caller who is already reading the state.
func UserIn(r *store.Reader, now iam.Time, u iam.User) api.User {
	out := api.User{
		ID:                 u.ID.String(),
		Username:           u.Username,
		Email:              u.Email,
		Profile:            api.Profile(u.Profile),
		FullName:           u.FullName(),
		IsActive:           u.ShownAsActive(),
		IsVerified:         u.Verified,
		IsSuperuser:        u.Superuser,
		IsOutsider:         u.Outsider,
		IsRobot:            u.Robot,
		Roles:              []string{},
		Scopes:             []string{},
		LastLogin:          TimeOrNull(u.LastLogin),
		LastUsed:           TimeOrNull(access.LastUsed(r, u)),
		CreatedAt:          u.CreatedAt.Std(),
		UpdatedAt:          u.UpdatedAt.Std(),
		ExternalID:         u.ExternalID,
		NoPassword:         iam.Unusable(u.PasswordHash),
		MustChangePassword: u.MustChangePassword,
		ExpiresAt:          TimeOrNull(u.ExpiresAt),
		DisabledUntil:      u.DisabledUntil.Std(),
		Fed:                u.Fed,
		SitePassword:       u.SitePassword,
		Blocked:            u.Blocked,
		LeftDirectory:      u.LeftDirectory,
	}
	if !out.NoPassword {
		out.PasswordExpiresAt = u.PasswordExpiresAt.Std()
	}
	if u.Suspended() {
		out.SuspendedBy = u.Suspension.By.Sources()
		out.CredentialsKeptUntil = u.Suspension.Since.Add(iam.SuspensionTime).Std()
	}
	if u.LockedAt(now) {
		out.LockedUntil, out.LockedBy = TimeOrNull(u.LockedUntil), locksWithoutEnd[u.LockedUntil]
	}

	if t, ok := r.EmailToken(iam.ChangeEmail, u.ID); ok && t.ExpiresAt > now {
		out.PendingEmail = t.Email
	}
	if link, ok := r.EmailToken(iam.SetupLink, u.ID); ok && access.SetupLinkWorks(access.Moment{State: r, Now: now}, link, u) {
		out.SetupLinkExpiresAt, out.SetupLinkDelivery = TimeOrNull(link.ExpiresAt), string(link.Unsent.State)
	}

	out.Owner = access.OwnerOf(r, u).String()
	out.Confirmation = confirmation(r, u)
	out.Hold = string(u.Hold)
	out.Organization = access.OrganizationName(r, u.Organization)
	out.NeedsSetupCode = access.NeedsFactorCode(r, u)
	out.PasswordLost = u.PasswordLost
	out.NoAccess = access.WhyNoAccess(r, u, now)
	out.HasSecondFactor = access.HasSecondFactor(r, u.ID)
	out.SelfRegistered = access.IsSelfRegistered(u)
	out.EmailInDoubt = access.AddressIsInDoubt(u)
	out.IsInvited = access.IsInvited(access.Moment{State: r, Now: now}, u)
	subject, current := access.Resolve(r, u), access.WithCurrentMemberships(r, u)
	out.Memberships = memberships(r, u)
	out.Roles = access.RoleNames(r, current.Roles)
	out.EffectiveRoles = subject.RoleNames()
	out.Scopes = subject.Scopes()
	out.Groups, out.EffectiveGroups = access.GroupNames(r, current.Groups), subject.GroupNames()
	return out
}

// confirmation returns nil unless an OpenID or SAML provider owns the account.
func confirmation(r *store.Reader, u iam.User) *api.Confirmation {
	if !u.OwnedByProvider() {
		return nil
	}

	until := func(limit access.OwnerLimit) time.Time {
		if end := access.LapsesAt(r, u, limit); end != iam.NoLapse {
			return end.Std()
		}
		return time.Time{}
	}
	return &api.Confirmation{
		ConfirmedAt:   u.Ownership.ConfirmedAt.Std(),
		SessionsUntil: until(access.LimitOfSessions),
		KeysUntil:     until(access.LimitOfKeys),
		SitesUntil:    until(access.LimitOfSites),
		AwaitsLink:    access.AwaitsLink(r, u),
	}
}

// TimeOrNull converts a time for a response. The zero time becomes nil, which is encoded as null.
func TimeOrNull(t iam.Time) *time.Time {
	if t == 0 {
		return nil
	}
	std := t.Std()
	return &std
}

// SingleUser returns the response about one user, and sets the ETag to that user's version.
func SingleUser(x *engine.Exchange, st *store.Store, user iam.User, index uint64) (api.User, error) {
	x.Reflects(index)
	x.Version(user.ID, user.Version)
	return User(st, x.Now, user)
}
