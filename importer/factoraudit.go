package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Exports from before 0.5.0 don't mark the users who have a second factor. Their copy of the audit log tells, as far back as it goes.
// A user about whom it can't tell counts as an owner.

// marksFactorOwners is the row of keystone_settings that those exports lack.
const marksFactorOwners = "marks_second_factors"

// auditedFactorOwners selects the users who, since their last reset, have added more factors than they removed, or added one last.
const auditedFactorOwners = `SELECT target AS user_id FROM %[1]s entry
	WHERE type IN ('factor.added', 'factor.removed') AND result = 'success' AND coalesce(reason, '') NOT IN ('+recovery_codes', '-recovery_codes')
		AND NOT EXISTS (SELECT FROM %[1]s later
			WHERE later.target = entry.target AND later.type = 'factor.reset' AND later.result = 'success' AND later.sequence > entry.sequence)
	GROUP BY target
	HAVING sum(CASE type WHEN 'factor.added' THEN 1 ELSE -1 END) > 0 OR max(sequence) FILTER (WHERE type = 'factor.added') = max(sequence)`

// unauditedUsers is the entry of a mapping's second_factors that decides about the users of unauditedUsersQuery.
const unauditedUsers = "unaudited_users"

// unauditedUsersQuery selects the users who may have a factor that the log does not show, because they are older than the log, or
// came from an import or a feed. Their sign-ins prove nothing: the entry is the same with and without a code.
const unauditedUsersQuery = `SELECT id AS user_id FROM %[2]s person
	WHERE NOT EXISTS (SELECT FROM %[3]s WHERE name = '` + marksFactorOwners + `')
		AND (SELECT coalesce(min(sequence) > 1 OR bool_or(type IN ('import.batch', 'site.joined')), true) FROM %[1]s)
		AND NOT EXISTS (SELECT FROM %[1]s WHERE type = 'user.created' AND result = 'success' AND target = person.id::text)`

// auditedFactors is what the log of an old export says about the factors that were left out: the queries that select somebody, by
// their names under second_factors.
type auditedFactors map[string]string

var errUnreadableAudit = errors.New("can't tell who has a second factor, because this export's table keystone_settings or keystone_audit is missing or not readable. " +
	"Grant SELECT on both, or export again with --second-factors. To import without this check, write \"second_factors: {" + unauditedUsers + ": ignored}\" in a --mapping file")

// mayLackFactors tells whether the source is an export that leaves out some kinds of factors, from a release that has factors.
func (s *Source) mayLackFactors(ctx context.Context, conn *pgx.Conn) (bool, error) {
	if !s.exported {
		return false, nil
	}
	hasFactors, err := hasColumn(ctx, conn, s.nameInExport(factorsTable), "factors")
	if err != nil || (hasFactors && s.tables[appsShape] != nil) {
		return false, err
	}
	var isFirstRelease bool // the column profile came with 0.2.0, as did second factors
	err = conn.QueryRow(ctx, "SELECT coalesce(bool_and(attname <> 'profile'), false) FROM pg_attribute WHERE attrelid = to_regclass($1)", s.nameInExport(besideUsers)).Scan(&isFirstRelease)
	return !isFirstRelease, err
}

// nameInExport is the name of one of an export's tables, for a query.
func (s *Source) nameInExport(t *target) string {
	return pgx.Identifier{s.tables[usersShape].relation.schema, t.name}.Sanitize()
}

// findAuditedFactors reads the log of an old export. For any other source it finds nothing.
func (s *Source) findAuditedFactors(ctx context.Context, conn *pgx.Conn) (found auditedFactors, err error) {
	if lacks, err := s.mayLackFactors(ctx, conn); err != nil || !lacks {
		return found, err
	}
	audit, settings := s.nameInExport(auditTable), s.nameInExport(settingsTable)
	var readsAudit, readsSettings, marked bool
	err = conn.QueryRow(ctx, "SELECT has_table_privilege(to_regclass($1), 'SELECT') IS TRUE, has_table_privilege(to_regclass($2), 'SELECT') IS TRUE",
		audit, settings).Scan(&readsAudit, &readsSettings)
	if err == nil && readsSettings {
		err = conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+settings+" WHERE name = $1)", marksFactorOwners).Scan(&marked)
	}
	if err != nil || marked {
		return found, err
	}
	if !readsAudit || !readsSettings {
		if _, decided := s.mapping.SecondFactors[unauditedUsers]; decided {
			return found, nil
		}
		return found, errUnreadableAudit
	}
	found = auditedFactors{}
	for name, query := range map[string]string{auditTable.name: auditedFactorOwners, unauditedUsers: unauditedUsersQuery} {
		query = fmt.Sprintf(query, audit, s.nameInExport(usersTable), settings)
		var n int64 // with EXISTS, PostgreSQL expects an early match, and may scan the log once for each user
		if err := conn.QueryRow(ctx, "SELECT count(*) FROM ("+query+") AS owners").Scan(&n); err != nil {
			return found, err
		}
		if _, decided := s.mapping.SecondFactors[name]; n > 0 && !decided {
			found[name] = query
		}
	}
	return found, nil
}

const unauditedUsersRemark = "This export is from before 0.5.0, and its audit log can't tell whether some users had a second factor, so they need a setup code too. " +
	"To avoid that, export again with --second-factors or from an upgraded cluster. " +
	"If you know that they had none, write \"second_factors: {" + unauditedUsers + ": ignored}\" in a --mapping file, and import again."

var errNewFactorOwners = errors.New("the sync has stopped, because a user may now have a second factor that the export leaves out. " +
	"Export with --second-factors, or run keystone import, so that this user needs a setup code. Then run keystone sync")

// reviewAuditedFactors stops a sync if an audit query that matched no users at planning time now matches some.
func (s *Source) reviewAuditedFactors(ctx context.Context, conn *pgx.Conn) error {
	now, err := s.findAuditedFactors(ctx, conn)
	for name := range now {
		if s.audited[name] == "" {
			return errNewFactorOwners
		}
	}
	return err
}
