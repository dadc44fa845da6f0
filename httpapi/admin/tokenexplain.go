package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

func (a *API) tokenExplainRoutes() []engine.Route {
	return []engine.Route{a.tokenRefusalsRoute(), {
		Method:         "POST",
		Path:           "/tokens/explain",
		Handle:         engine.Handle(a.explainToken),
		Permission:     iam.ScopeAdminTokens,
		Body:           engine.BodyJSON,
		ChangesNothing: true,
		Doc: engine.Doc{
			Tag:     "Clients",
			Summary: "Explain why a token is active or not",
			ID:      "explainToken",
			Success: "The introspection result, and the reason for it.",
			Text:    "This call changes nothing, and doesn't count as a use of the token.",
			Fails:   []iam.Code{iam.ValidationError, iam.TemporarilyUnavailable},
		},
	}}
}

func (a *API) explainToken(ctx context.Context, _ *engine.Exchange, q api.TokenQuestion) (api.TokenExplanation, error) {
	return a.OAuth.ExplainToken(ctx, q.Token, q.ClientID)
}
