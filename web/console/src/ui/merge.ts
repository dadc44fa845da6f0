// Comparing and merging the values of a row that two people have changed.

type Fields = Record<string, unknown>;

const isFields = (value: unknown): value is Fields => typeof value === "object" && value !== null && !Array.isArray(value);

export const field = (row: object, name: string): unknown => (row as Fields)[name];

// plain is a text that is the same for the same values. The order of names doesn't count, and the API leaves out what is empty.
function plain(value: unknown): string {
	if (typeof value !== "object" || !value) {
		return value ? JSON.stringify(value) : "";
	}
	const parts = Array.isArray(value) ? value.map((one, i) => (typeof one === "object" ? i : "") + plain(one)) : Object.entries(value).map(([name, one]) => `${name}=${plain(one)}`);
	return parts.length > 0 ? JSON.stringify(parts.toSorted()) : "";
}

export function isSame(a: unknown, b: unknown, inOrder = false): boolean {
	if (inOrder && Array.isArray(a) && Array.isArray(b)) {
		return a.length === b.length && a.every((entry, i) => isSame(entry, b[i]));
	}
	return plain(a) === plain(b);
}

// difference is what one row has that the other one has not.
export function difference<T extends object>(row: T, before: object): T {
	return Object.fromEntries(Object.entries(row).filter(([name, value]) => !isSame(value, field(before, name)))) as T;
}

// whatStayed compares a change with the row as it was saved. A field that the server doesn't show, such as a password, counts as changed.
export function whatStayed(before: object, sent: object, now: object) {
	const list = (row: object, name: string) => [field(row, name)].filter(Array.isArray).flat().filter((entry) => typeof entry === "string");
	const names = Object.keys(sent);
	return {
		everything: names.every((name) => Boolean(field(now, name)) && JSON.stringify(field(now, name)) === JSON.stringify(field(before, name)) && !isFields(field(now, name))),
		entries: names.flatMap((name) => list(before, name).filter((entry) => !list(sent, name).includes(entry) && list(now, name).includes(entry))),
	};
}

// merged has both their changes and ours. Lists and tables merge entry by entry. If both have changed one value, ours counts.
export function merged(before: unknown, theirs: unknown, ours: unknown): unknown {
	if (isSame(ours, before)) {
		return theirs;
	}
	if (isSame(theirs, before)) {
		return ours;
	}
	if (Array.isArray(ours) && Array.isArray(theirs ?? [])) {
		return mergedLists((before ?? []) as unknown[], (theirs ?? []) as unknown[], ours);
	}
	if (isFields(ours) && isFields(theirs ?? {})) {
		return mergedFields(isFields(before) ? before : {}, (theirs ?? {}) as Fields, ours);
	}
	return ours;
}

function mergedLists(before: unknown[], theirs: unknown[], ours: unknown[]): unknown[] {
	const has = (list: unknown[], entry: unknown) => list.some((other) => isSame(other, entry));
	const kept = theirs.filter((entry) => has(ours, entry) || !has(before, entry));
	const added = ours.filter((entry) => !has(before, entry) && !has(theirs, entry));
	return [...kept, ...added];
}

function mergedFields(before: Fields, theirs: Fields, ours: Fields): Fields {
	const names = Object.keys({ ...theirs, ...ours });
	const entries = names.map((name) => [name, name in before || name in theirs ? merged(before[name], theirs[name], ours[name]) : ours[name]]);
	return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
