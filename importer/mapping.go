package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// Mapping says how a database that differs from the documented schema is named.
type Mapping struct {
	Schema string                  `yaml:"schema"` // "" = as the search path has it
	Tables map[string]TableMapping `yaml:"tables"` // by documented names
	// Administrators says that whoever administers the source administers the cluster too. It is always so where the source
	// says what its roles permit, as the documented schema does.
	Administrators bool `yaml:"administrators"`
	// SecondFactors has the tables of second factors that are not imported. Each has the name of its column with the user's ID, a
	// SELECT with the column user_id, or the word "ignored".
	SecondFactors map[string]string `yaml:"second_factors"`
	// Decisions says what the other tables, columns and settings that refer to users mean. See [Question].
	Decisions map[string]Decision `yaml:"decisions"`
	// UsersTable chooses the table of users for a new mapping. It is not part of the file.
	UsersTable string `yaml:"-"`
}

// TableMapping is a table of the documented schema as the source has it. No table at all leaves it out.
type TableMapping struct {
	Table   *string            `yaml:"table"`   // the source's name; missing = the documented one, "" = there is none
	Query   string             `yaml:"query"`   // a SELECT in place of a table, as for passwords that are in another one
	Access  map[string]Access  `yaml:"access"`  // columns of the source that say who may come in
	Columns map[string]*string `yaml:"columns"` // the source's names by documented ones; "" or null = there is none
}

// maxMapping bounds the file of a mapping: what is longer was named by mistake.
const maxMapping = 1 << 20

// ReadMapping reads and validates a mapping file.
func ReadMapping(path string) (m Mapping, err error) {
	text, err := textfile.ReadFilledBytes(path, maxMapping)
	if err != nil {
		return m, fmt.Errorf("the mapping cannot be read: %w", err)
	}
	if m, err = parseMapping(textfile.Decode(text)); err != nil {
		return m, fmt.Errorf("the mapping %s cannot be read: %s", path, strings.ReplaceAll(strings.TrimPrefix(err.Error(), "yaml: "), "\n", " "))
	}
	if err := m.check(); err != nil {
		return m, fmt.Errorf("the mapping %s %w", path, err)
	}
	return m, nil
}

func parseMapping(text []byte) (m Mapping, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&m); !errors.Is(err, io.EOF) {
		return m, err
	}
	return m, nil
}

func (m Mapping) check() error {
	for _, name := range slices.Sorted(maps.Keys(m.Tables)) {
		s := specOf(name)
		if m.Tables[name].Query != "" && m.Tables[name].Table != nil {
			return fmt.Errorf("has both a table and a query for %s: remove either the table or the query", name)
		}
		if s == nil {
			return fmt.Errorf("lists the unknown table %q. Write Keystone's table name first, and yours after it, as in \"users: {table: my_users}\". To see Keystone's names, run keystone import mapping", name)
		}
		for _, column := range slices.Sorted(maps.Keys(m.Tables[name].Columns)) {
			if _, known := s.field(column); !known {
				return fmt.Errorf("lists the column %q of %s, which Keystone does not know or does not import. To see the valid names, run keystone import mapping", column, name)
			}
		}
	}
	return nil
}

func specOf(name string) *tableSpec {
	i := slices.IndexFunc(shapes, func(s *tableSpec) bool { return s.name == name })
	if i < 0 {
		return nil
	}
	return shapes[i]
}

// table is what the source calls a table; "" where it is left out.
func (m Mapping) table(s *tableSpec) string {
	if t := m.Tables[s.name].Table; t != nil {
		return *t
	}
	if m.omitsGroups(s) {
		return ""
	}
	return s.name
}

// omitsGroups tells whether a table is one of groups that the mapping does not list. Such a table is never read, because many
// mappings import a table called "groups" as roles.
func (m Mapping) omitsGroups(s *tableSpec) bool {
	_, isListed := m.Tables[s.name]
	return !isListed && (s == mappedGroupsShape || s == userGroupsShape)
}

// column is what the source calls a column; "" where it is left out.
func (m Mapping) column(s *tableSpec, name string) string {
	theirs, said := m.Tables[s.name].Columns[name]
	switch {
	case !said:
		return name
	case theirs == nil:
		return ""
	}
	return *theirs
}

// WriteMapping writes a starter mapping for the source. Names that match the documented schema are commented out,
// and the others are guessed where possible.
func (s *Source) WriteMapping(out io.Writer) error {
	var w strings.Builder
	s.writeTables(&w)
	s.writeDecisions(&w)
	_, err := io.WriteString(out, w.String())
	return err
}

func (s *Source) writeTables(w *strings.Builder) {
	w.WriteString(`# The table and column names of the source database, for keystone import --mapping.
# On the left is the name that Keystone expects. On the right is the name in your database.
# If both names are the same, the line can stay commented out. To skip a table or a column, set the right side to "".
# The page "PostgreSQL schema" in the manual describes the expected tables and columns.

`)
	if s.mapping.Schema != "" {
		fmt.Fprintf(w, "schema: %s\n\n", yamlText(s.mapping.Schema))
	} else {
		w.WriteString("# schema: public\n\n")
	}
	fmt.Fprintf(w, "# The database has the tables %s.\n\n", listed(s.outlines.names(), 100))
	if hint := s.otherSchemaHint(); hint != "" {
		fmt.Fprintf(w, "# %s.\n\n", hint)
	}
	if s.catalogue[roleScopesShape.name] == nil || s.mapping.Administrators {
		fmt.Fprintf(w, "# With the following setting, administrators of the old system become administrators of Keystone.\n%sadministrators: true\n\n", comment(!s.mapping.Administrators))
	}
	w.WriteString("tables:\n")
	for _, shape := range shapes {
		s.writeTable(w, shape)
	}
	s.writeFactorTables(w)
}

func (s *Source) writeTable(w *strings.Builder, shape *tableSpec) {
	name, found := s.mapping.table(shape), s.catalogue[shape.name]
	query := s.mapping.Tables[shape.name].Query
	guess := s.guesses[shape.name]
	switch {
	case guess != nil && guess.query != "":
		found = guess
		fmt.Fprintf(w, "  %s:\n    query: %s # a guess\n    columns:\n", shape.name, yamlText(guess.query))
	case guess != nil:
		found = guess
		fmt.Fprintf(w, "  %s:\n    table: %s # a guess\n    columns:\n", shape.name, yamlText(found.name))
	case found == nil:
		fmt.Fprintf(w, "  %s:\n    table: \"\" # not found\n", shape.name)
		return
	case query != "":
		fmt.Fprintf(w, "  %s:\n    query: %s\n    columns:\n", shape.name, yamlText(query))
	default:
		fmt.Fprintf(w, "  %s:\n    %stable: %s\n    columns:\n", shape.name, comment(name == shape.name), yamlText(name))
	}
	used := map[string]bool{}
	for _, f := range shape.fields {
		theirs := s.mapping.column(shape, f.name)
		if found.has(theirs) {
			used[theirs] = true
		}
	}
	for _, f := range shape.fields {
		theirs := s.mapping.column(shape, f.name)
		remark, missing := "", false
		if !found.has(theirs) {
			guess := nearest(f.name, found.free(used))
			if linked := s.guessedColumns[shape][f.name]; found.has(linked) && (guess == "" || shape != usersShape) {
				guess = linked
			}
			if guess == "" && f.name == "id" {
				guess = found.key()
			}
			if guess == "" && f.name == "id" && shape == usersShape {
				guess = nearest("userid", found.free(used))
			}
			used[guess] = true
			theirs, remark = guess, " # not found"
			if guess != "" {
				remark = " # a guess"
			}
			if f.essential {
				remark += "; this column is required"
				missing = guess == "" // so that the import asks for it: without passwords everybody has to set a new one
			}
		}
		fmt.Fprintf(w, "      %s%s: %s%s\n", comment(theirs == f.name || missing), f.name, yamlText(theirs), remark)
	}
	s.writeAccess(w, shape, found, used)
	if others := s.outlines.otherAccounts(found); shape == usersShape && len(others) > 0 {
		fmt.Fprintf(w, "      # Check that this is the right table. There are accounts in these tables too: %s\n", listed(others, 10))
	}
	if rest := found.free(used); len(rest) > 0 {
		fmt.Fprintf(w, "      # not used: %s\n", listed(rest, 100))
	}
}

// accessHeading begins the section "access" of a table, and explains its rules.
const accessHeading = `    access: # the columns that decide who may sign in
      # Write one line per column, as COLUMN: RULE. The rules are:
      #   COLUMN: blocked          sign-in is refused if the column is true or set
      #   COLUMN: allowed          sign-in is allowed only if the column is true or set
      #   COLUMN: deleted          the row counts as deleted if the column is true or set
      #   COLUMN: verified         the email address is verified only if the column is true or set
      #   COLUMN: blocked_until    the column has the time at which a block ends
      #   COLUMN: valid_from       the column has the time at which access begins
      #   COLUMN: valid_until      the column has the time at which access ends
      #   COLUMN: second_factor    the password alone does not sign in if the column is true or set
      #   COLUMN: must_change_password  the user must choose a new password if the column is true or set
      #   COLUMN: password_valid_until  the user must choose a new password if the column's time has passed
      #   COLUMN: ignored          the column has no effect on sign-in
      #   COLUMN: [value, value]   sign-in is allowed only if the column has one of these values
`

// writeAccess writes a table's access rules. Rules that an import detects by itself are commented out.
func (s *Source) writeAccess(w *strings.Builder, shape *tableSpec, found *relation, used map[string]bool) {
	said, title := s.mapping.Tables[shape.name].Access, accessHeading
	for _, a := range found.columns {
		means, known := said[a.name]
		rule, clear := guessAccess(a)
		var restriction string
		if shape == usersShape && rule == accessIgnored {
			restriction = s.restrictionLine(found, a)
		}
		if !known && (used[a.name] || (rule == accessIgnored && restriction == "") || found.isAddress(a)) {
			continue
		}
		used[a.name] = true
		w.WriteString(title)
		title = ""
		g := gate{a, Access{Rule: rule}}
		_, fits := g.sql()
		switch {
		case known:
			fmt.Fprintf(w, "      %s: %s\n", yamlText(a.name), gate{a, means}.yaml())
		case restriction != "":
			w.WriteString(restriction)
		case rule == accessOneOf:
			fmt.Fprintf(w, "      # %s: [active] # if keystone import asks about this column, uncomment this line and list the values that allow sign-in\n", yamlText(a.name))
		case clear && fits:
			fmt.Fprintf(w, "      # %s: %s\n", yamlText(a.name), g.yaml())
		default:
			fmt.Fprintf(w, "      # %s: see \"decisions\" below\n", yamlText(a.name))
		}
	}
}

func comment(out bool) string {
	if out {
		return "# "
	}
	return ""
}

// key returns the single column that identifies rows, or "". Usernames and emails can change, so they count only as a primary key.
func (r *relation) key() string {
	if len(r.unique) == 0 || len(r.unique[0]) > 1 || !r.primary && (nearest("username", r.unique[0]) != "" || nearest("email", r.unique[0]) != "") {
		return ""
	}
	return r.unique[0][0]
}

// yamlText writes a name so that YAML reads it as a text.
func yamlText(name string) string {
	text, err := yaml.Marshal(name)
	if err != nil {
		return `""`
	}
	return strings.TrimSpace(string(text))
}

// listed joins up to most names on one line. It replaces control characters, so that a name can't break out of a YAML comment.
func listed(names []string, most int) string {
	if len(names) == 0 {
		return "none"
	}
	var quoted []string
	for i, name := range names {
		if i == most {
			quoted = append(quoted, fmt.Sprintf("and %d more", len(names)-most))
			break
		}
		quoted = append(quoted, strings.Map(func(r rune) rune {
			if !unicode.IsGraphic(r) {
				return '?'
			}
			return r
		}, name))
	}
	return strings.Join(quoted, ", ")
}

// synonyms are names that other systems use for what the documented schema has.
var synonyms = map[string][]string{
	"users":               {"accounts", "user", "people", "members", "authuser", "aspnetusers", "userentity", "appusers", "appuser", "customers"},
	"scopes":              {"scope", "permissions"},
	"service_clients":     {"clients", "oauthclients", "applications"},
	"role_scopes":         {"rolepermissions", "rolesscopes", "rolehaspermissions"},
	"username":            {"login", "loginname", "handle", "userlogin", "loginid", "accountname"},
	"email":               {"mail", "emailaddress", "useremail", "mailaddress"},
	"password_hash":       {"password", "passwd", "hash", "passwordhash", "encryptedpassword", "hashedpassword", "passworddigest", "cryptedpassword", "passhash", "pwdhash", "pwhash", "userpass", "userpassword", "pwd", "pass", "passwordencrypted", "passwordbcrypt", "bcryptpassword", "passcrypted", "passcrypt"},
	"name":                {"title", "rolename", "groupname", "label"},
	"salt":                {"passwordsalt", "passsalt", "pwdsalt", "usersalt"},
	"password_algorithm":  {"algorithm"},
	"first_name":          {"givenname"},
	"last_name":           {"surname", "familyname"},
	"display_name":        {"fullname", "nickname", "name"},
	"is_active":           {"active", "enabled"},
	"is_verified":         {"verified", "emailverified", "emailverifiedat", "emailconfirmed", "emailconfirmedat", "confirmedat"},
	"is_superuser":        {"superuser"},
	"last_login":          {"lastloginat", "lastloginon", "lastloginunix", "lastsigninat", "currentsigninat"},
	"created_at":          {"created", "createdon", "datejoined", "insertedat", "createdtimestamp", "createdatetime", "createddate", "createdunix"},
	"password_changed_at": {"passwdchangedon", "passwordchangedon"},
	"updated_at":          {"updated", "updatedon", "modifiedat", "modified", "updatedatetime", "updateddate", "updatedunix"},
	"user_id":             {"accountid", "accountno", "memberid", "customerid"},
	"role_id":             {"groupid"},
	"scope_id":            {"permissionid"},
	"id":                  {"uuid", "guid"},
	"provider":            {"providername", "loginprovider", "identityprovider", "authprovider", "oauthprovider", "oauthname", "thirdpartyid", "providerid"},
	"subject": {
		"uid", "sub", "provideraccountid", "provideruserid", "provideruid", "providerkey", "providersubject", "externuid", "externalid", "externalidentifier", "federateduserid", "thirdpartyuserid",
		"accountid", "providerid",
	},
	"account":     {"accountemail", "provideremail", "federatedusername", "email"},
	"totp_secret": {"otpsecret", "tfasecret", "twofasecret", "twofactorsecret", "mfasecret", "otpsecretkey", "totpkey", "twofatotpkey"},
	"totp_enabled": {
		"otpenabled", "otprequiredforlogin", "tfaenabled", "twofaenabled", "twofactorenabled", "twofactorconfirmedat", "mfaenabled", "has2fa", "is2faenabled", "twofascheme",
		"twofactoractivated",
	},
}

// plainName is a name in lower case and without what stands between its words.
func plainName(name string) string {
	return withoutSeparators.Replace(strings.ToLower(name))
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "", " ", "")

// nearest returns the candidate that matches a documented name or one of its synonyms, or "".
func nearest(documented string, among []string) string {
	for _, want := range append([]string{plainName(documented)}, synonyms[documented]...) {
		for _, name := range among {
			if plainName(name) == want {
				return name
			}
		}
	}
	for _, name := range among {
		if documented == "password_hash" && passwordHashName.MatchString(plainName(name)) {
			return name
		}
	}
	return ""
}
