package state_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestNobodyIsLetInWithoutTheirOwner(t *testing.T) {
	s := teststate.New(t)
	user := iam.NewID()
	session, browser := iam.Session{ID: iam.NewID(), UserID: user}, iam.Browser{ID: iam.NewID(), UserID: user}
	if _, err := s.Store.Update(func(tx *store.Tx) error {
		tx.PutUser(iam.User{ID: user, Username: "lena"})
		tx.PutSession(session)
		tx.PutBrowser(browser)
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	var asked []iam.ID
	replica := s.Replica()
	replica.AskOwner = func(_ context.Context, id iam.ID) error {
		asked = append(asked, id)
		return iam.Errorf(iam.AccountDisabled, "The person has left.")
	}

	for _, cmd := range []fsm.Command{
		&fsm.StartSession{Session: session}, &fsm.RedeemCode{Session: session}, &fsm.RedeemLegacy{Session: session},
		&fsm.OpenConsole{Session: session}, &fsm.RotateSession{ID: session.ID}, &fsm.UseProxySession{Session: session.ID},
		&fsm.StartBrowser{Browser: browser}, &fsm.ProveBrowser{ID: browser.ID}, &fsm.RecordSignIn{User: user},
		&fsm.IssueSSHCertificate{User: user}, &fsm.CreateAPIKey{Key: iam.APIKey{Owner: user}},
	} {
		asked = nil
		_, err := replica.Propose(t.Context(), fsm.Origin{}, cmd)
		isRefused := errors.As(err, new(state.OwnerError)) && iam.CodeOf(err) == iam.AccountDisabled
		if !isRefused || !slices.Equal(asked, []iam.ID{user}) {
			t.Errorf("%T: asked about %v: %v", cmd, asked, err)
		}

		_, _ = replica.Propose(state.WithOwnerAsked(t.Context()), fsm.Origin{}, cmd)
		if len(asked) > 1 {
			t.Errorf("%T asks twice", cmd)
		}
	}

	if _, err := replica.Propose(t.Context(), fsm.Origin{}, &fsm.EndSessions{User: user}); err != nil {
		t.Errorf("the owner holds back a sign-out: %v", err)
	}
}
