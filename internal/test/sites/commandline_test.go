//go:build clusters

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestBanOnKeystoneLoginReachesSites(t *testing.T) {
	t.Parallel()
	f := startFleet(t)
	ship := f.startSite("ship7", 1)
	checkBanned := func() {
		t.Helper()
		f.carry(ship)
		refused(t, second(ship.Leader().Client().StartDevice(t.Context(), iam.CommandLineClient)), iam.CommandLineSetting)
		refused(t, ship.set(iam.CommandLineSetting, "true"), "can only make it stricter")
	}
	must(0, f.set(iam.CommandLineSetting, "false"))(t)
	checkBanned()

	must(0, f.set(iam.CommandLineSetting, "true"))(t)
	f.carry(ship)
	must(0, ship.set(iam.CommandLineSetting, "true"))(t)

	must(f.admin().CreateClient(t.Context(), api.CreateClientRequest{ClientID: iam.CommandLineClient, Name: "Banned"}))(t)
	must(f.admin().PatchClient(t.Context(), iam.CommandLineClient, api.PatchClientRequest{IsActive: api.To(new(false))}))(t)
	checkBanned()
}
