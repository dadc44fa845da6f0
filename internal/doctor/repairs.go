package doctor

import "time"

const (
	backupsForeign code = "backups_of_others"
	backupsFuture  code = "backups_in_future"
	clockSetBack   code = "clock_set_back"
)

var warningsOfRepairs = []text{
	{
		backupsForeign, warning, "%d {file|files} in the backup folder {is|are} not among this cluster's current backups. {It was|They were} written by another cluster, or before this cluster was restored or recovered.",
		"This cluster ignores these files and never deletes them. Give each cluster its own backup folder. Move or delete the files that you no longer need.",
		"keystone backup list FOLDER", pageBackups,
	},
	{
		backupsFuture, warning, "%d {backup is|backups are} dated in the future.",
		"Check this node's clock. If the clock is correct, don't rely on the dates of the backups. The newest backup is the one with the highest log index.", "keystone backup list FOLDER", pageBackups,
	},
	{
		clockSetBack, warning, "This node's system clock was set back. Keystone's own clock never goes backward, so it is still %s ahead.",
		"Wait until the two clocks agree again. Keystone's clock is ahead, so it runs at half speed: a lead of one minute is gone after two minutes. Until then, Keystone may refuse codes from authenticator apps.",
		"", "operator/recovery.html#a-clock-was-ahead",
	},
}

func (e *examination) checkClock() {
	if ahead := e.local.TimeAhead.Round(time.Second); ahead > 0 {
		e.report(clockSetBack, ahead)
	}
}
