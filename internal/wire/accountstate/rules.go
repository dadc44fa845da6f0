package accountstate

import (
	"slices"
	"strconv"
	"strings"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
)

const objectClass = "objectClass"

// rules says for each attribute what one of its values means.
var rules = map[string]func(r *reading, value string){
	objectClass: (*reading).readClass,

	// Active Directory, and its lightweight edition
	"userAccountControl":                 (*reading).readAccountControl,
	"msDS-User-Account-Control-Computed": (*reading).readComputedControl,
	"msDS-UserAccountDisabled":           (*reading).disableIfTrue,
	"isDeleted":                          (*reading).disableIfTrue,
	"sAMAccountType":                     (*reading).readAccountType,
	"objectCategory":                     (*reading).readCategory,
	"accountExpires":                     (*reading).expireAtWindowsTime,
	"lockoutTime":                        func(r *reading, v string) { r.lockIf(r.number(v) > 0) },
	"pwdLastSet":                         (*reading).changePasswordIfZero,

	// OpenLDAP with the password policy overlay, and ApacheDS
	"pwdAccountLockedTime": (*reading).readPolicyLock,
	"pwdStartTime":         (*reading).disableUntil,
	"pwdEndTime":           (*reading).expireAtLDAPTime,
	"pwdReset":             func(r *reading, v string) { r.changePasswordIf(strings.EqualFold(v, "true")) },

	// POSIX accounts (RFC 2307), and Samba
	"shadowExpire":     (*reading).expireAtUnixDay,
	"shadowLastChange": (*reading).readLastChange,
	"shadowMax":        func(r *reading, v string) { r.aging.maxDays = r.days(v) },
	"shadowInactive":   func(r *reading, v string) { r.aging.inactiveDays = r.days(v) },
	"sambaAcctFlags":   (*reading).readSambaFlags,
	"sambaKickoffTime": (*reading).expireAtUnixTime,

	// 389 Directory Server and FreeIPA
	"nsAccountLock":          (*reading).disableIfTrue,
	"nsRoleDN":               func(r *reading, v string) { r.disableIf(hasPrefixFold(v, "cn=nsManagedDisabledRole,")) },
	"accountUnlockTime":      (*reading).readUnlockTime,
	"krbPrincipalExpiration": (*reading).expireAtLDAPTime,
	"krbTicketFlags":         (*reading).readTicketFlags,
	"entryDN":                (*reading).readContainer,

	// OpenDJ and PingDirectory
	"ds-pwp-account-disabled":        (*reading).disableIfTrue,
	"ds-pwp-account-activation-time": (*reading).disableUntil,
	"ds-pwp-account-expiration-time": (*reading).expireAtLDAPTime,

	// eDirectory
	"loginDisabled":       (*reading).disableIfTrue,
	"loginActivationTime": (*reading).disableUntil,
	"loginExpirationTime": (*reading).expireAtLDAPTime,
	"lockedByIntruder":    func(r *reading, v string) { r.lockIf(r.truth(v)) },

	// Oracle, IBM and Zimbra
	"orclIsEnabled":        func(r *reading, v string) { r.disableIf(strings.EqualFold(v, "disabled")) },
	"orclActiveStartDate":  (*reading).disableUntil,
	"orclActiveEndDate":    (*reading).expireAtLDAPTime,
	"inetUserStatus":       (*reading).readStatusWord,
	"ibm-pwdAccountLocked": (*reading).disableIfTrue,
	"zimbraAccountStatus":  (*reading).readStatusWord,
}

// Object classes, in lower case.
var (
	personClasses = strings.Fields("person organizationalperson inetorgperson posixaccount account user")
	groupClasses  = strings.Fields("groupofnames groupofuniquenames groupofmembers posixgroup group")
	// otherClasses are never people who sign in, although most of them derive from person or user.
	otherClasses = strings.Fields(`contact computer foreignsecurityprincipal msds-managedserviceaccount msds-groupmanagedserviceaccount
		mozillaabpersonalpha mozillaabpersonobsolete evolutionperson ipahost ipaservice nstombstone zimbracalendarresource`)
)

// IsPersonClass tells whether people have this object class. Contacts and computers have it too: see State.NotPersonBy.
func IsPersonClass(class string) bool { return slices.Contains(personClasses, strings.ToLower(class)) }

// IsGroupClass tells whether groups have this object class.
func IsGroupClass(class string) bool { return slices.Contains(groupClasses, strings.ToLower(class)) }

// reading is a State while its attributes are read.
type reading struct {
	State
	now       time.Time
	attribute string // whose value is being read

	personClass, groupClass bool
	isDisabledForGood       bool
	aging                   passwordAging
}

func (r *reading) markIf(condition bool, by *string) {
	if condition && *by == "" {
		*by = r.attribute
	}
}

func (r *reading) disableIf(condition bool) {
	r.markIf(condition, &r.DisabledBy)
	r.isDisabledForGood = r.isDisabledForGood || condition
}

func (r *reading) disableUntil(value string) {
	if at := r.ldapTime(value); at.After(r.now) && at.After(r.StartsAt) {
		r.markIf(true, &r.DisabledBy)
		r.StartsAt = at
	}
}

func (r *reading) lockIf(condition bool) { r.markIf(condition, &r.LockedBy) }

func (r *reading) changePasswordIf(condition bool) {
	r.MustChangePassword = r.MustChangePassword || condition
}

func (r *reading) changePasswordIfZero(value string) { r.changePasswordIf(value == "0") }
func (r *reading) disableIfTrue(value string)        { r.disableIf(r.truth(value)) }

func (r *reading) truth(value string) bool {
	truth, err := strconv.ParseBool(strings.ToLower(value))
	r.markIf(err != nil, &r.UnreadableBy)
	return truth
}

func (r *reading) number(value string) int64 {
	n, err := strconv.ParseInt(value, 10, 64)
	r.markIf(err != nil, &r.UnreadableBy)
	return n
}

// ldapTime reads a generalized time (RFC 4517 §3.3.13).
func (r *reading) ldapTime(value string) time.Time {
	at, err := ber.ParseGeneralizedTime([]byte(strings.ToUpper(value)))
	r.markIf(err != nil, &r.UnreadableBy)
	return at
}

func hasPrefixFold(text, prefix string) bool {
	return len(text) >= len(prefix) && strings.EqualFold(text[:len(prefix)], prefix)
}

// expire keeps the earliest date. Many programs write the year 9999, or a later one, for "never".
func (r *reading) expire(at time.Time) {
	if !at.IsZero() && at.Year() < 9999 && (r.ExpiresBy == "" || at.Before(r.ExpiresAt)) {
		r.ExpiresBy, r.ExpiresAt = r.attribute, time.Unix(max(1, at.Unix()), 0).UTC()
	}
}

func (r *reading) expireAtLDAPTime(value string) { r.expire(r.ldapTime(value)) }

// expireAtWindowsTime reads tenths of microseconds since 1601. Both 0 and the largest number mean "never".
func (r *reading) expireAtWindowsTime(value string) {
	const ticksPerSecond, secondsBefore1970 = 10_000_000, 11_644_473_600
	if ticks := r.number(value); ticks > 0 {
		r.expire(time.Unix(ticks/ticksPerSecond-secondsBefore1970, 0))
	}
}

func (r *reading) expireAtUnixTime(value string) {
	const never = 1<<31 - 1
	if seconds := r.number(value); seconds > 0 && seconds < never {
		r.expire(time.Unix(seconds, 0))
	}
}

func (r *reading) readClass(class string) {
	r.personClass = r.personClass || IsPersonClass(class)
	r.groupClass = r.groupClass || IsGroupClass(class)
	r.markIf(slices.Contains(otherClasses, strings.ToLower(class)), &r.NotPersonBy)
}

// readCategory reads the DN of a class in the schema. Users and contacts both have the category Person.
func (r *reading) readCategory(dn string) {
	r.markIf(hasPrefixFold(dn, "CN=Computer,") || hasPrefixFold(dn, "CN=Group,"), &r.NotPersonBy)
}

func (r *reading) readAccountType(value string) {
	const groupsFrom, normalUser = 0x10000000, 0x30000000
	accountType := r.number(value)
	r.markIf(accountType >= groupsFrom && accountType != normalUser, &r.NotPersonBy)
}

func (r *reading) readAccountControl(value string) {
	const disabled, domainTrust, workstation, domainController = 0x2, 0x800, 0x1000, 0x2000
	flags := r.number(value)
	r.disableIf(flags&disabled != 0)
	r.markIf(flags&(domainTrust|workstation|domainController) != 0, &r.NotPersonBy)
	r.Enabled = flags != 0 && flags&disabled == 0
	r.readComputedControl(value)
}

func (r *reading) readComputedControl(value string) {
	const lockedOut, passwordExpired = 0x10, 0x800000
	flags := r.number(value)
	r.lockIf(flags&lockedOut != 0)
	r.changePasswordIf(flags&passwordExpired != 0)
}

// readPolicyLock reads when a lockout began. One special value means that only an administrator can lift it.
func (r *reading) readPolicyLock(value string) {
	forGood := strings.HasPrefix(value, "00000101")
	r.disableIf(forGood)
	r.lockIf(!forGood)
}

// readUnlockTime reads when a lockout ends. 0 and the start of 1970 mean that only an administrator can lift it.
func (r *reading) readUnlockTime(value string) {
	if value == "0" {
		r.disableIf(true)
		return
	}

	until := r.ldapTime(value)
	r.disableIf(until.Unix() == 0)

	if until.After(r.now) {
		r.LockedBy, r.LockedUntil = r.attribute, until.UTC()
	}
}

// readTicketFlags reads the flags that kadmin sets for -allow_tix, which is how Kerberos disables a principal, and for +needchange.
func (r *reading) readTicketFlags(value string) {
	const disallowAllTickets, requiresPasswordChange = 0x40, 0x200
	flags := r.number(value)
	r.disableIf(flags&disallowAllTickets != 0)
	r.changePasswordIf(flags&requiresPasswordChange != 0)
}

// readContainer finds FreeIPA's staged and preserved users. Their container locks them, so an export may lack their nsAccountLock.
func (r *reading) readContainer(dn string) {
	dn = strings.ToLower(strings.ReplaceAll(dn, ", ", ","))
	r.disableIf(strings.Contains(dn, " users,cn=accounts,cn=provisioning,"))
}

// readSambaFlags reads letters in brackets, such as [DU         ].
func (r *reading) readSambaFlags(flags string) {
	r.disableIf(strings.Contains(flags, "D"))
	r.lockIf(strings.Contains(flags, "L"))
	r.markIf(strings.ContainsAny(flags, "WSI"), &r.NotPersonBy) // workstations, servers and trusted domains
}

func (r *reading) readStatusWord(word string) {
	lockedOut := strings.EqualFold(word, "lockout")
	r.lockIf(lockedOut)
	r.disableIf(!lockedOut && !strings.EqualFold(word, "active"))
}
