package scim

import (
	"context"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
)

// addressFollowsUserName tells whether an account's address is only a copy of its userName, also after a patch.
func addressFollowsUserName(u iam.User, patch []change) bool {
	setsEmails := slices.ContainsFunc(patch, func(c change) bool { return c.attr.name == "emails" })
	return u.Holder == iam.HolderUserName && login.SameAddress(u.Email, u.DirectoryName) && !setsEmails
}

// addressRefusal is the refusal of a change that would have replaced the email address of the user.
type addressRefusal struct {
	error
	user iam.User
}

func (r addressRefusal) Unwrap() error { return r.error }

// noteOutdatedAddress marks a refusal that leaves an account with an address which the directory has given up.
func noteOutdatedAddress(refusal error, u iam.User, next string) error {
	isOutdated := u.DirectoryName != "" && u.Email != "" && !login.SameAddress(u.Email, next)
	switch iam.CodeOf(refusal) {
	case iam.Conflict, iam.ValidationError:
	case iam.Forbidden: // the directory does not decide an address that an administrator has given this account
		isDirectorys := !u.Holder.Assigned() || login.SameAddress(u.Email, u.DirectoryName)
		isOutdated = isOutdated && isDirectorys && next != ""
	default:
		isOutdated = false
	}

	if isOutdated {
		return addressRefusal{refusal, u}
	}
	return refusal
}

// afterRefusal carries out the parts of a refused PUT or PATCH that take access away.
func (s *Service) afterRefusal(ctx context.Context, c Caller, ref string, refusal error, disables bool) (Resource, error) {
	r, err := Resource{}, refusal
	if disables {
		r, err = s.disableOnly(ctx, c, ref, refusal)
	}

	outdated, isOutdated := errors.AsType[addressRefusal](refusal)
	if !isOutdated {
		return r, err
	}

	target := c.forFurtherCommands().targetUser(outdated.user.ID, 0)
	u, index, problem := s.Accounts.RemoveOutdatedAddress(ctx, target, outdated.user.Email)
	switch code := iam.CodeOf(problem); {
	case problem == nil && err == nil:
		return s.userResource(c, u, index)
	case problem == nil:
		return r, refusalAfter{err, "The account's old email address was removed."}
	case code == iam.Forbidden || code == iam.Conflict:
		return r, err
	}
	return Resource{}, problem
}
