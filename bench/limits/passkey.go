package limits

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
)

// The number of passkey users, and of logins per user over all rounds. A user's 21st login would end an earlier one.
const (
	passkeyPeople   = 64
	loginsOfPerson  = 18
	passkeyPassword = "Zx9!kestrel-Moor"        //nolint:gosec // of people who live as long as the measurement
	passkeyVisit    = "bench-bench-bench-bench" //nolint:gosec // no secret: any text will do
)

// holder is a user with a passkey, and with a session to refresh.
type holder struct {
	refresh string
	key     *softkey.Key
}

// passkeyLogin compares the processor time, on all nodes, of a passkey login with that of a refresh.
func passkeyLogin(ctx context.Context, l *testbed) (ratios []float64, detail string, err error) {
	site, people, err := l.enrolPasskeyPeople(ctx)
	if err != nil {
		return nil, "", err
	}

	var logins, refreshes []float64
	times := max(1, loginsOfPerson/l.options.Rounds)
	for range l.options.Rounds {
		a, err := l.passkeyLogins(ctx, site, people, times)
		if err != nil {
			return nil, "", err
		}

		b, err := l.refreshAll(ctx, people, times)
		if err != nil {
			return nil, "", err
		}

		logins, refreshes, ratios = append(logins, a), append(refreshes, b), append(ratios, a/b)
	}
	return ratios, fmt.Sprintf("%.2f ms (baseline: %.2f ms)",
		bench.SpreadOf(logins).Median, bench.SpreadOf(refreshes).Median), nil
}

// enrolPasskeyPeople returns the public URL of the cluster, and people who have a passkey for it.
func (l *testbed) enrolPasskeyPeople(ctx context.Context) (site string, people []holder, err error) {
	settings, err := l.admin.Settings(ctx)
	if err != nil {
		return "", nil, err
	}

	at := slices.IndexFunc(settings.Settings, func(s api.ClusterSetting) bool { return s.Name == "KEYSTONE_PUBLIC_URL" })
	if at < 0 {
		return "", nil, errors.New("passkeys need the setting KEYSTONE_PUBLIC_URL, but the test cluster does not have it")
	}

	site, people = settings.Settings[at].Value, make([]holder, passkeyPeople)
	err = each(ctx, processors(), len(people), func(ctx context.Context, i int) (err error) {
		people[i], err = l.enrol(ctx, fmt.Sprintf("bench-passkey-%d", i), site)
		return err
	})
	return site, people, err
}

// refreshAll refreshes each user's session repeatedly, and returns the processor time per refresh, in milliseconds.
func (l *testbed) refreshAll(ctx context.Context, people []holder, times int) (float64, error) {
	c, err := client.New(l.nodes[0].URL)
	if err != nil {
		return 0, err
	}
	defer c.Close()

	whole, err := l.cost(ctx, len(people), func(ctx context.Context, i int) error {
		for range times {
			tokens, err := c.Refresh(ctx, api.RefreshRequest{RefreshToken: people[i].refresh})
			if err != nil {
				return err
			}
			people[i].refresh = tokens.RefreshToken
		}
		return nil
	})
	return whole / float64(times), err
}

// enrol makes a user with a passkey.
func (l *testbed) enrol(ctx context.Context, name, site string) (h holder, err error) {
	_, err = l.admin.CreateUser(ctx, api.CreateUserRequest{
		Username: name,
		Email:    name + "@bench.invalid",
		Password: passkeyPassword,
	})
	if err != nil {
		return h, err
	}

	person, err := client.New(l.nodes[0].URL)
	if err != nil {
		return h, err
	}
	defer person.Close()

	tokens, err := person.Login(ctx, api.TokenRequest{Username: name, Password: passkeyPassword})
	if err != nil {
		return h, err
	}

	person = person.WithToken(tokens.AccessToken)
	options, err := person.PasskeyOptions(ctx)
	if err != nil {
		return h, err
	}

	request, err := json.Marshal(options.PublicKey)
	if err != nil {
		return h, err
	}

	h = holder{refresh: tokens.RefreshToken, key: &softkey.Key{Origin: site, Verified: true, Synced: true}}
	answer, err := h.key.Create(request)
	if err != nil {
		return h, err
	}

	add := api.NewPasskeyRequest{Name: "bench"}
	if err := json.Unmarshal(answer, &add.Credential); err != nil {
		return h, err
	}

	_, err = person.AddPasskey(ctx, add)
	return h, err
}

// passkeyLogins returns the processor time per login, in milliseconds. The challenges are fetched and signed beforehand, because signing is
// the browser's work and loading the page writes no log entry.
func (l *testbed) passkeyLogins(ctx context.Context, site string, people []holder, times int) (float64, error) {
	forms := make([]string, len(people)*times)
	err := each(ctx, l.options.Connections, len(forms), func(_ context.Context, i int) (err error) {
		forms[i], err = l.signed(site, l.nodes[i%len(l.nodes)].URL, people[i%len(people)].key)
		return err
	})
	if err != nil {
		return 0, err
	}

	return l.cost(ctx, len(forms), func(_ context.Context, i int) error {
		signedIn, _, err := visit(fasthttp.MethodPost, site, l.nodes[0].URL, forms[i])
		if err == nil && !signedIn {
			err = errors.New("the node answered a passkey sign-in without a session cookie")
		}
		return err
	})
}

var passkeyOptions = regexp.MustCompile(`id="login-passkey"[^>]* data-options="([^"]*)"`)

// signed loads the sign-in page, and returns the form with which a person would answer its challenge.
func (l *testbed) signed(site, node string, k *softkey.Key) (string, error) {
	_, page, err := visit(fasthttp.MethodGet, site, node, "")
	if err != nil {
		return "", err
	}

	found := passkeyOptions.FindStringSubmatch(page)
	if found == nil {
		return "", errors.New("the test cluster's sign-in page does not offer to sign in with a passkey")
	}

	answer, err := k.Get([]byte(html.UnescapeString(found[1])))
	return url.Values{"passkey": {string(answer)}}.Encode(), err
}

// visit sends a browser's request for the sign-in page to a node, with the Host header taken from site.
func visit(method, site, node, form string) (signedIn bool, page string, err error) {
	req, resp := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
	defer fasthttp.ReleaseRequest(req)
	defer fasthttp.ReleaseResponse(resp)

	req.Header.SetMethod(method)
	req.SetRequestURI(node + "/login")
	_, host, _ := strings.Cut(site, "://")
	req.Header.SetHost(host)
	req.UseHostHeader = true
	req.Header.SetCookie("keystone-visit", passkeyVisit)

	if method == fasthttp.MethodPost {
		req.Header.SetContentType("application/x-www-form-urlencoded")
		req.SetBodyString(form)
	}

	err = fasthttp.DoTimeout(req, resp, 10*time.Second)
	return resp.Header.PeekCookie("keystone") != nil, string(resp.Body()), err
}
