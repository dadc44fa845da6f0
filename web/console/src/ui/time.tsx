const absolute = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "short" });
const clock = new Intl.DateTimeFormat("en", { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const relative = new Intl.RelativeTimeFormat("en", { numeric: "auto" });

const units: [Intl.RelativeTimeFormatUnit, number][] = [
	["year", 365 * 86400],
	["month", 30 * 86400],
	["day", 86400],
	["hour", 3600],
	["minute", 60],
];

export function ago(time: string): string {
	const seconds = (Date.parse(time) - Date.now()) / 1000;
	const unit = units.find(([, size]) => Math.abs(seconds) >= size);
	return unit ? relative.format(Math.round(seconds / unit[1]), unit[0]) : "just now";
}

// Time shows how long ago something was; the exact time is in its tooltip.
export function Time({ at, empty = "never" }: { at: string | null | undefined; empty?: string }) {
	return at ? (
		<time dateTime={at} title={absolute.format(new Date(at))}>
			{ago(at)}
		</time>
	) : (
		<span className="quiet">{empty}</span>
	);
}

export function Clock({ at }: { at: string }) {
	return (
		<time dateTime={at} title={absolute.format(new Date(at))}>
			{clock.format(new Date(at))}
		</time>
	);
}

export const exactly = (time: string) => absolute.format(new Date(time));

// withLocalTimes rewrites the times in a sentence from the server.
export const withLocalTimes = (sentence: string) => sentence.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => exactly(time));

export const count = new Intl.NumberFormat("en");

export function bytes(n: number): string {
	const steps = ["B", "kB", "MB", "GB", "TB"];
	const step = n > 0 ? Math.min(Math.floor(Math.log10(n) / 3), steps.length - 1) : 0;
	return `${(n / 1000 ** step).toLocaleString("en", { maximumFractionDigits: step > 0 ? 1 : 0 })} ${steps[step]}`;
}

// duration says how long a number of seconds is.
export function duration(seconds: number): string {
	const unit = units.find(([, size]) => seconds >= size && seconds % size === 0) ?? ["second", 1];
	const n = seconds / unit[1];
	return `${count.format(n)} ${unit[0]}${n === 1 ? "" : "s"}`;
}

// counted says how many there are of something: "1 person", "2 people".
export const counted = (n: number, one: string, many = `${one}s`) => `${count.format(n)} ${n === 1 ? one : many}`;

// localTime writes a time as a field for date and time takes it.
export function localTime(time?: string | null): string {
	const at = new Date(time ?? "");
	return time ? new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : "";
}

const mostCounted = 10_000;

// headCount shows the size of a group or role. Keystone stops counting at mostCounted.
export const headCount = (n: number) => `${count.format(n)}${n >= mostCounted ? "+" : ""}`;
