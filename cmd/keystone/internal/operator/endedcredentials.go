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
// user, so a cluster without sites, API keys and device passwords makes one only for these requests.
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

	ended := api.AccessLoss{Credentials: loss.Credentials}
	if loss.People+loss.Robots <= 1 {
		ended.APIKeys = loss.APIKeys
	}
	if text := losses.EndedCredentials(ended); text != "" {
		fmt.Fprintf(w, "This change ends %s%s.\n", atLeast, text)
	}
	if loss.People == 1 && loss.Robots == 0 {
		printRevokedKeys(w, "device password", loss.DevicePasswords, loss.SuspendedDevicePasswords)
	}
}

// printRevokedKeys tells of the API keys or the device passwords that stop working, of which some are only suspended.
func printRevokedKeys(w io.Writer, noun string, stopped, suspended int) {
	if suspended > 0 {
		keys := plural.Count(suspended, noun, noun+"s")
		fmt.Fprintf(w, "This change suspends %s. You have 30 days to undo it.\n", keys)
	}
	if count := stopped - suspended; count == 1 {
		fmt.Fprintf(w, "This change revokes 1 %s. It stays revoked even if you undo the change.\n", noun)
	} else if count > 1 {
		fmt.Fprintf(w, "This change revokes %d %ss. They stay revoked even if you undo the change.\n", count, noun)
	}
}
