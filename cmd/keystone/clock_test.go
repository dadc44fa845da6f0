//go:build clusters

package main

import (
	"path/filepath"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// lastChange FOLDER OFFSET dates a stopped node's last change that far from now. It sets $CHANGED to that day, and $TODAY.
func lastChange(ts *testscript.TestScript, _ bool, args []string) {
	offset, err := time.ParseDuration(args[1])
	ts.Check(err)
	s, err := store.Open(filepath.Join(ts.MkAbs(args[0]), "state.db"))
	ts.Check(err)
	now := iam.Now()
	_, err = s.Update(func(tx *store.Tx) error {
		tx.Meta.Time = now.Add(offset)
		return nil
	})

	ts.Check(err)
	ts.Check(s.Close())
	ts.Setenv("TODAY", now.Std().Format(time.DateOnly))
	ts.Setenv("CHANGED", now.Add(offset).Std().Format(time.DateOnly))
}
