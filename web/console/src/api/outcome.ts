import type { Middleware } from "openapi-fetch";

// One save can be several requests. If it fails in an outage, what came of those requests tells what was saved.

// Tally counts the changes that this tab has sent.
interface Tally {
	made: number;
	unanswered: number;
	explained: number; // Keystone has answered that it is unavailable, and its own sentence says what became of the change
}

const tally: Tally = { made: 0, unanswered: 0, explained: 0 };

const changesNothing = /(preview|explain|test|test-\w+)$/;
const isChange = (request: Request, path: string) => request.method !== "GET" && !changesNothing.test(path);

// A refusal with one of these rules comes before the node has changed anything.
const rulesBeforeChange = ["not_started", "busy", "clock_wrong"];

export const tallying: Middleware = {
	async onResponse({ request, schemaPath, response }) {
		const isOutage = [502, 503, 504].includes(response.status);
		const problem = isOutage ? await response.clone().json().catch(() => undefined) : undefined;

		if (isChange(request, schemaPath) && response.ok) {
			tally.made++;
		} else if (isChange(request, schemaPath) && isOutage && !rulesBeforeChange.includes(problem?.rule)) {
			tally[problem?.error === "temporarily_unavailable" ? "explained" : "unanswered"]++;
		}

		if (isOutage && !problem) {
			throw new Error(`A proxy has answered in Keystone's place, with status ${response.status}.`);
		}
	},
	onError({ request, schemaPath }) {
		if (isChange(request, schemaPath)) {
			tally.unanswered++;
		}
	},
};

// Outcome is the console's verdict on a save. Keystone's sentence is about a single request, and could contradict a verdict on several.
interface Outcome {
	verdict: string;
	replacesRefusal: boolean;
}

const beginnings = new WeakMap<object, Tally>();
const outcomes = new WeakMap<object, Outcome>();

export function beginSave(save: object): void {
	beginnings.set(save, { ...tally });
}

// interruptSave records what a save had achieved when an outage ended it with this error.
export function interruptSave(save: object, error: object): void {
	const before = beginnings.get(save) ?? tally;
	if (tally.unanswered > before.unanswered) {
		outcomes.set(error, { verdict: "Keystone has not confirmed your change. When it works again, check whether the change was saved.", replacesRefusal: true });
	} else if (tally.made > before.made) {
		outcomes.set(error, { verdict: "A part of your change was saved, but Keystone could not finish. When it works again, check the result.", replacesRefusal: true });
	} else if (tally.explained === before.explained) {
		outcomes.set(error, { verdict: "Nothing was saved.", replacesRefusal: false });
	}
}

// outcomeOf says what was saved before an error. It is undefined if the error says all that there is to say.
export const outcomeOf = (error: unknown) => outcomes.get(error as object);
