package state

import (
	"cmp"
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OwnerError is the error of State.AskOwner, for a command that was therefore not proposed.
type OwnerError struct{ error }

func (e OwnerError) Unwrap() error { return e.error }

type ownerAskedKey struct{}

// WithOwnerAsked returns a context under which Propose does not ask the owner a second time.
func WithOwnerAsked(ctx context.Context) context.Context {
	return context.WithValue(ctx, ownerAskedKey{}, true)
}

// askOwner is part of Propose, so that no way in can forget the directory.
func (s *State) askOwner(ctx context.Context, cmd fsm.Command) error {
	if s.AskOwner == nil || ctx.Value(ownerAskedKey{}) != nil {
		return nil
	}

	user, err := s.personLetIn(cmd)
	if err != nil || user.IsZero() {
		return err
	}

	if err := s.AskOwner(ctx, user); err != nil {
		return OwnerError{err}
	}
	return nil
}

// personLetIn returns who gets or keeps a session or a key by a command, or the zero ID.
func (s *State) personLetIn(cmd fsm.Command) (user iam.ID, err error) {
	var session iam.ID
	switch c := cmd.(type) {
	case *fsm.StartSession:
		return c.Session.UserID, nil
	case *fsm.RedeemCode:
		return c.Session.UserID, nil
	case *fsm.RedeemLegacy:
		return c.Session.UserID, nil
	case *fsm.OpenConsole:
		return c.Session.UserID, nil
	case *fsm.StartBrowser:
		return c.Browser.UserID, nil
	case *fsm.RecordSignIn:
		return c.User, nil
	case *fsm.IssueSSHCertificate:
		return c.User, nil
	case *fsm.CreateAPIKey:
		return c.Key.Owner, nil
	case *fsm.ProveBrowser:
		session = c.ID
	case *fsm.RotateSession:
		session = c.ID
	case *fsm.UseProxySession:
		session = c.Session
	default:
		return iam.ID{}, nil
	}

	err = s.Read(func(r *store.Reader) error {
		application, _ := r.Session(session)
		browser, _ := r.Browser(session)
		user = cmp.Or(application.UserID, browser.UserID)
		return nil
	})
	return user, err
}
