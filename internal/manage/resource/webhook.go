package resource

import (
	"cmp"
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// Webhooks are found by their id.
func (s *Service) Webhooks() Kind[iam.Stream, api.WebhookSettings] {
	find := func(r *store.Reader, key string) (iam.Stream, bool) {
		id, _ := iam.ParseID(key) // an invalid ID finds nothing
		hook, known := r.Stream(id)
		return hook, known && hook.Kind == iam.StreamWebhook
	}

	spec := func(_ *store.Reader, hook iam.Stream) (spec api.WebhookSettings) {
		bindWebhook(intoSpec, &spec, &hook)
		spec.Enabled = api.To(hook.State == iam.StreamOn)
		return spec
	}

	return Kind[iam.Stream, api.WebhookSettings]{
		Find:    find,
		Spec:    spec,
		Plan:    s.planWebhook,
		service: s,
		needs:   permitWebhooks,
	}
}

func permitWebhooks(by iam.Permissions) error { return iam.HearsAudit.Check(by, "A webhook") }

func bindWebhook(d direction, spec *api.WebhookSettings, hook *iam.Stream) {
	bind(d, &spec.Title, &hook.Title)
	bind(d, &spec.URL, &hook.URL)
	bind(d, &spec.Events, &hook.Events)
}

func (s *Service) planWebhook(_ context.Context, by iam.Permissions, old iam.Stream, spec api.WebhookSettings) (*Plan[iam.Stream], error) {
	next, isNew := old, old.ID.IsZero()
	next.ID, next.Kind = cmp.Or(old.ID, iam.NewID()), iam.StreamWebhook
	next.Sites = nil // the command keeps the stored ones
	spec.URL.Value = typed.URL(spec.URL.Value)
	bindWebhook(intoRow, &spec, &next)

	switch {
	case spec.Enabled.Value:
		next.State = iam.StreamOn
	case spec.Enabled.Sent && next.State == iam.StreamOn:
		next.State = iam.StreamPaused
	}

	p := &Plan[iam.Stream]{Row: next, Differences: iam.WebhookFields.Differences(&old, &next), freshSecret: isNew}
	p.command = func(ctx context.Context, _ fsm.Origin) (_ fsm.Command, err error) {
		if isNew {
			next.Secret, p.Secret, err = s.Streams.NewSecret(ctx, next.ID)
		}
		return &fsm.PutStream{Stream: next, IfVersion: old.Version}, err
	}

	err := permitWebhooks(by)
	if !isNew {
		err = cmp.Or(err, iam.WebhookFields.Permit(by, &old, &next, p.Differences))
	}
	return p, cmp.Or(err, next.Check(), checkNewEventFilters(old.Events, next.Events))
}

// ReplayWebhook makes a webhook continue after the given entry of the audit log, and so repeats or skips events.
func (s *Service) ReplayWebhook(ctx context.Context, e Edit, id string, after uint64) (*Plan[iam.Stream], error) {
	return s.editWebhook(ctx, e, id, "A replay", func(cmd *fsm.PutStream) (string, error) {
		cmd.Stream.Cursor, cmd.Stream.State, cmd.Replay = after, iam.StreamOn, true
		return "", nil
	})
}

// RotateWebhookKey gives a webhook a new secret. The old one stays valid for streams.KeyOverlap.
func (s *Service) RotateWebhookKey(ctx context.Context, e Edit, id string) (*Plan[iam.Stream], error) {
	return s.editWebhook(ctx, e, id, "A new key", func(cmd *fsm.PutStream) (text string, err error) {
		if err := s.retireWebhookKey(ctx, cmd); err != nil {
			return "", err
		}
		cmd.Stream.Secret, text, err = s.Streams.NewSecret(ctx, cmd.Stream.ID)
		return text, err
	})
}

// retireWebhookKey makes the command begin the grace period of a webhook's secret, and record that secret as replaced.
func (s *Service) retireWebhookKey(ctx context.Context, cmd *fsm.PutStream) (err error) {
	hook := &cmd.Stream
	if cmd.Replaced, err = s.Streams.SecretDigests(ctx, *hook); err != nil {
		return err
	}

	hook.OldSecret = hook.Secret
	hook.OldUntil = s.Streams.Now().Add(streams.KeyOverlap)
	return nil
}

func (s *Service) editWebhook(ctx context.Context, e Edit, id, action string, change func(*fsm.PutStream) (secret string, err error)) (*Plan[iam.Stream], error) {
	if err := cmp.Or(permitWebhooks(e.By), iam.DivertsAudit.Check(e.By, action)); err != nil {
		return nil, err
	}
	done := new(Plan[iam.Stream])
	var before iam.Stream
	res, err := s.Webhooks().edit(ctx, e, id, func(old iam.Stream) (_ fsm.Command, err error) {
		before = old
		cmd := &fsm.PutStream{Stream: old, IfVersion: old.Version}
		cmd.Stream.Sites = nil // as in planWebhook
		done.Secret, err = change(cmd)
		return cmd, err
	})
	if err != nil {
		return nil, err
	}
	if err := res.Decode(&done.Row); err != nil {
		return nil, err
	}

	done.Index = res.Index
	done.Ended = endedByWebhookChange(before, done.Row, s.Streams.Now())
	return done, nil
}

// DeleteWebhook removes a webhook, and returns the log index.
func (s *Service) DeleteWebhook(ctx context.Context, e Edit, id string) (uint64, error) {
	res, err := s.Webhooks().edit(ctx, e, id, func(old iam.Stream) (fsm.Command, error) {
		return &fsm.DeleteStream{ID: old.ID}, iam.DivertsAudit.Check(e.By, "Deleting a webhook")
	})
	return res.Index, err
}
