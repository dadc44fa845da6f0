package importfile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// The fields that a column can be mapped to.
const (
	fieldUsername     = "username"
	fieldEmail        = "email"
	fieldFirstName    = "first_name"
	fieldLastName     = "last_name"
	fieldDisplayName  = "display_name"
	fieldPhone        = "phone"
	fieldLocale       = "locale"
	fieldRoles        = "roles"
	fieldGroups       = "groups"
	fieldActive       = "is_active"
	fieldDisabled     = "is_disabled"
	fieldLocked       = "is_locked_out"
	fieldDirectory    = "directory_attribute" // the header names an attribute for which isDirectoryAttribute is true
	fieldMemberOf     = "member_of"           // distinguished names of groups
	fieldVerified     = "is_verified"
	fieldHash         = "password_hash"
	fieldPassword     = "password"
	fieldMustChange   = "must_change_password"
	fieldExpires      = "expires_at"
	fieldBlockEnd     = "blocked_until"
	fieldValidFrom    = "valid_from"
	fieldPasswordEnd  = "password_expires_at"
	fieldExternalID   = "external_id"
	fieldPosixName    = "posix_name"
	fieldUIDNumber    = "uid_number"
	fieldGIDNumber    = "gid_number"
	fieldShell        = "login_shell"
	fieldTOTPSecret   = "totp_secret"
	fieldTOTPEnabled  = "totp_enabled"
	fieldOrganization = "organization"
	fieldOrgTitle     = "organization_title"
	fieldOutsider     = "is_outsider"
	fieldRobot        = "is_robot"
	fieldID           = "id"
	fieldAttributes   = "attributes"
)

// synonyms are the headers for each field, spelled as plainHeader returns them. A vague header counts only if no other
// column has the field.
var synonyms = []struct{ field, clear, vague string }{
	{
		fieldUsername, "username login loginname loginid logonname userlogin uid samaccountname accountname preferredusername benutzername anmeldename " +
			"nomdutilisateur identifiant nombredeusuario nomeutente gebruikersnaam имяпользователя логин ユーザー名 用户名",
		"user account userprincipalname upn benutzer utilisateur usuario",
	},
	{
		fieldEmail, "email emailaddress mail mailaddress useremail primaryemail emailadresse mailadresse adresseemail adressemail courriel correo correoelectronico " +
			"emailadres почта электроннаяпочта メールアドレス 邮箱",
		"workemail businessemail email1 email1value",
	},
	{fieldFirstName, "firstname givenname forename fname vorname prenom voornaam имя 名", "first nombre nome"},
	{fieldLastName, "lastname surname familyname lname sn nachname familienname nomdefamille apellido apellidos cognome sobrenome achternaam фамилия 姓", "last nom"},
	{fieldDisplayName, "displayname fullname anzeigename nomcomplet nombrecompleto фио 氏名 姓名", "name"},
	{fieldPhone, "mobile mobilephone mobilenumber cellphone handy mobil", "phone phonenumber telephone telephonenumber tel telefon telefonnummer telefono"},
	{fieldLocale, "locale preferredlanguage", "language lang sprache langue idioma"},
	{fieldRoles, "roles role rolle rollen", ""},
	{fieldGroups, "groups group gruppen gruppe groupes groupe grupos grupo", "teams team"},
	{
		fieldOrganization, "organization organisation",
		"organizations organisations organizationid organisationid organizationslug org orgs orgid orgslug tenant tenantid",
	},
	{fieldOrgTitle, "organizationtitle organisationtitle", "organizationname organisationname orgname orgtitle tenantname"},
	{fieldOutsider, "isoutsider", ""},
	{fieldRobot, "isrobot", ""},
	{fieldActive, "isactive active enabled isenabled accountenabled status accountstatus aktiv actif activo", ""},
	{
		fieldDisabled, "isdisabled disabled accountdisabled inactive deactivated blocked isblocked blockcredential blocksignin locked islocked " +
			"suspended issuspended banned deleted isdeleted archived gesperrt deaktiviert " +
			"disabledat deactivatedat blockedat suspendedat bannedat deletedat", "",
	},
	{fieldLocked, "lockedout islockedout accountlockedout", ""},
	{fieldDirectory, "", ""},
	{fieldMemberOf, "memberof", ""},
	{fieldVerified, "isverified verified emailverified emailconfirmed", "emailconfirmedat emailverifiedat"},
	{fieldHash, "passwordhash hashedpassword encryptedpassword passworddigest", "hash"},
	{fieldPassword, "password userpassword initialpassword passwd pwd passwort kennwort motdepasse contrasena", ""},
	{fieldMustChange, "mustchangepassword changepasswordatnextsignin changepasswordatnextlogon forcepasswordchange passwordexpired", ""},
	{fieldExpires, "expiresat expires expiry expirydate expirationdate accountexpires accountexpirationdate validuntil gultigbis ablaufdatum", ""},
	{fieldBlockEnd, "blockeduntil banneduntil suspendeduntil disableduntil banexpires banexpiresat", ""},
	{fieldValidFrom, "validfrom activefrom enabledfrom", ""},
	{
		fieldPasswordEnd,
		"passwordexpiresat passwordexpires passwordexpiry passwordexpirydate passwordexpirationdate passwordvaliduntil", "",
	},
	{fieldPosixName, "posixname", ""},
	{fieldUIDNumber, "uidnumber", ""},
	{fieldGIDNumber, "gidnumber", ""},
	{fieldShell, "loginshell", "shell"},
	{fieldTOTPSecret, "totpsecret authenticatorkey", "otpsecret mfasecret twofactorsecret"},
	{fieldTOTPEnabled, "totpenabled otpenabled mfaenabled twofactorenabled otprequiredforlogin", ""},
	{fieldID, "id uuid", "userid externalid sub localid"},
	{fieldExternalID, "", ""},
}

type meaning struct {
	field string
	vague bool
}

var meanings = func() map[string]meaning {
	all := map[string]meaning{}
	for _, s := range synonyms {
		for header := range strings.FieldsSeq(s.clear) {
			all[plainHeader(header)] = meaning{s.field, false}
		}
		for header := range strings.FieldsSeq(s.vague) {
			all[plainHeader(header)] = meaning{s.field, true}
		}
	}
	return all
}()

// Fields lists what a column of a table can mean, besides attributes.NAME.
func Fields() []string {
	var all []string
	for _, s := range synonyms {
		all = append(all, s.field)
	}
	return all
}

// plainHeader returns a header in lower case, without accents, punctuation and any remark such as [Required].
func plainHeader(header string) string {
	if at := strings.IndexAny(header, "(["); at > 0 {
		header = header[:at]
	}

	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, norm.NFKD.String(header))
}

// column is a column of a table.
type column struct {
	header string
	field  string // "" if the column is ignored
	chosen bool   // the caller has mapped the column, or another column supersedes it
	// statusName is what the function of that name returns for the header.
	statusName string
	// separators separate the groups or roles in the column's cells. They are the same for the whole file.
	separators string
	// missingPart is fieldFirstName or fieldLastName if the column has either that part of a name or the full name.
	missingPart string
}

func (c column) isList() bool {
	return c.field == fieldGroups || c.field == fieldRoles || c.field == fieldMemberOf
}

func chosenField(header string, chosen map[string]string) (field string, found bool) {
	for name, field := range chosen {
		if sameHeader(name, header) {
			return field, true
		}
	}
	return "", false
}

// entraProperty is the name in brackets that Entra's templates put after a header in any language.
var entraProperty = regexp.MustCompile(`\[(\w+)\]`)

func sameHeader(a, b string) bool { return strings.EqualFold(clean(a), clean(b)) }

// How certain the meaning of a header is, from least to most.
const (
	byVagueName = iota
	byName
	byChoice
)

func meaningOf(header string, chosen map[string]string) (field string, certainty int) {
	if field, found := chosenField(header, chosen); found {
		return field, byChoice
	}
	if prefix, name, found := strings.Cut(clean(header), "."); found && strings.EqualFold(prefix, fieldAttributes) {
		return fieldAttributes + "." + clean(name), byName
	}

	m, known := meanings[plainHeader(header)]
	switch property := entraProperty.FindStringSubmatch(header); {
	case known && (!m.vague || property == nil):
	case isDirectoryAttribute(header):
		m.field = fieldDirectory
	case property != nil && property[1] == "accountEnabled": // despite its name, the template asks "Block sign in?"
		m.field = fieldDisabled
	case property != nil && meanings[plainHeader(property[1])].field != "":
		m = meanings[plainHeader(property[1])]
	}

	if m.vague {
		return m.field, byVagueName
	}
	return m.field, byName
}

func isDirectoryAttribute(header string) bool {
	return accountstate.Knows(clean(header)) || hasHeader(entryIDAttributes, header)
}

// repeatableFields can be in several columns, which add up.
var repeatableFields = []string{
	"", fieldRoles, fieldGroups, fieldMemberOf, fieldActive, fieldDisabled, fieldLocked, fieldExpires, fieldBlockEnd,
	fieldValidFrom, fieldPasswordEnd, fieldDirectory, fieldMustChange, fieldTOTPEnabled,
}

// supersededBy maps a column to another one with the same meaning. If a file has both, only the second is read.
// Get-ADUser writes many attributes twice, and Slack has two names.
var supersededBy = map[string]string{
	"mail": "emailaddress", "sn": "surname", "mobile": "mobilephone", "uid": "samaccountname", "displayname": "fullname",
	"accountexpirationdate": "accountexpires", "accountlockouttime": "lockedout",
	"emailconfirmedat": "emailverifiedat", "sub": "userid",
}

func isSuperseded(header string, headers []string, chosen map[string]string) bool {
	better, hasBetter := supersededBy[plainHeader(header)]
	return hasBetter && slices.ContainsFunc(headers, func(other string) bool {
		_, isChosen := chosenField(other, chosen)
		return !isChosen && plainHeader(other) == better
	})
}

// mapColumns finds the field of each column. It fails if two columns have an equal claim to the same field.
func mapColumns(headers []string, chosen map[string]string) ([]column, error) {
	if err := checkChosen(headers, chosen); err != nil {
		return nil, err
	}

	columns, certainty, surest := make([]column, len(headers)), make([]int, len(headers)), map[string]int{}
	for i, header := range headers {
		columns[i].header, columns[i].statusName = clean(header), statusName(header)
		columns[i].field, certainty[i] = meaningOf(header, chosen)
		columns[i].chosen, columns[i].separators = certainty[i] == byChoice, ","
		if !columns[i].chosen && isSuperseded(header, headers, chosen) {
			columns[i].field, columns[i].chosen = "", true
		}
	}

	findExternalID(columns)
	findOrganizationKey(columns, certainty)
	for i, c := range columns {
		surest[c.field] = max(surest[c.field], certainty[i])
	}

	holder := map[string]string{}
	for i := range columns {
		c := &columns[i]
		switch other, taken := holder[c.field]; {
		case slices.Contains(repeatableFields, c.field):
		case certainty[i] < surest[c.field]:
			c.field = ""
		case taken:
			reason := fmt.Sprintf("the columns %q and %q would both be imported as %q: rename one of them, or say which column is which", printable(other), printable(c.header), printable(c.field))
			return nil, &Error{Reason: reason, Option: "columns"}
		default:
			holder[c.field] = c.header
		}
	}

	completeName(columns, certainty, holder)
	return columns, nil
}

// findExternalID reads the second of two columns of IDs as the external ID: external_id beside id, or id beside uuid.
func findExternalID(columns []column) {
	for _, header := range []string{"externalid", "id"} {
		at := slices.IndexFunc(columns, func(c column) bool {
			return c.field == fieldID && !c.chosen && plainHeader(c.header) == header
		})

		hasBetterID := slices.ContainsFunc(columns, func(c column) bool {
			other := plainHeader(c.header)
			return c.field == fieldID && other != header && (header != "id" || other == "uuid")
		})
		if at >= 0 && hasBetterID {
			columns[at].field = fieldExternalID
			return
		}
	}
}

// completeName reads "Name" beside one part of a name as the other part, as in "Name;Vorname" and "Name,Surname".
func completeName(columns []column, certainty []int, holder map[string]string) {
	i := slices.IndexFunc(columns, func(c column) bool { return c.field == fieldDisplayName })
	switch first, last := holder[fieldFirstName] != "", holder[fieldLastName] != ""; {
	case i < 0 || certainty[i] != byVagueName || first == last:
	case first:
		columns[i].field, columns[i].missingPart = fieldLastName, fieldLastName
	default:
		columns[i].field, columns[i].missingPart = fieldFirstName, fieldFirstName
	}
}

func checkChosen(headers []string, chosen map[string]string) error {
	for _, header := range slices.Sorted(maps.Keys(chosen)) {
		field := chosen[header]
		name, isAttribute := strings.CutPrefix(field, fieldAttributes+".")
		isAttribute = isAttribute && len((&iam.Profile{Attributes: map[string]string{name: ""}}).CheckExtension()) == 0
		switch {
		case !hasHeader(headers, header):
			return &Error{Reason: fmt.Sprintf("the header has no column %q", printable(header)), Option: "columns"}
		case field == fieldDirectory && !isDirectoryAttribute(header):
			return &Error{
				Option: "columns",
				Reason: fmt.Sprintf("the column %q can't be mapped to \"directory_attribute\", which is only for LDAP attributes such as userAccountControl. "+
					"For an account status, use one of these fields: %s", printable(header), strings.Join(statusFields[:len(statusFields)-1], ", ")),
			}
		case field != "" && !isAttribute && !slices.Contains(Fields(), field):
			return &Error{
				Option: "columns",
				Reason: fmt.Sprintf("%q is not a valid field. You can map a column to %s or attributes.NAME. "+
					"To ignore a column, map it to an empty value", printable(field), strings.Join(Fields(), ", ")),
			}
		}
	}
	return nil
}
