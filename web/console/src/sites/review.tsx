import { useQuery } from "@tanstack/react-query";
import { UserCheck } from "lucide-react";
import { Link } from "wouter";
import { call, must } from "../api/client";
import { useMay } from "../api/may";
import type { Action } from "../ui/action";
import { Actions } from "../ui/actions";
import { Card } from "../ui/page";
import { Badge, Note } from "../ui/state";

const lift = (label: string, question: string, body: { users?: string[]; everybody?: boolean }): Action => ({
	label,
	icon: UserCheck,
	question,
	run: async () => {
		await must(call.POST("/api/v1/admin/site-review/lift", { body }));
		return <Note tone="good">Saved. Each remote site lifts the block when it gets its next update from this cluster.</Note>;
	},
});

// Review lists the people whom sites have blocked after a restore of the center. It is empty while there are none.
export function Review({ manages }: { manages: boolean }) {
	const { data } = useQuery({ queryKey: ["site review"], queryFn: () => must(call.GET("/api/v1/admin/site-review")), enabled: useMay()("read:users") });
	if (!data || data.people.length === 0) {
		return null;
	}
	return (
		<Card title="People who were blocked after a restore">
			<p>This cluster was restored from a backup. The restore gave the people below access that they had lost, so remote sites have blocked them as a precaution. Remove any access that a person should not have, then unblock that person.</p>
			{data.unreported_sites && <p>More people may be blocked at the following sites, which have not yet reported receiving an update since the restore: {data.unreported_sites.join(", ")}.</p>}
			<ul className="lines roomy">
				{data.people.map(({ id, username, sites, lifted }) => (
					<li key={id}>
						<span>
							{username ? <Link href={`/users?open=${id}`}>{username}</Link> : `${id} (no account here)`} <span className="quiet">{sites.join(", ")}</span>
						</span>
						{lifted ? <Badge tone="good">Will be unblocked when the sites get their next update</Badge> : manages && username && <Actions actions={[lift("Unblock", `Unblock ${username} at every remote site? This person was blocked because the restore may have given them back old credentials or permissions. First remove any access that they should not have.`, { users: [id] })]} />}
					</li>
				))}
			</ul>
			{manages && data.people.some((person) => !person.lifted) && (
				<Actions actions={[lift("Unblock everybody", "Unblock everybody who was blocked because of the restore? First repeat all revocations that were made after the backup, even for people who are not listed here. Once you unblock everybody, sites that have had no update since the restore won't block anybody automatically. Blocks that a site's administrator added stay in place.", { everybody: true })]} />
			)}
		</Card>
	);
}
