package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// This file repeats, while a sync runs, the questions that an import asks at its start. The sync stops before it confirms a change that
// needs a decision, so the change is read again once the mapping has the answer.

// reviewSource looks at all users, and for new tables of second factors.
func (y *syncer) reviewSource(ctx context.Context) error {
	return y.steadily(ctx, func() error {
		conn, err := dial(ctx, y.source.config)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
		if err := y.reviewTablesWhenDue(ctx, conn); err != nil {
			return err
		}
		return y.source.reviewUsers(ctx, conn, nil)
	})
}

// reviewTablesWhenDue looks for restrictions, second factors and a ban on keystone login in the tables that the sync does not follow.
// conn must not be in a transaction.
func (y *syncer) reviewTablesWhenDue(ctx context.Context, conn *pgx.Conn) error {
	if time.Since(y.tablesReviewed) < max(y.o.FullEvery, guardEvery) {
		return nil
	}
	if err := y.send.followCommandLineBan(ctx, y.source, conn); err != nil {
		return err
	}
	now := Source{path: y.source.path}
	if err := now.list(ctx, conn); err != nil {
		return err
	}
	y.tablesReviewed = time.Now()
	if err := y.source.reviewAuditedFactors(ctx, conn); err != nil {
		return err
	}
	if err := y.source.reviewFactorTables(ctx, conn, now.outlines); err != nil {
		return err
	}
	return y.source.reviewLinkedTables(ctx, conn, now.allSchemas)
}

// reviewUsers looks for restrictions in the columns that the sync ignores, including new columns. With nil ids it looks at all users.
func (s *Source) reviewUsers(ctx context.Context, conn *pgx.Conn, ids []string) (err error) {
	planned := s.tables[usersShape]
	now := *planned
	if query := planned.relation.query; query != "" {
		now.relation, err = queried(ctx, conn, usersShape.name, query)
	} else {
		now.relation, err = relationOf(ctx, conn, []string{planned.relation.schema}, planned.relation.name)
	}
	if err != nil || now.relation == nil { // a missing table is reported when its rows are read
		return err
	}
	for _, a := range now.relation.columns {
		if rule, _ := guessAccess(a); rule != accessIgnored && !planned.relation.has(a.name) && !now.relation.isAddress(a) {
			return newStatusColumnError{now.relation.name, a.name}
		}
	}
	_, undecided, err := s.reviewIgnoredColumns(ctx, conn, &now, ids)
	if ids != nil && len(undecided) > 0 { // only the whole column shows whether it is free text
		_, undecided, err = s.reviewIgnoredColumns(ctx, conn, &now, nil)
	}
	return errors.Join(append(undecided, err)...)
}

func (t *table) hasGate(column string) bool {
	return slices.ContainsFunc(t.gates, func(g gate) bool { return g.column.name == column })
}

// newStatusColumnError stops a sync whose plan lacks a column that decides who may sign in.
type newStatusColumnError struct{ table, column string }

func (e newStatusColumnError) Error() string {
	return fmt.Sprintf("the sync has stopped, because the table %s has the new column %s, which looks like an account status. "+
		"Run keystone import to apply the column to all users, and then keystone sync", e.table, e.column)
}
