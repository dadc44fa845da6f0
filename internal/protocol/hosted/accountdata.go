package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the form about somebody's data.
const (
	fieldDownload = "download"
	fieldConfirm  = "confirm" // that the account is to be deleted
)

// Password lets somebody who is signed in choose another password. All other browsers and sessions end.
func (s *Site) Password(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	user, err := s.Accounts.Person(ctx, b.UserID.String())
	if err != nil {
		return nil, err
	}
	if !s.Accounts.HasOwnPassword(user) {
		return redirect(PathAccount), nil
	}

	var faults []pages.Fault
	if q.isPost() {
		if faults = missing(q.Form, "current_password", "password"); faults == nil {
			index, err := s.changePassword(ctx, q, b, user.Username)
			if err == nil {
				return changed(pages.NewPassword, index), nil
			}
			if faults = passwordFaults(err, s.Now()); faults == nil {
				return nil, err
			}
		}
	}

	return s.show(q, new(Reply), statusOf(faults), pages.ChangePassword{
		Form:     pages.Form{Action: PathPassword},
		Username: user.Username,
		Fed:      user.Fed,
		Rules:    s.passwordRules(),
		Back:     PathAccount,
		Faults:   faults,
	})
}

// changePassword changes the password. A wrong current password counts under the same limits as at a sign-in.
func (s *Site) changePassword(ctx context.Context, q *Request, b *iam.Browser, username string) (uint64, error) {
	settle, _, err := q.Guess(username)
	if err != nil {
		return 0, err
	}

	_, index, err := s.Accounts.ChangePassword(ctx, accounts.PasswordChange{
		User:    b.UserID,
		Browser: b.ID,
		Current: q.Form.Get("current_password"),
		New:     q.Form.Get("password"),
		Origin:  q.by(b),
	})
	return index, settle(err)
}

func passwordFaults(err error, now iam.Time) []pages.Fault {
	if iam.CodeOf(err) == iam.InvalidRequest {
		return []pages.Fault{{Code: pages.WrongPassword, Field: "current_password"}}
	}
	return faultsOf(err, now)
}

// Data lets people download what is stored about them, and delete their account.
func (s *Site) Data(ctx context.Context, q *Request, b *iam.Browser) (_ *Reply, err error) {
	page := pages.Data{Form: pages.Form{Action: PathData}, Back: PathProfile, MayLeave: s.Accounts.MayLeave()}
	switch page.SignIn, err = s.signInLink(ctx, q, b, q.isPost()); {
	case err != nil:
		return nil, err
	case q.isPost() && q.Form.Has(fieldDownload):
		return s.download(ctx, b.UserID)
	case q.isPost() && q.Form.Has(fieldConfirm):
		index, err := s.Accounts.DeleteOwn(ctx, q.owner(b))
		if err == nil && (b.Shared || s.isShared(q)) { // the computer must still forget the person
			s.changeCookie(q, cookieHandover, s.SignIn.SealHandover(signin.Handover{Deleted: true}), 0)
			return s.signOut(ctx, q, signin.Logout{}, nil)
		}
		if err == nil {
			reply := &Reply{Index: index}
			s.set(reply, cookieBrowser, "", 0)
			return s.show(q, reply, http.StatusOK, pages.SignedOut{Deleted: true})
		}
		if iam.CodeOf(err) != iam.Conflict {
			return nil, err
		}
		page.Faults = []pages.Fault{{Code: pages.LastAdmin}}
	case q.isPost():
		page.Faults = missing(q.Form, fieldConfirm)
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}
