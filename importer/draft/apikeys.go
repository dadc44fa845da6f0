package draft

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// A draft never imports API keys by itself. It asks, and the answer becomes the table api_keys of the mapping.

var keyTableName = lazyregexp.New(`api(key|token)s?$|^authtokentoken$|personalaccesstokens?$`)

// keyColumns returns the columns of a table of API keys by their fields, or nil for another table. A column that may be
// a key or a hash is returned as "key".
func keyColumns(o *outline) map[string]string {
	columns := map[string]string{
		"key_hash":   o.named("keyhash", "hashedkey", "keydigest", "tokenhash", "hashedtoken", "tokendigest", "secrethash", "hash", "digest"),
		"key":        o.named("key", "token", "apikey", "apitoken", "secret"),
		"user_id":    o.named("userid", "tokenableid"),
		"client_id":  o.named("serviceclientid", "clientid"),
		"name":       o.named("name", "label", "title", "description"),
		"scopes":     o.named("scopes", "scope", "abilities", "permissions"),
		"expires_at": o.named("expiresat", "expires", "expiry", "expirydate", "expiration", "expireson", "validuntil"),
		"last_used":  o.named("lastusedat", "lastused"),
		"created_at": o.named("createdat", "created"),
	}
	if columns["user_id"] != "" {
		columns["client_id"] = ""
	}

	isComplete := columns["key_hash"]+columns["key"] != "" && columns["user_id"]+columns["client_id"] != ""
	if o.hidden || !isComplete || !keyTableName.MatchString(naming.Plain(o.name)) {
		return nil
	}
	return columns
}

// isAboutKeys tells whether a decision answers the question about a table of API keys.
func (d *Draft) isAboutKeys(key string) bool {
	means, _ := d.Given.Decision(key)
	isTable := d.outlines.first(func(o *outline) bool { return o.name == key && keyColumns(o) != nil }) != nil
	return isTable && (len(means.Values) > 0 || means.Rule == mapping.AnswerKeys)
}

// askAboutKeys asks about each table that seems to hold API keys, unless the mapping has some.
func (d *Draft) askAboutKeys(ctx context.Context, conn *pgx.Conn, v *survey) error {
	for i := range d.outlines {
		o := &d.outlines[i]
		columns := keyColumns(o)
		owners := o.refers[columns["user_id"]]
		if columns == nil || d.Tables[schema.MappedAPIKeys] != nil || (owners != "" && owners != v.tables[0].name) {
			continue
		}

		var rows int
		if err := conn.QueryRow(ctx, "SELECT count(*) FROM "+o.qualified()).Scan(&rows); err != nil {
			return err
		}

		q := Question{Key: o.name, Choices: choices(mapping.AnswerKeys), optional: true}
		q.Text = fmt.Sprintf("The table seems to hold API keys (%d). They can keep working in Keystone.", rows)
		if columns["user_id"] != "" {
			q.Text += " To import them, answer with the client_id of the application or API that they are for, in brackets."
			q.Choices[0] = Choice{"[CLIENT_ID]", "import the keys for this application or API"}
		}
		if rows > 0 {
			d.ask(q)
		}
	}
	return nil
}

// mapAnsweredKeys adds the table api_keys to the mapping, if an answer asks for it.
func (d *Draft) mapAnsweredKeys(ctx context.Context, conn *pgx.Conn) error {
	o := d.outlines.first(func(o *outline) bool { return d.isAboutKeys(o.name) })
	if o == nil || d.Given.TableName(schema.MappedAPIKeys) != "" {
		return nil
	}

	columns := keyColumns(o)
	selected := "*"
	if means, _ := d.Given.Decision(o.name); columns["user_id"] != "" {
		if len(means.Values) != 1 {
			return fmt.Errorf("the answer for %s must be the client_id of one application or API, as in [shop]", o.name)
		}
		columns["application"] = "keystone_application"
		selected += ", " + postgres.Literal(means.Values[0]) + " AS keystone_application"
	}
	if columns["scopes"] == "" { // such a key can do whatever its owner can
		columns["scopes"] = "keystone_scopes"
		selected += ", '*' AS keystone_scopes"
	}

	where, err := keysOfUsersOnly(ctx, conn, o, columns["user_id"])
	if err != nil {
		return err
	}
	if err := chooseKeyOrHash(ctx, conn, o, columns); err != nil {
		return err
	}

	t := mapping.Table{Query: "SELECT " + selected + " FROM " + o.sql() + where, Columns: map[string]*string{}}
	for _, f := range schema.MappedAPIKeys.Fields {
		t.Columns[f.Name] = new(columns[f.Name])
	}

	given := map[string]mapping.Table{}
	maps.Copy(given, d.Given.Tables)
	given[schema.MappedAPIKeys.Name], d.Mapping.Tables[schema.MappedAPIKeys.Name] = t, t
	d.Given.Tables, d.Catalogue = given, nil
	return nil
}

// chooseKeyOrHash reads a column as hashes if any value looks like one. As keys, hashes would open the API to whoever has
// seen the table.
func chooseKeyOrHash(ctx context.Context, conn *pgx.Conn, o *outline, columns map[string]string) (err error) {
	hasHashes := columns["key_hash"] != ""
	if !hasHashes {
		const hash = `'^([\\]x)?[0-9A-Fa-f]{64}$|^[0-9A-Za-z+/]{43}=$'`
		sql := "SELECT coalesce(bool_or(" + postgres.Quote(columns["key"]) + "::text ~ " + hash + "), true) FROM " + o.qualified()
		err = conn.QueryRow(ctx, sql).Scan(&hasHashes)
	}
	if hasHashes {
		columns["key_hash"], columns["key"] = cmp.Or(columns["key_hash"], columns["key"]), ""
	}
	return err
}

// keysOfUsersOnly returns a WHERE clause for a table whose owners may be of several kinds, as in Laravel Sanctum.
func keysOfUsersOnly(ctx context.Context, conn *pgx.Conn, o *outline, owner string) (string, error) {
	filter := kindFilter(o, owner, "user")
	if filter == "" {
		return "", nil
	}

	var kinds []string
	kind, _, _ := strings.Cut(filter, "::text")
	if err := conn.QueryRow(ctx, "SELECT array_agg(DISTINCT "+kind+"::text) FROM "+o.qualified()+" WHERE "+filter).Scan(&kinds); err != nil {
		return "", err
	}
	if len(kinds) != 1 {
		return "", fmt.Errorf("the draft can't tell which values of %s.%s mean your users. "+
			"Write the table api_keys into the mapping yourself, with a query that selects only their keys", o.name, kind)
	}
	return " WHERE " + kind + " = " + postgres.Literal(kinds[0]), nil
}
