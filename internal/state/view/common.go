package view

import (
	"hash/maphash"
	"reflect"
	"strings"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Each person has their own kind (see kinds.go), but most of its claims are the same for everybody who uses the
// application with the same roles. Those claims are stored once, which saves memory and leaves the garbage collector
// far fewer pointers.

// personalClaims are the claims of a kind that differ from person to person.
type personalClaims struct {
	subject, username, email string
	organization             iam.OrganizationClaims // there can be far more organizations than commonDetails
	mapped                   token.Members
	emailVerified            bool
}

// personalClaimsOf returns strings that point into the answer, which has the same texts unless it has escaped them.
func personalClaimsOf(c *token.Claims, answer string) personalClaims {
	reuse := func(claim string) string {
		if at := strings.Index(answer, claim); at >= 0 {
			return answer[at : at+len(claim)]
		}
		return claim
	}

	return personalClaims{
		subject:       reuse(c.Subject),
		username:      reuse(c.Username),
		email:         reuse(c.Email),
		organization:  iam.OrganizationClaims{ID: reuse(c.Organization.ID), Name: reuse(c.Organization.Name)},
		mapped:        token.Members(reuse(string(c.Mapped))),
		emailVerified: c.EmailVerified,
	}
}

func (p personalClaims) fill(c *token.Claims) {
	c.Subject, c.Username, c.Email, c.Mapped, c.EmailVerified = p.subject, p.username, p.email, p.mapped, p.emailVerified
	c.Organization = p.organization
}

func (p personalClaims) size() int {
	return len(p.username) + len(p.email) + len(p.organization.ID) + len(p.organization.Name) + len(p.mapped)
}

// commonDetails are the details of the latest kinds. They are compared by value, so they need no invalidation.
type commonDetails [256]atomic.Pointer[details]

// share returns details with these claims, without the personal claims and those of the token.Serial. The result is
// shared and must not be changed.
func (all *commonDetails) share(c token.Claims) *details {
	personalClaims{}.fill(&c)
	new(token.Serial).Fill(&c)
	hash := maphash.String(seed, c.ClientID) + maphash.String(seed, c.Provider)
	for _, list := range [][]string{c.Scope, c.Roles, c.AMR} {
		for _, name := range list {
			hash += maphash.String(seed, name)
		}
	}

	place, own := &all[hash%uint64(len(all))], &details{claims: c}
	if known := place.Load(); reflect.DeepEqual(known, own) {
		return known
	}

	place.Store(own)
	return own
}
