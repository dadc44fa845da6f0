package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RequestAccess asks the managers of a group for a membership. Invariant: the group accepts requests; a user has at
// most one request per group, and iam.MaxRequestsOfUser in all; a group has at most iam.MaxRequestsOfGroup. Its value
// is the iam.AccessRequest. If an earlier request is still waiting, the value is that request.
type RequestAccess struct {
	Request iam.AccessRequest `cbor:"1,keyasint"`
}

// event is empty because apply records only a request that is new.
func (*RequestAccess) event() Event { return Event{} }

// Validate implements Command.
func (c *RequestAccess) Validate() error {
	if c.Request.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "An access request needs an id.")
	}
	return checkReason(c.Request.Reason)
}

func (c *RequestAccess) apply(tx *store.Tx, m Meta) (any, error) {
	a := c.Request
	u, err := usableUser(tx, m, a.User)
	if err != nil {
		return nil, err
	}

	g, _ := tx.Group(a.Group)
	if !access.TakesRequestFrom(momentOf(tx, m), g, u) {
		return nil, NoSuchRequestableGroup()
	}

	var outdated []iam.ID
	own := tx.AccessRequestsOf(u.ID)
	for _, earlier := range own {
		switch {
		case !access.RequestIsCurrent(momentOf(tx, m), earlier):
			outdated = append(outdated, earlier.ID)
		case earlier.Group == g.ID && earlier.Declined:
			return nil, iam.Errorf(iam.Conflict, "Your request to join the group %q was declined. You can ask again after %s.", g.Name, expiryText(earlier.ExpiresAt))
		case earlier.Group == g.ID:
			return earlier, nil
		}
	}

	switch _, taken := tx.AccessRequest(a.ID); {
	case taken:
		return nil, iam.Errorf(iam.Conflict, "An access request with this id already exists.")
	case access.NeedsNoRequest(&tx.Reader, u, g.ID):
		return nil, iam.Errorf(iam.Conflict, "You are already in the group %q.", g.Name)
	case len(own)-len(outdated) >= iam.MaxRequestsOfUser:
		return nil, iam.Errorf(iam.Conflict, "You have %d access requests, which is the limit. Wait for the answers, or withdraw one.", iam.MaxRequestsOfUser)
	case len(tx.AccessRequestsFor(g.ID)) >= iam.MaxRequestsOfGroup:
		return nil, iam.Errorf(iam.Conflict, "The group %q has %d requests waiting, which is the limit. Ask its managers to answer them.", g.Name, iam.MaxRequestsOfGroup)
	}

	for _, id := range outdated {
		tx.DeleteAccessRequest(id)
	}

	a.CreatedAt, a.ExpiresAt, a.Declined = m.At, m.At.Add(iam.AccessRequestLifetime), false
	tx.PutAccessRequest(a)
	auditRequest(tx, m, "access_request.created", a)
	return a, nil
}

// NoSuchRequestableGroup does not say whether the group exists, because anybody who is signed in can ask.
func NoSuchRequestableGroup() error {
	return iam.Invalid("group", "must be a group that allows access requests")
}

// NoSuchAccessRequest is the refusal for a request that is not waiting for an answer.
func NoSuchAccessRequest() error {
	return iam.Errorf(iam.NotFound, "There is no such access request. It may have been answered or withdrawn, or it has expired.")
}

func auditRequest(tx *store.Tx, m Meta, kind string, a iam.AccessRequest, more ...string) {
	details := []string{markedGroupName(tx)(a.Group)}
	if client, exists := tx.Client(a.Client); exists {
		details = append(details, "application="+client.ClientID)
	}

	details = append(details, more...)
	if a.Reason != "" && !m.Version.Predates(iam.GrantsAreAccountable) {
		details = append(details, reasonInAudit(a.Reason))
	}
	granted(tx, m, kind, a.User.String(), details)
}

// RequestAnswer is what becomes of an access request.
type RequestAnswer uint8

// The answers.
const (
	ApproveRequest  RequestAnswer = 1
	DeclineRequest  RequestAnswer = 2
	WithdrawRequest RequestAnswer = 3 // by the person who has asked
)

// AnswerAccessRequest approves, declines or withdraws an access request. Invariant: only the first answer counts.
type AnswerAccessRequest struct {
	ID     iam.ID        `cbor:"1,keyasint"`
	Answer RequestAnswer `cbor:"2,keyasint"`
	Until  iam.Time      `cbor:"3,keyasint,omitempty"` // when the membership ends; 0 = never
	// IfVersion is as in ChangeMembers.
	IfVersion uint64 `cbor:"4,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking, as in ChangeMembers.
func (c *AnswerAccessRequest) Revokes() bool { return c.Answer == ApproveRequest }

// event is empty because only apply knows whose request it is.
func (*AnswerAccessRequest) event() Event { return Event{} }

// Validate implements Command.
func (c *AnswerAccessRequest) Validate() error {
	if c.Answer < ApproveRequest || c.Answer > WithdrawRequest {
		return iam.Errorf(iam.InternalError, "The outcome of an access request must be approved, declined or withdrawn.")
	}
	if !c.Until.IsDate() {
		return iam.Invalid("until", "must be in the years 1970 to 9998")
	}
	return nil
}

func (c *AnswerAccessRequest) apply(tx *store.Tx, m Meta) (any, error) {
	a, exists := tx.AccessRequest(c.ID)
	if !exists || a.Declined || !access.RequestIsCurrent(momentOf(tx, m), a) {
		return nil, NoSuchAccessRequest()
	}

	g, _ := tx.Group(a.Group)
	if err := unchanged(c.IfVersion, g.Version); err != nil {
		return nil, err
	}

	switch c.Answer {
	case ApproveRequest:
		if err := tx.Attempt(func() error { return grantMembership(tx, m, a.User, a.Group, c.Until) }); err != nil {
			return nil, err
		}
		tx.DeleteAccessRequest(a.ID)
		auditRequest(tx, m, "access_request.approved", a, "until="+expiryText(c.Until))
	case DeclineRequest:
		a.Declined, a.ExpiresAt = true, m.At.Add(iam.DeclinedRequestLifetime)
		tx.PutAccessRequest(a)
		auditRequest(tx, m, "access_request.declined", a)
	case WithdrawRequest:
		tx.DeleteAccessRequest(a.ID)
		auditRequest(tx, m, "access_request.withdrawn", a)
	}
	return nil, nil
}

// maxDroppedRequests limits the access requests that one command deletes as a side effect. The others are hidden until
// they expire.
const maxDroppedRequests = 200

// dropSettledRequests deletes the access requests of people who were deleted or disabled, or have joined the group in another way.
// Otherwise an old request would come back when they are enabled or leave the group.
func dropSettledRequests(tx *store.Tx, before *store.Reader, users []iam.ID) {
	dropped := 0
	for _, id := range users {
		for _, a := range tx.AccessRequestsOf(id) {
			u, _ := tx.User(id)
			if dropped < maxDroppedRequests && (!u.Active || gotRequestedGroup(tx, before, u, a.Group)) {
				tx.DeleteAccessRequest(a.ID)
				dropped++
			}
		}
	}
}

// gotRequestedGroup tells whether a user is a direct member. A membership that ends counts only if this command has
// given or extended it, because the request may be for its renewal.
func gotRequestedGroup(tx *store.Tx, before *store.Reader, u iam.User, group iam.ID) bool {
	if !slices.Contains(u.Groups, group) || !access.IsInGroup(&tx.Reader, u, group) {
		return false
	}

	old, _ := before.User(u.ID)
	was, _ := old.RecordedTerms(group)
	is, _ := u.RecordedTerms(group)
	return !access.MayRenew(&tx.Reader, u, group) || !old.IsMember(group) || iam.EndsLater(is.Until, was.Until)
}
