package doctor

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// renewalNotice is how long before its expiry a person is asked to renew something.
const renewalNotice = 30 * day

// renewable is a kind of thing that expires unless a person renews it.
type renewable struct {
	kind    string // the label of the metrics
	finding code
	// scope is the permission that a caller needs to see the names. If it is empty, there is only one thing of this
	// kind, and the finding gives its date.
	scope string
	// list may include things that are not due yet.
	list func(*examination, *store.Reader) []expiry
}

// renewables is the single list from which the doctor, the console and the metrics announce expiries. It leaves out the
// feeds of sites, which often last less than renewalNotice, and have their own findings and metrics.
var renewables = []renewable{
	{"tls_certificate", certificateExpiring, "", (*examination).tlsExpiry},
	{"saml_certificate", samlCertificateEnding, "", (*examination).samlExpiry},
	{"saml_peer_certificate", peerCertificateEnding, iam.ScopeReadClients, (*examination).samlPeerExpiries},
	{"authority", authorityEnding, iam.ScopeReadCluster, (*examination).authorityExpiries},
	{"client_certificate", clientCertificatesEnding, iam.ScopeReadClients, (*examination).clientCertificateExpiries},
	{"app_certificate", appCertificatesEnding, iam.ScopeReadClients, (*examination).appCertificateExpiries},
	{"workload_trust", workloadTrustEnding, iam.ScopeReadClients, (*examination).workloadExpiries},
	{"last_administrator", lastAdminEnding, "", (*examination).lastAdministratorExpiry},
	{"service_key", serviceKeysEnding, iam.ScopeReadClients, keyExpiries(isKeyOfService)},
	{"robot_key", robotKeysEnding, iam.ScopeReadUsers, keyExpiries(isKeyOfRobot)},
	{"personal_key", personalKeysEnding, iam.ScopeReadUsers, keyExpiries(isKeyOfPerson)},
	{"device_password", devicePasswordsEnding, iam.ScopeReadUsers, keyExpiries(isDevicePassword)},
}

func isKeyOfService(_ *store.Reader, k iam.APIKey) bool   { return k.Service }
func isKeyOfRobot(r *store.Reader, k iam.APIKey) bool     { return r.IsRobot(k.Owner) }
func isDevicePassword(_ *store.Reader, k iam.APIKey) bool { return k.Device }

func isKeyOfPerson(r *store.Reader, k iam.APIKey) bool {
	return k.Type() == iam.TypeAPIKey && !k.Service && !r.IsRobot(k.Owner)
}

const (
	clientCertificatesEnding code = "client_certificates_expiring"
	workloadTrustEnding      code = "workload_trust_expiring"
	lastAdminEnding          code = "last_admin_expiring"
	serviceKeysEnding        code = "service_keys_expiring"
	robotKeysEnding          code = "robot_keys_expiring"
	personalKeysEnding       code = "personal_keys_expiring"
	devicePasswordsEnding    code = "device_passwords_expiring"

	pageRenewals = "run/monitor.html#renewals"
)

var (
	clientCertificatesEndingText = text{
		clientCertificatesEnding, warning, "%d {client authenticates|clients authenticate} with a certificate that has expired or will expire within 30 days.",
		"Give each client a new certificate. If Keystone knows the certificate by its thumbprint, add the new one to the client first.", "", pageRenewals,
	}
	workloadTrustEndingText = text{
		workloadTrustEnding, warning, "%d {token or certificate authority|tokens or certificate authorities} for fetching the keys of workloads {has|have} expired or will expire within 30 days.",
		"Get a new one from the workload's platform, and enter it in the client's workload settings.", "", "connect/service-credentials.html#workload-identity",
	}
	lastAdminEndingText = text{
		lastAdminEnding, warning, "The accounts of all administrators expire or have expired, the last one on %s.", "Extend one of these accounts, or add an administrator.", "", pageRenewals,
	}
	serviceKeysEndingText = text{
		serviceKeysEnding, warning, "%d API {key of a service expires|keys of services expire} within 30 days.",
		"Create a new key and give it to the service. Then revoke the old key.", "keystone api-key create NAME --client CLIENT_ID", "connect/service-credentials.html#api-keys",
	}
	robotKeysEndingText = text{
		robotKeysEnding, warning, "%d API {key of a robot expires|keys of robots expire} within 30 days.",
		"Rotate each key, or ask its organization to do so.", "keystone api-key rotate KEY_ID",
		"reference/accounts.html#robots",
	}
	// In a large organization, somebody's key or password is always due. So these two findings are not warnings, which
	// would make doctor --strict fail.
	personalKeysEndingText = text{
		personalKeysEnding, next, "%d personal API {key expires|keys expire} within 30 days.", "Ask the owners to create new keys on their account pages.", "", "connect/service-credentials.html#api-keys",
	}
	devicePasswordsEndingText = text{
		devicePasswordsEnding, next, "%d device {password expires|passwords expire} within 30 days.",
		"Ask the owners to create new device passwords on their account pages.", "", "connect/wifi-and-vpn.html#device-passwords",
	}
)

// expiry says when one thing expires.
type expiry struct {
	subject string
	at      time.Time // zero: never, or not known
}

func datedExpiry(name string, at time.Time) expiry { return expiry{name + " until " + date(at), at} }

// dueRenewals returns the things that have expired or will expire within renewalNotice, the most urgent first.
func (e *examination) dueRenewals(r *store.Reader, of renewable) []expiry {
	due := slices.DeleteFunc(of.list(e, r), func(x expiry) bool { return x.at.IsZero() || x.at.Sub(e.now) > renewalNotice })
	slices.SortStableFunc(due, func(a, b expiry) int { return a.at.Compare(b.at) })
	return due
}

func (e *examination) checkRenewals(r *store.Reader) {
	for _, of := range renewables {
		due := e.dueRenewals(r, of)
		if len(due) > 0 && of.scope == "" {
			e.report(of.finding, date(due[0].at))
			continue
		}

		var subjects []string
		for _, x := range due[:min(len(due), maxSubjects)] {
			subjects = append(subjects, x.subject)
		}

		e.reportSome(of.finding, of.scope, len(due), subjects)
	}
}

// Renewals counts the things of one kind that a person must renew soon.
type Renewals struct {
	Kind  string
	Due   int
	First time.Time // the earliest of their expiries
}

// Renewals returns an entry for every kind, even if nothing is due.
func (d *Doctor) Renewals(now time.Time) (all []Renewals, err error) {
	e := d.newExamination(iam.Permissions{}, now)
	err = d.Store.View(func(r *store.Reader) error {
		for _, of := range renewables {
			found := Renewals{Kind: of.kind}
			if due := e.dueRenewals(r, of); len(due) > 0 {
				found.Due, found.First = len(due), due[0].at
			}
			all = append(all, found)
		}
		return nil
	})
	return all, err
}
