package apply

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// settingsSection changes the settings that a configuration names.
type settingsSection struct {
	resource.Kind[iam.Settings, api.ChangeSettingsRequest]
}

func (s settingsSection) put(ctx context.Context, x *run) error {
	if len(x.request.Configuration.Settings) == 0 {
		return nil
	}
	err := s.change(ctx, x)
	if x.followsFromMissing(x.request.Configuration.Settings, err) {
		return nil
	}
	return x.refused("settings", "cannot be applied", err)
}

func (s settingsSection) change(ctx context.Context, x *run) error {
	if err := needs(x.caller.By, iam.ScopeReadCluster, "Reading the current settings"); err != nil {
		return err
	}

	old := x.service.View.Settings()
	own, fed := splitFedSettings(x.service.View.FeedTerm(), x.request.Configuration.Settings)
	if len(fed) > 0 {
		x.note("The main cluster manages these settings, so their values in the file are ignored: %s.", strings.Join(fed, ", "))
	}

	p, err := x.service.Settings(x.caller.Host).Plan(ctx, x.caller.By, old, api.ChangeSettingsRequest{Settings: own})
	if err != nil {
		return err
	}
	if len(p.Differences) == 0 {
		x.result.Unchanged++
		return nil
	}
	if err := needs(x.caller.By, iam.ScopeAdminCluster, "Changing settings"); err != nil {
		return err
	}
	if err := s.Apply(ctx, x.caller.Origin, p); err != nil {
		return err
	}
	if p.Row.Issuer != old.Issuer {
		x.note("Warning: changing JWT_ISSUER invalidates all existing access tokens.")
	}

	members := changedMembers(membersOf(s.Spec(nil, old).Settings), membersOf(s.Spec(nil, p.Row).Settings), nil)
	x.result.Changes = append(x.result.Changes, api.AppliedChange{
		Action:  api.ActionUpdate,
		Kind:    "settings",
		Members: members,
	})
	return nil
}

// prune leaves settings alone: their defaults would loosen security rules and forget the public URL.
func (settingsSection) prune(context.Context, *run) error { return nil }

// dump includes all settings, because the initial settings of a new cluster depend on the configuration of its first
// node.
func (s settingsSection) dump(r *store.Reader, by iam.Permissions, into *api.Configuration) error {
	inForce, _ := s.Find(r, "")
	into.Settings = s.Spec(r, inForce).Settings
	if term, isSite := r.FeedTerm(); isSite {
		into.Settings, _ = splitFedSettings(&term, into.Settings)
	}
	return needs(by, iam.ScopeReadCluster, "Reading the settings")
}

// splitFedSettings returns the settings that the cluster decides itself, and the names of those that its center
// decides. term is nil unless the cluster is a site.
func splitFedSettings(term *iam.FeedTerm, all map[string]*string) (own map[string]*string, fed []string) {
	own = maps.Clone(all)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if term != nil && term.Decides(name) {
			fed = append(fed, name)
			delete(own, name)
		}
	}
	return own, fed
}
