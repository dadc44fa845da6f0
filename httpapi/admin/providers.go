package admin

import (
	"context"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

const inPathProvider = "The name or the id of the identity provider."

// providersPerPage is more than a cluster could have before the list had pages.
const providersPerPage = 100

func (a *API) providerRoutes() []engine.Route {
	const tag = "Identity providers"
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/providers",
			Handle:     engine.Handle(a.providers),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "List identity providers",
				ID:      "listProviders",
				Success: "One page of identity providers.",
				Text:    "Without `per_page`, a page has 100 providers.",
				Sorts:   []string{"name"},
				Rising:  true,
			},
		},
		{
			Method:     "POST",
			Path:       "/providers",
			Handle:     engine.Handle(a.createProvider),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Created:    true,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Add an identity provider",
				ID:        "createProvider",
				Success:   "The new identity provider.",
				Versioned: true,
				Fails:     []iam.Code{iam.Conflict},
				Text:      "People can sign in with the new provider at once. Register its `callback_url` at the provider.",
			},
		},
		{
			Method:         "POST",
			Path:           "/providers/test",
			Handle:         engine.Handle(a.testProviderSpec),
			Permission:     iam.ScopeAdminCluster,
			Body:           engine.BodyJSON,
			Timeout:        engine.HashTimeout,
			ChangesNothing: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Test an identity provider before saving it",
				ID:      "testUnsavedProvider",
				Success: "The result of the test.",
				Text: "Needs the same permissions as saving the provider. The provider's sign-in page is not tested, " +
					"because it works only after you have registered the saved provider's addresses there.",
				Query: []engine.Parameter{{
					Name:   "provider",
					Text:   "The name or ID of an existing provider, to test the body as a change of that provider.",
					Schema: isText,
				}},
				Fails: []iam.Code{iam.NotFound},
			},
		},
		{
			Method:     "GET",
			Path:       "/providers/{id}",
			Handle:     engine.Handle(a.provider),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Get an identity provider",
				ID:        "readProvider",
				Success:   "The identity provider.",
				InPath:    inPathProvider,
				Versioned: true,
			},
		},
		{
			Method:       "PATCH",
			Path:         "/providers/{id}",
			Handle:       engine.Handle(a.patchProvider),
			Permission:   iam.ScopeAdminCluster,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Update an identity provider",
				ID:        "patchProvider",
				Success:   "The updated identity provider.",
				InPath:    inPathProvider,
				Versioned: true,
				Fails:     []iam.Code{iam.Conflict},
			},
		},
		{
			Method:       "DELETE",
			Path:         "/providers/{id}",
			Handle:       engine.Handle(a.deleteProvider),
			Permission:   iam.ScopeAdminCluster,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Delete an identity provider",
				ID:        "deleteProvider",
				Success:   "The identity provider is deleted.",
				InPath:    inPathProvider,
				Versioned: true,
				Text: "People who signed in with this provider keep their accounts. Those whose accounts it owns have no access " +
					"until you give their accounts another owner.",
			},
		},
		{
			Method:     "POST",
			Path:       "/providers/{id}/confirm-leavers",
			Handle:     engine.Handle(a.confirmLeavers),
			Permission: iam.ScopeAdminCluster,
			Timeout:    engine.HashTimeout,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Check now who has left a directory or provider",
				ID:      "confirmLeavers",
				InPath:  inPathProvider,
				Fails:   []iam.Code{iam.Conflict},
				Success: "Keystone suspends the missing people.",
				Text:    "Runs the periodic check of a directory or provider now. Departures need no confirmation.",
			},
		},
		{
			Method:         "POST",
			Path:           "/providers/{id}/test",
			Handle:         engine.Handle(a.testProvider),
			Permission:     iam.ScopeAdminCluster,
			Timeout:        engine.HashTimeout,
			ChangesNothing: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Test an identity provider",
				ID:      "testProvider",
				Success: "The result of the test.",
				InPath:  inPathProvider,
				Text: "Keystone checks the provider's metadata and keys, and whether the provider accepts the client ID and secret. For " +
					"an LDAP directory, Keystone tries each server and each group that is mapped to a role.",
				Query: []engine.Parameter{{
					Name: "user",
					Text: "A username to look up in an LDAP directory, in the same way as during a " +
						"sign-in. To use this parameter, you also need `admin:users`.",
					Schema: isText,
				}},
				Fails: []iam.Code{iam.ValidationError},
			},
		},
	}
}

func (a *API) describeProvider(r *store.Reader, p iam.Provider, _ string) api.Provider {
	spec := resource.ProviderSpec(r, p)
	out := api.Provider{
		ID:              p.ID.String(),
		Name:            p.Name,
		Title:           p.Title,
		Kind:            string(p.Kind),
		Issuer:          p.Issuer,
		ClientID:        p.ClientID,
		HasClientSecret: len(p.Secret) > 0,
		CallbackURL:     a.SignIn.Callback(p),
		AppleTeamID:     p.AppleTeam,
		AppleKeyID:      p.AppleKey,
		Organizations:   append([]string{}, p.Organizations...),
		Domains:         append([]string{}, p.Domains...),
		Button:          new(spec.Button.Value),
		SignUp:          p.SignUp,
		TrustMFA:        p.TrustMFA,
		TrustEmail:      p.TrustEmail,
		Recheck:         p.Rechecks(),
		SyncGroups:      p.SyncGroups,
		CachePasswords:  p.CachePasswords,
		GroupsClaim:     p.GroupsClaim,
		Enabled:         !p.Disabled,
		CreatedAt:       p.CreatedAt.Std(),
		GroupRoles:      []string{},
		SAMLAttributes:  []string{},
		Addresses:       append([]string{}, p.Addresses()...),
	}
	if p.Directory != nil {
		out.CallbackURL = "" // people enter their passwords at Keystone
		out.BaseDN, out.UserFilter, out.GroupRoles = p.Directory.Base, p.Directory.Filter, spec.GroupRoles.Value
		out.GroupBaseDN = p.Directory.GroupBase
	}

	if limits := p.Limits.InForce(); p.Kind != iam.ProviderLDAP {
		out.SessionLimitSeconds, out.KeyLimitSeconds, out.SiteLimitSeconds = limits.Sessions, limits.Keys, limits.Sites
	}

	if p.SAML != nil {
		out.MetadataURL, out.SAMLMetadataURL = a.SignIn.ServiceMetadataURL(p), p.SAML.MetadataURI
		out.SAMLSignOut, out.SAMLEncryption = p.SAML.SignOut, p.SAML.Encrypted
		out.SAMLAttributes = spec.SAMLAttributes.Value
	}
	return out
}

// describeWithOutsiders is for a single provider, because it may look at all of the provider's people.
func (a *API) describeWithOutsiders(x *engine.Exchange) func(*store.Reader, iam.Provider, string) api.Provider {
	return func(r *store.Reader, p iam.Provider, _ string) api.Provider {
		out := a.describeProvider(r, p, "")
		out.Warnings = loss.DescribeOutsiders(r, p, x.Caller.Permissions())
		out.Warnings = append(out.Warnings, loss.DescribeKeptAdministrators(r, p.ID, x.Caller.Permissions())...)
		return out
	}
}

func (a *API) providers(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.Providers, err error) {
	q, err := x.ListUp("name")
	if err != nil {
		return out, err
	}
	if x.Query("per_page") == "" {
		q.PerPage = providersPerPage
	}

	err = a.Store.View(func(r *store.Reader) error {
		var shown []iam.Provider
		shown, out.Page = pageOfProviders(r, q)
		out.Providers = engine.Each(shown, func(p iam.Provider) api.Provider { return a.describeProvider(r, p, "") })
		return nil
	})
	return out, err
}

// pageOfProviders reads only the rows on the page, unless the request has a search or another order.
func pageOfProviders(r *store.Reader, q engine.List) ([]iam.Provider, api.Page) {
	place := func(p iam.Provider) engine.Position { return engine.Position{Value: p.Name, ID: p.ID} }
	if q.Search != "" || q.Descending {
		misses := func(p iam.Provider) bool { return !q.Finds(p.Name, p.Title, strings.Join(p.Domains, " ")) }
		return engine.Paginate(slices.DeleteFunc(r.Providers(), misses), q, place)
	}

	total := r.ProviderCount()
	about := api.Page{Total: total, Number: q.Number, PerPage: q.PerPage, Pages: (total + q.PerPage - 1) / q.PerPage}

	after, skip := "", (q.Number-1)*q.PerPage
	if q.After != nil {
		after, skip = q.After.Value, 0
	}

	ids := r.ProviderIDs(after, skip, q.PerPage+1)
	shown := engine.Each(ids[:min(len(ids), q.PerPage)], func(id iam.ID) iam.Provider {
		p, _ := r.Provider(id)
		return p
	})

	if len(ids) > len(shown) {
		about.NextCursor = new(place(shown[len(shown)-1]).Cursor(q.Field))
	}
	return shown, about
}

func (a *API) provider(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.Provider, error) {
	p, err := a.Resources.Providers().Get(x.Key("id"))
	return applied(a, x, a.describeWithOutsiders(x))(&resource.Plan[iam.Provider]{Row: p}, err)
}

func (a *API) createProvider(ctx context.Context, x *engine.Exchange, r api.ProviderRequest) (api.Provider, error) {
	return applied(a, x, a.describeWithOutsiders(x))(a.Resources.Providers().Create(ctx, editOf(x), r))
}

func (a *API) patchProvider(ctx context.Context, x *engine.Exchange, r api.ProviderUpdate) (api.Provider, error) {
	change := api.ProviderRequest{Issuer: r.Issuer, ProviderSettings: r.ProviderSettings}
	return applied(a, x, a.describeWithOutsiders(x))(a.Resources.Providers().Update(ctx, editOf(x), x.Key("id"), change))
}

func (a *API) deleteProvider(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	index, err := a.Resources.DeleteProvider(ctx, editOf(x), x.Key("id"))
	x.Reflects(index)
	return api.Message{Message: "Provider deleted successfully"}, err
}

func (a *API) confirmLeavers(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	p, err := a.Resources.Providers().Get(x.Key("id"))
	if err != nil {
		return api.Message{}, err
	}

	result, err := a.SignIn.Login.ConfirmLeavers(ctx, p)
	return api.Message{Message: result}, err
}

func (a *API) testProvider(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.ProviderTest, error) {
	p, err := a.Resources.Providers().Get(x.Key("id"))
	if err != nil {
		return api.ProviderTest{}, err
	}

	report, err := a.SignIn.Login.TestProvider(ctx, x.Caller.Permissions(), p, a.SignIn.Callback(p), x.Query("user"))
	if err != nil {
		return api.ProviderTest{}, err
	}
	return describeTest(report), nil
}

func (a *API) testProviderSpec(
	ctx context.Context, x *engine.Exchange, r api.ProviderRequest,
) (api.ProviderTest, error) {
	report, err := a.Resources.TestProviderSpec(ctx, x.Caller.Permissions(), x.Query("provider"), r, a.SignIn.Callback)
	if err != nil {
		return api.ProviderTest{}, err
	}
	return describeTest(report), nil
}

func describeTest(report *federation.Report) api.ProviderTest {
	out, steps := api.ProviderTest{Works: true}, []api.ProviderTestStep{}
	if problem := report.Problem(); problem != nil {
		out = api.ProviderTest{Problem: problem.Error()}
	}

	for _, step := range report.Steps {
		if step.Err != nil {
			step.Result = step.Err.Error()
		}
		steps = append(steps, api.ProviderTestStep{Step: step.Name, Works: step.Err == nil, Result: step.Result})
	}

	out.Steps, out.OffersRecheck = &steps, report.OffersRecheck
	return out
}
