package compat

import (
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// An export of 0.4.0 can't tell whether the user "imported" had a second factor. Its audit log shows that "careful" had one.
func TestStandbyOfAnOldExport(t *testing.T) {
	t.Parallel()
	old := release.Named("0.5.0").Program(t)
	today := release.Build(t, release.Root(t))
	database := testpostgres.Database(t)
	db, err := pgx.Connect(t.Context(), database)
	check(t, err)
	defer db.Close(t.Context())
	_, err = db.Exec(t.Context(), string(readFile(t, fixture(release.Named("0.4.0"), "export.sql.gz"))))
	check(t, err)

	const signIn = "POST /api/v1/auth/token"
	n := newNode(t, old).start()
	sync := func() {
		n.run("sync", "--from", database, "--until-idle")
		n.refuse(signIn, credentials("careful"))
	}
	choose := func(rule string) {
		mapping := filepath.Join(t.TempDir(), "mapping.yaml")
		writeFile(t, mapping, []byte("second_factors: {unaudited_users: "+rule+"}"))
		n.run("import", "--from", database, "--mapping", mapping)
	}
	sync()
	n.refuse(signIn, credentials("imported"))

	n.program = today // the node still runs 0.5.0
	sync()
	_, refresh := n.login("imported")
	n.stop()
	n.start()
	testwait.Until(t, "command version 7 is active", func() bool {
		status, _ := n.send(operator, "POST "+admin+"/import", `{"source":"probe","after":"","cursor":"1","on_conflict":"skip","strict_factors":false}`)
		return status/100 == 2
	})
	sync()
	n.call("", "POST /api/v1/auth/refresh", `{"refresh_token":"`+refresh+`"}`)

	choose("setup_code")
	n.run("import", "--from", database, "--restart")
	sync()
	n.refuse(signIn, credentials("imported"))

	choose("ignored")
	_, err = db.Exec(t.Context(), "DELETE FROM public.keystone_audit")
	check(t, err)
	sync()
	n.login("imported")
}
