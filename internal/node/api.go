package node

import (
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/ops/alerts"
)

// api connects the services with the other nodes, hands their background work to the leader, and creates the HTTP API.
func (n *Node) api(c httpapi.Config) *engine.Server {
	n.connectAuthority()
	n.resumeMail(n.login.Letters(), n.login.Vault)
	n.notifyApplications(n.view)
	n.watchOwners(n.login, n.config.DirectoryEvery)
	n.sendStreams(c.Streams)
	n.shareSeen(n.view, n.tokens)
	n.followCenter()

	members := clusterView{
		Node:     n.cluster,
		memory:   n.view,
		current:  &n.serves,
		duties:   n.duties,
		absences: new(alerts.Absences),
	}

	c.Cluster = members
	c.CanIssue = members.canIssue
	c.Registry = n.registry()
	c.CopyLog = n.cluster.CopyLog
	c.Impairment = n.cluster.Impairment
	c.WithoutLease = n.cluster.WithoutLease
	c.Callers = n.callers
	c.Compact = n.compaction.Start
	c.DisconnectDevices = n.disconnectDevices
	c.ClusterListeners = n.clusterListeners
	c.Local = n.localFacts
	c.ProbeBackups = n.probeBackups
	c.Safekeeping = n.safekeeper.forAPI()
	c.YieldsAddress = func() bool { return n.addressGuard.Load().Yields() }
	c.SetTime = n.setTime
	c.OthersCanHash = (&otherHashers{node: n}).exist

	n.offerHashing()
	n.offerRADIUS()
	n.offerSecretUses()
	n.offerProviderVerdicts()
	n.offerCutHeaders()
	n.offerMailTrouble()
	n.shareRefusals(&c)
	n.leadKeyReplacement(c, n.login.Federation.SAML)
	n.connectCompaction()
	n.connectSelfCheck(&c)
	return httpapi.New(c)
}
