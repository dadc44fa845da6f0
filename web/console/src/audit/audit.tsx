import { Download } from "lucide-react";
import { Link } from "wouter";
import { api, call, must } from "../api/client";
import { userSource } from "../api/sources";
import { Actions } from "../ui/actions";
import { useAddress } from "../ui/address";
import { download } from "../ui/file";
import { type Filter, List } from "../ui/list";
import { Facts, Sheet } from "../ui/sheet";
import { Empty, Loaded, Trouble, Note } from "../ui/state";
import { Clock, exactly } from "../ui/time";
import { ResultBadge, Sentence } from "./latest";
import { type AuditEvent, told, types } from "./words";

const hour = 3_600_000;

const spans: [value: string, label: string, hours: number][] = [
	["hour", "Last hour", 1],
	["day", "Last 24 hours", 24],
	["week", "Last 7 days", 24 * 7],
];

// since is the beginning of a span, by the minute: else each look at the screen would be another question to the server.
function since(span: string): string | undefined {
	const hours = spans.find(([value]) => value === span)?.[2];
	return hours === undefined ? undefined : new Date(Math.floor((Date.now() - hours * hour) / 60_000) * 60_000).toISOString();
}

// placeOf is by what an event is found again. Many events may have the same time.
const placeOf = (event: AuditEvent) => `${event.sequence}@${event.time}`;

// startOfDay is in this computer's time zone, like the times in the list.
function startOfDay(date: string, daysLater = 0): string | undefined {
	const day = new Date(`${date}T00:00`);
	day.setDate(day.getDate() + daysLater);
	return day.getFullYear() >= 1970 && day.getFullYear() < 9999 ? day.toISOString() : undefined; // a year is short while it is typed
}

interface Filters {
	search?: string;
	user?: string;
	type?: string;
	result?: "success" | "refused";
	from?: string;
	to?: string;
	view?: "brief" | "sign_ins";
}

const offered: Filter[] = [
	{
		name: "view",
		label: "Without refreshes",
		options: [
			["sign_ins", "Only sign-ins"],
			["all", "Every entry"],
		],
	},
	{ name: "user", label: "Anybody", options: userSource },
	{ name: "span", label: "Any time", options: spans.map(([value, label]) => [value, label]) },
	{ name: "from", label: "From", options: "date" },
	{ name: "to", label: "To", options: "date" },
	{ name: "type", label: "Any event", options: types.map((type) => [type, type]) },
	{
		name: "result",
		label: "Any result",
		options: [
			["success", "Done"],
			["refused", "Refused"],
		],
	},
];

export function Audit() {
	const address = useAddress();
	const first = !address.get("page");
	const type = address.get("type") || undefined;
	const filters: Filters = {
		search: address.get("search") || undefined,
		user: address.get("user") || undefined,
		type,
		result: (address.get("result") || undefined) as Filters["result"],
		from: [since(address.get("span")), startOfDay(address.get("from"))].filter(Boolean).toSorted().at(-1),
		to: startOfDay(address.get("to"), 1),
		view: address.get("view") === "sign_ins" ? "sign_ins" : address.get("view") || type ? undefined : "brief",
	};
	const query = api.useQuery(
		"get",
		"/api/v1/admin/audit",
		{ params: { query: { ...filters, page: Number(address.get("page")) || 1, per_page: 25 } } },
		{ placeholderData: (before) => before, refetchInterval: first ? 15_000 : false },
	);
	const open = address.get("open");
	return (
		<>
			<List
				title="Audit log"
				search="Person, client, IP address or request"
				filters={offered}
				summary={query.data?.partial && <p className="hint">Only a part of the audit log was searched or counted, so there may be more events.</p>}
				query={query}
				rows={(page) => told(page.events)}
				id={placeOf}
				columns={[
					{
						name: "What happened",
						cell: (event) => (
							<>
								<Sentence event={event} /> <ResultBadge event={event} />
							</>
						),
					},
					{ name: "Address", wide: true, cell: (event) => <span className="unbroken">{event.ip_address}</span> },
					{ name: "Time", cell: (event) => <When at={event.time} /> },
				]}
				action={<Export filters={filters} />}
				empty={<Empty title="Nothing has happened yet" />}
			/>
			{open && <EventSheet key={open} place={open} close={() => address.set({ open: "" })} />}
		</>
	);
}

// Export downloads the events of all pages of the list. Only a file without gaps can be verified.
function Export({ filters }: { filters: Filters }) {
	const save = async (query: Filters, name: string) => download(await must(call.GET("/api/v1/admin/audit/export", { params: { query }, parseAs: "blob" })), name, "jsonl");
	const saveShown = async () => {
		await save(filters, "keystone-audit-filtered");
		return <Note>This file is filtered, so keystone audit verify can't check it. For that, download every entry.</Note>;
	};
	const saveAll = async () => {
		await save({}, "keystone-audit");
		return null;
	};
	return (
		<div className="stack">
			<Actions actions={[Object.values(filters).some(Boolean) && { label: "Export this view", icon: Download, run: saveShown }, { label: "Download every entry", icon: Download, run: saveAll }]} />
		</div>
	);
}

function When({ at }: { at: string }) {
	const today = new Date(at).toDateString() === new Date().toDateString();
	// On a phone, the line may break between the date and the time.
	return (
		<>
			{!today && <span className="unbroken">{new Date(at).toLocaleDateString("en", { dateStyle: "medium" })}</span>}{" "}
			<span className="unbroken">
				<Clock at={at} />
			</span>
		</>
	);
}

function EventSheet({ place, close }: { place: string; close: () => void }) {
	const [sequence, time = ""] = place.split("@");
	const from = new Date(time);
	const valid = !Number.isNaN(from.getTime());
	const to = valid ? new Date(from.getTime() + 1).toISOString() : undefined;
	const query = api.useQuery("get", "/api/v1/admin/audit", { params: { query: { from: time, to, per_page: 100 } } }, { enabled: valid, staleTime: Number.POSITIVE_INFINITY });
	return (
		<Sheet title="Event" close={close}>
			<Loaded query={query}>
				{({ events }) => {
					const event = events.find((event) => String(event.sequence) === sequence);
					const others = events.filter((other) => other !== event && event?.request_id && other.request_id === event.request_id);
					return event ? <Details event={event} others={others} /> : <Trouble error={{ error_description: "This event is no longer in the log." }} />;
				}}
			</Loaded>
		</Sheet>
	);
}

// Details shows an event, and what else the same request did.
function Details({ event, others }: { event: AuditEvent; others: AuditEvent[] }) {
	return (
		<>
			<p>
				<Sentence event={event} />
			</p>
			{event.result === "refused" && event.client_id && event.username && (
				<Link href={`/clients?${new URLSearchParams({ open: event.client_id, tab: "activity", explain: event.username })}`}>Explain this person's access to the application</Link>
			)}
			<Facts
				facts={[
					["Time", exactly(event.time)],
					["Type", event.type],
					["Result", event.result === "refused" ? <ResultBadge event={event} /> : "Done"],
					[event.result === "refused" ? "Reason" : "Changes", event.reason],
					["Cause", event.cause],
					["Application", event.client_id],
					["Actor", event.actor],
					["Target", event.target],
					["Count", event.count],
					["IP address", event.ip_address],
					["User agent", event.user_agent],
					["Request", event.request_id],
					["Import", event.import],
					["IDs of other refused requests counted in this event", event.other_request_ids],
					["Sequence number", event.sequence],
					["Hash", event.hash],
				]}
			/>
			{others.length > 0 && (
				<section aria-labelledby="others">
					<h3 id="others">Other events from the same request</h3>
					<ul className="lines">
						{others.map((other) => (
							<li key={other.sequence}>
								<span>
									<Sentence event={other} />
								</span>
							</li>
						))}
					</ul>
				</section>
			)}
			<p className="hint">Each entry contains the hash of the previous entry, so any change can be detected. Check the whole log with: keystone audit verify</p>
		</>
	);
}
