package api

import "time"

// Health says whether the node that was asked can answer correctly.
type Health struct {
	Status       string `json:"status"` // "healthy" or "unhealthy"
	Version      string `json:"version"`
	Node         string `json:"node"`
	Role         string `json:"role"`   // leader, follower, candidate, nonvoter or forming
	Leader       string `json:"leader"` // empty when none is known
	AppliedIndex uint64 `json:"applied_index"`
	// Notice is what to look after on a node that can answer, such as full disks.
	Notice string `json:"notice,omitempty"`
}

// Cluster is what the node that was asked knows of all nodes.
type Cluster struct {
	// Stale is true when the node that was asked cannot reach a leader with a majority: then the answer is what that
	// node knows by itself, and may be out of date. The access token was then checked by its signature and expiry, and
	// a revocation of the last moments may have been missed.
	Stale     bool   `json:"stale"`
	ReadOnly  bool   `json:"read_only"` // the disks of the cluster are full: nothing can be changed
	ClusterID string `json:"cluster_id"`
	Leader    string `json:"leader"`
	Term      uint64 `json:"term"`
	// Commands is the highest version of commands that the log has needed: no node of an earlier one can join.
	Commands uint64 `json:"commands"`
	Mixed    bool   `json:"mixed"` // the nodes that answer run more than one version, as in the middle of an upgrade
	// Held says that a node holds a newer command version back, so that the cluster can still return to the previous release.
	Held  bool   `json:"held,omitempty"`
	Nodes []Node `json:"nodes"`
	Epoch *Epoch `json:"epoch,omitzero"` // absent in the first one
	// SecretSettled says that nothing in the state needs another cluster secret than the one that counts on the
	// node that was asked.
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

// Epoch is a time in the life of the cluster: whatever was issued before it is dead.
type Epoch struct {
	Number   uint64    `json:"number"` // counts from 1
	RaisedAt time.Time `json:"raised_at"`
	Reason   string    `json:"reason"`
}

// RaiseEpochRequest makes everything dead that was issued up to now.
type RaiseEpochRequest struct {
	Reason string `json:"reason"` // for the audit log and whoever looks at the cluster; up to 200 bytes
}

// TransferRequest has another node lead.
type TransferRequest struct {
	To string `json:"to,omitempty"` // its name; without one any other node that votes
}

// FinishedUpgrade is the result of finishing an upgrade.
type FinishedUpgrade struct {
	Commands uint64 `json:"commands"` // the command version that the cluster uses now
	Changed  bool   `json:"changed"`  // false if the cluster used this version already
}

// Leadership says who leads.
type Leadership struct {
	Leader string `json:"leader"`
}

// Node is one member of the cluster.
type Node struct {
	Name     string `json:"name"`
	ID       string `json:"id"`
	Address  string `json:"address"` // of the cluster port
	HTTP     string `json:"http"`
	Role     string `json:"role"`
	State    string `json:"state"` // alive, dead or unknown
	Version  string `json:"version"`
	Commands uint64 `json:"commands"` // the highest version of commands that it knows; 0 when it does not answer
	Format   uint64 `json:"format"`   // of the state files that it can read; 0 when it does not answer
	// HoldCommands is its KEYSTONE_HOLD_COMMAND_VERSION: the highest command version that it lets the cluster switch to by itself.
	HoldCommands uint64 `json:"hold_commands,omitempty"`
	AppliedIndex uint64 `json:"applied_index"`
	Lag          uint64 `json:"lag"` // log entries behind the leader
	// StateHash is the hash of the node's state at StateHashIndex, in hexadecimal digits.
	StateHash      string `json:"state_hash"`
	StateHashIndex uint64 `json:"state_hash_index"`
	// Agrees tells whether the hash is that of the node that was asked; null when they have no
	// common index to compare at.
	Agrees *bool `json:"agrees"`
	// Secrets are fingerprints of the cluster secrets that the node takes, the one that counts first. They tell
	// secrets apart and say nothing about them.
	Secrets []string `json:"secrets,omitzero"`
	// OtherSettings are the names of settings that the configuration of the node has and the cluster does not. Those
	// of the cluster count.
	OtherSettings []string `json:"other_settings,omitzero"`
	// HasLease says that the node may answer from its own state. Without one it refuses what could have been revoked.
	HasLease  bool       `json:"has_lease"`
	DiskFree  uint64     `json:"disk_free_bytes"` // on the disk with the node's data; 0: not known
	StartedAt *time.Time `json:"started_at"`      // null: not known
	// Trouble is what keeps the node from its work, such as a full disk or a wrong clock.
	Trouble string `json:"trouble,omitempty"`
	// DamagedCopies are the subfolders of its data folder in which the node keeps data that it found damaged.
	DamagedCopies []string `json:"damaged_copies,omitempty"`
	// LDAPURLs are the addresses at which the node answers LDAP.
	LDAPURLs []string `json:"ldap_urls,omitempty"`
	// Callers is how many services cache introspection answers under a lease from this node.
	Callers int `json:"callers,omitempty"`
	// SlowCallers are those that have delayed this node's confirmations lately, at most 20.
	SlowCallers []SlowCaller `json:"slow_callers,omitempty"`
}

// Live says that the process answers.
type Live struct {
	Status string `json:"status"` // always "alive"
}
