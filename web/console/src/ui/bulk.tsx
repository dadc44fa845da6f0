import type { ReactNode } from "react";
import { patiently, refusal, type Schemas } from "../api/client";
import { Note, Receipt } from "./state";

const named = 5;

// listed names the first few, and counts the rest.
export const listed = (names: string[]) => new Intl.ListFormat("en").format(names.length > named + 1 ? [...names.slice(0, named), `${names.length - named} more`] : names);

type PendingSites = Schemas["PendingSites"] | undefined;

// allPending joins what two answers say: each row can be at other sites.
function allPending(a: PendingSites, b: PendingSites): PendingSites {
	if (!a || !b) {
		return a ?? b;
	}
	const first = [...new Map([...a.first, ...b.first].map((site) => [site.name, site])).values()].toSorted((x, y) => Date.parse(y.deadline) - Date.parse(x.deadline));
	return { first, count: Math.max(a.count, b.count, first.length), deadline: first[0]?.deadline ?? b.deadline };
}

// eachRow does the same to several rows, one after the other. A refusal doesn't stop the rest: the result names each one with its cause.
export async function eachRow<T>(rows: T[], name: (row: T) => string, done: string, change: (row: T) => Promise<object | undefined>): Promise<ReactNode> {
	const changed: string[] = [];
	const failed = new Map<string, string[]>(); // the names of the rows, by cause
	let effective: Schemas["Effective"] | undefined;
	for (const row of rows) {
		try {
			const answer: { effective?: Schemas["Effective"] } | undefined = await patiently(() => change(row));
			effective = answer?.effective ? { ...answer.effective, pending_sites: allPending(effective?.pending_sites, answer.effective.pending_sites) } : effective;
			changed.push(name(row));
		} catch (error) {
			const problem = refusal(error);
			const cause = problem?.details?.[0]?.message ?? problem?.error_description ?? "The server did not respond.";
			failed.set(cause, [...(failed.get(cause) ?? []), name(row)]);
		}
	}
	return (
		<div className="fields">
			{changed.length > 0 && (
				<Receipt effective={effective}>
					{done}: {listed(changed)}.
				</Receipt>
			)}
			{failed.size > 0 && (
				<Note tone="bad">
					<p>
						{rows.length - changed.length} of {rows.length} failed:
					</p>
					<ul>
						{[...failed].map(([cause, names]) => (
							<li key={cause}>
								{names.join(", ")}: {cause}
							</li>
						))}
					</ul>
				</Note>
			)}
		</div>
	);
}
