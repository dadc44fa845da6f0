package engine

import (
	"bytes"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/settings"
)

// wrongHost is the route of requests for a host that is not ours.
var wrongHost = Route{Path: "wrong host", BeforeReady: true, LogDebug: true}

// checkHost refuses requests for hosts that are not on the list, before anything else looks at them. Without it, a page
// whose own name points at this server would share an origin with the API (DNS rebinding), and the caller would choose
// what is derived from the Host header, such as the metadata document. Health checks reach nodes by IP address, so they
// may send any host. An empty list allows every host, but a Host header that is malformed is always refused: proxies
// and caches disagree about which server it names.
func (s *Server) checkHost(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	malformed := s.refuseHost("The Host header must be a valid host name or IP address. A port is optional.")
	unknown := s.refuseHost("The host name in the Host header is not allowed. An administrator can add the name to the setting ALLOWED_HOSTS.")
	return func(ctx *fasthttp.RequestCtx) {
		switch allowed := s.allowedHosts(); {
		case !hostStated(ctx):
			malformed(ctx)
		case len(allowed) == 0, isHealth(string(ctx.Path())), settings.HostAllowed(allowed, string(ctx.Host())), isScrapeByAddress(ctx):
			h(ctx)
		default:
			unknown(ctx)
		}
	}
}

func (s *Server) refuseHost(why string) fasthttp.RequestHandler {
	return s.serve(&wrongHost, func(*Exchange) error { return iam.Errorf(iam.InvalidRequest, "%s", why) })
}

// hostStated tells whether the request names exactly one well-formed host. HTTP/1.0 needs no Host header. If the
// request line has a whole URL, fasthttp takes the host from there, so the two must match.
func hostStated(ctx *fasthttp.RequestCtx) bool {
	header := ctx.Request.Header.Host()
	if len(header) == 0 {
		return !ctx.Request.Header.IsHTTP11()
	}
	return validHost(header) && bytes.EqualFold(header, ctx.Host())
}

// validHost tells whether a Host header has a form that browsers send: a name, an IPv4 address in its usual
// spelling or an IPv6 address in brackets, and perhaps a port.
func validHost(h []byte) bool {
	if h[0] == '[' {
		end := bytes.IndexByte(h, ']')
		if end < 0 || !validPort(h[end+1:]) {
			return false
		}
		ip, err := netip.ParseAddr(string(h[1:end]))
		return err == nil && ip.Is6() && ip.Zone() == ""
	}

	end := bytes.IndexByte(h, ':')
	if end < 0 {
		end = len(h)
	}
	return validPort(h[end:]) && validName(h[:end])
}

func validPort(h []byte) bool {
	if len(h) == 0 {
		return true
	}
	port, err := strconv.ParseUint(string(h[1:]), 10, 16)
	return h[0] == ':' && err == nil && port > 0
}

// validName accepts DNS names, plus the underscores that container networks use. Browsers treat a name whose last label is a number as an IP
// address, and send it only in canonical form.
func validName(name []byte) bool {
	name = bytes.TrimSuffix(name, []byte("."))
	if len(name) == 0 || len(name) > 253 {
		return false
	}

	label := 0 // the start of the current label
	for i, c := range name {
		switch {
		case c == '.':
			if i == label || i-label > 63 {
				return false
			}
			label = i + 1
		case !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_'):
			return false
		}
	}

	last := name[label:]
	if len(last) == 0 || len(last) > 63 {
		return false
	}
	if last[0] < '0' || last[0] > '9' {
		return true
	}
	if _, err := strconv.ParseUint(string(last), 0, 64); err != nil && len(bytes.Trim(last, "0123456789")) > 0 {
		return true // it only begins with a digit
	}

	ip, err := netip.ParseAddr(string(name))
	return err == nil && ip.Is4()
}

func isHealth(path string) bool {
	switch strings.TrimSuffix(path, "/") {
	case "/health", "/health/live", "/health/ready", "/health/attention":
		return true
	}
	return false
}

// isScrapeByAddress recognises a monitor that found the node by service discovery, at an address that nobody could
// list beforehand. DNS rebinding needs a name, so it cannot get in this way.
func isScrapeByAddress(ctx *fasthttp.RequestCtx) bool {
	host := url.URL{Host: string(ctx.Host())}
	return strings.TrimSuffix(string(ctx.Path()), "/") == "/metrics" && net.ParseIP(host.Hostname()) != nil
}
