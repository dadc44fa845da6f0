package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// maxProblems bounds the problems in one refusal.
const maxProblems = 50

// run is one pass over a configuration, on a fork of the state or for real.
type run struct {
	service   *resource.Service
	caller    Caller
	request   api.ApplyRequest
	rehearsal bool
	reader    *iam.Permissions // the caller's own, if this is a comparison; see compare.go

	result   api.Applied
	problems []iam.FieldError
	code     iam.Code // of the first problem
	missing  []string // the keys of the resources that could not be created
}

// all creates and updates resources, and then prunes in the opposite order, so that no resource refers to a missing
// one.
func (x *run) all(ctx context.Context) (api.Applied, error) {
	x.result = api.Applied{DryRun: x.request.DryRun, Changes: []api.AppliedChange{}, Notes: []string{}}
	parts := sections(x.service)
	for _, part := range parts {
		if err := part.put(ctx, x); err != nil {
			return api.Applied{}, err
		}
	}

	for _, part := range slices.Backward(parts) {
		if !x.request.Prune || len(x.problems) > 0 {
			break
		}
		if err := part.prune(ctx, x); err != nil {
			return api.Applied{}, err
		}
	}

	if len(x.problems) > 0 {
		return api.Applied{}, x.refusal()
	}

	x.noteComparison()
	return x.result, nil
}

func (x *run) edit() resource.Edit {
	return resource.Edit{Origin: x.caller.Origin, By: x.caller.By, Match: state.AnyVersion}
}

func (x *run) note(format string, args ...any) {
	x.result.Notes = append(x.result.Notes, fmt.Sprintf(format, args...))
}

// refused records a refusal as a problem at path, and returns an error only if the run must stop. A rehearsal
// continues, to find all problems. If the refusal names no field, its message is prefixed with about.
func (x *run) refused(path, about string, err error) error {
	var refusal *iam.Error
	if err == nil || !errors.As(err, &refusal) {
		return err
	}

	switch refusal.Code {
	case iam.ValidationError, iam.InvalidRequest, iam.NotFound, iam.PayloadTooLarge:
		x.keepCode(iam.ValidationError)
	case iam.Forbidden, iam.InsufficientScope:
		x.keepCode(iam.Forbidden)
	case iam.Conflict, iam.PreconditionFailed:
		x.keepCode(refusal.Code)
	default:
		if x.rehearsal || refusal.Code != iam.TemporarilyUnavailable {
			return err
		}
		return &iam.Error{Code: refusal.Code, Message: x.interrupted(), RetryAfter: refusal.RetryAfter, Cause: err}
	}

	for _, f := range refusal.Fields {
		if f.Field != path { // a top-level field is its own path
			f.Field = path + "." + f.Field
		}
		x.problems = append(x.problems, f)
	}

	if len(refusal.Fields) == 0 {
		x.problems = append(x.problems, iam.FieldError{
			Field:   path,
			Message: about + ": " + refusal.Message,
			Rule:    refusal.Rule,
		})
	}

	if !x.rehearsal || len(x.problems) >= maxProblems {
		return x.refusal()
	}
	return nil
}

func (x *run) keepCode(code iam.Code) {
	if x.code == "" {
		x.code = code
	}
}

func (x *run) refusal() error {
	message := "The configuration cannot be applied. Nothing was changed."
	if !x.rehearsal {
		message = x.interrupted()
	}
	return &iam.Error{Code: x.code, Message: message, Fields: x.problems}
}

func (x *run) interrupted() string {
	made := plural.Count(len(x.result.Changes), "change", "changes")
	return "Keystone made " + made + " and then had to stop. Apply the configuration again to make the remaining changes."
}

// followsFromMissing tells whether an entry was refused because it names a resource that could not be created.
// Reporting that refusal would only add noise.
func (x *run) followsFromMissing(spec any, err error) bool {
	var refusal *iam.Error
	if !errors.As(err, &refusal) || len(refusal.Fields) != 1 {
		return false
	}
	value := membersOf(spec)[refusal.Fields[0].Field]
	return slices.ContainsFunc(x.missing, func(name string) bool {
		return strings.Contains(value, `"`+name+`"`) || strings.Contains(value, `"`+name+`=`)
	})
}
