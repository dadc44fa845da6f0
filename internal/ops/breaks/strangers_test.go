package breaks

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestOpenProvidersCreateOutsiders(t *testing.T) {
	_, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
		cluster := Cluster{State: &tx.Reader}
		for name, p := range map[string]iam.Provider{
			"gmail":      {SignUp: true},
			"workspace":  {SignUp: true, Organizations: []string{"example.org"}},
			"no-sign-up": {},
			"disabled":   {SignUp: true, Disabled: true},
		} {
			p.ID, p.Name, p.Kind = iam.NewID(), name, iam.ProviderGoogle
			tx.PutProvider(p)
		}

		tx.PutSettings(iam.Settings{Registration: iam.RegistrationOpen, DefaultRole: "user"})
		if b := openProvidersCreateOutsiders(cluster); b != nil {
			t.Errorf("found %+v although registration is open", b)
		}

		tx.PutSettings(iam.Settings{Registration: iam.RegistrationOff, DefaultRole: "user"})
		b := openProvidersCreateOutsiders(cluster)
		if b == nil || !slices.Equal(b.Concerns, []string{"gmail"}) || !strings.Contains(b.Step, "--add-admit user") {
			t.Errorf("found %+v, want gmail", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestOutsidersHaveOwnAudience(t *testing.T) {
	org := testorg.New(t)
	for _, u := range []iam.User{{Username: "ada"}, {Username: "dana", Outsider: true}} {
		org.User(u)
		org.Read(func(m access.Moment) {
			if b := outsidersHaveOwnAudience(Cluster{State: m.State}); (b != nil) != u.Outsider {
				t.Errorf("with %s: found %+v", u.Username, b)
			}
		})
	}
}

func TestSharedAudiencesNeedAdministrators(t *testing.T) {
	org := testorg.New(t)
	for id, audience := range map[string]string{"kafka": "kafka", "billing": "kafka", "notes": "notes"} {
		org.Client(iam.Client{ClientID: id, Audiences: []string{audience}})
	}

	org.Read(func(m access.Moment) {
		b := sharedAudiencesNeedAdministrators(Cluster{State: m.State})
		if b == nil || !slices.Equal(b.Concerns, []string{"kafka"}) {
			t.Errorf("found %+v, want kafka", b)
		}
	})
}
