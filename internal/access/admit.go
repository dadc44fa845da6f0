package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Moment is the state and the time at which a decision is made.
type Moment struct {
	State *store.Reader
	Now   iam.Time
	// Settings returns the settings in force on this node. Nil means the stored ones, which commands must use.
	Settings func() iam.Settings

	protection *Protection // see ForManyDecisions
}

// ForManyDecisions returns the moment with a cache, so that a loop over invitations or requests reads the sites once.
// The result must not be shared between goroutines.
func (m Moment) ForManyDecisions() Moment {
	if m.protection == nil {
		m.protection = NewProtection(m.State)
	}
	return m
}

func (m Moment) settings() iam.Settings {
	if m.Settings != nil {
		return m.Settings()
	}
	stored, _ := m.State.Settings()
	return stored
}

// Occasion is why somebody wants to be admitted.
type Occasion uint8

// The occasions. The table rulesAt says how they differ. Those before TokenUse need a sign-in, which no robot has.
const (
	FirstFactor         Occasion = iota // the first factor of a login was right, and a second one may follow
	NewLogin                            // all factors are verified, and a session is to be opened
	ContinuedSession                    // an earlier login is relied on: a cookie, a code, a refresh token
	ImportedSession                     // a refresh token of another system is redeemed
	TokenUse                            // an access token is presented, or a service asks what the user may do
	Delegation                          // an access token of one client is exchanged for, or forwarded to, another
	KeyUse                              // an API key of a user is made or presented
	ExpiredFeedTokenUse                 // an access token with RightsAfterDeadline is presented
)

// admissionRules says which rules apply at an occasion. A disabled user or client is refused at every occasion.
type admissionRules struct {
	lockout        bool // not for sessions, or guessing passwords would sign the owner out
	confirmation   bool // the address is confirmed, if registration asks for that
	enrolledFactor bool // whoever has a second factor uses it; setting one up ends no session
	requiredFactor bool // whoever needs a second factor has used it; access tokens just expire
	clientGrant    bool // the client's sessions were not ended, and consent and access have lasted; tokens are revoked instead
	provider       bool // the provider that the login came from still backs it; tokens are revoked instead
	owner          bool // the directory that owns the account is enabled; tokens are revoked instead
	clientFactor   bool // a second factor was used if the client needs one; tokens are revoked instead

	limit OwnerLimit // within which the provider that owns the account has confirmed the person
}

var rulesAt = [...]admissionRules{
	FirstFactor: {owner: true, confirmation: true},
	NewLogin: {
		owner: true, lockout: true, confirmation: true, enrolledFactor: true, requiredFactor: true, clientFactor: true,
	},
	ContinuedSession:    {owner: true, requiredFactor: true, clientGrant: true, provider: true, clientFactor: true},
	ImportedSession:     {owner: true, enrolledFactor: true, requiredFactor: true, clientFactor: true},
	TokenUse:            {limit: NoLimit},
	ExpiredFeedTokenUse: {limit: NoLimit},
	Delegation:          {clientFactor: true, limit: NoLimit},
	KeyUse:              {owner: true, requiredFactor: true, provider: true, clientFactor: true, limit: LimitOfKeys},
}

// Entry is a user's request to be admitted.
type Entry struct {
	Occasion Occasion
	User     iam.User    // the zero User if there is none
	Client   *iam.Client // nil if no application is involved
	Strength Strength
	Since    uint64 // of a ContinuedSession: the log index at which the client got its code or session
	// LoginIndex is the log index of the earlier sign-in, session or API key that is relied on; 0 if there is none.
	LoginIndex uint64

	unfinished bool         // the person has not done all iam.Browser.Steps
	earlier    Login        // the login that a ContinuedSession relies on
	signedInAt iam.Time     // the time of that login
	session    *iam.Session // the session that is continued; nil for other entries
}

// Strength is how strongly somebody has proven who they are.
type Strength struct {
	ACR         string
	KnownDevice bool // the second factor was skipped in a known device
}

// Decision is Admitted, or the reason for a refusal.
type Decision string

// The decisions.
const (
	Admitted             Decision = "admitted"
	UnknownUser          Decision = "unknown_user"
	UserDisabled         Decision = "user_disabled"
	UserExpired          Decision = "user_expired"
	SignInUnfinished     Decision = "sign_in_unfinished"
	UserLocked           Decision = "user_locked"
	AddressUnconfirmed   Decision = "address_unconfirmed"
	NoFirstFactor        Decision = "no_first_factor"
	SecondFactorRequired Decision = "second_factor_required"
	SecondFactorUnset    Decision = "second_factor_unset"
	ProviderWithdrawn    Decision = "provider_withdrawn"
	OwnerWithdrawn       Decision = "owner_withdrawn"
	ClientDisabled       Decision = "client_disabled"
	ClientSessionsEnded  Decision = "client_sessions_ended"
	NoConsent            Decision = "no_consent"
	NotAssigned          Decision = "not_assigned"
	AccessLapsed         Decision = "access_lapsed"

	SessionTimedOut  = Decision(iam.CauseSessionTimedOut)
	UserBlocked      = Decision(iam.CauseUserBlocked)
	UserSuspended    = Decision(iam.CauseUserSuspended)
	OwnerUnconfirmed = Decision(iam.CauseOwnerUnconfirmed)
	FeedExpired      = Decision(iam.CauseFeedExpired)
	ClockBehindFeed  = Decision(iam.CauseClockBehindFeed)

	OrganizationDisabled = Decision(iam.CauseOrganizationDisabled)
)

// Admit decides whether a user may come in. The order of the checks is part of the outcome of commands.
func Admit(m Moment, e Entry) Decision {
	rules, u := rulesAt[e.Occasion].forEntry(m, e.Occasion), e.User
	switch own, atSite := restrictionOf(&u, m.Now), admitAtSite(m, e); {
	case u.ID.IsZero():
		return UnknownUser
	case own == UserDisabled, own == UserExpired:
		return own
	case OrganizationIsDisabled(m.State, u.Organization):
		return OrganizationDisabled
	case atSite != Admitted:
		return atSite
	case e.unfinished:
		return SignInUnfinished
	case u.OwnedByProvider() && OwnerOf(m.State, u).Withdrawn():
		return ProviderWithdrawn
	case rules.owner && OwnerOf(m.State, u).Withdrawn():
		return OwnerWithdrawn
	case u.Robot && e.Occasion < TokenUse:
		return NoFirstFactor
	case u.LeftDirectory:
		return LeftDirectory
	case own != Admitted:
		return own
	case e.LapsesAt(m.State) <= m.Now:
		return OwnerUnconfirmed
	case rules.lockout && u.LockedAt(m.Now):
		return UserLocked
	case u.Robot && u.LockedUntil >= iam.LockedByAdministrator: // that lock ends a person's keys instead
		return UserLocked
	case rules.confirmation && awaitsConfirmation(m, u):
		return AddressUnconfirmed
	case e.Occasion == NewLogin && e.Strength.ACR == "":
		return NoFirstFactor
	case rules.enrolledFactor && !e.Strength.multiFactor() && !e.Strength.KnownDevice && HasSecondFactor(m.State, u.ID):
		return SecondFactorRequired
	case rules.requiredFactor && !Suffices(m.State, u, e.Strength):
		if HasSecondFactor(m.State, u.ID) {
			return SecondFactorRequired
		}
		return SecondFactorUnset
	case factorWasRequired(m.State, u, e.Strength, e.LoginIndex):
		return AccessLapsed
	case rules.provider && e.needsItsProvider() && lostProvider(m.State, u, e.earlier):
		return ProviderWithdrawn
	case e.session != nil && TimedOutWithBrowser(m.State, *e.session, m.Now) &&
		!m.State.EntryVersion().Predates(iam.OriginsAreChecked):
		return SessionTimedOut
	case e.Occasion == KeyUse && lostEveryProvider(m.State, u):
		return ProviderWithdrawn
	case e.Client == nil:
		return Admitted
	case !e.Client.Active, isBannedCommandLine(m, e.Client):
		return ClientDisabled
	case rules.clientGrant && e.Since < e.Client.SessionsFrom:
		return ClientSessionsEnded
	case rules.clientGrant && !hasConsent(m, u.ID, e.Client):
		return NoConsent
	case !rules.clientFactor:
		e.Strength.ACR = iam.ACRSecondFactor
	}

	decision := AdmitToClient(m.State, u, e.Client, e.Strength)
	if decision == Admitted && rules.clientGrant && Lapsed(m.State, u, e.Client, e.Strength, e.Since) {
		return AccessLapsed
	}
	return decision
}

// needsItsProvider is false for the keys of an account that a provider owns. They depend on that owner instead, so that
// they outlast a hand-over.
func (e Entry) needsItsProvider() bool { return e.Occasion != KeyUse || !e.User.OwnedByProvider() }

// AdmitToClient is the last part of Admit: the access rules of the application. A known device does not stand in for its second factor.
func AdmitToClient(r *store.Reader, u iam.User, client *iam.Client, s Strength) Decision {
	switch {
	case !isAssigned(r, u, client):
		return NotAssigned
	case !client.SecondFactor || s.multiFactor() || u.Robot:
		return Admitted
	case HasSecondFactor(r, u.ID):
		return SecondFactorRequired
	}
	return SecondFactorUnset
}

// ClientNamed returns the Entry.Client for a client_id: nil for "", and a disabled client for one that does not exist.
func ClientNamed(r *store.Reader, clientID string) *iam.Client {
	if clientID == "" {
		return nil
	}
	client, _ := r.ClientByClientID(clientID)
	return &client
}

// InBrowser returns the entry of a user who relies on their browser session.
func InBrowser(r *store.Reader, b iam.Browser) Entry {
	u, _ := r.User(b.UserID)
	l := LoginOfBrowser(b)
	return Entry{
		Occasion:   ContinuedSession,
		User:       u,
		Strength:   l.Strength,
		LoginIndex: max(b.Index, b.Renewed),
		earlier:    l,
		signedInAt: b.AuthTime,
		unfinished: b.Steps != 0,
	}
}

// InSession returns the entry of a user who continues a session.
func InSession(r *store.Reader, s iam.Session) Entry {
	u, _ := r.User(s.UserID)
	l := LoginOfSession(s)
	return Entry{
		Occasion:   ContinuedSession,
		User:       u,
		Strength:   l.Strength,
		earlier:    l,
		Client:     ClientNamed(r, s.ClientID),
		Since:      s.Index,
		LoginIndex: s.Index,
		signedInAt: s.AuthTime,
		session:    &s,
	}
}

func awaitsConfirmation(m Moment, u iam.User) bool {
	if !u.MustConfirm || u.Verified {
		return false
	}
	registration := m.settings().Registration
	return registration != iam.RegistrationOpen && registration != ""
}

func hasConsent(m Moment, user iam.ID, client *iam.Client) bool {
	if !client.ThirdParty {
		return true
	}
	consent, given := m.State.Consent(user, client.ID)
	return given && consent.ExpiresAt > m.Now
}
