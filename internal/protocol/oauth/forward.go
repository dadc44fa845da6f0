package oauth

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AdmitForwarded applies the access rules of an application behind a proxy to a valid token, which may have been
// issued through another client.
func (s *Service) AdmitForwarded(c *token.Claims, app *iam.Client) error {
	if err := checkForwardedToken(c, app); err != nil {
		return err
	}
	if !s.isMeantFor(c, app) {
		return s.NotMeantFor(c, app)
	}
	if !dependsOnUser(c, app) || s.View.Admits(app, c, s.Now()) {
		return nil
	}

	// The view does not know the reason for a refusal.
	return s.State.Read(func(r *store.Reader) error {
		r.ShareRows()
		return s.admitForwardedUser(r, c, app)
	})
}

// AdmitsKnown tells whether AdmitForwarded is sure to succeed, without reading the store. False is not a refusal.
func (s *Service) AdmitsKnown(c *token.Claims, app *iam.Client, now iam.Time) bool {
	if checkForwardedToken(c, app) != nil || !s.isMeantFor(c, app) {
		return false
	}
	return !dependsOnUser(c, app) || s.View.AdmitsKnown(app, c, now)
}

// checkForwardedToken returns the refusals that follow from the token and the application alone.
func checkForwardedToken(c *token.Claims, app *iam.Client) error {
	isForOtherClient := c.ClientID != app.ClientID
	isKeyForOneClient := c.APIKey && c.Type == token.TypeAccess && c.ClientID != ""

	switch {
	case !app.Active:
		return iam.Errorf(iam.Forbidden, "The application is disabled.").
			Because(iam.CauseClientDisabled).RecordedAs("application_disabled")
	case app.IsAPI(): // its limits apply only to people, and isMeantFor decides about keys
		return nil
	case c.Type == token.TypeService && isForOtherClient && !access.AcceptsServices(app):
		return iam.Errorf(iam.Forbidden,
			"The application is limited to users who have a certain role, group or second factor. "+
				"This token or API key does not belong to a user, so it is refused.").RecordedAs(iam.CheckServiceNotAllowed)
	case isKeyForOneClient && isForOtherClient:
		return iam.Errorf(iam.Forbidden, "The API key is for another application.").RecordedAs(iam.CheckOtherApplication)
	}
	return nil
}

// dependsOnUser tells whether the application has rules that remain to be applied to the token's user. A token is valid
// only while its own client admits the user.
func dependsOnUser(c *token.Claims, app *iam.Client) bool {
	return c.Type != token.TypeService && c.ClientID != app.ClientID && (app.HasAccessRules() || c.Outsider)
}

// admitForwardedUser is the part of AdmitForwarded that reads the store.
func (s *Service) admitForwardedUser(r *store.Reader, c *token.Claims, app *iam.Client) error {
	id, _ := iam.ParseID(c.Subject) // the token is valid, so its subject is a user's ID
	user, exists := r.User(id)
	if !exists {
		return access.UnknownUser.Refusal(user)
	}

	if decision := s.admitDelegated(r, user, app, c); decision != access.Admitted {
		return iam.Errorf(iam.Forbidden, "%s", explainForwardRefusal(decision)).Because(iam.Cause(decision))
	}
	return nil
}

func explainForwardRefusal(decision access.Decision) string {
	switch decision {
	case access.NotAssigned:
		return "This user has none of the roles or groups that the application allows. Ask an administrator for access."
	case access.SecondFactorRequired, access.SecondFactorUnset:
		return "This application requires a sign-in with a second factor."
	default:
		return "The application does not allow this user."
	}
}

// admitDelegated decides whether a token that was issued through one client counts at another.
func (s *Service) admitDelegated(r *store.Reader, u iam.User, client *iam.Client, c *token.Claims) access.Decision {
	return access.Admit(s.moment(r), access.Entry{
		Occasion: access.Delegation,
		User:     u,
		Client:   client,
		Strength: access.StrengthOfToken(c.ACR, c.AMR),
	})
}
