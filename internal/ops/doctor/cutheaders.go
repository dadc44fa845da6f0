package doctor

import "github.com/keystone-auth/keystone/internal/iam"

const headerTruncated code = "proxy_header_truncated"

var headerTruncatedText = text{
	headerTruncated, warning,
	"In the last 24 hours, %d {website|websites} behind a proxy got an identity header that had no room for all of a " +
		"user's roles, scopes or claim values.",
	"If the proxy's configuration lacks header_kib=16, write the configuration again, which raises the limit from 3 to " +
		"16 KiB. Otherwise send the website only the roles and groups that it needs.",
	"keystone proxy config PROXY --client CLIENT_ID", "connect/proxy.html#long-headers",
}

func (e *examination) checkCutHeaders() {
	if e.local.CutHeaders != nil {
		e.reportEach(headerTruncated, iam.ScopeReadClients, e.local.CutHeaders())
	}
}
