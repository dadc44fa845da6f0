package api

import (
	"slices"
	"time"
)

// Health reports whether the node that answers can serve requests correctly.
type Health struct {
	Status       string `json:"status"` // "healthy" or "unhealthy"
	Version      string `json:"version"`
	Node         string `json:"node"`
	Role         string `json:"role"`   // The node's role: "leader", "follower", "candidate", "nonvoter" or "forming".
	Leader       string `json:"leader"` // The name of the leader. Empty if no leader is known.
	AppliedIndex uint64 `json:"applied_index"`
	// A problem, such as full disks, that needs attention but does not stop the node from answering.
	Notice string `json:"notice,omitempty"`
	// Whether the node is joining as a voter, and does not vote yet. Until it does, don't stop or replace another node.
	AwaitsVote bool `json:"awaits_vote,omitempty"`
}

// Cluster is the status of all nodes, as seen by the node that answers.
type Cluster struct {
	// Whether the response may be out of date. This happens if the answering node cannot reach the leader, or if the leader has lost its
	// majority. The node then checks only the signature and expiry of your access token. The node may therefore accept a token that was
	// revoked very recently.
	Stale     bool   `json:"stale"`
	ReadOnly  bool   `json:"read_only"` // Whether the cluster refuses all changes because its disks are full.
	ClusterID string `json:"cluster_id"`
	Leader    string `json:"leader"`
	Term      uint64 `json:"term"`
	// The cluster's command version, which is the format of the changes that nodes replicate. Nodes that support only an earlier version
	// cannot join.
	Commands uint64 `json:"commands"`
	Mixed    bool   `json:"mixed"` // Whether the reachable nodes run different versions of Keystone, as during an upgrade.
	// The setting KEYSTONE_HOLD_UPGRADES, with which every node holds the present command version.
	HoldsUpgrades bool `json:"holds_upgrades,omitempty"`
	// Whether KEYSTONE_HOLD_UPGRADES, or KEYSTONE_HOLD_COMMAND_VERSION on a node, stops the cluster from finishing an upgrade. Until it is
	// finished, you can go back to the previous release.
	Held  bool   `json:"held,omitempty"`
	Nodes []Node `json:"nodes"`
	// When and why Keystone last revoked all tokens, for example during a restore. Absent if that has never happened.
	Epoch *Epoch `json:"epoch,omitzero"`
	// Whether all data is encrypted with the answering node's current cluster secret. If so, older cluster secrets are no longer needed.
	SecretSettled bool `json:"secret_settled"`
	// Present while Keystone waits for a confirmation of its date.
	UnconfirmedDate *UnconfirmedDate `json:"unconfirmed_date,omitzero"`
	// A log index after which the answering node's data has not changed, apart from the traces that reading a backup leaves. Absent if unknown.
	UnchangedSince uint64 `json:"unchanged_since,omitempty"`
}

// HoldingNodes returns the names of the nodes that hold a newer command version back.
func (c Cluster) HoldingNodes() (names []string) {
	for _, n := range c.Nodes {
		if n.HoldCommands > 0 && max(n.HoldCommands, c.Commands) < n.Commands {
			names = append(names, n.Name)
		}
	}
	return names
}

// IsForming tells whether the node is not a member of a cluster yet, or has set its data aside and waits to join again.
func (n Node) IsForming() bool { return n.Role == "forming" }

// HasMembers is false if the answering node has not joined a cluster, and so reports only on itself.
func (c Cluster) HasMembers() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return !n.IsForming() })
}

// Epoch is the period that began when Keystone last revoked all tokens. All tokens and sessions from before this period are invalid.
type Epoch struct {
	// The number of the epoch. A new epoch begins each time Keystone revokes all tokens. The first epoch has the number 1.
	Number   uint64    `json:"number"`
	RaisedAt time.Time `json:"raised_at"`
	Reason   string    `json:"reason"`
}

// RaiseEpochRequest revokes all tokens and sessions that were issued so far.
type RaiseEpochRequest struct {
	Reason string `json:"reason"` // The reason, for the audit log and the cluster status. Up to 200 bytes.
}

// TransferRequest makes another node the leader.
type TransferRequest struct {
	To string `json:"to,omitempty"` // The name of the new leader. The default is any other voting node.
}

// FinishedUpgrade is the result of finishing an upgrade.
type FinishedUpgrade struct {
	// The command version (the format of replicated changes) that the cluster uses now.
	Commands uint64 `json:"commands"`
	Changed  bool   `json:"changed"` // False if the cluster was already using the version in `commands`.
}

// Leadership is the node that currently leads the cluster.
type Leadership struct {
	Leader string `json:"leader"`
}

// Node is one member of the cluster.
type Node struct {
	Name    string `json:"name"`
	ID      string `json:"id"`
	Address string `json:"address"` // The address of the node's cluster port.
	HTTP    string `json:"http"`
	Role    string `json:"role"`
	State   string `json:"state"` // The node's state: "alive", "dead" or "unknown".
	Version string `json:"version"`
	// The highest command version (the format of replicated changes) that the node supports. 0 if the node does not answer.
	Commands uint64 `json:"commands"`
	// The newest version of the data file format that the node can read. 0 if the node does not answer.
	Format uint64 `json:"format"`
	// The version that the node holds, which keeps it possible to roll back an upgrade. The cluster does not automatically
	// switch to a command version (the format of replicated changes) above this number.
	HoldCommands uint64 `json:"hold_commands,omitempty"`
	AppliedIndex uint64 `json:"applied_index"`
	Lag          uint64 `json:"lag"` // How many log entries the node is behind the leader.
	// The hash of the node's data, in hexadecimal. The hash was computed at the log position in `state_hash_index`.
	StateHash      string `json:"state_hash"`
	StateHashIndex uint64 `json:"state_hash_index"`
	// Whether this node's data matches the data of the answering node. Keystone compares hashes that both nodes computed at the same
	// position in the cluster's log. Null if there is no such pair of hashes.
	Agrees *bool `json:"agrees"`
	// Fingerprints of the cluster secrets that the node accepts, starting with the secret that the node uses. A fingerprint reveals
	// nothing about its secret.
	Secrets []string `json:"secrets,omitzero"`
	// Whether the node's data folder is on an encrypted disk: `encrypted`, `unencrypted`, or `unknown` (for example, in a container).
	DiskEncryption string `json:"disk_encryption,omitempty"`
	// The settings for which this node is configured with a different value than the cluster. The node ignores its own value and uses the
	// cluster's value.
	OtherSettings []string `json:"other_settings,omitzero"`
	// Whether the leader currently permits the node to answer from its own copy of the data. Without this permission (a lease), the node
	// refuses requests that a revocation could affect.
	HasLease  bool       `json:"has_lease"`
	DiskFree  uint64     `json:"disk_free_bytes"` // Free space on the disk with the node's data. 0 if it is not known.
	StartedAt *time.Time `json:"started_at"`      // When the node was started. Null if that is not known.
	// Since when the node has not answered. Absent if the node answers.
	DownSince *time.Time `json:"down_since,omitzero"`
	// The time that the clock of the node's machine shows. Absent if the node does not answer.
	Clock *time.Time `json:"clock,omitzero"`
	// By how many milliseconds the node's clock is ahead of the middle one of all nodes' clocks. Negative if it is behind. A node refuses
	// requests if its clock differs from the leader's by more than two seconds. Absent if the node does not answer.
	ClockOffsetMS *int64 `json:"clock_offset_ms,omitzero"`
	// The problem that stops the node from working, such as a full disk or a wrong clock.
	Trouble string `json:"trouble,omitempty"`
	// The subfolders of the node's data folder that hold copies of damaged data.
	DamagedCopies []string `json:"damaged_copies,omitempty"`
	// Those of `damaged_copies` that the node set aside because a machine went back to an older copy of its disk. They may be the only
	// record of confirmed changes, such as revocations.
	LostChanges []string `json:"lost_changes,omitempty"`
	// How the node erases deleted data. Absent if the node does not answer, or runs a release without compaction.
	Compaction *Compaction `json:"compaction,omitzero"`
	// The machine's part in the shared address. Absent if it has none, or if the node does not answer.
	SharedAddress *SharedAddress `json:"shared_address,omitzero"`
	// Present if the machine gets its time from the cluster, and the node answers.
	LocalTime *LocalTime `json:"local_time,omitzero"`
	// The first host name in the node's HTTPS certificate, apart from wildcards. Absent if the cluster's own authority issued the certificate.
	CertificateName string `json:"certificate_name,omitempty"`
	// The SHA-256 fingerprint of the node's HTTPS certificate, in hexadecimal. Absent if the cluster's own authority issued the certificate.
	CertificateSHA256 string `json:"certificate_sha256,omitempty"`
	// The addresses at which the node accepts LDAP connections.
	LDAPURLs []string `json:"ldap_urls,omitempty"`
	// The number of services that this node currently allows to cache introspection results.
	Callers int `json:"callers,omitempty"`
	// Up to 20 services that cache introspection results and have recently delayed revocations on this node.
	SlowCallers []SlowCaller `json:"slow_callers,omitempty"`
}

// Live confirms that the node's process is running.
type Live struct {
	Status string `json:"status"` // always "alive"
	// Whether this machine must leave the shared address to the others, for example because they can't reach it.
	YieldsAddress bool `json:"yields_address,omitzero"`
}
