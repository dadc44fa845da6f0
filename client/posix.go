package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// SetUserPosix changes the name or the numbers that a user has on Linux hosts.
func (c *Client) SetUserPosix(ctx context.Context, user string, r api.PosixRequest) (out api.User, err error) {
	err = c.call(ctx, http.MethodPatch, inPath("/admin/users", user)+"/posix", r, &out)
	return out, err
}
