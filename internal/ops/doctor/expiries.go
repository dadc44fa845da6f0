package doctor

import (
	"crypto/x509"
	"math"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (e *examination) tlsExpiry(*store.Reader) []expiry {
	if !certfile.RenewalDue(e.local.CertificateFrom, e.local.CertificateUntil, e.now) {
		return nil
	}
	return []expiry{{at: e.local.CertificateUntil}}
}

func (e *examination) samlExpiry(r *store.Reader) []expiry {
	var own [][]byte
	for _, k := range r.SAMLKeys() {
		own = append(own, k.Certificate)
	}
	return []expiry{{at: lastCertificateEnd(own)}}
}

func (e *examination) samlPeerExpiries(r *store.Reader) (all []expiry) {
	for _, c := range activeClients(r) {
		if c.SAML != nil {
			all = append(all, expiry{c.ClientID, lastCertificateEnd(c.SAML.Certificates)})
		}
	}

	for _, p := range r.Providers() {
		if p.SAML != nil && !p.Disabled {
			all = append(all, expiry{p.Name, lastCertificateEnd(p.SAML.Certificates)})
		}
	}
	return all
}

func activeClients(r *store.Reader) []iam.Client {
	return slices.DeleteFunc(r.Clients(iam.ID{}, math.MaxInt32), func(c iam.Client) bool { return !c.Active })
}

func lastCertificateEnd(certificates [][]byte) (until time.Time) {
	for _, der := range certificates {
		if c, err := x509.ParseCertificate(der); err == nil && c.NotAfter.After(until) {
			until = c.NotAfter
		}
	}
	return until
}

func (e *examination) authorityExpiries(*store.Reader) []expiry {
	trusted, _ := certfile.Parse([]byte(e.settings.Authorities)) // checked when it was stored
	all := expiriesByName("", trusted)
	for setting, found := range e.local.Authorities {
		// The file may be a system's whole bundle, with authorities that expired long ago and that nobody misses.
		inFile := expiriesByName(setting+": ", found)
		if slices.ContainsFunc(inFile, func(x expiry) bool { return x.at.After(e.now) }) {
			inFile = slices.DeleteFunc(inFile, func(x expiry) bool { return e.now.Sub(x.at) > renewalNotice })
		}
		all = append(all, inFile...)
	}
	return all
}

// expiriesByName returns the latest expiry for each subject name, so it leaves out an authority that has a successor of
// the same name.
func expiriesByName(prefix string, authorities []*x509.Certificate) (all []expiry) {
	until := map[string]time.Time{}
	for _, c := range authorities {
		if subject := c.Subject.String(); c.NotAfter.After(until[subject]) {
			until[subject] = c.NotAfter
		}
	}

	for subject, end := range until {
		name, _ := iam.TidyText(subject, 100)
		all = append(all, datedExpiry(prefix+name, end))
	}
	return all
}

func (e *examination) clientCertificateExpiries(r *store.Reader) (all []expiry) {
	if e.local.ClientCertificateEnd == nil {
		return nil
	}
	for _, c := range activeClients(r) {
		all = append(all, datedExpiry(c.ClientID, e.local.ClientCertificateEnd(&c)))
	}
	return all
}

func (e *examination) workloadExpiries(r *store.Reader) (all []expiry) {
	for _, c := range activeClients(r) {
		if c.Workload == nil {
			continue
		}

		trusted, _ := certfile.Parse([]byte(c.Workload.Authority)) // checked when it was stored
		all = append(all, expiriesByName(c.ClientID+": ", trusted)...)
		if e.local.WorkloadBearerEnd != nil {
			all = append(all, datedExpiry(c.ClientID+": bearer token", e.local.WorkloadBearerEnd(r, &c)))
		}
	}
	return all
}

func (e *examination) lastAdministratorExpiry(r *store.Reader) []expiry {
	var last time.Time
	for _, u := range administrators(r) {
		at := iam.TimeOf(e.now)
		if u.ExpiresAt != 0 {
			at = min(at, u.ExpiresAt-1) // the finding must outlast the date that it announces
		}

		switch {
		case !access.HasAccess(r, u, at):
		case u.ExpiresAt == 0:
			return nil
		case u.ExpiresAt.Std().After(last):
			last = u.ExpiresAt.Std()
		}
	}
	return []expiry{{at: last}}
}

// keyExpiries lists the API keys or device passwords that still work, and whose owner will outlast them.
func keyExpiries(wanted func(*store.Reader, iam.APIKey) bool) func(*examination, *store.Reader) []expiry {
	return func(e *examination, r *store.Reader) (all []expiry) {
		m := access.Moment{State: r, Now: iam.TimeOf(e.now)}
		r.EachExpiringAPIKey(m.Now, m.Now.Add(renewalNotice), func(k iam.APIKey) {
			if !wanted(r, k) || k.Rotated || access.APIKeyEnded(m, k) || access.APIKeySuspended(r, k) {
				return
			}
			if owner, stays := keyOwner(r, k); stays {
				all = append(all, datedExpiry(k.Name+" (owner: "+owner+")", k.ExpiresAt.Std()))
			}
		})
		return all
	}
}

func keyOwner(r *store.Reader, k iam.APIKey) (name string, outlastsKey bool) {
	if k.Service {
		c, _ := r.Client(k.Owner)
		return k.ClientID, c.Active
	}
	u, _ := r.User(k.Owner)
	return u.Username, access.HasAccess(r, u, k.ExpiresAt)
}
