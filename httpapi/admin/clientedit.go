package admin

import (
	"context"
	"strconv"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/notify/outbox"
	"github.com/keystone-auth/keystone/store"
)

// clients lists the clients, the newest first unless another order is asked for.
func (a *API) clients(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.Clients, err error) {
	query, fits, err := clientQuery(x)
	if err != nil {
		return out, err
	}

	place := func(c iam.Client) engine.Position {
		return engine.PlaceOf(query, c.ID, map[string]string{
			"created_at": engine.ByTime(c.CreatedAt),
			"client_id":  c.ClientID,
			"name":       iam.Fold(c.Name),
		})
	}

	err = a.Store.View(func(r *store.Reader) error {
		var shown []iam.Client
		holds := scopeFilter(r, x.Query("scope"))
		shown, out.Page = engine.PaginateTable(query, r.Clients, r.Client, place, func(c iam.Client) bool { return fits(c) && holds(c.Scopes) })
		actor := a.actor(r, x)
		out.Clients = engine.Each(shown, func(c iam.Client) api.Client {
			one := clientOf(r, c)
			one.AllowedActions = access.AllowedActions(actor, access.OfClient(c))
			return one
		})
		return nil
	})
	return out, err
}

// clientQuery parses the query of the list of clients, and returns it with a filter for matching clients.
func clientQuery(x *engine.Exchange) (engine.List, func(iam.Client) bool, error) {
	query, err := x.List("created_at", "client_id", "name")
	if err != nil {
		return query, nil, err
	}

	active, err := x.OneOf("is_active", "true", "false")
	if err != nil {
		return query, nil, err
	}

	kind, err := x.OneOf("client_type", string(iam.Confidential), string(iam.Public))
	return query, func(c iam.Client) bool {
		return (active == "" || active == strconv.FormatBool(c.Active)) && (kind == "" || kind == string(c.Type)) &&
			query.Finds(c.ClientID, c.Name, c.Description)
	}, err
}

func (a *API) client(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.Client, err error) {
	err = a.Store.View(func(r *store.Reader) error {
		c, known := r.ClientByClientID(x.Key("id"))
		if !known {
			return engine.NotFound()
		}

		x.Version(c.Revision())
		out = a.clientFor(x)(r, c, "")
		if old := access.OldSecretsOf(&c, x.Now); len(old) > 0 {
			out.PreviousSecretUntil = old[0].ExpiresAt.Std()
		}
		return nil
	})
	return out, err
}

// changedClient is like the function applied, but for a client, whose response also says what the change has ended.
func (a *API) changedClient(x *engine.Exchange) func(*resource.Plan[iam.Client], error) (api.Client, error) {
	return func(p *resource.Plan[iam.Client], err error) (api.Client, error) {
		out, err := applied(a, x, a.clientFor(x))(p, err)
		if err == nil {
			out.Ended = p.Ended
			out.Warnings = append(out.Warnings, p.Notes...)
			out.Warnings = append(out.Warnings, resource.DescribeMissingSecret(p.Row)...)
		}
		return out, err
	}
}

func (a *API) replaceClient(ctx context.Context, x *engine.Exchange, r api.ReplaceClientRequest) (api.Client, error) {
	spec, err := resource.ReplacingClientSpec(r)
	if err != nil {
		return api.Client{}, err
	}
	return a.updateClient(ctx, x, spec)
}

func (a *API) patchClient(ctx context.Context, x *engine.Exchange, r api.PatchClientRequest) (api.Client, error) {
	return a.updateClient(ctx, x, api.ClientSpec{PatchClientRequest: r})
}

// updateClient accepts an empty text for passwords, as responses show it, unless that would lift a limit.
func (a *API) updateClient(ctx context.Context, x *engine.Exchange, spec api.ClientSpec) (api.Client, error) {
	clients := a.Resources.Clients()
	plan := clients.Plan
	clients.Plan = func(
		ctx context.Context, by iam.Permissions, old iam.Client, spec api.ClientSpec,
	) (*resource.Plan[iam.Client], error) {
		p, err := plan(ctx, by, old, spec)
		if err == nil && resource.LiftsPasswordLimit(old, p.Row) {
			err = x.RefuseEmptyField("passwords")
		}
		return p, err
	}

	return a.changedClient(x)(clients.Update(ctx, editOf(x), x.Key("id"), spec))
}

func (a *API) deleteClient(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	index, err := a.Resources.DeleteClient(ctx, editOf(x), x.Key("id"))
	x.Reflects(index)
	return api.Message{Message: "Client deleted successfully"}, err
}

func (a *API) lockDownClient(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SessionsEnded, error) {
	var made *api.MadeCredentials
	if client, known := a.View.Client(x.Key("id")); known {
		made = a.madeForOthers(x, client.ID)
	}

	receipt, err := outbox.BeginClientReceipt(ctx, a.State, x.Key("id"))
	if err != nil {
		return api.SessionsEnded{}, err
	}

	ended, index, err := a.Resources.LockDownClient(ctx, editOf(x), x.Key("id"))
	x.Reflects(index)
	done := api.SessionsEnded{Message: "Client locked down successfully", SessionsTerminated: ended, MadeForOthers: made}
	if err == nil {
		done.EndedRenewals = a.endedRenewals(iam.ClientActor(x.Key("id")))
		done.UnconfirmedDevices, done.UnconfirmedApplications = a.awaitConfirmations(ctx, receipt, iam.ID{}, x.Key("id"), index)
	}
	return done, err
}

// rotateSecret shows the new secret once.
func (a *API) rotateSecret(ctx context.Context, x *engine.Exchange, r api.RotateSecretRequest) (api.Client, error) {
	done, err := a.Resources.RotateSecret(ctx, editOf(x), x.Key("id"), r.ClientSecret, r.GraceSeconds)
	out, err := a.changedClient(x)(done, err)
	if err != nil {
		return out, err
	}

	if old := access.OldSecretsOf(&done.Row, x.Now); len(old) > 0 {
		out.PreviousSecretUntil = old[0].ExpiresAt.Std()
		out.Warnings = append(out.Warnings, resource.DescribeOldSecrets(old))
	}
	return out, nil
}
