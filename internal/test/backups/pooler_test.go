//go:build clusters

package backups_test

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// behindFailingPooler returns the database as it looks through a pooler that answers the first statement with that
// text itself, and then hangs up.
func (db database) behindFailingPooler(text string, answer pgproto3.ErrorResponse) (_ database, hasFailed *atomic.Bool) {
	t := db.t
	config, err := pgconn.ParseConfig(db.url)
	check(t, err)
	encoded, err := answer.Encode(nil)
	check(t, err)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { listener.Close() })

	hasFailed = new(atomic.Bool)
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial(pgconn.NetworkAddress(config.Host, config.Port))
		if err != nil {
			return
		}
		defer server.Close()
		go io.Copy(client, server)

		buffer := make([]byte, 1<<16)
		for n, err := client.Read(buffer); err == nil; n, err = client.Read(buffer) {
			if bytes.Contains(buffer[:n], []byte(text)) && !hasFailed.Swap(true) {
				client.Write(encoded)
				return
			}
			server.Write(buffer[:n])
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relay(client)
		}
	}()

	port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	db.url = "postgres://" + config.User + "@127.0.0.1:" + port + "/" + config.Database + "?sslmode=disable"
	return db, hasFailed
}

func TestPoolersErrorIsNoDamage(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	_, newest := db.awaitExtract(c)
	stopAll(c)

	for _, severity := range []string{"FATAL", "ERROR"} {
		for _, statement := range []string{"octet_length(content)", "substr(content"} {
			answer := pgproto3.ErrorResponse{Severity: severity, Code: "XX000", Message: "the handler has exited"}
			pooled, hasFailed := db.behindFailingPooler(statement, answer)

			_, out, err := pooled.extract(time.Time{}, "")
			if err != nil || out.Index < newest.Index || !hasFailed.Load() {
				t.Errorf("%s at %s (sent: %t): got entry %d of %d: %v",
					severity, statement, hasFailed.Load(), out.Index, newest.Index, err)
			}
		}
	}
}
