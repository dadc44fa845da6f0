import { focusManager, MutationCache, QueryClient } from "@tanstack/react-query";
import createFetch, { defaultPathSerializer, type Middleware } from "openapi-fetch";
import createQueries from "openapi-react-query";
import { base } from "./base";
import { beginSave, interruptSave, tallying } from "./outcome";
import type { components, paths } from "./schema";
import { forget, session } from "./session";
import { forConsole } from "./wording";

export type Schemas = components["schemas"];
export type Problem = Schemas["Problem"];

const authorized: Middleware = {
	async onRequest({ request, schemaPath }) {
		const { token } = await session();
		request.headers.set("Authorization", `Bearer ${token}`);
		// Nodes may differ by milliseconds, and people look for what they have just done. The state of the cluster has to be
		// told without a majority too.
		if (request.method === "GET" && schemaPath !== "/api/v1/admin/cluster") {
			request.headers.set("Keystone-Consistency", "strict");
		}
		return request;
	},
	onResponse({ response }) {
		if (response.status === 401) {
			forget();
		}
	},
};

// A browser removes the segments "." and ".." from a path. An imported or older row can have such a name, which the API also finds with a comma after it.
const pathSerializer = (path: string, names: Record<string, unknown>) => defaultPathSerializer(path, names).replace(/\/\.\.?(?=\/|$)/g, "$&,");

export const call = createFetch<paths>({ baseUrl: base, pathSerializer });
call.use(authorized, tallying);

export const api = createQueries(call);

// refusal is the API's error, or undefined for a request that got no answer.
export function refusal(error: unknown): Problem | undefined {
	if (typeof error !== "object" || error === null || !("error_description" in error)) {
		return undefined;
	}

	const problem = error as Problem;
	return { ...problem, details: problem.details?.map((one) => ({ ...one, message: forConsole(one.message) })) };
}

// unanswered tells whether the same request may succeed in a moment: a node is gone, or the cluster has no majority.
export function unanswered(error: unknown): boolean {
	const problem = refusal(error);
	return !problem || problem.error === "temporarily_unavailable";
}

// causeOf is the sentence that explains an error.
export const causeOf = (error: unknown) => refusal(error)?.error_description ?? "The server is not responding. Check your connection.";

export const limited = (error: unknown) => refusal(error)?.error === "rate_limit_exceeded";

const retry = (failures: number, error: unknown) => unanswered(error) || limited(error) || (failures < 1 && refusal(error)?.error === "invalid_token");

// retryDelay is in milliseconds.
const retryDelay = (failures: number, error: unknown) => (refusal(error)?.retry_after ?? 0) * 1000 || Math.min(500 * 2 ** failures, 4000);

// A screen asks again before a long rate limit has passed, because somebody may have raised the limit.
const longestReadDelay = 15_000;

// A change doesn't wait longer than this for the rate limit. It fails, so that somebody can act.
const longestChangeDelay = 60_000;

export const queries: QueryClient = new QueryClient({
	mutationCache: new MutationCache({
		onMutate: (_variables, save) => beginSave(save),
		onSuccess: () => void queries.invalidateQueries(),
		onError: (error, _variables, _result, save) => {
			if (unanswered(error)) {
				interruptSave(save, error);
				void queries.invalidateQueries(); // the screen then shows for how long the outage lasts, and afterwards what was saved
			}
		},
	}),
	// With the default networkMode, a browser that is offline would hold a change back without a word, and send it at some later time.
	defaultOptions: {
		queries: { retry, retryDelay: (failures, error) => Math.min(retryDelay(failures, error), longestReadDelay), staleTime: 2000, networkMode: "always" },
		mutations: { networkMode: "always", retry: (failures, error) => failures < 1 && refusal(error)?.error === "invalid_token" },
	},
});

const longestRead = 3000; // milliseconds for which a change waits

// withoutReads makes a change that may delete the row on the screen. No read of that row must arrive after it, so this waits for the
// reads that are under way, and the screen starts no others meanwhile, as in a hidden tab.
export async function withoutReads<T>(change: () => Promise<T>): Promise<T> {
	focusManager.setFocused(false);
	try {
		const reads = queries.getQueryCache().findAll({ fetchStatus: "fetching" });
		await Promise.race([Promise.allSettled(reads.map(({ promise }) => promise)), new Promise((resume) => setTimeout(resume, longestRead))]);
		return await change();
	} finally {
		setTimeout(() => focusManager.setFocused(undefined)); // after the row's page has closed
	}
}

// must returns the answer of a call, or throws the refusal.
export async function must<T>(answer: Promise<{ data?: T; error?: unknown }>): Promise<T> {
	const { data, error } = await answer;
	if (error !== undefined) {
		throw error;
	}
	return data as T;
}

// patiently repeats a request that the rate limit has refused, when the limit allows it. Such a request has changed nothing.
export async function patiently<T>(request: () => Promise<T>): Promise<T> {
	for (let failures = 0; ; failures++) {
		try {
			return await request();
		} catch (error) {
			const delay = retryDelay(failures, error);
			if (!limited(error) || failures === 5 || delay > longestChangeDelay) {
				throw error;
			}
			await new Promise((resume) => setTimeout(resume, delay));
		}
	}
}

// versioned returns a row with its ETag. Changes that name it are refused if somebody else has made one since.
export async function versioned<T>(answer: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<{ row: T; version?: string }> {
	const row = await must(answer);
	return { row, version: (await answer).response.headers.get("ETag") ?? undefined };
}
