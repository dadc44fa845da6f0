import { Link } from "wouter";
import { api } from "../api/client";
import { Card } from "../ui/page";
import { Loaded } from "../ui/state";
import { Time } from "../ui/time";
import { ResultBadge, Sentence } from "./latest";
import { told } from "./words";

// History is what a user, client, group or site did last, and what was done to them.
export function History({ id }: { id: string }) {
	const query = api.useQuery("get", "/api/v1/admin/audit", { params: { query: { search: id, view: "brief", per_page: 25 } } });
	return (
		<Card title="History" aside={<Link href={`/audit?search=${encodeURIComponent(id)}`}>Show all in the audit log</Link>}>
			<Loaded query={query} size="10rem">
				{({ events }) =>
					events.length > 0 ? (
						<ul className="lines">
							{told(events).map((event) => (
								<li key={event.sequence}>
									<span>
										<Sentence event={event} /> <ResultBadge event={event} />
									</span>
									<Time at={event.time} />
								</li>
							))}
						</ul>
					) : (
						<p className="quiet">No events to show.</p>
					)
				}
			</Loaded>
		</Card>
	);
}
