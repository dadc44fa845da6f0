package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

// API keys are read through one query. It hashes plain keys, so that they never leave the source. It also finds the rows
// that share a hash or exceed their owner's limit, so that the order of rows decides nothing.

// keysQuery gets the SELECT list about one row, the table, and the limit of an owner. A row without a hash gets an ID that
// tells nothing about its secret.
const keysQuery = `
	WITH given AS (SELECT %s FROM %s),
	identified AS (SELECT *, coalesce(left(encode(sha256(digest), 'hex'), 32), exported_id,
		md5(concat_ws(' ', user_id, client_id, organization, name,
		row_number() OVER (PARTITION BY user_id, client_id, organization, name, digest ORDER BY flaw, ended))))::uuid AS id FROM given),
	single AS (SELECT DISTINCT ON (id) *, bool_or(ended) OVER same AS gone,
		coalesce(flaw, CASE WHEN count(*) OVER same > 1 THEN 'twin' END) AS fault
		FROM identified WINDOW same AS (PARTITION BY id) ORDER BY id, user_id, client_id, organization, name)
	SELECT id, encode(digest, 'hex') AS key_hash, user_id, application, client_id, name, scopes, gone,
		organization, organization_title, roles,
		coalesce(fault, CASE WHEN row_number() OVER (PARTITION BY user_id, client_id, organization, gone OR fault IS NOT NULL
			ORDER BY greatest(last_used, created_at) DESC NULLS LAST, id) > %d THEN 'limit' END) AS problem,
		expires_at AT TIME ZONE 'UTC' AS expires_at, last_used AT TIME ZONE 'UTC' AS last_used,
		created_at AT TIME ZONE 'UTC' AS updated_at
	FROM single`

// keyProblems has the field and the reason for each problem that keysQuery reports.
var keyProblems = map[string][2]string{
	"hash":  {"key_hash", "is not a SHA-256 hash in hexadecimal or Base64. If the column holds plain keys, prove that with --sample-key-file"},
	"short": {"key", fmt.Sprintf("is shorter than %d characters", secret.MinImportedKey)},
	"jwt":   {"key", "looks like a JWT"},
	"form":  {"key", "looks like a password hash, or has spaces, quotation marks, backslashes or characters outside ASCII"},
	"end":   {"expires_at", "is not a valid date or time"},
	"twin":  {"key_hash", "several rows have this key. Delete all but one"},
	"limit": {"key_hash", fmt.Sprintf("its owner would have over %d keys, which is the limit. Only those used or created last are imported", iam.MaxAPIKeys)},
}

// planAPIKeys plans the query over the mapped table of API keys, or else over that of an export.
func (s *Database) planAPIKeys(ctx context.Context, conn *pgx.Conn) (err error) {
	mapped := s.Tables[schema.MappedAPIKeys]
	if mapped == nil && s.Exported {
		shape := &schema.Table{Name: schema.APIKeysTarget.Name, Optional: true, Fields: schema.MappedAPIKeys.Fields}
		mapped, err = s.exportTable(ctx, conn, s.Tables[schema.Users], shape)
	}
	if mapped == nil || err != nil {
		return err
	}

	selected, err := s.selectKey(mapped)
	if err != nil {
		return err
	}

	query := fmt.Sprintf(keysQuery, selected, mapped.SQL(), iam.MaxAPIKeys)
	found, err := postgres.DescribeQuery(ctx, conn, mapped.Relation.Name, query)
	if err != nil {
		return err
	}

	t := &Table{Spec: schema.APIKeys, Relation: found, At: map[string]int{}}
	for i, f := range t.Spec.Fields {
		t.At[f.Name] = i
		t.Columns = append(t.Columns, f.Name)
	}

	found.Columns[0].Nullable = false
	t.Guard(nil)
	t.Gone = "gone"
	s.Tables[schema.APIKeys] = t
	return nil
}

// selectKey returns the SELECT list that reads one row of a mapped table of API keys.
func (s *Database) selectKey(t *Table) (string, error) {
	organization := namedText(t, mapping.OrganizationField)
	hasOwner := t.Reads("client_id") || ((t.Reads("user_id") || organization != noText) && t.Reads("application"))
	if !hasOwner || (!t.Reads("key_hash") && !t.Reads("key")) {
		return "", errors.New("the table api_keys in the mapping needs the column key_hash or key. It also needs client_id, " +
			"or application with user_id or organization. For one application, use a query such as: SELECT *, 'shop' AS application FROM my_keys")
	}

	column := func(field string) postgres.Column {
		a, _ := t.Relation.Find(t.Columns[t.At[field]])
		if !t.Reads(field) {
			return postgres.Column{Expression: "NULL::text", Category: "S"}
		}
		return a
	}
	text := func(field string) string {
		if !t.Reads(field) {
			return "NULL::text"
		}
		return "nullif(" + t.Text(field) + "::text, '')"
	}

	end := s.Timed(column("expires_at"), mapping.ValidUntil)
	if _, fits := (Gate{end, mapping.Access{Rule: mapping.ValidUntil}}).SQL(); !fits {
		return "", errors.New("api_keys.expires_at in the mapping needs a date, a timestamp or a number")
	}

	scopes, client := text("scopes"), text("client_id")
	if column("scopes").Category == "A" {
		scopes = "to_json(" + t.Column("scopes") + ")::text"
	}
	if clients := s.Tables[schema.Clients]; clients != nil && t.Reads("client_id") { // it may be a foreign key
		client = fmt.Sprintf("coalesce((SELECT jsonb_object_agg(%s::text, %s::text) FROM %s WHERE %[1]s IS NOT NULL) ->> %[4]s, %[4]s)",
			clients.Column("id"), clients.Column("client_id"), clients.SQL(), client)
	}

	digest, flaw := digestOfKey(t, text)
	isUnreadable := "false"
	if column("expires_at").Category == "S" {
		isUnreadable = "coalesce(" + InstantOf(end) + " = '-infinity', false)" // see AsTimed
	}

	expires := "least(" + InstantOf(end) + ", " + EarliestEnd(t.Gates) + ")"
	return strings.Join([]string{
		digest + " AS digest",
		"coalesce(" + flaw + ", CASE WHEN " + isUnreadable + " THEN 'end' END) AS flaw",
		"(" + t.Gone + " OR (coalesce(" + expires + " <= now(), false) AND NOT " + isUnreadable + ")) AS ended",
		"CASE WHEN " + organization + " IS NULL THEN " + text("user_id") + " END AS user_id", // it may name the key's maker
		organization + " AS organization",
		namedText(t, mapping.OrganizationTitleField) + " AS organization_title",
		namedText(t, mapping.RobotRolesField) + " AS roles",
		exportedID(t) + " AS exported_id",
		text("application") + " AS application",
		client + " AS client_id",
		text("name") + " AS name",
		scopes + " AS scopes",
		expires + " AS expires_at",
		InstantOf(column("last_used")) + " AS last_used",
		InstantOf(column("created_at")) + " AS created_at",
	}, ", "), nil
}

const noText = "NULL::text"

// namedText returns the SQL for a field that is read only if the mapping names its column.
func namedText(t *Table, field string) string {
	i := slices.IndexFunc(t.Named, func(f namedField) bool { return f.Field == field })
	switch {
	case i < 0:
		return noText
	case t.Named[i].Column.Category == "A":
		return "to_json(" + postgres.Quote(t.Named[i].Column.Name) + ")::text"
	}
	return "nullif(btrim(" + t.Named[i].sql() + "), '')"
}

// exportedID returns the SQL for the ID of an export's key, which is all that is left of one that has ended.
func exportedID(t *Table) string {
	if t.Spec.Name != schema.APIKeysTarget.Name {
		return noText
	}
	return "id::text"
}

// digestOfKey returns the SQL for a key's SHA-256, and for the problem if there is none. The rules for a plain key are
// those of secret.MayBeAPIKey and of the SDKs.
func digestOfKey(t *Table, text func(field string) string) (digest, problem string) {
	if !t.Reads("key_hash") {
		key := "regexp_replace(coalesce(" + text("key") + ", ''), '^[0-9]+[|]', '')"
		problem = fmt.Sprintf(`CASE WHEN length(%[1]s) < %[2]d THEN 'short' WHEN %[1]s ~ '^eyJ.*[.]' THEN 'jwt'
			WHEN %[1]s ~ '[^!-~]|^[$]|"' OR strpos(%[1]s, chr(92)) > 0 THEN 'form' END`, key, secret.MinImportedKey)
		return "CASE WHEN " + problem + " IS NULL THEN sha256(convert_to(" + key + ", 'UTF8')) END", problem
	}

	digest = fmt.Sprintf(`CASE WHEN %[1]s ~ '^[0-9A-Fa-f]{64}$' THEN decode(%[1]s, 'hex')
		WHEN %[1]s ~ '^[0-9A-Za-z+/_-]{43}=?$' THEN decode(translate(left(%[1]s, 43), '-_', '+/') || '=', 'base64') END`, text("key_hash"))
	if t.Type("key_hash") == "bytea" {
		digest = fmt.Sprintf("CASE WHEN length(%[1]s) = 32 THEN %[1]s ELSE %[2]s END", t.Column("key_hash"), digest)
	}
	return digest, "CASE WHEN " + digest + " IS NULL THEN 'hash' END"
}
