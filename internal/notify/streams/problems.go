package streams

import (
	"context"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Problem is the error of the last delivery to a receiver. Only the leader knows it, and a new leader learns it by its first attempt.
type Problem struct {
	Stream iam.ID `cbor:"1,keyasint"`
	Text   string `cbor:"2,keyasint"`
}

// OwnProblems returns the problems of the deliveries that this node has tried since it became the leader.
func (s *Service) OwnProblems(context.Context, struct{}) (all []Problem, _ error) {
	for _, problem := range s.problems.Range {
		all = append(all, problem.(Problem))
	}
	return all, nil
}

func (s *Service) noteProblem(stream iam.ID, err error) {
	s.problems.Store(stream, Problem{stream, strings.ToValidUTF8(err.Error(), "?")})
}

// Causes says, by the ID of each stream whose receiver has not answered, why that is. It asks other nodes, so it must not run in a transaction.
func (s *Service) Causes(ctx context.Context, streams ...iam.Stream) map[iam.ID]string {
	isUnanswered := map[iam.ID]bool{}
	for _, stream := range streams {
		if stream.Failing != 0 && stream.Status == 0 {
			isUnanswered[stream.ID] = true
		}
	}
	if len(isUnanswered) == 0 || s.AllProblems == nil {
		return nil
	}

	causes := map[iam.ID]string{}
	for _, problem := range s.AllProblems(ctx) {
		if isUnanswered[problem.Stream] {
			causes[problem.Stream] = problem.Text
		}
	}
	return causes
}
