package store

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Account holds the fields of a user's row that decide whether they have access. Most people have equal accounts, so a
// list asks its questions once for all of them.
type Account struct {
	active, verified, mustConfirm, noPassword bool
	outsider, fed, blocked, leftDirectory     bool
	robot                                     bool

	suspendedBy            iam.Doubt
	lockedUntil, expiresAt iam.Time
	owner, organization    iam.ID
	ownerName, directory   string
}

// set stores one field of an iam.User, which key identifies by its number.
func (a *Account) set(key uint64, v cborValue) {
	switch key {
	case 4:
		a.noPassword = bytes.HasPrefix(v.body, []byte(iam.UnusableHash))
	case 9:
		a.active = v.isTrue()
	case 10:
		a.verified = v.isTrue()
	case 13:
		a.lockedUntil = iam.Time(v.number)
	case 25:
		a.mustConfirm = v.isTrue()
	case 60:
		a.directory = string(v.body)
	case 76:
		a.expiresAt = iam.Time(v.number)
	case 190:
		a.fed = v.isTrue()
	case 193:
		a.blocked = v.isTrue()
	case 194:
		a.outsider = v.isTrue()
	case 270:
		copy(a.owner[:], v.field(1).body)
		a.ownerName = string(v.field(2).body)
	case 350:
		copy(a.organization[:], v.body)
	case 740:
		a.leftDirectory = v.isTrue()
	case 1180:
		a.suspendedBy = iam.Doubt(v.field(1).number)
	case 2310:
		a.robot = v.isTrue()
	}
}

// User returns a user who has the account's fields, and no others. Their hash only tells whether there is a password.
func (a *Account) User() iam.User {
	u := iam.User{
		Active:          a.active,
		Verified:        a.verified,
		MustConfirm:     a.mustConfirm,
		Outsider:        a.outsider,
		Robot:           a.robot,
		Fed:             a.fed,
		Blocked:         a.blocked,
		LeftDirectory:   a.leftDirectory,
		Suspension:      iam.Suspension{By: a.suspendedBy},
		LockedUntil:     a.lockedUntil,
		ExpiresAt:       a.expiresAt,
		Ownership:       iam.Ownership{Provider: a.owner, Name: a.ownerName},
		OwningDirectory: a.directory,
		Organization:    a.organization,
	}
	if a.noPassword {
		u.PasswordHash = iam.UnusableHash
	}
	return u
}
