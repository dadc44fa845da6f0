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
		return <Note tone="good">Saved. Each remote site will end the sign-in blocks that you lifted when it imports its next data update (feed).</Note>;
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
			<p>This cluster was restored from a backup, which undid some revocations. To keep the affected people out, sites have blocked them from signing in. First repeat those revocations in this cluster. Then lift the blocks.</p>
			<ul className="lines roomy">
				{data.people.map(({ id, username, sites, lifted }) => (
					<li key={id}>
						<span>
							{username ? <Link href={`/users?open=${id}`}>{username}</Link> : `${id} (no account here)`} <span className="quiet">{sites.join(", ")}</span>
						</span>
						{lifted ? <Badge tone="good">Block ends with each site's next update</Badge> : manages && username && <Actions actions={[lift("Unblock", `Unblock ${username} at every remote site? The sites blocked this person because restoring the backup brought back access that had been revoked. Revoke that access again first.`, { users: [id] })]} />}
					</li>
				))}
			</ul>
			{manages && data.people.some((person) => !person.lifted) && (
				<Actions actions={[lift("Unblock everybody", "Restoring the backup gave some people revoked access back, so remote sites blocked them. Unblock all these people? This includes people who are not listed here, because their site has not told this cluster about them yet. Blocks that a site's administrator added stay in place.", { everybody: true })]} />
			)}
		</Card>
	);
}
