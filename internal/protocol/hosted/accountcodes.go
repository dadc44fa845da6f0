package hosted

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/web/pages"
)

// fieldBy is the parameter that says how codes are to be sent: login.MethodEmail or login.MethodSMS.
const fieldBy = "by"

// Codes turns on codes by e-mail or SMS for somebody who is signed in.
func (s *Site) Codes(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	f := q.codes()
	switch {
	case f.Kind == 0:
		return redirect(PathAccount), nil
	case !q.isPost():
		return s.showCodesForm(ctx, q, b, nil)
	case q.Form.Has(fieldSend):
		if _, err := s.Accounts.SetUpCodes(ctx, q.owner(b), f); err != nil {
			return s.refusedCodes(ctx, q, b, err)
		}
		return redirect(with(PathCodes, fieldBy, q.value(fieldBy), fieldSent, "1")), nil
	}

	if faults := missing(q.Form, "code"); faults != nil {
		return s.showCodesForm(ctx, q, b, faults)
	}

	added, err := s.Accounts.AddCodes(ctx, q.owner(b), f.Kind, q.Form.Get("code"))
	if err != nil {
		return s.refusedCodes(ctx, q, b, err)
	}
	return s.factorAdded(ctx, q, b, added, pages.CodesAdded)
}

func (s *Site) refusedCodes(ctx context.Context, q *Request, b *iam.Browser, err error) (*Reply, error) {
	faults := sentFaults(err, s.Now())
	if faults == nil {
		return nil, err
	}
	return s.showCodesForm(ctx, q, b, faults)
}

func (s *Site) showCodesForm(ctx context.Context, q *Request, b *iam.Browser, faults []pages.Fault) (*Reply, error) {
	if err := s.Accounts.MayChangeFactors(ctx, q.owner(b)); err != nil {
		return nil, err
	}

	page, err := s.codesPage(ctx, q, pages.Form{Action: PathCodes}, b.UserID, faults)
	if err != nil {
		return nil, err
	}

	page.Cancel = PathAccount
	return s.show(q, new(Reply), statusOf(faults), page)
}

// codes returns how the user wants to receive codes, with the phone number for SMS. The kind is 0 if the request names
// no such method.
func (q *Request) codes() (f iam.Factor) {
	switch q.value(fieldBy) {
	case login.MethodEmail:
		f.Kind = iam.FactorEmail
	case login.MethodSMS:
		f.Kind, f.Phone = iam.FactorSMS, typed.Phone(q.Form.Get("phone"))
	}
	return f
}

// codesPage returns the page that asks where to send codes, or for the code that has been sent.
func (s *Site) codesPage(ctx context.Context, q *Request, form pages.Form, user iam.ID, faults []pages.Fault) (page pages.SetUpCodes, err error) {
	f := q.codes()
	form.Hidden = append(slices.Clone(form.Hidden), pages.Field{Name: fieldBy, Value: q.value(fieldBy)})
	page = pages.SetUpCodes{Form: form, SMS: f.Kind == iam.FactorSMS, Phone: f.Phone, Faults: faults}

	for i, fault := range faults {
		if fault.Field == "code" {
			faults[i].Code = pages.WrongSentCode
		}
	}

	if q.value(fieldSent) != "" && !q.Form.Has(fieldSend) {
		page.SentTo, err = s.Accounts.SentTo(ctx, user, f.Kind)
		page.Form.Hidden = append(page.Form.Hidden, pages.Field{Name: fieldSent, Value: "1"})
	}
	return page, err
}
