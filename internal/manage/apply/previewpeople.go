package apply

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// The kinds of previews that change people and not the configuration.
const (
	kindUser    = "user"
	kindMembers = "members"
)

// userChange has the fields of a user that decide about access.
type userChange struct {
	Active       *bool                 `json:"is_active"`
	FalseAlarm   bool                  `json:"false_alarm"`
	Superuser    *bool                 `json:"is_superuser"`
	Outsider     *bool                 `json:"is_outsider"`
	Organization *string               `json:"organization"`
	Roles        *[]string             `json:"roles"`
	Groups       *[]string             `json:"groups"`
	ExpiresAt    api.Patch[*time.Time] `json:"expires_at"`
	AddRoles     []string              `json:"add_roles"`
	RemoveRoles  []string              `json:"remove_roles"`
}

// peopleRehearsal changes accounts on a fork, and remembers which users it has changed.
type peopleRehearsal struct {
	accounts *accounts.Service
	caller   Caller
	changed  []iam.ID
}

func (p *peopleRehearsal) by() accounts.By {
	return accounts.By{Permissions: p.caller.By, User: p.caller.By.Person}
}

// changeUser applies the request's change to one user.
func (p *peopleRehearsal) changeUser(ctx context.Context, name string, r api.AccessPreviewRequest) error {
	u, err := p.accounts.Person(ctx, name)
	if err != nil {
		return err
	}

	t := accounts.Target{Ref: u.ID.String(), By: p.by(), Origin: p.caller.Origin}
	switch {
	case r.Delete:
		_, err = p.accounts.DeleteUser(ctx, t)
	case r.Action != "":
		err = p.act(ctx, t, r)
	default:
		err = p.update(ctx, t, u, r.Change)
	}

	if err == nil {
		p.changed = append(p.changed, u.ID)
	}
	return err
}

func (p *peopleRehearsal) act(ctx context.Context, t accounts.Target, r api.AccessPreviewRequest) (err error) {
	switch r.Action {
	case "end_sessions":
		_, _, err = p.accounts.EndSessions(ctx, t)
	case "lock":
		_, _, err = p.accounts.Lock(ctx, t)
	case "lock_down":
		_, _, err = p.accounts.LockDown(ctx, t)
	case "remove_factors":
		_, _, err = p.accounts.ResetFactors(ctx, t)
	case "set_password":
		if len(r.Names) > 1 { // each one costs a password hash
			return iam.Invalid("names", "must have only one entry when the field \"action\" is \"set_password\"")
		}
		_, _, err = p.accounts.SetPassword(ctx, t, "", false)
	case "block":
		var u iam.User
		if u, err = p.accounts.Managed(ctx, t, access.BlockUser); err == nil {
			_, err = p.accounts.State.Propose(ctx, t.Origin, &fsm.BlockUser{User: u.ID})
		}
	default:
		return iam.Invalid("action", "must be \"end_sessions\", \"lock\", \"lock_down\", \"block\", \"set_password\" or \"remove_factors\"")
	}
	return err
}

func (p *peopleRehearsal) update(ctx context.Context, t accounts.Target, u iam.User, body map[string]any) error {
	var c userChange
	if !decodeChange(body, &c) {
		return iam.Invalid("change", "must be a JSON object with only these fields of a user: is_active, false_alarm, is_superuser, is_outsider, organization, roles, groups, expires_at, add_roles and remove_roles")
	}

	change := accounts.UserChange{Active: c.Active, Superuser: c.Superuser, Roles: c.Roles, Groups: c.Groups}
	change.Outsider, change.Organization = c.Outsider, c.Organization
	change.EndsLockDown, change.FalseAlarm = c.FalseAlarm, c.FalseAlarm
	if c.ExpiresAt.Sent {
		change.ExpiresAt = new(iam.ExpiryOf(c.ExpiresAt.Value))
	}

	if len(c.AddRoles)+len(c.RemoveRoles) > 0 {
		if err := p.accounts.State.Read(func(r *store.Reader) error {
			held := cmp.Or(c.Roles, new(access.RoleNames(r, access.WithCurrentMemberships(r, u).Roles)))
			change.Roles = new(slices.DeleteFunc(slices.Concat(*held, c.AddRoles), func(name string) bool { return slices.Contains(c.RemoveRoles, name) }))
			return nil
		}); err != nil {
			return err
		}
	}

	_, _, err := p.accounts.UpdateUser(ctx, t, change)
	return err
}

// changeMembers adds people to a group and removes others. Adding a member can take access away too, if the group
// requires a second factor.
func (p *peopleRehearsal) changeMembers(ctx context.Context, fork *resource.Service, name string, body map[string]any) error {
	var c struct {
		Add    []string `json:"add"`
		Remove []string `json:"remove"`
	}
	if !decodeChange(body, &c) || len(c.Add)+len(c.Remove) == 0 || len(c.Add)+len(c.Remove) > maxPreviewNames {
		return iam.Invalid("change", "must list 1 to %d users, as in {\"add\": [\"ada\"], \"remove\": [\"grace\"]}", maxPreviewNames)
	}

	change := accounts.MemberChange{By: p.by(), Origin: p.caller.Origin}
	err := fork.State.Read(func(r *store.Reader) error {
		group, exists := fork.Groups().Find(r, name)
		change.Group = group.ID
		if !exists {
			return iam.NoSuch("group")
		}
		return nil
	})
	if err != nil {
		return err
	}
	if change.Add, err = p.accounts.People(ctx, change.By, "add", c.Add); err != nil {
		return err
	}
	if change.Remove, err = p.accounts.People(ctx, change.By, "remove", c.Remove); err != nil {
		return err
	}
	if _, _, err = p.accounts.ChangeMembers(ctx, change); err == nil {
		p.changed = slices.Concat(p.changed, change.Add, change.Remove)
	}
	return err
}

func decodeChange(body map[string]any, into any) bool {
	text, err := json.Marshal(body)
	return err == nil && json.Unmarshal(text, into, json.RejectUnknownMembers(true)) == nil
}
