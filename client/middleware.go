package client

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client/internal/bearer"
)

type callerKey struct{}

// Require returns middleware that lets a request pass if its bearer token is active, was made for the audience and has all the
// scopes. The handler finds the token with [Caller]. Other requests get 401, or 403 for a missing scope.
//
// If Keystone cannot be asked, the answer is 503. If it refuses the introspector's own credentials, the answer is 500, and the
// reason is logged with [slog.Default].
//
// It passes the headers X-Request-ID and traceparent on, so that "keystone token explain --request" finds a refusal.
//
// A certificate-bound token requires that certificate on the connection. A key-bound (DPoP) token is refused.
func (i *Introspector) Require(scopes ...string) func(http.Handler) http.Handler {
	return bearer.Require(scopes, func(w http.ResponseWriter, r *http.Request, token string) ([]string, *http.Request) {
		said, err := i.introspect(r.Context(), token, r.Header)
		var refusal *Error
		switch {
		case errors.Is(err, ErrUnavailable):
			if !errors.As(err, &refusal) {
				refusal = new(Error)
			}
			bearer.Unavailable(w, refusal.RetryAfter)
		case err != nil:
			slog.ErrorContext(r.Context(), "Keystone refuses to introspect tokens for this service", "error", err)
			http.Error(w, http.StatusText(http.StatusInternalServerError), http.StatusInternalServerError)
		case !said.Active, !slices.Contains(said.Audience, i.config.Audience), !isConfirmed(said.Confirmation, r.TLS):
			bearer.Invalid(w)
		default:
			return strings.Fields(said.Scope), r.WithContext(context.WithValue(r.Context(), callerKey{}, &said))
		}
		return nil, nil
	})
}

// isConfirmed reports whether the token is unbound, or is bound only to the connection's client certificate (RFC 8705
// §3).
func isConfirmed(confirmation map[string]string, conn *tls.ConnectionState) bool {
	if len(confirmation) == 0 {
		return true
	}
	if len(confirmation) > 1 || conn == nil || len(conn.PeerCertificates) == 0 {
		return false
	}
	sum := sha256.Sum256(conn.PeerCertificates[0].Raw)
	return confirmation["x5t#S256"] == base64.RawURLEncoding.EncodeToString(sum[:])
}

// Caller returns what Keystone has said about the token of a request that has passed [Introspector.Require], and nil for any other.
func Caller(ctx context.Context) *api.Introspection {
	said, _ := ctx.Value(callerKey{}).(*api.Introspection)
	return said
}
