package cluster

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
)

// lostChangesFile marks a damaged copy that was set aside because of a divergence, and says why.
const lostChangesFile = "lost-changes"

// divergence means that this node's history is not the cluster's, because some machine went back to an older copy of its disk. The node
// heals as from damage. But its files are intact, and may be the only record of confirmed changes.
type divergence struct {
	reason string
	peers  []string // where the cluster is, if this node's own list of members is outdated
}

func (d divergence) Error() string { return d.reason }

// IsDivergence tells whether a node has given up its data because a machine was rolled back, and not because a file is damaged.
func IsDivergence(err error) bool { return errors.As(err, new(divergence)) }

// HoldsLostChanges tells whether a subfolder of a data folder may have confirmed changes that the cluster lacks. Only a person may decide
// to delete it.
func HoldsLostChanges(path string) bool { return exists(filepath.Join(path, lostChangesFile)) }

func (d *dataDir) markLostChanges(found divergence) error {
	return atomicfile.Write(filepath.Join(d.path, lostChangesFile), []byte(found.reason+"\n"), 0o600)
}

func (d *dataDir) holdsLostChanges(name string) bool {
	return HoldsLostChanges(filepath.Join(d.path, name))
}

func (d *dataDir) withLostChanges(copies []string) []string {
	return slices.DeleteFunc(slices.Clone(copies), func(name string) bool { return !d.holdsLostChanges(name) })
}
