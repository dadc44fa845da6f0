//go:build clusters

package apply_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The command line and the console use the entrances "create" and "update".
func TestEveryEntranceReadsPlaceholdersAlike(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), start(t)

	create := func(name string, routes ...string) error {
		r := api.CreateClientRequest{ClientID: name, Name: name, Audiences: []string{"urn:" + name}}
		r.Protocol = api.To(iam.ProtocolAPI)
		r.Routes = api.To(routes)
		_, err := s.caller.CreateClient(ctx, r)
		return err
	}

	entrances := map[string]func(name, route string) error{
		"create": func(name, route string) error { return create(name, route) },
		"update": func(name, route string) error {
			must(t, create(name))
			change := api.PatchClientRequest{ClientOptions: api.ClientOptions{Routes: api.To([]string{route})}}
			_, err := s.caller.PatchClient(ctx, name, change)
			return err
		},
		"apply": func(name, route string) error {
			must(t, create(name))
			const file = "clients: [{client_id: %s, name: A, protocol: api, audiences: ['urn:%[1]s'], routes: [%q]}]"
			_, err := s.try(fmt.Sprintf(file, name, route), api.ApplyRequest{})
			return err
		},
		"import": func(name, route string) error {
			row := api.ImportClient{ID: iam.NewID().String(), ClientID: name, Name: name, Active: true}
			row.Type = "confidential"
			row.SecretHash = "$2b$04$" + strings.Repeat("u", 53)
			row.Protocol = iam.ProtocolAPI
			row.Audiences = []string{"urn:" + name}
			row.Routes = []string{route}

			batch := api.ImportRequest{Source: name, Cursor: "1", OnConflict: "skip", Clients: []api.ImportClient{row}}
			done, err := s.caller.Import(ctx, batch)
			if err == nil && done.Refused > 0 {
				return fmt.Errorf("%+v", done.Notes)
			}
			return err
		},
	}

	for entrance, send := range entrances {
		for i, segment := range []string{"{id}", ":id"} {
			name := fmt.Sprint(entrance, i)
			must(t, send(name, "POST /orders/"+segment+"/refund"))

			stored, err := s.caller.ClientByID(ctx, name)
			if err != nil || !slices.Equal(stored.Routes.Value, []string{"POST /orders/:id/refund"}) {
				t.Errorf("%s with %s: %q, %v", entrance, segment, stored.Routes.Value, err)
			}
		}

		for i, segment := range []string{"<id>", ":id.json", "$id"} {
			err := send(fmt.Sprint(entrance, "-wrong", i), "POST /orders/"+segment+"/refund")
			if err == nil || !strings.Contains(err.Error(), "written as {id} or :id") {
				t.Errorf("%s with %s: %v", entrance, segment, err)
			}
		}
	}
}
