package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

func (a *API) userRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "POST",
			Path:       "/users",
			Handle:     engine.Handle(a.createUser),
			Timeout:    engine.HashTimeout,
			Action:     access.CreateUser,
			Body:       engine.BodyJSON,
			Created:    true,
			Idempotent: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Create a user",
				ID:        "createUser",
				Success:   "The new user.",
				Versioned: true,
				Text: "You can give the user a role only if you have all of the role's scopes yourself. If a role is unknown, the " +
					"response is 422 and nothing changes.",
			},
		},
		{
			Method:     "GET",
			Path:       "/users",
			Handle:     engine.Handle(a.users),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List users",
				ID:      "listUsers",
				Success: "One page of users.",
				Sorts:   []string{"created_at", "username", "email", "last_login", "name"},
				Text:    "To sort by `name`, Keystone uses the display name, the full name or the username.",
				Query: []engine.Parameter{
					actionsParameter,
					{
						Name:   "email",
						Text:   "Only the user with exactly this email address, in any case of letters. The address may be unconfirmed. An empty value finds nobody.",
						Schema: isText,
					},
					{
						Name:   "username",
						Text:   "Only the user with exactly this username, in any case of letters. An empty value finds nobody.",
						Schema: isText,
					},
					{Name: "role", Text: "Only users who have this role, directly or through a group.", Schema: isText},
					{
						Name:   "group",
						Text:   "Only members of the group with this name, including members of its nested groups.",
						Schema: isText,
					},
					{Name: "organization", Text: "Only accounts of the organization with this name.", Schema: isText},
					{
						Name:   "is_active",
						Text:   "Only enabled users (`true`) or only disabled users (`false`). An enabled user may still have no access.",
						Schema: isTrue,
					},
					{
						Name:   "has_access",
						Text:   "Only users who have access (`true`), or only those whose field `no_access` says why they have none (`false`).",
						Schema: isTrue,
					},
					{Name: "is_suspended", Text: "Only suspended users (`true`) or only the others (`false`).", Schema: isTrue},
					{
						Name:   "is_verified",
						Text:   "Only users whose email address is confirmed (`true`) or unconfirmed (`false`).",
						Schema: isTrue,
					},
					{Name: "is_outsider", Text: "Only outsiders (`true`) or only the others (`false`).", Schema: isTrue},
					{Name: "is_robot", Text: "Only robots (`true`) or only people (`false`).", Schema: isTrue},
					{Name: "is_locked", Text: "Only locked users (`true`) or only unlocked users (`false`).", Schema: isTrue},
					{
						Name:   "is_invited",
						Text:   "Only users with (`true`) or without (`false`) an open invitation. An invitation is open if it still works and the user has not signed in yet.",
						Schema: isTrue,
					},
					{
						Name:   "has_password",
						Text:   "Only users with (`true`) or without (`false`) a password in Keystone.",
						Schema: isTrue,
					},
					{
						Name:   "has_second_factor",
						Text:   "Only users with (`true`) or without (`false`) a second factor.",
						Schema: isTrue,
					},
				},
			},
		},
		{
			Method:     "GET",
			Path:       "/users/{id}",
			Handle:     engine.Handle(a.getUser),
			Permission: iam.ScopeReadUsers,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Get a user",
				ID:        "readUser",
				Success:   "The user.",
				InPath:    "The user's id.",
				Versioned: true,
			},
		},
		{
			Method:       "PUT",
			Path:         "/users/{id}",
			Handle:       engine.Handle(a.updateUser),
			Action:       access.UpdateUser,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Update a user (PUT)",
				ID:        "updateUser",
				Success:   "The updated user.",
				InPath:    "The user's id.",
				Versioned: true,
				Text:      lastAdmin,
				Fails:     []iam.Code{iam.Conflict},
			},
		},
		{
			Method:       "PATCH",
			Path:         "/users/{id}",
			Handle:       engine.Handle(a.updateUser),
			Action:       access.UpdateUser,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Update a user",
				ID:        "patchUser",
				Success:   "The updated user.",
				InPath:    "The user's id.",
				Versioned: true,
				Text:      "Fields that you leave out do not change. " + lastAdmin,
				Fails:     []iam.Code{iam.Conflict},
			},
		},
		{
			Method:  "DELETE",
			Path:    "/users/{id}",
			Handle:  engine.Handle(a.deleteUser),
			Action:  access.DeleteUser,
			Revokes: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Delete a user",
				ID:        "deleteUser",
				Success:   "The user is deleted, and their tokens are revoked.",
				InPath:    "The user's id.",
				Versioned: true,
				Text:      lastAdmin,
				Fails:     []iam.Code{iam.Conflict},
			},
		},
		{
			Method:     "POST",
			Path:       "/users/{id}/unlock",
			Handle:     engine.Handle(a.unlockUser),
			Action:     access.UnlockUser,
			Idempotent: true,
			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Unlock a user",
				ID:        "unlockUser",
				Success:   "The user is unlocked.",
				InPath:    "The user's id.",
				Versioned: true,
			},
		},
		{
			Method:     "POST",
			Path:       "/users/{id}/lock-down",
			Handle:     engine.Handle(a.lockDownUser),
			Action:     access.LockDownUser,
			Revokes:    true,
			Idempotent: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Lock down a user",
				ID:      "lockDownUser",
				Success: "The account is disabled, and all of its sessions and tokens are revoked on all nodes.",
				InPath:  "The user's id.",
				Text: "Disables the account, and revokes its sessions, tokens and keys. Use this if somebody else may have access to the account. " +
					"The password and second factors stay, so recover the account afterward instead of enabling it. " +
					"You can even lock down the last administrator. To get a new administrator after that, run `keystone admin create` on a node. " +
					"Repeating the call has no further effect.",
				Fails: []iam.Code{iam.Conflict, iam.Forbidden},
			},
		},
		{
			Method:       "PUT",
			Path:         "/users/{id}/roles",
			Handle:       engine.Handle(a.setRoles),
			Action:       access.AdministerUser,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:       "Users",
				Summary:   "Replace the roles of a user",
				ID:        "setUserRoles",
				Success:   "The updated user.",
				InPath:    "The user's id.",
				Versioned: true,
				Text:      "The new roles appear in the next token that the user gets. " + lastAdmin,
				Fails:     []iam.Code{iam.Conflict},
			},
		},
		{
			Method:  "POST",
			Path:    "/users/{id}/reset-password",
			Handle:  engine.Handle(a.setPassword),
			Timeout: engine.HashTimeout,
			Action:  access.SetPassword,
			Body:    engine.BodyJSON,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Reset the password of a user",
				ID:      "resetPassword",
				Success: "The password is changed, and all sessions of the user have ended.",
				InPath:  "The user's id.",
				IfMatch: true,
			},
		},
	}
}

func (a *API) createUser(ctx context.Context, x *engine.Exchange, r api.CreateUserRequest) (api.User, error) {
	create := a.Accounts.Register
	if x.ByOrganizationAdmin() {
		create = a.Accounts.CreateColleague
	}

	user, index, err := create(ctx, originWithReason(x, r.Reason), accounts.NewUser{
		Username:           r.Username,
		Email:              r.Email,
		Password:           r.Password,
		ProfileChange:      iam.ProfileChange(r.ProfileChange),
		Roles:              r.Roles,
		Groups:             r.Groups,
		Organization:       r.Organization,
		Verified:           r.IsVerified,
		WithoutPassword:    r.WithoutPassword,
		MustChangePassword: r.MustChangePassword,
		ExpiresAt:          iam.ExpiryOf(r.ExpiresAt),
		LoadTest:           r.LoadTest,
		Robot:              r.IsRobot,
	}, x.Caller.Permissions())
	if err != nil {
		return api.User{}, err
	}
	return a.singleUser(x, user, index)
}

// person returns the account that the path names, if the caller may know of it.
func (a *API) person(ctx context.Context, x *engine.Exchange) (iam.User, error) {
	return a.Accounts.PersonSeenBy(ctx, by(x), x.Key("id"))
}

// target returns the account that the path names, with the version from If-Match if the request has one.
func (a *API) target(ctx context.Context, x *engine.Exchange) (accounts.Target, error) {
	t := accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()}
	if !x.Conditional() {
		return t, nil
	}

	user, err := a.person(ctx, x)
	if err == nil {
		t.Version, err = x.IfMatch(user.ID)
	}
	return t, err
}

// by describes the caller in the form that package accounts expects.
func by(x *engine.Exchange) accounts.By {
	id, _ := x.Caller.User()
	return accounts.By{Permissions: x.Caller.Permissions(), User: id}
}

func (a *API) getUser(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.User, error) {
	user, err := a.person(ctx, x)
	if err != nil {
		return api.User{}, err
	}
	return a.singleUser(x, user, 0)
}

func (a *API) updateUser(ctx context.Context, x *engine.Exchange, r api.UpdateUserRequest) (api.User, error) {
	t, err := a.target(ctx, x)
	if err != nil {
		return api.User{}, err
	}

	t.Origin.Reason = typed.Line(r.Reason)
	change := accounts.UserChange{
		Username:           r.Username,
		Email:              r.Email,
		ProfileChange:      iam.ProfileChange(r.ProfileChange),
		Active:             r.IsActive,
		EndsLockDown:       r.FalseAlarm,
		FalseAlarm:         r.FalseAlarm,
		Verified:           r.IsVerified,
		Superuser:          r.IsSuperuser,
		Roles:              r.Roles,
		Groups:             r.Groups,
		Owner:              r.Owner,
		Outsider:           r.IsOutsider,
		Organization:       r.Organization,
		MustChangePassword: r.MustChangePassword,
	}
	if r.ExpiresAt.Sent {
		change.ExpiresAt = new(iam.ExpiryOf(r.ExpiresAt.Value))
	}
	if change.RoleEnds, err = roleEnds(r.RoleEnds, x.Now); err != nil {
		return api.User{}, err
	}

	user, index, err := a.Accounts.UpdateUser(ctx, t, change)
	if err != nil {
		return api.User{}, err
	}
	return a.singleUser(x, user, index)
}

func (a *API) setRoles(ctx context.Context, x *engine.Exchange, r api.RolesRequest) (api.User, error) {
	if r.Roles == nil {
		return api.User{}, iam.Invalid("roles", "must be a list of role names. To remove all roles, send an empty list")
	}
	return a.updateUser(ctx, x, api.UpdateUserRequest{Roles: &r.Roles})
}

func (a *API) deleteUser(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	t, err := a.target(ctx, x)
	if err != nil {
		return api.Message{}, err
	}
	index, err := a.Accounts.DeleteUser(ctx, t)
	x.Reflects(index)
	return api.Message{Message: "User deleted successfully"}, err
}

func (a *API) unlockUser(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.User, error) {
	user, index, err := a.Accounts.Unlock(ctx, accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()})
	if err != nil {
		return api.User{}, err
	}
	return a.singleUser(x, user, index)
}

func (a *API) lockDownUser(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SessionsEnded, error) {
	user, _ := a.person(ctx, x) // LockDown reports any error
	made := a.madeForOthers(x, user.ID)
	receipt, err := a.beginUserReceipt(ctx, user)
	if err != nil {
		return api.SessionsEnded{}, err
	}

	ended, index, err := a.Accounts.LockDown(ctx, accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()})
	x.Reflects(index)
	done := api.SessionsEnded{
		Message:            "User locked down successfully",
		SessionsTerminated: ended,
		BrowsersSignedOut:  receipt.Browsers,
		MadeForOthers:      made,
	}
	if err == nil {
		done.EndedRenewals = a.endedRenewals(user.ID.String())
		done.UnconfirmedDevices, done.UnconfirmedApplications = a.awaitConfirmations(ctx, receipt, user.ID, "", index)
	}
	return done, err
}

func (a *API) setPassword(ctx context.Context, x *engine.Exchange, r api.SetPasswordRequest) (api.PasswordSet, error) {
	t, err := a.target(ctx, x)
	if err != nil {
		return api.PasswordSet{}, err
	}

	done, index, err := a.Accounts.SetPassword(ctx, t, r.NewPassword, r.MustChangePassword)
	x.Reflects(index)
	return api.PasswordSet{
		Message:            "Password reset successfully",
		TemporaryPassword:  done.Generated,
		SessionsTerminated: done.Ended,
		Warning:            done.Loss.Warning(),
	}, err
}
