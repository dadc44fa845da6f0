package doctor

import "time"

const (
	backupsForeign code = "backups_of_others"
	backupsFuture  code = "backups_in_future"
	clockSetBack   code = "clock_set_back"
)

var warningsOfRepairs = []text{
	{
		backupsForeign, warning, "%d {file|files} in the backup folder {comes|come} from another cluster, or from before a restore or recovery.",
		"This cluster ignores these files and never deletes them. Give each cluster its own backup folder. Move or delete the files that you no longer need.",
		"keystone backup list FOLDER", pageBackups,
	},
	{
		backupsFuture, warning, "%d {backup is|backups are} dated in the future.",
		"Check the clock. If it is right, these dates are wrong. To find the newest backup, look for the highest log index instead.", "keystone backup list FOLDER", pageBackups,
	},
	{
		clockSetBack, warning, "This node's system clock was set back. Keystone's own clock never goes backward, so it is still %s ahead.",
		"Wait until the system clock catches up. Keystone's clock now runs at half speed, so a difference of one minute disappears in two minutes. Until then, Keystone may refuse codes from authenticator apps.",
		"", "operator/recovery.html#a-clock-was-ahead",
	},
}

func (e *examination) checkClock() {
	if ahead := e.local.TimeAhead.Round(time.Second); ahead > 0 {
		e.report(clockSetBack, ahead)
	}
}
