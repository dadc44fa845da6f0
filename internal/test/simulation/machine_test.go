//go:build clusters

package simulation

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/run/logqueue"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const (
	clientHost    = "192.0.2.100" // where requests come from; no fault cuts it off
	clientTimeout = 6 * time.Second
	clusterPort   = ":7400"
	ldapsPort     = ":636"
)

// machine is a node with its disk and its clock.
type machine struct {
	*testcluster.Node
	world            *world
	host             string // in the network of the nodes
	frontHost        string // in the network of the clients
	public, operator endpoint
	dialLDAP         dialer
	log              *logqueue.Queue
	logBlocked       atomic.Pointer[chan struct{}] // closed by unblockLog
	unplugged        atomic.Bool                   // clients can't connect
	mayLackVote      atomic.Bool                   // the operator may have taken its vote, or its disk
	mayDiverge       atomic.Bool                   // after a rollback, it may have to give up its data
	files            sync.Mutex                    // held while the data folder is exchanged

	mu       sync.Mutex
	hardware hardware
	since    time.Time         // when hardware was set
	changed  chan struct{}     // closed and replaced when it is set again
	random   *rand.Rand        // draws the time of each write; nil: it is exactly writeTime
	terms    map[string]uint64 // by node ID, see checkTerm
}

// hardware is what is wrong with a machine. The zero value is a healthy one.
type hardware struct {
	writeTime       time.Duration
	longestStall    time.Duration // some writes take up to this much longer
	diskFull        bool
	applyTime       time.Duration // for each step of the state machine
	leaderApplyTime time.Duration // the same, but only while the node leads
	clockOffset     time.Duration
	clockDrift      float64 // seconds gained each second
}

func (m *machine) set(h hardware) {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.changed)
	m.hardware, m.since, m.changed = h, time.Now(), make(chan struct{})
}

func (m *machine) now() iam.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return iam.Now().Add(m.hardware.clockOffset + time.Duration(m.hardware.clockDrift*float64(time.Since(m.since))))
}

// drawWriteTime lets a later write overtake an earlier one. The caller holds m.mu.
func (m *machine) drawWriteTime() time.Duration {
	h := m.hardware
	if m.random == nil {
		return h.writeTime
	}

	spread := 2*time.Millisecond + h.writeTime/2
	if m.random.IntN(2) == 0 {
		spread += h.longestStall
	}
	return h.writeTime + upTo(m.random, spread)
}

func (m *machine) diskFault() error {
	m.checkTerm()
	defer m.checkTerm()

	m.mu.Lock()
	h, changed := m.hardware, m.changed
	writeTime := m.drawWriteTime()
	m.mu.Unlock()

	select {
	case <-time.After(writeTime):
	case <-changed:
	}

	if h.diskFull {
		return &fs.PathError{Op: "write", Path: m.Dir, Err: syscall.ENOSPC}
	}
	return nil
}

func (m *machine) delayApply() {
	m.mu.Lock()
	h, changed := m.hardware, m.changed
	m.mu.Unlock()

	if n := m.Running(); h.leaderApplyTime > 0 && n != nil && n.Cluster().Role() == "leader" {
		h.applyTime = h.leaderApplyTime
	}

	select {
	case <-time.After(h.applyTime):
	case <-changed:
	}
}

func (m *machine) blockLog() {
	m.world.note("FAULT on %s: nobody reads the log", m.Name)
	m.logBlocked.Store(new(make(chan struct{})))
}

func (m *machine) unblockLog() {
	if blocked := m.logBlocked.Swap(nil); blocked != nil {
		close(*blocked)
	}
}

// Stop lets go of the writes and steps that hang, which would end with a real node's process.
func (m *machine) Stop() {
	m.mu.Lock()
	before := m.hardware
	m.mu.Unlock()
	m.set(hardware{diskFull: before.diskFull, clockOffset: before.clockOffset})
	m.Node.Stop()
	m.set(before)
}

// supervise does what keystone serve does with a node that has failed.
func (m *machine) supervise() {
	select {
	case err := <-m.Running().Failed():
		m.world.note("RESTART of %s: %v", m.Name, err)
		switch {
		case errors.Is(err, cluster.ErrStuck):
			m.world.restarts++
			m.Stop()
			m.Start()
		case cluster.IsDivergence(err) && m.mayDiverge.Load():
			m.Heal()
		default:
			m.world.must(err)
		}
	default:
	}
}

func (m *machine) fatal(err error) {
	if !cluster.IsFormerMember(err) || !m.mayDiverge.Load() {
		m.world.errorf("%s stopped: %v", m.Name, err)
	}
}

// loseDisk empties the disk of a stopped machine.
func (m *machine) loseDisk() {
	m.mayLackVote.Store(true)
	m.world.disksLost.Add(1)
	m.world.must(os.RemoveAll(m.Dir))
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.terms)
}

// cutPower stops the machines at one moment. Their files stay as they were then, and nobody hears what they send while they stop.
func (w *world) cutPower(machines ...*machine) {
	w.setPowerless(machines)
	defer w.setPowerless(nil)

	synctest.Wait()

	for _, m := range machines {
		w.must(os.Mkdir(m.Dir+".cut", 0o700))
		w.must(os.CopyFS(m.Dir+".cut", os.DirFS(m.Dir)))
	}

	for _, m := range machines {
		m.Stop()
		m.files.Lock()
		err := errors.Join(os.RemoveAll(m.Dir), os.Rename(m.Dir+".cut", m.Dir))
		m.files.Unlock()
		w.must(err)
		w.network.Reset(m.host, m.frontHost, node.Socket(m.Dir))
	}
}

// endpoint is the API of one node, over TCP or over the operator's socket.
type endpoint struct{ client *http.Client }

type dialer = func(ctx context.Context, address string) (net.Conn, error)

func (m *machine) dialAsClient(ctx context.Context, address string) (net.Conn, error) {
	if m.unplugged.Load() {
		return nil, syscall.EHOSTUNREACH
	}
	return m.world.network.Dialer(clientHost)(ctx, address)
}

// tlsDialer connects a client to one server.
func (m *machine) tlsDialer(ca *testca.CA) dialer {
	issued := time.Now()
	config := &tls.Config{ // TLS 1.2 resumes a session without a key exchange, which would be most of the work of a bind
		RootCAs:            ca.Pool,
		ServerName:         "localhost",
		Time:               func() time.Time { return issued },
		MaxVersion:         tls.VersionTLS12,
		ClientSessionCache: tls.NewLRUClientSessionCache(1),
	}

	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := m.dialAsClient(ctx, address)
		if err != nil {
			return nil, err
		}
		secure := tls.Client(conn, config)
		return secure, secure.HandshakeContext(ctx)
	}
}

func newEndpoint(dial dialer, address string) endpoint {
	transport := &http.Transport{
		MaxIdleConnsPerHost: 16,
		IdleConnTimeout:     20 * time.Second,
		DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, address) },
	}
	return endpoint{&http.Client{Transport: transport, Timeout: clientTimeout}}
}

func (e endpoint) get(path string, out any) error { return e.call(http.MethodGet, path, "", nil, out) }

func (e endpoint) post(path, token string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return e.call(http.MethodPost, path, token, body, out)
}

// call decodes the answer into out, which may also be nil or a *string.
func (e endpoint) call(method, path, token string, body []byte, out any) error {
	request, err := http.NewRequestWithContext(context.Background(), method, "http://localhost"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}

	response, err := e.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	text, wantsText := out.(*string)
	switch {
	case err != nil:
		return err
	case response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s: %d %s", path, response.StatusCode, bytes.TrimSpace(answer))
	case wantsText:
		*text = string(answer)
	case out != nil:
		return json.Unmarshal(answer, out)
	}
	return nil
}

func (m *machine) ready() error { return m.public.get("/health/ready", nil) }
