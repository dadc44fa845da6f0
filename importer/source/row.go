package source

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
)

// Row is a source row during its conversion to an API type. All values are read as text, so that an unreadable value
// affects only its row, not the whole import.
type Row struct {
	Table   *Table
	values  []string
	null    []bool
	names   []string // the names of the linked roles or scopes
	unknown int      // links to roles or scopes that don't exist

	namedValues            []string // in the order of Table.Named
	hasUnclearOrganization bool     // see doubtOrganizations

	ownName string                 // of a scope, role or group: see namesOf. For an API key, that of its owner
	groups  []string               // of a user; nil where the mapping has none
	ends    []api.ImportMembership // of a user's roles and groups
	expires time.Time

	apps []api.ImportApp // of a user; nil where the source has no table of them
	// identities are a user's accounts at identity providers; nil where the source has no table of them.
	identities []api.ImportIdentity
	factors    []api.ImportFactor // likewise
	extension  schema.Extension   // the data from an export's side table
	beside     []string           // factors and extension as JSON

	Gone, out, unverified   bool             // results of the table's gate conditions
	needsFactor, mustChange bool             // what columns demand of a user
	outUntil, passwordEnd   time.Time        // see planTimes
	unknownStatus           bool             // see byStatusWords
	hadFactor               bool             // an old export's audit log shows a second factor
	notes                   []iam.FieldError // about values that were changed or left out

	Field, Reason string   // why it cannot be represented; the first problem counts
	unreadable    bool     // JSON that may restrict access could not be read
	guessed       []string // see api.ImportUser.UnreadableFields
}

// refuse notes why the row cannot be represented.
func (r *Row) refuse(field, reason string) {
	if r.Reason == "" {
		r.Field, r.Reason = field, reason
	}
}

// Value returns a column's value. ok is false if the value is null, or if the source lacks the column.
func (r *Row) Value(name string) (text string, ok bool) {
	at, present := r.Table.At[name]
	if !present || r.null[at] {
		return "", false
	}
	return r.values[at], true
}

// must returns a column's value, and refuses the row if it has none.
func (r *Row) must(name string) string {
	text, ok := r.Value(name)
	if !ok {
		r.refuse(name, "is null, but a value is required")
	}
	return text
}

// keep records that a value was changed or left out. That grants no access, so the row is still imported.
func (r *Row) keep(field, reason string) {
	if reason != "" {
		r.notes = append(r.notes, iam.FieldError{Field: field, Message: reason})
	}
}

// text reads a text column, truncated to the field's maximum length.
func (r *Row) text(name string) string {
	text, ok := r.Value(name)
	if !ok {
		return ""
	}
	f, _ := r.Table.Spec.Field(name)
	text, reason := iam.TidyText(text, f.Most)
	r.keep(name, reason)
	return text
}

// mustText reads a required text that can't be altered without changing the row's meaning.
func (r *Row) mustText(name string) string {
	text := r.must(name)
	f, _ := r.Table.Spec.Field(name)
	switch {
	case !utf8.ValidString(text):
		r.refuse(name, "is not UTF-8")
	case f.Most > 0 && len(text) > f.Most && utf8.RuneCountInString(text) > f.Most:
		r.refuse(name, fmt.Sprintf("is longer than %d characters", f.Most))
	}
	return text
}

// hash reads a password hash. It drops a value that is not UTF-8, or too long for any known format.
func (r *Row) hash(name string) string {
	text, _ := r.Value(name)
	if len(text) > schema.MaxHash || !utf8.ValidString(text) {
		r.keep(name, "is not a password hash, so the user must set a new password")
		return iam.UnsupportedHash
	}
	return text
}

// passwordHash reads a user's hash. It returns iam.UnusableHash if the source says that the user has no password: the
// value is null, empty or "*", or begins with "!", as in Django.
func (r *Row) passwordHash() string {
	_, mapped := r.Table.At["password_hash"]
	text, _ := r.Value("password_hash")
	if mapped && (text == "" || text == "*" || iam.Unusable(text)) {
		return iam.UnusableHash
	}
	return r.hash("password_hash")
}

// named reads the name of a role or scope.
func (r *Row) named() string {
	name, reason := r.Table.nameOf(r.must("name"))
	if r.ownName != "" && r.ownName != name {
		name, reason = r.ownName, "was changed to \""+r.ownName+"\", because another "+r.Table.Spec.Kind+" has the same name. This keeps their members and permissions apart"
	}
	r.keep("name", reason)
	return name
}

// AppAdmin is the name that an application's role admin gets if it must not administer Keystone.
const AppAdmin = importfile.AppAdmin

const allowAdministrators = "put \"administrators: true\" in a mapping file (see keystone import mapping)"

// nameOf returns the name that a role, scope or group gets in Keystone, and the reason if that differs from its name in
// the source.
func (t *Table) nameOf(text string) (name, reason string) {
	if t.Spec == schema.Groups {
		return tidyGroupName(text)
	}
	if t.Spec == schema.Roles && t.Elsewhere && text == iam.RoleAdmin {
		return AppAdmin, "the role " + iam.RoleAdmin + " was renamed to " + AppAdmin + ", so that it gives no administrative rights in Keystone. " +
			"To keep the name and grant those rights, " + allowAdministrators
	}
	return importfile.TidyName(text, t.Spec.Kind, t.Spec.NameForm())
}

// superuser tells whether the user has all rights here.
func (r *Row) superuser() bool {
	is := r.flag("is_superuser", false)
	if is && r.Table.Elsewhere {
		r.keep("is_superuser", "the user was not made a superuser, because a superuser has all rights in Keystone. To grant those rights, "+allowAdministrators)
		return false
	}
	return is
}

// id reads the row's own key or a foreign key, and returns it as a cluster ID.
func (r *Row) id(name string, of *schema.Table) string {
	text, ok := r.Value(name)
	if !ok {
		r.refuse(name, "is null, but a value is required")
		return ""
	}
	return r.Table.IDOf(of, text).String()
}

// flag reads a boolean. If the source lacks the column, it returns the argument otherwise. An unreadable value counts
// as false, which grants no access and no permission.
func (r *Row) flag(name string, otherwise bool) bool {
	if _, present := r.Table.At[name]; !present {
		return otherwise
	}

	text, ok := r.Value(name)
	if !ok {
		r.keep(name, "is null, and counts as false")
		return false
	}

	switch strings.ToLower(strings.TrimSpace(text)) {
	case "t", "true", "1", "y", "yes", "on":
		return true
	case "f", "false", "0", "n", "no", "off", "":
		return false
	}

	if name == "is_active" && !r.out {
		r.guessed = append(r.guessed, name)
	}

	r.keep(name, "is not a valid boolean value, so Keystone treats it as false")
	return false
}

// set is like flag, but also accepts a time column such as email_verified_at, which counts as true unless it is null.
func (r *Row) set(name string) bool {
	if at, present := r.Table.At[name]; present {
		if a, _ := r.Table.Relation.Find(r.Table.Columns[at]); a.Category == "D" {
			return !r.null[at]
		}
	}
	return r.flag(name, false)
}

// number reads a whole number; 0 stands for none.
func (r *Row) number(name string) int64 {
	text, ok := r.Value(name)
	if !ok {
		return 0
	}

	whole, rest, _ := strings.Cut(text, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || strings.Trim(rest, "0") != "" || n < 0 {
		r.keep(name, "is not a whole number, and was left out")
		return 0
	}
	return n
}

// layouts are how PostgreSQL writes instants under DateStyle ISO, with and without a zone.
var layouts = []string{"2006-01-02 15:04:05.999999999Z07", "2006-01-02 15:04:05.999999999Z07:00", "2006-01-02 15:04:05.999999999", time.RFC3339Nano, time.DateOnly}

// readTime parses a time. The zero time stands for none, and a time without a zone is in UTC.
func readTime(text string) (t time.Time, ok bool) {
	switch text {
	case "infinity":
		return farAway, true
	case "-infinity", "":
		return time.Time{}, true
	}

	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil && t.Year() >= 1 && t.Year() <= 9999 {
			return t.UTC(), true
		}
	}

	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 { // seconds or milliseconds since 1970
		if n > 100_000_000_000 {
			n /= 1000
		}
		if t := time.Unix(n, 0).UTC(); n > 0 && t.Year() <= 9999 {
			return t, true
		}
		return time.Time{}, n == 0
	}
	return time.Time{}, false
}

// farAway is what PostgreSQL calls infinity, as in a lock without an end.
var farAway = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// time reads the time of a past event. Impossible times are left out.
func (r *Row) time(name string) time.Time {
	text, ok := r.Value(name)
	if !ok {
		return time.Time{}
	}

	t, ok := readTime(text)
	if !ok {
		r.keep(name, "is not a valid date or time, and was left out")
		return time.Time{}
	}

	at, reason := iam.TidyTime(iam.TimeOf(t), iam.Now())
	if !t.IsZero() && t.Year() > 1 { // many systems use the year 1 for "none"
		r.keep(name, reason)
	}
	if at == 0 {
		return time.Time{}
	}
	return t
}

// until reads the end of a lock. An unreadable value locks the account indefinitely.
func (r *Row) until(name string) time.Time {
	text, ok := r.Value(name)
	if !ok {
		return time.Time{}
	}

	t, ok := readTime(text)
	if !ok {
		r.keep(name, "is not a valid time, so the account is locked indefinitely")
		r.guessed = append(r.guessed, name)
		return farAway
	}

	if iam.TimeOf(t) < 0 {
		return time.Time{}
	}
	return t
}

// Scope converts a row of scopes.
func (r *Row) Scope() api.ImportScope {
	return api.ImportScope{
		ID:          r.id("id", schema.Scopes),
		Name:        r.named(),
		Description: r.text("description"),
		Resource:    r.text("resource"),
		Action:      r.extension.Action,
		CreatedAt:   r.time("created_at"),
		UpdatedAt:   r.time("updated_at"),
	}
}

// Role converts a row of roles.
func (r *Row) Role() api.ImportRole {
	name, description := r.named(), r.text("description")
	if original, _ := r.Value("name"); description == "" && name != original && name != AppAdmin {
		description, _ = iam.TidyText(original, 255) // so that people recognize it
	}

	var details api.RoleDetails
	r.decode("details", r.extension.Details, &details)
	return api.ImportRole{
		ID:          r.id("id", schema.Roles),
		Name:        name,
		Description: description,
		Scopes:      r.names,
		RoleDetails: details,
		CreatedAt:   r.time("created_at"),
		UpdatedAt:   r.time("updated_at"),
	}
}

// User converts a row of users.
func (r *Row) User() api.ImportUser {
	u := api.ImportUser{
		ID:                r.id("id", schema.Users),
		ExternalID:        r.key(),
		PasswordHash:      r.passwordHash(),
		ProfileChange:     r.profile(),
		Active:            r.flag("is_active", true),
		Verified:          r.verified(),
		Superuser:         r.superuser(),
		Roles:             r.names,
		LockedUntil:       r.until("locked_until"),
		LastLogin:         r.time("last_login"),
		PasswordChangedAt: r.time("password_changed_at"),
		CreatedAt:         r.time("created_at"),
		UpdatedAt:         r.time("updated_at"),
		Apps:              r.apps,
		Identities:        r.identities,
	}

	r.logins(&u)
	r.extendUser(&u)
	r.addTimes(&u)
	u.Active = r.doubtStatus(u.Active)
	u.UnreadableFields = r.guessed
	u.HasFactor = u.HasFactor || r.hadFactor
	u.Suspended = u.Suspended && !r.out
	u.AwaitsFactor = u.AwaitsFactor || r.needsFactor
	u.MustChangePassword = u.MustChangePassword || r.mustChange

	if r.needsFactor && len(r.apps) == 0 {
		r.keep(schema.Apps.Name, "the user needs a second factor, but has no authenticator app to import. To let the user set one up, run keystone user setup-code USER")
	}
	return u
}

// profile reads a user's profile.
func (r *Row) profile() api.ProfileChange {
	given := func(name string) *string {
		if text := r.text(name); text != "" {
			return &text
		}
		return nil
	}

	var c api.ProfileChange
	if r.extension.Profile != "" && json.Unmarshal([]byte(r.extension.Profile), &c) != nil {
		c = api.ProfileChange{}
		r.keep("profile", "was left out, because it does not contain a valid profile in JSON")
	}

	c.FirstName, c.LastName, c.DisplayName, c.Bio = given("first_name"), given("last_name"), given("display_name"), given("bio")
	return r.withNamedFields(c)
}

// key returns the row's key in the source, or "" if that key is a UUID.
func (r *Row) key() string {
	text, ok := r.Value("id")
	if _, err := iam.ParseID(text); err == nil || !ok {
		return ""
	}
	text, reason := iam.TidyText(text, iam.MaxExternalID)
	r.keep("id", reason)
	return text
}

// verified tells whether all columns that concern verification agree that the email address is verified.
func (r *Row) verified() bool {
	if _, present := r.Table.At["is_verified"]; present {
		return r.set("is_verified") && !r.unverified
	}
	return !r.unverified && r.Table.unverified != "false"
}

// logins sets a user's username and email address. The source needs only one of the two.
func (r *Row) logins(u *api.ImportUser) {
	id, _ := iam.ParseID(u.ID)
	username, hasName := r.Value("username")
	email, _ := r.Value("email")
	username, email = strings.TrimSpace(username), strings.TrimSpace(email)
	if username == "" && email == "" {
		r.refuse("username", "is missing, and the email address is missing too")
		return
	}

	address, reason := iam.TidyEmail(email, id)
	if email == "" {
		reason = "is missing, so the user has no email address until you set one"
	}

	u.Email = address
	if address == "" {
		u.Verified = false
		r.keep("email", reason)
	}

	if username == "" && reason == "" {
		username = email
		if hasName {
			r.keep("username", "is missing, so the email address is used as the username")
		}
	}

	u.Username, reason = iam.TidyUsername(username, id)
	r.keep("username", reason)
	r.unshadow(u, id)
}

// unshadow changes a disabled user's username or email address if an active user has it too.
func (r *Row) unshadow(u *api.ImportUser, id iam.ID) {
	key, _ := r.Value("id")
	for _, name := range r.Table.shadowed[key] {
		const reason = "this disabled user has the same %s as an active user. The end of the disabled user's ID is added to it, as in %s"
		if name == "username" {
			u.Username = iam.OtherUsername(u.Username, id)
			r.keep(name, fmt.Sprintf(reason, "username", "ada-1a2b3c4d"))
			continue
		}

		u.Email, u.Verified = iam.OtherEmail(u.Email, id), false
		r.keep(name, fmt.Sprintf(reason, "email address", "ada+1a2b3c4d@example.org"))
	}
}

// Client converts a row of clients.
func (r *Row) Client() api.ImportClient {
	c := iam.Client{
		ClientID:        r.mustText("client_id"),
		Name:            r.text("name"),
		Description:     r.text("description"),
		Type:            iam.ClientType(strings.ToLower(r.text("client_type"))),
		Active:          r.flag("is_active", true) && !r.out,
		Trusted:         r.flag("is_trusted", false),
		AccessLifetime:  r.number("access_token_lifetime"),
		RefreshLifetime: r.number("refresh_token_lifetime"),
		RatePerMinute:   r.number("rate_limit_per_minute"),
		RatePerHour:     r.number("rate_limit_per_hour"),
		AllowedIPs:      ranges(r.text("allowed_ips")),
		ContactEmail:    r.text("contact_email"),
		WebsiteURL:      r.text("website_url"),
		WebhookURL:      r.text("webhook_url"),
		TotalRequests:   r.number("total_requests"),
	}
	if c.Type == "" {
		c.Type = iam.Confidential
	}

	r.notes = append(r.notes, iam.TidyClient(&c, iam.Now())...)
	return r.extendClient(api.ImportClient{
		ID:              r.id("id", schema.Clients),
		ClientID:        c.ClientID,
		SecretHash:      r.hash("client_secret_hash"),
		Name:            c.Name,
		Description:     c.Description,
		Type:            string(c.Type),
		Active:          c.Active,
		Trusted:         c.Trusted,
		Scopes:          r.names,
		AccessLifetime:  c.AccessLifetime,
		RefreshLifetime: c.RefreshLifetime,
		RatePerMinute:   c.RatePerMinute,
		RatePerHour:     c.RatePerHour,
		AllowedIPs:      c.AllowedIPs,
		ContactEmail:    c.ContactEmail,
		WebsiteURL:      c.WebsiteURL,
		WebhookURL:      c.WebhookURL,
		TotalRequests:   c.TotalRequests,
		LastUsed:        r.time("last_used"),
		CreatedAt:       r.time("created_at"),
		UpdatedAt:       r.time("updated_at"),
	})
}

func (r *Row) session() api.ImportSession {
	return api.ImportSession{
		ID:        r.id("id", schema.Tokens),
		UserID:    r.id("user_id", schema.Users),
		TokenHash: r.mustText("token_hash"),
		IssuedAt:  r.time("issued_at"),
		ExpiresAt: r.mustTime("expires_at"),
		IP:        r.text("client_ip"),
		UserAgent: r.text("user_agent"),
	}
}

func (r *Row) mustTime(name string) time.Time {
	t, ok := readTime(r.must(name))
	if !ok {
		r.refuse(name, "is not a valid date or time")
	}
	return t
}

// ranges parses a comma-separated list of IP addresses and ranges. It also accepts PostgreSQL and JSON arrays.
func ranges(text string) (all []string) {
	for _, one := range strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(", \n\t\r;{}[]\"", c) }) {
		if ip, err := netip.ParseAddr(one); err == nil && ip.Zone() == "" {
			one = netip.PrefixFrom(ip, ip.BitLen()).String()
		}
		all = append(all, one)
	}
	return all
}

// Name returns the row's ID for use in notes, truncated if it is long.
func (r *Row) Name() string {
	text, _ := r.Value("id")
	if len(text) > 100 {
		text = strings.ToValidUTF8(text[:100], "") + "…"
	}
	return strings.ToValidUTF8(text, "?")
}

// doubtStatus returns whether the user stays active. It keeps out an otherwise active user whose status is an unknown
// word.
func (r *Row) doubtStatus(active bool) bool {
	if active && r.unknownStatus {
		r.guessed = append(r.guessed, "is_active")
		r.keep("is_active", "the user's status is a word that Keystone does not know. List the values that allow sign-in under \"access\" in the mapping")
		return false
	}
	return active
}
