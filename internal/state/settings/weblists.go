package settings

import (
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/iam"
)

// ParseList reads a JSON list, or a list with commas. An empty list is not nil, so that it can override another value.
func ParseList[Item any](text string, parse func(string) (Item, error)) ([]Item, error) {
	texts := strings.Split(text, ",")
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "[") && !strings.HasPrefix(text, "[:") {
		texts = nil
		if err := json.Unmarshal([]byte(text), &texts); err != nil {
			return nil, err
		}
	}

	items := []Item{}
	for _, text := range texts {
		item, err := parse(strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}

// ParseProxies reads the value of KEYSTONE_TRUSTED_PROXIES.
func ParseProxies(text string) ([]netip.Prefix, error) { return ParseList(text, proxyOf) }

// ParseOrigins reads the value of ALLOWED_ORIGINS.
func ParseOrigins(text string) ([]string, error) { return ParseList(text, originOf) }

// ParseHosts reads the value of ALLOWED_HOSTS. An empty result allows all hosts.
func ParseHosts(text string) ([]string, error) {
	hosts, err := ParseList(text, hostOf)
	if slices.Contains(hosts, "*") {
		return []string{}, nil
	}
	return hosts, err
}

// proxyOf refuses a network that contains everybody, because any caller could then claim any address.
func proxyOf(text string) (netip.Prefix, error) {
	prefix, err := netip.ParsePrefix(text)
	if addr, single := netip.ParseAddr(text); single == nil && addr.Zone() == "" {
		prefix, err = addr.Prefix(addr.BitLen())
	}
	if prefix.Addr().Is4In6() { // the addresses of connections are compared as IPv4
		prefix = netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-96)
	}
	return prefix.Masked(), refuse(err != nil || prefix.Bits() <= 0)
}

var originScheme = regexp.MustCompile(`^[a-z][a-z0-9+.-]*$`)

// originOf returns an origin as browsers write it: in lower case and without the default port (RFC 6454 §6.2).
// Origins are compared as text.
func originOf(v string) (string, error) {
	v = strings.ToLower(strings.TrimSuffix(v, "/"))
	scheme, host, found := strings.Cut(v, "://")
	if !found || !originScheme.MatchString(scheme) || strings.ContainsAny(host, "*/?#@\\ ") {
		return "", errForm
	}

	u, err := url.Parse(v)
	if err != nil || u.Hostname() == "" || !isASCII(v) {
		return "", errForm
	}

	switch port := u.Port(); {
	case scheme == "https" && port == "443", scheme == "http" && port == "80", strings.HasSuffix(host, ":"):
		host = strings.TrimSuffix(strings.TrimSuffix(host, port), ":")
	}
	return scheme + "://" + host, nil
}

func isASCII(v string) bool {
	return !strings.ContainsFunc(v, func(r rune) bool { return r <= ' ' || r > '~' })
}

var allowedHostForm = regexp.MustCompile(`^(\*?\.)?[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$`)

// hostOf parses one entry of ALLOWED_HOSTS: a name, an IP address, or a pattern for subdomains.
func hostOf(v string) (string, error) {
	v = strings.TrimSuffix(strings.ToLower(v), ".")
	bare := strings.Trim(v, "[]")
	if ip := net.ParseIP(bare); ip != nil {
		return ip.String(), nil
	}
	return v, refuse(v != "*" && !allowedHostForm.MatchString(v))
}

// HostAllowed tells whether the host matches the list, whose names and addresses are in lower case. ".example.org"
// matches that name and its subdomains, and "*.example.org" matches only the subdomains.
func HostAllowed(list []string, host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}

	host = strings.TrimSuffix(strings.ToLower(strings.Trim(host, "[]")), ".")
	if ip := net.ParseIP(host); ip != nil {
		host = ip.String()
	}

	for _, entry := range list {
		below := strings.TrimPrefix(entry, "*")
		switch {
		case host == entry:
			return host != ""
		case !strings.HasPrefix(below, "."):
		case strings.HasSuffix(host, below) && len(host) > len(below):
			return true
		case below == entry && host == below[1:]:
			return true
		}
	}
	return false
}

// CheckReachable refuses a change after which ALLOWED_HOSTS would keep out the public URL, or the request that makes the change.
// requestHost is that request's Host header. It is empty if the setting does not apply to the request.
func CheckReachable(was, now iam.Settings, requestHost string) error {
	hosts, _ := ParseHosts(now.Web.AllowedHosts) // Change has checked the value
	if len(hosts) == 0 {
		return nil
	}

	public, err := url.Parse(now.URL)
	refusesPublicURL := err == nil && public.Host != "" && !HostAllowed(hosts, public.Host)
	hostsChange := now.Web.AllowedHosts != was.Web.AllowedHosts

	switch {
	case hostsChange && requestHost != "" && !HostAllowed(hosts, requestHost):
		return iam.Invalid("ALLOWED_HOSTS", "must include the host name by which you are connected to Keystone now. Otherwise Keystone would refuse your next request")
	case hostsChange && refusesPublicURL:
		return iam.Invalid("ALLOWED_HOSTS", "must include the host name of the public URL. Otherwise nobody could sign in")
	case now.URL != was.URL && refusesPublicURL:
		return iam.Invalid("KEYSTONE_PUBLIC_URL", "has a host name that Keystone refuses, so nobody could sign in. Add the name to ALLOWED_HOSTS first")
	}
	return nil
}
