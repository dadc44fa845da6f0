package source

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
)

// requestLists has the list in a request for each kind of row.
var requestLists = map[*schema.Table]requestList{
	schema.Scopes: listOf((*Row).Scope,
		func(r *api.ImportRequest) *[]api.ImportScope { return &r.Scopes },
		func(s *api.ImportScope) string { return s.ID }),
	schema.Roles: listOf((*Row).Role,
		func(r *api.ImportRequest) *[]api.ImportRole { return &r.Roles },
		func(r *api.ImportRole) string { return r.ID }),
	schema.FormerPosix: listOf((*Row).FormerPosix,
		func(r *api.ImportRequest) *[]api.ImportFormerPosix { return &r.FormerPosix },
		func(f *api.ImportFormerPosix) string { return f.ID }),
	schema.Groups: listOf((*Row).Group,
		func(r *api.ImportRequest) *[]api.ImportGroup { return &r.Groups },
		func(g *api.ImportGroup) string { return g.ID }),
	schema.Users: listOf((*Row).User,
		func(r *api.ImportRequest) *[]api.ImportUser { return &r.Users },
		func(u *api.ImportUser) string { return u.ID }),
	schema.Clients: listOf((*Row).Client,
		func(r *api.ImportRequest) *[]api.ImportClient { return &r.Clients },
		func(c *api.ImportClient) string { return c.ID }),
	schema.APIKeys: listOf((*Row).APIKey,
		func(r *api.ImportRequest) *[]api.ImportAPIKey { return &r.APIKeys },
		idOfAPIKey),
	schema.Tokens: listOf((*Row).session,
		func(r *api.ImportRequest) *[]api.ImportSession { return &r.Sessions },
		func(s *api.ImportSession) string { return s.ID }),
}

// KeepRows removes the rows of a kind from a request, unless wanted is true for them.
func KeepRows(r *api.ImportRequest, of *schema.Table, wanted func(id string, row any) bool) {
	requestLists[of].keep(r, wanted)
}

// requestList handles the rows of one kind in a request.
type requestList struct {
	// add converts a row and adds it to the request, unless the conversion refuses the row.
	add   func(*api.ImportRequest, *Row)
	count func(*api.ImportRequest) int
	// keep removes the rows for which wanted is false.
	keep func(r *api.ImportRequest, wanted func(id string, row any) bool)
}

func listOf[R any](read func(*Row) R, in func(*api.ImportRequest) *[]R, id func(*R) string) requestList {
	return requestList{
		add: func(r *api.ImportRequest, from *Row) {
			if one := read(from); from.Reason == "" {
				*in(r) = append(*in(r), one)
			}
		},
		count: func(r *api.ImportRequest) int { return len(*in(r)) },
		keep: func(r *api.ImportRequest, wanted func(string, any) bool) {
			*in(r) = slices.DeleteFunc(*in(r), func(one R) bool { return !wanted(id(&one), &one) })
		},
	}
}

// RowsIn counts the rows of a request, deleted, refused and blocked ones included.
func RowsIn(r *api.ImportRequest) int {
	n := len(r.Deleted) + len(r.Paused) + len(r.Exported)
	n += len(r.RefusedUsers) + len(r.BlockedUsers) + len(r.BlockedClients)
	for _, s := range schema.SendOrder {
		n += requestLists[s].count(r)
	}
	return n
}
