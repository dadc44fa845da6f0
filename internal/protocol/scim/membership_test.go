package scim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

// A thousand operations must not cost a thousand times the group's members.
func TestAPatchReadsAGroupOnce(t *testing.T) {
	state := teststate.New(t)
	group := iam.Group{ID: iam.NewID(), Name: "All"}
	var stays iam.ID
	_, err := state.Store.Update(func(tx *store.Tx) error {
		tx.PutGroup(group)
		for i := range 2000 {
			stays = iam.NewID()
			tx.PutUser(iam.User{ID: stays, Username: fmt.Sprint("u", i), Groups: []iam.ID{group.ID}})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	joins, undecided := iam.NewID(), iam.NewID()
	op := func(name string, id iam.ID) string {
		return fmt.Sprintf(`{"op":%q,"path":"members","value":[{"value":"%s"}]}`, name, id)
	}

	list := strings.Repeat(op("replace", stays)+",", 997) +
		op("add", undecided) + "," + op("add", joins) + "," + op("remove", undecided)
	operations, _ := readPatch([]byte(`{"Operations":[` + list + `]}`))
	changes, err := groups.parseChanges(operations)
	if err != nil {
		t.Fatal(err)
	}

	m := &membership{target: entry{id: group.ID}} // it has no store to read from, until settle
	for _, c := range changes {
		if err := m.apply(c); err != nil {
			t.Fatal(err)
		}
	}

	if err := state.Store.View(m.settle); err != nil || len(m.add) != 1 || m.add[0] != joins || len(m.remove) != 2000 {
		t.Errorf("%v join and %d leave: %v", m.add, len(m.remove), err)
	}
}
