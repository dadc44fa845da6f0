package audit_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

// listed returns the type and the target's name of each entry that a target or a search finds.
func listed(t *testing.T, s *teststate.State, q audit.Query) (lines []string) {
	t.Helper()
	q.Oldest, q.Most = true, 100
	err := s.Store.View(func(r *store.Reader) error {
		q.ResolveNames(r)
		if q.Search != "" {
			q.Named, _ = audit.RefsMatching(r, q.Search)
			slices.Sort(q.Named)
		}

		found, err := audit.Find(s.Store, q)
		for _, e := range audit.Events(r, found.Entries) {
			lines = append(lines, e.Type+" "+cmp.Or(e.TargetName, e.Target))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return lines
}

func TestEitherNameFindsTheWholeHistory(t *testing.T) {
	id := iam.NewID()
	client := iam.Client{
		ID: id, ClientID: "shop", Name: "Store", Type: iam.Confidential, Active: true, SecretDigest: make([]byte, 32),
	}
	provider := iam.Provider{
		ID: id, Name: "shop", Title: "Directory", Kind: iam.ProviderLDAP, Issuer: "ldaps://ldap.example",
		ClientID: "cn=x", Directory: &iam.Directory{Base: "dc=example"},
	}

	for _, c := range []struct {
		noun, name string
		life       []fsm.Command
		deletion   fsm.Command
		types      string
	}{
		{"client", "shop", []fsm.Command{
			&fsm.CreateClient{Client: client},
			&fsm.RotateSecret{ID: id, Digest: []byte(strings.Repeat("x", 32))},
			&fsm.LockDownClient{ID: id},
		}, &fsm.DeleteClient{ID: id}, "created secret_rotated locked_down"},
		{"provider", "shop", []fsm.Command{&fsm.PutProvider{Provider: provider}}, &fsm.DeleteProvider{ID: id}, "saved"},
		{"role", "shop", []fsm.Command{&fsm.PutRole{Role: iam.Role{ID: id, Name: "shop"}}}, &fsm.DeleteRole{ID: id}, "saved"},
		{"group", "shop", []fsm.Command{&fsm.PutGroup{Group: iam.Group{ID: id, Name: "shop"}}}, &fsm.DeleteGroup{ID: id}, "saved"},
		{
			"organization", "org/shop",
			[]fsm.Command{&fsm.PutOrganization{Organization: iam.Organization{ID: id, Name: "shop"}}},
			&fsm.DeleteOrganization{ID: id}, "created",
		},
	} {
		t.Run(c.noun, func(t *testing.T) {
			s := teststate.New(t)
			s.Must(t, &fsm.PutRole{Role: iam.Role{ID: iam.NewID(), Name: "other"}})
			for _, cmd := range c.life {
				s.Must(t, cmd)
			}

			expect := func(types string) {
				t.Helper()
				var want []string
				for _, verb := range strings.Fields(types) {
					want = append(want, c.noun+"."+verb+" "+c.name)
				}

				for _, q := range []audit.Query{{Target: "shop"}, {Target: id.String()}, {Search: "sho"}, {Search: id.String()}} {
					if got := listed(t, s, q); !slices.Equal(got, want) {
						t.Errorf("target %q, search %q: %q, want %q", q.Target, q.Search, got, want)
					}
				}
			}

			expect(c.types)
			s.Must(t, c.deletion)
			expect(c.types + " deleted")
		})
	}
}

func TestClientsHistoryLeavesOutItsNamesakes(t *testing.T) {
	s := teststate.New(t)
	group := iam.Group{ID: iam.NewID(), Name: "shop"}
	s.Must(t, &fsm.PutGroup{Group: group})
	s.Must(t, &fsm.CreateClient{Client: iam.Client{ID: iam.NewID(), ClientID: "shop", Name: "Shop", Type: iam.Public}})

	for target, want := range map[string]string{"shop": "client.created shop", group.ID.String(): "group.saved shop"} {
		if got := listed(t, s, audit.Query{Target: target}); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: %q", target, got)
		}
	}
}

func TestNameOfAWebhookHasNoSecret(t *testing.T) {
	if _, name := iam.AuditName(iam.Stream{URL: "https://hooks.example/T0/secret?key=secret"}); name != "hooks.example" {
		t.Errorf("the name is %q", name)
	}
}

// applyAsVersion11 applies a command as the log of release 0.11.0 has it. Today's entries ask for a later version.
func applyAsVersion11(t *testing.T, s *teststate.State, cmd fsm.Command) {
	t.Helper()
	entry, err := fsm.Encode(fsm.Origin{Actor: "test"}, s.Now(), cmd)
	if err != nil {
		t.Fatal(err)
	}

	var envelope map[int]any
	if err := store.Decode(entry, &envelope); err != nil {
		t.Fatal(err)
	}

	const minVersion = 3
	envelope[minVersion] = 11

	old := raft.Log{Index: s.FSM.Applied() + 1, Term: 1, Type: raft.LogCommand, Data: store.Encode(envelope)}
	if refusal := s.FSM.Apply(&old).(fsm.Response).Refusal; refusal != nil {
		t.Fatalf("%T: %v", cmd, refusal)
	}
}

func TestHistoryOfAClientThatAnEarlierReleaseDeleted(t *testing.T) {
	s := teststate.New(t)
	setVersion := func(version uint64) {
		if _, err := s.Store.Update(func(tx *store.Tx) error { tx.Meta.Needs = version; return nil }); err != nil {
			t.Fatal(err)
		}
	}

	setVersion(11)
	for _, name := range []string{"shop", "mail", "wiki"} {
		c := iam.Client{ID: iam.NewID(), ClientID: name, Name: name, Type: iam.Confidential, SecretDigest: iam.NoSecret}
		if name == "wiki" {
			c.RedirectURIs, c.BackchannelURI = []string{"https://wiki.example/in"}, "https://wiki.example/out"
		}

		applyAsVersion11(t, s, &fsm.CreateClient{Client: c})
		applyAsVersion11(t, s, &fsm.RotateSecret{ID: c.ID, Digest: []byte(strings.Repeat(name, 8))})
		if s.Advance(1); name != "wiki" {
			applyAsVersion11(t, s, &fsm.LockDownClient{ID: c.ID})
		}
		applyAsVersion11(t, s, &fsm.DeleteClient{ID: c.ID})
	}
	setVersion(fsm.Version())

	if named := listed(t, s, audit.Query{Search: "name="}); len(named) > 0 {
		t.Fatalf("these entries have the name themselves: %q", named)
	}

	for name, verbs := range map[string]string{
		"shop": "created secret_rotated locked_down deleted",
		"mail": "created secret_rotated locked_down deleted",
		"wiki": "redirect_uris_changed first_party_changed created secret_rotated deleted",
	} {
		var want []string
		for verb := range strings.FieldsSeq(verbs) {
			want = append(want, "client."+verb+" "+name)
		}

		for _, q := range []audit.Query{{Target: name}, {Search: name}} {
			if got := listed(t, s, q); !slices.Equal(got, want) {
				t.Errorf("target %q, search %q: %q, want %q", q.Target, q.Search, got, want)
			}
		}
	}
}
