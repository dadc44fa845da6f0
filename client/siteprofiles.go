package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// SiteQuery narrows a list of sites.
type SiteQuery struct {
	Profile   string // only the sites with this profile
	Attention string // only the sites that need attention for this reason, or for "any"
	Cursor    string // the NextCursor of the page before
}

// FindSites returns up to 100 of the sites that match, by name.
func (c *Client) FindSites(ctx context.Context, q SiteQuery) (out api.Sites, err error) {
	query := url.Values{"per_page": {"100"}}
	for name, value := range map[string]string{"profile": q.Profile, "attention": q.Attention, "cursor": q.Cursor} {
		if value != "" {
			query.Set(name, value)
		}
	}
	err = c.call(ctx, http.MethodGet, base+"/admin/sites?"+query.Encode(), nil, &out)
	return out, err
}

// SiteSummary counts the sites that need attention.
func (c *Client) SiteSummary(ctx context.Context) (out api.SiteSummary, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/site-summary", nil, &out)
	return out, err
}

// SiteProfiles returns all site profiles.
func (c *Client) SiteProfiles(ctx context.Context) (out api.SiteProfiles, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/site-profiles", nil, &out)
	return out, err
}

// SiteProfile returns a site profile by its name or id.
func (c *Client) SiteProfile(ctx context.Context, profile string) (out api.SiteProfile, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/site-profiles", profile), nil, &out)
	return out, err
}

// CreateSiteProfile creates a site profile.
func (c *Client) CreateSiteProfile(ctx context.Context, r api.SiteProfileSpec) (out api.SiteProfile, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/site-profiles", r, &out)
	return out, err
}

// UpdateSiteProfile updates the fields that are set in the spec, for all sites of the profile.
func (c *Client) UpdateSiteProfile(ctx context.Context, profile string, r api.SiteProfileSpec) (out api.SiteProfile, err error) {
	err = c.call(ctx, http.MethodPatch, inPath("/admin/site-profiles", profile), r, &out)
	return out, err
}

// DeleteSiteProfile removes a profile that no site has.
func (c *Client) DeleteSiteProfile(ctx context.Context, profile string) error {
	return c.call(ctx, http.MethodDelete, inPath("/admin/site-profiles", profile), nil, nil)
}
