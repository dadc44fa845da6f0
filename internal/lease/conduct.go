package lease

import (
	"cmp"
	"slices"
	"time"
)

// A slow caller delays every revocation, so it loses its lease for a while, and in the end its client loses the option.
const (
	// LateAfter is how long a caller may take to acknowledge a notice.
	LateAfter = 100 * time.Millisecond
	// strikes is how often a caller may be late within pause, and how many offenses a client may have within remembered.
	strikes    = 3
	pause      = time.Minute
	remembered = 10 * time.Minute
	maxNamed   = 20 // slow callers in a report
)

// SlowCaller is a caller that was late during the last ten minutes.
type SlowCaller struct {
	Caller
	Late   int
	Paused bool // it gets no lease
}

// Conduct is how a node's callers have behaved.
type Conduct struct {
	Late, Pauses uint64       // since the node started
	Slow         []SlowCaller // the slowest first
}

// conduct keeps the records by the names of callers and clients, because a new stream must not give a caller a clean one.
type conduct struct {
	length       time.Duration // of a lease
	callers      map[callerName]*callerRecord
	clients      map[string]*clientRecord
	suspend      []string
	lates, stops uint64
}

type callerName struct{ client, name string }

type callerRecord struct {
	address     string
	total       int
	last        Stamp
	late        occasions
	pausedUntil Stamp
}

type clientRecord struct {
	last     Stamp
	expired  occasions // a revocation had to wait until a lease ran out
	offenses occasions
}

// occasions are the recent moments at which something happened.
type occasions []Stamp

// strike adds one, unless the last was less than apart ago. It returns true and starts anew if that makes three within the window.
func (o *occasions) strike(now Stamp, apart, window time.Duration) bool {
	*o = slices.DeleteFunc(*o, func(at Stamp) bool { return at.Until(now) > window })
	if n := len(*o); n > 0 && (*o)[n-1].Until(now) < apart {
		return false
	}
	if *o = append(*o, now); len(*o) < strikes {
		return false
	}
	*o = nil
	return true
}

func newConduct(c Config) conduct {
	return conduct{length: c.Length, callers: map[callerName]*callerRecord{}, clients: map[string]*clientRecord{}}
}

func (c *conduct) paused(now Stamp, who Caller) bool {
	r := c.callers[callerName{who.Client, who.Name}]
	return r != nil && now < r.pausedUntil
}

// late records a late acknowledgment. Leases that expired count against the client too, because a process that crashes in a loop has a
// new name each time. Many callers that fail together count once: they delay a revocation only once.
func (c *conduct) late(now Stamp, who Caller, expired bool) {
	c.lates++
	client := c.clients[who.Client]
	if client == nil {
		client = &clientRecord{}
		c.clients[who.Client] = client
	}
	client.last = now
	offends := c.pauses(now, who)
	if expired && client.expired.strike(now, c.length, pause) {
		offends = true
	}
	if offends && client.offenses.strike(now, pause, remembered) {
		c.suspend = append(c.suspend, who.Client)
	}
}

// pauses adds to a caller's record, and tells whether that costs it its lease.
func (c *conduct) pauses(now Stamp, who Caller) bool {
	name := callerName{who.Client, who.Name}
	r := c.callers[name]
	if r == nil {
		if len(c.callers) >= MaxCallers {
			return true // no room to track the caller, so count it against its client
		}
		r = &callerRecord{}
		c.callers[name] = r
	}
	r.address, r.last, r.total = who.Address, now, r.total+1
	if !r.late.strike(now, 0, pause) {
		return false
	}
	r.pausedUntil = now.Plus(pause)
	c.stops++
	return true
}

func (c *conduct) sweep(now Stamp) (suspend []string) {
	for name, r := range c.callers {
		if r.last.Until(now) > remembered {
			delete(c.callers, name)
		}
	}
	for name, r := range c.clients {
		if r.last.Until(now) > remembered {
			delete(c.clients, name)
		}
	}
	suspend, c.suspend = c.suspend, nil
	return suspend
}

// Conduct reports how the callers have behaved.
func (c *Callers) Conduct(now Stamp) Conduct {
	c.mu.Lock()
	defer c.mu.Unlock()
	var slow []SlowCaller
	for name, r := range c.conduct.callers {
		slow = append(slow, SlowCaller{Caller{name.client, name.name, r.address}, r.total, now < r.pausedUntil})
	}
	slices.SortFunc(slow, func(a, b SlowCaller) int {
		return cmp.Or(b.Late-a.Late, cmp.Compare(a.Client, b.Client), cmp.Compare(a.Name, b.Name))
	})
	return Conduct{Late: c.conduct.lates, Pauses: c.conduct.stops, Slow: slow[:min(len(slow), maxNamed)]}
}
