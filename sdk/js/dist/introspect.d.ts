import { type ClientOptions } from "./nodes.js";
import { type RequestIds } from "./requestids.js";
import { type Caller, type Claims } from "./verify.js";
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
export interface TokenClaims extends Pick<Claims, "iss" | "sub" | "aud" | "exp" | "client_id" | "scope" | "sid" | "roles" | "username" | "auth_time" | "acr" | "amr" | "idp" | "cnf">, Pick<Claims, "org_id" | "org_name"> {
    /** True for a robot: an account that is no person, and has only API keys. */
    is_robot?: boolean;
    [claim: string]: unknown;
}
/** What Keystone says about a token (RFC 7662). */
export type Introspection = {
    active: false;
} | ({
    active: true;
} & TokenClaims);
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
export declare function createIntrospector(options: IntrospectorOptions): CachingIntrospector;
