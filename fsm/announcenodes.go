package fsm

import (
	"slices"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// announceNodes writes an audit entry for each node that a new Raft configuration adds or drops. The entries come from the very log
// entry that changes the membership, so no way of joining bypasses them, and no change of the leader loses or repeats one.
func announceNodes(tx *store.Tx, configuration []byte) {
	if m := (Meta{Version: tx.Meta.Needs}); !m.Has(ruleNodesAreAnnounced) || len(tx.Meta.Configuration) == 0 {
		return
	}
	before := raft.DecodeConfiguration(tx.Meta.Configuration).Servers
	after := raft.DecodeConfiguration(configuration).Servers
	announceMissingNodes(tx, "cluster.node_left", before, after)
	announceMissingNodes(tx, "cluster.node_joined", after, before)
}

func announceMissingNodes(tx *store.Tx, event string, nodes, missingFrom []raft.Server) {
	for _, node := range nodes {
		if slices.ContainsFunc(missingFrom, func(other raft.Server) bool { return other.ID == node.ID }) {
			continue
		}
		tx.AppendAudit(iam.AuditEntry{
			At:     tx.Meta.Time,
			Type:   event,
			Actor:  iam.ActorSystem,
			Target: cut(iam.NodeName(string(node.ID)), 255),
			Result: iam.AuditSuccess,
			Reason: cut(string(node.Address), 255),
		})
	}
}
