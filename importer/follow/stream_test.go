//go:build clusters

package follow

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// pgx closes a broken connection in a goroutine of its own. The race detector notices if the stream writes to it as well.
func TestBrokenStreamIsLeftAlone(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	for range 10 {
		conn, err := pgconn.Connect(t.Context(), database)
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.Conn().Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.ReceiveMessage(t.Context()); err == nil || !conn.IsClosed() {
			t.Fatalf("the connection is not broken: %v", err)
		}

		(&stream{conn: conn}).close(t.Context())
		<-conn.CleanupDone()
	}
}
