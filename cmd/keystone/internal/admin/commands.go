package admin

import (
	"github.com/spf13/cobra"
)

// Commands returns the commands of this package, for the root command.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		adminCommand(),
		analyticsCommand(),
		apiKeyCommand(),
		applyCommand(),
		auditCommand(),
		authorityCommand(),
		clientCommand(),
		devicePasswordCommand(),
		doctorCommand(),
		dumpCommand(),
		groupCommand(),
		invitationCommand(),
		keyCommand(),
		organizationCommand(),
		providerCommand(),
		proxyCommand(),
		requestCommand(),
		roleCommand(),
		samlCommand(),
		scopeCommand(),
		sessionCommand(),
		settingsCommand(),
		siteCommand(),
		tokenCommand(),
		userCommand(),
		webhookCommand(),
	}
}
