package admin

import (
	"reflect"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/openapi"
	"github.com/keystone-auth/keystone/internal/iam"
)

var isTrue = engine.Object{{"type", "boolean"}}

const lastAdmin = "The last administrator cannot be removed, disabled or demoted: the response is 409."

const (
	inPathClient = "The `client_id`."
	inPathRole   = "The role's name or id."
	inPathScope  = "The scope's name or id."
)

// withScope is the query parameter that filters roles or clients by scope.
var withScope = engine.Parameter{
	Name:   "scope",
	Text:   "Only results with this scope, by name or ID.",
	Schema: engine.Object{{"type", "string"}},
}

// clientWithSecret is the example for the few responses that include a client's secret.
var clientWithSecret = []engine.Sample{{
	Name:    "client",
	Summary: "The secret is shown only once",
	Value:   openapi.Example(reflect.TypeFor[api.Client]()).(engine.Object).With("client_secret", "ksc_5f0c9a"),
}}

const inPathNode = "The node's name."

var auditFilters = []engine.Parameter{
	{
		Name:   "from",
		Text:   "Only events at or after this time. A date such as `2026-01-31` means the start of that day in UTC.",
		Schema: timeOrDate,
	},
	{
		Name:   "to",
		Text:   "Only events before this time. A date such as `2026-01-31` means the end of that day in UTC.",
		Schema: timeOrDate,
	},
	{
		Name:   "type",
		Text:   "Only events of this type, such as `user.created` or `user.*`. Separate several types with commas.",
		Schema: engine.Object{{"type", "string"}},
	},
	{
		Name: "user",
		Text: "Only events that this person caused, or that are about them: " +
			"a username, a verified email address or a user ID.",
		Schema: engine.Object{{"type", "string"}},
	},
	{
		Name: "actor",
		Text: "Only events that this actor caused: a username, a user ID or a `client_id`. " +
			"Use `operator` for commands that were run through a node's Unix socket, and `system` for Keystone's own actions.",
		Schema: engine.Object{{"type", "string"}},
	},
	{
		Name:   "target",
		Text:   "Only events about this target: an ID, a `client_id`, or a name, such as that of a user, group or provider.",
		Schema: engine.Object{{"type", "string"}},
	},
	{
		Name:   "result",
		Text:   "Only events with this result.",
		Schema: engine.Object{{"type", "string"}, {"enum", []string{iam.AuditSuccess, iam.AuditRefused}}},
	},
	{
		Name:   "client_id",
		Text:   "Only events about sign-ins, sessions and refused access for this application.",
		Schema: engine.Object{{"type", "string"}},
	},
	{Name: "request_id", Text: "Only events with this request ID, such as an ID that an error page " +
		"shows.", Schema: engine.Object{{"type", "string"}}},
	{
		Name:   "view",
		Text:   "`brief` shows one event for each sign-in, and leaves out token refreshes. `sign_ins` shows only sign-ins, with the reason for each failure. Default: all events.",
		Schema: engine.Object{{"type", "string"}, {"enum", []string{"brief", "sign_ins"}}},
	},
}

var timeOrDate = engine.Object{
	{"type", "string"},
	{"anyOf", []engine.Object{
		{{"type", "string"}, {"format", "date-time"}},
		{{"type", "string"}, {"format", "date"}},
	}},
}

var auditAfter = engine.Parameter{
	Name:   "after",
	Text:   "Only events after this sequence number.",
	Schema: engine.Object{{"type", "integer"}, {"minimum", 0}},
}
