package operator

import (
	"fmt"
	"io"
	"regexp"

	"github.com/keystone-auth/keystone/api"
	losses "github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// signInRule matches the requests that may make a sign-in rule stricter; see docs/run/configuration-files.md#make-a-sign-in-rule-stricter. A preview checks every
// user, so a cluster without sites, LDAP clients and RADIUS clients makes one only for these requests.
var signInRule = regexp.MustCompile(`(?i)second_factor|personal_api_keys|bound_access_tokens|"organizations?"`)

// printEndedCredentials tells a person at a terminal about the credentials that a change ends, unless printLastingLoss names them.
func printEndedCredentials(w io.Writer, loss api.AccessLoss) {
	atLeast := ""
	if loss.Partial {
		atLeast = "at least "
	}
	if loss.SignedOut > 0 {
		fmt.Fprintf(w, "This change signs %s%s out of a browser or an application.\n", atLeast, plural.People(loss.SignedOut))
	}
	if ended := losses.EndedCredentials(api.AccessLoss{APIKeys: loss.APIKeys, Credentials: loss.Credentials}); ended != "" {
		fmt.Fprintf(w, "This change ends %s%s.\n", atLeast, ended)
	}
	if loss.DevicePasswords > 0 && loss.People == 1 {
		printRevokedDevicePasswords(w, loss)
	}
}

func printRevokedDevicePasswords(w io.Writer, loss api.AccessLoss) {
	if count := loss.SuspendedDevicePasswords; count > 0 {
		fmt.Fprintf(w, "This change suspends %s. You have 30 days to undo it.\n", plural.Count(count, "device password", "device passwords"))
	}
	if count := loss.DevicePasswords - loss.SuspendedDevicePasswords; count == 1 {
		fmt.Fprintln(w, "This change revokes 1 device password. It stays revoked even if you undo the change.")
	} else if count > 1 {
		fmt.Fprintf(w, "This change revokes %d device passwords. They stay revoked even if you undo the change.\n", count)
	}
}
