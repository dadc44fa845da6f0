package hosted

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathRequest is the page on which people ask for a group: any group, or one that opens the application in fieldApplication.
const PathRequest = "/account/request"

const (
	fieldApplication = "application" // a client_id
	fieldWithdraw    = "withdraw"    // the id of a request or an invitation
)

// maxOfferedGroups bounds the groups among which somebody chooses.
const maxOfferedGroups = 1000

// requestAddress returns the page on which a refused user can request access to the application, or "" if the user can
// request none of its groups.
func (s *Site) requestAddress(user iam.ID, clientID string) (address string, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(user)
		if c, _ := r.ClientByClientID(clientID); len(access.GroupsToRequest(s.moment(r), u, &c)) > 0 {
			address = with(PathRequest, fieldApplication, clientID)
		}
		return nil
	})
	return address, err
}

// AskForAccess lets somebody ask for a group, and shows what has become of their request.
func (s *Site) AskForAccess(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	clientID := q.value(fieldApplication)
	page := pages.AskForAccess{Form: q.form(PathRequest), Wanted: q.Form.Get("wanted"), Reason: q.Form.Get("reason")}
	if q.isPost() {
		index, err := s.changeOwnRequest(ctx, q, b, clientID)
		switch code := iam.CodeOf(err); {
		case fieldOfRefusal(err) == "reason":
			page.Faults = []pages.Fault{{Code: pages.BadText, Field: "reason"}}
		case code == iam.Conflict:
			page.Faults = []pages.Fault{{Code: pages.TooManyRequests}}
		case err == nil, code == iam.NotFound, code == iam.ValidationError: // the page shows how things are now
			return &Reply{Status: http.StatusSeeOther, Location: addressOf(page.Form), Index: index}, nil
		default:
			return nil, err
		}
	}

	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error { return s.describeOwnRequests(r, b.UserID, clientID, &page) }); err != nil {
		return nil, err
	}

	page.App, page.Open = s.SignIn.Home(clientID)
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

func (s *Site) changeOwnRequest(ctx context.Context, q *Request, b *iam.Browser, clientID string) (uint64, error) {
	if q.Form.Has(fieldWithdraw) {
		return s.Accounts.WithdrawRequest(ctx, q.by(b), b.UserID, q.formID(fieldWithdraw))
	}

	_, index, err := s.Accounts.RequestAccess(ctx, q.by(b), b.UserID, accounts.AccessWish{
		Application: clientID,
		Group:       q.Form.Get("wanted"),
		Reason:      q.Form.Get("reason"),
	})
	return index, err
}

func (s *Site) describeOwnRequests(r *store.Reader, user iam.ID, clientID string, page *pages.AskForAccess) error {
	u, _ := r.User(user)
	var groups []iam.Group
	switch c, _ := r.ClientByClientID(clientID); {
	case clientID == "":
		groups = access.GroupsTakingRequests(s.moment(r), u, maxOfferedGroups)
	case !c.Active:
		return iam.NoSuch("application")
	default:
		groups = access.GroupsToRequest(s.moment(r), u, &c)
		page.Admitted = access.AdmitToClient(r, u, &c, access.Strength{}) != access.NotAssigned
	}

	held := access.CurrentHeldIDs(r, u)
	own := slices.DeleteFunc(r.AccessRequestsOf(user), func(a iam.AccessRequest) bool { return !access.RequestIsCurrent(s.moment(r), a) })
	for _, g := range groups {
		if slices.Contains(held, g.ID) {
			page.Joined = append(page.Joined, joinedGroup(u, g))
			if !access.MayRenew(r, u, g.ID) {
				continue
			}
		}

		if i := slices.IndexFunc(own, func(a iam.AccessRequest) bool { return a.Group == g.ID }); i >= 0 {
			page.Requests = append(page.Requests, pages.OwnRequest{
				ID:       own[i].ID.String(),
				Group:    g.Name,
				Declined: own[i].Declined,
				Expires:  own[i].ExpiresAt.Std(),
			})
		} else if len(page.Groups) < maxOfferedGroups {
			page.Groups = append(page.Groups, g.Name)
		}
	}
	return nil
}

// approvalNoticeTime bounds how long the account pages mention an approval.
const approvalNoticeTime = 7 * 24 * time.Hour

// maxApprovalNotices bounds the approvals that the account pages look at.
const maxApprovalNotices = 20

// approvedLately returns the groups that the user has got by a request since their previous sign-in, and still has. An
// application may have a session without them. Only the audit log remembers an approved request.
func (s *Site) approvedLately(b *iam.Browser) (groups []pages.JoinedGroup, err error) {
	found, err := audit.Find(s.State.Store, audit.Query{
		Target:    b.UserID.String(),
		Types:     []string{"access_request.approved"},
		From:      max(b.PreviousSignIn, s.Now().Add(-approvalNoticeTime)),
		Most:      maxApprovalNotices,
		Uncounted: true,
	})
	if err != nil || len(found.Entries) == 0 {
		return nil, err
	}

	err = s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(b.UserID)
		held := access.CurrentHeldIDs(r, u)

		for _, id := range u.Groups {
			g, _ := r.Group(id)
			isNamed := func(e iam.AuditEntry) bool { return approvedGroup(e) == g.Name }
			if slices.Contains(held, id) && slices.ContainsFunc(found.Entries, isNamed) {
				groups = append(groups, joinedGroup(u, g))
			}
		}
		return nil
	})
	return groups, err
}

// approvedGroup returns the name with which the entry of an approval begins.
func approvedGroup(e iam.AuditEntry) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(e.Reason, iam.GroupMark), " until=")
	name, _, _ = strings.Cut(name, " application=")
	return name
}

func joinedGroup(u iam.User, g iam.Group) pages.JoinedGroup {
	return pages.JoinedGroup{Name: g.Name, Until: endOfMembership(u, g.ID)}
}

// endOfMembership returns the zero time for a membership without an end of its own.
func endOfMembership(u iam.User, roleOrGroup iam.ID) time.Time {
	if terms, _ := u.RecordedTerms(roleOrGroup); terms.Until != 0 {
		return terms.Until.Std()
	}
	return time.Time{}
}
