import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { LeasedCache } from "./cache.js";
import { now } from "./clock.js";
import { AuthenticatedNodes } from "./credentials.js";
import { isVerdict } from "./errors.js";
import { Lease } from "./lease.js";
import { type ClientOptions, Nodes, pauseAfterAllFailed, resultOf, timedOut, tokenForm } from "./nodes.js";
import { Connections } from "./request.js";
import { headersOfIds, type RequestIds } from "./requestids.js";
import { type Caller, type Claims, InvalidTokenError } from "./verify.js";

/** Whom an introspector asks, and in whose name. */
export interface IntrospectorOptions extends ClientOptions {
	/** The name of this service. `verify` refuses tokens that don't name it. */
	audience: string;
	/** Answer from memory under a lease. The client needs the option `cache_lease`. Answers are then frozen, because requests share them. */
	cacheLease?: boolean;
	/** How many answers are kept at most. The default is 10,000. */
	cacheSize?: number;
}

/** What a good token says, whether it was checked offline or by introspection. */
export interface TokenClaims
	extends Pick<Claims, "iss" | "sub" | "aud" | "exp" | "client_id" | "scope" | "sid" | "roles" | "username" | "auth_time" | "acr" | "amr" | "idp" | "cnf">,
		Pick<Claims, "org_id" | "org_name"> {
	/** True for a robot: an account that is no person, and has only API keys. */
	is_robot?: boolean;
	[claim: string]: unknown;
}

/** What Keystone says about a token (RFC 7662). */
export type Introspection = { active: false } | ({ active: true } & TokenClaims);

/** Asks a cluster about tokens. A revocation holds at once, with or without a cache lease. */
export interface Introspector {
	/** Returns what Keystone says. Throws {@link UnavailableError} or {@link RefusedError}, which say nothing about the token. */
	introspect(token: string): Promise<Introspection>;
	/** Like introspect, but throws {@link InvalidTokenError} unless the token is active, is for this service, and is the caller's. */
	verify(token: string, caller?: Caller & RequestIds): Promise<TokenClaims>;
	/** Closes the connections. Whoever still waits gets an {@link UnavailableError}. */
	close(): void;
}

/** An introspector that can have a cache. */
export interface CachingIntrospector extends Introspector {
	/** How many checks were answered from the cache. */
	readonly cacheHits: number;
	/** Also releases the lease. Await it before the process exits, or the next revocation waits until the lease has run out. */
	close(): Promise<void>;
}

/** Returns an introspector that sends the tokens of concurrent callers in one request, and turns to the next node when one fails. */
export function createIntrospector(options: IntrospectorOptions): CachingIntrospector {
	return new BatchingIntrospector(options);
}

// maxRequests are under way at once. Tokens that arrive meanwhile form the next batch, so nobody waits for a batch to fill.
const maxRequests = 4;
const maxBatch = 100;
const maxBatchBytes = 500 << 10; // a node reads 512 KB

// Question is one caller's token on its way.
interface Question {
	token: string;
	ids?: RequestIds;
	settled: boolean;
	settle(outcome: Introspection | Error): void;
}

class BatchingIntrospector implements CachingIntrospector {
	#nodes: Nodes;
	#client: AuthenticatedNodes;
	#audience: string;
	#cache?: LeasedCache;
	#lease?: Lease;
	#waiting: Question[] = []; // the oldest first
	#senders = 0;
	#failure?: Error; // the last one, until a node answers

	constructor(options: IntrospectorOptions) {
		const { audience, cacheLease, cacheSize = 10_000 } = options;
		if (!audience) throw new TypeError("audience is required");
		if (!(cacheSize >= 1)) throw new TypeError("cacheSize must be at least 1");
		this.#audience = audience;
		this.#nodes = new Nodes(options);
		this.#client = new AuthenticatedNodes(this.#nodes, options);
		if (cacheLease) {
			this.#cache = new LeasedCache(cacheSize);
			this.#lease = new Lease(this.#client, this.#cache, new Connections(options.ca));
		}
	}

	get cacheHits(): number {
		return this.#cache?.hits ?? 0;
	}

	async verify(token: string, caller?: Caller & RequestIds): Promise<TokenClaims> {
		const said = this.#cache?.get(token) ?? (await this.#enqueue(token, caller));
		if (!said.active) throw new InvalidTokenError("the access token is not valid");
		const isForUs = Array.isArray(said.aud) ? said.aud.includes(this.#audience) : said.aud === this.#audience;
		if (!isForUs) throw new InvalidTokenError("the access token is not valid");
		if (said.cnf) {
			const { "x5t#S256": thumbprint, ...key } = said.cnf;
			const shown = caller?.certificate && createHash("sha256").update(caller.certificate).digest("base64url");
			if (Object.keys(key).length > 0 || (thumbprint && thumbprint !== shown))
				throw new InvalidTokenError("the access token is bound to a key or certificate that the caller has not proven to have");
		}
		return said;
	}

	async introspect(token: string): Promise<Introspection> {
		return this.#cache?.get(token) ?? this.#enqueue(token);
	}

	// A token never joins a request that was sent earlier, whose answer could predate a revocation.
	async #enqueue(token: string, ids?: RequestIds): Promise<Introspection> {
		if (typeof token !== "string" || !tokenForm.test(token)) return { active: false }; // it must not spoil the batch of others
		return new Promise((resolve, reject) => {
			const timer = setTimeout(() => question.settle(timedOut(this.#failure)), this.#nodes.timeout);
			const question: Question = {
				token,
				ids,
				settled: false,
				settle(outcome) {
					question.settled = true;
					clearTimeout(timer);
					if (outcome instanceof Error) reject(outcome);
					else resolve(outcome);
				},
			};
			this.#waiting.push(question);
			if (this.#senders < maxRequests) {
				this.#senders++;
				setImmediate(() => this.#send()); // after the other requests that have arrived in this turn of the event loop
			}
		});
	}

	async close(): Promise<void> {
		this.#nodes.close();
		await this.#lease?.close();
	}

	// send asks about batches until nobody waits.
	async #send() {
		let failures = 0;
		for (let batch = this.#nextBatch(); batch.length > 0; batch = this.#nextBatch()) {
			const turn = this.#nodes.turn;
			try {
				const answers = await this.#ask(this.#nodes.url(turn), batch);
				batch.forEach((question, i) => question.settle(answers[i]!));
				this.#failure = undefined;
				failures = 0;
			} catch (error) {
				if (isVerdict(error)) {
					for (const question of batch) question.settle(error);
					continue;
				}
				this.#failure = error as Error;
				this.#nodes.giveUp(turn);
				this.#waiting.unshift(...batch);
				if (++failures % this.#nodes.count === 0) await sleep(pauseAfterAllFailed);
			}
		}
		this.#senders--;
	}

	// nextBatch takes the questions that somebody still waits for.
	#nextBatch() {
		const batch: Question[] = [];
		let taken = 0;
		for (let size = 0; taken < this.#waiting.length && batch.length < maxBatch && size < maxBatchBytes; taken++) {
			const question = this.#waiting[taken]!;
			if (question.settled) continue;
			batch.push(question);
			size += question.token.length;
		}
		this.#waiting.splice(0, taken);
		return batch;
	}

	async #ask(url: string, batch: Question[]): Promise<Introspection[]> {
		this.#nodes.checkOpen();
		this.#lease?.start();
		const [tokens, stream, asked] = [batch.map(({ token }) => token), this.#cache?.stream, now()];
		const headers = headersOfIds(batch.map(({ ids }) => ids));
		if (stream) headers["Keystone-Cache-Stream"] = stream;
		const { results, cache } = resultOf(await this.#client.post(`${url}/api/v1/auth/introspect-batch`, { tokens }, { headers }), url);
		if (!Array.isArray(results) || results.length !== batch.length || results.some((said) => typeof said?.active !== "boolean"))
			throw new Error(`${url} did not answer with a result for each token`);
		if (stream) this.#cache?.store(stream, asked, tokens, results, cache);
		return results;
	}
}
