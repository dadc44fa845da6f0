package engine

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

func TestRefreshQueueOverflows(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		s := &Server{Config: Config{Registry: prometheus.NewRegistry()}, refreshes: newRefreshQueue(), life: t.Context()}
		s.metrics = newMetrics(s.Config)
		request := func(grant string) (*Exchange, func(), error) {
			x := &Exchange{server: s, Route: new(Route), HTTP: new(fasthttp.RequestCtx)}
			x.phases = &phase.Record{Context: s.life}
			ctx, cancel := x.RequestContext()
			defer cancel()
			leave, err := x.QueueGrant(ctx, &oauth.Request{Grant: grant})
			return x, leave, err
		}

		expectRefusal := func(after time.Duration) {
			began := time.Now()
			x, _, err := request(oauth.GrantRefreshToken)
			x.HTTP.SetStatusCode(fasthttp.StatusServiceUnavailable)
			x.settleBusy(err)
			retryAfter := x.HTTP.Response.Header.Peek(fasthttp.HeaderRetryAfter)
			if !iam.IsBusy(err) || time.Since(began) != after || len(retryAfter) == 0 {
				t.Errorf("after %s: %v, with Retry-After %q", time.Since(began), err, retryAfter)
			}
		}

		expectTurn := func(grant string) (leave func()) {
			_, leave, err := request(grant)
			if err != nil {
				t.Fatal(err)
			}
			return leave
		}

		var leave func()
		for range refreshesAtOnce {
			leave = expectTurn(oauth.GrantRefreshToken)
		}

		var waiting sync.WaitGroup
		for range maxWaitingRefreshes {
			waiting.Go(func() { expectRefusal(wait.MaxWait) })
		}

		synctest.Wait()
		expectRefusal(0)
		expectTurn(oauth.GrantClientCredentials)
		waiting.Wait()
		leave()
		expectTurn(oauth.GrantRefreshToken)
	})
}
