package hosted

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

// maxEvents bounds the events in a download.
const maxEvents = 10_000

// ownData is what somebody downloads about themselves. Times are in RFC 3339.
type ownData struct {
	Account         ownAccount          `json:"account"`
	Posix           ownPosix            `json:"linux_account,omitzero"`
	Roles           []ownMembership     `json:"roles"`
	Groups          []ownMembership     `json:"groups"`
	Requests        []ownRequest        `json:"access_requests"`
	Identities      []ownIdentity       `json:"identities"` // at other services
	Factors         []ownFactor         `json:"second_factors"`
	Browsers        []ownBrowser        `json:"browsers"`
	KnownDevices    []ownDevice         `json:"known_devices"` // where no second factor is asked for
	APIKeys         []ownAPIKey         `json:"api_keys"`
	DevicePasswords []ownDevicePassword `json:"device_passwords"`
	SSHKeys         []ownSSHKey         `json:"ssh_keys"`
	Applications    []ownApplication    `json:"applications"`
	Events          []ownEvent          `json:"events"` // the latest ones
	EventsPartial   bool                `json:"older_events_left_out,omitzero"`
}

type ownAccount struct {
	ID         string            `json:"id"`
	Username   string            `json:"username"`
	Email      string            `json:"email"`
	FirstName  string            `json:"first_name"`
	LastName   string            `json:"last_name"`
	Name       string            `json:"display_name"`
	Phone      string            `json:"phone"`
	Locale     string            `json:"locale"`
	Attributes map[string]string `json:"attributes"`
	Created    time.Time         `json:"created_at"`
	LastLogin  time.Time         `json:"last_login"`
	Bio        string            `json:"bio,omitzero"`
	ExternalID string            `json:"external_id,omitzero"`
}

type ownMembership struct {
	Name  string    `json:"name"`
	Until time.Time `json:"until,omitzero"`
}

type ownRequest struct {
	Group    string    `json:"group"`
	Reason   string    `json:"reason"`
	Created  time.Time `json:"created_at"`
	Declined bool      `json:"declined"`
}

type ownPosix struct {
	Name   string `json:"posix_name"`
	Number uint32 `json:"uid_number"`
}

type ownIdentity struct {
	Provider string    `json:"provider"`
	Account  string    `json:"account"`
	Linked   time.Time `json:"linked_at"`
}

type ownAPIKey struct {
	Name    string    `json:"name"`
	Scopes  []string  `json:"scopes"`
	Created time.Time `json:"created_at"`
	Expires time.Time `json:"expires_at"`
}

type ownDevicePassword struct {
	Name        string    `json:"name"`
	Application string    `json:"application"` // its client_id
	Created     time.Time `json:"created_at"`
	Expires     time.Time `json:"expires_at"`
}

type ownFactor struct {
	Kind    string    `json:"kind"`
	Name    string    `json:"name"`
	Created time.Time `json:"created_at"`
}

var factorKinds = map[iam.FactorKind]string{
	iam.FactorTOTP:     "authenticator_app",
	iam.FactorPasskey:  "passkey",
	iam.FactorRecovery: "recovery_codes",
	iam.FactorEmail:    "email",
	iam.FactorSMS:      "sms",
}

type ownBrowser struct {
	Address   string    `json:"ip_address"`
	UserAgent string    `json:"user_agent"`
	Created   time.Time `json:"created_at"`
	Used      time.Time `json:"last_activity"`
}

type ownDevice struct {
	Address   string    `json:"ip_address"`
	UserAgent string    `json:"user_agent"`
	Created   time.Time `json:"created_at"`
	Expires   time.Time `json:"expires_at"`
}

type ownApplication struct {
	Name   string    `json:"name"`
	Scopes []string  `json:"scopes"`
	Since  time.Time `json:"granted_at"`
}

type ownEvent struct {
	At        time.Time `json:"time"`
	Type      string    `json:"type"`
	Result    string    `json:"result"`
	Address   string    `json:"ip_address"`
	UserAgent string    `json:"user_agent"`
}

// download returns a JSON file with the data that is stored about a user. Secrets are left out.
func (s *Site) download(ctx context.Context, id iam.ID) (*Reply, error) {
	var user iam.User
	var data ownData
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		user, _ = r.User(id)
		addOwnAccess(r, user, &data)
		return nil
	}); err != nil {
		return nil, err
	}

	data.Account = ownAccount{
		id.String(), user.Username, user.Email, user.FirstName, user.LastName, user.DisplayName,
		user.Phone, user.Locale, user.Attributes, user.CreatedAt.Std(), user.LastLogin.Std(),
		user.Bio, user.ExternalID,
	}

	posix, err := s.Accounts.Posix(id)
	if err != nil {
		return nil, err
	}

	data.Posix = ownPosix{posix.Name, posix.Number}
	identities, err := s.identities(ctx, user)
	if err != nil {
		return nil, err
	}

	for _, i := range identities.All {
		if i.Linked {
			data.Identities = append(data.Identities, ownIdentity{i.Title, i.Account, i.Since})
		}
	}

	factors, err := s.Accounts.Factors(ctx, id)
	if err != nil {
		return nil, err
	}

	for _, f := range factors {
		data.Factors = append(data.Factors, ownFactor{factorKinds[f.Kind], f.Name, f.CreatedAt.Std()})
	}

	browsers, err := s.SignIn.Browsers(id)
	if err != nil {
		return nil, err
	}

	for _, b := range browsers {
		data.Browsers = append(data.Browsers, ownBrowser{b.IP, b.UserAgent, b.CreatedAt.Std(), b.LastActivity.Std()})
	}

	known, err := s.SignIn.KnownDevices(id)
	if err != nil {
		return nil, err
	}

	for _, d := range known {
		data.KnownDevices = append(data.KnownDevices, ownDevice{d.IP, d.UserAgent, d.CreatedAt.Std(), d.ExpiresAt.Std()})
	}

	if err := s.addOwnKeys(ctx, id, &data); err != nil {
		return nil, err
	}

	apps, err := s.SignIn.Apps(id)
	if err != nil {
		return nil, err
	}

	for _, app := range apps {
		data.Applications = append(data.Applications, ownApplication{app.Client.Name, app.Consent.Scopes, app.Consent.GivenAt.Std()})
	}

	events, err := s.events(ctx, id, audit.Query{Most: maxEvents})
	if err != nil {
		return nil, err
	}

	data.EventsPartial = events.Next != 0
	for _, e := range events.Entries {
		data.Events = append(data.Events, ownEvent{e.At.Std(), e.Type, e.Result, e.IP, e.UserAgent})
	}

	text, err := json.MarshalIndent(data, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("can't export a user's data: %w", err)
	}
	return &Reply{Status: http.StatusOK, Page: append(text, '\n'), Download: "account.json"}, nil
}

// addOwnKeys adds the API keys, device passwords and SSH keys of a user to a download.
func (s *Site) addOwnKeys(ctx context.Context, id iam.ID, data *ownData) error {
	keys, err := s.SignIn.OAuth.APIKeys(id)
	if err != nil {
		return err
	}

	for _, k := range keys {
		data.APIKeys = append(data.APIKeys, ownAPIKey{k.Name, k.Scope, k.CreatedAt.Std(), k.ExpiresAt.Std()})
	}

	passwords, err := s.SignIn.OAuth.DevicePasswords(id)
	if err != nil {
		return err
	}

	for _, k := range passwords {
		data.DevicePasswords = append(data.DevicePasswords, ownDevicePassword{k.Name, k.ClientID, k.CreatedAt.Std(), k.ExpiresAt.Std()})
	}

	data.SSHKeys, err = s.ownSSHKeys(ctx, id)
	return err
}

// addOwnAccess adds the roles, groups and access requests of a user to a download.
func addOwnAccess(r *store.Reader, u iam.User, data *ownData) {
	for _, id := range u.Roles {
		if role, exists := r.Role(id); exists {
			data.Roles = append(data.Roles, ownMembership{role.Name, endOfMembership(u, id)})
		}
	}

	for _, id := range u.Groups {
		if g, exists := r.Group(id); exists {
			data.Groups = append(data.Groups, ownMembership{g.Name, endOfMembership(u, id)})
		}
	}

	for _, a := range r.AccessRequestsOf(u.ID) {
		g, _ := r.Group(a.Group)
		data.Requests = append(data.Requests, ownRequest{g.Name, a.Reason, a.CreatedAt.Std(), a.Declined})
	}
}
