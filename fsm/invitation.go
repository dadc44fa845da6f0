package fsm

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CreateInvitation stores an invitation to some groups. Invariant: its maker may invite people into all of them, and it expires no
// later than the access that it gives. Its value is the iam.Invitation.
type CreateInvitation struct {
	Invitation iam.Invitation `cbor:"1,keyasint"`
	Seconds    int64          `cbor:"2,keyasint"` // how long the invitation can be used
}

func (c *CreateInvitation) event() Event {
	return Event{"invitation.created", c.Invitation.ID.String()}
}

// Validate implements Command.
func (c *CreateInvitation) Validate() error {
	i := c.Invitation
	if i.ID.IsZero() || len(i.Digest) != sha256.Size || len(i.CodeDigest) != sha256.Size || equal(i.Digest, i.CodeDigest) {
		return iam.Errorf(iam.InternalError, "The invitation was not created because of an internal error: Keystone did not generate a valid ID, link and code for it.")
	}
	if err := checkLinkLifetime(c.Seconds); err != nil {
		return err
	}
	return i.Check()
}

func (c *CreateInvitation) apply(tx *store.Tx, m Meta) (any, error) {
	i := c.Invitation
	epoch, _ := tx.Epoch()
	i.Groups = iam.SortedIDs(i.Groups)
	i.Uses = 0
	i.Epoch = epoch.Number
	i.CreatedAt, i.ExpiresAt = m.At, m.At.Add(time.Duration(c.Seconds)*time.Second)
	if i.Until != 0 {
		i.ExpiresAt = min(i.ExpiresAt, i.Until)
	}
	if err := access.MakerMayInvite(momentOf(tx, m), i); err != nil {
		return nil, err
	}

	_, idTaken := tx.Invitation(i.ID)
	_, linkTaken := tx.InvitationByDigest(i.Digest)
	_, codeTaken := tx.InvitationByDigest(i.CodeDigest)
	switch {
	case idTaken || linkTaken || codeTaken:
		return nil, iam.Errorf(iam.Conflict, "An invitation with the same id, link or code already exists.")
	case i.ExpiresAt <= m.At:
		return nil, iam.Invalid("until", "must be in the future")
	case tx.InvitationCount() >= iam.MaxInvitations:
		return nil, iam.Errorf(iam.Conflict, "There are %d invitations, which is the limit. Withdraw some first.", iam.MaxInvitations)
	case len(tx.InvitationsBy(i.Maker)) >= iam.MaxInvitationsOfMaker:
		return nil, iam.Errorf(iam.Conflict, "You have %d invitations, which is the limit. Withdraw some invitations, or create one invitation that several people can use.", iam.MaxInvitationsOfMaker)
	case !m.Agent.IsZero() && countInvitationsInto(tx, m.Agent.Organization) >= maxInvitationsOfOrganization:
		return nil, iam.Errorf(iam.Conflict, "Your organization has %d invitations, which is the limit. "+
			"Withdraw some first.", maxInvitationsOfOrganization)
	}

	tx.PutInvitation(i)

	terms := []string{i.ID.String(), "max_uses=" + strconv.Itoa(i.MaxUses), "until=" + expiryText(i.Until)}
	if i.ForStaff {
		terms = append(terms, "outsider=false")
	}
	for _, group := range i.Groups {
		granted(tx, m, "group.invitation_created", group.String(), terms)
	}
	return i, nil
}

// maxInvitationsOfOrganization keeps one organization from using up the cluster's invitations.
const maxInvitationsOfOrganization = 100

func countInvitationsInto(tx *store.Tx, organization iam.ID) (n int) {
	for _, i := range tx.Invitations() {
		if access.OrganizationOfGroups(&tx.Reader, i.Groups) == organization {
			n++
		}
	}
	return n
}

// RevokeInvitation deletes an invitation. The accounts and memberships that it has given stay. It is idempotent.
type RevokeInvitation struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (c *RevokeInvitation) event() Event { return Event{"invitation.revoked", c.ID.String()} }

// Validate implements Command.
func (*RevokeInvitation) Validate() error { return nil }

func (c *RevokeInvitation) apply(tx *store.Tx, _ Meta) (any, error) {
	tx.DeleteInvitation(c.ID)
	return nil, nil
}

// AcceptInvitation spends one use of an invitation, for a new account or for one that exists. Invariant: no more people use it than it
// allows; a new account has only the default role and the invitation's groups; no membership is shortened.
// Its value is the iam.User.
type AcceptInvitation struct {
	Digest []byte `cbor:"1,keyasint"`
	User   iam.ID `cbor:"2,keyasint"`
	// Newcomer describes the account that is created with the id User. It is nil if that account exists.
	Newcomer *Newcomer `cbor:"3,keyasint,omitempty"`
}

// Newcomer is what people choose for themselves when they accept an invitation.
type Newcomer struct {
	Username     string `cbor:"1,keyasint"`
	Email        string `cbor:"2,keyasint,omitempty"`
	DisplayName  string `cbor:"3,keyasint,omitempty"`
	PasswordHash string `cbor:"4,keyasint"`
	Locale       string `cbor:"1680,keyasint,omitempty"`
	FirstName    string `cbor:"5,keyasint,omitempty"`
	LastName     string `cbor:"6,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking, as in ChangeMembers.
func (c *AcceptInvitation) Revokes() bool { return c.Newcomer == nil }

func (c *AcceptInvitation) event() Event {
	if c.Newcomer != nil {
		return Event{"user.created", c.User.String()}
	}
	return Event{"user.updated", c.User.String()}
}

// Validate implements Command.
func (c *AcceptInvitation) Validate() error {
	if len(c.Digest) != sha256.Size {
		return BadTicket()
	}
	if c.Newcomer == nil {
		return nil
	}
	return (&CreateUser{User: c.newUser()}).Validate()
}

// newUser returns the newcomer's account. Its address is treated like that of a registration, because nobody has
// vouched for it.
func (c *AcceptInvitation) newUser() iam.User {
	n := c.Newcomer
	return iam.User{
		ID:           c.User,
		Username:     n.Username,
		Email:        n.Email,
		PasswordHash: n.PasswordHash,
		Profile:      iam.Profile{FirstName: n.FirstName, LastName: n.LastName, DisplayName: n.DisplayName, Locale: n.Locale},
		Active:       true,
		Holder:       iam.HolderRegistrant,
	}
}

func (c *AcceptInvitation) apply(tx *store.Tx, m Meta) (any, error) {
	i, found := tx.InvitationByDigest(c.Digest)
	if !found || !access.InvitationWorks(momentOf(tx, m), i) {
		return nil, BadTicket()
	}

	admit := c.addToGroups
	if c.Newcomer != nil {
		admit = c.createAccount
	}
	if err := tx.Attempt(func() error { return admit(tx, m, i) }); err != nil {
		return nil, err
	}

	u, _ := tx.User(c.User)
	if u.Version != m.Index { // they were in all the groups already, and have used nothing
		return u, nil
	}

	i.Uses++
	if i.Uses < i.MaxUses {
		tx.PutInvitation(i)
	} else {
		tx.DeleteInvitation(i.ID)
	}

	granted(tx, m, "invitation.used", u.ID.String(), []string{i.ID.String(), "maker=" + makerInAudit(tx, i.Maker)})
	return u, nil
}

func makerInAudit(tx *store.Tx, maker iam.ID) string {
	if u, isUser := tx.User(maker); isUser {
		return u.Username
	}
	if c, isClient := tx.Client(maker); isClient {
		return c.ClientID
	}
	return iam.ActorOperator
}

func (c *AcceptInvitation) createAccount(tx *store.Tx, m Meta, i iam.Invitation) error {
	u := c.newUser()
	u.Groups, u.ExpiresAt = i.Groups, i.Until
	u.Outsider = !i.ForStaff && !m.Version.Predates(iam.InvitedAreOutsiders)
	settings, _ := tx.Settings()
	if role, exists := tx.RoleByName(settings.DefaultRole); exists {
		u.Roles = []iam.ID{role.ID}
	}

	for _, group := range i.Groups {
		u = u.WithTerms(iam.MembershipTerms{ID: group, Until: i.Until})
	}

	u.Organization = access.OrganizationOfGroups(&tx.Reader, i.Groups)
	if !u.Organization.IsZero() { // its administrators can use their own invitations
		if err := access.CheckNamesFor(&tx.Reader, iam.User{}, u); err != nil {
			return err
		}
	}

	_, err := (&CreateUser{User: u}).apply(tx, m)
	return err
}

// addToGroups adds an existing user to the invitation's groups. It refuses the invitation's maker, who could otherwise
// get around the rules about their own memberships.
func (c *AcceptInvitation) addToGroups(tx *store.Tx, m Meta, i iam.Invitation) error {
	if _, err := usableUser(tx, m, c.User); err != nil {
		return err
	}
	if c.User == i.Maker {
		return iam.Errorf(iam.Forbidden, "You can't use an invitation that you created yourself.")
	}

	for _, group := range i.Groups {
		if err := grantMembership(tx, m, c.User, group, i.Until); err != nil {
			return err
		}
	}
	return nil
}

// grantMembership adds a user to a group until that time, unless their membership counts and lasts at least as long.
func grantMembership(tx *store.Tx, m Meta, user, group iam.ID, until iam.Time) error {
	u, _ := tx.User(user)
	if terms := access.TermsOf(&tx.Reader, u, group); slices.Contains(u.Groups, group) && !iam.EndsLater(until, terms.Until) &&
		access.StateOfMembership(&tx.Reader, user, terms) == access.MembershipActive {
		return nil
	}
	return (&ChangeMembers{Group: group, Until: until}).addMember(tx, m, u, new(MembersOutcome))
}

// maxEndedInvitations limits the invitations that one command deletes as a side effect. The others are refused while
// their makers lack the permission.
const maxEndedInvitations = 100

// endOutdatedInvitations deletes the invitations whose makers have lost the permission to create them, so that they do
// not work again when the permission comes back. It also checks the state from before the command, because memberships
// and accounts can expire without a command.
func endOutdatedInvitations(tx *store.Tx, m Meta, before *store.Reader, changes []store.Change) {
	if tx.InvitationCount() == 0 {
		return
	}

	was := momentIn(before, m).ForManyDecisions()
	is := momentOf(tx, m).ForManyDecisions()
	ended := 0
	for _, i := range invitationsAffectedBy(before, changes) {
		if _, exists := tx.Invitation(i.ID); !exists || ended == maxEndedInvitations {
			continue
		}
		if access.MakerMayInvite(is, i) != nil || access.MakerMayInvite(was, i) != nil {
			endInvitation(tx, m, i, "maker_lost_permission")
			ended++
		}
	}
}

func invitationsAffectedBy(before *store.Reader, changes []store.Change) (all []iam.Invitation) {
	var makers []iam.ID
	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User:
			makers = append(makers, row.ID)
		case iam.Client:
			old, _ := before.Client(row.ID)
			protectsMore := lacks(access.ProtectedByRADIUS(before, old), access.ProtectedByRADIUS(before, row))
			if old.SudoGroup != row.SudoGroup || protectsMore {
				return before.Invitations()
			}
			makers = append(makers, row.ID)
		case iam.Group:
			if _, existed := before.Group(row.ID); existed {
				return before.Invitations()
			}
		case iam.Role, iam.Site, iam.SiteProtection, iam.Provider, iam.Settings, iam.Organization:
			return before.Invitations()
		}
	}

	for _, maker := range iam.SortedIDs(makers) {
		all = append(all, before.InvitationsBy(maker)...)
	}
	return all
}

func endInvitation(tx *store.Tx, m Meta, i iam.Invitation, why string) {
	tx.DeleteInvitation(i.ID)
	tx.DeleteMade(iam.MadeCredential{Owner: i.Groups[0], Type: iam.TypeGroupInvitation, ID: i.ID})
	granted(tx, m, "invitation.revoked", i.ID.String(), []string{why})
}
