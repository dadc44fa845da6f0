package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) setupLinkRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:  "POST",
			Path:    "/users/{id}/setup-link",
			Handle:  engine.Handle(a.createSetupLink),
			Action:  access.CreateSetupLink,
			Body:    engine.BodyJSON,
			Created: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Create an invitation or a reset link",
				ID:      "createSetupLink",
				Success: "The link, which is shown only once.",
				InPath:  "The user's id.",
				Fails:   []iam.Code{iam.Conflict},
				Text: "The user opens the link to choose a password or a passkey. Until then, the account does not change. " +
					"A user who has a second factor must still use it, unless the field `warning` says that it is removed. The link works only once, and replaces any earlier link.\n\n" +
					"To email the link, set the field `send_email`. The request then waits up to three seconds for the mail server. " +
					"The field `delivery` in the response says whether the email was sent.\n\n" +
					"You need the same permissions as for setting the user's password.",
			},
		},
		{
			Method:       "DELETE",
			Path:         "/users/{id}/setup-link",
			Handle:       engine.Handle(a.deleteSetupLink),
			Action:       access.RevokeSetupLink,
			MayEndAccess: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Withdraw an invitation or a reset link",
				ID:      "deleteSetupLink",
				Success: "The link is withdrawn.",
				InPath:  "The user's id.",
			},
		},
		{
			Method:     "GET",
			Path:       "/unsent-emails",
			Handle:     engine.Handle(a.unsentEmails),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List unsent emails to users",
				ID:      "listUnsentEmails",
				Success: "The emails that have not reached the mail server.",
				Text:    "The list includes an email only if its link or code is still valid. Keystone does not resend a failed email, so create a new link instead.",
			},
		},
	}
}

func (a *API) createSetupLink(ctx context.Context, x *engine.Exchange, r api.SetupLinkRequest) (api.SetupLink, error) {
	link, err := a.Accounts.CreateSetupLink(ctx, accounts.Target{
		Ref:    x.Key("id"),
		By:     by(x),
		Origin: x.Origin(),
	}, r.ExpiresIn, r.SendEmail)
	if err != nil {
		return api.SetupLink{}, err
	}

	x.Reflects(link.Index)
	return describeSetupLink(link)
}

func describeSetupLink(link accounts.SetupLink) (out api.SetupLink, err error) {
	out = api.SetupLink{
		Purpose:   api.SetupReset,
		Username:  link.User.Username,
		URL:       link.URL,
		ExpiresAt: link.ExpiresAt.Std(),
	}

	out.Warning = link.Warning()
	if link.Invitation {
		out.Purpose = api.SetupInvitation
	}
	if link.URL == "" { // it was mailed
		out.SentTo = link.User.Email
		out.Delivery = string(link.Delivery.State)
		out.DeliveryProblem = link.Delivery.Problem.Sentence()
		return out, nil
	}

	out.Code, out.CodeURL = link.Code, link.CodeURL
	out.Sheet = link.Language.SheetOfLink(out)
	out.QRCode, err = link.QRCode()
	return out, err
}

func (a *API) deleteSetupLink(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	index, err := a.Accounts.RevokeSetupLink(ctx, accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()})
	x.Reflects(index)
	return api.Message{Message: "Link withdrawn successfully"}, err
}

// listedEmails bounds the list of unsent emails.
const listedEmails = 1000

var emailPurposes = map[iam.EmailTokenPurpose]string{
	iam.SetupLink:     "setup_link",
	iam.ResetPassword: "password_reset",
	iam.VerifyEmail:   "verification",
	iam.ChangeEmail:   "email_change",
	iam.EmailCode:     "code",
}

func (a *API) unsentEmails(context.Context, *engine.Exchange, engine.Nothing) (api.UnsentEmails, error) {
	out := api.UnsentEmails{Emails: []api.UnsentEmail{}}
	err := a.Store.View(func(r *store.Reader) error {
		all := access.UnsentEmails(access.Moment{State: r, Now: a.Login.Now()})
		out.Total = len(all)
		for _, e := range all[:min(len(all), listedEmails)] {
			t := e.Token
			out.Emails = append(out.Emails, api.UnsentEmail{
				UserID:          e.User.ID.String(),
				Username:        e.User.Username,
				Email:           t.Email,
				Purpose:         emailPurposes[t.Purpose],
				Delivery:        string(t.Unsent.State),
				DeliveryProblem: t.Unsent.Problem.Sentence(),
				Node:            t.Unsent.Node,
				ExpiresAt:       t.ExpiresAt.Std(),
			})
		}
		return nil
	})
	return out, err
}
