package client

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// Pause waits for as long as a rate limit demands and returns true, or returns false to give up.
type Pause func(ctx context.Context, retryAfter time.Duration) bool

// WithReadPause returns a client that calls pause when a rate limit refuses a read, and then repeats the read.
func (c *Client) WithReadPause(pause Pause) *Client {
	changed := *c
	changed.pause = &pause
	return &changed
}

func (c *Client) readWithPauses(ctx context.Context, path string, out any) (tag string, err error) {
	for {
		tag, err = c.once(ctx, http.MethodGet, path, nil, out)

		var refusal *Error
		isLimited := errors.As(err, &refusal) && refusal.Status == http.StatusTooManyRequests && refusal.RetryAfter > 0
		if !isLimited || !(*c.pause)(ctx, refusal.RetryAfter) {
			return tag, err
		}
	}
}
