package importfile

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// auth0Fields are the fields that distinguish an Auth0 file from other lists of people, spelled as plainHeader returns
// them.
var auth0Fields = strings.Fields(`userid altid emailverified passwordhash custompasswordhash passwordsetdate identities identifiers connection
	tenant appmetadata usermetadata mfafactors loginscount nickname blocked`)

// openJSONList decides from the first object whether a JSON file that is not a realm comes from Auth0, or is a plain
// list of people.
func (f *parsedFile) openJSONList() error {
	f.format, f.parse = api.FormatJSON, f.parseJSONList
	seen := errors.New("stop reading: only the first JSON object is needed")
	j := newJSONReader(f.text())
	err := j.documents(func() error {
		v, line, err := j.value()
		if err != nil {
			return err
		}

		fields, login := new(row).fieldsOf(v), false
		for name := range fields {
			if slices.Contains(auth0Fields, plainHeader(name)) || strings.EqualFold(name, "_id") {
				f.format = api.FormatAuth0
			}
			field, _ := meaningOf(name, nil)
			login = login || field == fieldUsername || field == fieldEmail
		}

		if ownUUID(fields) != "" {
			f.format = api.FormatJSON
		}

		if f.format == api.FormatJSON && !login && len(v) > len("{}") {
			return &Error{
				Line: line,
				Reason: "the file is JSON, but Keystone does not recognize its structure. Use a Keycloak export, an Auth0 export, " +
					"or a JSON list of objects that have the field \"username\" or \"email\". A CSV file with one of these columns also works",
			}
		}
		return seen
	})
	if errors.Is(err, seen) {
		return nil
	}
	return err
}

// ownUUID returns the UUID by which applications know a person, or "". Auth0's IDs don't count: they are in the fields
// user_id and _id, or have a provider's name and "|" before the UUID.
func ownUUID(fields map[string]jsontext.Value) (uuid string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch plain := plainHeader(name); {
		case plain != "id" && plain != "uuid" && plain != "userid" && plain != "sub":
		case strings.Contains(scalar(fields[name]), "|"):
			return ""
		case name != "user_id" && name != "_id":
			if id, err := iam.ParseID(scalar(fields[name])); err == nil && !id.IsZero() {
				uuid = cmp.Or(uuid, id.String())
			}
		}
	}
	return uuid
}

// parseJSONList reads Auth0's export of users, its export of password hashes, the files of its bulk import, and other lists of people.
// Auth0's dashboard lets people rename fields, so plain values are found like the columns of a table.
func (f *parsedFile) parseJSONList(text io.Reader, emit func(*row) error) error {
	j := newJSONReader(text)
	return j.documents(func() error {
		v, line, err := j.value()
		if err != nil {
			return err
		}

		r := &row{line: line, kind: kindUser}
		if fields := r.fieldsOf(v); !r.refused() {
			r.readAuth0(fields, f.o.Columns)
		}
		if f.format == api.FormatJSON {
			r.user.ExternalID = strings.TrimPrefix(r.user.ExternalID, "auth0|")
		}
		return emit(r)
	})
}

func (r *row) readAuth0(members map[string]jsontext.Value, chosen map[string]string) {
	var headers, values []string
	var id, altID string
	var nested []string
	for _, name := range slices.Sorted(maps.Keys(members)) {
		v := members[name]
		switch plain := plainHeader(name); {
		case v.Kind() == 'n':
			r.readNull(name, chosen)
		case plain == "tmpisunique", plain == "tenant", plain == "version":
		case plain == "notbefore" && scalar(v) == "0": // as Keycloak's API lists every user
		case v.Kind() == '{', v.Kind() == '[':
			nested = append(nested, name)
		case plain == "connection":
			r.connection = scalar(v)
		case plain == "altid":
			altID = scalar(v)
		case plain == "userid", plain == "id":
			id = scalar(v)
		case plain == "createdat":
			r.user.CreatedAt = timeOf(scalar(v))
		case plain == "lastlogin":
			r.user.LastLogin = timeOf(scalar(v))
		default:
			headers, values = append(headers, name), append(values, scalar(v))
		}
	}

	here := maps.Clone(chosen) // a row need not have every field that the file has
	maps.DeleteFunc(here, func(name, _ string) bool {
		return !slices.ContainsFunc(headers, func(header string) bool { return sameHeader(name, header) })
	})

	columns, err := mapColumns(headers, here)
	if err != nil {
		r.refuse("", err.Error())
		return
	}

	for i, c := range columns {
		if c.header == "name" { // always the whole name here
			columns[i].field, columns[i].missingPart = fieldDisplayName, ""
		}
	}

	r.fill(columns, values)
	if r.kind != kindUser {
		return
	}

	uuid := cmp.Or(ownUUID(members), r.key)
	r.key = id
	for _, name := range nested {
		r.readAuth0Nested(name, members[name], chosen)
	}

	r.setAuth0ID(cmp.Or(id, altID, r.key))
	if uuid != "" && !strings.Contains(id, "|") && altID == "" {
		r.key, r.user.ExternalID = uuid, id
		return
	}

	// If a password is linked to another account, the export of hashes lists it only under the password's own ID.
	if r.passwordID != "" && !strings.HasPrefix(r.key, "auth0|") {
		r.key = "auth0|" + r.passwordID
	}
}

// setAuth0ID reads the user_id, which has the form provider|subject. The files of a database connection leave out the
// provider.
func (r *row) setAuth0ID(id string) {
	provider, subject, found := strings.Cut(id, "|")
	switch {
	case id == "":
		return
	case !found:
		id = "auth0|" + id
	case r.user.Identities == nil:
		r.addAuth0Identity(provider, r.connection, subject)
	}

	r.key, r.user.ExternalID = id, id
}

// auth0Row holds the values that must be remembered while an Auth0 user is read.
type auth0Row struct {
	connection string
	passwordID string // the ID of the user's account in a database connection
}

// auth0Connections are the kinds of providers of which a tenant can have several, such as enterprise connections. Their subjects may
// begin with the name of the connection, which is the name of the provider here.
var auth0Connections = strings.Fields("samlp oidc okta adfs ad pingfederate oauth2")

func (r *row) addAuth0Identity(provider, connection, subject string) {
	switch {
	case provider == "auth0":
		r.passwordID = cmp.Or(r.passwordID, subject)
		return
	case provider == "email" || provider == "sms":
		return
	case slices.Contains(auth0Connections, provider):
		if name, rest, found := strings.Cut(subject, "|"); found && (connection == "" || name == connection) {
			connection, subject = name, rest
		}
		provider = cmp.Or(connection, provider)
	}

	r.user.Identities = append(r.user.Identities, api.ImportIdentity{Provider: provider, Subject: subject})
}

// auth0Part has the fields of all the objects that can be nested in a user.
type auth0Part struct {
	OID  string         `json:"$oid"`
	Date jsontext.Value `json:"$date"`

	Provider   string         `json:"provider"` // of identities
	Connection string         `json:"connection"`
	UserID     jsontext.Value `json:"user_id"`

	Type     string `json:"type"` // of identifiers
	Value    string `json:"value"`
	Verified bool   `json:"verified"`

	TOTP struct { // of mfa_factors
		Secret string `json:"secret"`
	} `json:"totp"`

	Algorithm string         `json:"algorithm"` // of custom_password_hash
	Salt      jsontext.Value `json:"salt"`
	Hash      struct {
		Value string `json:"value"`
	} `json:"hash"`
}

func (r *row) readAuth0Nested(name string, v jsontext.Value, chosen map[string]string) {
	switch known := strings.ToLower(name); known {
	case "_id", "password_set_date", "custom_password_hash", "identities", "identifiers", "mfa_factors":
		parts := make([]auth0Part, 1)
		if v.Kind() == '[' {
			r.decode(v, &parts)
		} else {
			r.decode(v, &parts[0])
		}
		for _, part := range parts {
			r.readAuth0Part(known, part)
		}
		if known == "mfa_factors" && len(parts) > 0 {
			r.requireSecondFactor()
		}
	case fieldRoles:
		r.decode(v, &r.roles)
		r.roles, r.provided = slices.DeleteFunc(r.roles, func(role string) bool { return role == "" }), append(r.provided, fieldRoles)
	case "multifactor":
		if !isBlank(v) {
			r.note("second_factors", "are not in this export, and must be set up again")
			r.readNestedStatus(name, v, chosen)
		}
	default:
		if !isBlank(v) {
			r.leave("values of " + name)
			r.readNestedStatus(name, v, chosen)
		}
	}
}

func (r *row) readAuth0Part(name string, p auth0Part) {
	switch name {
	case "_id":
		r.key = p.OID
	case "password_set_date":
		r.user.PasswordChangedAt = timeOf(scalar(p.Date))
	case "identities":
		r.addAuth0Identity(p.Provider, p.Connection, scalar(p.UserID))
	case "identifiers":
		if p.Type == fieldEmail && r.user.Email == "" {
			r.set(fieldEmail, p.Value)
			r.user.Verified, r.provided = p.Verified, append(r.provided, fieldVerified)
		} else if p.Type == fieldUsername && r.user.Username == "" {
			r.set(fieldUsername, p.Value)
		}
	case "mfa_factors":
		if p.TOTP.Secret == "" {
			r.note("second_factors", "second factors that send codes by phone or email were not imported. The user must set up a new second factor")
		} else {
			r.user.Apps = append(r.user.Apps, api.ImportApp{Secret: p.TOTP.Secret})
		}
	case "custom_password_hash":
		switch {
		case !slices.Contains([]string{"argon2", "bcrypt", "ldap", "pbkdf2"}, p.Algorithm):
			r.leavePassword("was left out, because the algorithm in \"custom_password_hash\" is not argon2, bcrypt, ldap or pbkdf2")
		case !isBlank(p.Salt):
			r.leavePassword("was left out, because Keystone can't import a \"custom_password_hash\" that has a separate salt")
		default:
			r.setHash(p.Hash.Value)
		}
	}
}

// scalar returns a JSON string, number or boolean as text.
func scalar(v jsontext.Value) string {
	var text string
	if json.Unmarshal(v, &text) != nil {
		return string(v)
	}
	return clean(text)
}

// timeOf parses a time in RFC 3339. It returns the zero time for any other text.
func timeOf(text string) time.Time {
	t, _ := time.Parse(time.RFC3339, text)
	return t
}
