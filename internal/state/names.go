package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// checkNewNames refuses a command that sets a name which iam.CheckNewName refuses. It is part of Propose, so no caller
// can forget the rule. A name that the row already has is accepted, because it may be older than the rule.
func (s *State) checkNewNames(ctx context.Context, cmd fsm.Command) error {
	for i, n := range namesIn(cmd) {
		refusal := iam.CheckNewName(n.field, n.text, len(n.text))
		if refusal == nil {
			continue
		}

		var stored []name
		if err := s.ReadLatest(ctx, func(r *store.Reader) error {
			stored = storedNames(r, cmd)
			return nil
		}); err != nil {
			return err
		}

		if i >= len(stored) || stored[i] != n {
			return refusal
		}
	}
	return s.checkNewKey(ctx, cmd)
}

// name is a text by which people recognize something, with its field in the API.
type name struct{ field, text string }

// namesIn returns the names in a command. Those with a fixed alphabet, such as client IDs and the names of roles, need no entry.
func namesIn(cmd fsm.Command) []name {
	switch c := cmd.(type) {
	case *fsm.CreateUser:
		return namesOfUser(c.User)
	case *fsm.UpdateUser:
		return namesOfUser(c.User)
	case *fsm.CreateClient:
		return []name{{"name", c.Client.Name}}
	case *fsm.UpdateClient:
		return []name{{"name", c.Client.Name}}
	case *fsm.PutGroup:
		return []name{{"name", c.Group.Name}}
	case *fsm.PutRole:
		return []name{{"displayName", c.Role.DirectoryName}}
	case *fsm.PutScope:
		return []name{{"resource", c.Scope.Resource}, {"action", c.Scope.Action}}
	case *fsm.PutProvider:
		return []name{{"title", c.Provider.Title}}
	case *fsm.PutStream:
		return []name{{"title", c.Stream.Title}}
	case *fsm.ChangeSettings:
		return []name{{"brand", c.Settings.Brand.Name}}
	case *fsm.CreateAPIKey:
		return []name{{"name", c.Key.Name}}
	case *fsm.AddFactor:
		return []name{{"name", c.Factor.Name}}
	case *fsm.RenameFactor:
		return []name{{"name", c.Name}}
	case *fsm.RedeemSetupLink:
		if c.Passkey != nil {
			return []name{{"name", c.Passkey.Name}}
		}
	}
	return nil
}

func namesOfUser(u iam.User) []name {
	return []name{
		{"username", u.Username},
		{"email", u.Email},
		{"userName", u.DirectoryName},
		{"first_name", u.FirstName},
		{"last_name", u.LastName},
		{"display_name", u.DisplayName},
	}
}

// storedNames returns the present names of the row that a command replaces, in the order of namesIn.
func storedNames(r *store.Reader, cmd fsm.Command) []name {
	switch c := cmd.(type) {
	case *fsm.UpdateUser:
		u, _ := r.User(c.User.ID)
		return namesOfUser(u)
	case *fsm.UpdateClient:
		client, _ := r.Client(c.Client.ID)
		return namesIn(&fsm.UpdateClient{Client: client})
	case *fsm.PutGroup:
		group, _ := r.Group(c.Group.ID)
		return namesIn(&fsm.PutGroup{Group: group})
	case *fsm.PutRole:
		role, _ := r.Role(c.Role.ID)
		return namesIn(&fsm.PutRole{Role: role})
	case *fsm.PutScope:
		scope, _ := r.Scope(c.Scope.ID)
		return namesIn(&fsm.PutScope{Scope: scope})
	case *fsm.PutProvider:
		provider, _ := r.Provider(c.Provider.ID)
		return namesIn(&fsm.PutProvider{Provider: provider})
	case *fsm.PutStream:
		stream, _ := r.Stream(c.Stream.ID)
		return namesIn(&fsm.PutStream{Stream: stream})
	case *fsm.ChangeSettings:
		settings, _ := r.Settings()
		return namesIn(&fsm.ChangeSettings{Settings: settings})
	}
	return nil
}
