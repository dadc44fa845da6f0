package resource

import (
	"cmp"
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Clients are found by their client_id.
func (s *Service) Clients() Kind[iam.Client, api.ClientSpec] {
	return Kind[iam.Client, api.ClientSpec]{
		Find:    (*store.Reader).ClientByClientID,
		Spec:    ClientSpec,
		Plan:    s.planRequestedClient,
		service: s,
	}
}

func (s *Service) planClient(ctx context.Context, by iam.Permissions, old iam.Client, spec api.ClientSpec) (*Plan[iam.Client], error) {
	next, err := s.mergeClient(ctx, old, spec)
	if err != nil {
		return nil, err
	}

	next.Grants = grantsWithinRights(by, old, next)
	newBearer, err := s.mergeWorkload(ctx, &next, spec.Workload)
	if err != nil {
		return nil, err
	}
	if err := s.checkIdentity(old, next, spec); err != nil {
		return nil, err
	}

	if next.Protocol == iam.ProtocolSCIM && len(spec.Scopes.Value) == 0 && (old.ID.IsZero() || spec.Scopes.Sent) {
		spec.Scopes = api.To(iam.SCIMScopes)
	}

	scopes, err := s.planScopeList(ctx, "scopes", old.Scopes, spec.Scopes)
	if err != nil {
		return nil, err
	}

	next.Scopes = scopes.ids
	newAsks := iam.Without(iam.Without(next.Asks, iam.IdentityScopes), old.Asks)
	if _, err := s.planScopeList(ctx, "requestable_scopes", nil, api.To(newAsks)); err != nil {
		return nil, err
	}

	newRouteScopes := iam.Without(iam.Without(next.RouteScopes(), iam.IdentityScopes), old.RouteScopes())
	if _, err := s.planScopeList(ctx, "routes", nil, api.To(newRouteScopes)); err != nil {
		return nil, err
	}

	action := createOrUpdate(old.ID, access.CreateClient, access.UpdateClient)
	if err := s.mayActFor(by, action, access.OfClientChange(old, next, scopes.names)); err != nil {
		return nil, err
	}

	p, err := s.planClientRow(old, next, clientSecrets{spec.ClientSecret, newBearer}, scopes)
	if err != nil {
		return nil, err
	}

	describeCredentials := p.describeEnded
	p.describeEnded = func(written iam.Client) []string {
		return append(describeCredentials(written), s.describeDroppedOutsiders(by, old, written)...)
	}

	if len(p.Differences) == 0 && spec.IsActive.Sent && !next.Active {
		err = s.planLastingDisabling(p)
	}
	return p, err
}

// planLastingDisabling handles a request to disable a client that a sync has disabled only until its row returns. The
// request counts as a change, so that the client stays disabled.
func (s *Service) planLastingDisabling(p *Plan[iam.Client]) error {
	return s.State.Read(func(r *store.Reader) error {
		if rec, _ := r.Imported(iam.ImportClient, p.Row.ID); rec.AwaitsDeletion {
			p.Differences = []string{"is_active"}
		}
		return nil
	})
}

// grantsWithinRights leaves the password grant out of the default grants of a service with audiences, if the caller may
// not give that grant. Those audiences would accept the service's tokens as tokens of the people who sign in through
// it. A client that already has the grant keeps it.
func grantsWithinRights(by iam.Permissions, old, next iam.Client) []string {
	hadPasswordGrant := !old.ID.IsZero() && old.AllowsGrant(iam.GrantPassword)
	getsItByDefault := next.Grants == nil && next.AllowsGrant(iam.GrantPassword)
	if hadPasswordGrant || !getsItByDefault || len(next.Audiences) == 0 || by.Grants(iam.ScopeAdminUsers) {
		return next.Grants
	}
	return []string{iam.GrantClientCredentials}
}

func (s *Service) checkIdentity(old, next iam.Client, spec api.ClientSpec) error {
	switch exists := !old.ID.IsZero(); {
	case exists && next.ClientID != old.ClientID:
		return iam.Invalid("client_id", "cannot be changed: create a new client instead")
	case exists && next.Type != old.Type:
		return iam.Invalid("client_type", "cannot be changed: create a new client instead")
	case exists && next.Protocol != old.Protocol:
		return iam.Invalid("protocol", "cannot be changed: create a new client instead")
	case exists && next.Linux != old.Linux:
		return iam.Invalid("linux", "cannot be changed: create a new client instead")
	case exists:
		return nil
	case spec.ClientID != "" && next.ClientID != spec.ClientID:
		return iam.Invalid("client_id", "must be left out, or match the entityID in the SAML metadata")
	case iam.Fold(next.ClientID) == iam.Fold(s.View.Issuer()):
		return iam.Invalid("client_id", "is reserved, because it is Keystone's own name in tokens (the setting JWT_ISSUER). Choose another client_id")
	}
	return next.CheckNewID()
}

// checkOrganizationClaims refuses a new claim that tokens would leave out.
func (s *Service) checkOrganizationClaims(old, next iam.Client) error {
	if !next.MapsOrganizationClaim() || old.MapsOrganizationClaim() {
		return nil
	}

	return s.State.Read(func(r *store.Reader) error {
		if r.HasOrganizations() {
			return iam.Invalid("claims", "has a claim or SAML attribute with the reserved name org_id or org_name. "+
				"Keystone sets these to the person's organization: choose another name")
		}
		return nil
	})
}

// clientSecrets are the secrets that a request has in plain text.
type clientSecrets struct {
	own            string // the secret of a new client, or "" to generate one
	workloadBearer string // the workload's new bearer token, or "" if there is none
}

// planClientRow validates a client and plans its change. The caller has already checked that the change is permitted.
func (s *Service) planClientRow(old, next iam.Client, secrets clientSecrets, scopes scopeList) (*Plan[iam.Client], error) {
	ownSecret := secrets.own
	if err := cmp.Or(next.Check(), checkClientCredentials(next, ownSecret)); err != nil {
		return nil, err
	}
	if err := iam.CheckNewPaths(s.State.CommandVersion(), &old, &next); err != nil {
		return nil, err
	}
	if next.MapsProviderClaim() && !old.MapsProviderClaim() {
		return nil, iam.Invalid("claims."+iam.ProviderClaim, "uses a reserved name: choose another name for the claim")
	}
	if err := s.checkOrganizationClaims(old, next); err != nil {
		return nil, err
	}

	notes, err := s.checkAPIAudiences(old, next)
	if err != nil {
		return nil, err
	}

	needsSecret := old.ID.IsZero() && next.AuthMethod() == iam.AuthBasic
	p := &Plan[iam.Client]{
		Row:         next,
		Differences: iam.ClientFields.Differences(&old, &next),
		Notes:       notes,
		freshSecret: needsSecret && ownSecret == "",
	}
	if len(p.Differences) > 0 {
		p.missingKeys = s.missingKeys(next)
	}

	p.describeEnded = func(written iam.Client) []string {
		return endedByClientChange(old, written)
	}
	p.command = func(ctx context.Context, o fsm.Origin) (fsm.Command, error) {
		err := cmp.Or(s.checkRADIUSNetworks(ctx, old, next), s.createBuiltIn(ctx, o, scopes))
		if err == nil && secrets.workloadBearer != "" {
			next.WorkloadBearer, err = s.Vault.SealWorkloadBearer(ctx, next.Workload, secrets.workloadBearer)
		}
		if !old.ID.IsZero() {
			return &fsm.UpdateClient{Client: next, IfVersion: old.Version}, err
		}
		if needsSecret && err == nil {
			p.Secret, next.SecretDigest = clientSecret(next, ownSecret)
			next.SealedSecret, err = s.sealSharedSecret(ctx, next, p.Secret)
		}
		return &fsm.CreateClient{Client: next}, err
	}
	if old.ID.IsZero() && next.Protocol == iam.ProtocolLDAP {
		p.finish = s.assignPosix
	}
	return p, nil
}

// checkClientCredentials refuses keys that can verify nothing, a weak secret, and a secret that would never be asked for.
func checkClientCredentials(c iam.Client, ownSecret string) error {
	switch method := c.AuthMethod(); {
	case ownSecret != "" && method == iam.AuthBasic:
		return secret.CheckForProtocol(c.Protocol, ownSecret)
	case ownSecret != "" && method != iam.AuthNone:
		return iam.Invalid("client_secret", "must be empty for a client that authenticates by %s", method)
	case len(c.Keys) == 0:
		return nil
	}

	_, err := token.ParseKeys(c.Keys)
	return err
}

// clientSecret returns the caller's own secret, or else a new one, and the digest that is stored for it.
func clientSecret(c iam.Client, own string) (text string, digest []byte) {
	text = cmp.Or(own, secret.NewForProtocol(c.Protocol))
	sum := secret.DigestOf(text)
	return text, sum[:]
}

// editClient proposes a command about a client, if the caller may take the action.
func (s *Service) editClient(ctx context.Context, e Edit, clientID string, action access.Action, build func(iam.Client) (fsm.Command, error)) (fsm.Result, error) {
	return s.Clients().edit(ctx, e, clientID, func(old iam.Client) (fsm.Command, error) {
		if err := s.mayActFor(e.By, action, access.OfClient(old)); err != nil {
			return nil, err
		}
		return build(old)
	})
}

// DeleteClient removes a client, and returns the log index.
func (s *Service) DeleteClient(ctx context.Context, e Edit, clientID string) (uint64, error) {
	res, err := s.editClient(ctx, e, clientID, access.DeleteClient, func(old iam.Client) (fsm.Command, error) {
		return &fsm.DeleteClient{ID: old.ID, IfVersion: old.Version}, nil
	})
	return res.Index, err
}

// LockDownClient ends all access of a compromised client, and returns how many sessions that ended.
func (s *Service) LockDownClient(ctx context.Context, e Edit, clientID string) (ended int, index uint64, err error) {
	e.Origin, err = s.State.RepeatIfUndone(ctx, e.Origin, func() (bool, error) {
		c, known := s.View.Client(clientID)
		return known && c.Active, nil
	})
	if err != nil {
		return 0, 0, err
	}

	cmd := new(fsm.LockDownClient)
	res, err := s.editClient(ctx, e, clientID, access.LockDownClient, func(old iam.Client) (fsm.Command, error) {
		cmd.ID = old.ID
		return cmd, nil
	})
	if err == nil {
		err = res.Decode(&ended)
	}
	if err == nil {
		index, err = s.State.FinishLockDown(ctx, e.Origin, cmd.ID, cmd, res)
	}
	return ended, index, err
}

// rotationTo returns the command that replaces a client's secret. Every replacement must use it, or a RADIUS client
// would be left with a digest and no secret.
func (s *Service) rotationTo(ctx context.Context, c iam.Client, text string, grace int64) (fsm.Command, error) {
	if err := secret.CheckForProtocol(c.Protocol, text); err != nil {
		return nil, err
	}
	digest := secret.DigestOf(text)
	sealed, err := s.sealSharedSecret(ctx, c, text)
	return &fsm.RotateSecret{ID: c.ID, Digest: digest[:], Grace: grace, IfVersion: c.Version, Sealed: sealed}, err
}

// RotateSecret gives a client the secret own, or a new one if own is empty. The old secret works for grace more
// seconds.
func (s *Service) RotateSecret(ctx context.Context, e Edit, clientID, own string, grace int64) (*Plan[iam.Client], error) {
	if own == "" {
		e.Origin.RequestID = iam.ID{} // see Plan.freshSecret
	} else if err := secret.CheckClientSecret(own); err != nil && !secret.IsSharedSecret(own) {
		return nil, err
	}
	var text string
	var before iam.Client
	res, err := s.editClient(ctx, e, clientID, access.RotateSecret, func(old iam.Client) (fsm.Command, error) {
		if old.Workload != nil {
			return nil, iam.Errorf(iam.Conflict, "The client has a workload identity, so it uses no secret. To give the client a secret, first remove the workload identity.")
		}
		if method := old.AuthMethod(); method != iam.AuthBasic && method != iam.AuthNone {
			return nil, iam.Errorf(iam.Conflict, "The client has no secret, because its authentication method is %s. Change the client's keys or certificates instead.", method)
		}
		before = old
		text = cmp.Or(own, secret.NewForProtocol(old.Protocol))
		return s.rotationTo(ctx, old, text, grace)
	})
	if err != nil {
		return nil, err
	}
	done := &Plan[iam.Client]{Secret: text, Index: res.Index}
	if err := res.Decode(&done.Row); err != nil {
		return nil, err
	}

	done.Ended = endedByClientChange(before, done.Row)
	return done, nil
}

// SetClientLook changes how the hosted pages look for people who come from a client, and returns the log index.
func (s *Service) SetClientLook(ctx context.Context, e Edit, clientID string, look iam.Look) (uint64, error) {
	res, err := s.editClient(ctx, e, clientID, access.SetClientLook, func(old iam.Client) (fsm.Command, error) {
		look.Client = old.ID
		return &fsm.PutLook{Look: look}, look.Check()
	})
	return res.Index, err
}
