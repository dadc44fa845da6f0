package iam

// This file lists everything in which command version 12 differs from version 11. The next release deletes the list,
// and keeps only the new side of each test. fsm/README.md says how to add a difference.

// CommandVersion is the version of the rules that a cluster has activated. It rises when all nodes know the new rules.
type CommandVersion uint64

// VersionRule is a difference from the previous command version. Its value is the version that introduces it.
type VersionRule uint64

// PreviousRelease is the only release to which a cluster can go back.
const PreviousRelease = "0.12.0"

// Has reports whether a rule is in force. Until then, nodes of the previous release must get the same outcomes.
func (v CommandVersion) Has(rule VersionRule) bool { return uint64(v) >= uint64(rule) }

// Identity providers

// RefreshesShowGroups means that a provider remembers whether it has listed groups in a refresh.
const RefreshesShowGroups VersionRule = 12

// LapsingKeysAreAnnounced means that an account remembers when its holder was told that their keys will stop.
const LapsingKeysAreAnnounced VersionRule = 12

// Memberships and clients

// MembershipsNeedRules means that a provider's roles and groups go with the rule that gave them, and that an outdated
// answer of a provider gives none.
const MembershipsNeedRules VersionRule = 12

// KeysOutlastSignInChanges means that removing a client's redirect URI or grant type ends none of people's keys for it.
const KeysOutlastSignInChanges VersionRule = 12

// GrantsAreAccountable means that a group can require a second person and limit the length of memberships, and that the
// audit log has the reason of a request or a grant.
const GrantsAreAccountable VersionRule = 12

// MembersAskForRenewal means that a member whose membership has an end can request the group.
const MembersAskForRenewal VersionRule = 12

// Outsiders

// OutsidersHaveOwnAudience means that every node understands the audiences of ToOutsiderAudiences.
const OutsidersHaveOwnAudience VersionRule = 12

// AccountsFollowMemberships means that extending a visitor's membership extends the account that ends with it.
const AccountsFollowMemberships VersionRule = 12

// Organizations

// InvitationsCanBeCorrected means that an organization's administrators may delete an unused account, and change the
// address of no other account, and that somebody who joins an organization can give a first and a last name.
const InvitationsCanBeCorrected VersionRule = 12

// Pages

// FormsAreRedirected means that every node can show the outcome of a form after a redirect, and notes in the browser
// whose second step is open.
const FormsAreRedirected VersionRule = 12

// Changes of users and clients

// OneWayToChange means that a change of a user or a client has the same consequences, whoever makes it.
const OneWayToChange VersionRule = 12

// ValuesAreAudited means that the audit log has the old and new values of settings, rules and mapped attributes.
const ValuesAreAudited VersionRule = 12

// RADIUSTextsAreHidden means that the audit log does not show the text of a RADIUS attribute, which can be a secret.
const RADIUSTextsAreHidden VersionRule = 12

// Imports

// SixImportRules means that files, databases and exports are imported by the six rules of docs/reference/imports.md.
const SixImportRules VersionRule = 12

// KeysAreImported means that every node accepts the API keys of another system.
const KeysAreImported VersionRule = 12

// APIs

// APIsAreKnown means that every node knows clients of the kind "api", with their claims, keys and routes.
const APIsAreKnown VersionRule = 12
