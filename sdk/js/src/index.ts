import { type Authorities, Connections } from "./request.js";
import { type Options, startVerifier as startWithFetch, type Verifier } from "./verify.js";

export { createServiceTokens, type ServiceTokens, type ServiceTokensOptions } from "./credentials.js";
export { RefusedError, UnavailableError } from "./errors.js";
export { type CachingIntrospector, createIntrospector, type Introspection, type Introspector, type IntrospectorOptions, type TokenClaims } from "./introspect.js";
export { type Middleware, requireToken, type TokenChecker } from "./middleware.js";
export type { RequestIds } from "./requestids.js";
export { type Caller, type Claims, InvalidTokenError, StaleError, type Verifier } from "./verify.js";

/** What a verifier accepts, and whom it trusts. */
export interface VerifierOptions extends Omit<Options, "fetch"> {
	/** Certificates of private authorities as PEM, in place of those that Node.js trusts. */
	ca?: Authorities;
}

/** Fetches the keys and the list of revocations, and keeps them up to date until close is called. */
export async function startVerifier({ ca, ...options }: VerifierOptions): Promise<Verifier> {
	if (ca === undefined) return startWithFetch(options);
	const connections = new Connections(ca);
	return startWithFetch({
		...options,
		async fetch(url, { signal }) {
			const { status, body } = await connections.request(url, { signal });
			return { ok: status === 200, status, text: async () => body };
		},
	});
}
