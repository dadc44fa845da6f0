package doctor

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// lowDisk is in bytes, and is also the limit of the alert in deploy/prometheus.
const lowDisk = 1e9

func (e *examination) checkCluster(c api.Cluster) {
	if c.Leader == "" || c.Stale {
		e.report(noLeader)
	}
	if c.ReadOnly {
		e.report(readOnly)
	}
	if c.Mixed {
		e.report(mixedVersions)
	}
	e.reportEach(upgradeHeld, iam.ScopeReadCluster, c.HoldingNodes())
	voters := 0
	for _, n := range c.Nodes {
		if n.Role != "nonvoter" {
			voters++
		}
	}
	deliberatelyAlone := e.local.Alone && len(c.Nodes) == 1
	if voters > 0 && voters < 3 && !deliberatelyAlone {
		e.report(noRedundancy, voters)
	}
}

func (e *examination) checkNodes(nodes []api.Node) {
	for c, applies := range map[code]func(api.Node) bool{
		nodeDown:        func(n api.Node) bool { return n.State != "alive" && n.Trouble == "" },
		nodeTrouble:     func(n api.Node) bool { return n.Trouble != "" },
		stateDiffers:    func(n api.Node) bool { return n.Agrees != nil && !*n.Agrees },
		diskLow:         func(n api.Node) bool { return n.DiskFree > 0 && n.DiskFree < lowDisk },
		damagedCopies:   func(n api.Node) bool { return len(n.DamagedCopies) > 0 },
		compactOverdue:  func(n api.Node) bool { return n.Compaction != nil && n.Compaction.Overdue },
		settingsIgnored: func(n api.Node) bool { return len(n.OtherSettings) > 0 },
	} {
		var names []string
		for _, n := range nodes {
			if applies(n) {
				names = append(names, n.Name)
			}
		}
		e.reportEach(c, iam.ScopeReadCluster, names)
	}
	e.nameTroubles(nodes)
	e.nameIgnoredSettings(nodes)
}

func (e *examination) nameTroubles(nodes []api.Node) {
	f, found := e.found[nodeTrouble]
	if !found || !e.by.Grants(iam.ScopeReadCluster) {
		return
	}
	for _, n := range nodes {
		if n.Trouble != "" {
			f.Summary += " On " + n.Name + ", " + n.Trouble + "."
		}
	}
	e.found[nodeTrouble] = f
}

func (e *examination) nameIgnoredSettings(nodes []api.Node) {
	f, found := e.found[settingsIgnored]
	if !found || !e.by.Grants(iam.ScopeReadCluster) {
		return
	}
	var names []string
	for _, n := range nodes {
		names = append(names, n.OtherSettings...)
	}
	slices.Sort(names)
	f.Summary += " They differ in " + strings.Join(slices.Compact(names), ", ") + "."
	e.found[settingsIgnored] = f
}

func (e *examination) checkTLS() {
	until := e.local.CertificateUntil
	switch {
	case e.local.Cleartext:
		e.report(noTLS)
	case e.local.AwaitsCertificate:
		e.report(certificateMissing)
	case until.IsZero():
	case !until.After(e.now):
		e.report(certificateExpired, date(until))
		delete(e.found, certificateExpiring)
	}
}

func (e *examination) checkSettings() {
	for c, applies := range map[code]bool{
		noPublicURL:            e.settings.Provider() == "",
		issuerNoURL:            issuerMisleads(e.settings),
		clientRegistrationOpen: e.settings.ClientRules.Clients == iam.ClientRegistrationOpen,
		lockoutOff:             e.settings.Lockout.Attempts == 0,
		rateLimitsOff:          e.local.NoLimits || e.settings.Rates.Login.Count == 0,
		applyFailed:            e.local.ApplyFailed,
		mailToLog:              e.local.MailToLog && !e.local.Trial,
		verificationNoMail:     e.settings.Registration == iam.RegistrationVerified && !e.local.Mail,
	} {
		if applies {
			e.report(c)
		}
	}
}

// issuerMisleads tells whether the cluster offers discovery, and has an issuer that cannot be discovered. With HS256 the services of
// the old system expect its issuer, and discover nothing.
func issuerMisleads(s iam.Settings) bool {
	return s.URL != "" && s.Algorithm != "HS256" && (iam.Settings{Issuer: s.Issuer}).Provider() == ""
}
