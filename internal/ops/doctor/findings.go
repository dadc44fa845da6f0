package doctor

import (
	"regexp"
	"slices"
)

// code names a finding. It is part of the API.
type code string

const (
	noLeader            code = "no_leader"
	readOnly            code = "read_only"
	stateDiffers        code = "state_differs"
	nodeDown            code = "node_down"
	nodeTrouble         code = "node_trouble"
	certificateExpired  code = "certificate_expired"
	certificateMissing  code = "certificate_missing"
	registrationIsAdmin code = "registration_grants_admin"
	applyFailed         code = "apply_failed"
	mailToLog           code = "mail_to_log"
	verificationNoMail  code = "verification_without_mail"

	backupMissing          code = "backup_missing"
	backupOld              code = "backup_old"
	registrationOpen       code = "registration_open"
	clientRegistrationOpen code = "client_registration_open"
	adminWithoutFactor     code = "admin_without_second_factor"
	certificateExpiring    code = "certificate_expiring"
	samlCertificateEnding  code = "saml_certificate_expiring"
	peerCertificateEnding  code = "saml_peer_certificate_expiring"
	authorityEnding        code = "authority_expiring"
	issuerNoURL            code = "issuer_not_url"
	noTLS                  code = "no_tls"
	noRedundancy           code = "no_redundancy"
	diskLow                code = "disk_low"
	damagedCopies          code = "damaged_data"
	mixedVersions          code = "mixed_versions"
	upgradeHeld            code = "upgrade_held"
	settingsIgnored        code = "settings_ignored"
	emailsUnsent           code = "emails_unsent"
	webhookFailing         code = "webhook_failing"
	rateLimitsOff          code = "rate_limits_off"
	lockoutOff             code = "lockout_off"

	noAdmin           code = "no_admin"
	noPublicURL       code = "no_public_url"
	noApplication     code = "no_application"
	noPeople          code = "no_people"
	backupUnscheduled code = "backup_not_scheduled"
)

// text is what people read about a finding. The summary is a format. If it has a count, it gives words in both forms, as {node|nodes}.
type text struct {
	code                             code
	urgency                          urgency
	summary, remedy, command, manual string
}

var singularOrPlural = regexp.MustCompile(`\{([^{|}]*)\|([^{|}]*)\}`)

// forCount replaces each {singular|plural} in a summary with the form that fits the count.
func forCount(summary string, count int) string {
	if count == 1 {
		return singularOrPlural.ReplaceAllString(summary, "$1")
	}
	return singularOrPlural.ReplaceAllString(summary, "$2")
}

const (
	showStatus      = "keystone cluster status"
	closeSignUp     = "keystone settings set KEYSTONE_REGISTRATION=off"
	pageTrouble     = "run/troubleshoot.html"
	pageTLS         = "run/certificates.html"
	pageHardening   = "run/checklist.html"
	pageBackups     = "reference/backups.html#schedule-backups"
	pageFirstHour   = "start/first-application.html"
	pageApplication = "connect/web-and-mobile.html"
	pageSettings    = "configuration.html"
)

// texts are in the order in which findings are shown.
var texts = slices.Concat(criticalTexts, criticalOnMachines, criticalAtSite, criticalAtCenter, warningsAtSite, warningsAtCenter, warningsOfRepairs, warningsOnMachines, warningTexts, trafficTexts, continuousTexts, kitTexts, addressTexts, nextTexts, nextAtCenter, diskTexts)

var criticalTexts = []text{
	clockWrongText, replacementUnfinishedText, stolenSecretAcceptedText,
	{
		noLeader, critical, "This node cannot reach a leader, so nobody can sign in here and nothing can be changed.",
		"Start the nodes that are down, and check that they reach each other on the cluster port.", showStatus, pageTrouble,
	},
	{readOnly, critical, "The disks are full, so Keystone can't save changes.", "Free up disk space. The nodes then resume automatically.", showStatus, pageTrouble},
	{stateDiffers, critical, "Nodes whose data differs from this node's: %d.", "Make a backup, then replace the node that differs from the others.", showStatus, pageTrouble},
	{nodeDown, critical, "Nodes that do not answer: %d.", "Start each node that is down, or remove it from the cluster.", showStatus, "run/recover.html"},
	{nodeTrouble, critical, "Nodes that cannot work normally: %d.", "Check the disks, clocks and firewalls of these nodes. The cluster status shows the cause.", showStatus, pageTrouble},
	{certificateExpired, critical, "The TLS certificate expired on %s.", "Replace the certificate files, or check the log to see why the renewal fails.", "", pageTLS},
	httpsNameMissingText, appNamesContestedText, appCertificatesSuspectText,
	hashingFailsText,
	importAtBrakeText, syncDiedText, syncWithholdsText, syncTableEmptyText,
	{certificateMissing, critical, "The certificate authority has not issued a TLS certificate yet.", "Check the log to see why the certificate request fails.", "", pageTLS},
	{
		registrationIsAdmin, critical, "Anybody can create an account, and every new account gets administrative rights.",
		"Close registration, or remove the administrative scopes from the role in DEFAULT_USER_ROLE.", closeSignUp, pageHardening,
	},
	{
		applyFailed, critical, "This node could not apply the file in KEYSTONE_APPLY.", "The node's log lists the errors with their line numbers. After you correct them, the node applies the file automatically.",
		"keystone apply -f FILE --dry-run", "run/configuration-files.html",
	},
	{mailToLog, urgentAdvice, "Emails are written to the log, so anybody who reads the log can reset passwords.", "Unset KEYSTONE_MAIL_TO_LOG and restart the node.", "", "run/mail.html"},
	{
		verificationNoMail, critical, "People who register must confirm their address, but there is no mail server.",
		"Connect a mail server, or close registration.", closeSignUp, "run/mail.html",
	},
}

var warningTexts = []text{
	headerTruncatedText,
	sharedKeyPublishedText,
	claimValueUnreadableText,
	stolenInUseText, secretChangeUnfinishedText, clocksDriftText,
	serviceKeysEndingText, robotKeysEndingText,
	clientCertificatesEndingText, appCertificatesEndingText, appCertificatesOrphanedText, workloadTrustEndingText, lastAdminEndingText,
	{backupMissing, warning, "No backup is on record%s.", "Create a backup, and keep it on another machine.", "keystone backup create FILE", "run/backup.html"},
	{backupOld, warning, "The last backup is from %s.", "Create a backup now. If backups are scheduled, the leader's log says why they fail.", "keystone backup create FILE", pageBackups},
	{registrationOpen, advice, "Anybody who reaches Keystone can create an account.", "Close registration, unless you want the public to create accounts.", closeSignUp, pageHardening},
	{
		clientRegistrationOpen, advice, "Anybody who reaches Keystone can register an application.", "Require a token for registering an application, unless you want registration to be open to all applications.",
		"keystone settings set KEYSTONE_CLIENT_REGISTRATION=token", pageSettings,
	},
	{
		adminWithoutFactor, advice, "Administrators without a second factor: %d.", "Ask them to add a passkey or an authenticator app to their account, and require a second factor for their role.",
		"keystone role update admin --second-factor", "people/factors.html",
	},
	openedByHelpDeskText,
	lastAdminLeftText,
	membershipsOutlastLimitText,
	protectedStayLocalText, lapsingAtSitesText, keysLapsingText, allAdminsOwnedText,
	revivedSecretText,
	{certificateExpiring, warning, "The TLS certificate expires on %s.", "Replace the certificate files, or check the log to see why the renewal fails.", "", pageTLS},
	{
		samlCertificateEnding, warning, "Keystone's SAML certificate is valid only until %s.", "Create and publish a new certificate, and give it to every SAML application.",
		"keystone saml rotate", "connect/saml.html",
	},
	{
		peerCertificateEnding, warning, "%d SAML {application or provider has|applications or providers have} no certificate that will still be valid in 30 days.",
		"Get new metadata from these applications or providers. Enter the metadata in Keystone before the new certificates come into use.", "", "connect/saml.html",
	},
	{
		authorityEnding, warning, "%d trusted certificate {authority has|authorities have} expired or will expire within 30 days.",
		"Add the new certificates of these authorities. Otherwise, connections to directories, providers and webhooks will fail. Remove authorities that you no longer need.",
		"keystone settings authorities --file FILE", pageTLS,
	},
	{
		issuerNoURL, advice, "JWT_ISSUER is not a URL. Some tokens, such as those from /api/v1/auth, have this value as their issuer. Services that expect Keystone's public URL as the issuer will refuse these tokens.",
		"If your services expect the current value, ignore this warning. Otherwise, unset JWT_ISSUER. The issuer then defaults to the public URL, and all existing access tokens stop working.",
		"keystone settings unset JWT_ISSUER", "examples/check-tokens-offline.html",
	},
	{
		noTLS, advice, "Other machines reach this node without TLS, so passwords and tokens can be intercepted.",
		"Set KEYSTONE_TLS=auto, or give the node a certificate. If a proxy terminates TLS, add that proxy to KEYSTONE_TRUSTED_PROXIES instead.", "", pageTLS,
	},
	{noRedundancy, warning, "The cluster has too few voting nodes (%d), so it stops if one node fails.", "Run three nodes. If you want fewer, add no_redundancy to KEYSTONE_IGNORE_FINDINGS.", "keystone cluster join-command", "run/nodes.html"},
	{diskLow, warning, "Nodes with less than 1 GB of free disk space: %d.", "Free up disk space, or keep fewer audit log entries.", showStatus, "run/size.html"},
	{
		damagedCopies, warning, "Nodes that found damaged data and set it aside: %d.", "Check the disks of these nodes. When all nodes are ready, delete the damaged copies that the command below lists.",
		showStatus, "run/recover.html",
	},
	{mixedVersions, warning, "The nodes run different versions.", "Finish the upgrade. New features work only after all nodes run the new version.", showStatus, "run/upgrade.html"},
	{
		upgradeHeld, advice, "The upgrade is waiting for you to finish it, because it is held on %d {node|nodes}.",
		"To activate the new release's features, run keystone upgrade finish. After that, you can't go back to the previous release. " +
			"Your next upgrade will wait too, as long as KEYSTONE_HOLD_UPGRADES or KEYSTONE_HOLD_COMMAND_VERSION is set.",
		"keystone upgrade finish", "run/upgrade.html",
	},
	{
		settingsIgnored, advice, "Nodes configured with settings that differ from the cluster's: %d.",
		"These nodes use the cluster's settings and ignore their own. Change the cluster's settings, or correct each node's configuration and restart the node.", "keystone settings show", pageSettings,
	},
	{
		emailsUnsent, advice, "Keystone could not send an invitation or other email to %d {user|users}.", "Check the mail server, then send new links to the users whose email has failed.",
		"keystone user unsent-emails", "run/mail.html",
	},
	{
		webhookFailing, warning, "Keystone can't deliver events to %d {webhook|webhooks}.",
		"The list of webhooks shows each cause. Fix the receiving servers, and resume or delete the webhooks that have stopped. Keystone keeps undelivered events for a week.",
		"keystone webhook list", "commands.html",
	},
	appsDriftText,
	keysSuspendedText,
	devicePasswordsSuspendedText,
	changesUndoneText,
	passwordAloneText,
	reservedNameText, logoutFailingText, logoutMissedText,
	hashingSlowText, hashingOverloadedText,
	defaultAccountText,
	metricsPublicText, tracesNotExportedText,
	storedWorkloadKeysText,
	directoryUnreachableText,
	directoryPeopleMissingText,
	directoryHidesDisabledText,
	providerSecretRefusedText,
	mailServerFailingText,
	outsideOrganizationText,
	providerUnavailableText,
	providerRefusesMostText,
	syncDeletionsWaitText,
	posixRangeFullText,
	radiusUnknownDeviceText, radiusWrongSecretText, radiusNoAuthenticatorText, radiusCertificateText, radiusAmbiguousText, radiusClientUnusableText,
	radiusExceptionText, listenerFailedText,
	radiusAdminsUnprotectedText,
	radiusUnconfirmedText,
	previousSecretInUseText, ldapWrongSecretText, sharedKeyUnusedText, sharedKeyMissingText,
	{
		rateLimitsOff, advice, "This node does not limit failed sign-ins, so passwords can be guessed quickly.",
		"Remove KEYSTONE_NO_RATE_LIMIT and --no-rate-limit from this node's settings. If RATE_LIMIT_LOGIN is off, set it to a rate such as 5/minute.", "", pageSettings,
	},
	{
		lockoutOff, advice, "Wrong passwords never lock an account.", "MAX_LOGIN_ATTEMPTS is 0. Unset it to go back to the default, which locks an account after 5 wrong passwords in a row.",
		"keystone settings unset MAX_LOGIN_ATTEMPTS", pageSettings,
	},
}

var nextTexts = []text{
	{noAdmin, next, "There is no administrator yet.", "Create an administrator, and sign in to the console.", "keystone admin create --username NAME --email ADDRESS", pageFirstHour},
	{
		noPublicURL, next, "Keystone does not know its own address. Applications and passkeys need that address.", "Set the address at which browsers reach the cluster.",
		"", pageFirstHour,
	},
	{noApplication, next, "No application uses Keystone yet.", "Register your first application.", "keystone client create ID --kind web --name NAME --redirect-uri URL", pageApplication},
	{noPeople, next, "Only administrators have accounts.", "Add people, import them, or connect a directory.", "keystone user create --username NAME --email ADDRESS", "people/add.html"},
	addressesUnverifiedText,
	publicURLOnOneText,
	httpsRootChangedText, personalKeysEndingText, devicePasswordsEndingText,
	{
		backupUnscheduled, next, "This node makes no scheduled backups.",
		"Turn daily backups on.", "keystone settings set KEYSTONE_DAILY_BACKUPS=true", pageBackups,
	},
}
