package node

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/disk/volume"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/safekeeping"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

// startBackups creates the parts that back up this node's state, on request or on a schedule.
func (n *Node) startBackups(secrets func() []secret.ClusterSecret, settled func() bool, settings func() iam.Settings) {
	n.safekeeper = &safekeeper{node: n, ledger: safekeeping.OpenLedger(n.folder.path), settled: settled}
	n.safekeeper.adoptRestoredKit()
	n.daily = n.dailyKeeper(secrets)
	n.continuous = n.newContinuousBackup(secrets)
	keeper := backup.NewKeeper(n.config.Backup, n.backups, func() bool { return n.cluster.Role() == "leader" }, n.config.Logger)
	keeper.Proposer, keeper.Recorded = n.proposals, n.recordedBackup
	keeper.Current = func() (backup.Schedule, error) {
		if n.config.Backup.Folder != "" {
			return n.config.Backup, nil
		}
		return backup.ScheduleOf(settings().Backups)
	}

	keeper.Outdated = func(backup.Kept) bool { return n.safekeeper.scheduledIsOutdated() }
	keeper.Made = func(made backup.Meta) {
		n.safekeeper.noteBackup(made.Index, volume.IsExternal(keeper.Folder, n.folder.path), safekeeping.Scheduled)
	}

	n.keeper.Store(keeper)
	cluster.Offer(n.cluster, safekeepingPath, n.safekeeper.answer)
	cluster.Offer(n.cluster, continuousBackupPath, n.ownContinuousBackup)
	n.cluster.Lead(func(context.Context) { keeper.Wake() })
}

func (s *Services) backupSource(secrets func() []secret.ClusterSecret) *backup.Source {
	return &backup.Source{
		Store:     s.store,
		Folder:    s.folder.snapshotPath(),
		ClusterID: s.log.ClusterID,
		Secrets:   secrets,
		Node:      s.config.Name,
		Keystone:  s.config.Version,
		Free:      s.spareRoom,
		Now:       s.log.Now,
		Members:   s.log.Members,
	}
}

// DailyBackupsName is the folder in the data folder that KEYSTONE_DAILY_BACKUPS uses.
const DailyBackupsName = "node-backups"

// dailyFolder is where this node makes daily backups, or "". A starting node does not know the cluster's settings yet.
func (n *Node) dailyFolder() string {
	if n.config.DailyBackups == "" && n.agreement != nil && n.agreement.view.Settings().DailyBackups {
		return n.folder.join(DailyBackupsName)
	}
	return n.config.DailyBackups
}

// hasAbandonedDailyBackups tells whether nothing else expires the backups in DailyBackupsName.
func (n *Node) hasAbandonedDailyBackups() bool {
	folder := n.folder.join(DailyBackupsName)
	inside, _ := os.Stat(folder) // SameFile is false for a missing folder
	used, _ := os.Stat(n.dailyFolder())
	return !os.SameFile(inside, used)
}

// dailyKeeper returns the keeper of the daily backups. It has its own source, so that a daily backup never makes the
// node refuse a requested one.
func (n *Node) dailyKeeper(secrets func() []secret.ClusterSecret) *backup.Keeper {
	keeper := backup.NewKeeper(backup.Schedule{}, n.backupSource(secrets), n.hasCurrentData, n.config.Logger)
	keeper.Proposer = n.proposals
	keeper.Current = func() (backup.Schedule, error) { return backup.Daily(n.dailyFolder(), secrets()[0]), nil }
	keeper.Succeeds = n.cluster.Succeeds
	keeper.Outdated = n.safekeeper.dailyIsOutdated
	keeper.Made = func(made backup.Meta) { n.safekeeper.noteBackup(made.Index, false) }
	keeper.Free = func(folder string) int64 {
		free, known := cluster.FreeBytes(folder)
		if !known {
			return math.MaxInt64
		}
		return int64(free) - int64(n.config.MinFree)
	}
	return keeper
}

// hasCurrentData tells whether the node has caught up with a cluster that is set up.
func (n *Node) hasCurrentData() bool {
	hasKeys := false
	err := n.store.View(func(r *store.Reader) error {
		hasKeys = len(r.Keys()) > 0
		return nil
	})
	return err == nil && hasKeys && n.current.Load() && n.cluster.HasLease() && !n.cluster.Healing()
}

// wakeBackups makes a new backup at once if the latest one is outdated.
func (n *Node) wakeBackups() {
	if keeper := n.keeper.Load(); keeper != nil {
		keeper.Wake()
		n.daily.Wake()
		if n.continuous != nil {
			n.continuous.Wake()
		}
	}
}

// coverWithBackups is backup.Keeper.Cover for both schedules.
func (n *Node) coverWithBackups(ctx context.Context, index uint64) error {
	return errors.Join(n.keeper.Load().Cover(ctx, index), n.daily.Cover(ctx, index))
}

// eraseLocalCopies deletes the copies of the data that the node has made without being asked.
func (n *Node) eraseLocalCopies() error {
	return errors.Join(cluster.RemoveSpare(n.folder.path), backup.EraseDaily(n.config.DailyBackups))
}

// reportedKeeper returns the keeper that the metrics and the doctor describe. It prefers the operator's schedule, so
// that daily backups cannot hide its failures.
func (n *Node) reportedKeeper() *backup.Keeper {
	keeper := n.keeper.Load()
	if s, _ := keeper.Current(); s.Folder == "" && n.dailyFolder() != "" {
		return n.daily
	}
	return keeper
}

// recordedBackup tells whether the audit log shows that this cluster made a backup. Entries from before the current epoch don't
// count, because a restored copy inherits the audit log of the original.
func (n *Node) recordedBackup(f backup.Kept) bool {
	var epoch iam.Epoch
	if err := n.store.View(func(r *store.Reader) error {
		epoch, _ = r.Epoch()
		return nil
	}); err != nil || f.Index < epoch.Index {
		return false
	}

	made := iam.TimeOf(f.Created)
	q := audit.Query{
		From:   made,
		To:     made.Add(backup.RecordedWithin),
		Types:  []string{backup.EventMade},
		Target: f.Name,
		Oldest: true,
		Most:   1,
	}
	for {
		found, err := audit.Find(n.store, q)
		q.After = found.Next
		if err != nil || len(found.Entries) > 0 || q.After == 0 {
			return len(found.Entries) > 0
		}
	}
}

// backupInterval is the time between scheduled backups, or 0 without a schedule.
func (n *Node) backupInterval() time.Duration {
	if s, _ := n.reportedKeeper().Current(); s.Folder != "" { // the keeper logs what is wrong with it
		return s.Every
	}
	return 0
}

func (n *Node) probeBackups() error {
	s, err := n.keeper.Load().Current()
	if err != nil {
		return err
	}
	return s.Probe()
}

// keepBackups starts the background work for all kinds of backups.
func (n *Node) keepBackups(ctx context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)

		var running sync.WaitGroup
		running.Go(func() { n.keeper.Load().Run(ctx) })
		running.Go(func() { n.upgradeSaver.Load().Run(ctx) })
		running.Go(func() { n.daily.Run(ctx) })

		if n.continuous != nil {
			running.Go(func() { n.continuous.Run(ctx) })
		}

		running.Go(func() { n.safekeeper.keepInStep(ctx) })
		running.Wait()
	}()

	n.endBackup = func() {
		cancel()
		awaitStep(done)
	}
}

// spareRoom returns how many bytes may be written to the data folder before the free space falls below Config.MinFree.
func (s *Services) spareRoom() uint64 {
	free, known := cluster.FreeBytes(s.folder.path)
	if !known {
		return math.MaxUint64
	}
	return free - min(free, s.config.MinFree)
}

// openBackup returns a backup of the state and its size. The backup is encrypted unless the passphrase is empty.
func (s *Services) openBackup(passphrase string) (io.ReadCloser, int64, error) {
	if passphrase != "" {
		d, err := s.backups.OpenDownload(passphrase)
		if err != nil {
			return nil, 0, err
		}
		return d, d.Size, nil
	}

	a, err := s.backups.Open()
	if err != nil {
		return nil, 0, err
	}
	return a, a.Size, nil
}
