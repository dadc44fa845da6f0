import type { ReactNode } from "react";
import { patiently, refusal, type Schemas, unanswered } from "../api/client";
import { runJob, showResult } from "./progress";
import { Note, Receipt } from "./state";
import { count } from "./time";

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

// eachRow does the same to several rows, one after the other.
export function eachRow<T>(rows: T[], name: (row: T) => string, done: string, change: (row: T) => Promise<object | undefined>): Promise<ReactNode> {
	return inBatches(rows, { size: 1, name, done, change: ([row]) => change(row as T) });
}

interface Batches<T> {
	size: number;
	name: (row: T) => string;
	done: string; // labels the counter
	change: (batch: T[]) => Promise<object | undefined>;
	summary?: () => string; // in place of the names of the changed rows
	concernsAll?: (error: unknown) => boolean; // such a refusal is about no row, and is thrown
}

// inBatches changes rows with a counter and a Stop button. A refusal doesn't stop the rest: the result names each one with its cause.
// The server refuses a whole batch because of one row, so a refused batch is halved until those rows are found.
export async function inBatches<T>(rows: T[], { size, name, done, change, summary, concernsAll }: Batches<T>): Promise<ReactNode> {
	const changed: string[] = [];
	const failed = new Map<string, string[]>(); // the names of the rows, by cause
	let effective: Schemas["Effective"] | undefined;
	const screen = location.href;
	let leftScreen = false;
	const batches = Array.from({ length: Math.ceil(rows.length / size) }, (_, i) => rows.slice(i * size, (i + 1) * size));
	const { done: tried } = await runJob(done, rows.length, async (job) => {
		const batch = batches.shift() ?? [];
		try {
			const answer: { effective?: Schemas["Effective"] } | undefined = await patiently(() => change(batch));
			effective = answer?.effective ? { ...answer.effective, pending_sites: allPending(effective?.pending_sites, answer.effective.pending_sites) } : effective;
			changed.push(...batch.map(name));
		} catch (error) {
			if (job.done === 0 && concernsAll?.(error)) {
				throw error;
			}
			if (batch.length > 1 && !unanswered(error)) {
				const half = Math.ceil(batch.length / 2);
				batches.unshift(batch.slice(0, half), batch.slice(half));
				return { finished: false };
			}
			const problem = refusal(error);
			const cause = problem?.details?.[0]?.message ?? problem?.error_description ?? "The server did not respond.";
			failed.set(cause, [...(failed.get(cause) ?? []), ...batch.map(name)]);
			job.stopped ||= unanswered(error); // the rest would fail too
		}
		leftScreen ||= location.href !== screen;
		job.done += batch.length;
		return { finished: job.done >= rows.length };
	});
	const result = (
		<div className="fields">
			{changed.length > 0 && <Receipt effective={effective}>{summary?.() ?? `${done}: ${listed(changed)}.`}</Receipt>}
			{tried < rows.length && (
				<Note tone="warn">
					Stopped after {count.format(tried)} of {count.format(rows.length)}. The rest is unchanged. Repeat the action to finish it.
				</Note>
			)}
			{failed.size > 0 && (
				<Note tone="bad">
					<p>
						{tried - changed.length} of {rows.length} failed:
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
	if (leftScreen) {
		showResult(result);
		return null;
	}
	return result;
}
