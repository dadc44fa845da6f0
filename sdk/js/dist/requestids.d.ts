/** Names the request that a token came with, so that `keystone token explain --request` finds its refusal. */
export interface RequestIds {
    /** The value of the header `X-Request-ID`. */
    requestId?: string;
    /** The value of the header `traceparent`. */
    traceparent?: string;
}
/** Returns the headers that list the IDs of a batch, in the order of its tokens. */
export declare function headersOfIds(batch: (RequestIds | undefined)[]): Record<string, string>;
