package testpostgres

import (
	"strings"
	"sync"
	"testing"
)

// pool lends each test a server. Tests that run at the same time can't share one: replication slots, roles and the log
// belong to the whole server, and a new slot waits for the open transactions of all its databases.
var pool = struct {
	sync.Mutex
	idle []*Server
	lent map[string]*Server // by the name of the test
}{lent: map[string]*Server{}}

// borrow returns the server that the test or one of its parents has, or else one that is the test's until it ends.
func borrow(t testing.TB) *Server {
	t.Helper()
	if s := lentTo(t.Name()); s != nil {
		return s
	}

	s := takeIdle()
	if s == nil {
		var err error
		if s, err = open(); err != nil {
			t.Fatal(err)
		}
	}

	pool.Lock()
	defer pool.Unlock()

	pool.lent[t.Name()] = s
	t.Cleanup(func() {
		pool.Lock()
		defer pool.Unlock()

		delete(pool.lent, t.Name())
		pool.idle = append(pool.idle, s)
	})
	return s
}

func lentTo(test string) *Server {
	pool.Lock()
	defer pool.Unlock()

	for borrower, s := range pool.lent {
		if test == borrower || strings.HasPrefix(test, borrower+"/") {
			return s
		}
	}
	return nil
}

func takeIdle() (s *Server) {
	pool.Lock()
	defer pool.Unlock()

	if last := len(pool.idle) - 1; last >= 0 {
		s, pool.idle = pool.idle[last], pool.idle[:last]
	}
	return s
}
