package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Recheck is what has become of one refresh token.
type Recheck struct {
	Verdict fsm.Verdict // 0 if the answer says nothing about the person
	Problem error       // why there is no verdict or no groups, in one sentence for the operator

	// Successor is the sealed token that replaces the old one, or nil. It counts even without a verdict.
	Successor []byte
	// Useless says that the token can't confirm this person any more.
	Useless bool
	// MayBeSpent says that no answer came, although the provider may have replaced the token.
	MayBeSpent bool
	// RefusesSecret says that the provider does not accept Keystone's client ID or secret.
	RefusesSecret bool
	// MayMeanSecret says that the provider could have given the same refusal for a wrong client secret.
	MayMeanSecret bool

	Guest bool // as in Identity

	// Groups count only with ListsGroups. OmitsGroups says that neither the ID token nor userinfo has the claim.
	// Both are false if the groups could not be read.
	Groups      []Group
	ListsGroups bool
	OmitsGroups bool
}

// entraTokenAge is how long a token from Entra stays in use. Entra sends a large new one each time, but the old one
// works for 90 days.
const entraTokenAge = 24 * time.Hour

// Recheck redeems a refresh token, to learn whether the provider still admits the person with that subject. The
// provider may end all of the person's tokens if one is redeemed twice. So once the token is sent, Recheck waits for its
// successor even if ctx ends.
func (s *Service) Recheck(ctx context.Context, p iam.Provider, subject string, token iam.ProviderToken) Recheck {
	old, opens, err := s.openGrant(ctx, p, subject, token)
	if err != nil {
		return Recheck{Problem: err}
	}
	if !opens {
		return Recheck{Useless: true}
	}

	e, err := s.endpoints(ctx, p)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return Recheck{Problem: err}
	}

	lasting := context.WithoutCancel(ctx)
	answer, err := s.redeem(lasting, e, p, old)
	if err != nil {
		return readRefusal(p, err)
	}

	result := s.readRefreshed(ctx, e, p, subject, answer)
	oldSuffices := isEntra(p) && s.Now().Sub(token.StoredAt) < entraTokenAge
	if answer.RefreshToken == old.Token || oldSuffices {
		return result
	}

	result.Successor, err = s.sealGrant(lasting, p, subject, grantOf(answer, old.Scope))
	if err != nil {
		return Recheck{Problem: err}
	}

	result.Useless = result.Useless || result.Successor == nil
	return result
}

// redeem uses package clientcredentials, because oauth2.Config can't send a scope with a refresh token.
func (s *Service) redeem(ctx context.Context, e *endpoints, p iam.Provider, g grant) (*oauth2.Token, error) {
	password, err := s.clientSecret(ctx, p)
	if err != nil {
		return nil, err
	}

	request := clientcredentials.Config{
		ClientID:       p.ClientID,
		ClientSecret:   password,
		TokenURL:       e.oauth.TokenURL,
		AuthStyle:      e.oauth.AuthStyle,
		Scopes:         strings.Fields(g.Scope),
		EndpointParams: url.Values{"grant_type": {"refresh_token"}, "refresh_token": {g.Token}},
	}
	return request.Token(s.withHTTPClient(ctx))
}

// entraDepartures are the error codes (AADSTS) of Entra ID for a person who is deleted, disabled or not assigned to the
// application. It has many others for people who only have to sign in again, as after their laptop was deleted.
var entraDepartures = []int{50034, 500341, 50057, 50105}

// readRefusal interprets the failure of a token request.
func readRefusal(p iam.Provider, err error) Recheck {
	refusal, answered := errors.AsType[*oauth2.RetrieveError](err)
	if !answered || isDown(refusal.Response.StatusCode) {
		fromProxy := []int{http.StatusBadGateway, http.StatusGatewayTimeout}
		isLost := !answered || slices.Contains(fromProxy, refusal.Response.StatusCode)
		return Recheck{Problem: explainExchange(err), MayBeSpent: isLost}
	}

	var details struct {
		Entra  []int  `json:"error_codes"`
		Google string `json:"error_subtype"`
	}
	_ = json.Unmarshal(refusal.Body, &details) // other providers send none

	code := refusal.ErrorCode
	isDeparture := func(number int) bool { return slices.Contains(entraDepartures, number) }
	wantsSignIn := slices.Contains([]string{"interaction_required", "login_required", "consent_required"}, code)

	switch {
	case code == "invalid_client":
		return Recheck{Problem: explainExchange(err), RefusesSecret: true}
	case isEntra(p) && slices.ContainsFunc(details.Entra, isDeparture):
		return Recheck{Verdict: fsm.Refused}
	case wantsSignIn, isEntra(p) && code == "invalid_grant", details.Google == "invalid_rapt":
		return Recheck{Verdict: fsm.SessionsRefused}
	case code == "invalid_grant":
		return Recheck{Verdict: fsm.Refused}
	case code == "unauthorized" && !isEntra(p): // Auth0 says this of a blocked person
		return Recheck{Verdict: fsm.Refused, MayMeanSecret: true}
	}
	return Recheck{Problem: explainExchange(err)}
}

// isDown tells whether a status comes from an endpoint that serves nobody at the moment.
func isDown(status int) bool {
	isMissing := status == http.StatusNotFound // as from a proxy without the provider behind it
	return isMissing || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}
