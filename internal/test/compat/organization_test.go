//go:build clusters

package compat

import (
	"encoding/base64"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testbrowser"
)

func (d recordedData) unpackSite(t *testing.T) *node {
	return d.newNodeAsRecorded(t).unpackFolder(fixture(d.release, "site.tar.gz"))
}

// testOrganization uses the recorded groups, claim mappings, API keys and invitation.
func (d recordedData) testOrganization(t *testing.T) {
	n := d.unpackFolder(t).start()
	n.checkLogbook()
	n.call(d.PersonalKey, "GET /api/v1/auth/verify?scope=read:files", "")
	n.call(d.ServiceKey, "GET /api/v1/auth/verify?scope=read:files", "")

	n.call(operator, "PATCH "+admin+"/settings", `{"settings":{"KEYSTONE_PUBLIC_URL":"`+n.url+`"}}`) // the port is another one
	link, err := url.Parse(d.SetupLink)
	check(t, err)
	testbrowser.New(t).Open(n.url+link.RequestURI()).Submit(`id="setup-submit"`, "password", password)
	n.login("invited")
}

// checkLogbook signs in to the application that admits a nested group and maps two claims.
func (n *node) checkLogbook() {
	const grant = "grant_type=password&client_id=logbook&password=" + password
	token := n.call("", "POST /oauth2/token", grant+"&username=sailor")["access_token"].(string)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	check(n.T, err)

	if claims := decode[object](n.T, payload); claims["rank"] != "mate" || claims["deck"] != "upper" {
		n.Errorf("the token lacks the mapped claims: %v", claims)
	}

	n.createUser("outsider")
	n.refuse("POST /oauth2/token", grant+"&username=outsider")
}

// testApplyFile requires that the release's dump still describes the release's folder.
func (d recordedData) testApplyFile(t *testing.T) {
	n := d.unpackFolder(t).start()
	applied := decode[object](t, n.run("apply", "--prune", "--yes", "--json", "-f", fixture(d.release, "apply.yaml")))
	if len(applied["changes"].([]any)) > 0 || applied["unchanged"] == 0.0 {
		t.Errorf("the file no longer means the same: %v", applied)
	}
}

// testSite upgrades the site and its center, imports the files that were on their way, and carries new ones.
func (d recordedData) testSite(t *testing.T) {
	center, ship := d.unpackFolder(t), d.unpackSite(t)
	ship.clockBehind = center.clockBehind
	center.start()
	ship.start()
	ship.login("captain")
	ship.checkLogbook()
	ship.refuse("POST /api/v1/auth/token", credentials("ada"))
	ship.refuse("POST /api/v1/auth/token", credentials("latecomer"))

	ship.run("site", "import", fixture(d.release, "ship.feed"))
	ship.login("latecomer")
	center.run("site", "import", fixture(d.release, "ship.report"))
	if shown := string(center.run("site", "show", "ship", "--json")); !strings.Contains(shown, "in the second report") {
		t.Errorf("the center lacks the block of the recorded report: %s", shown)
	}

	center.call(operator, "POST "+admin+"/users/latecomer/lock-down", "")
	feed := filepath.Join(t.TempDir(), "ship.feed")
	center.run("site", "feed", "ship", "-o", feed)
	ship.run("site", "import", feed)
	ship.refuse("POST /api/v1/auth/token", credentials("latecomer"))
	ship.login("sailor")
}
