import { type ReactNode, useState, useSyncExternalStore } from "react";
import { Note } from "./state";
import { count } from "./time";

// Job is work that needs many requests. It goes on while the administrator looks at other screens.
export interface Job {
	label: string;
	done: number;
	total: number;
	stopped: boolean;
}

const storageKey = "keystone.unfinished";
const listeners = new Set<() => void>();
let jobs: Job[] = [];
let results: ReactNode[] = [];

// These jobs were running when the page was reloaded.
const interrupted: Job[] = JSON.parse(sessionStorage.getItem(storageKey) ?? "[]");
sessionStorage.removeItem(storageKey);

// Leaving the page ends the requests, and with them the jobs. So the jobs are noted before that.
function askBeforeLeaving(event: Event): void {
	sessionStorage.setItem(storageKey, JSON.stringify(jobs));
	event.preventDefault();
}

function publish(running: Job[]): void {
	jobs = [...running];
	if (jobs.length > 0) {
		addEventListener("beforeunload", askBeforeLeaving);
	} else {
		removeEventListener("beforeunload", askBeforeLeaving);
	}
	listeners.forEach((changed) => changed());
}

function subscribe(changed: () => void): () => void {
	listeners.add(changed);
	return () => listeners.delete(changed);
}

// runJob shows a counter and a Stop button until step says that it has finished. step counts its work in job.done.
export async function runJob(label: string, total: number, step: (job: Job) => Promise<{ finished: boolean }>): Promise<Job> {
	const job = { label, done: 0, total, stopped: false };
	publish([...jobs, job]);
	try {
		while (!job.stopped) {
			if ((await step(job)).finished) {
				sessionStorage.removeItem(storageKey); // the administrator may have chosen to stay
				return { ...job, stopped: false };
			}
			publish(jobs);
		}
		return job;
	} finally {
		publish(jobs.filter((other) => other !== job));
	}
}

function publishResults(next: ReactNode[]): void {
	results = next;
	publish(jobs);
}

// showResult puts the result of a job in place of its counter, for an administrator who has left the job's screen.
export const showResult = (result: ReactNode) => publishResults([...results, result]);

const counter = ({ label, done, total }: Job) => `${label}: ${count.format(done)} of ${count.format(total)}`;

// Progress shows the running jobs above every screen.
export function Progress() {
	const running = useSyncExternalStore(subscribe, () => jobs).filter(({ total }) => total > 1);
	const finished = useSyncExternalStore(subscribe, () => results);
	const [unfinished, setUnfinished] = useState(interrupted);
	const stop = (job: Job) => {
		job.stopped = true;
		publish(jobs);
	};
	return (
		<>
			{unfinished.length > 0 && (
				<Note tone="warn">
					<p>The page was reloaded before an action had finished. {unfinished.map(counter).join(". ")}. Repeat the action to finish it.</p>
					<button type="button" onClick={() => setUnfinished([])}>
						Dismiss
					</button>
				</Note>
			)}
			{finished.map((result, i) => (
				<section key={i} className="job" aria-label="Result of an earlier action">
					{result}
					<button type="button" onClick={() => publishResults(results.toSpliced(i, 1))}>
						Dismiss
					</button>
				</section>
			))}
			{running.map((job, i) => (
				<section key={i} className="job" aria-label="Progress">
					<span>{counter(job)}</span>
					<progress aria-label={job.label} value={job.done} max={job.total} />
					<button type="button" disabled={job.stopped} onClick={() => stop(job)}>
						{job.stopped ? "Stopping…" : "Stop"}
					</button>
				</section>
			))}
		</>
	);
}
