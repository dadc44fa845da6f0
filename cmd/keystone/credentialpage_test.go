//go:build clusters

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
)

const unverifiedAccount = "[unverified account](permissions.md#accounts-with-an-unverified-email-address)"

// credentialWords has the manual's words for the values in access.Credentials.
var credentialWords = map[any]string{
	access.SignedOut:           "The person is signed out everywhere or gets a new password, or the account is disabled, expires or is locked by an administrator",
	access.CredentialRemoved:   "One second factor, remembered browser or connected account is removed",
	access.AddressChanged:      "The email address changes",
	access.Blocked:             "A site blocks the account",
	access.LockedDown:          "The account is locked down",
	access.FactorsReset:        "The second factors are reset",
	access.Recovered:           "A password that the help desk or a thief may have chosen is replaced",
	access.OwnerChanged:        "The account passes to or from an LDAP directory",
	access.FirstFactorsClaimed: "The owner of the mailbox claims an imported or other " + unverifiedAccount,
	access.AccountClaimed:      "The owner of the mailbox claims a self-registered, " + unverifiedAccount + " that has only the default role",
	access.Offboarded:          "The person is off-boarded",
	access.UserDeleted:         "The account is deleted",
	access.ClientRevoked:       "A client is disabled or locked down, or its tokens are revoked",
	access.ClientDeleted:       "A client is deleted",

	access.ProvesFirstFactor:  "the first factor",
	access.ProvesSecondFactor: "the second factor",
	access.ProvesBothFactors:  "both factors, if it verifies the person",
	access.ProvesAsItsSignIn:  "the sign-in that created it",
	access.SetsUpCredential:   "no factor",
	access.ProvesClient:       "the client",

	access.EndedWithMaker:  "revokes it",
	access.ListedForReview: "lists it for review",
	access.EndedIfReset:    "revokes it [in some cases](#a-lock-down-of-the-maker)",

	access.RestoreKeeps:    "keeps it",
	access.RestoreSuspends: "suspends it",
	access.RestoreEnds:     "revokes it",

	true:  "yes",
	false: "no",
}

// TestPageOfCredentials makes the page's first two tables. The text around them is written by hand.
func TestPageOfCredentials(t *testing.T) {
	words := func(value any) string {
		if credentialWords[value] == "" {
			t.Fatalf("credentialWords lacks the %T %v", value, value)
		}
		return credentialWords[value]
	}

	var events, kinds strings.Builder
	for event := access.CredentialEvent(1); event&(access.UserEvents|access.ClientEvents) != 0; event <<= 1 {
		var ended, kept []string
		for _, kind := range access.Credentials() {
			if kind.EndsAt(event) {
				ended = append(ended, kind.Plural)
			} else if kind.EndsAt(access.UserDeleted) {
				kept = append(kept, kind.Plural)
			}
		}

		list := strings.Join(ended, ", ")
		if len(kept) == 0 {
			list = "all of the person's credentials"
		} else if len(kept) <= 3 {
			list = "all of the person's credentials except " + strings.Join(kept, ", ")
		}

		fmt.Fprintf(&events, "| %s | %s |\n", words(event), list)
	}

	for _, kind := range access.Credentials() {
		fmt.Fprintf(&kinds, "| `%s` | %s | %s | %s | %s | %s | %s |\n", kind.Type, kind.Title,
			words(kind.Strength), words(kind.MakerLockDown), words(kind.Restore), words(kind.Exported), words(kind.InFeed))
	}

	old, err := os.ReadFile("../../docs/reference/credentials.md")
	if err != nil {
		t.Fatal(err)
	}

	text := replaceTableRows(t, string(old), "event", events.String())
	page(t, "reference/credentials.md", replaceTableRows(t, text, "type", kinds.String()))
}

// replaceTableRows puts rows into the table that begins with the named column.
func replaceTableRows(t *testing.T, text, column, rows string) string {
	t.Helper()
	for block := range strings.SplitSeq(text, "\n\n") {
		if strings.HasPrefix(block, "| "+column+" |") {
			head := strings.Join(strings.Split(block, "\n")[:2], "\n")
			return strings.Replace(text, block+"\n", head+"\n"+rows, 1)
		}
	}

	t.Fatalf("the page has no table with the column %q", column)
	return ""
}
