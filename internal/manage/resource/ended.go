package resource

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// endedByClientChange returns a sentence for each kind of credential that a change ends. next is the row as it was
// written.
func endedByClientChange(old, next iam.Client) []string {
	isRepeated := next.Version <= old.Version // a retry with an idempotency key, so old already has the change
	if old.ID.IsZero() || isRepeated {
		return nil
	}

	ended := endedSecrets(old, next)
	if old.Active { // a disabled client has already lost all access
		ended = append(ended, endedAccess(old, next)...)
	}

	for i, what := range ended {
		ended[i] = fmt.Sprintf("This change of the client %s ends %s.", next.ClientID, what)
	}
	return ended
}

func endedSecrets(old, next iam.Client) (ended []string) {
	current, older := fsm.EndedSecrets(old, next)
	if current {
		ended = append(ended, "the secret that it had until now")
	}
	for _, until := range older {
		ended = append(ended, describeOlderSecret(until))
	}
	if len(old.ManageDigest) > 0 && len(next.ManageDigest) == 0 {
		ended = append(ended, "the token with which the application could change its own registration")
	}
	return ended
}

func endedAccess(old, next iam.Client) (ended []string) {
	if next.Protocol == iam.ProtocolSCIM { // it has no tokens, and nobody signs in to it
		return nil
	}

	peoplesKeys := "API keys"
	if next.IsAPI() { // the keys of robots are only paused
		peoplesKeys = "personal API keys"
	}
	if next.ChecksPasswords() {
		peoplesKeys = "device passwords"
	}
	if next.Linux {
		peoplesKeys = "device passwords and SSH certificates"
	}

	usesTokens := next.Protocol == ""
	if usesTokens && next.Generation != old.Generation {
		ended = append(ended, "all of its access tokens")
	}

	peoplesAccess := peoplesKeys
	if usesTokens {
		peoplesAccess = "sessions and " + peoplesKeys
	}

	endsSessions := next.SessionsFrom != old.SessionsFrom
	keepsKeys := fsm.KeepsPeoplesKeys(old, next)
	if endsSessions && keepsKeys {
		ended = append(ended, "everybody's sessions for it")
		peoplesAccess = peoplesKeys
	}

	switch {
	case endsSessions && !keepsKeys:
		ended = append(ended, "everybody's "+peoplesAccess+" for it")
	case iam.AdmitsFewer(&old, &next):
		ended = append(ended, "the "+peoplesAccess+" for it that don't meet its new access rules")
	}

	losesServiceTokens := old.AllowsGrant(iam.GrantClientCredentials) && !next.AllowsGrant(iam.GrantClientCredentials)
	needsBinding := (next.BoundTokens && !old.BoundTokens) || (next.CertBound && !old.CertBound)
	switch {
	case needsBinding:
		ended = append(ended, "its own API keys, people's API keys for it, and its unused authorization codes")
	case usesTokens && old.Type == iam.Confidential && (!next.Active || losesServiceTokens):
		ended = append(ended, "its own API keys")
	}

	if next.Passwords == iam.PasswordsWithCode && old.Passwords != iam.PasswordsWithCode {
		ended = append(ended, "all device passwords for it")
	}
	return ended
}

// DescribeMissingSecret returns a sentence if an enabled client has no secret, as after a lock-down.
func DescribeMissingSecret(c iam.Client) []string {
	if !c.Active || !access.LacksSecret(&c) {
		return nil
	}
	return []string{"The client " + c.ClientID + " has no secret, so it can't authenticate until you give it a new one."}
}

// DescribeOldSecrets says how long the replaced secrets of a client work. There is at least one.
func DescribeOldSecrets(old []access.Credential) string {
	var ends []string
	for _, secret := range old {
		ends = append(ends, secret.ExpiresAt.Std().UTC().Format(time.RFC3339))
	}

	if len(old) == 1 {
		return "The old secret works until " + ends[0] + "."
	}
	return fmt.Sprintf("%d old secrets still work, until %s. To end them, replace the secret without a grace period.",
		len(old), strings.Join(ends, " and "))
}

// endedByWebhookChange is endedByClientChange for a webhook.
func endedByWebhookChange(old, next iam.Stream, now iam.Time) (ended []string) {
	for _, was := range iam.StillInGrace(old.OldSecrets(), now) {
		isSame := func(is iam.OldSecret) bool { return bytes.Equal(is.Sealed, was.Sealed) }
		if !slices.ContainsFunc(next.OldSecrets(), isSame) {
			what := describeOlderSecret(was.Until)
			ended = append(ended, fmt.Sprintf("This change of the webhook %s ends %s.", next.ID, what))
		}
	}
	return ended
}

func describeOlderSecret(until iam.Time) string {
	return "the older secret that would have worked until " + until.Std().UTC().Format(time.RFC3339)
}
