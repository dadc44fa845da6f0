import { type Authorities } from "./request.js";
import { type Options, type Verifier } from "./verify.js";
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
export declare function startVerifier({ ca, ...options }: VerifierOptions): Promise<Verifier>;
