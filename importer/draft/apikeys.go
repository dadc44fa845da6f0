package draft

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// A draft never imports API keys by itself. It asks, and the answer becomes the table api_keys of the mapping.
// Which rows work is in apikeyrules.go, and whether a column holds keys or hashes in apikeyproof.go.

var (
	// decidableKeyTable is a table whose keys a stored decision can import. It is frozen, like the words in accesswords.go.
	decidableKeyTable = lazyregexp.New(`api(key|token)s?$|^authtokentoken$|personalaccesstokens?$`)
	otherKeyTable     = lazyregexp.New(`^knoxauthtoken$|^keyauthcredentials$`)
)

func (o *outline) isNamedForKeys() bool {
	return decidableKeyTable.MatchString(naming.Plain(o.name)) || otherKeyTable.MatchString(naming.Plain(o.name))
}

const answerInNewMapping = "Convert the mapping with keystone import mapping --mapping FILE, " +
	"without a decision about that table. Then answer with --answer, and add --sample-key-file"

// keyColumns returns the columns of a table of API keys by their fields, or nil if it has no key or no owner. A column
// that may be a key or a hash is returned as "key".
func (d *Draft) keyColumns(o *outline) map[string]string {
	columns := map[string]string{
		"key_hash":   o.named("keyhash", "hashedkey", "keydigest", "tokenhash", "hashedtoken", "tokendigest", "secrethash", "hash", "digest"),
		"key":        o.named("key", "token", "apikey", "apitoken", "secret"),
		"user_id":    d.ownerOfKeys(o),
		"client_id":  o.named("serviceclientid", "clientid"),
		"name":       o.named("name", "label", "title", "description"),
		"scopes":     o.named("scopes", "scope", "abilities", "permissions"),
		"expires_at": o.named("expiresat", "expires", "expiry", "expirydate", "expiration", "expireson", "validuntil"),
		"last_used":  o.named("lastusedat", "lastused", "lastrequest"),
		"created_at": o.named("createdat", "created"),
	}
	if columns["user_id"]+o.named("userid") != "" {
		columns["client_id"] = ""
	}

	if o.hidden || columns["key_hash"]+columns["key"] == "" || columns["user_id"]+columns["client_id"] == "" {
		return nil
	}
	return columns
}

// ownerOfKeys returns the column with a key's user, or "". A column such as revoked_by refers to users too, so the
// names are a closed list.
func (d *Draft) ownerOfKeys(o *outline) string {
	users := d.usersTitle()
	for _, name := range []string{
		"userid", "tokenableid", "resourceownerid", "referenceid", singular(naming.Plain(users)) + "id",
		"ownerid", "createdby", "createdbyid", "creatorid",
	} {
		column := o.named(name)
		if column == "" {
			continue
		}

		to := d.allSchemas.referenceOf(o, column).to
		isVague := name == "ownerid" && kindFilter(o, column, "user") == "" // it may number teams
		isUserByName := (to == nil && !isVague) || (name == "userid" && o.refers[column] == "")
		if isUserByName || (to != nil && to.name == users) {
			return column
		}
	}
	return ""
}

func (d *Draft) usersTitle() string {
	if users := d.Catalogue[schema.Users.Name]; users != nil {
		return d.titleOfRelation(schema.Users, users)
	}
	return ""
}

// choosesKeys tells whether a decision asks for the keys of a table. A list has no other meaning for a whole table. As
// an access rule, it would disable everybody who has a row.
func (d *Draft) choosesKeys(key string) bool {
	means, _ := d.Given.Decision(key)
	o, column := d.tableNamedBy(key)
	namesClient := len(iam.Without(means.Values, []string{"true", "false"})) > 0
	return o != nil && column == "" && (namesClient || means.Rule == mapping.AnswerKeys)
}

// isAboutKeys tells whether a decision is about a table of API keys or one of its columns, and so not about users.
func (d *Draft) isAboutKeys(key string) bool {
	o, column := d.tableNamedBy(key)
	if o == nil {
		return false
	}

	isMapped := d.isForFile && column != "" && o == d.originOfKeys() && o.name != d.usersTitle()
	return isMapped || d.choosesKeys(strings.TrimSuffix(key, "."+column))
}

// askAboutKeys asks about each table that seems to hold API keys, unless the mapping has some.
func (d *Draft) askAboutKeys(ctx context.Context, conn *pgx.Conn, _ *survey) error {
	for i := range d.outlines {
		o := &d.outlines[i]
		if !o.isNamedForKeys() || d.Tables[schema.MappedAPIKeys] != nil {
			continue
		}

		columns := d.keyColumns(o)
		if columns == nil {
			continue
		}

		var rows int
		if err := conn.QueryRow(ctx, "SELECT count(*) FROM "+o.qualified()).Scan(&rows); err != nil {
			return err
		}

		q := Question{Key: o.name, Choices: choices(mapping.AnswerKeys), optional: true}
		q.Text = fmt.Sprintf("The table seems to hold API keys (%d). One working key in --sample-key-file shows whether they can move.", rows)
		if owner := columns["user_id"]; owner != "" {
			q.Text += " To import them for the users in " + owner + ", answer with the client_id of their application or API, in brackets."
			q.Choices[0] = Choice{"[CLIENT_ID]", "import the keys for this application or API"}
		}
		if tenant := o.named("organizationid", "organisationid", "orgid", "tenantid", "merchantid", "companyid"); tenant != "" {
			q.Text += " If they belong to the organizations in " + tenant + ", and must outlast the people who made them, " +
				"write the table api_keys into the mapping yourself, with organization: " + tenant + "."
		}
		if rows > 0 {
			d.ask(q)
		}
	}
	return nil
}

// mapAnsweredKeys adds the table api_keys to the mapping if an answer asks for it, and applies the answers about its columns.
func (d *Draft) mapAnsweredKeys(ctx context.Context, conn *pgx.Conn) error {
	if d.SkipsMisfits || len(d.Given.Decisions) == 0 {
		return nil
	}
	if err := d.ReadMappedTables(ctx, conn); err != nil {
		return err
	}

	for _, key := range slices.Sorted(maps.Keys(d.Given.Decisions)) {
		if err := d.mapKeysOf(ctx, conn, key); err != nil {
			return err
		}
	}
	return d.applyAnswersAboutKeys()
}

// mapKeysOf is mapAnsweredKeys for one decision.
func (d *Draft) mapKeysOf(ctx context.Context, conn *pgx.Conn, key string) error {
	o, _ := d.tableNamedBy(key)
	means, _ := d.Given.Decision(key)
	recorded, isRecorded := d.Given.Answers[key]
	isNew := d.Given.NewAnswers[key]
	hasKeys := d.Catalogue[schema.MappedAPIKeys.Name] != nil
	hitsOwners := o != nil && o.isNamedForKeys() && means.Rule != mapping.Ignored && !d.isAboutKeys(key)

	switch {
	case isNew && hitsOwners:
		return fmt.Errorf("the answer for %s would apply to the owners of API keys, and not to the keys. "+
			"To import the keys, add --answer '%s=[CLIENT_ID]'", key, o.name)
	case !d.choosesKeys(key), isRecorded && !isNew:
		return nil
	case hasKeys && isNew && recorded.String() != mapping.Decision(means).String():
		return fmt.Errorf("the mapping already has the table api_keys. "+
			"Edit that table, or remove it before you answer for %s", key)
	case hasKeys:
		return nil
	}

	columns := d.keyColumns(o)
	if columns == nil {
		return fmt.Errorf("a list in brackets imports the API keys of a table, "+
			"but the draft finds no readable columns for a key and its owner in %s. "+
			"If it holds keys, write the table api_keys into the mapping yourself", key)
	}

	hasOldOwner := columns["user_id"] == o.named("userid", "tokenableid")
	isStored := !isNew && decidableKeyTable.MatchString(naming.Plain(o.name)) && hasOldOwner
	if !isStored && !d.isForFile {
		return fmt.Errorf("the API keys of %s need a mapping with a version. %s", key, answerInNewMapping)
	}

	if err := chooseKeyOrHash(ctx, conn, o, columns, isStored); err != nil {
		return err
	}

	var t mapping.Table
	var err error
	if !isStored {
		if err := d.refuseKeysOfOrganizations(ctx, conn, o); err != nil {
			return err
		}
		if t.Access, err = d.rulesOfKeys(ctx, conn, key, columns); err != nil {
			return err
		}
	}
	if t.Query, err = queryOfKeys(ctx, conn, o, columns, means.Values); err != nil {
		return err
	}

	t.Columns = map[string]*string{}
	for _, f := range schema.MappedAPIKeys.Fields {
		t.Columns[f.Name] = new(columns[f.Name])
	}

	d.setKeyTable(t)
	return d.ReadMappedTables(ctx, conn)
}

func (d *Draft) setKeyTable(t mapping.Table) {
	given := map[string]mapping.Table{}
	maps.Copy(given, d.Given.Tables)
	given[schema.MappedAPIKeys.Name] = t

	d.Given.Tables = given
	d.Mapping.Tables[schema.MappedAPIKeys.Name] = t
}

// scopesOfBetterAuth turns permissions such as {"orders": ["read"]} into scopes such as orders:read.
const scopesOfBetterAuth = `ARRAY(SELECT resource || ':' || action ` +
	`FROM jsonb_each(nullif(nullif(%s::text, ''), 'null')::jsonb) AS permitted (resource, actions), ` +
	`jsonb_array_elements_text(actions) AS action)`

// queryOfKeys returns the query for the table api_keys, and adds the columns that it computes to columns.
func queryOfKeys(ctx context.Context, conn *pgx.Conn, o *outline, columns map[string]string, applications []string) (string, error) {
	selected := "*"
	compute := func(field, sql string) {
		columns[field] = "keystone_" + field
		selected += ", " + sql + " AS " + columns[field]
	}

	if columns["user_id"] != "" {
		if len(applications) != 1 {
			return "", fmt.Errorf("the answer for %s must be the client_id of one application or API, as in [shop]",
				o.name)
		}
		compute("application", postgres.Literal(applications[0]))
	}

	if columns["scopes"] == "" { // such a key can do whatever its owner can
		compute("scopes", "'*'")
	} else if o.isOfBetterAuth() {
		compute("scopes", fmt.Sprintf(scopesOfBetterAuth, postgres.Quote(columns["scopes"])))
	}

	where, err := keysOfUsersOnly(ctx, conn, o, columns["user_id"])
	return "SELECT " + selected + " FROM " + o.sql() + where, err
}

func (o *outline) isOfBetterAuth() bool {
	return o.named("remaining") != "" && o.named("refillamount") != ""
}

// refuseKeysOfOrganizations fails if Better Auth's column for the owner names organizations. Their keys would be
// skipped like those of deleted users, which a comparison does not count as differences.
func (d *Draft) refuseKeysOfOrganizations(ctx context.Context, conn *pgx.Conn, o *outline) error {
	owner := o.named("referenceid")
	tenants := d.allSchemas.first(func(t *outline) bool { return singular(t.name) == "organization" && !t.hidden })
	if owner == "" || tenants == nil || tenants.named("id") == "" {
		return nil
	}

	const probe = "SELECT EXISTS (SELECT FROM %s k JOIN %s t ON t.%s::text = k.%s::text)"
	sql := fmt.Sprintf(probe, o.qualified(), tenants.qualified(), postgres.Quote(tenants.named("id")), postgres.Quote(owner))

	var found bool
	if err := conn.QueryRow(ctx, sql).Scan(&found); err != nil || !found {
		return err
	}
	return fmt.Errorf("%s.%s names organizations, and an answer imports only the keys of users. "+
		"Write the table api_keys into the mapping yourself: join the table %s, and name its id under organization",
		o.name, owner, tenants.name)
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

// readingOfKeys returns the field from which the mapping's keys are read, and its column.
func (d *Draft) readingOfKeys() (field string, column postgres.Column) {
	if keys := d.Catalogue[schema.MappedAPIKeys.Name]; keys != nil {
		for _, field := range []string{"key_hash", "key"} {
			if column, found := keys.Find(d.Mapping.ColumnName(schema.MappedAPIKeys, field)); found {
				column.OriginTable = cmp.Or(column.OriginTable, int64(keys.OID))
				return field, column
			}
		}
	}
	return "", postgres.Column{}
}

// originOfKeys returns the table from which the mapping's keys come, or nil.
func (d *Draft) originOfKeys() *outline {
	_, column := d.readingOfKeys()
	return d.allSchemas.first(func(o *outline) bool { return o.oid == column.OriginTable })
}
