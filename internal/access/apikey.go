package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LoginOfAPIKey returns the login in which a person has made a key.
func LoginOfAPIKey(k iam.APIKey) Login {
	return Login{Strength{ACR: k.ACR, KnownDevice: k.SSH != nil && k.SSH.KnownDevice}, k.AMR, k.OpenedBy}
}

// WithRemainingFactors lowers a key's strength to that of the factors of its sign-in that still exist. A session
// continues when its user removes the factor that opened it, but must not pass that factor's strength on to a key.
func WithRemainingFactors(m Moment, k iam.APIKey) iam.APIKey {
	login := LoginOfAPIKey(k)
	if !login.multiFactor() {
		return k
	}

	used := slices.DeleteFunc(m.State.FactorsOf(k.Owner), func(f iam.Factor) bool { return !login.UsedFactor(f) })
	atProvider := isLinkedTo(m.State, k.Owner, func(p iam.Provider) bool { return p.TrustMFA && login.UsedProvider(iam.CredentialProviderMFA, p.ID) })
	switch {
	case len(used) == 0 && !atProvider:
		k.ACR = iam.ACRPassword
		k.AMR = Filter(k.AMR, func(method string) bool { return method == iam.MethodPassword || method == iam.MethodFederated })
	case k.ACR == iam.ACRPasskey && !slices.ContainsFunc(used, func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey }):
		k.ACR = iam.ACRSecondFactor
	}
	return k
}

// APIKeyEnded tells whether a key that is still stored can never work again.
func APIKeyEnded(m Moment, k iam.APIKey) bool {
	var owner iam.User
	if !k.Service {
		owner, _ = m.State.User(k.Owner)
	}
	return KeyOfUserEnded(m, k, owner)
}

// KeyOfUserEnded is APIKeyEnded for a caller who has already read u, the key's owner.
func KeyOfUserEnded(m Moment, k iam.APIKey, u iam.User) bool {
	if epoch, _ := m.State.Epoch(); k.ExpiresAt <= m.Now || k.Index < epoch.APIKeysFrom() {
		return true
	}
	if k.PausedSince != 0 && m.Now.Sub(k.PausedSince) > iam.SuspensionTime {
		return true
	}
	if k.SSH != nil && sshCertificateEnded(m.State, k) {
		return true
	}
	if k.Service {
		return bindingChanged(m.State, k.Owner, k.Index)
	}
	if u.Robot {
		return robotKeyEnded(m.State, k)
	}

	strength := LoginOfAPIKey(WithRemainingFactors(m, k)).Strength
	if (k.Type() == iam.TypeAPIKey && k.Index < m.State.RuleMarks(iam.ID{}).APIKeys) || factorWasRequired(m.State, u, strength, k.Index) {
		return true
	}

	client := ClientNamed(m.State, k.ClientID)
	if client == nil {
		return false
	}

	validFrom := client.SessionsFrom
	if k.SSH == nil { // for Linux hosts, the marks are about the passwords that they accept
		validFrom = KeysValidFrom(m.State, client)
	}
	if client.ID.IsZero() || k.Index < validFrom || bindingChanged(m.State, client.ID, k.Index) {
		return true
	}
	if k.InDoubtSince != 0 {
		return m.Now.Sub(k.InDoubtSince) > iam.SuspensionTime || clientRequiredFactor(m.State, client, strength, k.Index)
	}
	return Lapsed(m.State, u, client, strength, max(k.Index, k.DoubtEnded))
}

// KeysValidFrom returns the log index before which people's API keys and device passwords for a client have ended.
func KeysValidFrom(r *store.Reader, client *iam.Client) uint64 {
	marks := r.RuleMarks(client.ID)
	if marks.Returned == client.SessionsFrom {
		return marks.APIKeys
	}
	return max(client.SessionsFrom, marks.APIKeys)
}

// SparedPeoplesKeys tells whether people's keys have outlasted the last end of a client's sessions.
func SparedPeoplesKeys(r *store.Reader, client *iam.Client) bool {
	return client.SessionsFrom != 0 && r.RuleMarks(client.ID).Returned == client.SessionsFrom
}

// HasApplicationOfKey tells whether a user's roles and groups open the application that their key is for, if it is for one.
func HasApplicationOfKey(r *store.Reader, u iam.User, k iam.APIKey) bool {
	client := ClientNamed(r, k.ClientID)
	return client == nil || (!client.ID.IsZero() && isAssigned(r, u, client))
}

// APIKeyGraceEnd returns the end of the grace period for second factors, if the key will stop working then because a
// person created it without a second factor. It returns 0 for all other keys, and outside of a grace period.
func APIKeyGraceEnd(m Moment, k iam.APIKey) iam.Time {
	if k.Service || m.State.IsRobot(k.Owner) || LoginOfAPIKey(WithRemainingFactors(m, k)).multiFactor() {
		return 0
	}
	return m.settings().GracePeriodEnd(m.Now)
}

// APIKeySuspended tells whether a key that has not ended waits for the operator after a restore or a recovery. It may have been revoked
// after the backup was made.
func APIKeySuspended(r *store.Reader, k iam.APIKey) bool {
	epoch, _ := r.Epoch()
	return epoch.Suspended(k) || (k.Index < r.RuleMarks(iam.ID{}).CenterRestored && centerCanRevoke(r, k))
}

// centerCanRevoke tells whether a key's owner or application comes from this site's center.
func centerCanRevoke(r *store.Reader, k iam.APIKey) bool {
	owner, _ := r.User(k.Owner)
	client := ClientNamed(r, k.ClientID)
	return owner.Fed || (client != nil && client.Fed)
}

// SuspendedAPIKeys returns all keys that can be resumed, oldest first.
func SuspendedAPIKeys(m Moment) []iam.APIKey {
	if epoch, _ := m.State.Epoch(); !epoch.Suspends && m.State.RuleMarks(iam.ID{}).CenterRestored == 0 {
		return nil
	}
	return slices.DeleteFunc(m.State.AllAPIKeys(), func(k iam.APIKey) bool { return !APIKeySuspended(m.State, k) || APIKeyEnded(m, k) })
}

// APIKeysOf returns the keys of a user or a client that have not ended, oldest first.
func APIKeysOf(m Moment, owner iam.ID) []iam.APIKey {
	return slices.DeleteFunc(m.State.APIKeysOf(owner), func(k iam.APIKey) bool { return k.Type() != iam.TypeAPIKey || APIKeyEnded(m, k) })
}

// UnpausedAPIKeysOf is APIKeysOf without the keys that an import has paused, which don't count toward the limit.
func UnpausedAPIKeysOf(m Moment, owner iam.ID) []iam.APIKey {
	return slices.DeleteFunc(APIKeysOf(m, owner), func(k iam.APIKey) bool { return k.PausedSince != 0 })
}

// WorkingAPIKeys returns the keys of a user or a client that an introspection would accept, oldest first.
func WorkingAPIKeys(m Moment, owner iam.ID) []iam.APIKey {
	return slices.DeleteFunc(APIKeysOf(m, owner), func(k iam.APIKey) bool { return APIKeySuspended(m.State, k) || AdmitAPIKey(m, k) != nil })
}

// AdmitAPIKey returns an error if a key cannot be created or used at this moment.
func AdmitAPIKey(m Moment, k iam.APIKey) error {
	if k.Device {
		return admitNewDevicePassword(m, k)
	}
	if k.SSH != nil {
		return admitSSHCertificate(m, k)
	}
	if k.PausedSince != 0 {
		return iam.Errorf(iam.Conflict, "The API key is paused, because the database that it was imported from "+
			"has no valid row for it, or has disabled its owner.")
	}

	client := ClientNamed(m.State, k.ClientID)
	if err := checkTakesAPIKeys(client, k.Service); err != nil || k.Service {
		return err
	}

	u, _ := m.State.User(k.Owner)
	switch {
	case u.Robot && (client == nil || !client.IsAPI()):
		return iam.Invalid("application", "must be the client_id of an API, because each key of a robot is for one API")
	case !u.Robot && m.settings().NoPersonalKeys:
		return iam.Errorf(iam.Forbidden, "Personal API keys are turned off (KEYSTONE_PERSONAL_API_KEYS).")
	}

	login := LoginOfAPIKey(WithRemainingFactors(m, k))
	switch Admit(m, Entry{Occasion: KeyUse, User: u, Client: client, Strength: login.Strength, earlier: login}) {
	case Admitted:
		return nil
	case NotAssigned:
		if !client.Restricted() {
			return iam.Invalid("application", "admits none of the roles or groups of this user, who is an outsider")
		}
		return iam.Invalid("application", "is limited to certain roles or groups, and this user has none of them")
	case SecondFactorRequired, SecondFactorUnset:
		return iam.Errorf(iam.Forbidden, "Creating this API key needs a second factor. The user must sign in with their second factor, and create the key on their account page.")
	case OwnerUnconfirmed:
		return iam.Errorf(iam.Conflict, "The identity provider %q has not confirmed this user for too long. "+
			"The user must sign in there first.", u.Ownership.Name)
	}
	return iam.Errorf(iam.Conflict, "The account is disabled, suspended or expired, or it signs in through a disabled identity provider.")
}

// checkTakesAPIKeys refuses a client whose rules a bearer secret would get around.
func checkTakesAPIKeys(c *iam.Client, service bool) error {
	switch {
	case c == nil:
		return nil
	case !service && (!c.Active || c.ThirdParty || c.SAML != nil || (c.Protocol != "" && !c.IsAPI())):
		return takesNoKeys()
	case !c.Active:
		return iam.Errorf(iam.Conflict, "The client is disabled.")
	case service && (c.Type != iam.Confidential || !c.AllowsGrant(iam.GrantClientCredentials)):
		return iam.Errorf(iam.Conflict, "Only a confidential client with the grant client_credentials can have API keys.")
	case c.BoundTokens || c.CertBound:
		return iam.Errorf(iam.Conflict, "This client can't have API keys. Its tokens must be bound to a key or a certificate, and API keys do not support that binding.")
	}
	return nil
}

// takesNoKeys is a refusal that any user can cause, so it must not reveal whether the client exists.
func takesNoKeys() error {
	return iam.Invalid("application", "must be the client_id of an enabled API or application. "+
		"API keys don't work with third-party applications, with applications that use SAML, LDAP or RADIUS, "+
		"or with an API whose keys only administrators create")
}

// CheckSelfServiceKey refuses a new key for an API that does not let this kind of maker create keys. maker is
// iam.KeysByPeople or iam.KeysByOrganizations. client may be nil.
func CheckSelfServiceKey(client *iam.Client, maker string) error {
	if client != nil && client.IsAPI() && !slices.Contains(client.SelfServiceKeys, maker) {
		return takesNoKeys()
	}
	return nil
}

// HoldsForAPIKey returns a function that tells whether the key's owner can put a scope into the key.
func HoldsForAPIKey(r *store.Reader, k iam.APIKey) func(scope string) bool {
	isHelpDesk := func(scope string) bool { return scope == iam.ScopeSupportUsers && !r.IsNamesakeScope(scope) }
	if k.Service {
		c, _ := r.Client(k.Owner)
		held := r.ScopeNames(c.Scopes)
		return func(scope string) bool { return iam.GrantsSorted(held, scope) && !isHelpDesk(scope) }
	}

	u, _ := r.User(k.Owner)
	subject := Resolve(r, u)
	return func(scope string) bool { return r.IsIdentity(scope) || (subject.Holds(scope) && !isHelpDesk(scope)) }
}
