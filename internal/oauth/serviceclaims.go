package oauth

import (
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/token"
)

// serviceRequest is all that the claims of a service token depend on, besides the state and the second.
type serviceRequest struct {
	client          *iam.Client
	bound           iam.Binding
	standard        bool
	scope, audience string
	audiences       int // 0 or 1
}

type serviceClaims struct {
	claims token.Claims
	scope  []string
}

// claimsToSign is accessClaims. Equal requests for a service token in one second, with no log entry between them, get the same claims
// with another id, which spares them a read of the state.
func (s *Service) claimsToSign(a authorization, issued iam.Time) (*token.Claims, []string, error) {
	if a.session != nil || a.source != nil || len(a.ask.Audience) > 1 {
		return s.accessClaims(a, issued)
	}
	at := s.State.Stamp(issued)
	key := serviceRequest{a.client, a.bound, a.standard, strings.Join(a.ask.Scope, " "), strings.Join(a.ask.Audience, ""), len(a.ask.Audience)}
	if known, found := s.serviceClaims.Get(at, key); found {
		c := known.claims
		c.ID = iam.NewID().String()
		return &c, known.scope, nil
	}
	c, scope, err := s.accessClaims(a, issued)
	if err == nil && c.ExpiresAt > at.Second { // otherwise a site's feed ends during this second
		s.serviceClaims.Put(at, key, &serviceClaims{*c, scope})
	}
	return c, scope, err
}
