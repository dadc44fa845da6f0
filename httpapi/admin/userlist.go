package admin

import (
	"context"
	"encoding/binary"
	"strconv"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
)

// userOrders are the fields by which users can be listed.
var userOrders = map[string]store.UserOrder{
	"created_at": store.UsersByCreation,
	"username":   store.UsersByUsername,
	"email":      store.UsersByEmail,
	"last_login": store.UsersByLogin,
	"name":       store.UsersByName,
}

// users lists all users, the newest first unless another order is asked for.
func (a *API) users(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Users, error) {
	q, err := x.List("created_at", "username", "email", "last_login", "name")
	if err != nil {
		return api.Users{}, err
	}

	if _, err := x.OneOf(actionsParameter.Name, "true", "false"); err != nil {
		return api.Users{}, err
	}

	find, err := userQuery(x, &q)
	if err != nil {
		return api.Users{}, err
	}

	return a.listUsers(ctx, x, q, find)
}

func (a *API) listUsers(
	ctx context.Context, x *engine.Exchange, q engine.List, find accounts.UserQuery,
) (api.Users, error) {
	found, err := a.Accounts.FindUsers(ctx, find)
	if err != nil {
		return api.Users{}, err
	}

	out := api.Users{Page: api.Page{
		Total:   found.Total,
		Number:  q.Number,
		PerPage: q.PerPage,
		Pages:   (found.Total + q.PerPage - 1) / q.PerPage,
	}}
	if out.Users, err = a.describeUsers(x, found.Users...); err != nil {
		return api.Users{}, err
	}
	if found.Next != nil {
		next := userPlace(q, found).Cursor(q.Field)
		out.NextCursor = &next
	}
	return out, nil
}

// userPlace returns the position at which the next page begins. Besides the position in the index, it holds that page's
// number, which could otherwise be found only by counting from the start.
func userPlace(q engine.List, found accounts.UserPage) engine.Position {
	value := binary.BigEndian.AppendUint32(nil, uint32(q.Number)+1)
	return engine.Position{Value: string(append(value, found.Next...)), ID: found.Listing}
}

// userPageQuery selects a page without filters. If the request has a cursor, it sets q.Number to the cursor's page
// number.
func userPageQuery(q *engine.List) (accounts.UserQuery, error) {
	find := accounts.UserQuery{
		Order:      userOrders[q.Field],
		Descending: q.Descending,
		Search:     q.Search,
		Skip:       (q.Number - 1) * q.PerPage,
		Most:       q.PerPage,
	}

	if q.After != nil {
		if len(q.After.Value) <= 4 {
			return find, iam.Invalid("cursor", "must be the value of the field \"next_cursor\" in the previous response")
		}
		q.Number = int(binary.BigEndian.Uint32([]byte(q.After.Value)))
		find.After = []byte(q.After.Value[4:])
		find.Listing = q.After.ID
	}
	return find, nil
}

// userQuery is userPageQuery with the filters of the request.
func userQuery(x *engine.Exchange, q *engine.List) (accounts.UserQuery, error) {
	find, err := userPageQuery(q)
	if err != nil {
		return find, err
	}

	find.Role, find.Group = x.Query("role"), x.Query("group")
	find.Organization = x.Query("organization")
	if x.HTTP.QueryArgs().Has("email") {
		find.Email = new(x.Query("email"))
	}
	if x.HTTP.QueryArgs().Has("username") {
		find.Username = new(x.Query("username"))
	}

	for _, flag := range []struct {
		name string
		into **bool
	}{
		{"is_active", &find.Active},
		{"has_access", &find.HasAccess},
		{"is_suspended", &find.Suspended},
		{"is_verified", &find.Verified},
		{"is_locked", &find.Locked},
		{"is_invited", &find.Invited},
		{"is_outsider", &find.Outsider},
		{"is_robot", &find.Robot},
		{"has_password", &find.HasPassword},
		{"has_second_factor", &find.HasSecondFactor},
	} {
		text := x.Query(flag.name)
		if text == "" {
			continue
		}

		b, err := strconv.ParseBool(text)
		if err != nil {
			return find, iam.Invalid(flag.name, "must be true or false")
		}

		*flag.into = &b
	}
	return find, nil
}
