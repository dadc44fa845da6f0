package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/store"
)

// maxMadeListed limits how many credentials a response lists as made for others.
const maxMadeListed = 1000

const suspendedKeysWarning = "These keys were suspended when this cluster or its main cluster was restored from a backup or recovered after a failure. " +
	"Recent revocations may have been lost then, so the list may include keys that somebody had revoked. Resuming such a key makes it work again. Resume only keys that you know are still needed."

func (a *API) credentialRoutes() []engine.Route {
	const listed = "Two lists: `credentials` has the account's own credentials, such as API keys. " +
		"The list `made_for_others` has the credentials that the account created for other users or clients. No secret is shown."

	forbidden := []iam.Code{iam.Forbidden}
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/users/{id}/credentials",
			Handle:     engine.Handle(a.userCredentials),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List the credentials of a user",
				ID:      "userCredentials",
				Success: listed,
				InPath:  "The user's id.",
			},
		},
		{
			Method:     "GET",
			Path:       "/clients/{id}/credentials",
			Handle:     engine.Handle(a.clientCredentials),
			Permission: iam.ScopeReadClients,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "List the credentials of a client",
				ID:      "clientCredentials",
				Success: listed,
				InPath:  "The `client_id`.",
			},
		},
		{
			Method:     "GET",
			Path:       "/api-keys/suspended",
			Handle:     engine.Handle(a.suspendedAPIKeys),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "List suspended API keys",
				ID:      "suspendedAPIKeys",
				Success: "The API keys that Keystone suspended when the cluster was restored or recovered. " +
					"The field `warning` explains the risk of making them work again.",
				Text: "Keystone suspends all API keys when you restore the cluster from a backup or run `keystone cluster recover`. " +
					"The reason is that recent revocations may have been lost, which would make revoked keys work again.\n\n" +
					"The list also includes suspended device passwords, which are extra passwords for a user's devices. The field `type` says whether an entry is an API key or a device password.",
			},
		},
		{
			Method:  "POST",
			Path:    "/api-keys/suspended/resume",
			Handle:  engine.Handle(a.resumeAPIKeys),
			Action:  access.SettleSuspendedKeys,
			Timeout: engine.ImportTimeout,
			Body:    engine.BodyJSON,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Resume suspended API keys",
				ID:      "resumeAPIKeys",
				Success: "The keys that were resumed and now work again.",
				Fails:   forbidden,
				Text: "Keystone suspends all API keys when you restore the cluster from a backup or run `keystone cluster recover`. " +
					"This call makes the selected keys work again. Review them first: recent revocations may have been lost, so the keys may include revoked ones. " + allRights,
			},
		},
		{
			Method:  "POST",
			Path:    "/api-keys/suspended/discard",
			Handle:  engine.Handle(a.discardAPIKeys),
			Action:  access.SettleSuspendedKeys,
			Timeout: engine.ImportTimeout,
			Body:    engine.BodyJSON,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Revoke suspended API keys",
				ID:      "discardAPIKeys",
				Success: "The keys that were permanently revoked.",
				Fails:   forbidden,
				Text: "Keystone suspends all API keys when you restore the cluster from a backup or run `keystone cluster recover`. " +
					"This call permanently revokes the suspended keys that you select. " + allRights,
			},
		},
	}
}

func (a *API) userCredentials(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Credentials, error) {
	user, err := a.Accounts.Person(ctx, x.Key("id"))
	if err != nil {
		return api.Credentials{}, err
	}
	return a.credentialsOf(x, user.ID)
}

func (a *API) clientCredentials(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.Credentials, error) {
	client, known := a.View.Client(x.Key("id"))
	if !known {
		return api.Credentials{}, engine.NotFound()
	}
	return a.credentialsOf(x, client.ID)
}

func (a *API) credentialsOf(x *engine.Exchange, owner iam.ID) (out api.Credentials, err error) {
	err = a.State.Read(func(r *store.Reader) error {
		now := access.Moment{State: r, Now: x.Now}
		made, more := access.CredentialsMadeBy(now, owner, maxMadeListed)
		out = api.Credentials{
			Credentials:   describeCredentials(r, x.Caller.Permissions(), access.CredentialsOf(now, owner)),
			MadeForOthers: describeCredentials(r, x.Caller.Permissions(), made),
			Truncated:     more,
		}
		return nil
	})
	return out, err
}

func (a *API) suspendedAPIKeys(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SuspendedAPIKeys, err error) {
	err = a.State.Read(func(r *store.Reader) error {
		var all []access.Credential
		for _, k := range access.SuspendedAPIKeys(access.Moment{State: r, Now: x.Now}) {
			all = append(all, access.CredentialOfAPIKey(r, k))
			out.Warning = suspendedKeysWarning
		}

		out.APIKeys = describeCredentials(r, x.Caller.Permissions(), all)
		return nil
	})
	return out, err
}

func (a *API) resumeAPIKeys(ctx context.Context, x *engine.Exchange, r api.SuspendedAPIKeysRequest) (api.APIKeysChanged, error) {
	done, index, err := a.OAuth.ResumeAPIKeys(ctx, x.Origin(), x.Caller.Permissions(), oauth.KeyChoice(r))
	x.Reflects(index)
	return api.APIKeysChanged{IDs: engine.Each(done, iam.ID.String)}, err
}

func (a *API) discardAPIKeys(ctx context.Context, x *engine.Exchange, r api.SuspendedAPIKeysRequest) (api.APIKeysChanged, error) {
	done, index, err := a.OAuth.DiscardAPIKeys(ctx, x.Origin(), x.Caller.Permissions(), oauth.KeyChoice(r))
	x.Reflects(index)
	return api.APIKeysChanged{IDs: engine.Each(done, iam.ID.String)}, err
}

func describeCredentials(r *store.Reader, reader iam.Permissions, all []access.Credential) []api.Credential {
	return engine.Each(all, func(c access.Credential) api.Credential {
		kind, _ := access.KindOfCredential(c.Type)
		out := api.Credential{
			Type:       string(c.Type),
			Title:      kind.Title,
			Owner:      credentialParty(r, reader, c.Owner),
			Suspended:  c.Suspended,
			CreatedAt:  render.TimeOrNull(c.CreatedAt),
			ExpiresAt:  render.TimeOrNull(c.ExpiresAt),
			LastUsedAt: render.TimeOrNull(c.LastUsed),
		}
		if out.Owner.ID != "" {
			out.Name = c.Name
		}
		if !c.ID.IsZero() {
			out.ID = c.ID.String()
		}
		if c.Made != nil {
			out.MadeBy = new(credentialParty(r, reader, c.Made.Maker))
			out.EndsWithMaker = c.Made.EndsWithMaker
			out.CreatedAt = render.TimeOrNull(c.Made.At)
		}
		return out
	})
}

// credentialParty describes the owner or maker of a credential. It hides the IDs and names of users and clients that
// the reader may not see.
func credentialParty(r *store.Reader, reader iam.Permissions, id iam.ID) api.CredentialParty {
	u, isUser := r.User(id)
	c, isClient := r.Client(id)
	g, isGroup := r.Group(id)
	switch {
	case id.IsZero():
		return api.CredentialParty{Kind: iam.ActorOperator}
	case isUser && reader.Grants(iam.ScopeReadUsers):
		return api.CredentialParty{Kind: "user", ID: id.String(), Name: u.Username}
	case isUser:
		return api.CredentialParty{Kind: "user"}
	case isClient && reader.Grants(iam.ScopeReadClients):
		return api.CredentialParty{Kind: "client", ID: c.ClientID, Name: c.ClientID}
	case isClient:
		return api.CredentialParty{Kind: "client"}
	case isGroup:
		return api.CredentialParty{Kind: "group", ID: id.String(), Name: g.Name}
	}
	return api.CredentialParty{Kind: "deleted"}
}

// madeForOthers returns the credentials that a user or client has made for others, or nil if there are none. Call it
// before the lock-down.
func (a *API) madeForOthers(x *engine.Exchange, maker iam.ID) (out *api.MadeCredentials) {
	_ = a.State.Read(func(r *store.Reader) error { // a failed report must not stop the lock-down
		made, more := access.CredentialsMadeBy(access.Moment{
			State: r,
			Now:   x.Now,
		}, maker, maxMadeListed)
		if len(made) > 0 {
			out = &api.MadeCredentials{Credentials: describeCredentials(r, x.Caller.Permissions(), made), Truncated: more}
		}
		return nil
	})
	return out
}
