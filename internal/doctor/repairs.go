package doctor

import "time"

const (
	backupsForeign code = "backups_of_others"
	backupsFuture  code = "backups_in_future"
	clockSetBack   code = "clock_set_back"
)

var warningsOfRepairs = []text{
	{
		backupsForeign, warning, "Files in the backup folder that come from another cluster, or from before a restore or recovery: %d.",
		"This cluster ignores these backups, and never deletes them. Give each cluster its own folder, and move or delete the files that you no longer need.",
		"keystone backup list FOLDER", pageBackups,
	},
	{
		backupsFuture, warning, "Backups that are dated in the future: %d.",
		"Check the clock. If the clock is right, don't rely on the dates when you restore: the newest backup is the one with the highest log index.", "keystone backup list FOLDER", pageBackups,
	},
	{
		clockSetBack, warning, "The system clock of this node was set back, and the time that Keystone uses is still %s ahead of the system clock.",
		"Wait for twice that time difference: Keystone's time runs at half speed until the system clock has caught up. Codes from authenticator apps may be refused until then.",
		"", "operator/recovery.html#a-clock-was-ahead",
	},
}

func (e *examination) checkClock() {
	if ahead := e.local.TimeAhead.Round(time.Second); ahead > 0 {
		e.report(clockSetBack, ahead)
	}
}
