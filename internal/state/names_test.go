package state_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
)

func TestNewNamesHaveNoControlCharacters(t *testing.T) {
	replica := teststate.New(t).Replica()
	for _, character := range []string{"\u009b", "\u0080", "\u0085", "\x1b", "\n", "\t", "\u2028", "\u202e"} {
		text := "a" + character + "b"
		for i, cmd := range []fsm.Command{
			&fsm.CreateUser{User: iam.User{Username: text}},
			&fsm.CreateUser{User: iam.User{DirectoryName: text}},
			&fsm.UpdateUser{User: iam.User{Profile: iam.Profile{FirstName: text}}},
			&fsm.UpdateUser{User: iam.User{Profile: iam.Profile{DisplayName: text}}},
			&fsm.CreateClient{Client: iam.Client{Name: text}},
			&fsm.UpdateClient{Client: iam.Client{Name: text}},
			&fsm.PutGroup{Group: iam.Group{Name: text}},
			&fsm.PutRole{Role: iam.Role{DirectoryName: text}},
			&fsm.PutScope{Scope: iam.Scope{Action: text}},
			&fsm.PutProvider{Provider: iam.Provider{Title: text}},
			&fsm.PutStream{Stream: iam.Stream{Title: text}},
			&fsm.ChangeSettings{Settings: iam.Settings{Brand: iam.Brand{Name: text}}},
			&fsm.CreateAPIKey{Key: iam.APIKey{Name: text}},
			&fsm.AddFactor{Factor: iam.Factor{Name: text}},
			&fsm.RenameFactor{Name: text},
			&fsm.RedeemSetupLink{Passkey: &iam.Factor{Name: text}},
		} {
			_, err := replica.Propose(t.Context(), fsm.Origin{}, cmd)
			var got, want *iam.Error
			errors.As(iam.CheckNewName("", text, 10), &want)
			if !errors.As(err, &got) || len(got.Fields) != 1 || got.Fields[0].Message != want.Fields[0].Message {
				t.Errorf("%q in command %d, %T: %v", text, i, cmd, err)
			}
		}
	}
}

func TestStoredNamesKeepWorking(t *testing.T) {
	s := teststate.New(t)
	u := iam.User{ID: iam.NewID(), Username: "old\u009bname", PasswordHash: iam.UnusableHash, Active: true}
	s.Must(t, &fsm.CreateUser{User: u}) // as an earlier release has stored it
	u.FirstName = "Zoë"
	if _, err := s.Replica().Propose(t.Context(), fsm.Origin{}, &fsm.UpdateUser{User: u}); err != nil {
		t.Errorf("a change of another field: %v", err)
	}

	u.LastName = u.Username
	if _, err := s.Replica().Propose(t.Context(), fsm.Origin{}, &fsm.UpdateUser{User: u}); iam.CodeOf(err) != iam.ValidationError {
		t.Errorf("the same text in another field: %v", err)
	}
}

func TestNewKeysCanBePathSegments(t *testing.T) {
	s := teststate.New(t)
	for _, key := range []string{".", ".."} {
		role := iam.Role{ID: iam.NewID(), Name: key}
		for _, cmd := range []fsm.Command{
			&fsm.CreateClient{Client: iam.Client{ClientID: key}},
			&fsm.PutGroup{Group: iam.Group{Name: key}},
			&fsm.PutRole{Role: role},
			&fsm.PutScope{Scope: iam.Scope{Name: key}},
			&fsm.ImportBatch{Source: key},
		} {
			_, err := s.Replica().Propose(t.Context(), fsm.Origin{}, cmd)
			if got, _ := errors.AsType[*iam.Error](err); got == nil || len(got.Fields) != 1 || !strings.Contains(got.Fields[0].Message, "URL") {
				t.Errorf("%q in %T: %v", key, cmd, err)
			}
		}

		s.Must(t, &fsm.PutRole{Role: role}) // as an earlier release has stored it
		role.Description = "Still in use"
		if _, err := s.Replica().Propose(t.Context(), fsm.Origin{}, &fsm.PutRole{Role: role}); err != nil {
			t.Errorf("a change of the stored role %q: %v", key, err)
		}
	}
}
