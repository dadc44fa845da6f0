//go:build clusters

package backups_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

var record = flag.String("record", "", "record a chain for this release; a recording never changes")

// recording is a table that a release wrote, and what every later release must extract from it.
type recording struct {
	Secret    string          `json:"test_secret"`
	Table     string          `json:"table"`
	Rows      json.RawMessage `json:"rows"`
	StateHash string          `json:"state_hash"`

	Until     time.Time `json:"until"`
	UntilHash string    `json:"until_hash"`
}

func TestRecordedChains(t *testing.T) {
	testcluster.InParallel(t)
	if *record != "" {
		recordChain(t, filepath.Join("testdata", *record+".json"))
	}

	files, _ := filepath.Glob("testdata/*.json")
	if len(files) == 0 {
		t.Fatal("no chain is recorded")
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		check(t, err)

		var r recording
		check(t, json.Unmarshal(text, &r))

		db := database{t: t, url: testpostgres.Database(t)}
		db.secret, err = secret.ParseClusterSecret(r.Secret)
		check(t, err)

		db.exec("CREATE TABLE keystone_backups (" + r.Table + ")")
		db.exec("INSERT INTO keystone_backups SELECT * FROM json_populate_recordset(NULL::keystone_backups, $1)", r.Rows)

		for until, want := range map[time.Time]string{{}: r.StateHash, r.Until: r.UntilHash} {
			if _, out, err := db.extract(until, ""); err != nil || out.StateHash != want {
				t.Errorf("%s until %v: got the hash %s (%v), want %s", file, until, out.StateHash, err, want)
			}
		}
	}
}

func recordChain(t *testing.T, path string) {
	c, db := start(t, 3)
	c.CreateUser("ada")
	c.CreateUser("leaver")
	tokens := testcluster.Login(t, c.Nodes[0], "ada")
	_, earlier := db.awaitExtract(c)

	check(t, testcluster.ErrorOf(c.Nodes[1].Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: tokens.RefreshToken})))
	check(t, c.Nodes[2].Operator().DeleteUser(t.Context(), "leaver"))
	db.awaitExtract(c)
	stopAll(c)

	_, latest, err := db.extract(time.Time{}, "")
	check(t, err)

	r := recording{
		Secret:    db.secret.Reveal(),
		StateHash: latest.StateHash,
		Until:     earlier.Created,
		UntilHash: earlier.StateHash,
	}
	conn := db.connect()
	defer conn.Close(t.Context())
	check(t, conn.QueryRow(t.Context(), `SELECT (SELECT json_agg(b ORDER BY id) FROM keystone_backups b),
		(SELECT string_agg(column_name || ' ' || data_type, ', ' ORDER BY ordinal_position)
		FROM information_schema.columns WHERE table_name = 'keystone_backups')`).Scan(&r.Rows, &r.Table))

	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	check(t, err)
	check(t, json.NewEncoder(file).Encode(r))
	check(t, file.Close())
}
