package fsm

import (
	"crypto/sha256"
	"crypto/subtle"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Proof is one credential that a user has presented. The node that received the request has verified it, which may have taken a while, so
// apply checks that it has not been revoked since. A single-use proof is consumed in the same log entry, so that it cannot be used twice,
// even on different nodes.
type Proof struct {
	Method string `cbor:"1,keyasint"` // one of the methods below
	Hash   string `cbor:"2,keyasint"` // of a password: the stored hash that it matched
	// Rehashed replaces Hash when that is weaker than the policy asks for.
	Rehashed string `cbor:"3,keyasint,omitempty"`

	Factor iam.ID `cbor:"4,keyasint,omitzero"`  // the factor that was used
	Step   int64  `cbor:"5,keyasint,omitempty"` // of an authenticator app: the 30-second step of the code
	// Digest is the SHA-256 of a recovery code or of the challenge that a passkey signed, or the digest of a sent code.
	Digest   []byte `cbor:"6,keyasint,omitempty"`
	Counter  uint32 `cbor:"7,keyasint,omitempty"` // of a passkey
	Verified bool   `cbor:"8,keyasint,omitempty"` // the passkey has verified its user
	// Synced is whether the passkey says that it can be copied to other devices. It is nil if that matches the stored factor.
	Synced *bool `cbor:"140,keyasint,omitzero"`

	Provider iam.ID `cbor:"9,keyasint,omitzero"`   // the provider that authenticated the user
	Subject  string `cbor:"10,keyasint,omitempty"` // the user's identifier at the provider
	Multiple bool   `cbor:"11,keyasint,omitempty"` // the provider checked more than one factor
	// SAML identifies the login at a SAML provider. A logout there may end this login too.
	SAML *iam.SAMLLogin `cbor:"12,keyasint,omitempty"`
	// GoogleDomain is for iam.Link.
	GoogleDomain string `cbor:"1962,keyasint,omitempty"`
	// GuestFrom becomes iam.Link.GuestFrom.
	GuestFrom string `cbor:"185,keyasint,omitempty"`
}

// The methods of a Proof.
const (
	ByPassword = iam.MethodPassword
	ByApp      = "totp"
	ByRecovery = "recovery"
	ByPasskey  = "passkey"
	ByProvider = "provider"
	ByEmail    = "email" // a code that was sent to the mailbox
	BySMS      = "sms"   // a code that was sent to a phone number
	// ByDevice is the cookie of a known device. It proves nothing, and only lets the user skip the second factor.
	ByDevice = "device"
	// ByOneTimeCode is the help desk's code, in place of a second factor.
	ByOneTimeCode = "one_time_code"
)

// isFirst tells whether the proof begins a login, to which a second factor may have to be added.
func (p Proof) isFirst() bool { return p.Method == ByPassword || p.Method == ByProvider }

func (p Proof) validate() error {
	ok := false
	switch p.Method {
	case ByPassword:
		ok = p.Hash != ""
	case ByApp:
		ok = !p.Factor.IsZero() && p.Step > 0
	case ByRecovery, ByPasskey, ByEmail, BySMS, ByDevice:
		ok = !p.Factor.IsZero() && len(p.Digest) == sha256.Size
	case ByOneTimeCode:
		ok = len(p.Digest) == sha256.Size
	case ByProvider:
		ok = !p.Provider.IsZero() && p.Subject != "" && len(p.Subject) <= iam.MaxSubject &&
			(p.SAML == nil || (p.SAML.Provider == p.Provider && p.SAML.Check() == nil))
	}

	if !ok {
		return iam.Errorf(iam.InternalError, "The sign-in failed because of an internal error: Keystone did not correctly record how the user authenticated.")
	}
	return nil
}

// holds tells whether the proof is still valid for the user.
func (p Proof) holds(tx *store.Tx, m Meta, u iam.User) bool {
	if p.isFirst() {
		return p.firstHolds(momentOf(tx, m), u)
	}
	if p.Method == ByOneTimeCode {
		code, works := access.WorkingOneTimeCode(momentOf(tx, m), u)
		return works && equal(code.Digest, p.Digest)
	}

	f, ok := tx.Factor(u.ID, p.Factor)
	if !ok {
		return false
	}

	switch p.Method {
	case ByApp:
		return f.Kind == iam.FactorTOTP && p.Step > f.Step
	case ByRecovery:
		return f.Kind == iam.FactorRecovery && slices.ContainsFunc(f.Codes, func(code []byte) bool { return equal(code, p.Digest) })
	case ByPasskey:
		return f.Kind == iam.FactorPasskey && (p.Counter > f.Counter || (p.Counter == 0 && f.Counter == 0 && !p.wasAnswered(tx, f)))
	case ByEmail:
		return f.Kind == iam.FactorEmail && !f.Suspended && codeHolds(tx, m, iam.EmailCode, u.ID, u.Email, p.Digest)
	case BySMS:
		return f.Kind == iam.FactorSMS && codeHolds(tx, m, iam.SMSCode, u.ID, f.Phone, p.Digest)
	}
	return false
}

// firstHolds reports whether a proof by password or by provider is still valid.
func (p Proof) firstHolds(m access.Moment, u iam.User) bool {
	if p.Method == ByPassword {
		atDirectory := access.OwnerOf(m.State, u).IsDirectory() &&
			!m.State.EntryVersion().Predates(iam.AccountsHaveOwners)
		return subtle.ConstantTimeCompare([]byte(u.PasswordHash), []byte(p.Hash)) == 1 && !atDirectory
	}
	link, linked := m.State.Link(u.ID, p.Provider)
	provider, exists := m.State.Provider(p.Provider)
	return linked && link.Subject == p.Subject && exists && !provider.Disabled
}

// spend uses the proof up.
func (p Proof) spend(tx *store.Tx, m Meta, u *iam.User) {
	switch p.Method {
	case ByPassword:
		if p.Rehashed != "" {
			u.PasswordHash = p.Rehashed
		}
		return
	case ByProvider:
		if link, ok := tx.Link(u.ID, p.Provider); ok {
			link.LastUsed = m.At
			link.GoogleDomain = p.GoogleDomain
			link.GuestFrom = p.GuestFrom
			if link.Excluded {
				link.Excluded = false
				u.Version = m.Index // so that caches and sites follow
			}

			tx.PutLink(link)
		}
		return
	case ByOneTimeCode:
		spendOneTimeCode(tx, m, u.ID)
		return
	}

	all := tx.FactorsOf(u.ID)
	i := slices.IndexFunc(all, func(f iam.Factor) bool { return f.ID == p.Factor })
	if i < 0 {
		return
	}

	f := all[i]
	f.LastUsed = m.At
	switch p.Method {
	case ByApp:
		f.Step = p.Step
		trackDrift(m, &f)
	case ByRecovery:
		f.Codes = slices.DeleteFunc(f.Codes, func(code []byte) bool { return equal(code, p.Digest) })
	case ByPasskey:
		f.Counter = p.Counter
		p.recordSync(tx, m, &f)
		if p.Counter == 0 { // a passkey with a counter is protected from replays by the counter
			p.answer(tx, m, &f)
		}
	case ByEmail:
		spendCode(tx, iam.EmailCode, u.ID)
	case BySMS:
		spendCode(tx, iam.SMSCode, u.ID)
	}

	tx.PutFactor(f)
	if p.Method != ByEmail {
		suspendEmailCodes(tx, all, false)
	}
}

// trackDrift records an authenticator app's clock drift, based on the time step of its latest code.
func trackDrift(m Meta, f *iam.Factor) {
	if f.Kind == iam.FactorTOTP {
		f.Drift = f.TOTP.DriftOf(f.Step, m.At)
	}
}

// wasAnswered tells whether the passkey has answered the challenge before.
func (p Proof) wasAnswered(tx *store.Tx, f iam.Factor) bool {
	if slices.ContainsFunc(f.Answered, func(a iam.Answered) bool { return equal(a.Digest, p.Digest) }) {
		return true
	}
	_, again := tx.SpentCode(p.Digest)
	return again
}

// answer records the challenge in the passkey's row, which every login writes anyway. A separate row would double the cost.
func (p Proof) answer(tx *store.Tx, m Meta, f *iam.Factor) {
	f.Answered = slices.DeleteFunc(f.Answered, func(a iam.Answered) bool { return a.ExpiresAt <= m.At })
	if len(f.Answered) >= iam.MaxAnswered {
		tx.PutSpentCode(iam.SpentCode{Digest: f.Answered[0].Digest, ExpiresAt: f.Answered[0].ExpiresAt})
		f.Answered = f.Answered[1:]
	}
	f.Answered = append(f.Answered, iam.Answered{Digest: p.Digest, ExpiresAt: m.At.Add(iam.SpentChallengeLifetime)})
}

// assurance is how strongly somebody has proven who they are.
type assurance struct {
	amr   []string
	acr   string
	known bool // the second factor was skipped on a known device

	openedBy []iam.Credential
}

// strength combines the proofs with the earlier assurance, which is zero for a new login.
func strength(tx *store.Tx, user iam.ID, proofs []Proof, before assurance) assurance {
	l := assurance{amr: slices.Clone(before.amr)}
	passkey, second := before.acr == iam.ACRPasskey, before.acr == iam.ACRSecondFactor
	for _, p := range proofs {
		switch p.Method {
		case ByPassword:
			l.amr = append(l.amr, iam.MethodPassword)
		case ByProvider:
			provider, _ := tx.Provider(p.Provider)
			l.amr = append(l.amr, iam.MethodFederated)
			second = second || (p.Multiple && provider.TrustMFA)
		case ByApp, ByRecovery, ByEmail, ByOneTimeCode:
			l.amr, second = append(l.amr, iam.MethodOTP), true
		case BySMS:
			l.amr, second = append(l.amr, iam.MethodOTP, iam.MethodSMS), true
		case ByPasskey:
			f, _ := tx.Factor(user, p.Factor)
			method := iam.MethodHardware
			if p.isSynced(f) {
				method = iam.MethodSoftware
			}
			l.amr, second = append(l.amr, method), true
			if p.Verified {
				l.amr, passkey = append(l.amr, iam.MethodUser), true
			}
		}
	}

	first := slices.Contains(l.amr, iam.MethodPassword) || slices.Contains(l.amr, iam.MethodFederated)
	switch {
	case passkey:
		l.acr = iam.ACRPasskey
	case second && first:
		l.acr, l.amr = iam.ACRSecondFactor, append(l.amr, iam.MethodMultiple)
	case first:
		l.acr = iam.ACRPassword
	}

	slices.Sort(l.amr)
	l.amr = slices.Compact(l.amr)
	return l
}

// loggedIn consumes the proofs, and records the login in the user's row.
func loggedIn(tx *store.Tx, m Meta, u iam.User, proofs []Proof) {
	more := iam.Activity{Logins: 1}
	if !slices.ContainsFunc(proofs, func(p Proof) bool { return p.isFirst() || p.Method == ByPasskey }) {
		more.Logins = 0 // a code only adds to a login that was counted already
	}

	seen(m, &u, &more)
	countUserActivity(tx, m, u.LoadTest, more)
	u.LastLogin, u.LockedUntil, u.HeldStreak = m.At, 0, 0
	u = u.WithSignInFrom(m.IP)

	for _, p := range proofs {
		p.spend(tx, m, &u)
	}

	touchUser(tx, u)
}

// isSynced tells whether the passkey can be copied, as of this proof.
func (p Proof) isSynced(f iam.Factor) bool {
	if p.Synced != nil {
		return *p.Synced
	}
	return f.Synced
}

// recordSync updates f.Synced from the proof, and writes an audit entry if it has changed.
func (p Proof) recordSync(tx *store.Tx, m Meta, f *iam.Factor) {
	if change := marked("synced", f.Synced, p.isSynced(*f)); change != nil {
		f.Synced = !f.Synced
		granted(tx, m, "factor.sync_changed", f.User.String(), append(change, f.ID.String()))
	}
}
