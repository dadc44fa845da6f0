package iam

// Frames keep FeedFormat, which every release reads. Newer content goes into new fields, which older clusters ignore. A site announces
// which content it enforces, so that its center can say what an older site leaves out.

// FleetFormat is announced by sites since release 0.4.0. Their release says which later restrictions they enforce.
const FleetFormat = 2

// PlaceholderFormat is announced by sites whose clusters have RoutesHavePlaceholders.
const PlaceholderFormat = 3

// SiteFormat is the format that a site announces while its cluster has this version.
func (v CommandVersion) SiteFormat() uint64 {
	if v.Has(RoutesHavePlaceholders) {
		return PlaceholderFormat
	}
	return FleetFormat
}
