import { CircleCheck, Info, TriangleAlert } from "lucide-react";
import { createContext, type ReactNode, useContext } from "react";
import { base } from "../api/base";
import { causeOf, refusal, type Schemas } from "../api/client";
import { outcomeOf } from "../api/outcome";
import { signedOut } from "../api/session";
import { counted, exactly } from "./time";

export type Tone = "good" | "warn" | "bad" | "plain";

const signs = { good: CircleCheck, warn: TriangleAlert, bad: TriangleAlert, plain: Info };

export function Note({ tone = "plain", children }: { tone?: Tone; children: ReactNode }) {
	const Sign = signs[tone];
	return (
		<div className={`note ${tone}`} role={tone === "bad" ? "alert" : "status"}>
			<Sign aria-hidden />
			<div>{children}</div>
		</div>
	);
}

export function Badge({ tone = "plain", children }: { tone?: Tone | "accent"; children: ReactNode }) {
	return <span className={`badge ${tone}`}>{children}</span>;
}

export function Badges({ names, empty }: { names: string[]; empty?: string }) {
	return names.length > 0 ? (
		<span className="badges">
			{names.map((name) => (
				<Badge key={name}>{name}</Badge>
			))}
		</span>
	) : (
		<span className="quiet">{empty}</span>
	);
}

// Trouble says what the API says, with the id by which the request can be found in the logs.
export function Trouble({ error, again }: { error: unknown; again?: () => void }) {
	const problem = refusal(error);
	const outcome = outcomeOf(error);
	return (
		<Note tone="bad">
			<p>
				{outcome && <strong>{outcome.verdict} </strong>}
				{!(problem && outcome?.replacesRefusal) && causeOf(error)}
			</p>
			{problem?.details && (
				<ul>
					{problem.details.map((detail) => (
						<li key={detail.field}>
							{detail.field.replaceAll("_", " ")}: {detail.message}
						</li>
					))}
				</ul>
			)}
			{error === signedOut && (
				<a href={`${base}/login`} target="_blank" rel="noreferrer">
					Sign in in another tab
				</a>
			)}
			{problem?.request_id && <p className="small">Request {problem.request_id}</p>}
			{again && (
				<button type="button" onClick={again}>
					Try again
				</button>
			)}
		</Note>
	);
}

interface Asked<T> {
	data: T | undefined;
	isError: boolean;
	error: unknown;
	refetch: () => unknown;
}

// IsGone tells the parts of a page that the page has already said that its row is gone.
const IsGone = createContext(false);

// Loaded shows what a query has, or its place while it loads, or what went wrong.
export function Loaded<T>({ query, size = "8rem", children }: { query: Asked<T>; size?: string; children: (data: T) => ReactNode }) {
	const wasSaid = useContext(IsGone);
	if (query.data !== undefined) {
		const isGone = refusal(query.error)?.error === "not_found";
		return (
			<IsGone value={isGone || wasSaid}>
				{isGone && !wasSaid && <Note tone="bad">This was deleted or renamed after you opened it. What you see is out of date.</Note>}
				{children(query.data)}
			</IsGone>
		);
	}
	if (query.isError) {
		return <Trouble error={query.error} again={() => query.refetch()} />;
	}
	return <Skeleton size={size} />;
}

export const Skeleton = ({ size }: { size: string }) => <div className="skeleton" style={{ blockSize: size }} aria-busy="true" aria-label="Loading" role="status" />;

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
	return (
		<div className="empty">
			<p>
				<strong>{title}</strong>
			</p>
			{children}
		</div>
	);
}

// confirmation says how many nodes have confirmed a change. The other nodes refuse requests until they have caught up.
export function confirmation({ nodes }: Schemas["Effective"]): string {
	const [confirmed, all] = nodes.split("/");
	return confirmed === all ? "All nodes of this cluster have confirmed the change." : `${confirmed} of ${all} nodes have confirmed the change. Each remaining node refuses all requests until it has received the change.`;
}

// Receipt reports a change, and whether it is in force everywhere.
export function Receipt({ effective, children }: { effective?: Schemas["Effective"]; children?: ReactNode }) {
	return (
		<Note tone={effective?.pending_sites ? "warn" : "good"}>
			{children}
			{effective && (
				<>
					{children && " "}
					{confirmation(effective)}
					<Pending sites={effective.pending_sites} />
				</>
			)}
		</Note>
	);
}

// Pending names the sites at which a revocation does not hold yet.
export function Pending({ sites }: { sites?: Schemas["PendingSites"] }) {
	if (!sites) {
		return null;
	}
	const names = sites.first.slice(0, 5).map(({ name }) => name);
	const more = sites.count > names.length ? ` and ${sites.count - names.length} more` : "";
	return ` Pending at ${counted(sites.count, "remote site")}: ${names.join(", ")}${more}. Each site applies the change when it gets its next update from this cluster. Without an update, a site can keep allowing access until ${exactly(sites.deadline)} at the latest.`;
}

export function Warnings({ warnings = [] }: { warnings?: string[] }) {
	return warnings.map((warning) => (
		<Note key={warning} tone="warn">
			{warning}
		</Note>
	));
}
