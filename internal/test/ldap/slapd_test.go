//go:build system && unix

package ldap_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// expectedTree is written from what the test has created, and not from Keystone's answers.
type expectedTree struct {
	ldif   strings.Builder
	names  []string
	values [][2]string // attributes with their values
}

func (x *expectedTree) add(dn string, pairs ...string) {
	x.names = append(x.names, dn)
	lines := slices.Collect(slices.Chunk(append([]string{"dn", dn, "objectClass", "top"}, pairs...), 2))
	slices.SortStableFunc(lines[1:], func(a, b []string) int { return strings.Compare(a[0], b[0]) }) // slapadd needs the values of an attribute together

	for _, pair := range lines {
		fmt.Fprintf(&x.ldif, "%s:: %s\n", pair[0], base64.StdEncoding.EncodeToString([]byte(pair[1])))
		if pair[0] != "dn" {
			x.values = append(x.values, [2]string(pair))
		}
	}

	x.ldif.WriteString("\n")
}

func (o *office) expectedTree(t *testing.T) *expectedTree {
	x, base := new(expectedTree), o.nas.Base()
	x.add(base, "objectClass", "dcObject", "objectClass", "organization", "dc", "nas", "o", "nas")
	x.add(o.nas.Service(), "objectClass", "applicationProcess", "cn", "service")
	x.add("cn=keystone-users,"+base, "objectClass", "applicationProcess", "objectClass", "posixGroup", "cn", "keystone-users", "gidNumber", "1879048192")
	x.add("ou=people,"+base, "objectClass", "organizationalUnit", "ou", "people")
	x.add("ou=groups,"+base, "objectClass", "organizationalUnit", "ou", "groups")
	around := map[string][]string{"Night Shift": {"Staff"}, "Bridge": {"Night Shift", "Staff"}}
	members := map[string][]string{}
	for n, u := range o.people {
		name, dn := u.FirstName+" "+u.LastName, o.nas.Person(u.Username)
		pairs := []string{
			"objectClass", "person", "objectClass", "organizationalPerson", "objectClass", "inetOrgPerson",
			"uid", u.Username, "cn", name, "displayName", name, "sn", u.LastName, "givenName", u.FirstName, "entryUUID", u.ID,
			"objectClass", "posixAccount", "objectClass", "ldapPublicKey", "uidNumber", fmt.Sprint(u.UIDNumber), "gidNumber", "1879048192",
			"homeDirectory", "/home/" + strings.ToLower(u.Username), "loginShell", "/bin/bash", "gecos", strings.NewReplacer(",", "", "ö", "o", "ü", "u").Replace(name),
		}
		if u.IsVerified {
			pairs = append(pairs, "mail", u.Email)
		}

		for _, group := range append(groupsOf(n), around[groupsOf(n)[0]]...) {
			pairs = append(pairs, "memberOf", o.nas.Group(group))
			members[group] = append(members[group], "member", dn, "uniqueMember", dn, "memberUid", u.Username)
		}

		x.add(dn, pairs...)
	}

	for _, group := range []string{"Staff", "Night Shift", "Bridge", "Küche", oddGroup} {
		if group != "Staff" && group != oddGroup { // hosts have their own group staff, and can't use the odd name
			members[group] = append(members[group], "objectClass", "posixGroup", "gidNumber", fmt.Sprint(got(o.admin.Group(t.Context(), group))(t).GIDNumber))
		}
		x.add(o.nas.Group(group), append([]string{"objectClass", "groupOfNames", "objectClass", "groupOfUniqueNames", "cn", group}, members[group]...)...)
	}
	return x
}

func pick[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

func (x *expectedTree) filter(rng *rand.Rand, depth int) string {
	if depth > 0 && rng.IntN(3) > 0 {
		if rng.IntN(4) == 0 {
			return "(!" + x.filter(rng, depth-1) + ")"
		}
		return "(" + pick(rng, "&", "|", "|") + x.filter(rng, depth-1) + x.filter(rng, depth-1) + ")"
	}

	pair := pick(rng, x.values...)
	name, value := pick(rng, pair[0], strings.ToLower(pair[0])), pick(rng, pair[1], pair[1], strings.ToUpper(pair[1]))
	if strings.EqualFold(name, "entryUUID") { // slapd has invented those of the other entries
		return "(" + name + "=" + value + ")"
	}

	letters := []rune(value)
	from := rng.IntN(len(letters))
	head, tail := ldap.EscapeFilter(string(letters[:from+1])), ldap.EscapeFilter(string(letters[from:]))
	whole := name + "=" + ldap.EscapeFilter(value)
	return "(" + pick(rng, whole, whole, whole, whole, name+"=*", name+"="+head+"*", name+"=*"+tail, name+">="+ldap.EscapeFilter(value),
		pick(rng, "cn=*a*l*", "cn=ada   hill", "sn=*der*", "name=ada", "uid=outsider", "memberUid=leaver", "shoeSize=9", "shoeSize=*", "objectClass=nonsense",
			"uidNumber=0", "uidNumber=x", "member=nonsense", "ou:dn:=people", "givenName:caseExactMatch:=Ada", "givenName:2.5.13.5:=ada", "surname=hill")) + ")"
}

// describe returns one line for each entry, in a form that does not depend on order or on how names are escaped.
func describe(found *ldap.SearchResult) (lines []string) {
	plain := func(text string) string {
		if !strings.ContainsAny(text, `\ü`) { // most names have only one spelling
			return text
		}
		if dn, err := ldap.ParseDN(text); err == nil && strings.HasSuffix(text, ",dc=keystone") {
			return dn.String()
		}
		return text
	}
	for _, e := range found.Entries {
		var values []string
		for _, a := range e.Attributes {
			values = append(values, a.Name)
			for _, value := range a.Values {
				values = append(values, a.Name+"="+plain(value))
			}
		}

		slices.Sort(values)
		lines = append(lines, plain(e.DN)+": "+strings.Join(values, "; "))
	}

	slices.Sort(lines)
	return lines
}

func (o *office) checkAgainstSlapd(t *testing.T) {
	x, rng := o.expectedTree(t), rand.New(rand.NewPCG(1, 2))
	keystone, slapd := o.service(t), testldap.StartSlapd(t, o.nas, x.ldif.String()).Bound(t, o.nas.Service(), o.nas.Secret)
	withEntries := 0
	for range 600 {
		r := subtree(pick(rng, x.names[0], x.names[0], x.names[0], x.names[3], x.names[4], pick(rng, x.names...)), x.filter(rng, rng.IntN(4)))
		if rng.IntN(50) == 0 {
			r.BaseDN = o.nas.Person("outsider")
		}

		r.Scope, r.TypesOnly = pick(rng, 0, 1, 2, 2, 2, 2, 3), rng.IntN(10) == 0
		r.Attributes = pick(rng, []string{"*", "memberOf"}, []string{"1.1"}, []string{"UID", "mail", "commonName"}, []string{"member", "memberOf", "hasSubordinates"})
		want, wantErr := slapd.Search(r)
		have, err := keystone.Search(r)
		if theirs, ours := describe(want), describe(have); !slices.Equal(theirs, ours) || codeOf(err) != codeOf(wantErr) {
			t.Errorf("%+v: slapd finds %d (%v), Keystone %d (%v)\n%.500s\n%.500s", r, len(theirs), wantErr, len(ours), err, strings.Join(theirs, "\n"), strings.Join(ours, "\n"))
		}

		withEntries += min(1, len(want.Entries))
	}

	if withEntries < 200 {
		t.Errorf("only %d searches found something", withEntries)
	}
}
