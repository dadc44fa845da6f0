package httpapi_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestAClientsRateIsHonoredOrRefused(t *testing.T) {
	s := newStack(t)
	imported := iam.Client{ID: iam.NewID(), ClientID: "old", Name: "old", Type: iam.Public, RatePerHour: 36_000_000}
	s.propose(&fsm.CreateClient{Client: imported})

	for _, row := range []struct {
		call   call
		status int
	}{
		{post("/admin/clients", `{"client_id":"a","name":"a","rate_limit_per_hour":1000000}`), 201},
		{post("/admin/clients", `{"client_id":"b","name":"b","rate_limit_per_hour":36000000}`), 422},
		{patch("/admin/clients/a", `{"rate_limit_per_minute":1000001}`), 422},
		{patch("/admin/clients/old", `{"name":"new","rate_limit_per_hour":36000000}`), 200},
	} {
		a := s.do(s.operator, row.call)
		if a.status != row.status || (a.status == 422) != strings.Contains(a.body, "at most 1000000") {
			t.Errorf("%s: %d %s", row.call.json, a.status, a.body)
		}
	}
}
