package source

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// APIKey converts a row of API keys.
func (r *Row) APIKey() api.ImportAPIKey {
	value := func(name string) string {
		text, _ := r.Value(name)
		return text
	}
	if problem, has := keyProblems[value("problem")]; has {
		r.refuse(problem[0], problem[1])
	}

	k := api.ImportAPIKey{
		KeyHash:     value("key_hash"),
		ClientID:    r.text("client_id"),
		Application: r.text("application"),
		Name:        r.text("name"),
		Scopes:      r.listOfNames("scopes"),
		LastUsed:    r.time("last_used"),
	}
	if k.Organization = strings.ToValidUTF8(value("organization"), "?"); k.Organization != "" {
		k.OrganizationTitle = strings.ToValidUTF8(value("organization_title"), "?")
		k.Roles = r.listOfNames("roles")
	}
	if user := value("user_id"); user != "" {
		k.UserID = r.Table.IDOf(schema.Users, user).String()
	}

	k.ExpiresAt, _ = readTime(value("expires_at")) // the query has checked it
	return k
}

// listOfNames reads a JSON array, or names between spaces or commas.
func (r *Row) listOfNames(field string) (names []string) {
	text, _ := r.Value(field)
	if !strings.ContainsAny(text, `[{"`) && text != "null" {
		return strings.FieldsFunc(text, func(c rune) bool { return c == ',' || unicode.IsSpace(c) })
	}
	if json.Unmarshal([]byte(text), &names) != nil {
		r.refuse(field, "is not a list of names")
	}
	return names
}

// EndedKey is the mark of an API key whose row says that it has ended.
const EndedKey = "ended"

// KeyMarks returns a mark for each API key by its ID. A mark changes with its row, but not when the key is used.
func (r *Reader) KeyMarks(ctx context.Context) (marks map[string]string, err error) {
	t := r.Source.Tables[schema.APIKeys]
	sql := `SELECT id::text, CASE WHEN gone THEN $1 ELSE
		md5(ROW(user_id, application, client_id, organization, roles, name, scopes, problem, expires_at)::text) END FROM ` + t.SQL()

	err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
		var id, mark string
		marks = map[string]string{}
		rows, _ := conn.Query(ctx, sql, EndedKey) // ForEachRow returns its error
		_, err := pgx.ForEachRow(rows, []any{&id, &mark}, func() error {
			marks[id] = mark
			return nil
		})
		return err
	})
	return marks, err
}

func idOfAPIKey(k *api.ImportAPIKey) string {
	digest, _ := hex.DecodeString(k.KeyHash)
	return iam.ImportedKeyID(digest).String()
}

// KeyLabel names an API key and its owner for reports.
func (r *Row) KeyLabel() string {
	name, _ := r.Value("name")
	client, _ := r.Value("client_id")
	user, _ := r.Value("user_id")
	if organization, isOwner := r.Value("organization"); isOwner {
		title, _ := r.Value("organization_title")
		client = "the organization " + cmp.Or(title, organization)
	}

	label := fmt.Sprintf("%.60s of %.100s", cmp.Or(name, "key"), cmp.Or(r.ownName, client, "user "+user))
	return strings.ToValidUTF8(label, "?")
}

// nameKeyOwners looks up the usernames for KeyLabel.
func (r *Reader) nameKeyOwners(ctx context.Context, conn *pgx.Conn, page []*Row) error {
	users := r.Source.Tables[schema.Users]
	if !users.Reads("username") {
		return nil
	}

	keysOf := map[string][]*Row{}
	var ids []string
	for _, key := range page {
		id, _ := key.Value("user_id")
		keysOf[id] = append(keysOf[id], key)
		ids = append(ids, id)
	}

	const query = "SELECT %[1]s::text, coalesce(%[2]s::text, '') FROM %[3]s WHERE %[1]s::text IN (SELECT unnest($1::text[]))"
	rows, _ := conn.Query(ctx, fmt.Sprintf(query, users.Column("id"), users.Text("username"), users.SQL()), ids) // ForEachRow returns its error

	var id, username string
	_, err := pgx.ForEachRow(rows, []any{&id, &username}, func() error {
		for _, key := range keysOf[id] {
			key.ownName = username
		}
		return nil
	})
	return err
}

// KeyOwners returns the cluster's IDs of the users who have API keys.
func (r *Reader) KeyOwners(ctx context.Context) (isOwner map[string]bool, err error) {
	isOwner = map[string]bool{}
	keys := r.Source.Tables[schema.APIKeys]
	return isOwner, r.WithRetries(ctx, func(conn *pgx.Conn) error {
		rows, _ := conn.Query(ctx, "SELECT DISTINCT user_id FROM "+keys.SQL()+" WHERE user_id IS NOT NULL") // ForEachRow returns its error

		var user string
		_, err := pgx.ForEachRow(rows, []any{&user}, func() error {
			isOwner[keys.IDOf(schema.Users, user).String()] = true
			return nil
		})
		return err
	})
}

// keysAhead are the API keys that have been read beyond the last page.
type keysAhead struct {
	after string
	rows  []*Row
}

// mostKeysAhead bounds keysAhead. Each query hashes the whole table, so it reads many pages at once.
const mostKeysAhead = 100_000

// keysAfter is rowsAfter for API keys.
func (r *Reader) keysAfter(ctx context.Context, conn *pgx.Conn, t *Table, after string) (page []*Row, err error) {
	rows := r.keysAhead.rows
	if after != r.keysAhead.after || len(rows) < r.Rows {
		sql := fmt.Sprintf("SELECT %s FROM %s WHERE id::text COLLATE \"C\" > $1 ORDER BY id LIMIT %d", t.Selected(), t.SQL(), mostKeysAhead)
		if rows, err = r.Collect(ctx, conn, t, sql, pgx.QueryResultFormats{pgx.TextFormatCode}, after); err != nil {
			return nil, err
		}
	}

	r.keysAhead = keysAhead{}
	if len(rows) > r.Rows {
		r.keysAhead.after, _ = rows[r.Rows-1].Value("id")
		r.keysAhead.rows, rows = rows[r.Rows:], rows[:r.Rows]
	}
	return rows, nil
}
