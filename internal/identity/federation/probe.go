package federation

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// Probe tells whether an OpenID or SAML provider could confirm anybody now. A fault pauses the provider's limits, so
// Probe is less strict than Test. The error explains the fault.
func (s *Service) Probe(ctx context.Context, p iam.Provider, callback string) (iam.DirectoryFaults, error) {
	if p.Kind != iam.ProviderSAML {
		if fault, err := s.ProbeTokenEndpoint(ctx, p, callback); err != nil {
			return fault, err
		}
	}

	// Only browsers have to reach the sign-in page. But a SAML provider has no other address.
	status, err := s.visitSignIn(ctx, p, callback)
	switch {
	case err != nil && p.Kind == iam.ProviderSAML && !outbound.IsBlocked(err):
		return iam.DirectoryUnreachable, err
	case isDown(status):
		return iam.DirectoryUnreachable, fmt.Errorf("the sign-in page answered with status %d", status)
	}
	return 0, nil
}

// ProbeTokenEndpoint is the part of Probe that matters for refresh tokens.
func (s *Service) ProbeTokenEndpoint(
	ctx context.Context, p iam.Provider, callback string,
) (iam.DirectoryFaults, error) {
	e, err := s.endpoints(ctx, p)
	if err != nil {
		return iam.DirectoryUnreachable, err
	}

	password, err := s.clientSecret(ctx, p)
	if err != nil {
		return iam.ProviderRefusesSecret, err
	}

	err = s.sendInvalidCode(ctx, e.config(p, password, callback))
	refusal, answered := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case err == nil:
	case !answered || isDown(refusal.Response.StatusCode):
		return iam.DirectoryUnreachable, explainExchange(err)
	case rejectsClient(refusal):
		return iam.ProviderRefusesSecret, explainExchange(err)
	case refusal.ErrorCode == "unauthorized": // the code is nobody's, so this can't be about a person
		return iam.ProviderRefusesSecret, errors.New("the provider does not accept the client ID or the client secret")
	}
	return 0, nil
}

// sendInvalidCode tests the client's credentials, because providers check them before the code.
func (s *Service) sendInvalidCode(ctx context.Context, config *oauth2.Config) error {
	_, err := config.Exchange(s.withHTTPClient(ctx), "test", oauth2.VerifierOption(oauth2.GenerateVerifier()))
	return err
}
