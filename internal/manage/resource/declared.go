package resource

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/wire/saml"
	"github.com/keystone-auth/keystone/store"
)

// The kinds in this file are for specs that are sent again and again, with their secrets. Sending the current secret
// changes nothing, and sending another one replaces it. A replaced secret of a client or webhook is refused.

// DeclaredClients are Clients whose spec can also set the secret of an existing client.
func (s *Service) DeclaredClients() Kind[iam.Client, api.ClientSpec] {
	k := s.Clients()
	k.Plan = s.planDeclaredClient
	return k
}

func (s *Service) planDeclaredClient(ctx context.Context, by iam.Permissions, old iam.Client, spec api.ClientSpec) (*Plan[iam.Client], error) {
	protocol := cmp.Or(spec.Protocol.Value, old.Protocol)
	if err := secret.CheckForProtocol(protocol, spec.ClientSecret); spec.ClientSecret != "" && err != nil {
		if protocol == iam.ProtocolRADIUS {
			return nil, err
		}
		return nil, iam.Invalid("client_secret", "must be created with \"keystone secret generate client\" (such a secret is ksc_ followed by 43 characters and a checksum)")
	}
	p, err := s.planClient(ctx, by, old, spec)
	switch digest := secret.DigestOf(spec.ClientSecret); {
	case err != nil || spec.ClientSecret == "":
		return p, err
	case p.Row.Type == iam.Public:
		return nil, iam.Invalid("client_secret", "must be left out for a public client")
	case s.Blind:
		return p, nil
	case digest.Equal(old.SecretDigest): // a random secret cannot be guessed by comparing
		if lost, err := s.lostSharedSecret(ctx, old); err != nil || !lost {
			return p, err
		}
	}
	_, digest := clientSecret(p.Row, spec.ClientSecret)
	if err := s.checkSecretIsUnspent(old, p.Row, digest); err != nil || old.ID.IsZero() {
		return p, err
	}
	if len(p.Differences) == 0 {
		p.command = func(ctx context.Context, _ fsm.Origin) (fsm.Command, error) {
			return s.rotationTo(ctx, old, spec.ClientSecret, 0)
		}
	} else {
		p.finish = func(ctx context.Context, o fsm.Origin) error {
			rotation, err := s.rotationTo(ctx, p.Row, spec.ClientSecret, 0)
			if err != nil {
				return err
			}

			res, err := s.State.Propose(ctx, o, rotation)
			if err != nil {
				return err
			}

			p.Row = iam.Client{} // decoding would keep the fields that the rotation has emptied
			return res.Decode(&p.Row)
		}
	}
	p.Differences = append(p.Differences, "client_secret")
	return p, s.mayActFor(by, access.RotateSecret, access.OfClient(p.Row))
}

// checkSecretIsUnspent refuses a leaked or replaced secret before any other field of the client is written.
func (s *Service) checkSecretIsUnspent(old, next iam.Client, digest []byte) error {
	old.ClientID = next.ClientID // a new client may have the client ID of a deleted one

	return s.State.Read(func(r *store.Reader) error {
		refusal := access.CheckNotLeaked(r, digest)
		if refusal == nil && fsm.WasReplaced(r, old, digest) {
			refusal = fsm.ReplacedSecretError()
		}

		if refusal != nil && next.Protocol == iam.ProtocolRADIUS { // its secrets have another form
			return iam.Invalid("client_secret", "was replaced or may have leaked, so it can't be used again. "+
				"Use the client's current secret, or create a new one with: keystone secret generate radius")
		}
		return refusal
	})
}

// DeclaredProviders are Providers whose spec has all that is needed to create them again, except for the secret.
func (s *Service) DeclaredProviders() Kind[iam.Provider, api.ProviderRequest] {
	k := s.Providers()
	k.Plan = s.planDeclaredProvider
	k.Spec = func(r *store.Reader, p iam.Provider) api.ProviderRequest {
		spec := ProviderSpec(r, p)
		if source := p.SAML; source != nil && source.MetadataURI == "" {
			spec.SAMLMetadata = api.To(saml.StoredProvider(p.Issuer, *source).Document())
		}
		return spec
	}
	return k
}

func (s *Service) planDeclaredProvider(ctx context.Context, by iam.Permissions, old iam.Provider, spec api.ProviderRequest) (*Plan[iam.Provider], error) {
	switch {
	case old.ID.IsZero():
	case spec.Kind != string(old.Kind):
		return nil, iam.Invalid("kind", "cannot be changed, because users' accounts may be linked to this provider. Add a new provider with another name instead")
	case s.Blind:
		spec.ClientSecret.Sent = false
	case spec.ClientSecret.Sent && by.Everything(): // other callers must not test guesses, so their secret is always written
		same, err := s.Federation.HasSecret(ctx, old, spec.ClientSecret.Value)
		if err != nil {
			return nil, err
		}
		spec.ClientSecret.Sent = !same
	}
	return s.planProvider(ctx, by, old, spec)
}

// DeclaredWebhooks are Webhooks whose spec can have the signing key. A replaced key stays valid for streams.KeyOverlap.
func (s *Service) DeclaredWebhooks() Kind[iam.Stream, api.WebhookSpec] {
	plain := s.Webhooks()
	spec := func(r *store.Reader, hook iam.Stream) api.WebhookSpec {
		return api.WebhookSpec{WebhookSettings: plain.Spec(r, hook)}
	}

	return Kind[iam.Stream, api.WebhookSpec]{
		Find:    plain.Find,
		Spec:    spec,
		Plan:    s.planDeclaredWebhook,
		service: s,
		needs:   plain.needs,
	}
}

func (s *Service) planDeclaredWebhook(ctx context.Context, by iam.Permissions, old iam.Stream, spec api.WebhookSpec) (*Plan[iam.Stream], error) {
	p, err := s.planWebhook(ctx, by, old, spec.WebhookSettings)
	if err != nil || spec.Secret == "" {
		return p, err
	}

	key, err := streams.ParseSecret(spec.Secret)
	if err != nil {
		return nil, err
	}
	if s.Blind {
		return p, nil
	}

	next := p.Row
	if !old.ID.IsZero() {
		if err := iam.DivertsAudit.Check(by, "Setting the secret"); err != nil { // also keeps others from testing guesses
			return nil, err
		}
		if same, err := s.Streams.HasSecret(ctx, old, key); same || err != nil {
			return p, err
		}

		p.describeEnded = func(written iam.Stream) []string { return endedByWebhookChange(old, written, s.Streams.Now()) }
	}

	if err := s.checkWebhookKeyIsUnspent(ctx, next, key); err != nil {
		return nil, err
	}

	p.Differences = append(p.Differences, "secret")
	p.command = func(ctx context.Context, _ fsm.Origin) (_ fsm.Command, err error) {
		cmd := &fsm.PutStream{Stream: next, IfVersion: old.Version}
		if !old.ID.IsZero() {
			if err := s.retireWebhookKey(ctx, cmd); err != nil {
				return nil, err
			}
		}

		cmd.Stream.Secret, err = s.Streams.SealSecret(ctx, next.ID, key)
		return cmd, err
	}
	return p, nil
}

// checkWebhookKeyIsUnspent refuses a key that the webhook had before. The key must not be its current one.
func (s *Service) checkWebhookKeyIsUnspent(ctx context.Context, hook iam.Stream, key []byte) error {
	inRow, err := s.Streams.SecretDigests(ctx, hook) // earlier releases have left no other record
	if err != nil {
		return err
	}

	digest := secret.DigestOf(string(key))
	return s.State.Read(func(r *store.Reader) error {
		if slices.ContainsFunc(inRow, digest.Equal) || fsm.WasReplacedInWebhook(r, hook, digest[:]) {
			return iam.Invalid("secret", "was replaced, so it can't be used again. "+
				"Use the secret that replaced it, or create a new one with: keystone secret generate webhook")
		}
		return nil
	})
}
