//go:build clusters

package costs_test

// untimed has the reasons why routes have no row. A * stands for any text. A written row counts before a reason.
var untimed = map[string][]string{
	"It serves a file of the program, which no row affects.": {
		"GET /console*", "GET /docs*", "GET /redoc", "GET /ui/{file}", "GET /protocol/*", "OPTIONS *",
	},
	"It is a form that calls the same service as a timed route of the API.": {
		"POST /account*", "POST /register", "POST /logout", "* /oauth2/logout", "POST /protocol/*", "POST /session/*",
	},
	"It is one step of a sign-in, and reads only the rows of that person and that application.": {
		"GET /login/*", "POST /login/*", "* /consent", "* /device", "* /join", "* /saml/sso", "* /saml/slo",
		"POST /oauth2/device", "POST /ssh/*", "GET /account/join", "GET /account/request",
	},
	"It needs a code or a link from an email, a text message or an authenticator, and changes one person.": {
		"POST /auth/send-code", "POST /users/password-reset/*", "POST /users/email-verification/*",
		"* /forgot-password", "* /reset-password", "* /verify-email", "POST /factors/*", "* /factors/{id}",
		"DELETE /admin/users/{id}/factors*", "POST /admin/users/{id}/one-time-code",
	},
	"It changes one row that it finds by its key, and that only a person's own device or request creates.": {
		"DELETE /sessions/{id}", "DELETE /admin/sessions/{id}", "DELETE /browsers/{id}", "*/grants/{client_id}",
		"POST /ssh-keys", "*/ssh-keys/{key_id}", "*/ssh-certificates/{certificate_id}",
		"POST /access-requests", "DELETE /access-requests/{id}", "POST /admin/access-requests/*",
	},
	"It is about one client, and needs a feature that is off by default.": {
		"* /oauth2/register", "* /oauth2/register/{id}", "GET /account/shared-computer",
		"POST /admin/clients/{id}/load-test", "GET /ssf/*", "POST /ssf/*", "* /ssf/streams",
		"POST /admin/authority/*", "POST /authority/renew",
	},
	"It shows an organization's administrator what the timed routes under /admin/organizations return.": {
		"GET /account/people*",
	},
	"It holds the connection open.": {
		"GET /events", "POST /auth/cache-lease",
	},
	"It needs another server, such as an identity provider, a mail server or a database.": {
		"POST /admin/providers*", "* /admin/providers/{id}", "POST /admin/groups/{id}/confirm-members",
		"PATCH /admin/infrastructure", "POST /admin/infrastructure/*", "POST /admin/webhooks/{id}/replay",
	},
	"It needs a running site. The rows site-* of keystone bench limits measure sites.": {
		"POST /admin/sites*", "POST /admin/site-reports", "POST /admin/site-review/lift", "POST /admin/center/*",
		"PUT /admin/center/link", "PUT /sites/password", "POST /site-link", "* /admin/users/{id}/block",
		"POST /admin/users/{id}/setup-code",
	},
	"It changes the keys or the nodes of the whole cluster, so it can't be repeated among other rows.": {
		"POST /admin/cluster/*", "DELETE /admin/cluster/nodes/{id}", "POST /admin/keys/rotate", "DELETE /admin/keys/{id}",
		"POST /admin/saml/rotate", "POST /admin/ssh-authority/replace", "POST /admin/listeners/replace-authority",
		"POST /admin/site-key/rotate",
	},
	"It works only after a restore, or in a cluster that is not set up yet.": {
		"POST /admin/api-keys/suspended/*", "POST /admin/undone-changes/*", "GET /setup*", "POST /setup*",
	},
	"A timed command calls it: see jobs.": {
		"* /admin/backup", "POST /admin/backup/saved", "POST /admin/import",
	},
	"Only keystone export calls it, and it reads the second factors, of which the company has none.": {
		"GET /admin/authenticator-apps",
	},
	"It answers from the findings that GET /admin/attention shows, and fails because the company has only one node.": {
		"GET /health/attention",
	},
	"It needs an earlier import. make bench-import measures imports.": {
		"GET /admin/imports/*", "POST /admin/imports/*", "DELETE /admin/imports/{id}",
	},
}
