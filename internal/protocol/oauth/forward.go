package oauth

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AdmitForwarded applies the access rules of an application behind a proxy to a valid token, which may have been issued through another
// client. It returns the application's mapped claims.
func (s *Service) AdmitForwarded(c *token.Claims, app *iam.Client) (mapped map[string]any, err error) {
	own := c.ClientID == app.ClientID // the view has admitted it then
	switch {
	case !app.Active:
		return nil, iam.Errorf(iam.Forbidden, "The application is disabled.").Because(iam.CauseClientDisabled)
	case c.Type == token.TypeService && !own && (app.Restricted() || app.SecondFactor):
		return nil, iam.Errorf(iam.Forbidden, "The application is limited to users who have a certain role, group or second factor. "+
			"This token or API key does not belong to a user, so it is refused.")
	case c.APIKey && c.Type == token.TypeAccess && c.ClientID != "" && !own:
		return nil, iam.Errorf(iam.Forbidden, "The API key is for another application.")
	case c.Type == token.TypeService, !app.HasAccessRules(), own && len(app.Claims) == 0:
		return nil, nil
	}
	id, _ := iam.ParseID(c.Subject) // the view has found its user
	err = s.State.Read(func(r *store.Reader) error {
		r.ShareRows()
		user, exists := r.User(id)
		if !exists {
			return access.UnknownUser.Refusal(user)
		}
		if !own {
			if decision := s.admitDelegated(r, user, app, c); decision != access.Admitted {
				return iam.Errorf(iam.Forbidden, "%s", explainForwardRefusal(decision)).Because(iam.Cause(decision))
			}
		}
		if len(app.Claims) > 0 {
			mapped = claims.Mapped(r, new(access.Resolve(r, user)), app)
		}
		return nil
	})
	return mapped, err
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
	return access.Admit(s.moment(r), access.Entry{Occasion: access.Delegation, User: u, Client: client, Strength: access.StrengthOfToken(c.ACR, c.AMR)})
}
