package admin

import (
	"cmp"
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) clientRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "POST",
			Path:       "/clients",
			Handle:     engine.Handle(a.createClient),
			Action:     access.CreateClient,
			Body:       engine.BodyJSON,
			Created:    true,
			Idempotent: true,
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Create a client",
				ID:        "createClient",
				Success:   "The new client, with its secret.",
				Versioned: true,
				Answers:   clientWithSecret,
				Text:      "The secret is shown only once. To give the client a scope of Keystone's own API, you must have that scope yourself.",
				Fails:     []iam.Code{iam.Forbidden},
			},
		},
		{
			Method:     "GET",
			Path:       "/clients",
			Handle:     engine.Handle(a.clients),
			Permission: iam.ScopeReadClients,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "List clients",
				ID:      "listClients",
				Success: "One page of clients.",
				Sorts:   []string{"created_at", "client_id", "name"},
				Query: []engine.Parameter{
					{Name: "is_active", Text: "Only active clients (`true`) or only disabled clients (`false`).", Schema: isTrue},
					{
						Name:   "client_type",
						Text:   "Only clients of this type.",
						Schema: engine.Object{{"type", "string"}, {"enum", []string{"confidential", "public"}}},
					},
					withScope,
				},
			},
		},
		{
			Method:     "GET",
			Path:       "/clients/{id}",
			Handle:     engine.Handle(a.client),
			Permission: iam.ScopeReadClients,
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Get a client",
				ID:        "readClient",
				Success:   "The client, without its secret.",
				InPath:    inPathClient,
				Versioned: true,
			},
		},
		{
			Method:       "PUT",
			Path:         "/clients/{id}",
			Handle:       engine.Handle(a.replaceClient),
			Action:       access.UpdateClient,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			ReadOnly:     []string{"last_used", "total_requests", "environment", "created_at", "updated_at", "fed", "allowed_actions"},
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Replace a client",
				ID:        "updateClient",
				Success:   "The updated client.",
				InPath:    inPathClient,
				Versioned: true,
				Fails:     []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
		{
			Method:       "PATCH",
			Path:         "/clients/{id}",
			Handle:       engine.Handle(a.patchClient),
			Action:       access.UpdateClient,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Update a client",
				ID:        "patchClient",
				Success:   "The updated client.",
				InPath:    inPathClient,
				Versioned: true,
				Text:      "Fields that you leave out do not change.",
				Fails:     []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
		{
			Method:  "DELETE",
			Path:    "/clients/{id}",
			Handle:  engine.Handle(a.deleteClient),
			Action:  access.DeleteClient,
			Revokes: true,
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Delete a client",
				ID:        "deleteClient",
				Success:   "The client is deleted, and its tokens are revoked.",
				InPath:    inPathClient,
				Versioned: true,
			},
		},
		{
			Method:     "POST",
			Path:       "/clients/{id}/lock-down",
			Handle:     engine.Handle(a.lockDownClient),
			Action:     access.LockDownClient,
			Revokes:    true,
			Idempotent: true,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Lock down a client",
				ID:      "lockDownClient",
				Success: "The client is disabled, and all of its tokens are revoked on all nodes.",
				InPath:  inPathClient,
				Text:    "Use this if the client's secret may have been stolen. Its secret, keys and certificates never work again, even if you enable the client. Repeating the call has no further effect.",
				Fails:   []iam.Code{iam.Forbidden},
			},
		},
		{
			Method:     "POST",
			Path:       "/clients/{id}/rotate-secret",
			Handle:     engine.Handle(a.rotateSecret),
			Action:     access.RotateSecret,
			Body:       engine.BodyJSON,
			Revokes:    true,
			Idempotent: true,
			Doc: engine.Doc{
				Tag:       "Clients",
				Summary:   "Replace the secret of a client",
				ID:        "rotateClientSecret",
				Success:   "The client, with its new secret.",
				InPath:    inPathClient,
				Versioned: true,
				IfMatch:   true,
				Answers:   clientWithSecret,
				Text: "The new secret is shown only once. The old one keeps working for the grace period in the request. " +
					"Up to 5 replaced secrets work at once. Beyond that, the one that expires first ends early, " +
					"and the field `ended` says so.",
				Fails: []iam.Code{iam.Conflict},
			},
		},
	}
}

// createClient makes a client and shows its secret once.
func (a *API) createClient(ctx context.Context, x *engine.Exchange, r api.CreateClientRequest) (api.Client, error) {
	spec, err := resource.NewClientSpec(r)
	if err != nil {
		return api.Client{}, err
	}

	p, err := a.Resources.Clients().Create(ctx, editOf(x), spec)
	out, err := applied(a, x, a.clientFor(x))(p, err)
	if err == nil {
		out.Warnings = append(out.Warnings, p.Notes...)
	}
	return out, err
}

// describeClient returns a client as administrators see it. secret is empty unless it was just created.
func (a *API) describeClient(r *store.Reader, c iam.Client, secret string) api.Client {
	out := clientOf(r, c)
	out.Warnings = claims.DescribeUnusedSettings(r, c)
	out.ClientSecret = secret
	out.Environment = a.environment(out, c.AuthMethod() == iam.AuthBasic)
	return out
}

// environment returns the lines that a developer puts into the application's environment file.
func (a *API) environment(c api.Client, usesSecret bool) (lines []string) {
	if c.SAML != nil || len(c.RedirectURIs) == 0 {
		return nil
	}

	add := func(name, value string) {
		if value != "" {
			lines = append(lines, name+"="+value)
		}
	}
	if issuer := a.SignIn.Issuer(); issuer != "" {
		add("OIDC_ISSUER", issuer)
		add("OIDC_DISCOVERY_URL", issuer+engine.PathDiscovery)
	}

	add("OIDC_CLIENT_ID", c.ClientID)
	if usesSecret {
		add("OIDC_CLIENT_SECRET", cmp.Or(c.ClientSecret, "THE_SECRET"))
	}

	for i, uri := range c.RedirectURIs {
		name := "OIDC_REDIRECT_URI"
		if i > 0 {
			name = "# or " + name
		}
		add(name, uri)
	}
	return lines
}

func clientOf(r *store.Reader, c iam.Client) api.Client {
	spec := resource.ClientSpec(r, c)
	return api.Client{
		ClientID:                 c.ClientID,
		Name:                     c.Name,
		Description:              c.Description,
		ClientType:               string(c.Type),
		IsActive:                 c.Active,
		IsTrusted:                c.Trusted,
		Scopes:                   spec.Scopes.Value,
		Audiences:                c.Audiences,
		AccessTokenLifetime:      c.AccessLifetime,
		RefreshTokenLifetime:     c.RefreshLifetime,
		TokenFormat:              c.TokenFormat,
		TokenAlgorithm:           c.TokenAlgorithm,
		RateLimitPerMinute:       c.RatePerMinute,
		RateLimitPerHour:         c.RatePerHour,
		AllowedIPs:               c.AllowedIPs,
		ContactEmail:             c.ContactEmail,
		WebsiteURL:               c.WebsiteURL,
		WebhookURL:               c.WebhookURL,
		LastUsed:                 render.TimeOrNull(c.LastUsed),
		TotalRequests:            c.TotalRequests,
		RedirectURIs:             c.RedirectURIs,
		FirstParty:               !c.ThirdParty,
		RequestableScopes:        c.Asks,
		GrantTypes:               c.GrantTypes(),
		RequirePKCE:              !c.WithoutPKCE,
		IDTokenSignedResponseAlg: cmp.Or(c.IDAlgorithm, iam.DefaultIDAlgorithm),
		PostLogoutRedirectURIs:   c.LogoutURIs,
		BackchannelLogoutURI:     c.BackchannelURI,
		RequirePushedRequests:    c.Pushed,
		BoundAccessTokens:        c.BoundTokens,
		JWKS:                     c.Keys,
		JWKSURI:                  c.KeysURI,
		CertThumbprints:          c.CertThumbprints,
		CertName:                 c.CertName,
		CertBoundAccessTokens:    c.CertBound,
		SAML:                     spec.SAML.Value,
		ClientOptions:            spec.ClientOptions,
		CreatedAt:                c.CreatedAt.Std(),
		UpdatedAt:                c.UpdatedAt.Std(),
		Fed:                      c.Fed,
	}
}
