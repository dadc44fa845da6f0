package api

import "time"

// The formats of files that can be imported.
const (
	FormatCSV      = "csv"
	FormatLDIF     = "ldif"
	FormatHtpasswd = "htpasswd"
	FormatKeycloak = "keycloak"
	FormatAuth0    = "auth0"
	FormatAuthelia = "authelia"
	FormatExcel    = "xlsx"
	FormatJSON     = "json" // a list of objects with fields such as username and email
)

// The orders in which a file may have the day and the month of a date such as 3/4/2031.
const (
	DateOrderMonthFirst = "mdy"
	DateOrderDayFirst   = "dmy"
)

// Limits of an uploaded file. The command line imports larger ones.
const (
	MaxImportFileBytes = 16 << 20 // also after unpacking
	MaxImportFileRows  = 100_000
)

// ImportPartial marks an import as partial: it has only some of the users or fields, and Keystone keeps all data that it does not mention.
// A partial import updates only the users and clients that it created itself, even if others have matching IDs. But all imports whose
// names begin with "file-" share their users. It does not change an existing role or group that has the same name as an imported one
// (ignoring case). Imported users get the default role in addition to their own roles.
type ImportPartial struct {
	// The user fields that are present in the imported data, such as `email` or `attributes.NAME`. All other fields keep their values.
	Fields []string `json:"fields"`
	// The columns that can disable a user, if none says outright that a user is enabled. A row then enables a user only if this list has
	// all columns in the `disabled_by` of the user's earlier rows. "?" stands for a column that was not named.
	StatusColumns []string `json:"status_columns,omitzero"`
	// Whether the field `organization` comes from a column that nobody has chosen. A batch is then refused if it would move an existing user
	// who is in no organization.
	DetectedOrganization bool `json:"detected_organization,omitempty"`
	// Whether the imported data includes each group's roles and parent groups. If so, Keystone updates the groups that earlier runs of this
	// import created.
	DefinesGroups bool `json:"defines_groups,omitempty"`
	// Whether the names of attributes come from the headers of a table. They then match a claim's attribute in any case.
	HasHeaders bool `json:"has_headers,omitzero"`
	// The number of rows that you left out of this batch because they were unreadable. Keystone adds this number to the import's count of
	// refused rows.
	Refused int `json:"refused,omitempty"`
	// Whether the users' external IDs only count the lines of the file. They then don't identify a user by themselves.
	IDsCountLines bool `json:"ids_count_lines,omitempty"`
	// Whether the import was chosen by `matches`, and not by its name. A username then doesn't identify a user if both the email address
	// and the password hash differ.
	Recognized bool `json:"recognized,omitempty"`
	// This field is ignored.
	OtherName bool `json:"other_name,omitempty"`
	// Set to true if the rows may be another list of a few of the import's people. They then take no role or group away, and
	// later rows don't remove those that they add.
	AddsOnly bool `json:"adds_only,omitempty"`
	// Set to true to move the users of other files' imports into this import. Otherwise their rows can only add groups, fill empty
	// fields of the profile, and disable.
	TakeOver bool `json:"take_over,omitempty"`
	// The email addresses that the source has for several users. Such a row is refused unless its user already has the address.
	SharedEmails []string `json:"shared_emails,omitempty"`
	// Set to true if more rows follow. A user who needs the username or email address of another user of this import is then left out, and
	// listed in `postponed`.
	MayPostpone bool `json:"may_postpone,omitempty"`
	// Up to 2,000 users who are only looked up, for the fields `matches` and `user_ids` of the response.
	Lookup []ImportUser `json:"lookup,omitempty"`
}

// UnknownStatusColumn stands for the column that has disabled a user, if the import did not name it.
const UnknownStatusColumn = "?"

// ImportFileRequest imports a file of people, or previews that import.
type ImportFileRequest struct {
	FileName string `json:"file_name"` // The name of the file, such as people.csv. The format is detected from the content.
	Content  []byte `json:"content"`   // The bytes of the file, in Base64. The file can have at most 16 MiB and 100,000 rows.
	DryRun   bool   `json:"dry_run,omitempty"`
	// The name of the import. By default, it is named after the field `file_name`. But if most of its people come from other imports, it
	// continues the one that has the most. A Keycloak realm's default is the realm's name.
	Name string `json:"name,omitempty"`
	// What to do with a row whose name is already in use. "skip" (the default) leaves the row out. "rename" imports the row under another
	// name. "fail" refuses the whole file.
	OnConflict string `json:"on_conflict,omitempty"`
	// The character encoding of the file, such as windows-1252 or shift_jis. The default is UTF-8. A byte order mark
	// overrides this field.
	Encoding string `json:"encoding,omitempty"`
	// How to read a date such as 3/4/2031: "mdy" if the month comes first, or "dmy" if the day does. Without this field, Keystone refuses
	// the rows that have such a date.
	DateOrder string `json:"date_order,omitempty"`
	// Tells Keystone how to import columns, and overrides the automatic detection. Each key is a column header. Each value is
	// `attributes.NAME`, or one of the user fields that the import report lists in `fields`. An empty value makes Keystone ignore the
	// column. In LDIF and YAML files, you can map only restrictions: status, second factor, forced password change and login shell.
	Columns map[string]string `json:"columns,omitempty"`
	// Set to true to ignore unknown columns or attributes that look like a status, a second factor or another restriction. By default,
	// Keystone refuses such a file, because the accounts would be imported without the restriction. To import the restriction, map the
	// column in the field `columns` instead.
	IgnoreUnknownStatus bool `json:"ignore_unknown_status,omitempty"`
	// Set to true to mark every email address in the file as verified, whatever the file says. Use this option if these are work addresses
	// that your organization gave to its people.
	VerifyAddresses bool `json:"verify_addresses,omitempty"`
	// Set to true to let the file add people to protected roles and groups, such as those of administrators. Otherwise such a row is refused.
	Administrators bool `json:"administrators,omitempty"`
	// Set to true if the file has everybody. The import's other people are then suspended until their rows return.
	SuspendMissing bool `json:"suspend_missing,omitempty"`
	// Set to true to move the file's people into this import, if they belong to the import of another file. Otherwise the file can only add
	// them to groups, fill their empty fields, and disable them.
	TakeOver bool `json:"take_over,omitempty"`
	// How many people the import may suspend because their rows are unreadable or missing. With 0, the limit is 10% of up to 1,000 imported
	// people, 5% of more than 2,000, and at least 3.
	MostSuspended int `json:"most_suspended,omitempty"`
}

// ImportFileReport is a summary of a file's contents, with the result of importing or previewing the file.
type ImportFileReport struct {
	Source   string `json:"source"`   // The name of the import.
	Format   string `json:"format"`   // The format of the file: csv, xlsx, ldif, htpasswd, json, keycloak, auth0 or authelia.
	Encoding string `json:"encoding"` // The encoding in which the file was read.
	DryRun   bool   `json:"dry_run"`
	// Whether this run continued an earlier, unfinished import of the file. This report does not count the rows that were imported earlier.
	Resumed  bool `json:"resumed"`
	Finished bool `json:"finished"`
	// The name of an earlier import that has the username of a refused row. If they are the same person, repeat the request with this name
	// in the field `name`.
	EarlierImport string `json:"earlier_import,omitempty"`
	// How many people of the import still had access, but have no row in this file. A resumed run doesn't count them.
	Missing int `json:"missing,omitzero"`
	// The usernames of up to 1,000 of those people.
	MissingPeople []string `json:"missing_people,omitempty"`
	// How many people in the file belong to the import of another file. The field `suspend_missing` does not cover them.
	Uncovered int `json:"uncovered,omitzero"`
	// The usernames of up to 1,000 of those people.
	UncoveredPeople []string `json:"uncovered_people,omitempty"`
	// How many roles and groups people have kept, because the file has another name than the import, and under half of its people. Repeat
	// the request with the import's name in the field `name` to remove them, or with a new name if the file is another list.
	SkippedRemovals int `json:"skipped_removals,omitzero"`
	// The names of the organizations that the import creates.
	NewOrganizations []string `json:"new_organizations,omitempty"`
	// How many existing people join, change or leave an organization.
	Moved int `json:"moved,omitzero"`
	// The columns of a CSV, Excel or JSON file. You can map each column to any user field in the list `fields`.
	Columns []ImportColumn `json:"columns,omitempty"`
	Fields  []string       `json:"fields,omitempty"`
	Counts  []ImportCounts `json:"counts"`
	People  []ImportPerson `json:"people"` // The first 20 people in the file, with the values that Keystone read.
	// Up to 1000 rows that were refused and up to 1000 rows that were imported with changes, sorted by line.
	Notes        []ImportFileNote `json:"notes"`
	NotesLeftOut int              `json:"notes_left_out"`
	// The number of people who have no usable password hash in the file.
	WithoutPassword int `json:"without_password"`
	// The number of people whose email address is not marked as verified in the file.
	UnverifiedAddresses int                `json:"unverified_addresses"`
	LeftBehind          []ImportLeftBehind `json:"left_behind"`
}

// ImportColumn is a column of a CSV, Excel or JSON file.
type ImportColumn struct {
	Header string `json:"header"`
	Field  string `json:"field"` // The user field that the column is imported into. Empty if the column is ignored.
}

// ImportCounts are the row counts for one kind of resource in an imported file.
type ImportCounts struct {
	Kind      string `json:"kind"` // The kind of resource: "role", "group", "user" or "client".
	Read      int    `json:"read"`
	Created   int    `json:"created"` // How many rows were imported as new resources.
	Updated   int    `json:"updated"`
	Unchanged int    `json:"unchanged"`
	Refused   int    `json:"refused"`
	RefusalEffects
}

// ImportPerson is one person from an imported file, with the values that Keystone read.
type ImportPerson struct {
	Line        int      `json:"line"`
	Username    string   `json:"username"`
	Email       string   `json:"email"`
	Name        string   `json:"name"`
	Active      bool     `json:"is_active"`
	HasPassword bool     `json:"has_password"`
	Roles       []string `json:"roles"`
	Groups      []string `json:"groups"`
}

// ImportFileNote is the result of importing one row of a file.
type ImportFileNote struct {
	Line int    `json:"line"` // The line on which the row begins.
	Kind string `json:"kind"` // The kind of resource: "role", "group", "user" or "client".
	Name string `json:"name"` // The name of the user, group, role or client in this row, if the row has a name.
	// The value is "refused" if Keystone did not import the row. The value is "kept" if Keystone imported the row but had to adjust it.
	Outcome string `json:"outcome"`
	Field   string `json:"field,omitempty"` // The field of the row that the note is about.
	Reason  string `json:"reason"`
	// The cause of the note, for programs, such as "taken" or "unknown_role". Not every note has a rule.
	Rule string `json:"rule,omitempty"`
}

// ImportLeftBehind is a kind of data that the file contains but Keystone does not import.
type ImportLeftBehind struct {
	What  string `json:"what"`
	Count int    `json:"count"`
}

// ImportInvitationsRequest creates invitation links for imported people who cannot sign in yet.
type ImportInvitationsRequest struct {
	// The value of `next` in the previous response.
	After     string `json:"after,omitempty"`
	ExpiresIn int64  `json:"expires_in,omitzero"` // The number of seconds until the links expire. The default is 7 days.
}

// ImportInvitations are up to 100 new invitation links for imported people. The links are shown only once.
type ImportInvitations struct {
	Invitations []ImportInvitation `json:"invitations"`
	Next        string             `json:"next,omitempty"` // To get more links, send this value in the field `after`. Absent if there are no more.
}

// ImportInvitation is the link with which one person chooses a password or a passkey.
type ImportInvitation struct {
	Username  string    `json:"username"`
	Email     string    `json:"email"` // The user's email address. Empty if the user has none.
	Name      string    `json:"name"`
	URL       string    `json:"url"`
	Code      string    `json:"code,omitzero"` // A short code that can be typed on the page /join instead of opening the link.
	ExpiresAt time.Time `json:"expires_at"`
}
