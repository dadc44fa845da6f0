// Package bearer has the code that the middleware of the packages client and verify share: it finds the token in a
// request, and refuses requests (RFC 6750). It knows nothing of how a token is checked.
package bearer

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Check returns the token's scopes and the request for the next handler. If the token is invalid or cannot be checked, it responds
// with Invalid or Unavailable and returns nil.
type Check func(w http.ResponseWriter, r *http.Request, token string) (held []string, next *http.Request)

// Require returns middleware that passes a request on if check accepts its token and the token has all the scopes.
func Require(scopes []string, check Check) func(http.Handler) http.Handler {
	scopes = strings.Fields(strings.Join(scopes, " "))
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
			isKnown := strings.EqualFold(scheme, "Bearer") || strings.EqualFold(scheme, "Token") // of imported API keys
			if token = strings.TrimSpace(token); token == "" || !isKnown {
				refuse(w, http.StatusUnauthorized, "Bearer")
				return
			}

			held, checked := check(w, r, token)
			switch {
			case checked == nil:
			case slices.ContainsFunc(scopes, func(want string) bool { return !grants(held, want) }):
				refuse(w, http.StatusForbidden, `Bearer error="insufficient_scope", scope=`+strconv.Quote(strings.Join(scopes, " ")))
			default:
				next.ServeHTTP(w, checked)
			}
		})
	}
}

// grants follows Keystone's own rule: admin:x includes read:x and write:x.
func grants(held []string, want string) bool {
	action, resource, ok := strings.Cut(want, ":")
	return slices.Contains(held, want) || ok && (action == "read" || action == "write") && slices.Contains(held, "admin:"+resource)
}

// Invalid refuses a token that is not good.
func Invalid(w http.ResponseWriter) {
	refuse(w, http.StatusUnauthorized, `Bearer error="invalid_token"`)
}

// Unavailable responds with 503 when the token cannot be checked. A 401 would make the caller discard the token.
func Unavailable(w http.ResponseWriter, retryAfter time.Duration) {
	w.Header().Set("Retry-After", strconv.Itoa(max(1, int(retryAfter.Seconds()))))
	http.Error(w, http.StatusText(http.StatusServiceUnavailable), http.StatusServiceUnavailable)
}

func refuse(w http.ResponseWriter, status int, challenge string) {
	w.Header().Set("WWW-Authenticate", challenge)
	http.Error(w, http.StatusText(status), status)
}
