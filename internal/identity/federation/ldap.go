package federation

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

const (
	// ldapPatience is the total time that one server of a directory gets for one login.
	ldapPatience = 3 * time.Second
	// maxName bounds the bytes of a name that directories are asked for.
	maxName = 255
)

// The library allocates as much memory as the first bytes of a response announce, so that size must be limited.
func init() { ber.MaxPacketLengthBytes = 1 << 20 }

// Person identifies the user to look up in a directory.
type Person struct {
	Name    string // as it was entered
	Subject string // the subject that the entry must have; "" = anybody of that name
}

// Found is what the entry of a person says.
type Found struct {
	Identity
	Roles         []iam.ID // that the groups of the person stand for
	Subgroups     string   // see iam.Link
	InNoGroup     bool     // the provider uses groups, and none was found
	HidesDisabled bool     // the entry may be disabled without showing it
	// Emails and Usernames are all that the entry has. Identity has the first of each, but servers may list them in any order.
	Emails, Usernames []string
	Stamp             iam.PasswordStamp
	Posix             iam.PosixChoice // its uidNumber and gidNumber
	Shell             string          // its loginShell
	// Cause says why a password was not accepted. Only administrators may learn it.
	Cause iam.Cause

	storedPassword string // see storedPassword
}

// CheckPassword asks a directory of the kind iam.ProviderLDAP whether a password is right. ok is false if the password
// is wrong or there is no such person, and both cases take the same time. The error is one sentence for the operator.
func (s *Service) CheckPassword(ctx context.Context, p iam.Provider, who Person, password string) (found Found, ok bool, err error) {
	// Directories treat a bind without a password as anonymous, and accept it (RFC 4513 §5.1.2).
	if password == "" || who.Name == "" || len(who.Name) > maxName {
		return found, false, nil
	}
	err = s.askDirectoryForCaller(ctx, p, ldapPatience, func(d *directory) (err error) {
		found, ok, err = s.checkPassword(d, who, password)
		return err
	})
	return found, ok && err == nil, err
}

func (s *Service) checkPassword(d *directory, who Person, password string) (found Found, ok bool, err error) {
	entries, err := d.findEntries(who)
	if err != nil {
		return found, false, err
	}

	switch len(entries) {
	case 0:
		found.Cause = iam.CauseNotInDirectory
	case 1:
		found.Cause = iam.CauseDirectoryRefused
	default:
		found.Cause = iam.CauseDirectoryAmbiguous
		s.Log.Warn("a sign-in was refused", "provider", d.Name, "error", errAmbiguous(entries))
	}

	dn := "cn=" + rand.Text() + "," + d.Directory.Base // a made-up entry, so that an unknown name takes as long
	if len(entries) == 1 {
		dn = entries[0].DN
	} else {
		password = rand.Text() // it may be a local password, after a mistyped name
	}

	err = d.conn.Bind(dn, password)
	switch {
	case refusesPerson(err) || err == nil && len(entries) != 1:
		// This check also runs after a wrong password. Otherwise the timing would reveal who has an entry.
		if d.Directory.Filter != "" && d.bind() == nil && d.filterMatchesNobody() {
			return found, false, errNoMatch
		}
		return found, false, nil
	case err != nil:
		return found, false, explainLDAP(err)
	case disabledBy(entries[0], s.Now().Std()) != "", unreadableBy(entries[0], s.Now().Std()) != "": // not every server looks at all of these
		return Found{Cause: iam.CauseLeftDirectory}, false, nil
	}

	if d.needsGroups() {
		if err := d.bind(); err != nil { // the person may not be allowed to read them
			return found, false, err
		}
	}

	found, err = d.describe(entries[0])
	return found, err == nil, err
}

func errAmbiguous(entries []*ldap.Entry) error {
	var names []string
	for _, e := range entries {
		names = append(names, strconv.Quote(e.DN))
	}
	return fmt.Errorf("several directory entries have the same name (%s). Narrow the base DN or the filter", strings.Join(names, ", "))
}

// refusesPerson tells whether a directory does not let somebody in: for the password, or because the account is locked or disabled.
func refusesPerson(err error) bool {
	return ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax,
		ldap.LDAPResultInappropriateAuthentication, ldap.LDAPResultUnwillingToPerform, ldap.LDAPResultConstraintViolation)
}

// The attributes that identify an entry permanently: one for Active Directory, and one for all other directories (RFC
// 4530).
const (
	attributeGUID = "objectGUID"
	attributeUUID = "entryUUID"
)

// attributeNames are those that hold what people enter as their name.
var attributeNames = []string{"uid", "sAMAccountName", "userPrincipalName", "mail"}

// personAttributes are all that are read of a person.
var personAttributes = slices.Concat(attributeNames, membershipAttributes, accountstate.Attributes(), passwordTimes, entryTimes,
	[]string{attributeGUID, attributeUUID, attributePassword, "givenName", "sn", "displayName", "cn", "uidNumber", "loginShell"})

// maxNamesakes bounds the entries that are read for one name.
const maxNamesakes = 5

// findEntries returns the entries that could be the person's. The person is identified only if there is exactly one.
func (d *directory) findEntries(who Person) ([]*ldap.Entry, error) {
	filter := ""
	for _, attribute := range attributeNames {
		filter += "(" + attribute + "=" + ldap.EscapeFilter(who.Name) + ")"
	}

	filter = "(|" + filter + ")"
	attribute, value, linked := strings.Cut(who.Subject, ":")
	if linked {
		filter = fmt.Sprintf("(%s=%s)", attribute, escapedID(attribute, value))
	}

	result, err := d.conn.Search(searchFor(d.Provider, filter, maxNamesakes, personAttributes...))
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) && result != nil && len(result.Entries) > 1:
		return result.Entries, nil
	case err != nil:
		return nil, explainLDAP(err)
	case len(result.Entries) == 1 && !linked && !goesBy(result.Entries[0], who.Name):
		return nil, nil
	}
	return result.Entries, nil
}

// goesBy reports whether the entry has the name as it was entered, ignoring letter case. Directories also ignore blanks
// and invisible characters, and each such spelling would get its own count of wrong passwords.
func goesBy(e *ldap.Entry, name string) bool {
	plain := func(s string) string { return iam.Fold(secret.Normal(s)) }
	return slices.ContainsFunc(attributeNames, func(attribute string) bool {
		return slices.ContainsFunc(e.GetEqualFoldAttributeValues(attribute), func(value string) bool { return plain(value) == plain(name) })
	})
}

// searchFor builds a search for the entries that match both filter and the provider's own filter. most limits the
// number of results.
func searchFor(p iam.Provider, filter string, most int, attributes ...string) *ldap.SearchRequest {
	if p.Directory.Filter != "" {
		filter = "(&" + filter + p.Directory.Filter + ")"
	}
	return ldap.NewSearchRequest(p.Directory.Base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, most, int(ldapPatience.Seconds()), false, filter, attributes, nil)
}

// escapedID escapes an entry's ID for use in a filter. Active Directory's IDs have 16 bytes, which Keystone stores as
// hexadecimal digits.
func escapedID(attribute, value string) string {
	if attribute != attributeGUID {
		return ldap.EscapeFilter(value)
	}
	var b strings.Builder
	for i := 0; i+1 < len(value); i += 2 {
		b.WriteString(`\` + ldap.EscapeFilter(value[i:i+2]))
	}
	return b.String()
}

// identityOf returns the identity in an entry. A directory's email addresses count as verified, because whoever runs
// the directory assigns them.
func identityOf(e *ldap.Entry) (Identity, error) {
	i := Identity{
		Email:       strings.TrimSpace(e.GetEqualFoldAttributeValue("mail")),
		Verified:    true,
		Username:    cmp.Or(e.GetEqualFoldAttributeValue("uid"), e.GetEqualFoldAttributeValue("sAMAccountName")),
		FirstName:   e.GetEqualFoldAttributeValue("givenName"),
		LastName:    e.GetEqualFoldAttributeValue("sn"),
		DisplayName: cmp.Or(e.GetEqualFoldAttributeValue("displayName"), e.GetEqualFoldAttributeValue("cn")),
	}
	if guid := e.GetEqualFoldRawAttributeValue(attributeGUID); len(guid) > 0 {
		i.Subject = attributeGUID + ":" + fmt.Sprintf("%x", guid)
	} else if id := e.GetEqualFoldAttributeValue(attributeUUID); id != "" {
		i.Subject = attributeUUID + ":" + id
	}

	if i.Subject == "" || len(i.Subject) > iam.MaxSubject {
		return i, errNoIDs
	}
	return i, nil
}

// describe reads an entry. It also looks up the person's groups if the provider uses groups.
func (d *directory) describe(e *ldap.Entry) (found Found, err error) {
	found.Stamp, found.storedPassword = passwordStamp(e), storedPassword(e)
	found.Posix = iam.PosixChoice{Number: posixNumber(e, "uidNumber"), PrimaryGroup: posixNumber(e, attributeGID)}
	found.HidesDisabled = hidesDisabled(e)
	found.Shell = strings.TrimSpace(e.GetEqualFoldAttributeValue("loginShell"))
	found.Emails = e.GetEqualFoldAttributeValues("mail")
	found.Usernames = slices.Concat(e.GetEqualFoldAttributeValues("uid"), e.GetEqualFoldAttributeValues("sAMAccountName"))
	if found.Identity, err = identityOf(e); err != nil || !d.needsGroups() {
		return found, err
	}

	groups, nesting, err := d.groupsOf(e)
	if err != nil {
		return found, err
	}

	found.InNoGroup = len(groups) == 0
	if d.SyncGroups {
		found.Groups = d.synced(groups)
	}

	found.Subgroups = d.subgroupsGivingAccess(groups, nesting)
	found.Roles, err = d.rolesFor(groups)
	return found, err
}

// explainLDAP says in one sentence what went wrong, without revealing the request or the response.
func explainLDAP(err error) error {
	var refused *ldap.Error
	if !errors.As(err, &refused) {
		return err
	}

	switch refused.ResultCode {
	case ldap.LDAPResultNoSuchObject:
		return errNoBase
	case ldap.ErrorNetwork:
		return fmt.Errorf("the connection to the directory was lost: %w", outbound.Explain(refused.Err))
	case ldap.ErrorFilterCompile:
		return errors.New("the filter for people is not a valid LDAP filter (RFC 4515)")
	}
	return fmt.Errorf("the directory returned the LDAP result code %d (%s)", refused.ResultCode, ldap.LDAPResultCodeMap[refused.ResultCode])
}
