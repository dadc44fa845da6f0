// Package doctor looks for what an operator should know: what is broken, what is risky, and what is left to set up. It only reads.
//
// Each finding has a code that scripts and the console rely on, so codes are never renamed. findings.go lists their texts.
package doctor

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/safekeeping"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// Doctor examines a cluster from one of its nodes. Its fields are set once, before the first call.
type Doctor struct {
	Store *store.Store
	View  *view.View
	Local func() Local // nil: the zero Local

	backups backupSearch
}

// Local is what only the node itself knows.
type Local struct {
	// OwnMail and OwnBackups say that the node's own configuration overrides the cluster's settings.
	OwnMail, OwnBackups bool

	CertificateFrom, CertificateUntil time.Time // of the API; zero: it has none
	AwaitsCertificate                 bool      // from an ACME authority, or from the cluster's own
	AutomaticHTTPS                    bool
	Cleartext                         bool // other machines reach the API without TLS, and no proxy is trusted

	// Authorities are those in the node's own files, by the setting that names the file.
	Authorities map[string][]*x509.Certificate
	// ClientCertificateEnd returns the expiry of the newest certificate with which a client has authenticated at this
	// node. WorkloadBearerEnd returns the expiry of the token for fetching the keys of the client's workload. Both may
	// be nil, and return the zero time if the expiry is unknown.
	ClientCertificateEnd func(*iam.Client) time.Time
	WorkloadBearerEnd    func(*store.Reader, *iam.Client) time.Time

	BackupEvery time.Duration // 0: there is no schedule
	LastBackup  time.Time     // in the folder of the schedule
	// ForeignBackups are the files in that folder that this cluster did not make. FutureBackups are this cluster's
	// backups that are dated in the future.
	ForeignBackups, FutureBackups []string
	// Safekeeping asks all nodes, and may be nil.
	Safekeeping func() safekeeping.Standing
	// ContinuousBackups asks all nodes, and may be nil.
	ContinuousBackups func() []ContinuousBackup

	// UpgradeProblem is backup.UpgradeSaver.Problem. It may be nil.
	UpgradeProblem func(commandVersion uint64) string

	TimeAhead time.Duration // the node's lead over a clock that was set back; its time runs at half speed meanwhile

	Mail, MailToLog bool
	NoLimits        bool
	Trial           bool // keystone dev runs it
	Alone           bool // its configuration names no other node, and its cluster never had one
	ApplyFailed     bool // the file that it applies at its start was refused

	SharedKey bool // its configuration has JWT_SECRET_KEY
	// PublishedKey says that this key is published, or that the cluster still signs with the random key that replaced such a key.
	PublishedKey bool
	// PendingSettings says, by the name of a setting, what must still happen before its value has an effect.
	PendingSettings map[string]string

	// UntoldLogouts is outbox.Outbox.Untold. It may be nil.
	UntoldLogouts func(*store.Reader) (failing []string, missed map[string][]iam.ID)

	// ReconnectingCallers names those that open a new connection for most token checks. It asks all nodes, and may be nil.
	ReconnectingCallers func() []string

	// Hashing returns the condition of each node by its name. It asks all nodes, and may be nil.
	Hashing func() map[string]secret.Condition
	// TryPublicURL requests the public URL at the shared address. If shared is "", it uses the address that the URL's
	// host name resolves to. It may be nil.
	TryPublicURL func(publicURL, shared string) error
	// MetricsAccess asks all nodes, and may be nil.
	MetricsAccess func() []MetricsAccess
	// TraceProblems asks all nodes why they can't export traces, and may be nil.
	TraceProblems func() []string
	// OnlyNodeAt returns a node's name if the public URL leads only to that node's machine, and "" otherwise. It may be
	// nil.
	OnlyNodeAt func(publicURL string, nodes []api.Node) string
	// Listeners asks all nodes, and may be nil.
	Listeners func() api.ClusterListeners
	// RADIUSDrops returns the addresses whose packets were dropped recently, grouped by reason. It asks all nodes, and
	// may be nil.
	RADIUSDrops func() map[string][]string
	// OutdatedSecrets names the LDAP and RADIUS devices that last used a secret which will soon end, and the LDAP ones that last used a
	// wrong secret. Each name begins with the client ID and a space. It asks all nodes, and may be nil.
	OutdatedSecrets func() (previous, wrong []string)
	// RefusingProviders names the identity providers that refused Keystone's client ID or secret when it was last sent.
	// It asks all nodes, and may be nil.
	RefusingProviders func() []string
	// CutHeaders names the clients whose identity headers were recently cut. It asks all nodes, and may be nil.
	CutHeaders func() []string
	// MailTroubles says why emails wait, in one text for each node that has some. It asks all nodes, and may be nil.
	MailTroubles func() []string

	// What recent requests say about proxies; see engine.ProxySigns.
	UntrustedProxies, Relays []string
	SignInWithoutAddress     bool
}

// maxSubjects bounds the names in a finding.
const maxSubjects = 20

const day = 24 * time.Hour

// examination is one run of all checks.
type examination struct {
	by       iam.Permissions
	now      time.Time
	settings iam.Settings
	local    Local
	found    map[code]api.Finding

	hasContinuousBackup bool // some node has the setting
}

func (d *Doctor) newExamination(by iam.Permissions, now time.Time) *examination {
	e := &examination{by: by, now: now, settings: d.View.Settings(), found: map[code]api.Finding{}}
	if d.Local != nil {
		e.local = d.Local()
	}
	return e
}

// Examine returns the findings, the most urgent first. The permissions in by decide which names they reveal.
func (d *Doctor) Examine(by iam.Permissions, cluster api.Cluster, now time.Time) ([]api.Finding, error) {
	e := d.newExamination(by, now)
	if len(cluster.Nodes) == 1 && cluster.Nodes[0].IsForming() {
		e.checkWaitingNode(cluster)
		return e.findings(), nil
	}

	e.local.askNodesAhead()
	e.checkCluster(cluster)
	e.checkNodes(cluster.Nodes)
	e.checkSlowCallers(cluster.Nodes)
	e.checkReconnectingCallers()
	e.checkSharedAddress(cluster)
	e.checkSingleMachineURL(cluster)
	e.checkURLOnOneMachine(cluster.Nodes)
	e.checkMajority(cluster.Nodes)
	e.checkClock()
	e.checkSettings()
	e.checkHashing()
	e.checkRADIUS(d.View.RADIUSClients())
	e.checkOutdatedSecrets()
	e.checkProviderSecrets()
	e.checkCutHeaders()
	e.checkMailServer()
	e.checkMetricsAccess()
	e.checkTraces()
	e.checkListeners(len(d.View.RADIUSClients()) > 0)
	kept := e.askSafekeeping()
	kept.Failures = append(kept.Failures, e.checkContinuousBackup()...)
	meta, err := d.Store.Meta()
	if err != nil {
		return nil, err
	}
	err = d.Store.View(func(r *store.Reader) error {
		r.ShareRows()
		audited, searchedSince := d.backups.latest(r)
		e.checkBackup(e.latestBackup(audited, kept.Downloaded, kept.Copied), searchedSince, meta)
		e.checkPeople(r)
		e.checkSharedKey(r)
		e.checkClients(r)
		e.checkAddresses(r)
		e.checkRenewals(r)
		e.checkLapsedKeys(r)
		e.checkDate(cluster.UnconfirmedDate)
		e.checkTLS()
		e.checkHTTPSRoot(r)
		e.checkAppCertificates(r)
		e.checkClockOffsets(cluster.Nodes, r.Time().Std())
		e.checkLocalTime(cluster)
		e.checkWebhooks(r)
		e.checkAuditRetention(r)
		e.checkAppDrift(r)
		e.checkSuspendedKeys(r)
		e.checkUndoneChanges(r)
		e.checkWorkloads(r)
		e.checkRevivedSecrets(r)
		e.checkDirectories(r)
		e.checkPosixRange(r)
		e.checkImports(r)
		e.checkPasswordModes(r)
		e.checkReservedNames(r)
		e.checkClaimValues(r)
		e.checkLogouts(r)
		e.checkKeyReplacement(r, cluster.Nodes)
		e.checkDiskEncryption(r, cluster.Nodes)
		e.checkCenter(r)
		e.checkSite(r)
		return nil
	})
	e.checkSafekeeping(kept)
	return e.findings(), err
}

// findings returns what was reported, the most serious first.
func (e *examination) findings() []api.Finding {
	findings := []api.Finding{}
	for _, text := range texts {
		if f, found := e.found[text.code]; found {
			findings = append(findings, f)
		}
	}
	return findings
}

// report records a finding. The values fill in its summary.
func (e *examination) report(c code, values ...any) {
	t := texts[slices.IndexFunc(texts, func(t text) bool { return t.code == c })]
	e.found[c] = api.Finding{
		Code:     string(c),
		Severity: t.urgency.severity,
		Summary:  fmt.Sprintf(t.summary, values...),
		Remedy:   t.remedy,
		Command:  t.command,
		Manual:   "/docs/guide/" + t.manual,
	}
}

// reportEach records a finding if it has subjects. It names them to callers who hold the scope.
func (e *examination) reportEach(c code, scope string, subjects []string) {
	e.reportSome(c, scope, len(subjects), subjects)
}

// reportSome is reportEach where only some of the subjects are known by name.
func (e *examination) reportSome(c code, scope string, count int, subjects []string) {
	if count == 0 {
		return
	}

	e.report(c, count)
	f := e.found[c]
	f.Summary = forCount(f.Summary, count)
	if e.by.Grants(scope) {
		f.Subjects = slices.Sorted(slices.Values(subjects))[:min(len(subjects), maxSubjects)]
	}

	e.found[c] = f
}

func date(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
