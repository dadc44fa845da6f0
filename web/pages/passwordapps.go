package pages

import "strings"

// PasswordApplication is an application that asks for a password itself, such as a NAS.
type PasswordApplication struct {
	Name string
	URL  string // where the person sets up what the application needs
	// If neither is set, the account password is enough.
	NeedsDevicePassword, NeedsCode bool
}

type passwordAppTexts struct {
	AccountPassword, DevicePassword, WithCode, StoppedByFactor string
}

func (a PasswordApplication) detail(t *texts) string {
	switch {
	case a.NeedsCode:
		return t.PasswordApps.WithCode
	case a.NeedsDevicePassword:
		return t.PasswordApps.DevicePassword
	}
	return t.PasswordApps.AccountPassword
}

func (t *texts) stoppedByFactor(applications []string) string {
	return fill(t.PasswordApps.StoppedByFactor, "applications", strings.Join(applications, ", "))
}
