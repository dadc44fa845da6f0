package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

// slowNode takes its pause before each byte of an answer, and before its end.
type slowNode struct {
	pause time.Duration
	ctx   context.Context
	body  io.Reader
}

func (n slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	n.ctx, n.body = r.Context(), strings.NewReader("{}")
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(n)}, nil
}

func (n slowNode) Read(into []byte) (int, error) {
	if !sleep(n.ctx, n.pause) {
		return 0, context.Cause(n.ctx)
	}
	return n.body.Read(into[:1])
}

func TestEachCallHasItsOwnDeadline(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		ctx := WithCallTimeout(t.Context(), time.Minute)
		longer, cancel := context.WithTimeout(ctx, time.Hour)
		defer cancel()

		manyCalls := func(ctx context.Context, c *Client) (err error) {
			for i := 0; i < 10 && err == nil; i++ {
				_, err = c.Provider(ctx, "acme")
			}
			return err
		}

		export := func(ctx context.Context, c *Client) error {
			return c.ExportAudit(ctx, AuditQuery{}, func([]byte) error { return nil })
		}

		for i, row := range []struct {
			ctx   context.Context
			job   func(context.Context, *Client) error
			pause time.Duration
			want  error
		}{
			{ctx, manyCalls, 15 * time.Second, nil},
			{ctx, manyCalls, 25 * time.Second, context.DeadlineExceeded},
			{longer, manyCalls, 25 * time.Second, nil},
			{ctx, export, 50 * time.Second, nil},
			{ctx, export, 70 * time.Second, context.DeadlineExceeded},
		} {
			c, _ := New("http://node.test")
			c.http.Transport = slowNode{pause: row.pause}
			if err := row.job(row.ctx, c); !errors.Is(err, row.want) {
				t.Errorf("row %d: %v, want %v", i, err, row.want)
			}
		}
	})
}
