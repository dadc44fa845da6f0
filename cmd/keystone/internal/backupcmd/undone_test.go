//go:build clusters

package backupcmd

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestResumeNamesTheCredentialsThatReturn(t *testing.T) {
	var out strings.Builder
	printResumed(&out, []api.UndoneChange{
		{Effect: "ended", SubjectType: "client", Name: "billing", Detail: "client secret"},
		{Effect: "suspended", SubjectType: "user", Name: "leaver"},
	})

	accounts, credentials, _ := strings.Cut(out.String(), "These old credentials will work again")
	if !strings.Contains(accounts, "user leaver") || !strings.Contains(credentials, "client billing") {
		t.Errorf("got %s", &out)
	}
}

func TestSummarySaysWhatItCounts(t *testing.T) {
	var out strings.Builder
	printUndoneGroups(&out, []api.UndoneGroup{{Count: 14, Change: "disabled", Effect: "ended"}})

	if !strings.Contains(out.String(), "credentials") {
		t.Errorf("got %s", &out)
	}
}
