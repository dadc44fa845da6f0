import { type IncomingMessage, type ServerResponse } from "node:http";
import type { TokenClaims } from "./introspect.js";
import type { RequestIds } from "./requestids.js";
import { type Caller } from "./verify.js";
declare global {
    namespace Express {
        interface Request {
            /** What the access token says, behind {@link requireToken}. */
            caller?: TokenClaims;
        }
    }
}
/** A verifier or an introspector. */
export interface TokenChecker {
    verify(token: string, caller?: Caller & RequestIds): Promise<TokenClaims>;
}
/** Middleware for Express, and for whatever else passes on the request and response of Node.js. */
export type Middleware = (request: IncomingMessage & {
    caller?: TokenClaims;
}, response: ServerResponse, next: (error?: unknown) => void) => Promise<void>;
/**
 * Lets a request pass if its bearer token is good and has all the scopes, and sets `request.caller`. Other requests get 401, 403
 * for a missing scope, or 503 if Keystone cannot be asked. Any other error, such as a wrong client secret, goes to `next`.
 *
 * It checks no DPoP proofs, so it refuses tokens that are bound to a key.
 */
export declare function requireToken(tokens: TokenChecker, ...scopes: string[]): Middleware;
