package mapping

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// Mapping describes how a database differs from the documented schema.
type Mapping struct {
	// Version is 2 if the mapping states every rule. A mapping without a version is only the start of a draft.
	Version int `yaml:"version"`
	// TimeZone applies to the dates and times without a zone; "" = UTC.
	TimeZone string           `yaml:"time_zone"`
	Schema   string           `yaml:"schema"` // "" = as the search path has it
	Tables   map[string]Table `yaml:"tables"` // by documented names
	// Administrators says that the source's administrators also administer the cluster. Without a version, this is the
	// default for a source that has the documented table role_scopes.
	Administrators bool `yaml:"administrators"`
	// SecondFactors has the tables of second factors that are not imported. Each has the name of its column with the user's ID, a
	// SELECT with the column user_id, or the word "ignored".
	SecondFactors map[string]string `yaml:"second_factors"`
	// Decisions says what the other tables, columns and settings that refer to users mean. See [Question].
	Decisions map[string]Decision `yaml:"decisions"`
	// Answers records the decisions that [WithAnswers] has written out as rules. It has no effect on an import.
	Answers map[string]Decision `yaml:"answers"`
	Profile Profile             `yaml:"profile"`
	// UsersTable chooses the table of users for a new mapping. It is not part of the file.
	UsersTable string `yaml:"-"`
	// NewAnswers has the keys of the Decisions that somebody has just typed. They are checked more strictly than stored
	// ones, which must keep their meaning.
	NewAnswers map[string]bool `yaml:"-" json:"-"`

	// Unfinished marks a draft that failed. It has no version, so it would otherwise run without rules and profile.
	Unfinished bool `yaml:"unfinished" json:"-"`

	IsFile  bool     `yaml:"-" json:"-"` // Read has read it
	Drafted *Drafted `yaml:"-" json:"-"` // nil unless the mapping was completed in memory
}

// Drafted is the part of a mapping that no file can state. A run whose mapping has no version needs it to keep the
// meaning that such runs have always had. In such a mapping, an end date without a time ends access when it begins.
type Drafted struct {
	// Doubtful has SQL conditions for users whose status is unclear. They are suspended, not disabled.
	Doubtful []string
	// Ends has queries with the columns user_id and until, for the dates of expiry in other tables.
	Ends []string
	// NeedsPolling says why replication would miss changes, or is empty. It replaces the examination of the SQL.
	NeedsPolling string
}

// Table describes how the source represents a table of the documented schema.
type Table struct {
	Table   *string            `yaml:"table"`   // the source's name; missing = the documented one, "" = there is none
	Query   string             `yaml:"query"`   // a SELECT in place of a table, as for passwords that are in another one
	Access  map[string]Access  `yaml:"access"`  // columns of the source that say who may come in
	Columns map[string]*string `yaml:"columns"` // the source's names by documented ones; "" or null = there is none
	// SQL has the rules of an explicit mapping that no single column expresses. See planSQL for its keys.
	SQL map[string]Statements `yaml:"sql"`
	// Proven names the reading of api_keys that has fitted a sample key. It affects only reports.
	Proven string `yaml:"proven" json:"-"`
}

// maxMapping limits the size of a mapping file. A larger file must have been given by mistake.
const maxMapping = 1 << 20

// Read reads and validates a mapping file.
func Read(path string) (m Mapping, err error) {
	text, err := textfile.ReadFilledBytes(path, maxMapping)
	if err != nil {
		return m, fmt.Errorf("the mapping cannot be read: %w", err)
	}
	if m, err = Parse(textfile.Decode(text)); err != nil {
		return m, fmt.Errorf("the mapping %s cannot be read: %s", path, strings.ReplaceAll(strings.TrimPrefix(err.Error(), "yaml: "), "\n", " "))
	}
	if err := m.check(); err != nil {
		return m, fmt.Errorf("the mapping %s %w", path, err)
	}

	m.IsFile = true
	return m, nil
}

// Parse decodes a mapping, without the checks of Read.
func Parse(text []byte) (m Mapping, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&m); !errors.Is(err, io.EOF) {
		return m, err
	}
	return m, nil
}

func (m Mapping) check() error {
	if m.Version != 0 && m.Version != CurrentVersion {
		return fmt.Errorf("has the version %d, but this release knows only version %d", m.Version, CurrentVersion)
	}
	if err := m.checkAttributes(); err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(m.Tables)) {
		s := schema.Find(name)
		if m.Tables[name].Query != "" && m.Tables[name].Table != nil {
			return fmt.Errorf("has both a table and a query for %s: remove either the table or the query", name)
		}
		if len(m.Tables[name].SQL) > 0 && m.Version == 0 {
			return errors.New("has \"sql\", which needs a version. To convert the file, pass it to keystone import mapping --mapping")
		}
		if s == nil {
			return fmt.Errorf("lists the unknown table %q. Write Keystone's table name first, and yours after it, as in \"users: {table: my_users}\". To see Keystone's names, run keystone import mapping", name)
		}

		for _, column := range slices.Sorted(maps.Keys(m.Tables[name].Columns)) {
			if _, known := s.Field(column); !known && !IsNamedField(s, column) {
				return fmt.Errorf("lists the column %q of %s, which Keystone does not know or does not import. To see the valid names, run keystone import mapping. "+
					"Users also have organization, organization_title, phone, locale and attributes.NAME", column, name)
			}
		}
	}
	return nil
}

// TableName returns the source's name for a table, or "" if the table is left out.
func (m Mapping) TableName(s *schema.Table) string {
	if t := m.Tables[s.Name].Table; t != nil {
		return *t
	}
	if _, isListed := m.Tables[s.Name]; m.OmitsGroups(s) || (s == schema.MappedAPIKeys && !isListed) { // keys only on request
		return ""
	}
	return s.Name
}

// OmitsGroups tells whether s is a table of groups or their members that the mapping does not list. Such a table is
// never read, because many mappings import a table called "groups" as roles.
func (m Mapping) OmitsGroups(s *schema.Table) bool {
	_, isListed := m.Tables[s.Name]
	return !isListed && (s == schema.MappedGroups || s == schema.UserGroups)
}

// ColumnName returns the source's name for a column, or "" if the column is left out.
func (m Mapping) ColumnName(s *schema.Table, name string) string {
	theirs, said := m.Tables[s.Name].Columns[name]
	switch {
	case !said:
		return name
	case theirs == nil:
		return ""
	}
	return *theirs
}

// CurrentVersion is the version of the mappings that state every rule.
const CurrentVersion = 2

// RequiresTable tells whether the mapping lists a table. Skipping it after a rename would drop its restrictions.
func (m Mapping) RequiresTable(s *schema.Table) bool { return m.Tables[s.Name].Table != nil }

// RequiresColumn is RequiresTable for the column of a field.
func (m Mapping) RequiresColumn(s *schema.Table, field string) bool {
	return m.Tables[s.Name].Columns[field] != nil
}

// IsEmpty tells whether no mapping was given. A file counts even without rules, because somebody has removed them on purpose.
func (m Mapping) IsEmpty() bool {
	return !m.IsFile && m.Version == 0 && len(m.Tables)+len(m.Decisions)+len(m.SecondFactors) == 0
}

// nobody is the word that a mapping uses for an empty list of Statements.
const nobody = "nobody"

// Statements are SQL expressions or queries. A mapping has one, a list, or the word "nobody".
type Statements []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Statements) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.ScalarNode {
		return node.Decode((*[]string)(s))
	}
	if node.Value != nobody {
		*s = Statements{node.Value}
	}
	return nil
}

// NamedFields lists the fields of this kind that the mapping fills in a table.
func (m Mapping) NamedFields(shape *schema.Table) (fields []string) {
	for _, field := range slices.Sorted(maps.Keys(m.Tables[shape.Name].Columns)) {
		if IsNamedField(shape, field) && m.ColumnName(shape, field) != "" {
			fields = append(fields, field)
		}
	}

	return fields
}

// The fields for a user's organization: its key, and the title that it gets if it is new.
const (
	OrganizationField      = "organization"
	OrganizationTitleField = "organization_title"
)

// RobotRolesField has the roles of the robot that gets an organization's API keys.
const RobotRolesField = "roles"

// IsNamedField tells whether a field is read only if the mapping names its column, such as an organization or a locale.
func IsNamedField(shape *schema.Table, field string) bool {
	isOrganization := field == OrganizationField || field == OrganizationTitleField
	if shape == schema.MappedAPIKeys {
		return isOrganization || field == RobotRolesField
	}
	return shape == schema.Users && (isOrganization || iam.IsProfileField(field))
}

// checkAttributes refuses attributes that no user could have.
func (m Mapping) checkAttributes() error {
	count := 0
	for _, field := range slices.Sorted(maps.Keys(m.Tables[schema.Users.Name].Columns)) {
		if !strings.HasPrefix(field, "attribute") {
			continue
		}

		if !iam.IsProfileField(field) {
			return fmt.Errorf("lists the column %q of users. Write attributes.NAME, "+
				"where NAME has 1 to 64 letters, digits, dots, colons, underscores or hyphens", field)
		}

		count++
	}

	if count > iam.MaxAttributes {
		return fmt.Errorf("lists %d attributes, but a user can have at most %d", count, iam.MaxAttributes)
	}

	return nil
}
