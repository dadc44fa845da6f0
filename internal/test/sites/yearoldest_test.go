//go:build system

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// Release 0.3.0 is the first that had sites.
func TestAYearAtSeaWithRelease030(t *testing.T) {
	t.Parallel()
	v := startVoyage(t, release.Named("0.3.0"), "bob", "lena", "otto")
	master := v.signOn()

	_, err := v.admin().CreateExtensionCode(t.Context(), "ship9", api.ExtensionCodeRequest{})
	refused(t, err, "was last known to run Keystone 0.3.0, which does not accept extension codes")

	v.sailAYear(master)
}
