package node

import (
	"context"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/admin"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/safekeeping"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

const (
	safekeepingPath = "/safekeeping"
	// ledgerSyncEvery is how often a node exchanges its ledger with the others when nobody asks for it.
	ledgerSyncEvery = 10 * time.Minute
)

// safekeeper connects the ledger of recovery kits and backups to the node and its peers.
type safekeeper struct {
	node    *Node
	ledger  *safekeeping.Ledger
	settled func() bool // see leader.Jobs.SecretSettled
}

// ledgerAnswer is what one node tells the others.
type ledgerAnswer struct {
	Node     string              `cbor:"1,keyasint"`
	Entries  safekeeping.Entries `cbor:"2,keyasint"`
	Settings string              `cbor:"3,keyasint"` // a digest
	Failures []string            `cbor:"4,keyasint"`
}

func (s *safekeeper) forAPI() *admin.Safekeeping {
	return &admin.Safekeeping{
		Status:     s.status,
		Saved:      s.saved,
		Downloaded: func(remote bool) { s.noteBackup(s.node.applied(), remote, safekeeping.Download) },
	}
}

func (s *safekeeper) merge(entries safekeeping.Entries) {
	if err := s.ledger.Merge(entries); err != nil {
		s.node.config.Logger.Warn("cannot save the record of recovery kits and backups", "error", err)
	}
}

func (s *safekeeper) answer(_ context.Context, theirs safekeeping.Entries) ([]ledgerAnswer, error) {
	n := s.node
	newKit := theirs.LastKitIndex() > s.ledger.Entries().LastKitIndex()
	s.merge(theirs)

	if newKit {
		n.wakeBackups()
	}

	own := ledgerAnswer{Node: n.config.Name, Entries: s.ledger.Entries()}
	_, own.Settings = s.settings()
	for _, problem := range []string{n.keeper.Load().Problem(), n.daily.Problem()} {
		if problem != "" {
			own.Failures = append(own.Failures, n.config.Name+": "+strings.ToValidUTF8(problem, "?"))
		}
	}
	return []ledgerAnswer{own}, nil
}

func (s *safekeeper) settings() (values map[string]string, digest string) {
	if s.node.config.KitSettings == nil {
		return nil, ""
	}
	return s.node.config.KitSettings()
}

// present describes the current secret, keys and recipients. It leaves out what only the other nodes know.
func (s *safekeeper) present() safekeeping.Present {
	schedule, _ := s.node.keeper.Load().Current() // the keeper reports what is wrong with it
	p := safekeeping.Present{Recipients: schedule.Lock.Recipients(), Settings: map[string]string{}}
	if s.settled() {
		p.Fingerprint = s.node.backups.Secrets()[0].Fingerprint()
	}

	_ = s.node.store.View(func(r *store.Reader) error { // a damaged store stops the node
		if replacement, _ := r.KeyReplacement(); replacement.Run == 0 {
			p.KeysReplaced = replacement.Installed
		}
		return nil
	})
	return p
}

// standing exchanges ledgers with all nodes that answer, and judges the result.
func (s *safekeeper) standing(ctx context.Context) safekeeping.Standing {
	ctx, cancel := context.WithTimeout(ctx, dropsTimeout)
	defer cancel()

	answers, silent := askAllNodes(ctx, s.node, safekeepingPath, s.ledger.Entries(), s.answer)
	present := s.present()

	if len(answers)+silent > 1 {
		s.merge(safekeeping.Entries{safekeeping.Peers: {}})
	}

	present.AllAnswered = silent == 0 && len(answers) > 0
	var failures []string
	for _, answer := range answers {
		s.merge(answer.Entries)
		present.Settings[answer.Node] = answer.Settings
		failures = append(failures, answer.Failures...)
	}

	standing := present.Judge(s.ledger.Entries())
	standing.Failures = failures
	return standing
}

// adoptRestoredKit records the settings at a restored node's first start as the settings in its kit, so that later
// changes are noticed.
func (s *safekeeper) adoptRestoredKit() {
	kit, found := s.ledger.Entries()[safekeeping.Kit]
	if !found || kit.Node != "" {
		return
	}
	kit.Index++
	kit.Node = s.node.config.Name
	_, kit.Settings = s.settings()
	s.merge(safekeeping.Entries{safekeeping.Kit: kit})
}

// keepInStep exchanges the ledger regularly, so that it reaches nodes that have joined or were down.
func (s *safekeeper) keepInStep(ctx context.Context) {
	if s.node.cluster.WaitReady(ctx) != nil {
		return
	}

	for {
		s.standing(ctx)

		// Assume that backups from before the ledger existed match the current secret, so that its next change is
		// noticed.
		if assumed := (safekeeping.Entry{Fingerprint: s.present().Fingerprint}); assumed.Fingerprint != "" {
			s.merge(safekeeping.Entries{safekeeping.Backup: assumed, safekeeping.Scheduled: assumed})
		}
		if wait.Sleep(ctx, ledgerSyncEvery) != nil {
			return
		}
	}
}

func (s *safekeeper) noteBackup(index uint64, leftMachines bool, alsoAs ...safekeeping.Kind) {
	entry := safekeeping.Entry{Index: index, At: s.node.cluster.Now(), Fingerprint: s.present().Fingerprint}
	entries := safekeeping.Entries{safekeeping.Backup: entry}
	if leftMachines {
		entries[safekeeping.Copy] = entry
	}

	for _, kind := range alsoAs {
		entries[kind] = entry
	}

	s.merge(entries)
}

func (s *safekeeper) scheduledIsOutdated() bool {
	latest, found := s.ledger.Entries()[safekeeping.Scheduled]
	return found && s.present().Outdates(latest)
}

// dailyIsOutdated also asks for a backup with each kit, because the cluster's first backup was made before anybody had set it up.
func (s *safekeeper) dailyIsOutdated(latest backup.Kept) bool {
	entries := s.ledger.Entries()
	kit := entries.LastKitIndex()
	predatesKit := latest.Index < kit && kit <= s.node.applied()
	present := s.present()
	return predatesKit || latest.Index < present.KeysReplaced || present.Judge(entries).BackupOutdated
}

func (s *safekeeper) status(ctx context.Context) api.BackupStatus {
	standing := s.standing(ctx)
	present := s.present()
	settings, _ := s.settings()
	return api.BackupStatus{
		DailyFolder:       s.node.dailyFolder(),
		KitSums:           s.ledger.Entries()[safekeeping.Kit].Sums,
		KitCreatedAt:      standing.KitCreated,
		KitOutdated:       standing.KitProblem,
		CopiedAt:          standing.Copied,
		Failures:          standing.Failures,
		SecretFingerprint: present.Fingerprint,
		Recipients:        present.Recipients,
		NodeSettings:      settings,
		Continuous:        s.node.continuousBackupForAPI(),
	}
}

var savedEvents = map[string]string{
	api.SavedKit:    "cluster.recovery_kit_created",
	api.SavedBackup: "cluster.backup_copied",
}

func (s *safekeeper) saved(ctx context.Context, origin fsm.Origin, file api.SavedFile) error {
	n := s.node
	event, known := savedEvents[file.Kind]
	if !known {
		return iam.Invalid("kind", "must be kit, backup or download")
	}

	if current := s.present().Fingerprint; current == "" || file.SecretFingerprint != current {
		return iam.Errorf(iam.Conflict, "The cluster secret is being changed, or the file has another secret than the node. Finish the change, and try again.")
	}
	if err := n.audit.Record(ctx, origin, event, n.config.Name, iam.AuditSuccess); err != nil {
		return err
	}

	if file.Kind == api.SavedBackup {
		s.noteBackup(n.applied(), true)
		s.merge(s.ledger.Entries().NoteKitsFound(file.KitSums))
		return nil
	}

	_, digest := s.settings()
	kit := safekeeping.Entry{
		Index:       n.applied(),
		At:          n.cluster.Now(),
		Fingerprint: file.SecretFingerprint,
		Recipients:  file.Recipients,
		Node:        n.config.Name,
		Settings:    digest,
		Sums:        file.KitSums,
	}

	s.merge(s.ledger.Entries().NoteKit(kit, file.OnMachine))
	n.wakeBackups()
	return nil
}

// noteFormerMembers records in the ledger of a restored or recovered node that its cluster had more than one member.
func noteFormerMembers(folder string, count int) error {
	if count <= 1 {
		return nil
	}
	return safekeeping.OpenLedger(folder).Merge(safekeeping.Entries{safekeeping.Peers: {}})
}

// noteRestoredKit records the kit and the backup that a cluster was restored from in its ledger.
func noteRestoredKit(folder string, kit *backup.Kit, from backup.Meta) error {
	return safekeeping.OpenLedger(folder).Merge(safekeeping.Entries{
		safekeeping.Kit: {
			At:          iam.TimeOf(kit.Created),
			Fingerprint: kit.Secret.Fingerprint(),
			Recipients:  kit.Keys.Lock().Recipients(),
		},
		safekeeping.Copy: {Index: from.Index, At: iam.TimeOf(from.Created), Fingerprint: from.Fingerprint},
	})
}
