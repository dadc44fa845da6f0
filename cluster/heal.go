package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/store"
)

// A member with a damaged log may have lost a vote that it gave or an entry that it acknowledged. Under its old ID it
// could vote twice in a term, or help to elect a leader that lacks a committed entry. So it heals like a node that has
// lost its disk: it takes a new ID and joins. To Raft, the old ID has crashed permanently. Only a leader that was
// elected without the old ID can replace it, and such a leader has every committed entry.

const (
	damagedPrefix = "damaged-"
	damagedTime   = "20060102T150405.000Z"
	// maxDamagedCopies limits the space that repairs use on a failing disk. It is both the number of copies that are
	// kept after healing, and the number of consecutive attempts to heal.
	maxDamagedCopies = 3
)

// damagedName matches the folders that newDamagedFolder makes. No other folder is ever deleted.
var damagedName = regexp.MustCompile(`^` + damagedPrefix + `\d{8}T\d{6}\.\d{3}Z$`)

// ErrNoPeers means that no other node could elect a leader and send a copy of the data.
var ErrNoPeers = errors.New("this node knows of no other voting node to copy the data from")

// healing is stored in cluster.json from the time the data is set aside until the node has caught up.
type healing struct {
	Attempts int      `json:"attempts"`
	Peers    []string `json:"peers"` // addresses to join
	// Kept is the folder with the damaged state file, while the node still has its log.
	Kept string `json:"kept,omitempty"`
}

// setAside moves the log and the state file of a stopped, damaged node into a subfolder, and returns that folder. At
// its next start, the node joins its cluster as a new member. Only the name, the folder and the addresses in c are
// used. If the error is ErrNoPeers, nothing was changed.
func setAside(c Config, statePath string, damage error) (kept string, err error) {
	c = c.withDefaults()
	d, err := openDataDir(c.DataDir, c.Name)
	if err != nil {
		return "", err
	}

	old := d.now()
	peers := old.healingPeers(&c, damage)
	if len(peers) == 0 {
		return "", ErrNoPeers
	}

	next, err := old.nextHealing(peers)
	if err != nil {
		return "", err
	}
	if kept, err = d.moveData(statePath, damage); err != nil {
		return "", cannotMove(err)
	}

	return kept, d.write(location{
		Format:     placeFormat,
		NodeID:     newNodeID(old.Name),
		Name:       old.Name,
		NoVote:     old.NoVote,
		Replaces:   old.Replaces,
		Recoveries: old.Recoveries,
		Healing:    next,
	})
}

func cannotMove(err error) error {
	return fmt.Errorf("the damaged files cannot be moved aside (%w). Check the disk, then start the node again", err)
}

// nextHealing counts another attempt, and refuses if there were too many.
func (p location) nextHealing(peers []string) (*healing, error) {
	next := &healing{Attempts: 1, Peers: peers}
	if p.Healing != nil {
		next.Attempts += p.Healing.Attempts
	}
	if next.Attempts > maxDamagedCopies {
		return nil, fmt.Errorf("%d automatic repairs in a row have not helped. This node's disk is probably failing. Save the data folder, and replace the disk. "+
			"Then start this node on an empty folder with --join. If most nodes are lost, run keystone cluster recover on the saved folder instead", maxDamagedCopies)
	}
	return next, nil
}

// healingPeers returns where to find the cluster again, or nothing if this node was its only voter.
func (p location) healingPeers(c *Config, damage error) (addresses []string) {
	if found, _ := errors.AsType[divergence](damage); len(found.peers) > 0 {
		return found.peers
	}
	if p.Healing != nil && (len(p.Healing.Peers) > 0 || len(p.Members) == 0) {
		return p.Healing.Peers
	}

	if len(p.Members) > 0 {
		for _, m := range p.Members {
			// A node that has diverged can't rely on its list to tell who votes.
			if (m.Voter || IsDivergence(damage)) && m.Name != p.Name {
				addresses = append(addresses, m.Address)
			}
		}
		return addresses
	}

	// Earlier releases did not write the members down.
	for _, s := range p.Initial {
		if nameOf(s.ID) != p.Name {
			addresses = append(addresses, s.Address)
		}
	}
	return append(addresses, c.otherAddresses()...)
}

// otherAddresses returns the addresses in Initial and Join, without this node's own.
func (c *Config) otherAddresses() (addresses []string) {
	for _, p := range (&self{config: c, advertise: cmp.Or(c.Advertise, c.Bind)}).others() {
		addresses = append(addresses, p.Address)
	}
	return addresses
}

// joinOnly keeps a healing node from forming a cluster. If all members were damaged, it would be an empty one that looks healthy.
func (c Config) joinOnly(h *healing) Config {
	if h != nil {
		c.Initial, c.Join = nil, append(c.otherAddresses(), h.Peers...)
	}
	return c
}

// moveData sets the log and the state file aside, and returns their folder. It moves the log first. A crash at any
// later point leaves a member without its log, which counts as damage, so the old ID never runs again.
func (d *dataDir) moveData(statePath string, damage error) (string, error) {
	if err := d.joined(); err != nil {
		return "", err
	}

	if h := d.now().Healing; h != nil && damagedName.MatchString(h.Kept) && isEmptyState(statePath) {
		// The node has been waiting for a state, so its log belongs with the state file that it set aside.
		kept := &dataDir{path: filepath.Join(d.path, h.Kept)}
		if exists(filepath.Dir(kept.logFile())) && !exists(kept.logFile()) {
			return kept.path, d.moveLog(kept)
		}
	}

	kept, err := d.newDamagedFolder()
	if err != nil {
		return "", err
	}

	if found, diverged := errors.AsType[divergence](damage); diverged {
		if err := kept.markLostChanges(found); err != nil {
			return "", err
		}
	}

	if err := d.moveLog(kept); err != nil {
		return "", err
	}
	return kept.path, moveFile(statePath, filepath.Join(kept.path, filepath.Base(statePath)))
}

func (d *dataDir) moveLog(to *dataDir) error {
	if err := moveFile(d.logFile(), to.logFile()); err != nil {
		return err
	}
	return moveFile(markPath(d.logFile()), markPath(to.logFile()))
}

// newDamagedFolder makes a subfolder for damaged files. Its name sorts last even if the clock was ahead at an earlier repair,
// so that it is not the first to be deleted.
func (d *dataDir) newDamagedFolder() (*dataDir, error) {
	at := time.Now().UTC()
	for _, name := range damagedCopies(d.path) {
		if other, err := time.Parse(damagedPrefix+damagedTime, name); err == nil && at.Sub(other) < time.Millisecond {
			at = other.Add(time.Millisecond)
		}
	}

	kept := &dataDir{path: filepath.Join(d.path, damagedPrefix+at.Format(damagedTime))}
	if err := os.MkdirAll(filepath.Dir(kept.logFile()), 0o700); err != nil {
		return nil, err
	}
	if err := errors.Join(kept.write(d.now()), store.SyncDir(d.path)); err != nil {
		return nil, errors.Join(err, os.RemoveAll(kept.path))
	}
	return kept, nil
}

// moveFile renames a file if it exists, and syncs both folders.
func moveFile(from, to string) error {
	if err := os.Rename(from, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(store.SyncDir(filepath.Dir(to)), store.SyncDir(filepath.Dir(from)))
}

// Healing tells whether this node has set damaged data aside and FinishHealing was not called yet.
func (n *Node) Healing() bool { return n.self.dir.now().Healing != nil }

// FinishHealing records that the node has caught up, and deletes all but the latest damaged copies. Call it after WaitReady.
func (n *Node) FinishHealing() error {
	if err := n.recordMembers(); err != nil {
		return err
	}

	copies := slices.DeleteFunc(n.DamagedCopies(), n.self.dir.holdsLostChanges)
	for _, name := range copies[:max(0, len(copies)-maxDamagedCopies)] {
		if err := os.RemoveAll(filepath.Join(n.self.dir.path, name)); err != nil {
			n.config.Logger.Warn("cannot delete an old copy of damaged data", "error", err)
		}
	}
	return n.self.dir.change(func(p *location) { p.Joined, p.Healing = true, nil })
}

// DamagedCopies names the subfolders of the data folder that hold damaged data, the oldest first.
func (n *Node) DamagedCopies() []string { return damagedCopies(n.self.dir.path) }

// IsDamagedCopy tells whether an entry of a data folder holds damaged data that a repair has set aside.
func IsDamagedCopy(e fs.DirEntry) bool { return e.IsDir() && damagedName.MatchString(e.Name()) }

func damagedCopies(folder string) (names []string) {
	entries, _ := os.ReadDir(folder) // an unreadable folder also causes errors elsewhere
	for _, e := range entries {
		if IsDamagedCopy(e) {
			names = append(names, e.Name())
		}
	}
	return names
}

// keepMembersRecorded copies the membership into cluster.json, where the node finds it when neither the state nor the log can
// be trusted.
func (n *Node) keepMembersRecorded(ctx context.Context) {
	for running := true; running; {
		running = waitFor(ctx, n.config.Timings.Retry)
		_ = n.recordMembers() // tried again, as on a full disk
	}
}

func (n *Node) recordMembers() error {
	if !n.members.has(n.self.nodeID) { // a new node is still replaying old memberships
		return nil
	}
	members := membersOf(n.members.servers())
	if p := n.self.dir.now(); slices.Equal(members, p.Members) && p.Checksum != "" {
		return nil
	}
	return n.self.dir.change(func(p *location) { p.Members = members })
}

func membersOf(servers []raft.Server) (members []Member) {
	for _, s := range servers {
		members = append(members, Member{nameOf(string(s.ID)), string(s.Address), s.Suffrage == raft.Voter})
	}
	return members
}
