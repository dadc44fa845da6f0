import { Badge } from "../ui/state";
import { exactly } from "../ui/time";

interface Receiving {
	state: string;
	failing_since?: string;
	failing_status?: number;
	failing_cause?: string;
}

const halted: Record<string, string> = { paused: "Paused", off: "Off" };

// failureOf says why a receiver does not get its events, unless it is only paused.
export function failureOf({ state, failing_since: since, failing_status: status, failing_cause: cause }: Receiving): { cause: string; remedy: string } | undefined {
	if (state === "behind") {
		return { cause: "Events waited for more than a week without being delivered, and the oldest have been deleted.", remedy: "Resume the webhook to send the remaining events." };
	}
	if (state === "paused" && status === 410) {
		return { cause: "The receiver has responded with status 410 (Gone), so Keystone has stopped sending.", remedy: "Correct the address and resume the webhook, or delete it. Events are kept for a week." };
	}
	if (since && state !== "off") {
		const answer = status ? `responded with status ${status}` : "not responded";
		const remedy = state === "paused" ? "Keystone tries again when you resume it. Events are kept for a week." : "Keystone keeps trying for a week. No events are lost during that week.";
		return { cause: `The receiver has ${answer} since ${exactly(since)}${cause ? `: ${cause}` : ""}.`, remedy };
	}
	return undefined;
}

// Delivery says whether a receiver gets its events.
export function Delivery({ of }: { of: Receiving }) {
	if (failureOf(of)) {
		return <Badge tone="bad">{of.state === "active" ? "Failing" : of.state === "paused" && of.failing_status !== 410 ? "Paused" : "Stopped"}</Badge>;
	}
	return of.state === "active" ? "Active" : <Badge>{halted[of.state] ?? of.state}</Badge>;
}

// Failure is the cause, for a row of a list.
export function Failure({ of }: { of: Receiving }) {
	const failure = failureOf(of);
	return failure && <span className="failure small wrong">{failure.cause}</span>;
}
