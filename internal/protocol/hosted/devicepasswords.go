package hosted

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// The pages for device passwords. The one for Wi-Fi has only RADIUS applications, and says what to enter on a device.
const (
	PathDevicePasswords = "/account/device-passwords"
	PathWiFi            = "/account/wifi"
	PathAuthority       = "/account/keystone-ca.crt"
	PathAppleProfile    = "/account/wifi.mobileconfig"
)

const fieldRevokeDevicePassword = "revoke-password"

// deviceApplications returns the applications for which a person could create a device password, after a strong enough sign-in.
func (s *Site) deviceApplications(user iam.ID) (all []*iam.Client, err error) {
	if all = s.SignIn.OAuth.View.DevicePasswordClients(); len(all) == 0 {
		return nil, nil
	}

	err = s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(user)
		m := access.Moment{State: r, Now: s.Now()}
		all = slices.DeleteFunc(all, func(c *iam.Client) bool { return !access.OffersDevicePassword(m, u, c) })
		return nil
	})
	return all, err
}

func speaksRADIUS(c *iam.Client) bool { return c.Protocol == iam.ProtocolRADIUS }

// devicePages returns the addresses of the two pages. Each is "" unless one of its applications admits the person.
func (s *Site) devicePages(user iam.ID) (passwords, wifi string, err error) {
	all, err := s.deviceApplications(user)
	if len(all) > 0 {
		passwords = PathDevicePasswords
	}
	if slices.ContainsFunc(all, speaksRADIUS) {
		wifi = PathWiFi
	}
	return passwords, wifi, err
}

// groupOpensWiFi tells whether a new account in these groups could create a password for a RADIUS application.
func (s *Site) groupOpensWiFi(groups []iam.ID) (opens bool, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		held := access.Resolve(r, access.Newcomer(r, iam.Invitation{Groups: groups}))
		opens = slices.ContainsFunc(s.SignIn.OAuth.View.DevicePasswordClients(), func(c *iam.Client) bool { return speaksRADIUS(c) && held.Opens(c) })
		return nil
	})
	return opens, err
}

// DevicePasswords lists somebody's device passwords, and creates or revokes one. It also serves the page for Wi-Fi.
func (s *Site) DevicePasswords(ctx context.Context, q *Request, b *iam.Browser) (_ *Reply, err error) {
	reply := new(Reply)
	page := pages.DevicePasswords{
		Form: stampForm(pages.Form{Action: PathDevicePasswords}, s.Now()),
		Back: PathAccount,
		Now:  s.Now().Std(),
	}

	page.Chosen = q.Query.Get("application")
	if page.WiFi = q.Path == PathWiFi; page.WiFi {
		page.Form.Action, page.Back = PathWiFi, PathApplications
	}

	if q.isPost() && q.Form.Has(fieldRevokeDevicePassword) {
		index, err := s.SignIn.OAuth.RevokeAPIKey(ctx, q.by(b), b.UserID, q.Form.Get(fieldRevokeDevicePassword))
		if err != nil && iam.CodeOf(err) != iam.NotFound {
			return nil, err
		}
		page.Revoked, reply.Index = true, index
	}

	creates := q.isPost() && !page.Revoked
	if page.SignIn, err = s.signInLink(ctx, q, b, creates); err != nil {
		return nil, err
	}
	if creates {
		if reply.Index, err = s.createDevicePassword(ctx, q, b, &page); err != nil {
			return nil, err
		}
	}

	if err := s.describeDevicePasswords(ctx, b.UserID, &page); err != nil {
		return nil, err
	}
	if len(page.Applications)+len(page.All) == 0 && !page.Revoked {
		return redirect(PathAccount), nil
	}
	if page.WiFi {
		return s.show(q, reply, statusOf(page.Faults), pages.WiFi{DevicePasswords: page, UserAgent: q.From.UserAgent})
	}
	return s.show(q, reply, statusOf(page.Faults), page)
}

// createDevicePassword creates a password and puts it on the page. If the form is refused, it sets page.Faults instead.
func (s *Site) createDevicePassword(ctx context.Context, q *Request, b *iam.Browser, page *pages.DevicePasswords) (index uint64, err error) {
	page.Chosen = q.Form.Get("application")
	if page.Faults = missing(q.Form, "name"); page.Faults != nil {
		return 0, nil
	}

	id, err := q.formRequestID(b.UserID, s.Now())
	if page.Faults = stampFaults(err); page.Faults != nil {
		page.Name = q.Form.Get("name")
		return 0, nil
	}

	k, text, err := s.SignIn.OAuth.CreateDevicePassword(ctx, q.by(b), oauth.KeyRequest{
		Owner:       b.UserID,
		Caller:      b.ID,
		Name:        q.Form.Get("name"),
		Application: page.Chosen,
		RequestID:   id,
	})
	if page.Faults = stampFaults(err); page.Faults != nil {
		return 0, nil
	}

	switch iam.CodeOf(err) {
	case iam.ValidationError, iam.Conflict:
		page.Name, page.Faults = q.Form.Get("name"), []pages.Fault{devicePasswordFault(err)}
		return 0, nil
	case iam.Forbidden, iam.InsufficientLogin:
		page.Name, page.Faults = q.Form.Get("name"), []pages.Fault{{Code: pages.DevicePasswordNeedsFactor}}
		return 0, nil
	}

	page.Password = text
	return k.Index, err
}

// devicePasswordFault marks the field "name" if the name is what was refused.
func devicePasswordFault(err error) pages.Fault {
	var refusal *iam.Error
	if errors.As(err, &refusal) && slices.ContainsFunc(refusal.Fields, func(f iam.FieldError) bool { return f.Field == "name" }) {
		return pages.Fault{Code: pages.DevicePasswordName, Field: "name"}
	}
	return pages.Fault{Code: pages.DevicePasswordRefused}
}

func (s *Site) describeDevicePasswords(ctx context.Context, user iam.ID, page *pages.DevicePasswords) error {
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		u, _ := r.User(user)
		subject := access.Resolve(r, u)
		all := access.DevicePasswordsOf(access.Moment{State: r, Now: s.Now()}, user)
		page.Username, page.Full = u.Username, len(all) >= iam.MaxDevicePasswords
		if chosen := access.ClientNamed(r, page.Chosen); page.Password != "" && !page.WiFi && chosen != nil && chosen.Linux {
			identity, _ := r.Posix(user) // Linux hosts know people only by this name
			page.Username = cmp.Or(identity.Name, u.Username)
		}

		for _, k := range all {
			if client := access.ClientNamed(r, k.ClientID); client != nil && (!page.WiFi || speaksRADIUS(client)) {
				page.All = append(page.All, shownDevicePassword(r, k, &subject, client))
			}
		}
		return nil
	}); err != nil {
		return err
	}

	applications, err := s.deviceApplications(user)
	if err != nil {
		return err
	}

	for _, c := range applications {
		if !page.WiFi || speaksRADIUS(c) {
			page.Applications = append(page.Applications, pages.Field{Name: cmp.Or(c.Name, c.ClientID), Value: c.ClientID})
		}
	}

	if page.WiFi && len(page.Applications) > 0 {
		trust, err := s.Authority.WiFiTrust(ctx)
		if err != nil { // this error must not cost the user the new password on this page
			s.Log.Warn("can't load the CA certificate, so a user's page of Wi-Fi passwords is shown without the certificate", "error", err)
		}
		page.ServerName, page.Fingerprint = trust.ServerName, trust.Fingerprint()
		if trust.Root != nil {
			page.Certificate = PathAuthority
		}

		page.ServerFingerprint, page.ServerThumbprint = trust.ServerFingerprint(), trust.ServerThumbprint()
		if trust.Root != nil && len(wifiNetworks(applications)) > 0 {
			page.AppleProfile = PathAppleProfile
		}
	}
	return nil
}

func shownDevicePassword(r *store.Reader, k iam.APIKey, owner *access.Subject, client *iam.Client) pages.DevicePassword {
	shown := pages.DevicePassword{
		ID:          k.ID.String(),
		Name:        k.Name,
		Application: cmp.Or(client.Name, client.ClientID),
		Suspended:   access.APIKeySuspended(r, k),
	}

	shown.Until, shown.Provider = endOfKey(r, k, owner, client)
	if k.LastUsed != 0 {
		shown.Used = k.LastUsed.Std()
	}
	return shown
}

// AuthorityCertificate lets people download the certificate that their devices must trust. Android, iOS and Windows all install DER from
// a file that ends in .crt.
func (s *Site) AuthorityCertificate(ctx context.Context, _ *Request, b *iam.Browser) (*Reply, error) {
	applications, err := s.deviceApplications(b.UserID)
	if err != nil || len(applications) == 0 {
		return redirect(PathAccount), err
	}

	trust, err := s.Authority.WiFiTrust(ctx)
	if err != nil || trust.Root == nil {
		return redirect(PathWiFi), err
	}

	return &Reply{
		Status:   http.StatusOK,
		Page:     trust.Root.Raw,
		Download: "keystone-ca.crt",
		Type:     "application/x-x509-ca-cert",
	}, nil
}

// explainSignIn names the LDAP or RADIUS application of an entry, and why it refused. Those protocols can't tell the person themselves.
func (s *Site) explainSignIn(entry iam.AuditEntry, event *pages.Event) error {
	if entry.Notes.Client == "" {
		return nil
	}

	return s.State.Read(func(r *store.Reader) error {
		if c, exists := r.ClientByClientID(entry.Notes.Client); exists && c.Protocol != "" {
			event.Application, event.Cause = cmp.Or(c.Name, c.ClientID), string(entry.Notes.Cause)
		}
		return nil
	})
}
