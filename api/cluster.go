package api

import "time"

// Health says whether the answering node is able to serve requests correctly.
type Health struct {
	Status       string `json:"status"` // "healthy" or "unhealthy"
	Version      string `json:"version"`
	Node         string `json:"node"`
	Role         string `json:"role"`   // The node's role: leader, follower, candidate, nonvoter or forming.
	Leader       string `json:"leader"` // The name of the leader. Empty if no leader is known.
	AppliedIndex uint64 `json:"applied_index"`
	// A problem, such as full disks, that needs attention but does not stop the node from answering.
	Notice string `json:"notice,omitempty"`
}

// Cluster is the status of all nodes, as seen by the node that answers.
type Cluster struct {
	// True if the answering node cannot reach a leader that has a majority. The response may then be out of date. In that case the node
	// checks only the signature and expiry of your access token, so the node may accept a token that was revoked very recently.
	Stale     bool   `json:"stale"`
	ReadOnly  bool   `json:"read_only"` // Whether the cluster refuses all changes because its disks are full.
	ClusterID string `json:"cluster_id"`
	Leader    string `json:"leader"`
	Term      uint64 `json:"term"`
	// The command version that the cluster uses: the version of the rules by which all nodes apply changes. Nodes that support only an
	// earlier version cannot join.
	Commands uint64 `json:"commands"`
	Mixed    bool   `json:"mixed"` // Whether the nodes that answer run different versions, as during an upgrade.
	// Whether a node's configuration keeps the cluster from finishing an upgrade. Until the upgrade is finished, the cluster can still
	// return to the previous release.
	Held  bool   `json:"held,omitempty"`
	Nodes []Node `json:"nodes"`
	// The current epoch: the period since all tokens were last revoked, for example by a restore. Absent if the cluster has never revoked
	// all tokens.
	Epoch *Epoch `json:"epoch,omitzero"`
	// Whether all data is encrypted with the answering node's current cluster secret. If so, older cluster secrets are no longer needed.
	SecretSettled bool `json:"secret_settled"`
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

// Epoch is a period in the life of the cluster. All tokens and sessions from earlier epochs are invalid.
type Epoch struct {
	Number   uint64    `json:"number"` // counts from 1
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
	// The command version that the cluster uses now: the version of the rules by which all nodes apply changes.
	Commands uint64 `json:"commands"`
	Changed  bool   `json:"changed"` // false if the cluster used this version already
}

// Leadership names the leader.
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
	State   string `json:"state"` // The node's state: alive, dead or unknown.
	Version string `json:"version"`
	// The highest command version (version of the rules for applying changes) that the node supports. 0 if the node does not answer.
	Commands uint64 `json:"commands"`
	// The newest format of state files that the node can read. 0 if the node does not answer.
	Format uint64 `json:"format"`
	// The node's KEYSTONE_HOLD_COMMAND_VERSION. The cluster does not automatically upgrade its command version (its rules for applying
	// changes) beyond this number.
	HoldCommands uint64 `json:"hold_commands,omitempty"`
	AppliedIndex uint64 `json:"applied_index"`
	Lag          uint64 `json:"lag"` // How many log entries the node is behind the leader.
	// StateHash is the hash of the node's state at StateHashIndex, in hexadecimal digits.
	StateHash      string `json:"state_hash"`
	StateHashIndex uint64 `json:"state_hash_index"`
	// Whether this node's data matches the answering node's data, compared by state hash. Null if the two nodes have no hash for the same log
	// index.
	Agrees *bool `json:"agrees"`
	// Fingerprints of the cluster secrets that the node accepts, starting with the secret that the node uses. A fingerprint reveals
	// nothing about its secret.
	Secrets []string `json:"secrets,omitzero"`
	// The names of settings that have one value in the node's configuration and another in the cluster. The node uses the cluster's
	// values.
	OtherSettings []string `json:"other_settings,omitzero"`
	// Whether the node has a lease from the leader, which allows it to answer from its own copy of the data. Without a lease, the node
	// refuses requests that a revocation could affect.
	HasLease  bool       `json:"has_lease"`
	DiskFree  uint64     `json:"disk_free_bytes"` // Free space on the disk with the node's data. 0 if it is not known.
	StartedAt *time.Time `json:"started_at"`      // When the node was started. Null if that is not known.
	// The problem that stops the node from working, such as a full disk or a wrong clock.
	Trouble string `json:"trouble,omitempty"`
	// The subfolders of the node's data folder that hold copies of damaged data.
	DamagedCopies []string `json:"damaged_copies,omitempty"`
	// LDAPURLs are the addresses at which the node answers LDAP.
	LDAPURLs []string `json:"ldap_urls,omitempty"`
	// Callers is how many services have this node's permission (a lease) to cache introspection results.
	Callers int `json:"callers,omitempty"`
	// Up to 20 services that cache introspection results and have recently delayed revocations on this node.
	SlowCallers []SlowCaller `json:"slow_callers,omitempty"`
}

// Live says that the node's process is running.
type Live struct {
	Status string `json:"status"` // always "alive"
}
