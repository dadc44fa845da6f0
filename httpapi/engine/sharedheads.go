package engine

import "github.com/valyala/fasthttp"

// headKind holds the fields of a route on which its commonHead depends.
type headKind struct{ noStore, anyOrigin bool }

// sharedHeads spare hundreds of handlers their own copies. They are only read.
var sharedHeads = map[headKind]*fasthttp.ResponseHeader{
	{false, false}: commonHead(&Route{}),
	{true, false}:  commonHead(&Route{NoStore: true}),
	{false, true}:  commonHead(&Route{AnyOrigin: true}),
	{true, true}:   commonHead(&Route{NoStore: true, AnyOrigin: true}),
}
