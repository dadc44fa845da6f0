package admin

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/apply"
	"github.com/keystone-auth/keystone/internal/manage/loss"
)

// appliesAtOnce limits concurrent applies and previews, because each keeps a fork of the state in memory.
const appliesAtOnce = 2

func (a *API) configurationRoutes() []engine.Route {
	example := engine.Object{
		{"configuration", engine.Object{
			{"scopes", []any{engine.Object{{"name", "read:orders"}}}},
			{"roles", []any{engine.Object{{"name", "sales"}, {"scopes", []string{"read:orders"}}}}},
		}},
		{"dry_run", true},
	}

	running := make(chan struct{}, appliesAtOnce)
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/configuration",
			Handle:     engine.Handle(a.dumpConfiguration),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Get the configuration",
				ID:      "readConfiguration",
				Success: "The configuration, without secrets and without clients that registered themselves.",
				Text:    "Needs permission to read each kind of resource in the configuration.",
			},
		},
		{
			Method:     "POST",
			Path:       "/configuration",
			Handle:     engine.Handle(limitConcurrency(running, a.applyConfiguration)),
			Permission: iam.ScopeReadCluster,
			Body:       engine.BodyJSON,
			BodyLimit:  engine.MaxImportBody,
			Timeout:    engine.ImportTimeout,
			Revokes:    true,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Apply a configuration",
				ID:      "applyConfiguration",
				Success: "The list of changes that were made. In a dry run, the changes are only listed.",
				Text: "Everything is checked before anything changes, and each change needs the same permissions as its own API call. " +
					"If the request is refused, `details` identifies each invalid field by its path, such as `clients[2].scopes`. If the " +
					"call is interrupted, send it again: completed changes are not repeated.\n\n" +
					"A dry run also works with a token that can change nothing, if it has `read:cluster`, `read:scopes`, `read:roles` and `read:clients`. " +
					"Secrets are then not compared, and the loss of access is counted only with `read:users`.",
				Fails:  []iam.Code{iam.ValidationError, iam.Forbidden, iam.Conflict, iam.PreconditionFailed, iam.TemporarilyUnavailable},
				Bodies: []engine.Sample{{Name: "role", Summary: "Dry run that creates a role with a new scope", Value: example}},
			},
		},
		{
			Method:         "POST",
			Path:           "/access/preview",
			Handle:         engine.Handle(limitConcurrency(running, a.previewAccess)),
			Permission:     iam.ScopeReadUsers,
			OrLessWith:     loss.ScopesThatCountKeys,
			ChangesNothing: true,
			Body:           engine.BodyJSON,
			Timeout:        engine.ImportTimeout,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Count the people who would lose access after a change",
				ID:      "previewAccess",
				Success: "The access that people would lose. Nothing was changed.",
				Text: "The preview needs the same permissions as the change itself. If the change would be refused, the preview is refused too. " +
					"Without `read:users`, only a preview with `sites_only` works, and it only counts API keys and device passwords.",
				Fails: []iam.Code{iam.ValidationError, iam.Forbidden, iam.NotFound, iam.Conflict, iam.TemporarilyUnavailable},
				Bodies: []engine.Sample{{
					Name:    "settings",
					Summary: "Preview the effect of turning off personal API keys",
					Value: engine.Object{
						{"kind", "settings"}, {"change", engine.Object{{"settings", engine.Object{{"KEYSTONE_PERSONAL_API_KEYS", "false"}}}}},
					},
				}},
			},
		},
	}
}

// limitConcurrency refuses a request while the semaphore running is full.
func limitConcurrency[In, Out any](running chan struct{}, handle func(context.Context, *engine.Exchange, In) (Out, error)) func(context.Context, *engine.Exchange, In) (Out, error) {
	return func(ctx context.Context, x *engine.Exchange, r In) (none Out, _ error) {
		select {
		case running <- struct{}{}:
			defer func() { <-running }()
			return handle(ctx, x, r)
		default:
			return none, iam.Unavailable(time.Second, "This node is busy applying other configurations. Nothing was changed. Try again in a moment.")
		}
	}
}

func (a *API) previewAccess(ctx context.Context, x *engine.Exchange, r api.AccessPreviewRequest) (api.AccessLoss, error) {
	changes := []string{iam.ScopeWriteUsers, iam.ScopeSupportUsers, iam.ScopeWriteClients, iam.ScopeWriteRoles, iam.ScopeWriteScopes, iam.ScopeAdminCluster}
	if !slices.ContainsFunc(changes, x.Caller.Permissions().Grants) { // refuse early, before the state is copied
		return api.AccessLoss{}, iam.Errorf(iam.Forbidden, "Your token has no scope for making changes. To preview a change, use a token that is allowed to make it.")
	}

	caller := apply.Caller{Origin: x.Origin(), By: x.Caller.Permissions()}
	if !caller.By.Grants(iam.ScopeReadUsers) {
		return apply.PreviewKeys(ctx, a.Resources, a.Accounts, caller, r)
	}
	return apply.Preview(ctx, a.Resources, a.Accounts, caller, r)
}

func (a *API) dumpConfiguration(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Configuration, error) {
	return apply.Dump(ctx, a.Resources, x.Caller.Permissions())
}

func (a *API) applyConfiguration(ctx context.Context, x *engine.Exchange, r api.ApplyRequest) (api.Applied, error) {
	caller := apply.Caller{Origin: x.Origin(), By: x.Caller.Permissions(), Host: x.RestrictableHost()}
	if x.Caller.Claims != nil {
		caller.ClientID = x.Caller.Claims.ClientID
	}
	done, err := apply.Run(ctx, a.Resources, caller, r)
	x.Reflects(a.Cluster.Applied())
	return done, err
}
