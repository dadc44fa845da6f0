package admin

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// routeEffects classifies the routes that write and have no Action; see iam.Effect.
var routeEffects = map[iam.Effect][]string{
	iam.Gives: {
		"POST /authority/certificates", "POST /authority/domains",
		"POST /infrastructure/backup-key", "POST /webhooks/{id}/rotate-key", "POST /clients/{id}/load-test", "POST /cluster/key-replacement/cancel",
		"POST /sites", "PATCH /sites/{id}", "POST /site-profiles", "PATCH /site-profiles/{id}",
		"POST /sites/{id}/resume", "POST /sites/{id}/accounts/release", "POST /site-review/lift", "POST /sites/{id}/extension-code",
	},
	iam.Takes: {
		"POST /cluster/epoch", "DELETE /cluster/nodes/{id}", "POST /cluster/key-replacement", "DELETE /keys/{id}", "POST /authority/certificates/{id}/retire",
		"POST /providers/{id}/confirm-leavers", "DELETE /providers/{id}", "DELETE /roles/{id}", "DELETE /scopes/{id}", "DELETE /webhooks/{id}",
		"POST /sites/{id}/accounts/disable", "POST /sites/{id}/retire", "POST /sites/{id}/last-feed",
	},
	iam.Neutral: {
		// These only read or test.
		"POST /backup", "POST /access/preview", "POST /settings/preview", "POST /site-preview", "POST /tokens/explain",
		"POST /infrastructure/test-mail", "POST /infrastructure/test-backups", "POST /infrastructure/test-connection",
		"POST /providers/{id}/test", "POST /webhooks/{id}/test",
		// These keep the cluster running. The caller sees none of the new keys.
		"POST /cluster/nodes/{id}/promote", "POST /cluster/nodes/{id}/demote", "POST /cluster/transfer",
		"POST /cluster/confirm-date", "POST /cluster/set-time", "POST /cluster/compact", "POST /cluster/finish-upgrade", "POST /backup/saved",
		"POST /keys/rotate", "POST /saml/rotate", "POST /site-key/rotate", "POST /listeners/replace-authority", "POST /ssh-authority/replace",
		"PUT /look", "DELETE /imports/{id}", "POST /webhooks/{id}/replay", "DELETE /site-profiles/{id}",
		// These carry what the center has decided or allowed.
		"POST /sites/{id}/feed", "POST /site-reports", "PUT /center/link", "POST /center/request", "POST /center/report",
		"POST /center/extension", "POST /center/emergency-extension",
		// Nobody holds a new role or scope.
		"POST /roles", "POST /scopes",
	},
	iam.ByParts: {
		"POST /configuration", "PATCH /settings", "PATCH /infrastructure", "POST /center/feed",
		"POST /providers", "PATCH /providers/{id}", "POST /webhooks", "PATCH /webhooks/{id}",
		"PUT /roles/{id}", "PATCH /roles/{id}", "PUT /scopes/{id}", "PATCH /scopes/{id}",
	},
}

// withEffects gives the routes their Effect.
func withEffects(routes []engine.Route) []engine.Route {
	for i, rt := range routes {
		for effect, names := range routeEffects {
			if slices.Contains(names, rt.Method+" "+strings.TrimPrefix(rt.Path, engine.BasePath+"/admin")) {
				routes[i].Effect = effect
			}
		}
	}
	return routes
}
