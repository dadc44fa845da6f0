import { useQuery } from "@tanstack/react-query";
import { UserCheck } from "lucide-react";
import { Link } from "wouter";
import { call, must } from "../api/client";
import { useMay } from "../api/may";
import { type Action, Actions } from "../ui/actions";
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
		<Card title="Review after a restore">
			<p>This cluster was restored from a backup, which may have brought back access that you had revoked. As a precaution, remote sites have blocked the people below. Remove any access that a person should not have, then unblock that person.</p>
			{data.unreported_sites && <p>The list may be incomplete, because some sites have not yet confirmed any update that was created after the restore. Keystone is waiting for these sites: {data.unreported_sites.join(", ")}.</p>}
			<ul className="lines roomy">
				{data.people.map(({ id, username, sites, lifted }) => (
					<li key={id}>
						<span>
							{username ? <Link href={`/users?open=${id}`}>{username}</Link> : `${id} (no account here)`} <span className="quiet">{sites.join(", ")}</span>
						</span>
						{lifted ? <Badge tone="good">Will be unblocked when the sites get their next update</Badge> : manages && username && <Actions actions={[lift("Unblock", `Unblock ${username} at every remote site? This cluster was restored from a backup, so this person may have regained old credentials or permissions. Before you unblock them, remove any access that they should not have.`, { users: [id] })]} />}
					</li>
				))}
			</ul>
			{manages && data.people.some((person) => !person.lifted) && (
				<Actions actions={[lift("Unblock everybody", "Unblock everybody who was blocked because this cluster was restored from a backup? This includes people who are not in the list yet. First remove any access that they should not have. Blocks that a site's administrator added stay in place.", { everybody: true })]} />
			)}
		</Card>
	);
}
