package accountstate

import (
	"slices"
	"strings"
	"unicode"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// This file is about the columns and attributes that an import does not read. If one of them restricts an account, ignoring it
// weakens that account, so the import stops and asks. A needless question costs little, so the patterns are generous.

// Restriction is the way in which a column seems to restrict an account. It completes the sentence "The column looks like ...".
type Restriction string

// The kinds of restrictions.
const (
	NoRestriction  Restriction = ""
	Status         Restriction = "an account status"
	SecondFactor   Restriction = "a second factor"
	PasswordRule   Restriction = "a password that is disabled or must be changed"
	PlaceOrTime    Restriction = "a limit on where or when the user may sign in"
	ShellForbidden Restriction = "a login shell that forbids logins"
)

// restrictionNames has the names of each kind, and the names that only resemble them. A pattern is tried on the name's words with
// spaces between them, so that \b finds a short word, and also on the words run together. The first matching kind counts.
var restrictionNames = []struct {
	kind         Restriction
	name, except lazyregexp.Regexp
}{
	{
		SecondFactor,
		lazyregexp.New(`(two|2|second|multi|zwei)fa[ck]tor|twofa|(two|2)step|2fa|2sv|mfa|totp|\b(is|has|uses?)?(h?otp|tfa|u2f|duo|authy)\b|^(otp|tfa)|` +
			`authenticator|webauthn|\bfido|yubi|smartcard|strongauth|^oath|ipauserauthtype|krbprincipalauthind|` +
			`^(ga|gauth|googleauth)(secret|key)|smsauth|(passkey|securitykey|clientcert|certificate)s?(required|only)|requires?(passkey|securitykey|clientcert)`),
		lazyregexp.New(`\b(last|count|counter|attempts?|sent|consumed|grace|remember|prompted|skipped|exempt|capable|digits|period|algorithm)\b|` +
			`(backup|recovery)code|numfail|customfa|mfa(cil|cult|mil|vor|vour|x)|totp(oint|rice|aid)|otpexpir|remind|dismiss|banner|nudge|eligible`),
	},
	{
		PasswordRule,
		lazyregexp.New(`(must|force|forced|require[sd]?|needs?|should)(to)?((change|reset|update|new)(password|passwd|pwd|pw)|(password|passwd|pwd|pw)(change|reset|update))|` +
			`(password|passwd|pwd|credentials?)(is)?((change|reset|update)(required|needed|forced)|(must|needs)(change|reset)|(non|not)?expired|temporary|compromised|locked)|` +
			`(password|passwd|pwd)(login|signin|auth|authentication)?(disabled|enabled|allowed)|(disable|allow)password(login|signin|auth)|` +
			`(is|has)temp(orary)?password|(sso|saml)(only|required|enforced)|(require|enforce|force)[sd]?(sso|saml)|requiredactions|` +
			`(change|reset)(password|passwd|pwd)(required|needed|(at|on)?(next|first))|(next|first)log[io]n(change|reset)(password|passwd|pwd)`),
		lazyregexp.New(`\b(last|count|token|sent)\b`),
	},
	{
		PlaceOrTime,
		lazyregexp.New(`(allowed|permitted|authori[sz]ed|whitelisted|restricted|restrict)(login|source)?(ip|host|network|cidr|subnet|countr|hour|time|service|workstation)|` +
			`(ip|host|network|address|time|login)(allowlist|whitelist|restriction)|(login|logon|signin|access)(hours|iprange|workstations)|` +
			`userworkstations|^(host|accessto|allow(ed)?from|(allow|trusted|denied|blocked)ips?|ip(ranges?|filter|acl|denylist|blacklist))$`),
		lazyregexp.New(`\blast\b`),
	},
	{ShellForbidden, lazyregexp.New(`^(login|unix|user)?shell$`), nil},
	{Status, statusName, otherStatusName},
}

var statusName = lazyregexp.New(`status|(account|user|employee)state|disab|enabled|activ|lock|suspen|expir|terminat|delet|banned|archiv|leaver|offboard|enddate|` +
	`valid(to|from|until|till|thr)|not(before|after)|denied|sperr|aktiv|austritt|frozen|revoked|retired|barred|preserved|approved$|leaving|exitdate|` +
	`departuredate|lastday|lastworkingday|contractend|accessend|blacklisted|quarantined|restricted|prohibit|\b(ban|removed|closed)\b|` +
	`(pending|needs|awaiting)approval|(can|may|allow|no|deny)(login|logon|signin)|(login|logon|signin|access)(allowed|permitted)|` + blockingPattern)

// blockingPattern matches the whole names of columns in which the value "no" is certainly not a restriction.
const blockingPattern = `^(is|has)?(account|user)?(ban|blacklisted|cancell?ed|closed|discarded|dormant|onhold|paused|quarantined|rejected|removed|` +
	`resigned|restricted|anonymi[sz]ed|(pending|needs|awaiting)approval|(prohibit|deny|no)(login|logon|signin))(at|on|date)?$|^left(at|on|date)$`

var (
	blockingName = lazyregexp.New(blockingPattern)
	// admittingName matches the whole names of columns in which the value "yes" is certainly not a restriction.
	admittingName = lazyregexp.New(`^((can|may|allow)(login|logon|signin)|(login|logon|signin|access)(allowed|permitted))$`)
)

// otherStatusName matches names that have a word for a status, but are about something other than the account.
var otherStatusName = lazyregexp.New(`password|passwd|pwd|marital|last ?([^dw ]|$)|mail|sms|2sv|mfa|twofactor|sync|clock|activity|activities|interactive|` +
	`activedirectory|licen[cs]|calendar|feature|pref|passexpir|billing|statuschange|^activat(ed|ion)(date|at|on|time)|` +
	`^msexch|^msrtcsip|accidentaldeletion|deleteditem|lockoutenabled|lockversion|token|newsletter|notification|` +
	`(subscription|onboarding|payment|online|presence)status|(code|otp|reset|verification|session)expir|^active.+id$|quota$|balance$|tickets$`)

// permissiveName matches the names of second factors and password rules under which "no" is the restriction.
var permissiveName = lazyregexp.New(`(non|not)expired|^allowpassword|^(is)?(password|passwd|pwd).*(enabled|allowed)$|(fa|factor|otp)disabled|^(disable|skip|bypass).*(fa|factor|otp)`)

// columnName is a name in lower case, with and without spaces between its words.
type columnName struct{ spaced, joined string }

// splitName finds the words in two_factor_enabled, TwoFactorEnabled and OTPSecret. It drops a remark such as [READ ONLY].
func splitName(name string) columnName {
	if at := strings.IndexAny(name, "(["); at > 0 {
		name = name[:at]
	}

	var spaced strings.Builder
	const longest = 300 // a value can be a whole photo
	letters := []rune(name[:min(len(name), longest)])
	for i, c := range letters {
		afterLower, beforeLower := i > 0 && unicode.IsLower(letters[i-1]), i+1 < len(letters) && unicode.IsLower(letters[i+1])
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			c = ' '
		} else if unicode.IsUpper(c) && (afterLower || beforeLower) {
			spaced.WriteByte(' ')
		}

		spaced.WriteRune(unicode.ToLower(c))
	}

	words := strings.Fields(spaced.String())
	return columnName{strings.Join(words, " "), strings.Join(words, "")}
}

func (n columnName) matches(pattern lazyregexp.Regexp) bool {
	return pattern != nil && (pattern.MatchString(n.joined) || pattern.MatchString(n.spaced))
}

// Column is what the name of a column or an attribute suggests.
type Column struct {
	// Suggests is the restriction that the name alone suggests. Whether the column restricts anybody depends on its values.
	Suggests Restriction

	permissive, blocking, admitting, otherStatus bool
}

// ColumnNamed judges the name of a column or an attribute, in any spelling.
func ColumnNamed(name string) Column {
	n := splitName(name)
	c := Column{
		permissive:  n.matches(permissiveName),
		blocking:    n.matches(blockingName),
		admitting:   n.matches(admittingName),
		otherStatus: n.matches(otherStatusName),
	}
	for _, known := range restrictionNames {
		if n.matches(known.name) && !n.matches(known.except) {
			c.Suggests = known.kind
			break
		}
	}
	return c
}

// Values in lower case.
var (
	offValues      = []string{"false", "f", "no", "n", "0", "off", "nein", "falsch", "non", "faux", "none", "never", "-", "disabled", "inactive", "not enrolled", "not enabled"}
	onValues       = []string{"true", "t", "yes", "y", "1", "on", "ja", "wahr", "oui", "vrai", "enabled", "active"}
	noFactorValues = []string{"password", "not registered", "not configured", "not set"}
	emptyValues    = []string{"", "null", "n/a", `\n`, "[]", "{}"}
	anywhereValues = []string{"*", "%", "all", "any", "0.0.0.0/0", strings.Repeat("ff", 21), "x'" + strings.Repeat("ff", 21) + "'"} // logonHours has a bit for each hour
)

// Restricts tells how a value in the column seems to restrict its account. A word such as "suspended" counts under almost any name.
func (c Column) Restricts(value string) Restriction {
	word := strings.ToLower(strings.TrimSpace(value))
	var harmless bool
	switch {
	case IsEmpty(word), c.Suggests == SecondFactor && slices.Contains(noFactorValues, word):
		harmless = true
	case c.Suggests == NoRestriction:
		if status := StatusOf(value, OtherColumn); !c.otherStatus && (status == Disabled || status == LockedOut) {
			return Status
		}
		return restrictionInJSON(value)
	case c.Suggests == Status && c.blocking:
		harmless = slices.Contains(offValues, word) && StatusOf(value, OtherColumn) != Disabled
	case c.Suggests == Status: // most names do not say reliably whether yes or no keeps people out
		harmless = StatusOf(value, OtherColumn) == Active || (c.admitting && slices.Contains(onValues, word))
	case c.Suggests == ShellForbidden:
		harmless = !iam.ForbidsShell(value)
	case c.permissive:
		harmless = slices.Contains(onValues, word)
	default:
		harmless = slices.Contains(offValues, word) || (c.Suggests == PlaceOrTime && slices.Contains(anywhereValues, word))
	}

	if harmless {
		return NoRestriction
	}
	return c.Suggests
}

// IsEmpty tells whether a cell is empty, or has what exports write for a missing value.
func IsEmpty(value string) bool { return slices.Contains(emptyValues, strings.ToLower(value)) }

// TrueFieldPattern captures the name of a JSON field that is true, at any depth. Go and PostgreSQL read the pattern alike.
const TrueFieldPattern = `"([^"]+)"\s*:\s*true`

var (
	trueField  = lazyregexp.New(TrueFieldPattern)
	bannedName = lazyregexp.New(`^(is)?(account|user|login)?(banned|blocked|suspended|deactivated)$|^(account|user|login)(disabled|locked)$`)
)

// TrueFieldRestricts tells how a field that is true in a JSON column seems to restrict its account. Such columns are full of
// preferences, such as darkModeEnabled, so few names count as a status.
func TrueFieldRestricts(name string) Restriction {
	if kind := ColumnNamed(name).Restricts("true"); kind != Status || splitName(name).matches(bannedName) {
		return kind
	}
	return NoRestriction
}

func restrictionInJSON(value string) Restriction {
	if !strings.HasPrefix(value, "{") {
		return NoRestriction
	}

	for _, match := range trueField().FindAllStringSubmatch(value, -1) {
		if kind := TrueFieldRestricts(match[1]); kind != NoRestriction {
			return kind
		}
	}
	return NoRestriction
}
