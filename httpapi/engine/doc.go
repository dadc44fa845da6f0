// Package engine is the code shared by all HTTP API operations: routing, decoding, authentication, rate limits, errors, pagination,
// receipts, CORS, logging and metrics. It is the only place that maps error codes to status codes.
//
// What must not go in: anything about a single operation.
//
// fasthttp reuses request buffers, so their bytes are valid only until the handler returns. Lower layers get copies, except for the token
// that view.Introspect reads and does not keep.
package engine
