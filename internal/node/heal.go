package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

// healStopTimeout bounds how long a damaged node may take to stop.
const healStopTimeout = 20 * time.Second

// fatal is the Fatal function of the node's parts. Damage goes to Failed instead of ending the process, and the errors
// that follow from it are ignored.
func (n *Node) fatal(err error) {
	if errors.Is(err, cluster.ErrStuck) { // the owner of the node restarts it
		n.failed <- err
		return
	}

	if IsDamage(err) {
		if found := n.store.Damage(); found != nil {
			err = fmt.Errorf("the state file %w", found) // without the context added by the code that found it
		}
		if n.damage.CompareAndSwap(nil, &err) {
			n.failed <- err
		}
	}

	if n.damage.Load() == nil {
		n.given.Fatal(err)
	}
}

// IsDamage tells whether a node has failed because its state or its log is damaged. Such a node stops using the file,
// and waits for Heal or Close.
func IsDamage(err error) bool { return errors.Is(err, store.ErrDamaged) }

// Heal closes a damaged node, sets the damaged data aside, and starts a node in its place that rebuilds the data from what is
// intact, or copies it from the other members. If neither is possible, the error says what the operator can do.
func (n *Node) Heal(ctx context.Context) (*Node, error) {
	damage := *n.damage.Load()
	closing, cancel := context.WithTimeout(ctx, healStopTimeout)
	defer cancel()

	// Close the cluster first, so that the others elect a leader at once, and requests that wait for this node's log
	// end.
	stuck := n.cluster.Close(closing)
	_ = n.Close(closing) // the state cannot be flushed

	if stuck != nil {
		return nil, fmt.Errorf("%w, and the node cannot repair its data while it runs (%w): restart the node", damage, stuck)
	}

	c := n.given
	c.HTTP = keepPort(c.HTTP, n.HTTP())
	return startHealing(ctx, c, damage)
}

// keepPort returns the address for a restart. If the system chose the port, the node keeps that port.
func keepPort(configured, listening string) string {
	if strings.HasSuffix(configured, ":0") {
		return listening
	}
	return configured
}

func startHealing(ctx context.Context, c Config, damage error) (*Node, error) {
	f, err := openFolder(c.DataDir)
	if err != nil {
		return nil, errors.Join(damage, err)
	}

	remedy, kept, err := cluster.Repair(cluster.Config{
		Name:      c.Name,
		DataDir:   f.path,
		Bind:      c.Bind,
		Advertise: c.Advertise,
		Initial:   c.Initial,
		Join:      c.Join,
	}, f.statePath(), damage)
	switch err = errors.Join(err, f.close()); {
	case errors.Is(err, cluster.ErrNoPeers):
		return nil, fmt.Errorf("%w. Automatic repair is not possible, because %w. %s", damage, err, recoveryAdvice(c))
	case err != nil:
		return nil, fmt.Errorf("%w, and %w", damage, err)
	}

	if kept != "" && remedy == cluster.Rejoin { // alerts match this text, which is true of no other remedy
		c.Logger.Error("this node found damaged data, set it aside, and copies the data from the other nodes as soon as they have a leader: check its disk",
			"error", damage, "kept", kept, "detail", rejoinDetail(damage))
	} else if kept != "" {
		c.Logger.Error("this node found damaged data and set it aside. "+remedyText[remedy]+". Check this node's disk", "error", damage, "kept", kept)
	}

	n, err := startOnce(ctx, c)
	if IsDamage(err) && kept != "" { // the number of attempts is bounded
		return startHealing(ctx, c, err)
	}
	return n, err
}

func rejoinDetail(damage error) string {
	if cluster.IsDivergence(damage) {
		return "The cause is a machine that went back to an older copy of its disk, so the cluster may have lost confirmed changes, such as revocations. " +
			"Keep the folder named in the field 'kept', which may be their only record, and run keystone doctor."
	}
	return "The repair is automatic, but this node's disk may be failing. The damaged files are in the folder named in the field 'kept'."
}

var remedyText = map[cluster.Remedy]string{
	cluster.RebuildState: "The node will rebuild the data from its Raft log. If log entries are missing, it will get the missing data from another node",
	cluster.NewLog:       "No changes were lost. The node continues with a new Raft log",
}

// recoveryAdvice tells the operator of a lone node how to get back as much data as possible.
func recoveryAdvice(c Config) string {
	found, _ := Inspect(c) // without it, the advice is to restore
	recoverCommand := "keystone cluster recover --data " + c.DataDir
	file, note := "BACKUP", ". BACKUP is the path of your backup file"
	var backedUp uint64
	for _, folder := range []string{c.Backup.Folder, c.DailyBackups, filepath.Join(c.DataDir, DailyBackupsName)} {
		if latest, ok := backup.Latest(folder, found.ClusterID); ok && latest.Index >= backedUp {
			file, note = filepath.Join(folder, latest.Name), ""
			backedUp = latest.Index
		}
	}

	if found.LastIndex > 0 && found.LastIndex >= backedUp && len(found.Missing) == 0 {
		return fmt.Sprintf("Check the disk, then run \"%s\". This recovers all changes that the node can still read, up to Raft log entry %d. Any later changes are lost", recoverCommand, found.LastIndex)
	}
	if found.LastIndex > 0 {
		return fmt.Sprintf("Check the disk, then run \"%s --with %s\"%s. The command combines your latest backup with the changes that the node can still read",
			recoverCommand, file, note)
	}

	return fmt.Sprintf("Check the disk, and move the data folder %s aside. Then restore your latest backup with \"keystone restore %s\"%s",
		c.DataDir, file, note)
}

// finishHealing waits until a healing node has caught up, and records that.
func (n *Node) finishHealing(ctx context.Context) {
	for n.cluster.Healing() && n.cluster.WaitReady(ctx) == nil {
		if err := n.cluster.FinishHealing(); err != nil {
			n.config.Logger.Warn("cannot record that this node has healed", "error", err,
				"detail", "This node has replaced its damaged data, but cannot mark the repair as finished, and will retry.")
			if wait.Sleep(ctx, jobsEvery) != nil {
				return
			}
			continue
		}

		n.config.Logger.Info("this node has healed: it has a new copy of the data")
		healed := iam.AuditEntry{
			At:     n.cluster.Now(),
			Type:   "cluster.node_healed",
			Actor:  iam.ActorSystem,
			Target: n.config.Name,
			Result: iam.AuditSuccess,
		}
		if _, err := n.proposals.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.RecordAudit{Entries: []iam.AuditEntry{healed}}); err != nil {
			n.config.Logger.Warn("cannot record in the audit log that this node has healed", "error", err,
				"detail", "This node has replaced its damaged data, but cannot record the repair in the audit log.")
		}
	}
}
