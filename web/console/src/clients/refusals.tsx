import { api } from "../api/client";
import { Card } from "../ui/page";
import { Loaded, Note } from "../ui/state";
import { Time } from "../ui/time";

// Refusals lists the latest token checks of a client that were refused or slow.
export function Refusals({ client }: { client: string }) {
	const query = api.useQuery("get", "/api/v1/admin/tokens/refusals", { params: { query: { client_id: client } } }, { refetchInterval: 10_000 });
	return (
		<Card title="Latest refusals">
			<Loaded query={query} size="6rem">
				{({ checks, counts, silent_nodes: silent }) => (
					<>
						{silent.length > 0 && <Note tone="warn">The checks of these nodes are missing, because they did not answer: {silent.join(", ")}.</Note>}
						{counts.length > 0 && <p className="quiet">Since the nodes started: {counts.map(({ reason, count }) => `${reason} (${count})`).join(", ")}.</p>}
						{checks.length === 0 && <p className="quiet">The nodes remember no refused or slow check.</p>}
						{checks.map((check, i) => (
							<div key={`${check.node} ${check.time} ${i}`}>
								<p>
									{check.explanation} {check.remedy}
								</p>
								<p className="hint">
									<Time at={check.time} /> · {check.reason} · request {check.request_id}
									{check.subject && ` · caller ${check.subject}`}
								</p>
							</div>
						))}
					</>
				)}
			</Loaded>
		</Card>
	);
}
