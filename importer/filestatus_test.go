//go:build clusters

package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testnode"
)

func TestOnlyTheColumnThatDisabledAUserEnablesThem(t *testing.T) {
	t.Parallel()
	const (
		inactive  = "username,is_active\nNAME,no"
		active    = "username,is_active\nNAME,yes"
		banned    = "username,banned_until\nNAME,2096-01-01"
		notBanned = "username,banned_until\nNAME,"
		deleted   = "username,deleted_at\nNAME,2020-01-01"
		undeleted = "username,deleted_at\nNAME,"
		blocked   = "username,blocked\nNAME,x"
		unblocked = "username,blocked\nNAME,"
		noStatus  = "username,first_name\nNAME,Ada"
		directory = "username,userAccountControl\nNAME,514"
	)

	a := &application{T: t, node: testnode.New(t)}
	for i, c := range []struct {
		files   []string
		enabled bool
	}{
		{[]string{inactive, notBanned}, false},
		{[]string{inactive, undeleted, undeleted}, false},
		{[]string{inactive, `[{"username":"NAME","disabled":null}]`}, false},
		{[]string{inactive, "username,banned_until\nNAME,2020-01-01"}, false},
		{[]string{inactive, banned, notBanned}, false},
		{[]string{inactive, "username,password_hash\nNAME,\nother-NAME,!$6$locked"}, false},
		{[]string{deleted, noStatus, notBanned}, false},
		{[]string{blocked, undeleted}, false},
		{[]string{directory, notBanned}, false},
		{[]string{directory, `[{"username":"NAME","disabled":null},{"username":"other-NAME","disabled":false}]`}, false},
		{[]string{"username,banned_until,deleted_at\nNAME,2096-01-01,2020-01-01", notBanned}, false},

		{[]string{inactive, notBanned, active}, true},
		{[]string{banned, notBanned}, true},
		{[]string{banned, `[{"username":"NAME","bannedUntil":null}]`}, true},
		{[]string{banned, noStatus, notBanned}, true},
		{[]string{deleted, active}, true},
		{[]string{deleted, banned, notBanned, undeleted}, true},
		{[]string{blocked, unblocked}, true},
		{[]string{directory, unblocked}, true},
		{[]string{directory, `[{"username":"NAME","disabled":false},{"username":"other-NAME","disabled":null}]`}, true},
		{[]string{directory, "username,userAccountControl\nNAME,512"}, true},
	} {
		name := fmt.Sprint("person", i)
		for _, file := range c.files {
			a.importText(strings.ReplaceAll(file, "NAME", name))
		}

		if got := a.user(name).IsActive; got != c.enabled {
			t.Errorf("after the files %q, is_active is %t", c.files, got)
		}
	}
}
