package apply

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
)

func omitUsualMaxAge(age *api.Patch[int64]) {
	if age.Value == int64(iam.DefaultFeedAge/time.Second) {
		age.Value = 0
	}
}

func profileDeleter(s *resource.Service) func(context.Context, resource.Edit, string) (uint64, error) {
	return func(ctx context.Context, e resource.Edit, key string) (uint64, error) {
		return site.DeleteProfile(ctx, s, e, key)
	}
}

func siteProfiles(s *resource.Service) section {
	return atCenter{list[iam.SiteProfile, api.SiteProfileSpec]{
		Kind:     site.DeclaredProfiles(s),
		noun:     "site_profile",
		read:     iam.ScopeReadCluster,
		write:    iam.ScopeAdminCluster,
		remove:   iam.ScopeAdminCluster,
		entries:  func(c *api.Configuration) *[]api.SiteProfileSpec { return &c.SiteProfiles },
		rows:     (*store.Reader).SiteProfiles,
		delete:   profileDeleter(s),
		keyField: "name",
		key:      func(spec api.SiteProfileSpec) string { return spec.Name.Value },
		fold:     iam.Fold,
		limits:   siteProfileLimits,
		shorten: func(spec *api.SiteProfileSpec) {
			omitUsualMaxAge(&spec.MaxAge)
			if *spec.MaxExtension.Value == int64(iam.DefaultMaxExtension/time.Second) {
				spec.MaxExtension.Value = nil
			}
		},
	}}
}

// sites are never pruned: each stands for the keys of another cluster, and retiring it cannot be undone.
func sites(s *resource.Service) section {
	return atCenter{list[iam.Site, api.SiteSpec]{
		Kind:     site.Declared(s),
		noun:     "site",
		read:     iam.ScopeReadCluster,
		write:    iam.ScopeAdminCluster,
		entries:  func(c *api.Configuration) *[]api.SiteSpec { return &c.Sites },
		rows:     site.Unretired,
		keyField: "name",
		key:      func(spec api.SiteSpec) string { return spec.Name.Value },
		fold:     iam.Fold,
		stays:    []string{"url", "max_extension", "all_roles", "no_passwords", "max_age", "emergency_extension"},
		limits:   siteLimits,
		shorten:  shortenSite,
		complete: func(spec *api.SiteSpec, _ iam.Site, _ api.SiteSpec) {
			if spec.Profile.Value == "" { // otherwise the profile decides these
				spec.AllRoles.Sent, spec.NoPasswords.Sent, spec.MaxAge.Sent, spec.EmergencyExtension.Sent = true, true, true, true
			}
		},
		remark: func(old iam.Site, spec api.SiteSpec) (note string, skip bool) {
			if !old.ID.IsZero() {
				return "", false
			}
			return remarkOnNewSite(s, spec)
		},
		spared: func(*store.Reader, Caller, iam.Site) string {
			return "are not in the file, but can only be removed with \"keystone site retire\""
		},
	}}
}

func shortenSite(spec *api.SiteSpec) {
	omitUsualMaxAge(&spec.MaxAge)
	for _, on := range []*api.Patch[bool]{&spec.AllRoles, &spec.NoPasswords} {
		on.Sent = on.Value
	}
}

// remarkOnNewSite skips the entries that cannot add a site, so that the same file works before an enrollment and after
// a retirement.
func remarkOnNewSite(s *resource.Service, spec api.SiteSpec) (note string, skip bool) {
	if spec.Request == "" {
		return "has not been added to this cluster yet, so its entry is ignored. " +
			"To add the site, run keystone site request there, and paste the output into the entry's field \"request\".", true
	}

	_ = s.State.Read(func(r *store.Reader) error { // if the state can't be read, planning the entry reports that
		if known, _ := site.RequestedSite(r, spec.Request); known.Retired() {
			note, skip = "is retired, so its entry is ignored.", true
		}
		return nil
	})
	return note, skip
}

// atCenter is a section that a site ignores, so that a center and its sites can share a file. Dumps include it only if
// it has entries.
type atCenter struct{ section }

func (a atCenter) put(ctx context.Context, x *run) error {
	if x.service.View.FeedTerm() != nil {
		return nil
	}
	return a.section.put(ctx, x)
}

func (a atCenter) dump(r *store.Reader, by iam.Permissions, into *api.Configuration) error {
	err := a.section.dump(r, by, into)
	if len(into.SiteProfiles) == 0 {
		into.SiteProfiles = nil
	}
	if len(into.Sites) == 0 {
		into.Sites = nil
	}
	return err
}
