import { useQuery } from "@tanstack/react-query";
import { Link } from "wouter";
import { call, must } from "../api/client";
import { Card } from "../ui/page";
import { Loaded } from "../ui/state";
import { Time } from "../ui/time";
import { ResultBadge, Sentence } from "./latest";
import { type AuditEvent, told } from "./words";

const mostEvents = 25;

type Filter = { search?: string; actor?: string; target?: string; client_id?: string; view?: "sign_ins" };

// latestEvents returns the newest events that match any of the filters, and whether a search stopped before its page was full.
async function latestEvents(filters: Filter[]): Promise<{ events: AuditEvent[]; partial: boolean }> {
	const pages = await Promise.all(filters.map((filter) => must(call.GET("/api/v1/admin/audit", { params: { query: { ...filter, view: filter.view ?? "brief", per_page: mostEvents } } }))));
	const bySequence = new Map(pages.flatMap(({ events }) => events).map((event) => [event.sequence, event]));
	const events = [...bySequence.values()].toSorted((a, b) => b.sequence - a.sequence).slice(0, mostEvents);
	return { events, partial: pages.some((page) => page.partial && page.next_cursor && page.events.length < mostEvents) };
}

// History is what a user, client, group or site did last, and what was done to them.
export function History({ id, isClient = false, signsIn = false }: { id: string; isClient?: boolean; signsIn?: boolean }) {
	// Unlike the other IDs, a client ID is an ordinary word: a search for "stock" also finds the scope read:stock.
	const filters: Filter[] = isClient ? [{ actor: id }, { target: id }, { client_id: id }] : [{ search: id }];
	if (isClient || signsIn) {
		filters.push({ ...filters.at(-1), view: "sign_ins" }); // the brief view leaves out single sign-on
	}
	const query = useQuery({ queryKey: ["history", filters], queryFn: () => latestEvents(filters) });
	return (
		<Card title="History" aside={<Link href={`/audit?search=${encodeURIComponent(id)}`}>Search the audit log</Link>}>
			<Loaded query={query} size="10rem">
				{({ events, partial }) => (
					<>
						{events.length > 0 ? <EventLines events={events} /> : <p className="quiet">No events to show.</p>}
						{events.some(({ type }) => type === "user.attributes_changed") && <p className="hint">The log outlives an erased person, so it has an attribute's value only if a claim reads it as a number or as yes or no.</p>}
						{partial && <p className="hint">Only the newest part of the audit log was searched.</p>}
					</>
				)}
			</Loaded>
		</Card>
	);
}

export function EventLines({ events }: { events: AuditEvent[] }) {
	return (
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
	);
}
