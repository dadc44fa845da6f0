package engine

import "net/netip"

// For each of these lists, the node's own value wins over the cluster's, even if it is empty.

func (s *Server) trustedProxies() []netip.Prefix {
	if s.TrustedProxies != nil || s.View == nil {
		return s.TrustedProxies
	}
	return s.View.WebLists().Proxies
}

func (s *Server) allowedOrigins() []string {
	if s.AllowedOrigins != nil || s.View == nil {
		return s.AllowedOrigins
	}
	return s.View.WebLists().Origins
}

func (s *Server) allowedHosts() []string {
	if s.AllowedHosts != nil || s.View == nil {
		return s.AllowedHosts
	}
	return s.View.WebLists().Hosts
}

// RestrictableHost returns the Host header, or nothing if the cluster's ALLOWED_HOSTS does not apply to this request.
func (x *Exchange) RestrictableHost() string {
	if x.Operator || x.server.AllowedHosts != nil {
		return ""
	}
	return string(x.HTTP.Host())
}

// HasTrustedProxies tells whether the operator has named a proxy in front of this node.
func (s *Server) HasTrustedProxies() bool { return len(s.trustedProxies()) > 0 }
