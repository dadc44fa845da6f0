package proxyconfig

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/access/claims"
)

// idleConnections is how many unused connections a proxy keeps to the nodes. If it has more visitors at once, it opens
// new ones, whose TLS handshakes cost far more than the checks. Caddy and Traefik would keep two.
const idleConnections = 256

// requestIDForm matches the IDs that Keystone keeps. A proxy replaces any other, so that all logs have the same ID.
const requestIDForm = `^[A-Za-z0-9._-]{1,64}$`

// writer builds a file from blocks of text with {{placeholders}}. Each block begins with a line break.
type writer struct {
	*plan
	text   strings.Builder
	values map[string]string
}

var placeholder = regexp.MustCompile(`\{\{\w+\}\}`)

func newWriter(p *plan) *writer {
	w := &writer{plan: p, values: map[string]string{}}
	w.set("name", p.Name, "keystoneName", p.Keystone.Name, "keystoneHost", p.Keystone.Host(), "keystonePath", p.Keystone.Path)
	w.set("idle", strconv.Itoa(idleConnections), "headerKiB", strconv.Itoa(claims.MaxHeaderKiB))
	return w
}

// set defines placeholders. Its arguments alternate between names and values.
func (w *writer) set(pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		w.values["{{"+pair[0]+"}}"] = pair[1]
	}
}

func (w *writer) setSite(s *site) {
	origins := make([]string, len(s.Origins))
	for i, origin := range s.Origins {
		origins[i] = regexp.QuoteMeta(origin)
	}
	w.set("id", s.ID, "client", s.ClientID, "scheme", s.Scheme, "host", s.Host(), "path", s.Path, "upstream", s.Upstream.Origin(),
		"anyOrigin", "("+strings.Join(origins, "|")+")")

	w.set("kind", "website of the Keystone client")
	if s.API {
		w.set("kind", "API")
	}

	options := "&header_kib=" + strconv.Itoa(claims.MaxHeaderKiB)
	if s.OwnTokens {
		options += "&tokens=ignore"
	}
	if s.BesideAPI {
		options += "&server=shared"
	}
	w.set("options", options)
}

func (w *writer) write(block string) {
	w.text.WriteString(placeholder.ReplaceAllStringFunc(block, func(name string) string {
		value, known := w.values[name]
		if !known {
			panic("BUG: " + name + " has no value")
		}
		return value
	}))
}

func (w *writer) writeIf(condition bool, block string) {
	if condition {
		w.write(block)
	}
}

// writeEach writes the block once for each value, as {{each}}.
func (w *writer) writeEach(values []string, block string) {
	for _, value := range values {
		w.set("each", value)
		w.write(block)
	}
}

// intro writes the comment with which every file begins.
func (w *writer) intro(firstLine string) {
	w.write("# " + firstLine + `
# Written by "keystone proxy config". Run it again when hosts, claims or the addresses below change.
#
# With "keystone settings set", add the address of this proxy`)

	w.writeIf(len(w.Behind) > 0, " and "+strings.Join(w.Behind, ","))
	w.write(` to KEYSTONE_TRUSTED_PROXIES.
# Otherwise all visitors share one rate limit.`)

	w.writeIf(len(w.Sites) > 0, `
# Make sure that only this proxy can reach the websites and APIs, because they trust its identity headers.`)

	if w.Issued {
		w.introIssued()
	}
}
