package engine

import (
	"maps"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// Detecting a forged token costs as much as checking several valid ones, so an address that sends many gets increasing delays. It is not
// blocked, because a whole company may share one address.
const (
	forgedPerSecond = 100 // this many from one address are refused without a delay
	longestPause    = time.Second
	maxPaused       = 10_000 // addresses. If there are more, the others share one count
)

// pauses computes the delays of responses to forged tokens. The zero value is ready to use.
type pauses struct {
	mu    sync.Mutex
	until map[string]time.Time // by address: when the last delayed response is due
	swept time.Time
}

// next returns how long the next answer to an address has to wait.
func (p *pauses) next(address string, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.until == nil || now.Sub(p.swept) > longestPause {
		p.swept = now
		if p.until == nil {
			p.until = map[string]time.Time{}
		}
		maps.DeleteFunc(p.until, func(_ string, until time.Time) bool { return now.Sub(until) >= time.Second })
	}

	if _, known := p.until[address]; !known && len(p.until) >= maxPaused {
		address = ""
	}

	until := p.until[address]
	if free := now.Add(-time.Second); until.Before(free) {
		until = free
	}

	until = until.Add(time.Second / forgedPerSecond)
	if latest := now.Add(longestPause); until.After(latest) {
		until = latest
	}

	p.until[address] = until
	return max(0, until.Sub(now))
}

// refuseForged delays the refusal of a forged token if the caller's address sends many of them.
func (x *Exchange) refuseForged(token []byte) {
	if x.Operator || !x.server.View.Keys().Forged(string(token)) {
		return
	}

	wait := x.server.forged.next(ratelimit.AddressKey(x.ip()), time.Now())
	if wait <= 0 {
		return
	}

	x.paused = wait
	timer := time.NewTimer(wait)
	defer timer.Stop()

	select {
	case <-timer.C:
	case <-x.server.life.Done():
	}
}
