package node

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
)

const publicURLTimeout = 2 * time.Second

// tryPublicURL checks that the public URL leads through the shared address to a ready member. It connects to no other address.
func (n *Node) tryPublicURL(publicURL, shared string) error {
	ctx, cancel := context.WithTimeout(context.Background(), publicURLTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(publicURL, "/")+"/health", nil)
	if err != nil {
		return err
	}
	host := request.URL.Hostname()
	switch addresses, err := net.DefaultResolver.LookupHost(ctx, host); {
	case err != nil:
		return fmt.Errorf("the name %s can't be resolved", host)
	case slices.Contains(addresses, shared):
	case len(n.config.TrustedProxies) > 0: // the name belongs to a proxy
		return nil
	default:
		return fmt.Errorf("%s leads to %s, and not to the shared address %s", host, strings.Join(addresses, ", "), shared)
	}
	transport := http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // nothing secret is sent, and certificates have their own findings
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			_, port, _ := net.SplitHostPort(address)
			return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(shared, port))
		},
	}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("there is no answer at %s (%w)", shared, err)
	}
	defer answer.Body.Close()
	var health api.Health
	err = json.NewDecoder(io.LimitReader(answer.Body, 1<<16)).Decode(&health)
	if err != nil || answer.StatusCode != http.StatusOK || !slices.Contains(n.cluster.MemberNames(), health.Node) {
		return fmt.Errorf("the answer at %s (status %d) is not from a ready node of this cluster", shared, answer.StatusCode)
	}
	return nil
}
