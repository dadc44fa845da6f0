package fsm

import (
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
)

func genSetPosix(t *rapid.T, _ *hints) Command {
	c := &SetPosix{Owner: genID(t, 'u', 3), FromSource: rapid.Bool().Draw(t, "from source"), Choice: iam.PosixChoice{
		Name: one(t, "name", []string{"ann", "bob", "everybody"}), Number: one(t, "number", []uint32{0, 5000, 5001, iam.PosixSharedGroupNumber + 2}),
	}}
	if between(t, "of a group", 0, 3) == 0 {
		c.Owner, c.IsGroup = id('g', between(t, "group", 1, 2)), true
	}
	return c
}
