import type { Schemas } from "../api/client";
import { labels } from "../settings/table";
import { exactly } from "../ui/time";
import { refusedSentence } from "./refused";

export type AuditEvent = Schemas["AuditEvent"];

// What somebody did; {} stands for whom or what it is about. Two sentences are for what was given and for what was taken away.
const done: Record<string, string | [given: string, taken: string]> = {
	"access.denied": "was denied {}",
	"access_request.approved": "approved an access request from {}",
	"access_request.created": "asked for access",
	"access_request.declined": "declined an access request from {}",
	"access_request.withdrawn": "withdrew their access request",
	"api_key.created": "created an API key for {}",
	"api_key.resumed": "reactivated a suspended API key that belongs to {}",
	"api_key.revoked": "revoked an API key of {}",
	"api_key.rotated": "rotated an API key of {}",
	"api_key.updated": "changed an imported API key that belongs to {}",
	"audit.dropped": "sent so many refused requests that the log did not record them all",
	"audit.sequence_skipped": "moved the audit log's numbering forward after a restore or recovery, so that no entry number is used twice",
	"audit.trimmed": "removed old entries from the audit log",
	"authority.saved": "saved the cluster's certificate authority",
	"authority.domain_added": "added a domain for applications to the root certificate",
	"app_certificate.issued": "issued a certificate for {}",
	"app_certificate.renewed": "renewed the certificate for {}",
	"app_certificate.retired": "retired the certificate for {}",
	"browser.ended": "signed {} out of a browser",
	"browser.finished": "signed in",
	"browser.proved": "confirmed their identity",
	"browser.started": "signed in",
	"shared_computer.marked": "marked a browser as shared",
	"shared_computer.unmarked": "removed the mark of a shared browser",
	"login.succeeded": "signed in without opening a session, for example over LDAP or RADIUS",
	"client.activity_changed": ["enabled {}", "disabled {}"],
	"client.admit_changed": "changed which groups and roles {} admits",
	"client.allowed_groups_changed": "changed which groups can use {}",
	"client.allowed_roles_changed": "changed which roles can use {}",
	"client.android_apps_changed": "changed which Android apps can use passkeys to sign in to {}",
	"client.apple_apps_changed": "changed which Apple apps can use passkeys to sign in to {}",
	"client.claims_changed": "changed the claims of {}",
	"client.created": "created the client {}",
	"client.deleted": "deleted the client {}",
	"client.first_party_changed": ["made {} a first-party application", "made {} a third-party application"],
	"client.locked_down": "locked down the client {}",
	"client.open_paths_changed": "changed which paths of {} are open without sign-in",
	"client.routes_changed": "changed which scopes the routes of {} require",
	"client.cache_lease_changed": ["allowed {} to cache token introspection results", "stopped allowing {} to cache token introspection results"],
	"client.cache_lease_suspended": "stopped {} from caching token introspection results. The client was repeatedly slow to confirm revocations. The pause lasts one hour",
	"client.keycloak_tokens_changed": "changed whether {} gets tokens in Keycloak's format",
	"client.limit_roles_changed": ["changed the client {}. If its “Roles in tokens” list is empty, its tokens now contain no roles. Before, they contained all roles", "changed the client {}. If its “Roles in tokens” list is empty, its tokens now contain all roles. Before, they contained no roles"],
	"client.token_roles_changed": "changed which of a person's roles appear in the tokens for {}",
	"client.service_roles_changed": "changed the service account roles of the client {}",
	"client.role_names_changed": "changed the names of roles in the tokens of {}",
	"client.wildcard_redirects_changed": "changed whether the redirect URIs of {} may have wildcards",
	"client.keep_sessions_changed": "changed whether the sessions of {} outlive the sign-in at Keystone",
	"client.passwords_changed": "changed which kinds of password {} accepts",
	"client.radius_changed": "changed the RADIUS settings of {}",
	"client.sudo_group_changed": "changed who may use sudo on {}",
	"device_password.created": "created a device password that lets {} sign in to Wi-Fi, a VPN or an LDAP application",
	"device_password.resumed": "reactivated a suspended device password that lets {} sign in to Wi-Fi, a VPN or an LDAP application",
	"device_password.revoked": "revoked a device password that let {} sign in to Wi-Fi, a VPN or an LDAP application",
	"client.workload_changed": "changed which pods or CI jobs can authenticate as the client {}",
	"client.web_origins_changed": "changed the web origins of {}",
	"client.default_scopes_changed": "changed the default scopes of {}",
	"client.passkey_origins_changed": "changed the list of websites that can add passkeys for the client {}",
	"client.insecure_redirects_changed": ["allowed http:// redirect URIs for {}", "stopped allowing http:// redirect URIs for {}"],
	"client.redirect_uris_changed": "changed the redirect URIs of {}",
	"client.refused": "could not authenticate",
	"client.requestable_scopes_changed": "changed which scopes {} can request",
	"client.revoked": "revoked all tokens of the client {}",
	"client.scopes_changed": "changed the scopes of {}",
	"client.second_factor_changed": ["required a second factor for {}", "stopped requiring a second factor for {}"],
	"client.secret_rotated": "replaced the secret of {}",
	"client.trust_changed": ["made {} a trusted client", "removed the “trusted” status of the client {}"],
	"client.values_changed": "changed the rules of {}",
	"client.updated": "changed the client {}",
	"cluster.backup_copied": "copied a backup to another disk",
	"cluster.backup_lost": "found that a period has vanished from the continuous backup",
	"cluster.backup_made": "made an automatic backup",
	"cluster.backup_read": "requested a backup",
	"cluster.compacted": "erased deleted data on the node",
	"cluster.compaction_started": "started a compaction",
	"cluster.date_confirmed": "confirmed the date",
	"cluster.time_set": "moved the clocks by",
	"cluster.key_replacement_started": "started to replace all keys",
	"cluster.key_replacement_canceled": "canceled the replacement of all keys",
	"cluster.keys_replaced": "replaced all keys",
	"cluster.epoch_raised": "revoked all tokens of the cluster",
	"cluster.initialized": "started the cluster",
	"cluster.leadership_transferred": "made the node {} the cluster's leader",
	"cluster.load_test_started": "turned off the rate limits for the load test {}",
	"cluster.log_read": "downloaded the Raft log",
	"cluster.recovery_kit_created": "created a recovery kit",
	"cluster.secret_change_started": "started to replace the cluster secret on the node {}",
	"cluster.secret_change_canceled": "canceled the change of the cluster secret on the node {}",
	"cluster.secret_replaced": "removed the old cluster secret from the node {}",
	"cluster.state_read": "read a temporary copy of all data",
	"cluster.node_demoted": "demoted the node {}",
	"cluster.node_healed": "replaced the damaged data of {}",
	"cluster.node_joined": "added the node {} to the cluster",
	"cluster.node_left": "took the node {} out of the cluster",
	"cluster.node_promoted": "promoted the node {}",
	"cluster.node_removed": "removed the node {}",
	"cluster.version_activated": "activated the features of a new Keystone release",
	"code.replayed": "used an authorization code twice",
	"consent.given": "gave the application {} access to their account",
	"consent.withdrawn": "withdrew their consent for the application {} to access their account",
	"console.opened": "opened the console",
	"device.allowed": "approved the sign-in request of another device, such as a TV or a command-line tool",
	"device.denied": "declined a device's sign-in request",
	"device.forgotten": "stopped allowing a device to skip the second factor",
	"device.remembered": "allowed a device to skip the second factor",
	"email.change_canceled": "canceled the change of their email address",
	"email.change_requested": "asked to change their email address",
	"email.changed": "changed their email address",
	"email.verification_requested": "sent {} a link to confirm their email address",
	"email.verified": "confirmed their email address",
	"factor.added": "added a second factor",
	"factor.code_sent": "was sent a second-factor code",
	"factor.removed": "removed a second factor",
	"factor.renamed": "renamed a second factor",
	"factor.reset": "removed all second factors of {}",
	"factor.secrets_read": "exported the secrets of all authenticator apps",
	"factor.setup_code_created": "created a code that lets {} set up a second factor",
	"factor.setup_code_revoked": "revoked the code that let {} set up a second factor",
	"factor.sync_changed": ["used a passkey that has changed from single-device to synced between devices", "used a passkey that has changed from synced to single-device"],
	"finding.began": "found the problem {}",
	"finding.ended": "no longer finds the problem {}",
	"group.deleted": "deleted the group {}",
	"group.invitation_created": "invited people to {}",
	"group.managers_changed": "changed the managers of {}",
	"group.members_changed": "changed the members of {}",
	"group.parents_changed": "changed the parent groups of {}",
	"group.roles_changed": "changed the roles of the group {}",
	"group.values_changed": "changed the rules of the group {}",
	"group.saved": "saved the group {}",
	"invitation.created": "created an invitation to a group",
	"invitation.revoked": "withdrew an invitation to a group",
	"invitation.used": "used an invitation to a group",
	"identity.excluded": "refused a guest of a Microsoft tenant, and ended the guest's sessions from that provider",
	"identity.linked": "linked an external identity provider's account to a Keystone account",
	"identity.unlinked": "unlinked an external identity provider's account from a Keystone account",
	"import.batch": "imported data from {}",
	"import.forgotten": "deleted the import {}",
	"key.added": "added a signing key",
	"key.replaced": "replaced the signing keys",
	"key.resealed": "re-encrypted the signing keys",
	"key.withdrawn": "withdrew a signing key",
	"limit.exceeded": "sent too many requests",
	"login.failed": "could not sign in",
	"look.changed": "changed the look of the sign-in pages",
	"notice.accepted": "accepted the sign-in notice",
	"organization.admins_changed": "changed the administrators of the organization {}",
	"organization.created": "created the organization {}",
	"organization.deleted": "deleted the organization {}",
	"organization.disabled": "disabled the organization {}",
	"organization.enabled": "enabled the organization {}",
	"organization.provider_changed": "changed the identity provider of the organization {}",
	"organization.updated": "changed the organization {}",
	"password.changed": "changed their password",
	"password.removed": "removed the password of {}",
	"password.reported_lost": "reported the password of {} as lost",
	"password.reset": "chose a new password",
	"password.reset_requested": "asked for a link to choose a new password",
	"password.set": "set a new password for {}",
	"provider.deleted": "deleted the identity provider {}",
	"provider.leavers_confirmed": "confirmed that many people have left the LDAP directory {}",
	"provider.leavers_held": "found that unusually many people are missing from the LDAP directory {}",
	"provider.leavers_settled": "found that the LDAP directory {} no longer needs a decision about missing people",
	"provider.saved": "saved the identity provider {}",
	"request.refused": "sent a request that was refused",
	"role.deleted": "deleted the role {}",
	"role.values_changed": "changed the rules of the role {}",
	"role.saved": "saved the role {}",
	"restore.change_confirmed": "confirmed a change of {} that a restore had undone",
	"restore.change_listed": "restored the cluster to a time before a change of {} that took access away",
	"restore.change_resumed": "gave back the access that a change of {} had taken away before a restore",
	"role.scopes_changed": "changed the scopes of the role {}",
	"saml_key.saved": "saved a SAML certificate",
	"scope.deleted": "deleted the scope {}",
	"scope.saved": "saved the scope {}",
	"session.ended": "signed {} out",
	"session.limit_reached": "signed {} in. This exceeded the session limit, so Keystone automatically ended that person's oldest session",
	"session.redeemed": "stayed signed in after the migration to Keystone, by using a refresh token from the previous system",
	"session.refreshed": "renewed a session",
	"session.replayed": "used a refresh token that had already been replaced",
	"session.revoked": "made a change that signed {} out",
	"session.started": "signed in",
	"settings.values_changed": "changed the values of settings",
	"settings.changed": "changed settings",
	"mail.delayed": "could not send an email to {} yet",
	"mail.failed": "stopped trying to send an email to {}",
	"logout.unconfirmed": "could not be told to sign out {}",
	"logout.undelivered": "never received the logout of {}",
	"mail.sent_late": "sent an email to {} after an earlier attempt had failed",
	"one_time_code.created": "created a one-time code for {}",
	"one_time_code.revoked": "revoked the one-time code of {}",
	"one_time_code.used": "signed in with a one-time code",
	"group.posix_changed": "changed the POSIX name or GID of the group {}",
	"group.protection_changed": ["protected the group {}, so that the help desk can't change its members' accounts", "stopped protecting the members of the group {} from changes by the help desk"],
	"role.protection_changed": ["protected the role {}, so that the help desk can't change the accounts that have it", "stopped protecting the accounts with the role {} from changes by the help desk"],
	"user.locked_by_administrator": "locked {}",
	"user.offboarded": "off-boarded {}",
	"setup_link.created": "created an invitation or reset link for {}",
	"setup_link.revoked": "withdrew the invitation or password reset link of {}",
	"setup_link.used": "used their invitation or reset link",
	"site.account_disabled": "disabled a local account at the site {}",
	"site.account_released": "allowed the remote site {} to enable a disabled local account again",
	"client.keys_sent_to_site": "shared the client {} with a remote site. In case the client's signing keys or certificates are stolen there, this cluster no longer accepts them",
	"password.cache_dropped": "deleted the cached LDAP password of {}",
	"password.cached_for_sites": "cached the LDAP password of {}, so that this person can sign in at remote sites",
	"password.chosen_for_sites": "chose a separate password for signing in at remote sites",
	"password.changed_in_directory": "signed {} out, because their password was changed in the directory",
	"password.ended_at_sites": "revoked the passwords that {} had at remote sites",
	"site.review_ended": "unblocked people at remote sites. They had been blocked because a restore from a backup may have brought back revoked access",
	"user.left_directory": "found that {} is no longer in the LDAP directory",
	"user.suspended": "suspended {}, whose entry in another system is missing or unreadable, or whose loss of access a restore has undone",
	"user.suspension_ended": "ended the suspension of {}",
	"user.access_ended": "made a change that took all access from {}",
	"user.access_restored": "made a change that gave {} access again",
	"user.returned_to_directory": "found that {} is in the LDAP directory again",
	"user.site_credentials_ended": "revoked the credentials that {} had at remote sites",
	"user.site_credentials_returned": "added {} to this remote site again. Keystone restored the account's earlier state at this site, such as its password, its second factors and whether it was locked",
	"site.added": "added the site {}",
	"site.emergency_extended": "approved an emergency request to let this remote site work offline for longer",
	"site.emergency_requested": "made an emergency request to let this remote site work offline for longer. A second administrator must approve it",
	"site.extension_code_created": "created a code that lets the remote site {} work offline for longer",
	"site.feed_extended": "entered a code that lets this remote site work offline for longer",
	"site.feed_applied": "applied a data update (feed) from the main cluster",
	"site.keys_suspended": "suspended API keys and device passwords after a restore of the main cluster",
	"site.feed_created": "downloaded a data update (feed) for the remote site {}",
	"site.feed_imported": "imported a data update (feed) from the main cluster",
	"site.feed_key_added": "created a new key for signing the data updates (feeds) that are sent to remote sites",
	"site.joined": "connected this cluster to a main cluster, from which it now gets people as the remote site {}",
	"site.link_changed": "changed this remote site's connection to the main cluster",
	"site.local_name_changed": "renamed this site's own account, group, role or client “{}”, because the main cluster sent one with the same name",
	"site.report_imported": "imported a status report from the remote site {}",
	"site.requested": "created a request to enroll this cluster as a remote site, which gets its people from a main cluster",
	"site.resumed": "resumed sending updates to the remote site {}",
	"site.retired": "retired the site {}",
	"site.selection_changed": "changed which people or applications are available at the remote site {}",
	"site.updated": "changed the site {}",
	"site_profile.created": "created the profile “{}”, a shared configuration for remote sites",
	"site_profile.definition_changed": "changed the selection of people or applications in “{}”, a shared configuration for remote sites",
	"site_profile.deleted": "deleted the profile “{}”, a shared configuration for remote sites",
	"site_profile.updated": "changed the profile “{}”, a shared configuration for remote sites",
	"ssh_authority.created": "created the SSH certificate authority",
	"ssh_authority.replaced": "replaced the SSH certificate authority",
	"ssh_certificate.issued": "got an SSH certificate",
	"ssh_certificate.revoked": "revoked an SSH certificate of {}",
	"ssh_key.added": "added an SSH key for {}",
	"ssh_key.removed": "removed an SSH key of {}",
	"stream.deleted": "deleted the webhook or event stream {}",
	"stream.replayed": "asked Keystone to resend past audit events to the webhook {}",
	"stream.saved": "saved {}",
	"token.revoked": "revoked a token",
	"user.activity_changed": ["enabled {}", "disabled {}"],
	"user.attributes_changed": "changed the attributes of {}",
	"user.blocked": "blocked {}",
	"user.created": "created the account {}",
	"user.deleted": "deleted the account {}",
	"user.disabled": "disabled {}",
	"user.email_changed": "changed the email address of {}",
	"user.enabled": "enabled {}",
	"user.expired": "signed {} out, because the account has expired",
	"user.expiry_changed": "changed the account expiry date for {}",
	"user.groups_changed": "changed the groups of {}",
	"user.locked": "was locked after too many wrong passwords",
	"user.locked_down": "locked down {}",
	"user.change_explained": "gave a reason for a change of {}",
	"user.membership_end_changed": "changed the end date of a group membership or role of {}",
	"user.membership_expired": "removed an expired group membership or role from {}",
	"user.owner_changed": "changed which system owns the account of {}",
	"user.link_renewed": "let an identity provider link the account of {} once more",
	"user.confirmed": "confirmed {} in place of their identity provider",
	"user.revoked": "revoked all tokens of {}",
	"user.robot_created": "created the robot {}",
	"user.roles_changed": "changed the roles of {}",
	"user.organization_changed": "changed the organization of {}",
	"user.outsider_changed": ["marked {} as an outsider", "lifted the outsider mark of {}"],
	"user.superuser_changed": ["made {} a superuser", "made {} an ordinary user"],
	"user.unblocked": "unblocked {}",
	"user.unlocked": "unlocked {}",
	"user.updated": "changed the account {}",
};

export const types = Object.keys(done).toSorted();

// What people did to themselves, or what has no other actor.
const own: Record<string, string> = {
	"browser.ended": "signed out of a browser",
	"email.verification_requested": "asked for a link to confirm their email address",
	"factor.reset": "removed all their second factors",
	"session.ended": "signed out",
	"session.limit_reached": "reached the session limit, so their oldest session ended",
	"user.created": "registered",
	"user.email_changed": "changed their email address",
	"user.posix_changed": "changed the POSIX name, UID or GID of {}",
	"user.revoked": "revoked all their tokens",
	"user.updated": "changed their profile",
};

const factors: Record<string, string> = { totp: "an authenticator app", passkey: "a passkey", email: "the second factor “Codes by email”", sms: "the second factor “Codes by SMS”", recovery_codes: "recovery codes" };

const signIns = ["login.failed", "login.succeeded", "browser.started", "browser.proved", "browser.finished", "session.started"];

// isSignIn tells whether an event is an attempt to sign in, however it ended.
export const isSignIn = ({ type }: AuditEvent) => signIns.includes(type);

// awaitsSecondFactor tells whether a sign-in went on to the page for the second factor. A program has no such page, so its sign-in is refused.
export const awaitsSecondFactor = ({ type, reason }: AuditEvent) => type.startsWith("browser.") && ["second_factor_required", "second_factor_unset"].includes(reason);

// givenAndTaken reads a reason such as "+Sales Team -Finance". Names of groups can contain spaces.
function givenAndTaken(reason: string): [given: string, taken: string] {
	const parts = reason.split(/ (?=[+-]\S)/);
	const signed = (sign: string) => parts.flatMap((part) => (part.startsWith(sign) ? [part.slice(1)] : [])).join(", ");
	return [signed("+"), signed("-")];
}

// membershipSentence names the groups, roles or organization that somebody got or lost. It is empty for all other events.
function membershipSentence({ type, reason, result }: AuditEvent): string {
	const [given, taken] = result === "success" ? givenAndTaken(reason) : [];
	if (type === "user.groups_changed") {
		return given ? `added {} to ${given}${taken && ` and removed them from ${taken}`}` : taken ? `removed {} from ${taken}` : "";
	}
	if (type === "user.organization_changed") {
		return given ? `moved {} ${taken && `from ${taken} `}to the organization ${given}` : taken ? `took {} out of the organization ${taken}` : "";
	}
	if (type === "user.roles_changed") {
		return given ? `gave {} the role ${given}${taken && ` and removed the role ${taken}`}` : taken ? `removed the role ${taken} from {}` : "";
	}
	return "";
}

// Fields whose name would read as a statement, such as "is active" for somebody who was just disabled.
const fieldNames: Record<string, string> = {
	is_active: "enabled or disabled",
	is_verified: "email confirmation",
	is_superuser: "superuser status",
	is_outsider: "outsider mark",
	is_trusted: "trust",
	must_change_password: "required password change",
	expires_at: "expiry",
	password_expires_at: "password expiry",
	disabled_until: "end of the disabling",
	disabled: "enabled or disabled",
	admins: "administrators",
};

// membershipName spells out "group/Sales" and "support", as reasons name groups and roles.
const membershipName = (name: string) => (name.startsWith("group/") ? `group ${name.slice("group/".length)}` : `role ${name}`);

const until = (end: string) => (Number.isNaN(Date.parse(end)) ? "with no end date" : `until ${exactly(end)}`);

const quotedReason = (escaped: string) => `“${escaped.replaceAll(/\\(.)/g, "$1")}”`;

// termsOf reads the reasons of the events about temporary access. It is undefined for all other events.
function termsOf({ type, reason }: AuditEvent): string | undefined {
	if (type === "user.membership_end_changed") {
		return [...reason.matchAll(/(\S.*?)=(never|\d{4}-\S+Z)(?: |$)/g)].map(([, name = "", end = ""]) => `${membershipName(name)} ${until(end)}`).join(", ") || reason;
	}
	if (type === "user.membership_expired") {
		return reason.split(/ (?=-\S)/).map((lost) => membershipName(lost.slice(1))).join(", ");
	}
	if (type === "user.expiry_changed") {
		return Number.isNaN(Date.parse(reason)) ? reason : exactly(reason);
	}
	if (type.startsWith("access_request.")) {
		const [, group, application, end, why] = /^(group\/.*?)(?: application=(\S+))?(?: until=(\S+))?(?: reason="(.*)")?$/.exec(reason) ?? [];
		return [group && membershipName(group), application && `for ${application}`, end && until(end), why && quotedReason(why)].filter(Boolean).join(" ");
	}
	if (type === "user.change_explained") {
		return reason.replace(/^reason="((?:[^"\\]|\\.)*)"/, (_, why: string) => quotedReason(why));
	}
	return undefined;
}

// changesOf says which fields an event has changed, or what it has added and removed, unless its sentence does.
export function changesOf(event: AuditEvent): string {
	const { type, reason, target } = event;
	if (event.result !== "success" || membershipSentence(event) || Array.isArray(done[type])) {
		return "";
	}
	const terms = termsOf(event);
	if (terms !== undefined) {
		return terms;
	}
	if (type.endsWith(".values_changed") || type === "user.attributes_changed") {
		return reason;
	}
	if (type === "settings.changed") {
		return target.split(",").map((name) => labels[name] ?? name).join(", ");
	}
	if (/\.(updated|saved)$/.test(type)) {
		return reason.split(" ").map((field) => fieldNames[field] ?? field.replaceAll("_", " ")).join(", ");
	}
	if (!type.endsWith("_changed")) {
		return "";
	}
	const [given, taken] = givenAndTaken(reason);
	return [given && `added ${given}`, taken && `removed ${taken}`].filter(Boolean).join("; ") || reason;
}

// sentence says what somebody did, with {} for the target's name. Types that it does not know are spelled out.
export function sentence(event: AuditEvent): string {
	const { type, actor, target, reason } = event;
	if (awaitsSecondFactor(event)) {
		return reason === "second_factor_unset" ? "was asked to set up a second factor to finish signing in" : "was asked for a second factor to finish signing in";
	}
	if (isSignIn(event) && event.result === "refused") {
		return "could not sign in";
	}
	if (isSignIn(event) && event.cause === "sign_in_unfinished") {
		return "completed only the first step of signing in";
	}
	if (type === "session.refreshed" && event.result === "refused") {
		return "could not renew a session";
	}
	const factor = type.startsWith("factor.") && factors[reason?.slice(1) ?? ""];
	if (factor && event.result === "success") {
		return `${type === "factor.added" ? "added" : "removed"} ${factor}${actor && actor !== target ? " of {}" : ""}`;
	}
	const known = membershipSentence(event) || ((!actor || actor === target) && own[type]) || done[type] || `${type.replace(".", ": ").replaceAll("_", " ")} {}`;
	const deed = typeof known === "string" ? known : known[reason?.startsWith("-") ? 1 : 0];
	return event.result === "refused" ? refusedSentence(type, deed) : deed;
}

// told is what a list says of some events, the newest first. Refusals are recorded some seconds after other events, and one request may
// leave several entries: beside the one for a new client, another for each right that it got.
export function told(events: AuditEvent[]): AuditEvent[] {
	const madeBy = (event: AuditEvent) => `${event.request_id} ${event.target}`;
	const made = new Set(events.filter(({ type }) => type.endsWith(".created")).map(madeBy));
	// The entries of the members say who was added or removed, which the entry of the group does not.
	const regrouped = new Set(events.filter(({ type }) => type === "user.groups_changed").map((event) => event.request_id));
	// These entries say less than another entry of the same request.
	const switched = new Set(events.filter(({ type }) => ["user.enabled", "user.disabled", "client.activity_changed"].includes(type)).map(madeBy));
	const invited = new Set(events.filter(({ type }) => type === "group.invitation_created").map((event) => event.request_id));
	const isToldApart = ({ type, reason }: AuditEvent) => type === "organization.updated" && ["disabled", "admins", "provider"].includes(reason);
	const detailed = new Set(events.filter(({ type }) => type.startsWith("organization.") && type !== "organization.updated").map(madeBy));
	const repeats = (event: AuditEvent) => (event.reason === "is_active" && switched.has(madeBy(event))) || (isToldApart(event) && detailed.has(madeBy(event))) || (event.type === "invitation.created" && invited.has(event.request_id));
	return events
		.filter((event) => !(event.result === "success" && event.request_id && repeats(event)))
		.filter((event) => !(event.type.endsWith("_changed") && event.request_id && made.has(madeBy(event))))
		.filter((event) => !(event.type === "group.members_changed" && event.result === "success" && event.request_id && regrouped.has(event.request_id)))
		.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time));
}
