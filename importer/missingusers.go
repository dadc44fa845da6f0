package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// user returns a user of the cluster, or the zero value if there is none.
func (s *Sender) user(ctx context.Context, id string) (u api.User, err error) {
	err = s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
		u, err = c.User(ctx, id)
		return err
	})
	if refused := new(client.Error); errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		return api.User{}, nil
	}
	return u, s.Refusal(err)
}

// CheckPermissions fails early for a caller whom the cluster would refuse halfway.
func (s *Sender) CheckPermissions(ctx context.Context) error {
	err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) error {
		_, err := c.Cluster(ctx)
		return err
	})
	if client.CodeOf(err) == string(iam.InsufficientScope) {
		return fmt.Errorf("an import or sync needs all administrative scopes: %w", err)
	}
	return s.Refusal(err)
}

// MissingUser is a user of the cluster whose row is gone.
type MissingUser struct {
	ID, Username, Email string
	IsActive            bool
}

// DescribeMissing leaves out the users who were deleted in the cluster.
func (s *Sender) DescribeMissing(ctx context.Context, ids []string) (users []MissingUser, err error) {
	for _, id := range ids {
		u, err := s.user(ctx, id)
		if err != nil {
			return nil, err
		}
		if u.ID == "" {
			continue
		}

		users = append(users, MissingUser{
			ID:       id,
			Username: u.Username,
			Email:    u.Email,
			IsActive: u.IsActive,
		})
	}
	return users, nil
}

// ReusedNames returns the usernames and email addresses of missing users that other rows of the source have now.
func ReusedNames(ctx context.Context, r *source.Reader, users []MissingUser) (map[string]bool, error) {
	t := r.Source.Tables[schema.Users]
	var names, queries []string
	for _, u := range users {
		names = append(names, u.Username, u.Email)
	}

	for _, field := range []string{"username", "email"} {
		if _, mapped := t.At[field]; mapped {
			queries = append(queries, "SELECT lower("+t.Column(field)+"::text) FROM "+t.SQL()+" WHERE true"+t.Held())
		}
	}

	reused := map[string]bool{}
	return reused, r.WithRetries(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, "SELECT n FROM unnest($1::text[]) n WHERE n <> '' AND lower(n) IN ("+strings.Join(queries, " UNION ALL ")+")", names)
		if err != nil {
			return err
		}

		found, err := pgx.CollectRows(rows, pgx.RowTo[string])
		for _, name := range found {
			reused[name] = true
		}

		if _, hasUsernames := t.At["username"]; !hasUsernames { // they are made from the addresses
			for _, u := range users {
				reused[u.Username] = reused[u.Username] || reused[u.Email]
			}
		}
		return err
	})
}

// findMissing counts, before an import, the users who have access and whose rows are gone.
func (s *Sender) findMissing(ctx context.Context, read *source.Reader) error {
	absent, err := s.FindAbsent(ctx, read, schema.Users)
	if err != nil || len(absent.Missing) == 0 {
		return err
	}

	s.missing = absent.Missing
	for chunk := range slices.Chunk(s.missing, s.Options.Batch) {
		n, err := s.wouldSuspend(ctx, &api.ImportRequest{BlockedUsers: chunk})
		if err != nil {
			return err
		}
		s.Report.MissingUsers += n
	}
	return s.findPredecessors(ctx, read, len(absent.IDs))
}

// suspendMissing suspends the users that findMissing found, within the cluster's brake. It does not move the cursor.
func (s *Sender) suspendMissing(ctx context.Context) error {
	if s.Options.KeepMissing {
		return nil
	}
	return s.suspend(ctx, s.missing, false)
}

// mostNamed bounds Report.MissingPeople.
const mostNamed = 1000

func (s *Sender) suspend(ctx context.Context, ids []string, disabledToo bool) error {
	cursor := cmp.Or(s.State.Cursor, source.Position{Table: schema.Users.Name}.String())
	for chunk := range slices.Chunk(ids, s.Options.Batch) {
		b := &source.Batch{Kind: schema.Users.Kind, Request: api.ImportRequest{Cursor: cursor, BlockedUsers: chunk}}
		b.Request.RowsMissing = true
		b.Request.SuspendDisabled = disabledToo
		answer, err := s.Send(ctx, b.Request)
		if err != nil {
			return err
		}

		for _, note := range answer.Notes {
			if note.Outcome == api.ImportUpdated && len(s.Report.MissingPeople) < mostNamed {
				s.Report.MissingPeople = append(s.Report.MissingPeople, note.Name)
			}
		}

		b.Refused = countNotes(answer, api.ImportUnchanged) - answer.AtBrake // such as the last administrator
		if err := s.record(b, answer); err != nil {
			return err
		}
	}
	return nil
}

func countNotes(answer api.ImportResponse, outcome string) (n int) {
	for _, note := range answer.Notes {
		if note.Outcome == outcome {
			n++
		}
	}
	return n
}
