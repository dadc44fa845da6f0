package resource

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Providers are found by their id or name. A spec's kind applies only to a new provider.
func (s *Service) Providers() Kind[iam.Provider, api.ProviderRequest] {
	find := func(r *store.Reader, key string) (iam.Provider, bool) {
		return byIDOrName(key, r.Provider, r.ProviderByName)
	}
	return Kind[iam.Provider, api.ProviderRequest]{Find: find, Spec: ProviderSpec, Plan: s.planProvider, service: s}
}

func bindProvider(d direction, spec *api.ProviderRequest, p *iam.Provider) {
	bind(d, &spec.Name, &p.Name)
	bind(d, &spec.Title, &p.Title)
	bind(d, &spec.ClientID, &p.ClientID)
	bind(d, &spec.AppleTeamID, &p.AppleTeam)
	bind(d, &spec.AppleKeyID, &p.AppleKey)
	bind(d, &spec.Organizations, &p.Organizations)
	bind(d, &spec.SignUp, &p.SignUp)
	bind(d, &spec.TrustMFA, &p.TrustMFA)
	bind(d, &spec.TrustEmail, &p.TrustEmail)
	bind(d, &spec.Recheck, &p.Recheck)
	bind(d, &spec.SyncGroups, &p.SyncGroups)
	bind(d, &spec.CachePasswords, &p.CachePasswords)
	bind(d, &spec.GroupsClaim, &p.GroupsClaim)
	bind(d, &spec.SessionLimitSeconds, &p.Limits.Sessions)
	bind(d, &spec.KeyLimitSeconds, &p.Limits.Keys)
	bind(d, &spec.SiteLimitSeconds, &p.Limits.Sites)
}

// ProviderSpec describes a provider. It leaves out the secret, and SAML metadata that was given as a document.
func ProviderSpec(r *store.Reader, p iam.Provider) api.ProviderRequest {
	spec := api.ProviderRequest{Kind: string(p.Kind), Issuer: p.Issuer}
	bindProvider(intoSpec, &spec, &p)
	spec.Enabled = api.To(!p.Disabled)
	if startsWithRecheck(p) { // or a copy of an older provider would begin to recheck
		spec.Recheck = api.To(new(p.Rechecks()))
	}
	if p.Kind != iam.ProviderLDAP {
		spec.Domains, spec.Button = api.To(append([]string{}, p.Domains...)), api.To(!p.HideButton)
	}
	if d := p.Directory; d != nil {
		spec.BaseDN, spec.UserFilter, spec.GroupRoles = api.To(d.Base), api.To(d.Filter), api.To([]string{})
		spec.Addresses, spec.GroupBaseDN = api.To(p.Addresses()), api.To(d.GroupBase)
		for _, g := range d.Groups {
			if role, known := r.Role(g.Role); known { // an unknown role was deleted
				spec.GroupRoles.Value = append(spec.GroupRoles.Value, role.Name+"="+g.DN)
			}
		}
	}

	if source := p.SAML; source != nil {
		spec.SAMLMetadata, spec.SAMLAttributes = api.To(source.MetadataURI), api.To([]string{})
		spec.SAMLSignOut, spec.SAMLEncryption = api.To(source.SignOut), api.To(source.Encrypted)
		for _, a := range source.Attributes {
			spec.SAMLAttributes.Value = append(spec.SAMLAttributes.Value, a.Name+"="+a.Claim)
		}
	}
	return spec
}

func (s *Service) mergeProvider(ctx context.Context, p iam.Provider, spec api.ProviderRequest) (iam.Provider, error) {
	if p.ID.IsZero() {
		p = iam.Provider{ID: iam.NewID(), Kind: iam.ProviderKind(spec.Kind), Issuer: spec.Issuer, Name: spec.Kind}
		for _, k := range iam.ProviderKinds {
			if k.Kind == p.Kind {
				p.Title, p.Issuer = k.Title, cmp.Or(p.Issuer, k.Issuer)
			}
		}
	}

	changeIssuer(&p, spec.Issuer)
	bindProvider(intoRow, &spec, &p)
	if len(p.Organizations) > 0 {
		p = p.WithOwnTenant()
	}
	if spec.Enabled.Sent {
		p.Disabled = !spec.Enabled.Value
	}
	if err := s.State.Read(func(r *store.Reader) error {
		return cmp.Or(refuseOrganizationNames(r, p, spec.Organizations.Value), changeDomains(r, &p, spec.ProviderSettings))
	}); err != nil {
		return p, err
	}
	if err := cmp.Or(s.changeDirectory(&p, spec), s.changeSAML(ctx, &p, spec.ProviderSettings)); err != nil {
		return p, err
	}

	isStoredSAML := p.Kind == iam.ProviderSAML && p.Version != 0
	if isStoredSAML && spec.Issuer != "" && spec.Issuer != p.Issuer {
		return p, iam.Invalid("issuer", "must be the entity ID in the provider's SAML metadata, or be left out")
	}
	if asked := spec.Recheck.Value; asked != nil && *asked && !p.Rechecks() {
		return p, iam.Invalid("recheck", "is only for OpenID Connect providers that are limited to your organization")
	}
	return p, p.Check()
}

// startsWithRecheck tells whether such a provider is created with recheck, although iam.Provider.Rechecks is false for
// its kind if the field is nil.
func startsWithRecheck(p iam.Provider) bool {
	return p.MayRecheck() && (p.Kind == iam.ProviderOIDC || p.Kind == iam.ProviderGitLab)
}

// recheckAfter returns the value to store. The default is for new providers, so null leaves others as they are.
func recheckAfter(old, next iam.Provider) *bool {
	switch {
	case !startsWithRecheck(next):
		return next.Recheck
	case !old.MayRecheck():
		return cmp.Or(next.Recheck, old.Recheck, new(true))
	case next.Recheck == nil || next.Rechecks() == old.Rechecks():
		return old.Recheck
	}
	return next.Recheck
}

// refuseOrganizationNames catches a confusion of the field organizations with Keystone's own organizations. One of those
// may well be named after its Workspace domain or its tenant.
func refuseOrganizationNames(r *store.Reader, p iam.Provider, entries []string) error {
	for _, entry := range entries {
		_, notTenant := iam.ParseID(entry)
		fits := (p.Kind == iam.ProviderGoogle && iam.IsDomain(entry)) || (p.Kind == iam.ProviderMicrosoft && notTenant == nil)

		if o, isName := r.OrganizationByName(strings.ToLower(entry)); isName && !fits {
			return iam.Invalid("organizations", "must be Google Workspace domains or Microsoft tenant IDs, but %[1]s is an "+
				`organization. To give it this provider, run "keystone organization update %[1]s --provider %[2]s"`,
				o.Name, p.Name)
		}
	}
	return nil
}

// changeIssuer sets the issuer of an OpenID provider. Others get theirs from their addresses or metadata.
func changeIssuer(p *iam.Provider, issuer string) {
	if issuer == "" || issuer == p.Issuer || p.Kind == iam.ProviderLDAP || p.Kind == iam.ProviderSAML {
		return
	}

	former := iam.TenantOfIssuer(p.Issuer) // WithOwnTenant has listed it
	if i := slices.Index(p.Organizations, former); i >= 0 && iam.TenantOfIssuer(issuer) != "" {
		p.Organizations = slices.Delete(slices.Clone(p.Organizations), i, i+1)
	}
	p.Issuer = issuer
}

func (s *Service) planProvider(ctx context.Context, by iam.Permissions, old iam.Provider, spec api.ProviderRequest) (*Plan[iam.Provider], error) {
	tidyProvider(old, &spec)
	next, err := s.mergeProvider(ctx, old, spec)
	if err != nil {
		return nil, err
	}
	next.Recheck = recheckAfter(old, next)

	p := &Plan[iam.Provider]{Row: next, Differences: iam.ProviderFields.Differences(&old, &next)}
	if spec.ClientSecret.Sent { // comparing it would let the caller test guesses
		p.Differences = append(p.Differences, "client_secret")
	}

	p.command = func(ctx context.Context, _ fsm.Origin) (_ fsm.Command, err error) {
		if spec.ClientSecret.Sent {
			next.Secret, err = s.Federation.SealSecret(ctx, next, spec.ClientSecret.Value)
		}
		return &fsm.PutProvider{Provider: next, IfVersion: old.Version}, err
	}

	p.finish = func(ctx context.Context, o fsm.Origin) error {
		if !p.Row.HasUnfinishedChange() {
			return nil
		}
		return s.State.FinishSignOut(ctx, o, p.Row.ID)
	}

	by = s.forLastingChange(by)
	return p, cmp.Or(
		iam.ProviderFields.Permit(by, &old, &next, p.Differences),
		permitMorePeople(by, old, next),
		permitMove(by, old, next),
		permitNewIssuer(by, old, next),
	)
}

func isTrusted(p iam.Provider) bool {
	return p.Directory != nil || p.TrustMFA || p.TrustEmail || p.SyncGroups || len(p.Domains) > 0
}

// permitNewIssuer refuses to pass a provider's accounts, trust or stored secret to another server, unless the caller has
// all permissions.
func permitNewIssuer(by iam.Permissions, old, next iam.Provider) error {
	if old.ID.IsZero() || old.Issuer == next.Issuer {
		return nil
	}

	need := iam.OpensAccounts
	need.Why = "gives another server the provider's client secret or its say about users"
	return need.Check(by, "A new issuer")
}

// TestProviderSpec tests a provider as it would be after a change, and saves nothing. key is "" for a new provider.
func (s *Service) TestProviderSpec(
	ctx context.Context, by iam.Permissions, key string, spec api.ProviderRequest, callback func(iam.Provider) string,
) (_ *federation.Report, err error) {
	var old iam.Provider
	if key != "" {
		if old, err = s.Providers().Get(key); err != nil {
			return nil, err
		}
	}

	plan, err := s.planProvider(ctx, by, old, spec)
	if err != nil {
		return nil, err
	}

	cmd, err := plan.command(ctx, fsm.Origin{})
	if err != nil {
		return nil, err
	}

	p := cmd.(*fsm.PutProvider).Provider
	return s.Federation.TestUnsaved(ctx, p, callback(p)), nil
}

// permitMorePeople refuses to open a trusted provider to more people, unless the caller could have granted that trust.
// A provider that may own accounts is trusted with those.
func permitMorePeople(by iam.Permissions, old, next iam.Provider) error {
	otherPeople := next.ClientID != old.ClientID || !slices.Equal(old.Organizations, next.Organizations)
	opened := otherPeople || (old.Disabled && !next.Disabled) || (next.SignUp && !old.SignUp)
	if (isTrusted(next) && opened) || (old.MayOwnAccounts() && otherPeople) {
		need := iam.OpensAccounts
		need.Why = "could give somebody access to any account"
		return need.Check(by, "Keystone trusts what this identity provider says about users. So a change to who can sign in with it")
	}
	return nil
}

// DeleteProvider removes an identity provider with the links to it, and returns the log index.
func (s *Service) DeleteProvider(ctx context.Context, e Edit, key string) (uint64, error) {
	for {
		res, err := s.Providers().edit(ctx, e, key, func(old iam.Provider) (fsm.Command, error) {
			need := iam.AffectsSignIn
			// A deleted directory no longer ends the access of people who leave, and any provider could confirm freed domains.
			if old.Directory != nil || len(old.Domains) > 0 {
				need = iam.OpensAccounts
			}
			return &fsm.DeleteProvider{ID: old.ID}, need.Check(e.By, "Deleting this provider")
		})

		gone := false
		if err == nil {
			err = res.Decode(&gone)
		}
		if err != nil || gone {
			return res.Index, err
		}

		e.Origin.RequestID = iam.ID{} // the next step must not be taken for a retry of the first
		e.Match = state.AnyVersion
	}
}
