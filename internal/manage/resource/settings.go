package resource

import (
	"cmp"
	"context"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/store"
)

// Settings are one row, which every key finds. requestHost is as in settings.CheckReachable.
func (s *Service) Settings(requestHost string) Kind[iam.Settings, api.ChangeSettingsRequest] {
	find := func(*store.Reader, string) (iam.Settings, bool) { return s.View.Settings(), true }
	spec := func(_ *store.Reader, inForce iam.Settings) api.ChangeSettingsRequest {
		values := map[string]*string{}
		for _, row := range settings.All() {
			values[row.Name] = nil
			if value := row.Value(inForce); value != "" {
				values[row.Name] = &value
			}
		}
		return api.ChangeSettingsRequest{Settings: values}
	}

	plan := func(_ context.Context, by iam.Permissions, old iam.Settings, spec api.ChangeSettingsRequest) (*Plan[iam.Settings], error) {
		return s.planSettings(by, old, spec, requestHost)
	}
	return Kind[iam.Settings, api.ChangeSettingsRequest]{Find: find, Spec: spec, Plan: plan, service: s}
}

func (s *Service) planSettings(by iam.Permissions, old iam.Settings, spec api.ChangeSettingsRequest, requestHost string) (*Plan[iam.Settings], error) {
	switch {
	case spec.Settings == nil:
		return nil, iam.Invalid("settings", "must contain the names and new values of the settings to change")
	case old.Version == 0:
		return nil, errSettingsNotShared()
	}

	next, changed, err := settings.Change(old, spec.Settings)
	if err != nil {
		return nil, err
	}

	names := strings.Join(changed, ",")
	if len(names) > 255 {
		names = names[:252] + "..."
	}

	// withdraw runs twice: before the change, so that a retry continues where a failure stopped, and after the change,
	// for clients that registered in between.
	withdraw := func(ctx context.Context, o fsm.Origin) error {
		return s.withdrawFromRegistered(ctx, o, old.ClientRules, next.ClientRules)
	}

	p := &Plan[iam.Settings]{Row: next, Differences: changed}
	p.finish = func(ctx context.Context, o fsm.Origin) error {
		if err := withdraw(ctx, o); err != nil {
			return err
		}

		if next.Algorithm != old.Algorithm && s.UseSharedKey != nil {
			if err := s.UseSharedKey(ctx, o); err != nil {
				return err
			}
		}
		return s.confirmForSites(ctx, o, old.Version)
	}

	p.command = func(ctx context.Context, o fsm.Origin) (fsm.Command, error) {
		change := &fsm.ChangeSettings{Settings: next, Was: old.Version, Names: names}
		change.Values = settings.ValueChanges(old, next)
		return change, withdraw(ctx, o)
	}
	if len(changed) == 0 {
		return p, nil
	}
	return p, cmp.Or(s.permitSettings(by, old, next), settings.CheckReachable(old, next, requestHost))
}

// confirmForSites gives the request a receipt if settings newer than version withdraw something from sites. The receipt
// names the sites that are still pending.
func (s *Service) confirmForSites(ctx context.Context, o fsm.Origin, version uint64) error {
	_, taken, err := state.Get(s.State, func(r *store.Reader) (struct{}, bool) { return struct{}{}, r.Withdrawal(fsm.AllSites).Index > version })
	if err != nil || !taken || o.Receipts == nil {
		return err
	}

	receipt, err := s.AwaitRevocation(ctx)
	if err == nil {
		o.Receipts.Add(receipt)
	}
	return err
}

func errSettingsNotShared() error {
	return iam.Errorf(iam.Conflict, "You can change the settings only after every node runs this version of Keystone: finish the upgrade.")
}

// permitSettings refuses settings by which the caller would get or give rights that they do not hold.
func (s *Service) permitSettings(by iam.Permissions, old, next iam.Settings) error {
	if err := iam.SettingsFields.Permit(s.forLastingChange(by), &old, &next, iam.SettingsFields.Differences(&old, &next)); err != nil {
		return err
	}
	if len(wordsWithout(next.ClientRules.Resources, old.ClientRules.Resources)) > 0 && !by.Grants(iam.ScopeAdminUsers) {
		return iam.Errorf(iam.Forbidden, "To add a service to KEYSTONE_CLIENT_RESOURCES, you also need the scope %s. "+
			"This setting lets self-registered applications access the listed services on behalf of your users.", iam.ScopeAdminUsers)
	}
	if err := by.MayGive(wordsWithout(next.ClientRules.Scopes, old.ClientRules.Scopes)); err != nil {
		return err
	}

	return s.State.Read(func(r *store.Reader) error { // everybody who registers gets the default role
		role, exists := r.RoleByName(next.DefaultRole)
		switch changed := next.DefaultRole != old.DefaultRole; {
		case changed && !exists:
			return iam.Invalid("DEFAULT_USER_ROLE", "must be the name of a role that exists")
		case changed:
			scopes := r.ScopeNames(role.Scopes)
			return cmp.Or(by.MayGiveRole(role.Name, scopes), access.MayGiveRoleForGood(s.actor(r, by), "make this role the default role", role.ID, scopes))
		case next.Registration != old.Registration, next.ImportDefaultRole != old.ImportDefaultRole:
			return by.MayAlter(r.ScopeNames(role.Scopes))
		}
		return nil
	})
}

// SetLook changes how the hosted pages look for applications without a look of their own, and returns the log index.
func (s *Service) SetLook(ctx context.Context, o fsm.Origin, look iam.Look) (uint64, error) {
	if err := look.Check(); err != nil {
		return 0, err
	}
	res, err := s.State.Propose(ctx, o, &fsm.PutLook{Look: look})
	return res.Index, err
}
