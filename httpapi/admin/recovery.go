package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

// listedSignIns is how many of a person's attempts to sign in are listed.
const listedSignIns = 10

func (a *API) recoveryRoutes() []engine.Route {
	const result = "What was removed, what still works, and the link or code that the person needs, which is shown only once."
	return []engine.Route{
		{
			Method:  "POST",
			Path:    "/users/{id}/lost-device",
			Handle:  engine.Handle(a.reportLostDevice),
			Action:  access.EndSessions,
			Body:    engine.BodyJSON,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Report a lost device",
				ID:      "reportLostDevice",
				Success: result,
				InPath:  "The user's id.",
				Fails:   []iam.Code{iam.Conflict, iam.Forbidden},
				Text: "Ends the user's sessions, API keys and device passwords, and removes the credentials that were on the device. " +
					"If those include the last second factor or the only way to sign in, Keystone removes all second factors, SSH keys and added identity providers.\n\n" +
					"Removing the password needs the permissions for creating a reset link. Removing other credentials needs those for removing second factors.",
			},
		},
		{
			Method:  "POST",
			Path:    "/users/{id}/recover",
			Handle:  engine.Handle(a.recoverUser),
			Action:  access.SetPassword,
			Body:    engine.BodyJSON,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Recover a locked-down user with new credentials",
				ID:      "recoverUser",
				Success: result,
				InPath:  "The user's id.",
				Fails:   []iam.Code{iam.Conflict, iam.Forbidden},
				Text: "Removes the password, the second factors and added identity providers, and then enables the account. " +
					"Check the email address first, because a thief who has changed it could request a reset link. The response is 409 unless the account is locked down.",
			},
		},
		{
			Method:     "GET",
			Path:       "/users/{id}/sign-ins",
			Handle:     engine.Handle(a.userSignIns),
			Permission: iam.ScopeReadUsers,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List the latest sign-ins of a user",
				ID:      "userSignIns",
				Success: "The latest attempts, and the last one that was refused.",
				InPath:  "The user's id.",
				Text:    "You also need `read:audit`, unless you may end this user's sessions, as the help desk may for people who are not protected.",
				Fails:   []iam.Code{iam.Forbidden},
			},
		},
	}
}

func (a *API) reportLostDevice(ctx context.Context, x *engine.Exchange, r api.LostDeviceRequest) (api.AccountRecovery, error) {
	done, err := a.Accounts.ReportLostDevice(ctx, accounts.Target{
		Ref:    x.Key("id"),
		By:     by(x),
		Origin: x.Origin(),
	}, r.OnDevice)
	if err != nil {
		return api.AccountRecovery{}, err
	}
	return a.describeRecovery(x, done)
}

func (a *API) recoverUser(ctx context.Context, x *engine.Exchange, r api.RecoverUserRequest) (api.AccountRecovery, error) {
	done, err := a.Accounts.Recover(ctx, accounts.Target{
		Ref:    x.Key("id"),
		By:     by(x),
		Origin: x.Origin(),
	}, r.ChangedAtProvider)
	if err != nil {
		return api.AccountRecovery{}, err
	}
	return a.describeRecovery(x, done)
}

func (a *API) describeRecovery(x *engine.Exchange, done accounts.Recovery) (api.AccountRecovery, error) {
	x.Reflects(done.Index)
	out := api.AccountRecovery{
		Username:  done.User.Username,
		NextSteps: done.NextSteps,
		SetupCode: describeSetupCode(done.Reset),
	}

	out.ResetMailbox = done.ResetMailbox
	out.EndedRenewals = a.endedRenewals(done.User.ID.String())
	if done.Link.URL != "" {
		link, err := describeSetupLink(done.Link)
		if err != nil {
			return out, err
		}
		out.SetupLink = &link
	}

	err := a.State.Read(func(r *store.Reader) error {
		out.Removed = describeCredentials(r, x.Caller.Permissions(), done.Removed)
		out.StillWorking = describeCredentials(r, x.Caller.Permissions(), done.StillWorking)
		return nil
	})
	return out, err
}

// endedRenewals lists the certificates that a lock-down of this actor keeps from being renewed. It is nil if there are none.
func (a *API) endedRenewals(issuer string) *api.EndedRenewals {
	var names []string
	_ = a.State.Read(func(r *store.Reader) error { // a failed report must not stop the lock-down
		for _, c := range r.AppCertificates() {
			if c.IssuedBy == issuer && c.IssuerLockedDown && !c.Retired {
				names = append(names, c.Names[0])
			}
		}
		return nil
	})

	if names == nil {
		return nil
	}
	return &api.EndedRenewals{Names: names}
}

func (a *API) userSignIns(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.UserSignIns, error) {
	user, err := a.personWithVisibleSignIns(ctx, x)
	if err != nil {
		return api.UserSignIns{}, err
	}

	latest, err := a.Audit.Find(audit.Query{User: user.ID, View: audit.SignIns, Most: listedSignIns, Uncounted: true})
	if err != nil {
		return api.UserSignIns{}, err
	}

	refused, err := a.Audit.Find(audit.Query{
		User:      user.ID,
		View:      audit.SignIns,
		Result:    iam.AuditRefused,
		Most:      1,
		Uncounted: true,
	})
	if err != nil {
		return api.UserSignIns{}, err
	}

	out := api.UserSignIns{Partial: latest.Partial || refused.Partial}
	err = a.Store.View(func(r *store.Reader) error {
		actor := a.actor(r, x)
		out.Events = audit.Events(r, audit.VisibleSignIns(r, actor, user.ID, latest.Entries))
		if visible := audit.VisibleSignIns(r, actor, user.ID, refused.Entries); len(visible) > 0 {
			out.LastRefusal = &audit.Events(r, visible)[0]
		}
		return nil
	})
	return out, err
}

func (a *API) personWithVisibleSignIns(ctx context.Context, x *engine.Exchange) (iam.User, error) {
	if x.Caller.Permissions().Grants(iam.ScopeReadAudit) {
		return a.Accounts.Person(ctx, x.Key("id"))
	}
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, access.EndSessions)
	if code := iam.CodeOf(err); code == iam.Forbidden || code == iam.InsufficientScope {
		return user, iam.Errorf(iam.Forbidden, "You can see only the sign-ins of people whom you may help. For everybody else, you need the scope read:audit.")
	}
	return user, err
}
