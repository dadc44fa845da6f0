package proxyconfig

import (
	"path"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// checkSharedServers refuses an API that shares its server with another client, unless their paths lie side by side.
// Different hosts don't keep them apart, because most servers ignore the Host header. Nor does a longer path: the proxy
// checks /TRADES or /trades;x by the rules of the client at /, but Express or Spring serves it as /trades.
func (p *plan) checkSharedServers() error {
	for _, s := range p.Sites {
		for _, other := range p.Sites {
			if !s.API || s.ClientID == other.ClientID || !s.Upstream.isSameServer(other.Upstream) {
				continue
			}

			if isWithin(s.Path, other.Path) || isWithin(other.Path, s.Path) {
				return iam.Invalid("upstream", "is the same for the API %q at %s and the client %q at %s, "+
					"so callers of one could bypass the rules of the other. "+
					"Give the API its own server, as in --upstream %s=HOST:PORT. "+
					"Clients can share a server only at paths that lie side by side, such as /trades and /wiki",
					s.ClientID, s.Host()+s.Path, other.ClientID, other.Host()+other.Path, s.ClientID)
			}

			other.BesideAPI = true
		}
	}
	return nil
}

// isWithin tells whether a server that ignores case reads inner as the path outer, or as one below it.
func isWithin(inner, outer string) bool {
	asFolder := func(text string) string {
		return strings.TrimSuffix(path.Clean("/"+strings.ToLower(text)), "/") + "/"
	}
	return strings.HasPrefix(asFolder(inner), asFolder(outer))
}
