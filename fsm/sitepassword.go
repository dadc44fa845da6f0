package fsm

import (
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// NoteDirectoryAnswer records for the sites what a directory has said about a person. Invariant: an answer never replaces a later
// one; a cached password does not outlast a change of the stamp, nor the provider's permission to cache it.
type NoteDirectoryAnswer struct {
	Link iam.Link `cbor:"1,keyasint"` // the link that was used to ask the directory
	// AskedAfter is a log index that was applied before the directory was asked.
	AskedAfter uint64            `cbor:"2,keyasint"`
	Left       bool              `cbor:"3,keyasint,omitempty"` // the directory does not admit the person
	Stamp      iam.PasswordStamp `cbor:"4,keyasint,omitzero"`
	// Hash is the hash of a password that the directory has just accepted. If the cached hash matches that password,
	// Hash is the cached hash.
	Hash string `cbor:"5,keyasint,omitempty"`
	// Unused says that no site gets the person's password.
	Unused bool `cbor:"6,keyasint,omitempty"`
}

// event is zero because apply writes entries for what changes.
func (*NoteDirectoryAnswer) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteDirectoryAnswer) Validate() error {
	if len(c.Stamp.Value) > iam.MaxPasswordStamp {
		return iam.Errorf(iam.InternalError, "Keystone read the time of the last password change from LDAP, and tried to store it although the value was too long.")
	}
	if c.Hash != "" && !isKeptHash(c.Hash) {
		return iam.Errorf(iam.InternalError, "A directory password can be stored only as an Argon2id hash.")
	}
	return c.Link.Check()
}

func isKeptHash(hash string) bool { return strings.HasPrefix(hash, "$argon2id$") && len(hash) <= 255 }

// passwordChanged tells whether the stamp shows a new password, and whether that is certain.
func (c *NoteDirectoryAnswer) passwordChanged(p iam.SitePerson) (maybe, certainly bool) {
	maybe = !c.Left && p.Stamp.Value != "" && p.Stamp != c.Stamp
	return maybe, maybe && c.Stamp.Exact
}

// Changes tells whether the command would do anything. The periodic check asks first, so that it seldom writes.
func (c *NoteDirectoryAnswer) Changes(p iam.SitePerson, provider iam.Provider, now iam.Time) bool {
	maybe, certainly := c.passwordChanged(p)
	switch {
	case c.Left != p.LeftDirectory, certainly, !c.Left && p.Stamp.Value == "" && c.Stamp.Value != "":
		return true
	case c.Hash != "" && c.Hash != p.Password.Hash:
		return true
	case p.Password.Hash == "":
		return false
	}

	unused := c.Unused || c.Left
	return maybe || !provider.CachePasswords || unused != (p.UnusedSince != 0) || (unused && now.Sub(p.UnusedSince) >= iam.DormantTime)
}

func (c *NoteDirectoryAnswer) apply(tx *store.Tx, m Meta) (any, error) {
	u, _ := tx.User(c.Link.User)
	owner, old := ownerOf(tx, m, u), tx.SitePerson(c.Link.User)
	sameOwner := !owner.IsProvider() && owner.Provider.ID == c.Link.Provider && owner.Link.Subject == c.Link.Subject
	if !sameOwner || tx.SiteCount() == 0 || old.Version > c.AskedAfter || !c.Changes(old, owner.Provider, m.At) {
		return nil, nil
	}

	changeSitePerson(tx, m, u.ID, func(p *iam.SitePerson) {
		c.notePassword(tx, m, p, owner.Provider.CachePasswords)
		p.LeftDirectory = c.Left
		if !c.Left {
			p.Stamp = c.Stamp
		}
	})

	switch is := tx.SitePerson(u.ID); {
	case c.Left && !old.LeftDirectory:
		if m.Version.Predates(iam.DoubtSuspends) { // FollowDirectory knows whether the departure is certain
			noteSignOut(tx, m, u.ID)
		}
	case !c.Left && old.LeftDirectory:
	case is.PasswordEndedAt != old.PasswordEndedAt, is.Password.Hash == "" && old.Password.Hash != "":
		withdrawFromSites(tx, m, u.ID, func(*iam.Withdrawal) {})
	}
	return nil, nil
}

func (c *NoteDirectoryAnswer) notePassword(tx *store.Tx, m Meta, p *iam.SitePerson, mayCache bool) {
	old, unused := p.Password, c.Unused || c.Left
	maybe, certainly := c.passwordChanged(*p)
	switch {
	case certainly, c.Hash != "" && old.Hash != "" && c.Hash != old.Hash:
		endSitePasswords(tx, m, p)
		granted(tx, m, "password.ended_at_sites", p.User.String(), []string{"changed_in_directory"})
	case old.Hash == "":
	case maybe && c.Hash == "", !mayCache, unused && p.UnusedSince != 0 && tx.TrustedTime().Sub(p.UnusedSince) >= iam.DormantTime:
		p.Password, p.UnusedSince = iam.KeptPassword{}, 0
		granted(tx, m, "password.cache_dropped", p.User.String(), []string{"-cached"})
	case !unused:
		p.UnusedSince = 0
	case p.UnusedSince == 0:
		p.UnusedSince = m.At
	}

	if c.Hash != "" && mayCache && !unused && c.Hash != p.Password.Hash {
		p.Password, p.UnusedSince = iam.KeptPassword{Hash: c.Hash, Cached: true, SetAt: m.At}, 0
		granted(tx, m, "password.cached_for_sites", p.User.String(), []string{"+cached"})
	}
}

// ChoosePasswordForSites gives a person who signs in through OpenID Connect or SAML a password for sites. Invariant: it never works
// at the center; every earlier password of the person at a site ends.
type ChoosePasswordForSites struct {
	User   iam.ID `cbor:"1,keyasint"`
	Hash   string `cbor:"2,keyasint"`
	Caller iam.ID `cbor:"3,keyasint,omitzero"` // the session or browser session that asks for it
}

func (c *ChoosePasswordForSites) event() Event {
	return Event{"password.chosen_for_sites", c.User.String()}
}

// Validate implements Command.
func (c *ChoosePasswordForSites) Validate() error {
	if !isKeptHash(c.Hash) {
		return iam.Errorf(iam.InternalError, "A password for remote sites can be stored only as an Argon2id hash.")
	}
	return nil
}

func (c *ChoosePasswordForSites) apply(tx *store.Tx, m Meta) (any, error) {
	u, err := usableUser(tx, m, c.User)
	if err != nil {
		return nil, err
	}
	if err := checkCaller(tx, u.ID, c.Caller); err != nil {
		return nil, err
	}
	if err := CheckPasswordForSites(&tx.Reader, u); err != nil {
		return nil, err
	}

	endAtSites(tx, m, u.ID, func(p *iam.SitePerson) {
		endSitePasswords(tx, m, p)
		p.Password = iam.KeptPassword{Hash: c.Hash, SetAt: m.At}
	})
	return nil, nil
}

// CheckPasswordForSites says why a person cannot choose a password for sites.
func CheckPasswordForSites(r *store.Reader, u iam.User) error {
	switch {
	case !access.SendsPasswordToSites(r, u):
		return iam.Errorf(iam.Conflict, "You don't need a password for remote sites, because none of your sites lets you sign in with one.")
	case !u.Fed && !iam.Unusable(u.PasswordHash):
		return iam.Errorf(iam.Conflict, "You don't need a separate password for remote sites, because your account already has a password.")
	case !access.ChoosesPasswordForSites(r, u):
		return iam.Errorf(iam.Conflict, "You can't choose a separate password for remote sites. It is only for people who sign in with an OpenID Connect or SAML provider instead of a password.")
	}
	return nil
}
