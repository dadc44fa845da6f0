package client

import (
	"context"
	"io"
	"time"
)

type callTimeoutKey struct{}

// WithCallTimeout returns a context under which each call has its own deadline, so that a job may make any number of
// calls. The time includes retries and pauses. A response that is read as a stream ends after a silence of that length.
// A context that has a deadline keeps it instead.
func WithCallTimeout(ctx context.Context, timeout time.Duration) context.Context {
	return context.WithValue(ctx, callTimeoutKey{}, timeout)
}

func callTimeoutOf(ctx context.Context) (timeout time.Duration, applies bool) {
	timeout, isSet := ctx.Value(callTimeoutKey{}).(time.Duration)
	_, hasDeadline := ctx.Deadline()
	return timeout, isSet && !hasDeadline
}

// patientStream is a response body that fails if one read takes longer than the timeout.
type patientStream struct {
	io.ReadCloser
	timeout time.Duration
	timer   *time.Timer // ends the request
	end     context.CancelCauseFunc
}

// stream returns the body of a response that may not fit in memory. The caller must close it.
func (c *Client) stream(ctx context.Context, path string) (io.ReadCloser, error) {
	timeout, applies := callTimeoutOf(ctx)
	if !applies {
		return c.openStream(ctx, path)
	}

	ctx, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) })
	defer timer.Stop()

	body, err := c.openStream(ctx, path)
	if err != nil {
		end(nil)
		return nil, err
	}
	return &patientStream{ReadCloser: body, timeout: timeout, timer: timer, end: end}, nil
}

func (s *patientStream) Read(into []byte) (int, error) {
	s.timer.Reset(s.timeout)
	defer s.timer.Stop()
	return s.ReadCloser.Read(into)
}

func (s *patientStream) Close() error {
	defer s.end(nil)
	return s.ReadCloser.Close()
}
