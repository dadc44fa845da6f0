package importfile

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

// The kinds of rows, in the order in which they are imported.
const (
	kindRole   = "role"
	kindGroup  = "group"
	kindUser   = "user"
	kindClient = "client"
)

// row is one role, group, user or client in a file. A row without a kind only reports what is left behind.
type row struct {
	line int
	kind string
	name string // the name by which people know the row
	was  string // the name of a role or group in the file
	// fileKey distinguishes a role from the others in the file.
	fileKey string
	key     string // identifies the row in later imports; if empty, the name does
	id      string // the row's ID in the cluster

	description string   // of a role or group
	gidNumber   int64    // of a group
	roles       []string // of a user or group
	scopes      []string // of a role
	groups      []string // the groups that a user or group is in
	memberOf    []string // distinguished names of further groups, in a table
	user        api.ImportUser
	client      api.ImportClient
	dates       []dateCell // as the file has them; see readDates
	secret      string     // of a client, in plain text
	voidSecret  bool       // the client gets a hash that matches no secret
	factor      secondFactor
	isPosix     bool // the file has a uid or gid for it
	noPassword  bool // the file says that the user has none, which removes an imported password
	// unsupportedPassword says that the file has a password that can't be imported. An earlier imported one stops working.
	unsupportedPassword bool
	auth0Row

	provided []string // the fields of api.ImportUser that the file has, even if they are empty
	left     []string // what is left behind
	doubts   []doubt
	notes    []iam.FieldError
	refusal  iam.FieldError
	// unreadable says that a value which may restrict the account could not be read.
	unreadable    bool
	statusUnknown bool // the unreadable value may be the status, so user.Active means nothing
	blocked       bool // the cluster was asked to shut its account out
	// onlyExpiryUnreadable says that the other values can be trusted.
	onlyExpiryUnreadable bool
	// hasOtherDateOrder says that a date fits only the order of day and month that was not chosen.
	hasOtherDateOrder bool

	hasClusterNames bool // prepare has renamed its roles and groups
	sharesEmail     bool // another person's row has the same address
	changesNothing  bool // the row is refused, and can't even take access away
	isRepeat        bool // an earlier row is the same
	isOperators     bool // a group that is not just the name of some organizations' own groups
}

// refuse marks the row as refused. Only the first reason is kept.
func (r *row) refuse(field, reason string) { r.refuseByRule("", field, reason) }

func (r *row) refuseByRule(rule iam.Rule, field, reason string) {
	r.unreadable = r.unreadable || !onlyDescribes(field)
	r.onlyExpiryUnreadable = r.onlyExpiryUnreadable && onlyDescribes(field)
	r.statusUnknown = r.statusUnknown || field == fieldActive
	r.refuseReadable(iam.FieldError{Field: field, Message: reason, Rule: rule})
}

// refuseReadable refuses a row without suspending a known person.
func (r *row) refuseReadable(cause iam.FieldError) {
	if !r.refused() {
		r.refusal = cause
	}
}

func (r *row) refused() bool { return r.refusal.Message != "" }

// note records that a field of the row is changed or left out.
func (r *row) note(field, reason string) {
	r.notes = append(r.notes, iam.FieldError{Field: field, Message: reason})
}

func (r *row) leave(what string) {
	if len(r.left) <= maxLeftBehind && !slices.Contains(r.left, what) {
		r.left = append(r.left, what)
	}
}

// setHash accepts a password hash that Keystone can verify. Anything else may be the password itself, and is dropped.
func (r *row) setHash(hash string) {
	if hash == "" {
		return
	}
	if lockedHash.MatchString(hash) {
		r.user.Active, r.provided = false, append(r.provided, fieldActive)
	}

	_, err := secret.Recognize(hash)
	switch {
	case err == nil:
		r.user.PasswordHash = hash
	case noPasswordHash.MatchString(hash):
		r.noPassword = true
		r.note("password_hash", "says that the user has no password. A password from an earlier import is removed")
	case strings.ContainsAny(hash[:1], "${!") || errors.Is(err, secret.ErrDESCrypt):
		r.leavePassword("was left out: " + err.Error())
	default:
		r.leavePassword("was left out: it is plain text, or a hash of an unknown format")
	}
}

func (r *row) leavePassword(reason string) {
	r.unsupportedPassword = true
	r.note(fieldHash, reason)
}

// sentUser returns the row's user as the cluster gets it.
func (r *row) sentUser() api.ImportUser {
	user := r.user
	user.ID, user.Roles, user.Groups = r.id, r.roles, r.groups
	switch {
	case user.PasswordHash != "":
	case r.noPassword:
		user.PasswordHash = iam.UnusableHash
	case r.unsupportedPassword:
		user.PasswordHash = iam.UnsupportedHash
	}
	return user
}

func (r *row) setPhone(text string) {
	switch number := typed.Phone(text); {
	case text == "":
	case iam.CheckPhone(number) == nil:
		r.user.Phone = &number
	default:
		r.note("phone", "was left out: it must begin with + and the country code")
	}
}

func (r *row) setLocale(text string) { r.user.Locale = optional(strings.ReplaceAll(text, "_", "-")) }

// setAttribute adds a custom attribute, unless it would make the user's attributes invalid.
func (r *row) setAttribute(name, value string) {
	if value == "" {
		return
	}
	if r.user.Attributes == nil {
		r.user.Attributes = &map[string]string{}
	}

	all := *r.user.Attributes
	all[name] = value
	if len((&iam.Profile{Attributes: all}).CheckExtension()) > 0 {
		delete(all, name)
		r.loseAttribute(name)
		r.note("attributes", "an attribute was left out: its value is too long, or its name has characters other than letters, digits and . : _ -")
	}
}

// loseAttribute keeps a claim's default from standing in for a value that the file was meant to have.
func (r *row) loseAttribute(name string) {
	if len(r.user.LostAttributes) < iam.MaxAttributes && iam.IsProfileField(iam.AttributePrefix+name) {
		r.user.LostAttributes = append(r.user.LostAttributes, name)
	}
}

func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// clean trims spaces and invisible characters from a value, and composes accents, which macOS writes separately.
func clean(text string) string {
	return norm.NFC.String(strings.TrimFunc(text, func(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) }))
}

// graphic replaces control characters with spaces, so that text from the file cannot control a terminal.
func graphic(text string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsGraphic(c) {
			return ' '
		}
		return c
	}, text)
}

// printable is like graphic, but also shortens the text.
func printable(text string) string {
	short, _ := iam.TidyText(graphic(text), 100)
	return short
}

// identify gives a row its ID. A person keeps a UUID, which applications know as the subject. Any other ID is derived
// from the name of the import, so that two sources never share an ID.
func (r *row) identify(source string) {
	if id, err := iam.ParseID(r.key); err == nil && !id.IsZero() && r.kind == kindUser {
		r.id = id.String()
		return
	}
	r.id = iam.DerivedID(source, r.kind, cmp.Or(r.key, iam.Fold(r.name))).String()
}

// nameUser sets the username, which defaults to the email address, and checks it.
func (r *row) nameUser() {
	u := &r.user
	u.Username = cmp.Or(u.Username, u.Email)
	r.name = u.Username
	switch {
	case u.Username == "":
		r.refuse("username", "is missing, and the email address is missing too")
	case iam.CheckNewName("", u.Username, len(u.Username)) != nil || strings.ContainsRune(u.Username, '\ufffd'):
		r.refuse("username", "contains line breaks, or invisible or unreadable characters")
	}
}

// AppAdmin is the name that another program's role admin gets here, because Keystone's role admin administers the
// cluster.
const AppAdmin = appPrefix + iam.RoleAdmin

// latin replaces the letters that can't be made plain by removing an accent.
var latin = strings.NewReplacer("ß", "ss", "æ", "ae", "Æ", "AE", "œ", "oe", "Œ", "OE", "ø", "o", "Ø", "O", "đ", "d", "Đ", "D", "ł", "l", "Ł", "L", "ı", "i")

// TidyName returns the name that a role or scope of another system gets here. If the name has changed, reason says why.
func TidyName(text, kind string, allowed func(string) error) (name, reason string) {
	unaccented := strings.Map(func(c rune) rune {
		if unicode.Is(unicode.Mn, c) {
			return -1
		}
		return c
	}, norm.NFKD.String(latin.Replace(text)))

	name, reason = iam.TidyName(unaccented, kind, allowed)
	if reason == "" && name != text {
		reason = "has characters that are not allowed"
	}
	if reason != "" {
		reason = "was changed from \"" + printable(text) + "\" to \"" + name + "\", because the original name " + reason
	}
	return name, reason
}

// isSpoiled runs for each cell, so it spares most of them the pattern.
func isSpoiled(cell string) bool {
	return strings.ContainsAny(cell, "#+") && spoiledBySpreadsheet.MatchString(cell)
}

// spoiledBySpreadsheet matches what a spreadsheet writes in place of a long number or a failed formula.
var spoiledBySpreadsheet = regexp.MustCompile(`^(\d[.,]\d+E\+\d+|#(N/A|NV|[A-Z/0]+[!?])|#{3,})$`)
