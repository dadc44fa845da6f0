package loss

import (
	"fmt"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// warnOfStrangers says how to open an application to the outsiders whom a provider creates, if it does.
func warnOfStrangers(r *store.Reader, p iam.Provider) []string {
	settings, _ := r.Settings()
	if p.Disabled || !p.SignsUpOutsiders(settings) {
		return nil
	}

	return []string{fmt.Sprintf("Anybody can sign up with the provider %s. Because registration is off, "+
		"their accounts are outsiders, and can use only the applications that admit them. "+
		"To open a public application, run: keystone client update CLIENT_ID --add-admit %s", p.Name, settings.DefaultRole)}
}

// warnOfNewStrangers is warnOfStrangers for a provider that did not create outsiders before a change.
func warnOfNewStrangers(before, after *store.Reader, provider iam.ID) []string {
	old, _ := before.Provider(provider)
	if warnOfStrangers(before, old) != nil {
		return nil
	}

	next, _ := after.Provider(provider)
	return warnOfStrangers(after, next)
}
