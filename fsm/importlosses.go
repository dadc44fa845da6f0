package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A refused row still takes access away. The notes of this file say what, so that a preview hides nothing.

// holding is something that a refused row can take away.
type holding struct {
	name string
	id   iam.ID // tells apart those with the same name
}

// maxNamedLosses bounds the length of a note.
const maxNamedLosses = 8

// watchLosses returns a function that notes what a row has lost since this call.
func (b *importing) watchLosses(kind iam.ImportKind, rec iam.Imported) (noteLosses func()) {
	isRefused := !b.batch.OnlyCredentials && !b.batch.WithholdGains
	if !isRefused {
		return func() {}
	}

	before := holdingsOf(&b.tx.Reader, kind, rec.Local())
	return func() {
		after := holdingsOf(&b.tx.Reader, kind, rec.Local())
		var lost []string
		for _, h := range before {
			if !slices.Contains(after, h) && !slices.Contains(lost, h.name) {
				lost = append(lost, h.name)
			}
		}

		if len(lost) > 0 {
			b.losses = append(b.losses, ImportNote{
				Kind:    kind,
				ID:      rec.ID,
				Outcome: iam.ImportUpdated,
				Reason:  "the " + kind.String() + " loses " + listLosses(lost),
			})
		}
	}
}

func listLosses(lost []string) string {
	if len(lost) > maxNamedLosses {
		lost = append(lost[:maxNamedLosses], "more")
	}

	last := len(lost) - 1
	if last == 0 {
		return lost[0]
	}
	return strings.Join(lost[:last], ", ") + " and " + lost[last]
}

// holdings lists what a row has.
type holdings []holding

func (h *holdings) addIf(has bool, name string) {
	if has {
		*h = append(*h, holding{name: name})
	}
}

func (h *holdings) addGrants(r *store.Reader, scopes, roles, groups []iam.ID) {
	for _, id := range scopes {
		scope, exists := r.Scope(id)
		h.addIf(exists, "the scope "+scope.Name)
	}

	for _, id := range roles {
		role, exists := r.Role(id)
		h.addIf(exists, "the role "+role.Name)
	}

	for _, id := range groups {
		group, exists := r.Group(id)
		h.addIf(exists, "the group "+group.Name)
	}
}

func holdingsOf(r *store.Reader, kind iam.ImportKind, id iam.ID) (h holdings) {
	switch kind {
	case iam.ImportUser:
		return holdingsOfUser(r, id)
	case iam.ImportClient:
		c, _ := r.Client(id)
		h.addIf(c.Active, "all access")
		h.addIf(c.SecretHash != iam.WithheldHash, "the secret")
		h.addGrants(r, c.Scopes, nil, nil)
	case iam.ImportRole:
		role, _ := r.Role(id)
		h.addGrants(r, role.Scopes, nil, nil)
	case iam.ImportGroup:
		g, _ := r.Group(id)
		h.addGrants(r, nil, g.Roles, g.Parents)
	}
	return h
}

func holdingsOfUser(r *store.Reader, id iam.ID) (h holdings) {
	u, _ := r.User(id)
	h.addIf(u.Active, "all access")
	h.addIf(u.Superuser, "the rights of a superuser")
	h.addIf(u.Email != "", "the email address")
	h.addIf(u.Phone != "", "the phone number")
	h.addIf(!iam.Unusable(u.PasswordHash), "the password")

	for _, factor := range r.FactorsOf(id) {
		h = append(h, holding{"a second factor", factor.ID})
	}

	for _, link := range r.LinksOf(id) {
		h = append(h, holding{"a connected account", linkID(link)})
	}

	for _, key := range r.SSHKeysOf(id) {
		h = append(h, holding{"an SSH key", key.ID})
	}

	h.addGrants(r, nil, u.Roles, u.Groups)
	for _, name := range u.AttributeNames() {
		h.addIf(u.Attributes[name] != iam.WithheldValue, "the attribute "+name)
	}
	return h
}
