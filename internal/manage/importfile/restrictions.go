package importfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// An import keeps a restriction of an account, or asks before it drops the restriction.

// doubt is a column or an attribute that is not imported, although it seems to restrict an account.
type doubt struct {
	name string
	kind accountstate.Restriction
	// isTime says that the first such value is a time.
	isTime bool
}

// judgedColumns caches the results of judgeColumn, so that a name is not judged again for each row. The cache ends with
// the helper process.
var judgedColumns sync.Map

func judgeColumn(name string) accountstate.Column {
	known, _ := judgedColumns.Load(name)
	c, found := known.(accountstate.Column)
	if !found {
		c = accountstate.ColumnNamed(name)
		judgedColumns.Store(strings.Clone(name), c)
	}
	return c
}

// doubtValue records a doubt if a value that is not imported seems to restrict the account.
func (r *row) doubtValue(name, value string) {
	if kind := judgeColumn(name).Restricts(value); kind != accountstate.NoRestriction {
		r.doubts = append(r.doubts, doubt{cmp.Or(name, "without a header"), kind, isTime(value)})
	}
}

// maxDoubts bounds the columns that one error names.
const maxDoubts = 20

// doubts collects the doubts of a whole file, so that an operator sees them all before choosing to ignore them all.
type doubts struct {
	line int // the line of the first doubt
	all  []doubt
	// stops says that the import must stop and ask. It is false if only totp_enabled is listed, because the import
	// keeps that restriction unless it is told to ignore all doubts.
	stops bool
}

func (d *doubts) add(r *row) {
	for _, one := range r.doubts {
		keepsFactor := one.kind == accountstate.SecondFactor && len(r.user.Apps) > 0
		isKnown := slices.ContainsFunc(d.all, func(d doubt) bool { return d.name == one.name && d.kind == one.kind })
		if !keepsFactor && r.refusal.Field != fieldTOTPSecret && len(d.all) < maxDoubts && !isKnown {
			d.line, d.all = cmp.Or(d.line, r.line), append(d.all, one)
			d.stops = d.stops || one.name != r.factor.enabledBy
		}
	}
}

var doubtAdvice = map[accountstate.Restriction]string{
	accountstate.SecondFactor:   "Without it, the password alone signs these people in. Map the keys of their authenticator apps to " + fieldTOTPSecret,
	accountstate.PlaceOrTime:    "Keystone limits access by groups instead. Remove these people from the file",
	accountstate.ShellForbidden: "Map it to " + fieldShell,
}

func (d *doubts) refusal() error {
	var sentences []string
	for _, one := range d.all {
		sentences = append(sentences, fmt.Sprintf("%q looks like %s, but Keystone does not recognize it. %s, or ignore it", printable(one.name), one.kind, one.advice()))
	}

	return &Error{
		Line:   d.line,
		Option: OptionIgnoreUnknownStatus,
		Reason: "the column or attribute " + strings.Join(sentences, ". Also, "),
	}
}

// setShell keeps a login shell only if it is a restriction. Hosts may lack any other shell, which would lock its user out.
func (r *row) setShell(shell string) {
	r.provided = append(r.provided, fieldAttributes+"."+accountstate.ShellAttribute)
	if accountstate.IsEmpty(shell) || !iam.ForbidsShell(shell) {
		return
	}

	shell = accountstate.RestrictedShell(shell)
	r.setAttribute(accountstate.ShellAttribute, shell)
	if (*r.user.Attributes)[accountstate.ShellAttribute] == "" {
		r.refuse(fieldShell, "can't be kept, because the user has too many attributes")
	}

	r.note(fieldShell, "is "+shell+", so the user gets no ordinary shell on Linux hosts. To change that, set an empty value for the user's attribute "+accountstate.ShellAttribute)
}

// secondFactor is what a row says about an authenticator app.
type secondFactor struct {
	key        string
	enabledBy  string // the column that says yes
	isDisabled bool
}

// setSecondFactor imports the row's authenticator app. It leaves out the key of a user who began to set up an app, but
// never turned it on. A user who has turned it on but has no key needs a setup code, as in an import from a database,
// unless the operator has chosen to import without such restrictions.
func (r *row) setSecondFactor(ignoresMissingKey bool) {
	f := r.factor
	if f.enabledBy != "" {
		r.doubts = append(r.doubts, doubt{name: f.enabledBy, kind: accountstate.SecondFactor}) // doubts.add drops this doubt if the row has a key
	}

	switch {
	case f.key == "" || strings.EqualFold(f.key, "null") || (f.isDisabled && f.enabledBy == ""):
	case isAuthenticatorKey(f.key):
		r.user.Apps = append(r.user.Apps, api.ImportApp{Secret: f.key})
	default:
		r.refuse(fieldTOTPSecret, "is not a key in Base32, so the user would lose their second factor. If the source encrypts its keys, export them decrypted")
	}

	if f.enabledBy != "" && !ignoresMissingKey && !r.refused() {
		r.requireSecondFactor()
	}
}

// requireSecondFactor is for a user who has second factors at the source. If none can be imported, the password alone must not sign in.
func (r *row) requireSecondFactor() {
	if !slices.ContainsFunc(r.user.Apps, func(app api.ImportApp) bool { return app.Secret != "" && !strings.EqualFold(app.Type, "hotp") }) {
		r.user.AwaitsFactor = true
		r.note("authenticator_apps", "the user needs a second factor, but has no authenticator app to import. To let the user set one up, run keystone user setup-code USER")
	}
}

func isAuthenticatorKey(text string) bool {
	const alphabet, shortest, longest = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 16, 104
	key := strings.TrimRight(strings.ToUpper(strings.ReplaceAll(text, " ", "")), "=")
	return len(key) >= shortest && len(key) <= longest && strings.Trim(key, alphabet) == ""
}

func (r *row) setFactorSwitch(header, value string) {
	if judgeColumn(fieldTOTPEnabled).Restricts(value) != accountstate.NoRestriction {
		r.factor.enabledBy = header
	} else if value != "" {
		r.factor.isDisabled = true
	}
}
