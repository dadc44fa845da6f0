package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func isBannedCommandLine(m Moment, c *iam.Client) bool {
	return c.ClientID == iam.CommandLineClient && m.settings().NoCommandLineLogin
}

// SettingsForOthers returns the settings as sites and importing clusters get them. A disabled client of keystone login counts as a
// ban, because they would create a client of their own.
func SettingsForOthers(r *store.Reader) iam.Settings {
	settings, _ := r.Settings()
	if client, exists := r.ClientByClientID(iam.CommandLineClient); exists && !client.Active {
		settings.NoCommandLineLogin = true
	}
	return settings
}
