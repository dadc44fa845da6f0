package federation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// Step is one thing that a test has tried.
type Step struct {
	Name   string
	Result string // what was found
	Err    error  // one sentence for an administrator; nil: it works
}

// Report is the result of testing a provider.
type Report struct {
	Steps  []Step
	Person *Found // the directory's entry for the name that was asked for
	// OffersRecheck says that the provider offers refresh tokens, and that Keystone could use them.
	OffersRecheck bool
}

// Add notes a step, and tells whether it works.
func (r *Report) Add(name, result string, err error) bool {
	r.Steps = append(r.Steps, Step{name, result, err})
	return err == nil
}

// Problem is the first thing that does not work, or nil.
func (r *Report) Problem() error {
	for _, step := range r.Steps {
		if step.Err != nil {
			return step.Err
		}
	}
	return nil
}

// Test checks whether people could log in at a provider, as far as that is possible without a real login. Unless name
// is "", a directory is also searched for the person with that name.
func (s *Service) Test(ctx context.Context, p iam.Provider, callback, name string) *Report {
	r := new(Report)
	switch p.Kind {
	case iam.ProviderLDAP:
		s.testDirectory(ctx, r, p, name)
	case iam.ProviderSAML:
		s.testSAML(ctx, r, p, callback)
	default:
		s.testOAuth(ctx, r, p, callback)
	}
	return r
}

// TestUnsaved is Test for settings that are not in force. It leaves out the provider's sign-in page, which works only
// after the saved provider's addresses are registered there.
func (s *Service) TestUnsaved(ctx context.Context, p iam.Provider, callback string) *Report {
	apart := &Service{Web: s.Web, Keys: s.Keys, Now: s.Now, Log: s.Log} // what it learns is not about the saved provider
	r := new(Report)
	switch p.Kind {
	case iam.ProviderLDAP:
		apart.testDirectory(ctx, r, p, "")
	case iam.ProviderSAML:
		_, err := apart.samlProvider(ctx, p, 0)
		r.Add("metadata", p.Issuer, err)
	default:
		apart.testEndpoints(ctx, r, p, callback)
	}
	return r
}

// testEndpoints tests what Keystone itself calls. It is false if their addresses can't be discovered.
func (s *Service) testEndpoints(ctx context.Context, r *Report, p iam.Provider, callback string) (discovered bool) {
	e := gitHubEndpoints(p)
	if p.Kind != iam.ProviderGitHub {
		var err error
		if e, err = s.discover(ctx, p); !r.Add("discovery", p.Issuer, err) { // what was remembered says nothing about now
			return false
		}

		s.remember(p, e)
		r.OffersRecheck = e.offline && p.MayRecheck()

		var set struct {
			Keys []struct{} `json:"keys"`
		}
		if err = s.get(ctx, e.keys, "", &set); err == nil && len(set.Keys) == 0 {
			err = errors.New("the provider publishes no keys, so its ID tokens cannot be verified")
		}

		r.Add("keys", fmt.Sprintf("%d published", len(set.Keys)), err)

		if p.Rechecks() && hasOfflineScope(p) && !e.offline {
			r.Add("offline_access", "is not among the provider's scopes, so Keystone can't ask it who has left", nil)
		}
	}

	r.Add("token endpoint", "accepts the client", s.testTokenEndpoint(ctx, e, p, callback))
	return true
}

func (s *Service) testOAuth(ctx context.Context, r *Report, p iam.Provider, callback string) {
	if !s.testEndpoints(ctx, r, p, callback) {
		return
	}

	// Only browsers have to reach this page, and providers may turn other programs away.
	switch status, err := s.visitSignIn(ctx, p, callback); {
	case err != nil:
		r.Add("sign-in page", "not checked: "+err.Error(), nil)
	case status == http.StatusNotFound || status == http.StatusBadRequest:
		r.Add("sign-in page", "", fmt.Errorf("the authorization endpoint returned status %d: check the client ID, and register the redirect URI %s", status, callback))
	default:
		r.Add("sign-in page", fmt.Sprintf("answers with the status %d", status), nil)
	}
}

func (s *Service) testTokenEndpoint(ctx context.Context, e *endpoints, p iam.Provider, callback string) error {
	password, err := s.clientSecret(ctx, p)
	if err != nil {
		return err
	}

	err = s.sendInvalidCode(ctx, e.config(p, password, callback))
	s.noteExchange(p, err)
	var refused *oauth2.RetrieveError
	if errors.As(err, &refused) && refused.ErrorCode != "" && !rejectsClient(refused) {
		switch status := refused.Response.StatusCode; {
		case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
			return fmt.Errorf("the token endpoint returned status %d", status)
		case status < http.StatusInternalServerError && refused.ErrorCode != "unsupported_grant_type":
			s.noteVerdict(p, false)
			return nil
		}
	}
	return explainExchange(err)
}

// testSAML reads the metadata and asks for a login. A provider that does not know Keystone answers with an error.
func (s *Service) testSAML(ctx context.Context, r *Report, p iam.Provider, callback string) {
	provider, err := s.samlProvider(ctx, p, 0)
	if !r.Add("metadata", p.Issuer, err) {
		return
	}
	if saml.CheckValidUntil(provider.ValidUntil, s.Now()) != nil {
		r.Add("validUntil", "is in the past, so the provider publishes expired metadata. This does not stop sign-ins, because Keystone uses the metadata anyway", nil)
	}

	status, err := s.visitSignIn(ctx, p, callback)
	if status >= http.StatusBadRequest {
		err = fmt.Errorf("the provider returned status %d for a login request. The provider may not know Keystone yet: register Keystone's metadata there", status)
	}

	r.Add("sign-in page", fmt.Sprintf("answers with the status %d", status), err)
}

// visitSignIn asks for a login as a browser would, and returns the status of the answer.
func (s *Service) visitSignIn(ctx context.Context, p iam.Provider, callback string) (int, error) {
	to, err := s.Depart(ctx, p, s.NewTrip(false, PrivateComputer), callback, "test")
	if err != nil {
		return 0, err
	}

	method, form := http.MethodGet, url.Values{}
	for _, field := range to.Form {
		method = http.MethodPost
		form[field[0]] = field[1:]
	}

	request, err := http.NewRequestWithContext(ctx, method, to.Address, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, errors.New("the URL of the provider's sign-in page is not valid")
	}
	if to.Form != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	answer, err := s.Web.HTTP().Do(request)
	if err != nil {
		return 0, outbound.Explain(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode, nil
}
