package scim

import (
	"errors"
	"fmt"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// After a 409, a directory looks for what is in its way. So the refusal says how to find that, or else whom to ask.

// explainTaken completes the refusal of a person whose address or userName is taken. Other errors pass unchanged.
func (s *Service) explainTaken(c Caller, p person, self iam.ID, err error) error {
	refusal, isRefusal := errors.AsType[*iam.Error](err)
	if !isRefusal || refusal.Code != iam.Conflict || (refusal.Rule != iam.RuleTaken && refusal.InTheWay.ID.IsZero()) {
		return err
	}

	explained := *refusal
	explained.Message = "The email address or userName belongs to an account or a domain that this directory can't see. " +
		"Ask an administrator of Keystone to free it, or to give this directory the account: " +
		"it needs a confirmed address, and the same organization as the directory."

	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		named, _ := r.UserByDirectoryNameIn(c.organization.ID, p.name)
		addressed, _ := login.Named(r.UserByEmail, typed.Email(p.email))

		for _, u := range []iam.User{addressed, named} {
			if !u.ID.IsZero() && u.ID != self && c.findsByName(u) && access.IsNamedInSCIMFor(c.organization.ID, u) {
				explained.Message = fmt.Sprintf("The account with the id %s and the userName %q already has this email "+
					"address or userName. If it is the same person, update that account, or match people by their "+
					"email address. Otherwise ask an administrator of Keystone to change it.", u.ID, userName(u))
			}
		}
		return nil
	})
	return &explained
}

// checkNameIsNotHidden refuses the displayName of a group that the directory can't find.
func (c Caller) checkNameIsNotHidden(r *store.Reader, name string) error {
	g, exists := r.GroupByName(resource.GroupName(c.storedName(name)))
	if _, shown := c.groupEntry(g); !exists || shown {
		return nil
	}

	if g.Provider.IsZero() {
		return iam.Errorf(iam.Conflict, "This displayName belongs to a group that this directory can't see. "+
			"Choose another name, or ask an administrator of Keystone.")
	}
	return iam.Errorf(iam.Conflict, "This displayName belongs to a group that an identity provider fills when people "+
		"sign in, so this directory can't see it. Ask an administrator of Keystone to rename the group, "+
		"or to give it to this directory: keystone group update GROUP --clear provider")
}
