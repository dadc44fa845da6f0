package client

import (
	"context"
	"io"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// Attention returns the serious findings of all nodes. It works without a leader.
func (c *Client) Attention(ctx context.Context) (out api.Attention, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/attention", nil, &out)
	return out, err
}

// DebugDiagnostics returns the input of keystone support-bundle, whose format may change. It works only on the operator's socket.
// The caller closes the result.
func (c *Client) DebugDiagnostics(ctx context.Context) (io.ReadCloser, error) {
	return c.stream(ctx, "/debug/diagnostics")
}
