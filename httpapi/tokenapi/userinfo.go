package tokenapi

import (
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

func (a *API) userinfoRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:      "GET",
			Path:        oauth.UserinfoPath,
			Handle:      engine.Raw(a.userinfo),
			Auth:        engine.Bearer,
			AnyAudience: true,
			Limit:       engine.LimitAPIOrCheck,
			NoStore:     true,
			AnyOrigin:   true,
			Doc:         aboutUserinfo("userinfo"),
		},
		{
			Method:      "POST",
			Path:        oauth.UserinfoPath,
			Handle:      engine.Raw(a.userinfo),
			Auth:        engine.Bearer,
			AnyAudience: true,
			Limit:       engine.LimitAPIOrCheck,
			Body:        engine.BodyForm,
			FormToken:   true,
			NoStore:     true,
			AnyOrigin:   true,
			Doc:         aboutUserinfo("postUserinfo"),
		},
	}
}

// userinfo tells an application who a person is (OpenID Connect Core §5.3).
func (a *API) userinfo(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}

	claims, err := a.OAuth.Userinfo(x.Caller)
	if err != nil {
		return err
	}

	x.HTTP.SetContentType(engine.ContentJSON)
	x.HTTP.SetBodyString(claims)
	return nil
}
