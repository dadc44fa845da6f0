package node

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/ops/safekeeping"
)

// localFacts tells the doctor what is not in the replicated state.
func (n *Node) localFacts() doctor.Local {
	c := n.config
	facts := doctor.Local{
		Mail:        n.mailer.Configured(),
		MailToLog:   c.MailToLog,
		NoLimits:    c.NoLimits,
		ApplyFailed: n.applyFailed.Load(),
	}

	// keystone init lists the first node's own address among those to join.
	joinsOthers := slices.ContainsFunc(c.Join, func(address string) bool { return address != c.Advertise })
	_, hadPeers := n.safekeeper.ledger.Entries()[safekeeping.Peers]
	facts.Alone = len(c.Initial) <= 1 && !joinsOthers && !hadPeers
	facts.UpgradeProblem = n.upgradeSaver.Load().Problem
	facts.RADIUSDrops, facts.OutdatedSecrets = n.radiusDrops, n.outdatedSecrets
	facts.Authorities = n.fileAuthorities()
	facts.ClientCertificateEnd = n.tokens.ClientCertificateEnd
	facts.WorkloadBearerEnd = n.tokens.Login.Vault.WorkloadBearerEnd
	facts.Listeners = func() api.ClusterListeners { return n.clusterListeners(context.Background()) }
	facts.Trial = n.isTrial()
	facts.Hashing = n.hashingConditions
	facts.MetricsAccess = n.metricsAccess
	facts.TraceProblems = n.traceProblems
	facts.TryPublicURL = n.tryPublicURL
	facts.OnlyNodeAt = func(publicURL string, nodes []api.Node) string {
		return OnlyNodeAt(context.Background(), publicURL, nodes, c.Name)
	}

	facts.RefusingProviders = n.refusingProviders
	facts.CutHeaders = n.clientsWithCutHeaders
	facts.MailTroubles = n.mailTroubles
	facts.UntoldLogouts = n.outbox.Untold
	facts.ReconnectingCallers = n.reconnectingCallers
	if !c.TLS.Enabled() {
		at, ok := n.http.Addr().(*net.TCPAddr)
		facts.Cleartext = ok && !at.IP.IsLoopback() && !n.server.HasTrustedProxies()
	} else {
		facts.CertificateFrom, facts.CertificateUntil = n.certificateValidity()
		facts.AutomaticHTTPS = c.TLS.Auto
		facts.AwaitsCertificate = facts.CertificateUntil.IsZero()
	}

	facts.BackupEvery = n.backupInterval()
	facts.OwnBackups = c.Backup.Folder != ""
	facts.OwnMail = c.Mail != nil || c.MailToLog
	if made, _ := n.reportedKeeper().Last(); made > 0 {
		facts.LastBackup = time.Unix(made, 0)
	}

	facts.Safekeeping = func() safekeeping.Standing { return n.safekeeper.standing(context.Background()) }
	facts.ContinuousBackups = n.continuousBackups
	scheduled, daily := n.keeper.Load().Inventory(), n.daily.Inventory()
	facts.ForeignBackups = slices.Concat(scheduled.Foreign, daily.Foreign)
	facts.FutureBackups = slices.Concat(scheduled.Future, daily.Future)
	facts.TimeAhead = n.cluster.TimeAhead()
	facts.PendingSettings = n.agreement.pendingSteps(facts.Mail)
	facts.SharedKey = !c.SharedKey.IsZero()
	facts.PublishedKey = n.given.hasPublishedKey() || n.Keys().HasStandIn()
	return facts
}

const metricsAccessPath = "/metrics-access"

func (n *Node) ownMetricsAccess(context.Context, struct{}) ([]doctor.MetricsAccess, error) {
	return []doctor.MetricsAccess{{Node: n.config.Name, HasToken: !n.config.MetricsToken.IsZero()}}, nil
}

// metricsAccess leaves out the nodes that don't answer.
func (n *Node) metricsAccess() []doctor.MetricsAccess {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	all, _ := askAllNodes(ctx, n, metricsAccessPath, struct{}{}, n.ownMetricsAccess)
	return all
}
