package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// StartLoadTest lifts the rate limits for users and clients whose names start with the given client's name, until that client is
// deleted or the test expires.
func (c *Client) StartLoadTest(ctx context.Context, clientID string, r api.LoadTestRequest) (out api.LoadTest, err error) {
	err = c.call(ctx, http.MethodPost, inPath("/admin/clients", clientID)+"/load-test", r, &out)
	return out, err
}

// WithLoadTest returns a client that presents the pass of a load test.
func (c *Client) WithLoadTest(pass string) *Client { return c.with(api.LoadTestHeader, pass) }
