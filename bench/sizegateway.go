package bench

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
)

// gateway is a proxy in front of an API that the test has created.
type gateway struct {
	audience      string
	path, headers string // of its checks
}

// createGateway must come before the clients whose tokens it checks, because they list the API's audience.
func (s *fixtures) createGateway(ctx context.Context) error {
	id := s.name("api")
	host := id + ".invalid"
	r := api.CreateClientRequest{ClientID: id, Name: "Load test", Audiences: []string{"https://" + host}}
	r.Protocol = api.To(iam.ProtocolAPI)
	r.Routes = api.To([]string{"GET /orders"})
	if _, err := s.createClient(ctx, r); err != nil {
		return fmt.Errorf("can't create a test API: %w", err)
	}

	// This is the question of "keystone proxy config". It lacks only X-Forwarded-For, for which the nodes would report
	// the load generator as a proxy that is not trusted.
	s.gateway = &gateway{
		audience: r.Audiences[0],
		path:     s.paths.verify + "?application=" + id + "&mode=check&header_kib=" + strconv.Itoa(claims.MaxHeaderKiB),
		headers: "\r\nX-Forwarded-Proto: https\r\nX-Forwarded-Host: " + host +
			"\r\nX-Forwarded-Uri: /orders/7\r\nX-Forwarded-Method: GET\r\nX-Request-ID: " + id,
	}
	return nil
}

func (g *gateway) check(token string) request {
	return request{method: "GET", path: g.path, headers: g.headers, authorization: "Bearer ", token: token}
}

// admits checks that the gateway may let a valid token pass.
func admits(status int, body []byte) (outcome, string) {
	if status == http.StatusUnauthorized {
		return wrong, kindWronglyInactive
	}
	return ok(status, body)
}

func prepareGatewayChecks(ctx context.Context, s *fixtures) (*load, error) {
	_, pick, err := s.tokensToCheck(ctx)
	return &load{operations: []string{opGateway}, step: func(w *worker) {
		r := s.gateway.check(pick(w))
		w.call(0, &r, admits)
	}}, err
}
