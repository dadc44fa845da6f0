package node

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/alerts"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
)

const alertsPath = "/alerts"

// selfCheck runs the doctor without a caller: for alerts, and for support bundles.
type selfCheck struct {
	node     *Node
	cluster  engine.Cluster
	registry *prometheus.Registry
	doctor   *doctor.Doctor
	watch    *alerts.Watch
}

// connectSelfCheck gives the API and the pages their sources of alerts and diagnostics.
func (n *Node) connectSelfCheck(c *httpapi.Config) {
	s := &selfCheck{node: n, cluster: c.Cluster, registry: c.Registry}
	s.doctor = &doctor.Doctor{Store: n.store, View: c.View, Local: s.localFacts}
	s.watch = alerts.New(alerts.Config{
		Node:      n.config.Name,
		Store:     n.store,
		Proposer:  n.proposals,
		Settings:  c.View.Settings,
		Now:       n.cluster.Now,
		Log:       n.config.Logger,
		Every:     n.config.ExamineEvery,
		Examine:   s.examine,
		AskOthers: s.askOthers,
	})

	c.Attention = s.watch.Attention
	c.Registry.MustRegister(attentionCollector{watch: s.watch, showCodes: !n.config.MetricsToken.IsZero()})
	c.Diagnostics = s.collectDiagnostics
	c.Site.NeedsAttention = s.watch.NeedsAttention
	n.selfCheck = s
}

// start begins the periodic checks. Call it after everything that the doctor examines has started.
func (s *selfCheck) start(ctx context.Context) (end func()) {
	cluster.Offer(s.node.cluster, alertsPath, func(context.Context, struct{}) ([]alerts.Report, error) { return s.watch.Own(), nil })
	cluster.Offer(s.node.cluster, reconnectsPath, s.node.ownReconnectingCallers)
	cluster.Offer(s.node.cluster, diagnosticsPath, s.ownDiagnostics)
	cluster.Offer(s.node.cluster, metricsAccessPath, s.node.ownMetricsAccess)
	cluster.Offer(s.node.cluster, traceProblemsPath, s.node.ownTraceProblem)
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.watch.Run(ctx)
	}()

	return func() {
		cancel()
		awaitStep(done)
	}
}

func (s *selfCheck) localFacts() doctor.Local {
	facts := s.node.localFacts()
	signs := s.node.server.ProxySigns()
	facts.UntrustedProxies, facts.Relays, facts.SignInWithoutAddress = signs.Untrusted, signs.Relays, signs.NoAddress
	return facts
}

// findings runs the doctor with limited permissions, so that the findings name nodes, but no users or clients.
func (s *selfCheck) findings(status api.Cluster) ([]api.Finding, error) {
	return s.doctor.Examine(iam.Permissions{Scopes: []string{iam.ScopeReadCluster}}, status, s.node.cluster.Now().Std())
}

func (s *selfCheck) examine(ctx context.Context) ([]api.Finding, []string, error) {
	status := s.cluster.Status(ctx)
	if err := ctx.Err(); err != nil { // all other nodes would seem to be down
		return nil, nil, err
	}

	findings, err := s.findings(status)
	if s.node.isTrial() { // the data of keystone dev needs no backup
		findings = slices.DeleteFunc(findings, func(f api.Finding) bool { return f.Code == doctor.CodeBackupMissing })
	}
	return findings, s.node.cluster.MemberNames(), err
}

func (s *selfCheck) askOthers(ctx context.Context) []alerts.Report {
	ctx, cancel := context.WithTimeout(ctx, dropsTimeout)
	defer cancel()
	notHere := func(context.Context, struct{}) ([]alerts.Report, error) { return nil, nil }
	reports, _ := askAllNodes(ctx, s.node, alertsPath, struct{}{}, notHere)
	return reports
}
