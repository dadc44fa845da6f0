package engine

import (
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// admitOwn applies the client's own rate limits, if any. A request that one limit refuses does not count toward the other.
func (x *Exchange) admitOwn() error {
	if !x.server.hasOwnLimit(x.Caller) {
		return nil
	}

	client, _ := x.server.callingClient(x.Caller)
	return x.admit(
		"client "+client.ClientID,
		ratelimit.Limit{Name: "client", Count: int(client.RatePerMinute), Per: time.Minute},
		ratelimit.Limit{Name: "client_hour", Count: int(client.RatePerHour), Per: time.Hour},
	)
}

func (s *Server) hasOwnLimit(c oauth.Caller) bool {
	client, calls := s.callingClient(c)
	return calls && (client.RatePerMinute != 0 || client.RatePerHour != 0)
}

// callingClient returns the client that has authenticated with its credentials or with its service token.
func (s *Server) callingClient(c oauth.Caller) (*iam.Client, bool) {
	switch {
	case c.Client != nil:
		return c.Client, true
	case c.Claims != nil && c.Claims.Type == token.TypeService:
		return s.View.Client(c.Claims.ClientID)
	}
	return nil, false
}
