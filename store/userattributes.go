package store

import "github.com/keystone-auth/keystone/internal/iam"

// attributesKey is the number of iam.Profile.Attributes in a user's row.
const attributesKey = 30

// EachAttribute calls fn with every attribute of every user, one user after the other. It decodes no row, and fn must
// not keep the slices.
func (r *Reader) EachAttribute(fn func(user iam.ID, name, value []byte)) {
	c := r.bucket(users.bucket).cursor()
	for k, row := c.First(); k != nil; k, row = c.Next() {
		for rest := fieldOfRow(row, attributesKey).body; len(rest) > 0; {
			var name, value cborValue
			name, rest = cborNext(rest)
			value, rest = cborNext(rest)
			fn(iam.ID(k), name.body, value.body)
		}
	}
}
