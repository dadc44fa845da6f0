package draft

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// The cluster keeps a few lines about each run's plan, so that the next run can tell what has changed.

const (
	noDeletedUsers     = "no deleted users"
	hadExplicitMapping = "explicit mapping"
	// renamedPrefix is followed by the digest of a column, and by the name that it may have had.
	renamedPrefix = "renamed "
	// placePrefix is followed by a digest of the database and the table from which the users came.
	placePrefix = "place "
)

// restrictingFields maps each documented column whose absence would give access to the column's effect. Usernames and
// email addresses are included, because applications give access by them too.
var restrictingFields = map[string]string{
	"is_active":    mapping.Allowed,
	"locked_until": mapping.BlockedUntil,
	"allowed_ips":  "addresses",
	"secret":       mapping.SecondFactor,
	"is_revoked":   mapping.Blocked,
	"is_used":      mapping.Blocked,
	"revoked_at":   mapping.Blocked,
	"username":     "username",
	"email":        "email",
}

// Record returns the lines that the cluster keeps about a run's plan.
func (d *Draft) Record(sessions bool) string {
	lines := append(d.inferredRestrictions(sessions), d.invocation, d.passwordDateOrigin(), hashOrigin(d.Tables[schema.Users]), hashOrigin(d.Tables[schema.Clients]))
	lines = append(lines, d.placeOfUsers())
	if !d.Given.IsEmpty() {
		lines = slices.Concat(lines, d.mappedRules(), statusMeanings(d.Tables[schema.Users].Gates))
	}
	if !d.hasGuessed() {
		lines = append(lines, hadExplicitMapping)
	}
	if d.hasNoDeletedUsers {
		lines = append(lines, noDeletedUsers)
	}

	for _, shape := range schema.Tables {
		if t := d.Tables[shape]; t != nil {
			for _, a := range t.Relation.Columns {
				if shape != schema.Users || !slices.Contains(d.newColumns, a.Name) {
					lines = append(lines, columnDigest(t, a.Name, a.Category))
				}
			}
		}
	}
	return strings.Join(append(lines, d.possibleRenames...), "\n")
}

func columnDigest(t *source.Table, name, category string) string {
	return recordDigest(category, t.Spec.Name, name)
}

func recordDigest(parts ...string) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strings.Join(parts, "."))))
}

// noteDeletedUsers sets hasNoDeletedUsers. It leaves errors for the reader to report. If the query fails, the source is
// assumed to have deleted users.
func (d *Draft) noteDeletedUsers(ctx context.Context, conn *pgx.Conn) {
	users := d.Tables[schema.Users]
	_ = conn.QueryRow(ctx, "SELECT NOT EXISTS (SELECT FROM "+users.SQL()+" WHERE "+users.Gone+")").Scan(&d.hasNoDeletedUsers)
}

// NoteDeletedUsersAgain repeats noteDeletedUsers after a sync has deleted rows, which a column may or may not have
// marked as deleted.
func (d *Draft) NoteDeletedUsersAgain(ctx context.Context) {
	if !d.hasNoDeletedUsers || d.Tables[schema.Users].Gone == postgres.AnyOf(nil) {
		return
	}

	d.hasNoDeletedUsers = false
	if conn, err := postgres.Dial(ctx, d.Config); err == nil {
		d.noteDeletedUsers(ctx, conn)
		_ = conn.Close(ctx)
	}
}

// inferredRestrictions lists what the plan applies although the mapping does not name it, in the form "rule:table.column".
func (d *Draft) inferredRestrictions(sessions bool) (all []string) {
	for _, shape := range schema.Tables {
		t := d.Tables[shape]
		if t == nil || !d.hasGuessed() || (shape == schema.Tokens && !sessions) {
			continue
		}

		for field, rule := range restrictingFields {
			if t.Reads(field) && d.Given.ColumnName(shape, field) == field {
				all = append(all, rule+":"+shape.Name+"."+field)
			}
		}

		said := d.accessRulesOf(t)
		for _, g := range t.Gates {
			if _, isSaid := said[g.Column.Name]; !isSaid && t.Relation.Has(g.Column.Name) {
				all = append(all, g.Means.Rule+":"+shape.Name+"."+g.Column.Name)
			}
		}
	}

	slices.Sort(all)
	return all
}

// invocationOf identifies a database together with a mapping. If the same pair has worked before, a failure is not a typing mistake.
func invocationOf(url string, m mapping.Mapping) (string, error) {
	at, err := postgres.Locate(url)
	if err != nil {
		return "", err
	}

	m.Profile = mapping.Profile{}
	text, _ := json.Marshal([]any{at.Config.Host, at.Config.Port, at.Config.Database, at.Config.User, at.Path, m}) //nolint:errchkjson // plain values
	sum := sha256.Sum256(text)
	return fmt.Sprintf("run %x", sum[:4]), nil
}

// HasWorkedFor tells whether the last run had the same database and the same given mapping.
func (d *Draft) HasWorkedFor(record string) bool {
	return slices.Contains(strings.Split(record, "\n"), d.invocation)
}

func (d *Draft) placeOfUsers() string {
	place := fmt.Sprintf("%q %d %q %d", d.Config.Host, d.Config.Port, d.Config.Database, d.UsersOID())
	return placePrefix + recordDigest(place)
}

// ReadsUsersAsBefore tells whether the last run read its users from the same table, with whatever mapping. The record
// of an earlier release does not say.
func (d *Draft) ReadsUsersAsBefore(record string) (isSame, isKnown bool) {
	return slices.Contains(strings.Split(record, "\n"), d.placeOfUsers()), strings.Contains(record, "\n"+placePrefix)
}

// hashOrigin is a line of the Record that identifies where a table's hashes and IDs come from, or "".
func hashOrigin(t *source.Table) string {
	if t == nil || !t.Reads(HashFields[t.Spec]) {
		return ""
	}

	var parts []string
	for _, field := range []string{"id", HashFields[t.Spec]} {
		a, _ := t.Relation.Find(t.Columns[t.At[field]])
		parts = append(parts, fmt.Sprint(cmp.Or(a.OriginTable, int64(t.Relation.OID))), cmp.Or(a.OriginColumn, a.Name), t.Computed[field])
	}
	return "hashes " + recordDigest(parts...)
}

// passwordDateOrigin returns a line of the Record that identifies the time zone of password_changed_at, or "" if
// that column needs no zone.
func (d *Draft) passwordDateOrigin() string {
	if t := d.Tables[schema.Users]; t == nil || !readsLocalTime(t, "password_changed_at") {
		return ""
	}
	return "dates " + recordDigest(d.Config.RuntimeParams["timezone"])
}

// ReadsHashesAsBefore tells whether the hashes come from the same place as in the last run. Otherwise every hash could
// look changed, for example because it has lost its salt.
func (d *Draft) ReadsHashesAsBefore(shape *schema.Table, record string) bool {
	origin := hashOrigin(d.Tables[shape])
	return origin != "" && (record == "" || strings.Contains(record, origin))
}

// ReadsPasswordDatesAsBefore is ReadsHashesAsBefore for the time zone of password_changed_at.
func (d *Draft) ReadsPasswordDatesAsBefore(record string) bool {
	return strings.Contains(record, d.passwordDateOrigin())
}

// HashFields has the field with the hash of the secret, for each table of accounts.
var HashFields = map[*schema.Table]string{schema.Users: "password_hash", schema.Clients: "client_secret_hash"}
