package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Nothing here needs a version rule, because no command of the previous version can create a robot.

// checkRobots looks at the rows that a command has written, so that no command can forget what a robot is.
func checkRobots(tx *store.Tx, cmd Command, changes []store.Change) error {
	if _, isFeed := cmd.(*AdvanceFeed); isFeed { // it has no robots, and must never be refused
		return nil
	}
	return access.CheckRobotRows(&tx.Reader, changes)
}

// endKeysOfRobot ends the keys of a robot that is moved, because its former organization knows them. It also notices
// a lock-down that comes from an import or a restore.
func endKeysOfRobot(tx *store.Tx, old, next iam.User) {
	if old.Robot && (isMoved(old, next) || becomesLockedDown(old.Hold, next.Hold)) {
		removeAPIKeys(tx, old.ID, func(iam.APIKey) bool { return true })
	}
}

// endRobotKeysAt ends the robots' keys for an API that is locked down, and those for a deleted API with the same
// client ID. There may be too many to delete in one command.
func endRobotKeysAt(tx *store.Tx, m Meta, old, n iam.Client, c clientCause) {
	ends := !old.IsAPI() || c.lockDown || becomesLockedDown(old.Hold, n.Hold)
	if ends && n.IsAPI() && tx.HasRobots() {
		marks := tx.RuleMarks(n.ID)
		marks.RobotKeys = m.Index
		tx.PutRuleMarks(marks)
	}
}

func becomesLockedDown(old, next iam.Hold) bool {
	return next == iam.HoldLockedDown && old != iam.HoldLockedDown
}

// checkImportedRobot refuses a robot's row that brings what only people have.
func checkImportedRobot(r ImportedUser) error {
	hasCredentials := len(r.Apps)+len(r.Factors)+len(r.Links)+len(r.SSHKeys) > 0
	if r.User.Robot && (hasCredentials || r.Administers || !r.Posix.IsZero()) {
		return iam.Invalid("is_robot", "can't be set for a user who has second factors, connected accounts, "+
			"SSH keys or a Linux account, or who administers an organization")
	}
	return nil
}
