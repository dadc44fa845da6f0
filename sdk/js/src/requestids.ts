/** Names the request that a token came with, so that `keystone token explain --request` finds its refusal. */
export interface RequestIds {
	/** The value of the header `X-Request-ID`. */
	requestId?: string;
	/** The value of the header `traceparent`. */
	traceparent?: string;
}

// Visitors choose these headers. Any other form could spoil the batch of others, and Keystone would ignore it.
const requestIdForm = /^[\w.-]{1,64}$/;
const traceIdForm = /(?<=^[\da-f]{2}-)[\da-f]{32}(?=-)/;

/** Returns the headers that list the IDs of a batch, in the order of its tokens. */
export function headersOfIds(batch: (RequestIds | undefined)[]): Record<string, string> {
	const lists = {
		"Keystone-Request-Ids": batch.map((ids) => requestIdForm.exec(ids?.requestId ?? "")?.[0]),
		"Keystone-Trace-Ids": batch.map((ids) => traceIdForm.exec(ids?.traceparent ?? "")?.[0]),
	};
	const given = Object.entries(lists).filter(([, ids]) => ids.some(Boolean));
	return Object.fromEntries(given.map(([name, ids]) => [name, ids.join()]));
}
