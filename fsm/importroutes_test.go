package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestImportRefusesARouteThatWouldGuardNothing(t *testing.T) {
	for route, refusals := range map[string]int{"GET /orders/:id/pdf": 0, "GET /orders/:id.pdf": 1} {
		orders := program(7, "orders")
		orders.Protocol = iam.ProtocolAPI
		orders.Audiences = []string{"https://orders.example"}
		orders.Routes = iam.ParseRoutes([]string{route})

		row := ImportedClient{Client: orders, Hash: digest(1)}
		outcome, out := importInto(peopled(t)).bring(ImportBatch{Clients: []ImportedClient{row}})
		if int(out.Refused) != refusals {
			t.Errorf("%s: %s", route, outcome)
		}
	}
}
