interface Task {
	title: string;
	path: string;
	scope: string;
	also: string; // other words that people search for
	about?: string;
}

export const tasks: Task[] = [
	{ title: "Connect a web or mobile app", path: "/clients?new=1&kind=app", scope: "write:clients", also: "add new application client oauth openid oidc saml sso android ios" },
	{ title: "Protect a website that has no sign-in", path: "/clients?new=1&kind=proxy", scope: "write:clients", also: "connect proxy nginx caddy traefik forward auth" },
	{ title: "Protect an API", path: "/clients?new=1&kind=api", scope: "write:clients", also: "connect add new tokens introspection audience sdk gateway routes" },
	{ title: "Connect a service that calls an API", path: "/clients?new=1&kind=service", scope: "write:clients", also: "add new tokens machine batch job" },
	{ title: "Connect Wi-Fi or a VPN", path: "/clients?new=1&kind=radius", scope: "write:clients", also: "add set up radius wlan wireless 802.1x eap vlan switch access point" },
	{ title: "Connect a NAS or another LDAP application", path: "/clients?new=1&kind=ldap", scope: "write:clients", also: "add set up synology truenas proxmox" },
	{ title: "Connect Linux hosts", path: "/clients?new=1&kind=linux", scope: "write:clients", also: "add set up ssh sudo sssd servers" },
	{ title: "Connect a SCIM directory", path: "/clients?new=1&kind=scim", scope: "write:clients", also: "add set up provisioning entra okta" },
	{ title: "Add a person", path: "/users?new=1", scope: "write:users", also: "create new user account invite onboarding" },
	{ title: "Import people from a file", path: "/imports", scope: "admin:import", also: "users csv spreadsheet" },
	{ title: "Help somebody sign in", path: "/users", scope: "read:users", also: "lost phone forgot forgotten reset password unlock locked out user account", about: "Open the person first" },
	{ title: "Stop somebody's access", path: "/users", scope: "read:users", also: "leaver left offboarding disable stolen lock down lost device user account", about: "Open the person first" },
	{ title: "Find out why a sign-in failed", path: "/audit?view=sign_ins&result=refused", scope: "read:audit", also: "login refused denied error" },
	{ title: "Require a second factor", path: "/settings?open=KEYSTONE_SECOND_FACTOR", scope: "admin:cluster", also: "mfa 2fa two-factor everybody" },
	{ title: "Require a second factor for a role", path: "/roles", scope: "write:roles", also: "mfa 2fa two-factor administrators", about: "Open the role first" },
	{ title: "Require a second factor for an application", path: "/clients", scope: "write:clients", also: "mfa 2fa two-factor", about: "Open the application first" },
	{ title: "Connect a mail server", path: "/settings?tab=mail", scope: "admin:cluster", also: "smtp email" },
	{ title: "Change the logo and color", path: "/settings?tab=branding", scope: "admin:cluster", also: "branding look theme" },
	{ title: "Download a backup", path: "/backups", scope: "admin:backup", also: "make back up" },
	{ title: "Schedule backups", path: "/backups?tab=schedule", scope: "admin:cluster", also: "daily back up" },
	{ title: "Add a node", path: "/cluster", scope: "admin:cluster", also: "join server" },
	{ title: "Erase deleted data", path: "/cluster", scope: "admin:cluster", also: "compact compaction free disk space gdpr", about: "Under “Deleted data”" },
	{ title: "Rotate the signing keys", path: "/keys", scope: "admin:keys", also: "replace rotation jwks" },
	{ title: "Replace all keys", path: "/cluster", scope: "admin:cluster", also: "theft stolen machine disk cluster secret rotate", about: "Under “After a theft”" },
];
