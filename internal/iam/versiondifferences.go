package iam

// This file lists everything in which command version 13 differs from version 12. The next release deletes the list,
// and keeps only the new side of each test. fsm/README.md says how to add a difference.

// CommandVersion is the version of the rules that a cluster has activated. It rises when all nodes know the new rules.
type CommandVersion uint64

// VersionRule is a difference from the previous command version. Its value is the version that introduces it.
type VersionRule uint64

// PreviousRelease is the only release to which a cluster can go back.
const PreviousRelease = "0.12.0"

// Has reports whether a rule is in force. Until then, nodes of the previous release must get the same outcomes.
func (v CommandVersion) Has(rule VersionRule) bool { return uint64(v) >= uint64(rule) }

// RoutesHavePlaceholders means that the segment :name of a route matches any segment, and that an import refuses what
// CheckNewPaths refuses.
const RoutesHavePlaceholders VersionRule = 13

// LimitsHoldForPresentMembers means that a group gets no limit on memberships, and moves into no limited group, while
// a member would outlast that limit.
const LimitsHoldForPresentMembers VersionRule = 13

// YesAndNoAreAudited means that the audit log shows every word that a boolean claim reads, not only true and false.
const YesAndNoAreAudited VersionRule = 13

// RefusedRowsWithholdValues means that a refused row leaves WithheldValue in a changed attribute that a number or boolean
// claim reads.
const RefusedRowsWithholdValues VersionRule = 13

// ImportsFollowEachMembership means that an import applies only the source's additions and removals of roles and groups,
// audits those of its newcomers, and knows second lists and partial lists.
const ImportsFollowEachMembership VersionRule = 13

// APIsChooseKeyMakers means that people and organizations create keys for an API only if its SelfServiceKeys name them.
const APIsChooseKeyMakers VersionRule = 13

// KeysKeepLastFour means that a new API key is stored with the end of its secret.
const KeysKeepLastFour VersionRule = 13

// ImportedKeysPause means that an imported API key outlasts a new password at its source, and is paused instead of
// revoked if the source disables its owner, or gives it to somebody who can't have it. Any import can revoke it.
const ImportedKeysPause VersionRule = 13
