import { Badge } from "../ui/state";

const halted: Record<string, string> = { paused: "Paused", behind: "Stopped", off: "Off" };

// Delivery says whether a receiver gets its events.
export function Delivery({ of }: { of: { state: string; failing_since?: string } }) {
	if (of.state !== "active") {
		return <Badge tone={of.state === "behind" ? "bad" : "plain"}>{halted[of.state] ?? of.state}</Badge>;
	}
	return of.failing_since ? <Badge tone="bad">Failing</Badge> : "Active";
}
