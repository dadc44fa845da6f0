//go:build system

package shift_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/bench/fill"
)

// device has its own connections. Addresses other than 127.0.0.1 need Linux.
type device struct {
	*plant
	number int
	http   *http.Client
}

func oneAddress(int) net.IP { return net.IPv4(127, 0, 0, 1) }

func ownAddress(number int) net.IP { return net.IPv4(127, 1, byte(number/250), byte(1+number%250)) }

func (p *plant) newDevice(b *testing.B, number int, from net.IP) *device {
	transport := &http.Transport{
		DialContext:     (&net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}).DialContext,
		TLSClientConfig: &tls.Config{RootCAs: p.Roots},
	}
	b.Cleanup(transport.CloseIdleConnections)
	return &device{plant: p, number: number, http: &http.Client{Transport: transport, Timeout: *patience}}
}

// answer has the status 0 if none came in time.
type answer struct {
	status     int
	body       string
	retryAfter time.Duration
}

func (d *device) post(node int, path string, form url.Values) answer {
	form.Set("client_id", d.shop.ClientID)
	form.Set("client_secret", d.shop.ClientSecret)
	response, err := d.http.PostForm(d.Nodes[node%len(d.Nodes)].URL+path, form)
	if err != nil {
		return answer{}
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil {
		return answer{}
	}

	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	return answer{response.StatusCode, string(body), time.Duration(seconds) * time.Second}
}

// signIn tries once. The only acceptable refusal is a 503 with Retry-After.
func (d *device) signIn(b *testing.B, person int) answer {
	form := url.Values{
		"grant_type": {"password"},
		"username":   {fill.Username(1 + person%*sessions)},
		"password":   {fill.Password},
	}

	a := d.post(d.number, "/api/v1/auth/token", form)
	isBusy := a.status == http.StatusServiceUnavailable && a.retryAfter > 0
	if a.status != 0 && a.status != http.StatusOK && !isBusy {
		b.Errorf("a sign-in was refused: %+v", a)
	}
	return a
}

// watchTokenChecks checks a token five times a second, each time on a new connection, until stop is called.
func (d *device) watchTokenChecks(b *testing.B) (stop func() (failed, all int)) {
	d.http.Transport.(*http.Transport).DisableKeepAlives = true
	ctx, cancel := context.WithCancel(b.Context())
	var checking sync.WaitGroup
	var failed, all int
	checking.Go(func() {
		for pace := time.Tick(time.Second / 5); ctx.Err() == nil; <-pace {
			a := d.post(all, "/api/v1/auth/introspect", url.Values{"token": {d.shop.Tokens[0]}})
			all++
			if !strings.Contains(a.body, `"active":true`) {
				failed++
			}
		}
	})

	return func() (int, int) {
		cancel()
		checking.Wait()
		return failed, all
	}
}
