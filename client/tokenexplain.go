package client

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/keystone-auth/keystone/api"
)

// ExplainToken says whether a token is active for a client, and if not, why.
func (c *Client) ExplainToken(ctx context.Context, q api.TokenQuestion) (out api.TokenExplanation, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/tokens/explain", q, &out)
	return out, err
}

// TokenRefusals asks all nodes for the token checks that they have recently refused, or answered slowly.
func (c *Client) TokenRefusals(ctx context.Context, q api.RefusalQuery) (out api.TokenRefusals, err error) {
	query := url.Values{}
	for name, value := range map[string]string{"client_id": q.ClientID, "request_id": q.RequestID, "reason": q.Reason} {
		if value != "" {
			query.Set(name, value)
		}
	}
	query.Set("limit", strconv.Itoa(cmp.Or(q.Limit, api.DefaultRefusals)))

	err = c.call(ctx, http.MethodGet, base+"/admin/tokens/refusals?"+query.Encode(), nil, &out)
	return out, err
}
