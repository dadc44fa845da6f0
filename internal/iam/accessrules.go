package iam

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// AccessRules say who may use an application, and which extra claims it gets. The zero value admits
// everybody but outsiders.
type AccessRules struct {
	// A user needs one of the AllowedRoles or AllowedGroups. The id of a missing role or group admits nobody.
	AllowedRoles  []ID    `cbor:"70,keyasint,omitempty"`
	AllowedGroups []ID    `cbor:"71,keyasint,omitempty"`
	SecondFactor  bool    `cbor:"72,keyasint,omitempty"`
	Claims        []Claim `cbor:"73,keyasint,omitempty" audit:"values"` // sorted by name

	// The holders of AdmittedRoles and the members of AdmittedGroups may use the application, even if they are
	// outsiders. Unlike the allowed ones, these lists keep nobody else out.
	AdmittedRoles  []ID `cbor:"191,keyasint,omitempty"`
	AdmittedGroups []ID `cbor:"192,keyasint,omitempty"`

	// KeycloakTokens gives the application's tokens the claims and the form of Keycloak's.
	KeycloakTokens bool `cbor:"390,keyasint,omitempty"`
	// The application learns only of the TokenRoles if there are some, or if LimitRoles is set.
	LimitRoles   bool       `cbor:"391,keyasint,omitempty"`
	TokenRoles   []ID       `cbor:"392,keyasint,omitempty"`
	ServiceRoles []ID       `cbor:"393,keyasint,omitempty"` // roles in the client's own KeycloakTokens; they give no scopes
	RoleNames    []RoleName `cbor:"394,keyasint,omitempty"` // exceptions to SplitRoleName, sorted by role

	// RADIUS is among the rules because its attributes name groups. It is shared, and must not be changed in place.
	RADIUS *RADIUSOptions `cbor:"530,keyasint,omitempty"`

	// The members of SudoGroup, and of the groups inside it, may use sudo on the hosts of a Linux client. Zero: nobody.
	SudoGroup ID `cbor:"631,keyasint,omitzero"`
}

// Claim defines one claim of an application. Its value comes from the matching cases in When, then from the source in
// From, and otherwise from Value.
type Claim struct {
	Name  string      `cbor:"1,keyasint" audit:"-"`
	From  string      `cbor:"2,keyasint,omitempty"` // one of ClaimSources, or AttributeSource and a name
	When  []ClaimCase `cbor:"3,keyasint,omitempty"`
	Value string      `cbor:"4,keyasint,omitempty" audit:"secret"` // a proxy may pass it on as a shared secret
	Type  string      `cbor:"5,keyasint,omitempty"`                // "" = the type depends on From
	// Nested splits the name at its dots into nested objects.
	Nested bool `cbor:"390,keyasint,omitempty"`
}

// ClaimCase is the value of a claim for the holders of a role, or for the members of a group.
type ClaimCase struct {
	Role  ID     `cbor:"1,keyasint,omitzero"`
	Group ID     `cbor:"2,keyasint,omitzero"`
	Value string `cbor:"3,keyasint"`
}

// The types of claims.
const (
	ClaimString  = "string"
	ClaimList    = "list"
	ClaimBoolean = "boolean"
	ClaimNumber  = "number"
)

// Limits of access rules.
const (
	// MaxRestrictedClients bounds the clients whose tokens one change of a group can revoke.
	MaxRestrictedClients = 500
	MaxAllowed           = 100 // roles, and as many groups
	MaxClaims            = 30
	maxClaimCases        = 100 // of all claims together
	maxClaimValue        = 255 // characters
)

// AttributeSource is the prefix of a claim source that names a user attribute.
const AttributeSource = "attributes."

// ClaimSources are the claim sources with fixed names.
var ClaimSources = []string{
	"id", "roles", "groups", "preferred_username", "name", "given_name", "family_name", "email", "email_verified", "phone_number", "locale",
	SourceRealmRoles, SourceDirectGroups, SourceDirectGroupNames,
}

// reservedClaims are the claims that protocols and verifiers use to determine a token's type, owner and permissions.
var reservedClaims = strings.Fields(`iss sub aud exp iat nbf jti azp nonce at_hash c_hash s_hash sid auth_time acr amr cnf act may_act
	events sub_id sub_jwk _claim_names _claim_sources authorization_details active token_type client_id scope scopes scp roles username
	email email_verified phone_number phone_number_verified is_superuser type typ client_gen epoch partial from`)

var (
	claimNameForm = lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_.:/#-]{0,199}$`)
	numberForm    = regexp.MustCompile(`^-?(0|[1-9][0-9]{0,14})$`) // small enough to be exact in every JSON parser
	decimalForm   = regexp.MustCompile(`^-?(0|[1-9][0-9]{0,14})\.[0-9]{1,15}$`)
)

// Restricted tells whether only some people may use the application.
func (a AccessRules) Restricted() bool { return len(a.AllowedRoles)+len(a.AllowedGroups) > 0 }

// NamesPeople tells whether a role or group decides if somebody may use the application.
func (a AccessRules) NamesPeople() bool {
	return a.Restricted() || len(a.AdmittedRoles)+len(a.AdmittedGroups) > 0
}

// NamedRoles returns the roles that open the application.
func (a AccessRules) NamedRoles() []ID {
	return SortedIDs(slices.Concat(a.AllowedRoles, a.AdmittedRoles))
}

// NamedGroups returns the groups that open the application.
func (a AccessRules) NamedGroups() []ID {
	return SortedIDs(slices.Concat(a.AllowedGroups, a.AdmittedGroups))
}

// Named returns the roles and groups that open the application.
func (a AccessRules) Named() []ID {
	return slices.Concat(a.AllowedRoles, a.AllowedGroups, a.Admitted())
}

// Admitted returns the AdmittedRoles and the AdmittedGroups.
func (a AccessRules) Admitted() []ID { return slices.Concat(a.AdmittedRoles, a.AdmittedGroups) }

// Names tells whether a role or group opens the application.
func (a AccessRules) Names(id ID) bool {
	return slices.Contains(a.AllowedRoles, id) || slices.Contains(a.AllowedGroups, id) ||
		slices.Contains(a.AdmittedRoles, id) || slices.Contains(a.AdmittedGroups, id)
}

// HasAccessRules tells whether any rule is set.
func (a AccessRules) HasAccessRules() bool {
	return a.NamesPeople() || a.SecondFactor || len(a.Claims) > 0 || a.hasRoleRules() || a.RADIUS != nil || !a.SudoGroup.IsZero()
}

// References returns the roles and the groups that the rules name, each sorted.
func (a AccessRules) References() (roles, groups []ID) {
	roles = slices.Concat(a.AllowedRoles, a.AdmittedRoles, a.TokenRoles, a.ServiceRoles)
	groups = slices.Concat(a.AllowedGroups, a.AdmittedGroups, a.RADIUSSettings().Groups(), a.SudoGroups())
	for _, named := range a.RoleNames {
		roles = append(roles, named.Role)
	}

	for _, claim := range a.Claims {
		for _, c := range claim.When {
			if c.Group.IsZero() {
				roles = append(roles, c.Role)
			} else {
				groups = append(groups, c.Group)
			}
		}
	}
	return SortedIDs(roles), SortedIDs(groups)
}

// WithReferences returns the rules with each role and group replaced.
func (a AccessRules) WithReferences(replace func(ID) ID) AccessRules {
	each := func(ids []ID) (out []ID) {
		for _, id := range ids {
			out = append(out, replace(id))
		}
		return SortedIDs(out)
	}

	a.AllowedRoles, a.AllowedGroups = each(a.AllowedRoles), each(a.AllowedGroups)
	a.AdmittedRoles, a.AdmittedGroups = each(a.AdmittedRoles), each(a.AdmittedGroups)
	a.Claims = slices.Clone(a.Claims)
	a.TokenRoles, a.ServiceRoles = each(a.TokenRoles), each(a.ServiceRoles)
	a.RoleNames = slices.Clone(a.RoleNames)
	for i, named := range a.RoleNames {
		a.RoleNames[i].Role = replace(named.Role)
	}

	a.RoleNames = SortedRoleNames(a.RoleNames)
	a.RADIUS = a.RADIUS.withGroups(replace)
	if !a.SudoGroup.IsZero() {
		a.SudoGroup = replace(a.SudoGroup)
	}

	for i := range a.Claims {
		cases := slices.Clone(a.Claims[i].When)
		for j, c := range cases {
			if c.Group.IsZero() {
				cases[j].Role = replace(c.Role)
			} else {
				cases[j].Group = replace(c.Group)
			}
		}

		a.Claims[i].When = cases
	}
	return a
}

// SortedIDs returns the ids sorted and without duplicates, so that equal sets have the same encoding. It returns nil
// for an empty list.
func SortedIDs(ids []ID) []ID {
	if len(ids) == 0 {
		return nil
	}
	sorted := slices.Clone(ids)
	slices.SortFunc(sorted, func(a, b ID) int { return bytes.Compare(a[:], b[:]) })
	return slices.Compact(sorted)
}

// narrowsAccess tells whether somebody may have lost the right to use a client.
func narrowsAccess(old, next *Client) bool {
	if next.Restricted() {
		return !old.Restricted() || losesAny(old.Named(), next.Named())
	}
	return losesAny(old.Admitted(), next.Named())
}

// AdmitsFewer tells whether a change of a client's access rules may exclude somebody who has a session. It leaves out
// the outsiders who lose a client whose limit is lifted; see access.ShutsOutOutsiders.
func AdmitsFewer(old, next *Client) bool {
	return narrowsAccess(old, next) || (next.SecondFactor && !old.SecondFactor)
}

func (a AccessRules) checkAccessRules() error {
	cases, headers := 0, map[string]bool{}
	for _, c := range a.Claims {
		if err := c.check(); err != nil {
			return err
		}

		header := Fold(c.Header())
		if headers[header] {
			return Invalid("claims", "has two claim names that differ only in letter case or punctuation: rename one of the claims")
		}

		cases += len(c.When)
		headers[header] = true
	}

	if err := cmp.Or(
		when(len(a.AllowedRoles) > MaxAllowed, "allowed_roles", "must have at most %d entries", MaxAllowed),
		when(len(a.AllowedGroups) > MaxAllowed, "allowed_groups", "must have at most %d entries", MaxAllowed),
		when(len(a.Admitted()) > MaxAllowed, "admit", "must have at most %d entries", MaxAllowed),
		when(len(a.Claims) > MaxClaims || cases > maxClaimCases, "claims", "must have at most %d entries. "+
			"All entries together can have at most %d conditions in their \"when\" lists", MaxClaims, maxClaimCases),
	); err != nil {
		return err
	}
	return a.checkNesting()
}

func (c Claim) check() error {
	if !claimNameForm.MatchString(c.Name) {
		return Invalid("claims", "must have claim names of 1 to 200 characters. Use only letters, digits and _ . : / # -")
	}

	field := "claims." + c.Name
	attribute, isAttribute := strings.CutPrefix(c.From, AttributeSource)
	switch {
	case slices.Contains(reservedClaims, Fold(c.Name)):
		return Invalid(field, "uses a reserved name: choose another name for the claim")
	case c.From == "" && c.Value == "" && len(c.When) == 0:
		return Invalid(field, "must set at least one of these fields: \"from\" to copy user data, \"when\" to choose a value by role or group, or \"value\" for a fixed value")
	case c.From != "" && !slices.Contains(ClaimSources, c.From) && !c.hasKeycloakSource() && !(isAttribute && attributeForm.MatchString(attribute)):
		return Invalid(field, "has an unknown source (the field \"from\"). Use attributes.NAME, client_roles.CLIENT, or one of these values: %s. "+
			"For a fixed value, write {\"value\": \"…\"}", strings.Join(ClaimSources, ", "))
	case !slices.Contains([]string{"", ClaimString, ClaimList, ClaimBoolean, ClaimNumber}, c.Type):
		return Invalid(field, "must have the type \"string\", \"list\", \"boolean\" or \"number\"")
	}

	for _, one := range c.When {
		if one.Role.IsZero() == one.Group.IsZero() || one.Value == "" {
			return Invalid(field, "has an invalid entry in its field \"when\". "+
				`Write each entry as {"role": "…", "value": "…"} or {"group": "…", "value": "…"}`)
		}
		if err := c.checkValue(field, one.Value); err != nil {
			return err
		}
	}
	return c.checkValue(field, c.Value)
}

func (c Claim) checkValue(field, value string) error {
	return cmp.Or(CheckText(field, value, maxClaimValue), when(value != "" && !c.Takes(value), field, "must have values that match the claim's type. The type \"boolean\" needs true or false, and the type \"number\" needs a whole number"))
}

// Takes tells whether value is valid in the claim's own definition. Read reads a person's value.
func (c Claim) Takes(value string) bool {
	switch c.Type {
	case ClaimBoolean:
		return value == "true" || value == "false"
	case ClaimNumber:
		return numberForm.MatchString(value)
	}
	return value != ""
}

// Header is the header in which proxies get the claim. Punctuation becomes hyphens: nginx drops headers with underscores.
func (c Claim) Header() string {
	return "X-Auth-Claim-" + strings.Map(func(r rune) rune {
		if strings.ContainsRune("_.:/#", r) {
			return '-'
		}
		return r
	}, c.Name)
}

// AdmitsMore tells whether a change of the allowed roles and groups may open a client to more people.
func AdmitsMore(old, next *Client) bool {
	added := len(Without(next.AllowedRoles, old.Named())) + len(Without(next.AllowedGroups, old.Named()))
	return old.Restricted() && (added > 0 || !next.Restricted())
}

// AdmitsOthers tells whether a change admits a role or group that did not open the client before.
func AdmitsOthers(old, next *Client) bool { return len(Without(next.Admitted(), old.Named())) > 0 }
