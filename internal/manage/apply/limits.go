package apply

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
)

// A field that an entry leaves out returns to its default. For some fields, the default admits more people or tells the
// application more. A lost line, a template without a value, or a file from before the limit was set must not have that
// effect. So only a written value lifts a limit.

// limit is a field whose default gives more access than another value.
type limit[R any] struct {
	field string // a dot selects a nested field
	none  string // the value that lifts the limit, as it is written in a file
	// isLifted compares the stored row with the planned one.
	isLifted func(old, next R) bool
}

func listLimit[R, E any](field string, of func(R) []E) limit[R] {
	return limit[R]{field, "[]", func(old, next R) bool { return len(of(old)) > 0 && len(of(next)) == 0 }}
}

func switchLimit[R any](field string, of func(R) bool) limit[R] {
	return limit[R]{field, "false", func(old, next R) bool { return of(old) && !of(next) }}
}

// admissionLimit is for allowed_roles and allowed_groups. Each list admits people, so dropping only one of the two
// admits fewer.
func admissionLimit(field string, of func(iam.Client) []iam.ID) limit[iam.Client] {
	return limit[iam.Client]{field, "[]", func(old, next iam.Client) bool { return len(of(old)) > 0 && !next.Restricted() }}
}

var clientLimits = []limit[iam.Client]{
	admissionLimit("allowed_groups", func(c iam.Client) []iam.ID { return c.AllowedGroups }),
	admissionLimit("allowed_roles", func(c iam.Client) []iam.ID { return c.AllowedRoles }),
	listLimit("allowed_ips", func(c iam.Client) []string { return c.AllowedIPs }),
	// Without audiences, the client's tokens are for the issuer, so Keystone's own API accepts them.
	listLimit("audiences", func(c iam.Client) []string { return c.Audiences }),
	listLimit("radius.certificates", func(c iam.Client) []string { return c.RADIUSSettings().Certificates }),
	switchLimit("second_factor", func(c iam.Client) bool { return c.SecondFactor }),
	switchLimit("require_pushed_authorization_requests", func(c iam.Client) bool { return c.Pushed }),
	switchLimit("dpop_bound_access_tokens", func(c iam.Client) bool { return c.BoundTokens }),
	switchLimit("tls_client_certificate_bound_access_tokens", func(c iam.Client) bool { return c.CertBound }),
	{"first_party", "true", func(old, next iam.Client) bool {
		isNoDefault := !old.ThirdPartyByDefault() || next.ThirdPartyByDefault() // a kind has another default
		return old.ThirdParty && !next.ThirdParty && isNoDefault
	}},
	{"grant_types", "[]", func(old, next iam.Client) bool {
		return old.Grants != nil && len(iam.Without(next.GrantTypes(), old.GrantTypes())) > 0
	}},
	{"limit_roles", "false", func(old, next iam.Client) bool { return old.LimitRoles && showsAllRoles(next) }},
	{"token_roles", "[]", func(old, next iam.Client) bool { return len(old.TokenRoles) > 0 && showsAllRoles(next) }},
	{"passwords", iam.PasswordsDefault, resource.LiftsPasswordLimit},
	{"workload.claims", "{}", func(old, next iam.Client) bool {
		hadConditions := old.Workload != nil && len(old.Workload.Conditions) > 0
		return hadConditions && next.Workload != nil && len(next.Workload.Conditions) == 0
	}},
}

func showsAllRoles(c iam.Client) bool { return !c.LimitRoles && len(c.TokenRoles) == 0 }

var (
	roleLimits  = limitsIn(iam.RoleFields)
	groupLimits = limitsIn(iam.GroupFields)
)

// limitsIn returns the switches and times of a table that restrict while they are set.
func limitsIn[R any](table iam.Fields[R]) (limits []limit[R]) {
	noLimit := map[iam.Direction]string{iam.IsRestriction: "false", iam.IsEndTime: "0"}

	for _, f := range table {
		if none, isLimit := noLimit[f.Is.Direction]; isLimit {
			isSet := func(row R) bool { return !f.IsSameIn(&row, new(R)) }
			limits = append(limits, limit[R]{f.Name, none, func(old, next R) bool { return isSet(old) && !isSet(next) }})
		}
	}
	return limits
}

var providerLimits = []limit[iam.Provider]{
	listLimit("organizations", func(p iam.Provider) []string { return p.Organizations }),
	{"user_filter", "(objectClass=*)", func(old, next iam.Provider) bool {
		return userFilter(old) != "" && userFilter(next) == ""
	}},
	// Without domains, the provider confirms any address.
	listLimit("domains", func(p iam.Provider) []string { return p.Domains }),
	ownerLimit("session_limit_seconds", func(l iam.OwnerLimits) int64 { return l.Sessions }),
	ownerLimit("key_limit_seconds", func(l iam.OwnerLimits) int64 { return l.Keys }),
	ownerLimit("site_limit_seconds", func(l iam.OwnerLimits) int64 { return l.Sites }),
}

// ownerLimit is a limit only while it is shorter than its default.
func ownerLimit(field string, of func(iam.OwnerLimits) int64) limit[iam.Provider] {
	byDefault := strconv.FormatInt(of(iam.OwnerLimits{}.InForce()), 10)
	return limit[iam.Provider]{field, byDefault, func(old, next iam.Provider) bool {
		return of(old.Limits.InForce()) < of(next.Limits.InForce())
	}}
}

func userFilter(p iam.Provider) string {
	if p.Directory == nil {
		return ""
	}
	return p.Directory.Filter
}

var webhookLimits = []limit[iam.Stream]{
	listLimit("events", func(s iam.Stream) []string { return s.Events }),
}

var siteProfileLimits = []limit[iam.SiteProfile]{
	switchLimit("no_passwords", func(p iam.SiteProfile) bool { return p.Definition.NoPasswords }),
	{"settings", "{}", func(old, next iam.SiteProfile) bool {
		return len(old.Definition.Settings) > 0 && len(next.Definition.Settings) == 0
	}},
}

// siteLimits don't apply to a site that names a profile, which then decides these fields.
var siteLimits = []limit[iam.Site]{
	{"no_passwords", "false", func(old, next iam.Site) bool {
		return old.NoPasswords && !next.NoPasswords && next.Profile.IsZero()
	}},
	{"settings", "{}", func(old, next iam.Site) bool {
		return len(old.Settings) > 0 && len(next.Settings) == 0 && next.Profile.IsZero()
	}},
}

// checkLimits refuses an entry that lifts a limit without saying so. written has the fields of the entry.
func (l list[R, S]) checkLimits(old stored[R, S], next R, written map[string]string) error {
	id, _ := old.row.Revision()
	refusal := iam.Invalid("", "")
	refusal.Fields = nil

	for _, one := range l.limits {
		var problem string
		switch value := nestedMember(written, one.field); {
		case value != "" && value != "null" && value != `""`:
			continue
		case id.IsZero() && value == "null" && one.none == "[]":
			problem = "has no value. List what it allows, or write [] for no limit"
		case id.IsZero() && value == `""`:
			problem = "has no value. Give it a value, or leave it out"
		case !id.IsZero() && one.isLifted(old.row, next):
			problem = one.describeOmission(l.noun, nestedMember(membersOf(old.spec), one.field))
		default:
			continue
		}
		refusal.Fields = append(refusal.Fields, iam.FieldError{Field: one.field, Message: problem})
	}

	if len(refusal.Fields) == 0 {
		return nil
	}
	return refusal
}

func (one limit[R]) describeOmission(noun, current string) string {
	keep := "add the field with its value"
	if current != "" {
		keep = "set it to " + current
	}
	return fmt.Sprintf("is missing or has no value, but the %s has this limit. "+
		"To keep the limit, %s. To lift it, set it to %s", strings.ReplaceAll(noun, "_", " "), keep, one.none)
}

// nestedMember returns the JSON text of a field, or "" if it is absent.
func nestedMember(members map[string]string, path string) string {
	outer, inner, isNested := strings.Cut(path, ".")
	if !isNested || members[outer] == "" {
		return members[outer]
	}
	return membersOf(jsontext.Value(members[outer]))[inner]
}
