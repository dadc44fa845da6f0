package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) settingRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/settings",
			Handle:     engine.Handle(a.clusterSettings),
			Permission: iam.ScopeReadCluster,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Get the settings of the cluster",
				ID:      "readSettings",
				Success: "The settings that all nodes share, and the answering node's own settings.",
			},
		},
		{
			Method:         "POST",
			Path:           "/settings/preview",
			Handle:         engine.Handle(a.previewSettings),
			Permission:     iam.ScopeAdminCluster,
			Body:           engine.BodyJSON,
			ChangesNothing: true,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Preview a change of settings",
				ID:      "previewSettings",
				Success: "The effects that the change would have. Nothing is changed.",
				Text: "If you change the public URL, the issuer or the passkey domain, the preview lists everything that is affected. " +
					"To see the names of users in the preview, you need `read:users`. To see the names of clients, you need `read:clients`.",
				Fails: []iam.Code{iam.ValidationError},
				Bodies: []engine.Sample{{
					Name:    "move",
					Summary: "A new address",
					Value:   engine.Object{{"settings", engine.Object{{"KEYSTONE_PUBLIC_URL", "https://login.example.com"}}}},
				}},
			},
		},
		{
			Method:     "PATCH",
			Path:       "/settings",
			Handle:     engine.Handle(a.changeSettings),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Revokes:    true,
			Doc: engine.Doc{
				Tag:     "Cluster",
				Summary: "Change settings of the cluster",
				ID:      "changeSettings",
				Success: "The updated settings. They apply to all nodes at once.",
				Text: "Send only the settings that you want to change. Name each setting like its environment variable, such as `ACCESS_TOKEN_EXPIRE_MINUTES`. " +
					"Send null to restore a setting's default.\n\n" +
					"These settings are stored in the cluster. " +
					"A node's environment variables and configuration file supply only the initial values, when the cluster is created.",
				Fails: []iam.Code{iam.Conflict, iam.ValidationError},
				Bodies: []engine.Sample{{
					Name:    "shorter",
					Summary: "Shorten the lifetime of tokens, and restore the default login limit",
					Value:   engine.Object{{"settings", engine.Object{{"ACCESS_TOKEN_EXPIRE_MINUTES", "10"}, {"RATE_LIMIT_LOGIN", nil}}}},
				}},
			},
		},
	}
}

func (a *API) clusterSettings(context.Context, *engine.Exchange, engine.Nothing) (api.ClusterSettings, error) {
	return a.describeSettings(), nil
}

func (a *API) describeSettings() api.ClusterSettings {
	inForce := a.View.Settings()
	out := api.ClusterSettings{Changeable: inForce.Version != 0, Settings: []api.ClusterSetting{}}
	var stated map[string]string
	if a.Stated != nil {
		stated = a.Stated()
	}

	var pending map[string]string
	if a.Local != nil {
		pending = a.Local().PendingSettings
	}

	for _, row := range settings.All() {
		shown := api.ClusterSetting{
			Name:        row.Name,
			Value:       row.Value(inForce),
			Default:     row.Default,
			Description: row.Doc,
			Pending:     pending[row.Name],
		}
		if own, set := stated[row.Name]; set {
			shown.Configured = &own
		}

		out.Settings = append(out.Settings, shown)
	}
	return out
}

func (a *API) previewSettings(_ context.Context, x *engine.Exchange, r api.ChangeSettingsRequest) (out api.SettingsPreview, err error) {
	now := a.View.Settings()
	next, changed, err := settings.Change(now, r.Settings)
	if err != nil {
		return out, err
	}
	if err := settings.CheckReachable(now, next, x.RestrictableHost()); err != nil {
		return out, err
	}

	err = a.State.Read(func(rd *store.Reader) error {
		out = api.SettingsPreview{Changed: changed, Effects: doctor.PreviewMove(rd, x.Caller.Permissions(), now, next)}
		return nil
	})
	return out, err
}

// changeSettings changes only the named settings, so it does not undo concurrent changes to other settings.
func (a *API) changeSettings(ctx context.Context, x *engine.Exchange, r api.ChangeSettingsRequest) (api.ClusterSettings, error) {
	edit := editOf(x)
	edit.Match = state.AnyVersion // the settings have no ETag
	done, err := a.Resources.Settings(x.RestrictableHost()).Update(ctx, edit, "", r)
	if err != nil {
		return api.ClusterSettings{}, err
	}
	x.Reflects(done.Index)
	return a.describeSettings(), nil
}
