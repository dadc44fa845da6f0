import { RefusedError, UnavailableError } from "./errors.js";
import { Connections } from "./request.js";
export const tokenForm = /^[!#-[\]-~]{1,8192}$/; // wider than RFC 6750 §2.1, for imported API keys
export const pauseAfterAllFailed = 250; // milliseconds
// Nodes are the connections to a cluster, and the node whose turn it is.
export class Nodes {
    timeout; // milliseconds
    count;
    connections;
    turn = 0; // how often a node was given up; the one to ask follows from it
    #urls;
    #closed = false;
    constructor({ urls, ca, timeout = 6 }) {
        if (!Array.isArray(urls) || urls.length === 0)
            throw new TypeError("urls must be a list of at least one address");
        if (!(timeout > 0 && timeout <= 3600))
            throw new TypeError("timeout must be a number of seconds, at most 3600");
        this.#urls = urls.map(baseOf);
        this.count = urls.length;
        this.timeout = timeout * 1000;
        this.connections = new Connections(ca);
    }
    url(turn) {
        return this.#urls[turn % this.count];
    }
    giveUp(turn) {
        this.turn = Math.max(this.turn, turn + 1);
    }
    // signal ends a request when one node has used up its share of the timeout.
    signal() {
        return AbortSignal.timeout(Math.ceil(this.timeout / 3));
    }
    checkOpen() {
        if (this.#closed)
            throw new UnavailableError("this client of Keystone is closed");
    }
    close() {
        this.#closed = true;
        this.connections.close();
    }
}
function baseOf(address) {
    const url = URL.canParse(address) ? new URL(address) : undefined;
    if (!url || !["http:", "https:"].includes(url.protocol) || url.username || url.password || url.search)
        throw new TypeError("each of urls must look like https://node-1.example.com:8000");
    return `${url.origin}${url.pathname.replace(/\/+$/, "")}`;
}
// bodyOf is empty if something else has answered in Keystone's place, and not with JSON.
export function bodyOf({ body }) {
    try {
        return JSON.parse(body) ?? {};
    }
    catch {
        return {};
    }
}
// resultOf returns the body of a success. It throws a verdict if every node would refuse, and a plain error if this node has failed.
export function resultOf(answer, url) {
    const [{ status, retryAfter }, body] = [answer, bodyOf(answer)];
    if (status === 200)
        return body;
    if (status === 429)
        throw new UnavailableError("this service is over its rate limit at Keystone", { retryAfter }); // all nodes count together
    if (status >= 400 && status < 500 && typeof body.error === "string")
        throw new RefusedError(body.error, String(body.error_description));
    throw new Error(`${url} answered ${status}`);
}
export function timedOut(cause) {
    return new UnavailableError(`no node of Keystone has answered in time${cause ? `: ${cause.message}` : ""}`, { cause });
}
