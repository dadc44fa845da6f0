import { api } from "../api/client";
import { Note } from "../ui/state";
import { Time, bytes, duration, exactly } from "../ui/time";

// ContinuousBackup shows nothing on a node without the setting. The card of the recovery kit makes the same request, and reports its errors.
export function ContinuousBackup() {
	const status = api.useQuery("get", "/api/v1/admin/backup/status", {}).data?.continuous;
	if (!status) {
		return null;
	}

	const { covered_from: from, covered_until: until, problem } = status;
	const waitedMinutes = Math.floor(status.wait_seconds / 60);

	return (
		<section className="card" aria-labelledby="continuous">
			<header>
				<h2 id="continuous">Continuous backup</h2>
			</header>
			<div className="body stack">
				{problem && <Note tone="bad">The continuous backup is failing: {problem}</Note>}
				{waitedMinutes > 0 && <Note tone="warn">A change has waited for {duration(waitedMinutes * 60)}, and is not backed up yet.</Note>}
				{from && until ? (
					<>
						<p>
							Covered period: {exactly(from)} to {exactly(until)}
						</p>
						<p>Size in PostgreSQL: {bytes(status.bytes)}</p>
						<p>
							Last test of the newest full backup: <Time at={status.tested_at} empty="not tested yet" />
						</p>
					</>
				) : (
					<p>This node can't confirm a covered period. The first full backup has not arrived, or the node can't read the database.</p>
				)}
				<p>
					To get a backup file, run <code>keystone backup extract FILE</code> with the recovery kit. For an earlier moment, add <code>--until TIME</code>.
				</p>
			</div>
		</section>
	);
}
