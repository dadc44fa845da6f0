// Some values are valid, but can shut the administrator out of the console, where the change then can't be undone.

// The console may send ten times as many requests as the limit says, and needs several for each click.
const fewestRequestsPerMinute = 10;

const secondsIn: Record<string, number> = { ms: 0.001, s: 1, second: 1, m: 60, minute: 60, h: 3600, hour: 3600, day: 86_400 };

// isTooLow reads a rate such as 100/hour or 10/1m30s. It is false for "off", and for a text that the server will refuse.
function isTooLow(rate: string): boolean {
	const [count = "", period = ""] = rate.split("/");
	const parts = [...period.matchAll(/([\d.]*)(second|minute|hour|day|ms|s|m|h)s?/g)];
	const seconds = parts.reduce((sum, [, amount, unit = ""]) => sum + Number(amount || 1) * (secondsIn[unit] ?? 0), 0);
	return Number(count) > 0 && Number(count) * 60 < fewestRequestsPerMinute * seconds;
}

// lockoutWarning says how a new value could lock the console, and how to undo the change. It is empty for a harmless change.
export function lockoutWarning(name: string, before: string, after: string): string {
	if (after === before) {
		return "";
	}

	const undo = `To undo the change, run “keystone settings set ${name}=${before}” on a node's machine.`;
	if (name === "KEYSTONE_PUBLIC_URL") {
		const danger = after ? `The console and the sign-in pages would move to ${after}. If that address doesn't reach Keystone, you are locked out.` : "Without a public URL, the console and the sign-in pages stop working.";
		return `${danger} ${undo}`;
	}
	if (name === "RATE_LIMIT_API" && isTooLow(after)) {
		return `The limit ${after} is too low for the console, and can lock you out. ${undo}`;
	}
	return "";
}
