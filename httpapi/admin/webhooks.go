package admin

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) webhookRoutes() []engine.Route {
	const tag = "Webhooks"
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/webhooks",
			Handle:     engine.Handle(a.webhooks),
			Permission: iam.ScopeReadCluster,
			Doc:        engine.Doc{Tag: tag, Summary: "List webhooks", ID: "listWebhooks", Success: "All webhooks."},
		},
		{
			Method:     "GET",
			Path:       "/receivers",
			Handle:     engine.Handle(a.receivers),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "List receivers of shared signals",
				ID:      "listReceivers",
				Success: "All receivers.",
				Text: "Lists the services that receive security events from Keystone through the Shared Signals Framework. " +
					"A service becomes a receiver when it creates a stream of events.",
			},
		},
		{
			Method:     "POST",
			Path:       "/webhooks",
			Handle:     engine.Handle(a.createWebhook),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Created:    true,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Add a webhook",
				ID:        "createWebhook",
				Success:   "The new webhook with its secret.",
				Versioned: true,
				Fails:     []iam.Code{iam.Conflict},
				Text:      "Keystone sends each new event to the webhook as a `WebhookMessage`. Requests are signed as described in the Standard Webhooks specification. To add a webhook, your access token also needs the scope `read:audit`.",
			},
		},
		{
			Method:     "GET",
			Path:       "/webhooks/{id}",
			Handle:     engine.Handle(a.webhook),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Get a webhook",
				ID:        "readWebhook",
				Success:   "The webhook.",
				Versioned: true,
			},
		},
		{
			Method:     "PATCH",
			Path:       "/webhooks/{id}",
			Handle:     engine.Handle(a.patchWebhook),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Update a webhook",
				ID:        "patchWebhook",
				Success:   "The updated webhook.",
				Versioned: true,
			},
		},
		{
			Method:     "DELETE",
			Path:       "/webhooks/{id}",
			Handle:     engine.Handle(a.deleteWebhook),
			Permission: iam.ScopeAdminCluster,
			Doc: engine.Doc{
				Tag:       tag,
				Summary:   "Delete a webhook",
				ID:        "deleteWebhook",
				Success:   "The webhook is deleted.",
				Versioned: true,
			},
		},
		{
			Method:     "POST",
			Path:       "/webhooks/{id}/test",
			Handle:     engine.Handle(a.testWebhook),
			Permission: iam.ScopeAdminCluster,
			Timeout:    engine.ImportTimeout, // the receiver has 15 seconds, and a syslog server 30
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Test a webhook",
				ID:      "testWebhook",
				Success: "The result of the test.",
				Text: "Sends an event of the type `" + streams.TestEvent + "` to the webhook. The event has the sequence number 0, " +
					"and is not recorded in the audit log.",
			},
		},
		{
			Method:     "POST",
			Path:       "/webhooks/{id}/replay",
			Handle:     engine.Handle(a.replayWebhook),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Send events again",
				ID:      "replayWebhook",
				Success: "The updated " +
					"webhook.",
				Versioned: true,
				Text: "Sends past events to the webhook again, in order. To say where to start, set either the field `after` to a sequence number, or the field `from` to a time. " +
					"If the webhook is disabled, this call also enables it.",
			},
		},
		{
			Method:     "POST",
			Path:       "/webhooks/{id}/rotate-key",
			Handle:     engine.Handle(a.rotateWebhookKey),
			Permission: iam.ScopeAdminCluster,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Replace the secret of a webhook",
				ID:      "rotateWebhookKey",
				Success: "The webhook with its " +
					"new secret.",
				Versioned: true,
				Text:      "For the next 24 hours, Keystone signs each request with both the old and the new secret.",
			},
		},
	}
}

// stateOf returns the API's name for the state of a stream.
func stateOf(s iam.Stream) string {
	return cmp.Or(string(s.State), "active")
}

func describeWebhook(s iam.Stream) api.Webhook {
	out := api.Webhook{
		ID:            s.ID.String(),
		Title:         s.Title,
		URL:           s.URL,
		Events:        append([]string{}, s.Events...),
		State:         stateOf(s),
		FailingStatus: s.Status,
		Sequence:      s.Cursor,
		CreatedAt:     s.CreatedAt.Std(),
	}
	if s.Failing != 0 {
		out.FailingSince = s.Failing.Std()
	}
	return out
}

func (a *API) receivers(ctx context.Context, _ *engine.Exchange, _ engine.Nothing) (out api.Receivers, err error) {
	var signals []iam.Stream
	err = a.Store.View(func(r *store.Reader) error {
		signals = slices.DeleteFunc(r.Streams(), func(s iam.Stream) bool { return s.Kind == iam.StreamWebhook })
		out.Receivers = engine.Each(signals, func(s iam.Stream) api.Receiver {
			client, _ := r.ClientByClientID(s.Client)
			receiver := api.Receiver{
				ClientID:      s.Client,
				ClientName:    client.Name,
				Delivery:      string(s.Kind),
				URL:           s.URL,
				State:         stateOf(s),
				FailingStatus: s.Status,
				CreatedAt:     s.CreatedAt.Std(),
			}
			if s.Failing != 0 {
				receiver.FailingSince = s.Failing.Std()
			}
			return receiver
		})
		return nil
	})

	causes := a.Streams.Causes(ctx, signals...)
	for i, s := range signals {
		out.Receivers[i].FailingCause = causes[s.ID]
	}
	return out, err
}

func (a *API) webhooks(ctx context.Context, _ *engine.Exchange, _ engine.Nothing) (out api.Webhooks, err error) {
	var hooks []iam.Stream
	err = a.Store.View(func(r *store.Reader) error {
		hooks = slices.DeleteFunc(r.Streams(), func(s iam.Stream) bool { return s.Kind != iam.StreamWebhook })
		return nil
	})

	out.Webhooks = engine.Each(hooks, describeWebhook)
	causes := a.Streams.Causes(ctx, hooks...)
	for i, hook := range hooks {
		out.Webhooks[i].FailingCause = causes[hook.ID]
	}
	return out, err
}

func (a *API) webhook(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Webhook, error) {
	hook, err := a.Resources.Webhooks().Get(x.Key("id"))
	out, err := applied(a, x, webhookAlone)(&resource.Plan[iam.Stream]{Row: hook}, err)
	out.FailingCause = a.Streams.Causes(ctx, hook)[hook.ID]
	return out, err
}

func webhookAlone(_ *store.Reader, s iam.Stream, _ string) api.Webhook { return describeWebhook(s) }

func webhookWithSecret(_ *store.Reader, s iam.Stream, secret string) api.WebhookSecret {
	return api.WebhookSecret{Webhook: describeWebhook(s), Secret: secret}
}

func (a *API) createWebhook(ctx context.Context, x *engine.Exchange, r api.WebhookSettings) (out api.WebhookSecret, err error) {
	return applied(a, x, webhookWithSecret)(a.Resources.Webhooks().Create(ctx, editOf(x), r))
}

func (a *API) patchWebhook(ctx context.Context, x *engine.Exchange, r api.WebhookSettings) (api.Webhook, error) {
	return applied(a, x, webhookAlone)(a.Resources.Webhooks().Update(ctx, editOf(x), x.Key("id"), r))
}

func (a *API) deleteWebhook(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	index, err := a.Resources.DeleteWebhook(ctx, editOf(x), x.Key("id"))
	x.Reflects(index)
	return api.Message{Message: "Webhook deleted successfully"}, err
}

func (a *API) testWebhook(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.WebhookTest, error) {
	hook, err := a.Resources.Webhooks().Get(x.Key("id"))
	if err != nil {
		return api.WebhookTest{}, err
	}
	if problem := a.Streams.Test(ctx, hook); problem != nil {
		return api.WebhookTest{Problem: problem.Error()}, nil
	}
	return api.WebhookTest{Works: true}, nil
}

func (a *API) replayWebhook(ctx context.Context, x *engine.Exchange, r api.WebhookReplay) (api.Webhook, error) {
	switch {
	case r.After == nil && r.From.IsZero():
		return api.Webhook{}, iam.Invalid("after", "is missing. "+
			"Set it to a sequence number to resend all later events. Or set the field \"from\" to resend all events since a given time")
	case r.After != nil && !r.From.IsZero():
		return api.Webhook{}, iam.Invalid("after", "can't be combined with the field \"from\". Set only one of them")
	}

	after := a.Audit.Last()
	if r.After != nil {
		after = *r.After
	} else {
		found, err := a.Audit.Find(audit.Query{From: iam.TimeOf(r.From), Oldest: true, Most: 1, Uncounted: true})
		if err != nil {
			return api.Webhook{}, err
		}
		if len(found.Entries) > 0 {
			after = found.Entries[0].Sequence - 1
		} else if found.Partial { // a few events too many are better than none
			after = found.Next
		}
	}
	return applied(a, x, webhookAlone)(a.Resources.ReplayWebhook(ctx, editOf(x), x.Key("id"), after))
}

func (a *API) rotateWebhookKey(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.WebhookSecret, error) {
	rotated, err := a.Resources.RotateWebhookKey(ctx, editOf(x), x.Key("id"))
	out, err := applied(a, x, webhookWithSecret)(rotated, err)
	if err == nil {
		out.Ended = rotated.Ended
	}
	return out, err
}
