package oauth

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// KeyRequest asks for an API key. Whoever passes it on has checked that the caller may act for the owner.
type KeyRequest struct {
	Owner       iam.ID // the ID of a user, or of a client's row
	Service     bool
	Caller      iam.ID // see fsm.CreateAPIKey
	Name        string
	Application string // client_id
	Scope       []string
	Days        int64  // 0 = iam.APIKeyDays
	RequestID   iam.ID // if it is set, a second request with this id gets state.ErrRepeated
}

// refuseHelpDeskScope refuses a key with Keystone's own help desk scope, and gives the real reason. The state machine
// would only say that the key's owner lacks the scope.
func (s *Service) refuseHelpDeskScope(ctx context.Context, scopes []string) error {
	if !slices.Contains(scopes, iam.ScopeSupportUsers) {
		return nil
	}

	_, isApplicationScope, err := state.Find(ctx, s.State, func(r *store.Reader) (struct{}, bool) {
		return struct{}{}, r.IsNamesakeScope(iam.ScopeSupportUsers)
	})
	if err != nil || isApplicationScope {
		return err
	}
	return iam.Invalid("scopes", "must not include %s, because Keystone's own API does not accept API keys. Use an access token instead", iam.ScopeSupportUsers)
}

// CreateAPIKey returns a new key and its secret, which nobody can see again.
func (s *Service) CreateAPIKey(ctx context.Context, o fsm.Origin, r KeyRequest) (k iam.APIKey, plain string, err error) {
	if r.Service && r.Application != "" {
		return k, "", iam.Invalid("application", "can't be set for a service's API key")
	}
	if err := s.refuseHelpDeskScope(ctx, r.Scope); err != nil {
		return k, "", err
	}

	return s.proposeAPIKey(ctx, o, r.RequestID, &fsm.CreateAPIKey{
		Key: iam.APIKey{
			Owner:    r.Owner,
			Service:  r.Service,
			ClientID: r.Application,
			Name:     strings.TrimSpace(r.Name),
			Scope:    r.Scope,
		},
		Days:   cmp.Or(r.Days, iam.APIKeyDays),
		Caller: r.Caller,
	})
}

// KeyRotation asks for the successor of an API key. Whoever passes it on has checked that the caller may create keys
// for the owner.
type KeyRotation struct {
	Owner, Caller, RequestID iam.ID // as in KeyRequest
	KeyID                    string
	GraceSeconds             int64
}

// RotateAPIKey returns a new key with the name, scopes, application and lifetime of an old one, and its secret.
func (s *Service) RotateAPIKey(ctx context.Context, o fsm.Origin, r KeyRotation) (k iam.APIKey, plain string, err error) {
	var old iam.APIKey
	if err := s.State.ReadLatest(ctx, func(reader *store.Reader) error {
		id, _ := iam.ParseID(r.KeyID) // no key has the zero id
		if old, _ = reader.APIKey(id); old.Owner != r.Owner || old.Type() != iam.TypeAPIKey {
			return iam.NoSuch("API key")
		}
		return nil
	}); err != nil {
		return k, "", err
	}

	const day = 24 * time.Hour
	days := int64(old.ExpiresAt.Sub(old.CreatedAt).Round(day) / day)
	return s.proposeAPIKey(ctx, o, r.RequestID, &fsm.CreateAPIKey{
		Key:          iam.APIKey{Owner: old.Owner, Service: old.Service, ClientID: old.ClientID, Name: old.Name, Scope: old.Scope},
		Days:         min(max(days, 1), iam.MaxAPIKeyDays),
		Caller:       r.Caller,
		Replaces:     old.ID,
		GraceSeconds: r.GraceSeconds,
	})
}

// proposeAPIKey gives the command's key its id and its secret, and stores it.
func (s *Service) proposeAPIKey(
	ctx context.Context, o fsm.Origin, requestID iam.ID, cmd *fsm.CreateAPIKey,
) (k iam.APIKey, plain string, err error) {
	plain = secret.NewAPIKey()
	digest := secret.DigestOf(plain)
	cmd.Key.ID = iam.NewID()
	cmd.Key.Digest = digest[:]
	if s.State.CommandVersion().Has(iam.KeysKeepLastFour) {
		cmd.Key.LastFour = plain[len(plain)-4:]
	}

	if k, err = s.proposeKey(ctx, o, requestID, cmd); err != nil {
		return k, "", err
	}
	return k, plain, nil
}

// proposeKey stores an API key or a device password.
func (s *Service) proposeKey(ctx context.Context, o fsm.Origin, requestID iam.ID, cmd *fsm.CreateAPIKey) (k iam.APIKey, err error) {
	o.RequestID = requestID // never an idempotency key, because a stored result could not repeat the secret
	res, err := s.State.Propose(ctx, o, cmd)
	if err == nil {
		err = res.Decode(&k)
	}

	switch {
	case err != nil:
		return k, err
	case k.ID != cmd.Key.ID:
		return k, state.ErrRepeated
	case !k.Service && o.Actor != k.Owner.String():
		s.tellOwnerOfKey(o, k)
	}
	return k, nil
}

// tellOwnerOfKey mails a person for whom somebody else has made a key. The key's name is left out, because its maker chose it.
func (s *Service) tellOwnerOfKey(o fsm.Origin, k iam.APIKey) {
	if owner, err := s.Login.UserByID(k.Owner); err == nil {
		o.Language = "" // it was the administrator's language
		w := s.Login.Letters().To(o, owner)
		letter := w.Mail.APIKeyByAdmin
		if k.Device {
			letter = w.Mail.DevicePasswordByAdmin
		}

		w.Tell(letter, "until", w.Moment(k.ExpiresAt.Std()), "application", k.ClientID)
	}
}

// APIKeys returns the keys of a user or a client, oldest first.
func (s *Service) APIKeys(owner iam.ID) (all []iam.APIKey, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		all = access.APIKeysOf(s.moment(r), owner)
		return nil
	})
	return all, err
}

// RevokeAPIKey ends a key of a user or a client on every node, and returns the log index.
func (s *Service) RevokeAPIKey(ctx context.Context, o fsm.Origin, owner iam.ID, id string) (uint64, error) {
	key, _ := iam.ParseID(id) // no key has the zero id
	res, err := s.State.Propose(ctx, o, &fsm.RevokeAPIKey{Owner: owner, ID: key})
	return res.Index, err
}

// keyRevocation is revocation for an API key. Anybody who has a key may revoke it, because they could also use it.
func (s *Service) keyRevocation(ctx context.Context, raw string) (fsm.Command, error) {
	digest := secret.DigestOfAPIKey([]byte(raw))
	k, known, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.APIKey, bool) { return r.APIKeyByDigest(digest[:]) })
	if err != nil || !known {
		return nil, err
	}
	return &fsm.RevokeAPIKey{Owner: k.Owner, ID: k.ID}, nil
}

// KeyChoices are what somebody can put into a key on the account pages.
type KeyChoices struct {
	Scopes       []string
	APIs         []iam.Client
	Applications []iam.Client
}

// KeyChoicesOf returns the scopes, APIs and applications for which somebody can make a key in their browser. The owner
// is that person, or a robot of their organization.
func (s *Service) KeyChoicesOf(b iam.Browser, owner iam.ID) (c KeyChoices, err error) {
	maker := iam.KeysByPeople
	if owner != b.UserID {
		maker = iam.KeysByOrganizations
	}

	err = s.withSubject(owner, func(r *store.Reader, subject *access.Subject) error {
		c.Scopes = access.Filter(subject.Scopes(), func(scope string) bool { return !iam.OpensKeystone(scope) || r.IsNamesakeScope(scope) })
		r.ShareRows()
		for _, app := range r.Clients(iam.ID{}, math.MaxInt) {
			if r.CommandVersion().Has(iam.APIsChooseKeyMakers) && access.CheckSelfServiceKey(&app, maker) != nil {
				continue
			}

			key := iam.APIKey{Owner: owner, ClientID: app.ClientID, ACR: b.ACR}
			isOffered := (app.IsAPI() || len(app.RedirectURIs) > 0) && access.AdmitAPIKey(s.moment(r), key) == nil
			switch {
			case isOffered && app.IsAPI():
				c.APIs = append(c.APIs, app)
			case isOffered:
				c.Applications = append(c.Applications, app)
			}
		}
		return nil
	})
	return c, err
}

// IsPaused tells whether a key that has not ended is refused at the moment.
func (s *Service) IsPaused(r *store.Reader, k iam.APIKey) bool {
	return access.AdmitAPIKey(s.moment(r), k) != nil
}

// recordKeyUses tells the cluster when this node last saw each API key. If that fails, a later use of the key makes up
// for it.
func (s *Service) recordKeyUses(ctx context.Context) error {
	for {
		cmd := new(fsm.RecordKeyUse)
		s.View.TakeKeyUses(fsm.MaxUses, func(key iam.ID, at iam.Time) {
			cmd.Uses = append(cmd.Uses, fsm.Use{
				ID:   key,
				Last: at,
			})
		})

		if cmd.Uses == nil {
			return nil
		}
		if _, err := s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, cmd); err != nil || len(cmd.Uses) < fsm.MaxUses {
			return err // keys that were used meanwhile wait for the next call
		}
	}
}
