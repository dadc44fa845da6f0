// Package pages lets browsers open the pages of internal/protocol/hosted: cookies and forms in, HTML out.
package pages

import (
	"context"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// API holds the dependencies of the handlers.
type API struct {
	Site   *hosted.Site
	SignIn *signin.Service
}

// Routes returns the routes that browsers open: the authorization and logout endpoints, and the pages where people sign
// in. None of them is in the OpenAPI document.
func (a *API) Routes() []engine.Route {
	var rows []engine.Route
	both := func(path string, h hosted.Handler) {
		rows = append(
			rows,
			engine.Route{
				Method:   "GET",
				Path:     path,
				Handle:   a.page(h),
				NoStore:  true,
				Refuse:   a.refuse,
				LogDebug: true,
				Doc:      hidden,
			},
			engine.Route{
				Method:  "POST",
				Path:    path,
				Handle:  a.page(h),
				Limit:   engine.LimitPage,
				Timeout: engine.HashTimeout,
				NoStore: true,
				Refuse:  a.refuse,
				Body:    engine.BodyForm,
				Doc:     hidden,
			},
		)
	}
	costly := func(path string, h hosted.Handler) {
		both(path, h)
		rows[len(rows)-2].Limit = engine.LimitPage
	}

	// Other sites send browsers to the first three pages, to the callback and to the addresses for SAML. The
	// certificate is public. All other pages are behind Own or SignedIn.
	both(hosted.PathAuthorize, a.Site.Authorize)
	both(hosted.PathLogout, a.Site.EndSession)
	both(hosted.PathSharedSession, a.Site.SharedSession)
	both(hosted.PathLogin, a.Site.Own(a.Site.SignInPage))
	both(hosted.PathFactor, a.Site.Own(a.Site.Factor))
	both(hosted.PathStep, a.Site.Own(a.Site.Step))
	both(hosted.PathChoose, a.Site.Own(a.Site.Choose))
	both(hosted.PathRefused, a.Site.Own(a.Site.Refused))
	both(hosted.PathConsent, a.Site.Own(a.Site.Consent))
	both(hosted.PathDevice, a.Site.Own(a.Site.Device))
	both(hosted.PathSignOut, a.Site.Own(a.Site.SignOutPage))
	both(hosted.PathRegister, a.Site.Own(a.Site.Register))
	both(hosted.PathForgot, a.Site.Own(a.Site.Forgot))
	both(hosted.PathReset, a.Site.Own(a.Site.Reset))
	both(hosted.PathVerify, a.Site.Own(a.Site.VerifyEmail))
	both(hosted.PathSetup, a.Site.Own(a.Site.Setup))
	both(hosted.PathCertificate, a.Site.Certificate)
	both(hosted.PathCertificateFile, a.Site.CertificateFile)
	both(hosted.PathJoin, a.Site.Own(a.Site.Join))
	both(hosted.PathJoinSignedIn, a.Site.SignedIn(a.Site.JoinSignedIn))
	both(hosted.PathGroups, a.Site.SignedIn(a.Site.Groups))
	both(hosted.PathInvite, a.Site.SignedIn(a.Site.Invite))
	costly(hosted.PathPeople, a.Site.SignedIn(a.Site.People)) // it searches the users
	costly(hosted.PathPerson, a.Site.SignedIn(a.Site.Person)) // it searches the audit log
	costly(hosted.PathRobot, a.Site.SignedIn(a.Site.Robot))   // it reads all clients
	both(hosted.PathRequest, a.Site.SignedIn(a.Site.AskForAccess))
	both(hosted.PathAccount, a.Site.SignedIn(a.Site.Account))
	both(hosted.PathApp, a.Site.SignedIn(a.Site.App))
	both(hosted.PathPassword, a.Site.SignedIn(a.Site.Password))
	both(hosted.PathProfile, a.Site.SignedIn(a.Site.Profile))
	costly(hosted.PathActivity, a.Site.SignedIn(a.Site.Activity))         // it searches the audit log
	costly(hosted.PathApplications, a.Site.SignedIn(a.Site.Applications)) // it reads all clients
	both(hosted.PathSharedComputer, a.Site.SignedIn(a.Site.MarkSharedComputer))
	both(hosted.PathSites, a.Site.SignedIn(a.Site.Sites))
	costly(hosted.PathAPIKeys, a.Site.SignedIn(a.Site.APIKeys)) // it reads all clients
	both(hosted.PathDevicePasswords, a.Site.SignedIn(a.Site.DevicePasswords))
	both(hosted.PathSSH, a.Site.SignedIn(a.Site.SSH))
	both(hosted.PathWiFi, a.Site.SignedIn(a.Site.DevicePasswords))
	both(hosted.PathAppleProfile, a.Site.SignedIn(a.Site.AppleProfile))
	both(hosted.PathAuthority, a.Site.SignedIn(a.Site.AuthorityCertificate))
	both(hosted.PathData, a.Site.SignedIn(a.Site.Data))
	both(hosted.PathCodes, a.Site.SignedIn(a.Site.Codes))
	both(signin.ProviderPath("{provider}")+"/callback", a.Site.Return)
	back, answer, leave := &rows[len(rows)-2], &rows[len(rows)-1], rows[len(rows)-1]
	back.Limit = engine.LimitPage     // each request asks the provider
	answer.BodyLimit = maxSAMLMessage // at some companies, the message lists all of a person's groups
	leave.Path, leave.Handle = signin.ProviderPath("{provider}"), a.page(a.Site.Own(a.Site.Leave))
	start := *back
	start.Path, start.Handle = leave.Path, a.page(a.Site.Own(a.Site.Start))

	// These parse XML, and may read the metadata of the other side.
	costly(signin.PathSAMLSignOn, a.Site.SignOnSAML)
	costly(signin.PathSAMLLogout, a.Site.LogOutSAML)
	costly(signin.ProviderPath("{provider}")+"/logout", a.Site.LogOutSAML)
	return slices.Concat(rows, []engine.Route{leave, start}, a.samlMetadataRoutes(), a.consoleRoutes(), a.statelessRoutes())
}

// statelessRoutes answer even while the node is not ready.
func (a *API) statelessRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:      "GET",
			Path:        "/",
			Handle:      engine.Raw(a.home),
			LogDebug:    true,
			BeforeReady: true,
			NoLease:     true,
			NoStore:     true,
			Doc:         hidden,
		},
		{
			Method:      "GET",
			Path:        "/ui/{file}",
			Handle:      engine.Raw(a.pageFile),
			LogDebug:    true,
			BeforeReady: true,
			NoLease:     true,
			Refuse:      a.refuse,
			Doc:         hidden,
		},
		{
			Method:      "GET",
			Path:        hosted.PathCachedCopy,
			Handle:      a.page(a.Site.CachedCopy),
			LogDebug:    true,
			BeforeReady: true,
			NoLease:     true,
			Doc:         hidden,
		},
	}
}

func (a *API) samlMetadataRoutes() []engine.Route {
	metadata := func(path string, read func(context.Context, *engine.Exchange) ([]byte, error)) engine.Route {
		return engine.Route{
			Method:   "GET",
			Path:     path,
			Handle:   engine.Raw(a.samlMetadata(read)),
			Limit:    engine.LimitPage,
			LogDebug: true,
			Refuse:   a.refuse,
			Doc:      hidden,
		}
	}

	return []engine.Route{
		metadata(signin.PathSAMLMetadata, func(ctx context.Context, _ *engine.Exchange) ([]byte, error) { return a.SignIn.SAMLMetadata(ctx) }),
		metadata(signin.ProviderPath("{provider}")+"/metadata", func(ctx context.Context, x *engine.Exchange) ([]byte, error) {
			return a.SignIn.ServiceMetadata(ctx, x.Param("provider"))
		}),
	}
}

// maxSAMLMessage is the longest answer of an identity provider, in base64 and with the escapes of a form.
const maxSAMLMessage = 800 << 10

// samlMetadata serves a document that describes this server to SAML applications or identity providers.
func (a *API) samlMetadata(read func(context.Context, *engine.Exchange) ([]byte, error)) func(*engine.Exchange) error {
	return func(x *engine.Exchange) error {
		if a.SignIn.Issuer() == "" {
			return iam.ErrNoPublicURL
		}

		ctx, cancel := context.WithTimeout(x.Context(), engine.RequestTimeout)
		defer cancel()

		document, err := read(ctx, x)
		if err != nil {
			return err
		}

		x.HTTP.SetContentType("application/samlmetadata+xml")
		x.HTTP.SetBody(document)
		return nil
	}
}

var hidden = engine.Doc{Hidden: true}

// signpost is the JSON that programs get at the server's root path.
type signpost struct {
	Name          string `json:"name"`
	Documentation string `json:"documentation"`
	OpenAPI       string `json:"openapi"`
	Discovery     string `json:"discovery"`
	Health        string `json:"health"`
}

// home redirects browsers to the sign-in page, which sends signed-in users on to their account. Programs get a
// signpost.
func (a *API) home(x *engine.Exchange) error {
	if !strings.Contains(string(x.HTTP.Request.Header.Peek(fasthttp.HeaderAccept)), "text/html") {
		base := x.PublicPath()
		x.Encode(signpost{"Keystone", base + "/docs", base + "/openapi.json", base + engine.PathDiscovery, base + "/health"})
		return nil
	}
	x.HTTP.Response.Header.Set(fasthttp.HeaderLocation, hosted.PathLogin)
	x.HTTP.SetStatusCode(fasthttp.StatusSeeOther)
	return nil
}
