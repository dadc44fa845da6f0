package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/keystone-auth/keystone/client"
)

const (
	longestPause   = time.Minute      // the period of the default rate limit
	timeAfterPause = 15 * time.Second // what a pause must leave for the repeated read
)

type noPauseKey struct{}

// WithoutPause returns a context whose reads fail at the rate limit, for callers that handle this themselves.
func WithoutPause(ctx context.Context) context.Context {
	return context.WithValue(ctx, noPauseKey{}, true)
}

// pauseAtRateLimit lets reads wait when they reach the rate limit. The default limit exempts a change that ends access,
// but not the read that precedes it.
func pauseAtRateLimit(stderr io.Writer) client.Pause {
	return func(ctx context.Context, retryAfter time.Duration) bool {
		deadline, isBounded := ctx.Deadline()
		hasTime := isBounded && retryAfter <= min(longestPause, time.Until(deadline)-timeAfterPause)
		if !hasTime || ctx.Value(noPauseKey{}) != nil {
			return false
		}
		return pause(ctx, stderr, retryAfter)
	}
}

// AwaitRateLimit waits if the rate limit has refused a part of a long job, and tells whether to send that part again.
func AwaitRateLimit(ctx context.Context, stderr io.Writer, err error) bool {
	refusal, isRefusal := errors.AsType[*client.Error](err)
	if !isRefusal || refusal.Status != http.StatusTooManyRequests {
		return false
	}
	return refusal.RetryAfter > 0 && refusal.RetryAfter <= longestPause && pause(ctx, stderr, refusal.RetryAfter)
}

func pause(ctx context.Context, stderr io.Writer, retryAfter time.Duration) bool {
	fmt.Fprintf(stderr, "Reached the node's rate limit. Waiting %s before trying again.\n", retryAfter)
	select {
	case <-time.After(retryAfter):
		return true
	case <-ctx.Done():
		return false
	}
}
