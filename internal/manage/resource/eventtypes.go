package resource

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
)

// checkNewEventFilters refuses a filter that no event can match, because its webhook would wait in silence. Filters
// that the webhook already has are not checked, so that it can still be changed.
func checkNewEventFilters(stored, filters []string) error {
	for i, filter := range filters {
		if !slices.Contains(stored, filter) && !matchesAnEventType(filter) {
			return iam.Invalid("events", "has an entry that matches no event type (number %d in the list). "+
				"Check its spelling, as in user.created or user.*", i+1)
		}
	}
	return nil
}

func matchesAnEventType(filter string) bool {
	return slices.ContainsFunc(allEventTypes, func(name string) bool {
		return audit.IsOfType(iam.AuditEntry{Type: name}, []string{filter})
	})
}

var allEventTypes = slices.Concat(strings.Fields(eventTypes), auditsOf(iam.UserFields), auditsOf(iam.ClientFields))

func auditsOf[R any](fields iam.Fields[R]) (types []string) {
	for _, f := range fields {
		if f.Audit != "" {
			types = append(types, f.Audit)
		}
	}
	return types
}

// eventTypes are the types of the audit events that no table of fields names. TestEventTypesAreListed
// compares them with the code.
const eventTypes = `
	access.denied
	access_request.approved access_request.created access_request.declined access_request.withdrawn
	api_key.created api_key.resumed api_key.revoked api_key.rotated api_key.updated
	app_certificate.issued app_certificate.renewed app_certificate.retired
	audit.dropped audit.sequence_skipped audit.trimmed
	authority.domain_added authority.saved
	browser.ended browser.finished browser.proved browser.started
	client.cache_lease_suspended client.created client.deleted client.keys_sent_to_site client.locked_down
	client.refused client.revoked client.secret_rotated client.updated client.values_changed
	cluster.backup_copied cluster.backup_lost cluster.backup_made cluster.backup_read cluster.compacted
	cluster.compaction_started cluster.date_confirmed cluster.epoch_raised cluster.initialized
	cluster.key_replacement_canceled cluster.key_replacement_started cluster.keys_replaced
	cluster.leadership_transferred cluster.load_test_started cluster.log_read cluster.node_demoted
	cluster.node_healed cluster.node_joined cluster.node_left cluster.node_promoted cluster.node_removed
	cluster.recovery_kit_created cluster.secret_change_canceled cluster.secret_change_started
	cluster.secret_replaced cluster.state_read cluster.time_set cluster.version_activated
	code.replayed
	consent.given consent.withdrawn
	console.opened
	device.allowed device.denied device.forgotten device.remembered
	device_password.created device_password.resumed device_password.revoked
	email.change_canceled email.change_requested email.changed email.verification_requested email.verified
	factor.added factor.code_sent factor.removed factor.renamed factor.reset factor.secrets_read
	factor.setup_code_created factor.setup_code_revoked factor.sync_changed
	finding.began finding.ended
	group.deleted group.invitation_created group.managers_changed group.members_changed group.parents_changed
	group.posix_changed group.protection_changed group.roles_changed group.saved group.values_changed
	identity.excluded identity.linked identity.unlinked
	import.batch import.forgotten
	invitation.created invitation.revoked invitation.used
	key.added key.replaced key.resealed key.withdrawn
	limit.exceeded
	login.failed login.succeeded
	logout.unconfirmed logout.undelivered
	look.changed
	mail.delayed mail.failed mail.sent_late
	notice.accepted
	one_time_code.created one_time_code.revoked one_time_code.used
	organization.admins_changed organization.created organization.deleted organization.disabled
	organization.enabled organization.provider_changed organization.updated
	password.cache_dropped password.cached_for_sites password.changed password.changed_in_directory
	password.chosen_for_sites password.ended_at_sites password.removed password.reported_lost password.reset
	password.reset_requested password.set
	provider.deleted provider.leavers_confirmed provider.leavers_held provider.leavers_settled provider.saved
	request.refused
	restore.change_confirmed restore.change_listed restore.change_resumed
	role.deleted role.protection_changed role.saved role.scopes_changed role.values_changed
	saml_key.saved
	scope.deleted scope.saved
	session.ended session.limit_reached session.redeemed session.refreshed session.replayed session.revoked
	session.started
	settings.changed settings.values_changed
	setup_link.created setup_link.revoked setup_link.used
	shared_computer.marked shared_computer.unmarked
	site.account_disabled site.account_released site.added site.emergency_extended site.emergency_requested
	site.extension_code_created site.feed_applied site.feed_created site.feed_extended site.feed_imported
	site.feed_key_added site.joined site.keys_suspended site.link_changed site.local_name_changed
	site.report_imported site.requested site.resumed site.retired site.review_ended site.selection_changed
	site.updated
	site_profile.created site_profile.definition_changed site_profile.deleted site_profile.updated
	ssh_authority.created ssh_authority.replaced
	ssh_certificate.issued ssh_certificate.revoked
	ssh_key.added ssh_key.removed
	stream.deleted stream.replayed stream.saved
	token.revoked
	user.access_ended user.access_restored user.activity_changed user.attributes_changed user.blocked user.change_explained user.confirmed user.created
	user.deleted user.disabled user.email_changed user.enabled user.expired user.expiry_changed user.groups_changed
	user.left_directory user.link_renewed user.locked user.locked_by_administrator user.locked_down
	user.membership_end_changed user.membership_expired user.offboarded user.organization_changed user.owner_changed
	user.posix_changed user.returned_to_directory user.revoked user.roles_changed user.site_credentials_ended
	user.site_credentials_returned user.suspended user.suspension_ended user.unblocked user.unlocked user.updated
	webhook.test
`
