package pages

import (
	"maps"
	"slices"
	"time"
)

// eventTexts are the events that people see on their own pages, by their types in the audit log.
var eventTexts = map[string]func(*texts) string{
	"api_key.created":              func(t *texts) string { return t.APIKeys.WasCreated },
	"api_key.resumed":              func(t *texts) string { return t.KeyStates.WasResumed },
	"api_key.revoked":              func(t *texts) string { return t.APIKeys.WasRevoked },
	"api_key.rotated":              func(t *texts) string { return t.APIKeys.WasRotated },
	"browser.ended":                func(t *texts) string { return t.Activity.SignedOut },
	"login.succeeded":              func(t *texts) string { return t.Activity.SignedIn },
	"browser.started":              func(t *texts) string { return t.Activity.SignedIn },
	"consent.given":                func(t *texts) string { return t.Activity.AppAllowed },
	"consent.withdrawn":            func(t *texts) string { return t.Activity.AppRemoved },
	"device.allowed":               func(t *texts) string { return t.Activity.DeviceAllowed },
	"device.forgotten":             func(t *texts) string { return t.Activity.DeviceForgotten },
	"device.remembered":            func(t *texts) string { return t.Activity.DeviceRemembered },
	"device_password.created":      func(t *texts) string { return t.DevicePasswords.WasCreated },
	"device_password.resumed":      func(t *texts) string { return t.DevicePasswords.WasResumed },
	"device_password.revoked":      func(t *texts) string { return t.DevicePasswords.WasRevoked },
	"email.change_canceled":        func(t *texts) string { return t.NewAddress.Canceled },
	"email.change_requested":       func(t *texts) string { return t.Activity.EmailAsked },
	"email.changed":                func(t *texts) string { return t.Activity.EmailChanged },
	"email.verified":               func(t *texts) string { return t.Activity.EmailConfirmed },
	"factor.added":                 func(t *texts) string { return t.Activity.FactorAdded },
	"factor.removed":               func(t *texts) string { return t.Activity.FactorRemoved },
	"factor.reset":                 func(t *texts) string { return t.Activity.FactorRemoved },
	"identity.linked":              func(t *texts) string { return t.Activity.IdentityLinked },
	"identity.unlinked":            func(t *texts) string { return t.Activity.IdentityUnlinked },
	"login.failed":                 func(t *texts) string { return t.Activity.SignInFailed },
	"one_time_code.created":        func(t *texts) string { return t.HelpDesk.CodeCreated },
	"one_time_code.used":           func(t *texts) string { return t.HelpDesk.CodeUsed },
	"password.changed":             func(t *texts) string { return t.Activity.PasswordChanged },
	"password.chosen_for_sites":    func(t *texts) string { return t.Activity.PasswordChanged },
	"password.removed":             func(t *texts) string { return t.KeyStates.PasswordRemoved },
	"password.reset":               func(t *texts) string { return t.Activity.PasswordChanged },
	"password.reset_requested":     func(t *texts) string { return t.Activity.ResetAsked },
	"password.set":                 func(t *texts) string { return t.Activity.PasswordChanged },
	"session.redeemed":             func(t *texts) string { return t.Activity.SignedIn },
	"session.started":              func(t *texts) string { return t.Activity.SignedIn },
	"setup_link.created":           func(t *texts) string { return t.Setup.LinkCreated },
	"ssh_certificate.issued":       func(t *texts) string { return t.SSH.CertificateWasIssued },
	"ssh_certificate.revoked":      func(t *texts) string { return t.SSH.CertificateWasRevoked },
	"ssh_key.added":                func(t *texts) string { return t.SSH.KeyWasAdded },
	"ssh_key.removed":              func(t *texts) string { return t.SSH.KeyWasRemoved },
	"user.created":                 func(t *texts) string { return t.Activity.Created },
	"user.locked":                  func(t *texts) string { return t.Activity.Locked },
	"user.locked_by_administrator": func(t *texts) string { return t.HelpDesk.WasLocked },
	"user.locked_down":             func(t *texts) string { return t.Activity.Revoked },
	"user.revoked":                 func(t *texts) string { return t.Activity.Revoked },
	"user.unlocked":                func(t *texts) string { return t.Activity.Unlocked },
	"user.updated":                 func(t *texts) string { return t.Activity.Updated },
}

// EventTypes returns the types of audit events that an Activity can show.
func EventTypes() []string { return slices.Sorted(maps.Keys(eventTexts)) }

func (e Event) sentence(t *texts) string {
	text := eventTexts[e.Type]
	switch {
	case text == nil:
		return e.Type
	case e.Application != "":
		return text(t) + " · " + t.DevicePasswords.Application + ": " + e.Application
	}
	return text(t)
}

func (e Event) detail(t *texts, now time.Time) string {
	when := t.ago(now, e.At)
	switch {
	case e.ByOther:
		return when + " · " + t.Activity.ByOther
	case e.Address == "":
		return when
	case e.Application != "": // no browser was involved
		return when + " · " + e.Address
	}
	return when + " · " + Browser{UserAgent: e.UserAgent}.device(t) + " · " + e.Address
}
