package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A refused row adds nothing. The import first works out what a valid row would have
// changed. The functions here then start again from the stored row, and apply only the changes that certainly take
// access away. Fields that they don't name stay unchanged.

// narrowedClient returns the stored client without the access that wanted lacks.
// withholdClientRules has already narrowed the sign-in settings and access rules of wanted.
func narrowedClient(c, wanted iam.Client) iam.Client {
	c.Active = c.Active && wanted.Active
	c.Hold = cmp.Or(wanted.Hold, c.Hold)
	c.Trusted = c.Trusted && wanted.Trusted
	c.Scopes = commonIDs(c.Scopes, wanted.Scopes)
	c.SignIn = wanted.SignIn
	c.AccessRules = wanted.AccessRules
	c.AllowedIPs = wanted.AllowedIPs
	c.WebOrigins = wanted.WebOrigins
	c.OpenPaths = wanted.OpenPaths
	if wanted.Type == iam.Confidential {
		c.Type = wanted.Type
	}
	if c.SecretHash != wanted.SecretHash || !bytes.Equal(c.SecretDigest, wanted.SecretDigest) {
		c.SecretHash, c.SecretDigest = iam.WithheldHash, nil
	}
	if !bytes.Equal(previousSecret(c), previousSecret(wanted)) {
		copyPreviousSecret(&c, &iam.Client{})
	}

	removeOlderSecretsIf(&c, func(secret []byte) bool { return !hasSecret(wanted, secret) })
	c.PreviousUntil = min(c.PreviousUntil, wanted.PreviousUntil)
	return c
}

func narrowedRole(r, wanted iam.Role) iam.Role {
	r.Scopes = commonIDs(r.Scopes, wanted.Scopes)
	r.SecondFactor = r.SecondFactor || wanted.SecondFactor
	r.Protected = r.Protected || wanted.Protected
	return r
}

func narrowedGroup(g, wanted iam.Group) iam.Group {
	g.Roles = commonIDs(g.Roles, wanted.Roles)
	g.Parents = commonIDs(g.Parents, wanted.Parents)
	g.ManagedBy = commonIDs(g.ManagedBy, wanted.ManagedBy)
	g.Protected = g.Protected || wanted.Protected
	g.AllowRequests = g.AllowRequests && wanted.AllowRequests
	return g
}

func commonIDs(a, b []iam.ID) []iam.ID { return iam.Without(a, iam.Without(a, b)) }

// withoutCredentials returns the record of a user who is being offboarded. Every credential in their row then counts as new.
func withoutCredentials(rec iam.Imported) iam.Imported {
	rec.Apps, rec.Factors, rec.Links, rec.SSHKeys = nil, nil, nil, nil
	return rec
}

// userParts are the fields behind the marks of partsOfUser.
var userParts = details[iam.User]{
	userName:      func(to, from *iam.User) { to.Username = from.Username },
	userEmail:     func(to, from *iam.User) { to.Email = from.Email },
	userProfile:   func(to, from *iam.User) { to.Profile = from.WithExtension(to.Profile) },
	userActive:    func(to, from *iam.User) { to.Active = from.Active },
	userVerified:  func(to, from *iam.User) { to.Verified = from.Verified },
	userSuper:     func(to, from *iam.User) { to.Superuser = from.Superuser },
	userRoles:     func(to, from *iam.User) { to.Roles = from.Roles },
	userPassword:  func(to, from *iam.User) { to.PasswordHash = from.PasswordHash },
	userRest:      func(to, from *iam.User) { to.LockedUntil = from.LockedUntil },
	userExtension: func(to, from *iam.User) { to.Profile = to.WithExtension(from.Profile) },
}

// withholdFromUser undoes what a refused row has added to u, and arranges that a valid row adds it. It returns the marks of the details.
func (b *importing) withholdFromUser(u *iam.User, old iam.User, row ImportedUser, p *columnGroups, marks []byte, rec *iam.Imported) []byte {
	if !b.narrows() {
		withholdMemberships(u, old, p, marks, rec)
		rememberVerifiedAddress(*u, old, p, *rec)
		return marks
	}
	was, _ := b.known(iam.ImportUser, old.ID)
	wanted := *u
	*u = iam.UserFields.Narrow(old, wanted)
	if b.takesNewPassword(row, old, wanted) {
		u.PasswordHash = wanted.PasswordHash
	}
	if b.offboards(row) && !iam.Unusable(u.PasswordHash) { // it would outlast the second factor
		u.PasswordHash = iam.WithheldHash
	}

	sent := len(p.marks)
	p.marks = userParts.marksAfterRefusal(&old, &wanted, u, was.Marks, p.marks)[:sent]
	if len(was.Marks) < sent && sameRow(old.Profile, u.Profile) { // see optionalChanged
		p.marks = p.marks[:userExtension*markBytes]
	}
	if iam.Unusable(old.PasswordHash) { // withoutNewCredentials has taken the password out of the row
		p.marks = withMarksOf(p.marks, was.Marks, userPassword)
	}
	p.forget(userRest) // so that the next valid row never counts as unchanged
	rememberVerifiedAddress(*u, old, p, was)

	rec.DefaultRole = was.DefaultRole
	if u.Hold != wanted.Hold {
		rec.Hold = was.Hold
	}
	for _, terms := range u.Memberships {
		if theirs, _ := wanted.RecordedTerms(terms.ID); theirs != terms {
			rec.Memberships = append(slices.DeleteFunc(rec.Memberships, func(t iam.MembershipTerms) bool { return t.ID == terms.ID }), terms)
		}
	}
	return withoutUnsetMarks(userDetails.marksAfterRefusal(&old, &wanted, u, was.Details, marks), userOutsiderDetail)
}

// withholdFromClient is withholdFromUser for a client.
func withholdFromClient(c *iam.Client, old iam.Client, p *columnGroups, marks []byte, was iam.Imported) []byte {
	wanted := *c
	*c = narrowedClient(old, wanted)
	p.marks = withMarksOf(p.marks, was.Marks, clientLimits, clientText)
	if !slices.Equal(c.AllowedIPs, old.AllowedIPs) {
		p.forget(clientLimits)
	}
	p.forget(clientRest)
	return withoutUnsetMarks(clientDetails.marksAfterRefusal(&old, &wanted, c, was.Details, marks), clientAdmitDetail)
}

// marksAfterRefusal returns the marks to store for a narrowed row. A part that was applied gets its new mark, and a
// part that was withheld keeps its old mark. A partly applied part gets a mark that no value has, so that the next
// valid row always overwrites it.
func (d details[R]) marksAfterRefusal(old, wanted, narrowed *R, was, now []byte) []byte {
	marks := make([]byte, 0, len(d)*markBytes)
	for i := range d {
		part := d[i : i+1]
		mark := [markBytes]byte{1}
		switch is := part.encoded(narrowed); {
		case bytes.Equal(is, part.encoded(wanted)):
			mark = markAt(now, i)
		case bytes.Equal(is, part.encoded(old)):
			mark = markAt(was, i)
		}

		marks = append(marks, mark[:]...)
	}
	return marks
}
