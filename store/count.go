package store

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// CountUsersWithRole counts the holders of the role up to most, without reading their rows.
func (r *Reader) CountUsersWithRole(role iam.ID, most int) int {
	n := 0
	c := r.bucket("users_by_role").cursor()
	for k, _ := c.Seek(role[:]); k != nil && bytes.HasPrefix(k, role[:]) && n < most; k, _ = c.Next() {
		n++
	}
	return n
}

// HoldersOf returns the ids of up to most holders of the role, without reading their rows.
func (r *Reader) HoldersOf(role iam.ID, most int) (all []iam.ID) {
	c := r.bucket("users_by_role").cursor()
	for k, key := c.Seek(role[:]); k != nil && bytes.HasPrefix(k, role[:]) && len(all) < most; k, key = c.Next() {
		all = append(all, iam.ID(key))
	}
	return all
}

// Counts has the numbers of rows, and the size of the file.
type Counts struct {
	Users, ActiveUsers, Clients, Roles, Scopes, Sessions, Revocations, Keys int

	Bytes int64
}

// Counts counts rows, apart from those of robots. It reads one field of every user, so callers cache the result.
func (r *Reader) Counts() (c Counts) {
	meta, err := r.meta()
	if err != nil {
		r.fail(err)
		return c
	}

	for _, t := range []struct {
		into   *int
		bucket string
	}{
		{&c.Clients, clients.bucket},
		{&c.Roles, roles.bucket},
		{&c.Scopes, scopes.bucket},
		{&c.Revocations, revocations.bucket},
		{&c.Keys, keys.bucket},
	} {
		*t.into = int(meta.Rows[t.bucket])
	}

	c.Users = r.PeopleCount()
	c.Sessions = max(0, r.SessionCount()-r.sessionsKeptOverGap(meta))
	c.Bytes = r.file.Size()
	if err := countActive(r, &c.ActiveUsers); err != nil {
		r.fail(err)
	}
	return c
}

func countActive(r *Reader, n *int) error {
	hasRobots := r.HasRobots()
	return r.bucket(users.bucket).each(func(_, data []byte) error {
		const active, robot = 9, 2310
		if fieldOfRow(data, active).isTrue() && !(hasRobots && fieldOfRow(data, robot).isTrue()) {
			*n++
		}
		return nil
	})
}
