package proxyconfig

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// Values that match these patterns have no special meaning in the syntax of any of the proxies.
var (
	hostForm = regexp.MustCompile(`^[a-z0-9_]([a-z0-9._-]*[a-z0-9])?$`)
	pathForm = regexp.MustCompile(`^(/[A-Za-z0-9_~.@+-]+)*$`)
)

// address is an http or https URL whose parts are safe in a configuration file.
type address struct {
	Scheme, Name, Port string
	Path               string // without a slash at its end
}

// parseAddress parses a URL, and reports whether it is safe in a configuration file. The default scheme is http.
func parseAddress(text string) (address, bool) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}

	u, err := url.Parse(text)
	if err != nil || u.User != nil || strings.ContainsAny(text, "?#") {
		return address{}, false
	}

	a := address{Scheme: u.Scheme, Name: strings.ToLower(u.Hostname()), Path: strings.TrimSuffix(u.EscapedPath(), "/")}
	a.Port = cmp.Or(u.Port(), a.usualPort())
	port, err := strconv.ParseUint(a.Port, 10, 16)
	safeHost := hostForm.MatchString(a.Name) || isIP(a.Name)
	return a, a.usualPort() != "" && err == nil && port > 0 && safeHost && pathForm.MatchString(a.Path)
}

func isIP(text string) bool {
	ip, err := netip.ParseAddr(text)
	return err == nil && ip.Zone() == ""
}

func (a address) usualPort() string { return map[string]string{"http": "80", "https": "443"}[a.Scheme] }

var (
	// Resolvers read a name such as 127.1 or 0x7f000001 as an IP address, and netip does not.
	numericName  = regexp.MustCompile(`(^|\.)([0-9]+|0x[0-9a-f]*)$`)
	loopbackName = regexp.MustCompile(`(^|\.)localhost$|^(localhost\.localdomain|ip6-localhost|ip6-loopback)$`)
)

// isSameServer knows the spellings of an IP address and of this machine. It can't know other aliases of a host.
func (a address) isSameServer(b address) bool {
	isSamePort := strings.TrimLeft(a.Port, "0") == strings.TrimLeft(b.Port, "0")
	first, second := a.machine(), b.machine()
	return isSamePort && (first == second || first == anyMachine || second == anyMachine)
}

const anyMachine = "*"

// machine returns the host in one spelling, or anyMachine if it is an IP address in an unusual form.
func (a address) machine() string {
	ip, err := netip.ParseAddr(a.Name)
	ip = ip.Unmap()
	switch {
	case ip.IsLoopback(), ip.IsUnspecified(), loopbackName.MatchString(a.Name):
		return "localhost"
	case err == nil:
		return ip.String()
	case numericName.MatchString(a.Name):
		return anyMachine
	}
	return a.Name
}

// TLS tells whether the scheme is https.
func (a address) TLS() bool { return a.Scheme == "https" }

// HostPort always has the port.
func (a address) HostPort() string { return net.JoinHostPort(a.Name, a.Port) }

// Host is the Host header that browsers send.
func (a address) Host() string { return strings.TrimSuffix(a.HostPort(), ":"+a.usualPort()) }

// Origin is the Origin header that browsers send.
func (a address) Origin() string { return a.Scheme + "://" + a.Host() }
