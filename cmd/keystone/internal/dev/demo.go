package dev

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/demo"
)

// devDemo is the demo application.
type devDemo struct {
	Secret     string `json:"client_secret"`
	Registered string `json:"registered_url"` // the address that Keystone knows

	clientID, name, url string
	listeners           []net.Listener // nil if there is no demo application
}

// claimDemoPorts listens on the port in --demo-port. Without that flag, it takes the first free port from the default
// on. The site's demo application gets the next free port.
func (d *Cluster) claimDemoPorts(o devOptions) error {
	const tries = 20
	if o.noDemo {
		return nil
	}

	last := o.demoPort
	if !o.demoPortSet {
		last += tries
	}

	port := d.listenForDemo(&d.Demo, d.listen, o.demoPort, last)
	if port == 0 {
		return fmt.Errorf("port %d, which is for the demo application, is in use: choose another one with --demo-port, or add --no-demo to start without the demo", o.demoPort)
	}

	d.Demo.clientID, d.Demo.name, d.Demo.url = "demo-app", "Demo application", LocalURL(port)
	if d.site == nil {
		return nil
	}

	app := &d.site.Demo
	next := d.listenForDemo(app, listenLocal, port+1, port+tries)
	if next == 0 {
		return fmt.Errorf("the site's demo application found no free port just above %d: choose another port with --demo-port, or add --no-demo to start without the demo", port)
	}

	app.clientID, app.name, app.url = "site-demo-app", "Demo application (remote site)", d.site.urlOf(next)
	return nil
}

// listenForDemo returns the first port of a range that it could take, or 0.
func (d *Cluster) listenForDemo(app *devDemo, listen func(port int) ([]net.Listener, error), first, last int) int {
	for port := first; port <= last; port++ {
		if slices.ContainsFunc(d.allNodes(), func(n devNode) bool { return n.Port == port || n.ClusterPort == port }) {
			continue
		}
		if app.listeners, _ = listen(port); app.listeners != nil {
			return port
		}
	}
	return 0
}

// publish updates a cluster's public URL if it has changed since the last start, as it does with another port.
func (d *Cluster) publish(ctx context.Context, operator *client.Client, known *string, url string) error {
	if *known == url {
		return nil
	}

	err := retryWhileUnavailable(ctx, func() error {
		_, err := operator.ChangeSettings(ctx, map[string]*string{PublicURLVariable: &url, "JWT_ISSUER": nil})
		return err
	})
	if err != nil {
		return err
	}

	*known = url
	return d.save()
}

// registerDemo registers the demo application as a client, with its current address.
func (d *Cluster) registerDemo(ctx context.Context, operator *client.Client, app *devDemo) error {
	url := app.url
	if app.listeners == nil || app.Registered == url {
		return nil
	}

	if app.Secret == "" { // save it before use, so that an interrupted start can be finished
		app.Secret = secret.NewClientSecret()
		if err := d.save(); err != nil {
			return err
		}
	}

	own := true
	callbacks := []string{url + "/callback"}
	home := []string{url + "/"}
	logoutURI := url + "/backchannel-logout"
	start := url + "/login" // where Keystone sends people who have signed in without the demo's request

	err := retryWhileUnavailable(ctx, func() error {
		_, err := operator.CreateClient(ctx, api.CreateClientRequest{
			ClientID:     app.clientID,
			Name:         app.name,
			ClientSecret: app.Secret,
			WebsiteURL:   start,
			SignIn: api.SignIn{
				FirstParty:             &own,
				RedirectURIs:           callbacks,
				PostLogoutRedirectURIs: home,
				BackchannelLogoutURI:   logoutURI,
			},
		})
		return err
	})
	if client.CodeOf(err) == string(iam.Conflict) {
		err = retryWhileUnavailable(ctx, func() error {
			_, err := operator.PatchClient(ctx, app.clientID, api.PatchClientRequest{
				WebsiteURL:             api.To(start),
				RedirectURIs:           api.To(callbacks),
				PostLogoutRedirectURIs: api.To(home),
				BackchannelLogoutURI:   api.To(logoutURI),
			})
			return err
		})
	}

	if err != nil {
		return err
	}

	app.Registered = url
	return d.save()
}

// serve starts the demo application, which runs until Cluster.close. Like any application, it finds Keystone by its
// public URL.
func (a *devDemo) serve(ctx context.Context, issuer string) error {
	if a.listeners == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	app, err := demo.New(ctx, demo.Config{Issuer: issuer, ClientID: a.clientID, ClientSecret: a.Secret, URL: a.url})
	if err != nil {
		return err
	}

	server := &http.Server{Handler: app.Handler(), ReadHeaderTimeout: 10 * time.Second}
	for _, l := range a.listeners {
		go func() { _ = server.Serve(l) }()
	}
	return nil
}
