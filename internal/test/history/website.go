package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// A website behind a proxy. The traffic plays the proxy, so nobody listens at this host.
const (
	website         = "website"
	websiteHost     = "website.example"
	websiteCallback = "/.keystone/callback"
)

// AddWebsite registers the website with a cluster.
func AddWebsite(ctx context.Context, operator *client.Client) error {
	_, err := operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: website,
		Name:     "Website",
		SignIn:   api.SignIn{RedirectURIs: []string{"https://" + websiteHost + websiteCallback}, FirstParty: new(true)},
	})
	return err
}

// OpenWebsite returns the website's cookie for a browser that is signed in.
func (t Target) OpenWebsite(ctx context.Context, browserCookies string) (string, error) {
	start, err := t.askAsProxy(ctx, "forward", "/", "")
	if err != nil {
		return "", err
	}
	authorize, err := start.Location()
	if err != nil {
		return "", err
	}

	answer, err := t.Client.WithCookies(browserCookies).Authorize(ctx, authorize.Query())
	if err != nil {
		return "", err
	}

	end, err := t.askAsProxy(ctx, "forward", websiteCallback+"?"+answer.Encode(), cookieHeader(start.Cookies()))
	if err != nil {
		return "", err
	}
	cookie := cookieHeader(end.Cookies())
	if !strings.Contains(cookie, "=ksw_") {
		return "", errors.New("the callback did not set the website's cookie")
	}
	return cookie, nil
}

// Visit tells whether the node admits the website's cookie.
func (t Target) Visit(ctx context.Context, cookie string) (admitted bool, err error) {
	answer, err := t.askAsProxy(ctx, "check", "/", cookie)
	if err != nil {
		return false, err
	}
	if answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusUnauthorized {
		return false, fmt.Errorf("status %d", answer.StatusCode)
	}
	return answer.StatusCode == http.StatusOK, nil
}

// askAsProxy returns the response without its body, and follows no redirect.
func (t Target) askAsProxy(ctx context.Context, mode, uri, cookies string) (http.Response, error) {
	address := t.URL + "/api/v1/auth/verify?application=" + website + "&mode=" + mode
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return http.Response{}, err
	}
	request.Header.Set("X-Forwarded-Host", websiteHost)
	request.Header.Set("X-Forwarded-Uri", uri)
	request.Header.Set("Sec-Fetch-Mode", "navigate")
	request.Header.Set("Cookie", cookies)

	response, err := toNodes.RoundTrip(request)
	if err != nil {
		return http.Response{}, err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return *response, err
}

// toNodes ignores the environment's proxy. Its connections end with the nodes.
var toNodes = &http.Transport{MaxIdleConnsPerHost: 8}

func cookieHeader(cookies []*http.Cookie) string {
	pairs := make([]string, len(cookies))
	for i, c := range cookies {
		pairs[i] = c.Name + "=" + c.Value
	}
	return strings.Join(pairs, "; ")
}

// visitWebsite does nothing without a browser that has the website's cookie.
func (w *worker) visitWebsite(ctx context.Context, target Target, b *browser) {
	if b == nil || b.websiteCookie == "" {
		return
	}

	call := w.Recorder.Now()
	if admitted, err := target.Visit(ctx, b.websiteCookie); err == nil {
		w.Recorder.Visited(w.number, b.cookies, target.Name, call, admitted)
	}
}
