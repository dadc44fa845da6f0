package proxyconfig

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
)

// addAPIs must follow the websites, because an API can get the addresses in the upstreams that no website has.
func (p *plan) addAPIs(clients []iam.Client, o api.ProxyOptions) error {
	addresses := map[string][]string{}
	for _, entry := range o.Clients {
		if clientID, text, hasAddress := strings.Cut(entry, "="); hasAddress {
			addresses[clientID] = append(addresses[clientID], text)
		}
	}

	var unplaced []*iam.Client
	for i := range clients {
		c := &clients[i]
		switch hasAddress := len(addresses[c.ClientID]) > 0; {
		case hasAddress && !c.IsAPI():
			return iam.Invalid("client", "can have an address only for an API. A website's addresses are its redirect URIs")
		case hasAddress:
			if err := p.addAPI(c, addresses[c.ClientID], o.HTTPPort); err != nil {
				return err
			}
		case c.IsAPI():
			unplaced = append(unplaced, c)
		}
	}

	for _, c := range unplaced {
		texts := p.unknownUpstreams(o.Upstreams, c)
		if len(unplaced) > 1 || len(texts) == 0 { // a guess among several APIs could give one the rules of another
			texts = slices.DeleteFunc(slices.Clone(c.Audiences), func(text string) bool { return !strings.Contains(text, "://") })
		}
		if err := p.addAPI(c, texts, o.HTTPPort); err != nil {
			return err
		}
	}
	return nil
}

// unknownUpstreams returns the names in the upstreams that stand neither for a site nor for the client.
func (p *plan) unknownUpstreams(entries []string, c *iam.Client) (names []string) {
	for _, entry := range entries {
		if name, _, isNamed := strings.Cut(entry, "="); isNamed && name != c.ClientID && !p.hasSiteNamed(name) {
			names = append(names, name)
		}
	}
	return names
}

// howToPlaceAPI is the advice for every API whose address is missing or wrong.
const howToPlaceAPI = "To say where callers reach an API, write its client as ID=HOST or ID=HOST/PATH, " +
	"as in --client trades=api.example.com/trades"

// addAPI adds an API at its public addresses, whose default scheme is https.
func (p *plan) addAPI(c *iam.Client, texts []string, httpPort int) error {
	if len(texts) == 0 {
		return iam.Invalid("client", "names the API %q, whose address is unknown. %s", c.ClientID, howToPlaceAPI)
	}

	for _, text := range texts {
		if !strings.Contains(text, "://") {
			text = "https://" + text
		}

		public, ok := parseAddress(text)
		if !ok || iam.CheckClientID(c.ClientID) != nil {
			return iam.Invalid("client", "names the API %q, whose address is not valid. %s", c.ClientID, howToPlaceAPI)
		}

		s := &site{address: public, API: true, Headers: append(headersOf(c), claims.AllClaimsHeader)}
		if err := p.addSite(s, c, httpPort); err != nil {
			return err
		}
	}
	return nil
}
