import { STATUS_CODES } from "node:http";
import { TLSSocket } from "node:tls";
import { UnavailableError } from "./errors.js";
import { InvalidTokenError, StaleError } from "./verify.js";
/**
 * Lets a request pass if its bearer token is good and has all the scopes, and sets `request.caller`. Other requests get 401, 403
 * for a missing scope, or 503 if Keystone cannot be asked. Any other error, such as a wrong client secret, goes to `next`.
 *
 * It checks no DPoP proofs, so it refuses tokens that are bound to a key.
 */
export function requireToken(tokens, ...scopes) {
    if (typeof tokens?.verify !== "function")
        throw new TypeError("requireToken needs an introspector, or a verifier that was awaited");
    if (!scopes.every((scope) => typeof scope === "string" && /^[ !#-[\]-~]*$/.test(scope)))
        throw new TypeError("each scope must be a text such as read:orders");
    const wanted = scopes.flatMap((scope) => scope.split(" ")).filter(Boolean);
    return async (request, response, next) => {
        const header = request.headers.authorization ?? "";
        const token = /^(?:Bearer|Token) +(.*)/i.exec(header)?.[1]; // imported API keys may come with Token
        if (!token)
            return refuse(response, 401, { "WWW-Authenticate": "Bearer" });
        let claims;
        try {
            const certificate = request.socket instanceof TLSSocket ? request.socket.getPeerCertificate()?.raw : undefined;
            const { "x-request-id": requestId, traceparent } = request.headers;
            claims = await tokens.verify(token, { certificate, requestId: requestId?.toString(), traceparent: traceparent?.toString() });
            if (claims.cnf?.jkt)
                throw new InvalidTokenError("the access token is bound to a key");
        }
        catch (error) {
            if (error instanceof InvalidTokenError)
                return refuse(response, 401, { "WWW-Authenticate": 'Bearer error="invalid_token"' });
            if (error instanceof UnavailableError)
                return refuse(response, 503, { "Retry-After": String(error.retryAfter ?? 1) });
            if (error instanceof StaleError)
                return refuse(response, 503, { "Retry-After": "1" });
            return next(error);
        }
        if (wanted.length > 0 && !grantsAll(claims.scope?.split(" ") ?? [], wanted))
            return refuse(response, 403, { "WWW-Authenticate": `Bearer error="insufficient_scope", scope="${wanted.join(" ")}"` });
        request.caller = claims;
        next();
    };
}
function refuse(response, status, headers) {
    response.writeHead(status, { "Content-Type": "text/plain", ...headers }).end(STATUS_CODES[status]);
}
// grantsAll follows Keystone's own rule: admin:x includes read:x and write:x.
const grantsAll = (held, wanted) => wanted.every((scope) => held.includes(scope) || held.includes(scope.replace(/^(read|write):/, "admin:")));
