package upgradecmd

import (
	"errors"

	"github.com/keystone-auth/keystone/internal/ops/backup"
)

const migrationSteps = "The data is in a format from before release 0.12.0. " +
	`If the nodes run 0.12.0 and hold an upgrade, run "keystone upgrade finish" first, ` +
	"and then upgrade them one at a time. Otherwise stop all nodes, install the new program, and start them."

// refuseComparison names the next step if the hashes of two programs may differ for a known reason. The program that
// compares them would call any difference a bug.
func refuseComparison(replay backup.Replay) error {
	const checkAlone = `To check the data, run the new program itself with "upgrade check" and no other argument`
	switch {
	case replay.NeedsMigration:
		return errors.New("the two programs can't be compared. " + migrationSteps + " " + checkAlone)
	case replay.Inexact:
		return errors.New("the two programs can't be compared, because the Raft log still has entries from before " +
			"release 0.12.0. That doesn't hinder the upgrade, which removes them. " + checkAlone)
	}
	return nil
}
