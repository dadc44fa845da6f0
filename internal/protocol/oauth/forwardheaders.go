package oauth

import (
	"cmp"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// AppendClaimHeaders appends the header lines of the mapped claims of an application or API, for a caller whom it
// admits. Each header has room for so many KiB. known is false if that requires reading the store, and mayWait is false.
func (s *Service) AppendClaimHeaders(
	dst []byte, c *token.Claims, app *iam.Client, kib int, now iam.Time, mayWait bool,
) (_ []byte, known bool, err error) {
	if !app.IsAPI() {
		lines, known, err := s.claimHeadersOfWebsite(c, app, kib, now, mayWait)
		return append(dst, lines...), known, err
	}

	layout, row := s.View.APIClaims(app, c.Subject, c.Type == token.TypeService, now, mayWait)
	switch {
	case layout == nil && mayWait:
		return dst, true, cmp.Or[error](s.View.Damage(), iam.Errorf(iam.InvalidToken, "The user or the API was deleted."))
	case layout == nil:
		return dst, false, nil
	}

	dst, isCut := layout.AppendHeaderLines(dst, row, kib)
	dst, isObjectCut := layout.AppendAllClaimsLine(dst, row, kib)
	if isCut || isObjectCut {
		s.NoteCutHeader(app.ClientID, now)
	}
	return dst, true, nil
}

func (s *Service) claimHeadersOfWebsite(
	c *token.Claims, app *iam.Client, kib int, now iam.Time, mayWait bool,
) (lines string, known bool, err error) {
	if len(app.Claims) == 0 {
		return "", true, nil
	}

	user, isPerson := Caller{Claims: c}.User()
	if !isPerson {
		empty, _ := claims.AppendHeaderLines(nil, app, nil, kib)
		return string(empty), true, nil
	}

	release := view.Release{User: user, Client: app, Form: "headers " + strconv.Itoa(kib)}
	if !mayWait {
		lines, known = s.View.KnownRelease(release, now)
		return lines, known, nil
	}

	lines, err = s.View.ReadRelease(release, now, func(r *store.Reader, subject *access.Subject) ([]byte, bool) {
		text, isCut := claims.AppendHeaderLines(nil, app, claims.Mapped(r, subject, app), kib)
		if isCut {
			s.NoteCutHeader(app.ClientID, now)
		}
		return text, true
	})
	return lines, true, err
}

// cutHeadersKept is how long a cut header is reported.
const cutHeadersKept = 24 * time.Hour

// NoteCutHeader records that an identity header for a client had no room for all values.
func (s *Service) NoteCutHeader(clientID string, now iam.Time) { s.cutHeaders.Store(clientID, now) }

// ClientsWithCutHeaders returns the clients for which this node has cut an identity header in the last day.
func (s *Service) ClientsWithCutHeaders() (clientIDs []string) {
	for key, at := range s.cutHeaders.Range {
		clientID := key.(string)
		if _, exists := s.View.Client(clientID); exists && s.Now().Sub(at.(iam.Time)) < cutHeadersKept {
			clientIDs = append(clientIDs, clientID)
		} else {
			s.cutHeaders.CompareAndDelete(key, at)
		}
	}
	return clientIDs
}
