package iam

import (
	"maps"
	"slices"
)

const editable = ByAdministrator | BySource

// UserFields says what a change of each field of a user means, and who may make it. Audit entries list the fields that
// have a Name, in this order. The state machine reads all of the table, so changing the row of a released field needs
// a new command version.
var UserFields = Fields[User]{
	{Go: "FirstName", Name: "first_name", By: editable, Is: plain(func(u *User) *string { return &u.FirstName })},
	{Go: "LastName", Name: "last_name", By: editable, Is: plain(func(u *User) *string { return &u.LastName })},
	{
		Go: "DisplayName", Name: "display_name", By: editable,
		Is: plain(func(u *User) *string { return &u.DisplayName }),
	},
	{Go: "Bio", Name: "bio", By: editable, Is: plain(func(u *User) *string { return &u.Bio })},
	{Go: "Phone", Name: "phone", By: editable, Is: credential(func(u *User) *string { return &u.Phone })},
	{
		Go: "PhoneVerified", Name: "phone_verified", By: editable,
		Is: permission(func(u *User) *bool { return &u.PhoneVerified }),
	},
	{Go: "Locale", Name: "locale", By: editable, Is: plain(func(u *User) *string { return &u.Locale })},
	{Go: "Attributes", Name: "attributes", By: editable, Is: attributesOfUser},
	{Go: "Username", Name: "username", By: editable, Is: plain(func(u *User) *string { return &u.Username })},
	{
		Go: "Email", Name: "email", By: editable,
		Is: credential(func(u *User) *string { return &u.Email }).losingIf(losesMailbox).narrowedBy(narrowEmail),
	},
	{
		Go: "Verified", Name: "is_verified", By: editable,
		Is: permission(func(u *User) *bool { return &u.Verified }).narrowedBy(narrowVerified),
	},
	{Go: "DisabledUntil", Name: "disabled_until", By: editable, Is: endOfDisabling}, // it is narrowed before Active
	{
		Go: "Active", Name: "is_active", By: editable, Loss: SignsOut,
		Is: permission(func(u *User) *bool { return &u.Active }),
	},
	{
		Go: "Superuser", Name: "is_superuser", By: editable, Loss: CutsAccess, Audit: "user.superuser_changed",
		Is: permission(func(u *User) *bool { return &u.Superuser }),
	},
	{
		Go: "Outsider", Name: "is_outsider", By: editable, Loss: SignsOut, Undone: UndoneOutsider,
		Audit: "user.outsider_changed",
		Is:    restriction(func(u *User) *bool { return &u.Outsider }),
	},
	{
		Go: "Organization", Name: "organization", By: editable, Loss: SignsOut,
		Is: plain(func(u *User) *ID { return &u.Organization }).as(IsPermission).losingIf(movesUser),
	},
	{
		Go: "Roles", Name: "roles", By: editable, Loss: CutsAccess,
		Is: grantList(func(u *User) *[]ID { return &u.Roles }),
	},
	{
		Go: "Groups", Name: "groups", By: editable, Loss: CutsAccess,
		Is: grantList(func(u *User) *[]ID { return &u.Groups }),
	},
	{
		Go: "ExpiresAt", Name: "expires_at", By: editable, Loss: CutsAccess,
		Is: endTime(func(u *User) *Time { return &u.ExpiresAt }).narrowedBy(narrowExpiry),
	},
	{
		Go: "MustChangePassword", Name: "must_change_password", By: editable | BySite,
		Is: restriction(func(u *User) *bool { return &u.MustChangePassword }),
	},
	{
		Go: "PasswordExpiresAt", Name: "password_expires_at", By: BySource,
		Is: endTime(func(u *User) *Time { return &u.PasswordExpiresAt }),
	},
	{Go: "ExternalID", Name: "external_id", By: editable, Is: plain(func(u *User) *string { return &u.ExternalID })},
	{
		Go: "DirectoryName", Name: "userName", By: editable,
		Is: plain(func(u *User) *string { return &u.DirectoryName }),
	},
	{
		Go: "OwningDirectory", Name: "owner", By: editable,
		Is: plain(func(u *User) *string { return &u.OwningDirectory }),
	},
	{
		Go: "Ownership", Name: "owner",
		Is: plain(func(u *User) *Ownership { return &u.Ownership }).differingIf(changesProvider),
	},

	{
		Go: "Memberships", By: editable, Loss: CutsAccess,
		Is: plainList(func(u *User) *[]MembershipTerms { return &u.Memberships }).
			as(IsEndTime).
			losingIf(endsMembershipSooner).
			narrowedBy(narrowMemberships),
	},
	{Go: "Hold", By: editable, Is: hold(func(u *User) *Hold { return &u.Hold })},
	{Go: "MustConfirm", By: editable, Is: restriction(func(u *User) *bool { return &u.MustConfirm })},
	{Go: "NamesMark", By: editable, Is: plain(func(u *User) *ID { return &u.NamesMark })},
	{
		Go: "PasswordHash", By: BySource | BySite,
		Is: credential(func(u *User) *string { return &u.PasswordHash }).
			losingIf(hadPassword).
			narrowedBy(narrowPassword),
	},
	{
		Go: "PreviousHashes", By: BySource | BySite,
		Is: plainList(func(u *User) *[]string { return &u.PreviousHashes }),
	},
	{Go: "PasswordChangedAt", By: BySource | BySite, Is: plain(func(u *User) *Time { return &u.PasswordChangedAt })},
	{Go: "LockedUntil", By: BySource | BySite, Is: startTime(func(u *User) *Time { return &u.LockedUntil })},
	{Go: "Holder", By: BySource, Is: plain(func(u *User) *Holder { return &u.Holder })},
	{Go: "ConfirmedApart", By: BySource, Is: plain(func(u *User) *Time { return &u.ConfirmedApart })},
	{Go: "Fed", By: editable, Is: plain(func(u *User) *bool { return &u.Fed })},
	{Go: "FedFactor", By: editable, Is: restriction(func(u *User) *bool { return &u.FedFactor })},
	{Go: "FedAdmin", By: editable, Is: permission(func(u *User) *bool { return &u.FedAdmin })},

	{Go: "Suspension", By: AtCreation, Loss: CutsAccess, Is: suspensionOfUser},
	{
		Go: "LeftDirectory", By: AtCreation, Undone: UndoneDirectoryExit,
		Is: restriction(func(u *User) *bool { return &u.LeftDirectory }),
	},
	{Go: "AwaitsFactor", By: AtCreation | BySite, Is: restriction(func(u *User) *bool { return &u.AwaitsFactor })},
	{Go: "PasswordLost", By: AtCreation | BySite, Is: restriction(func(u *User) *bool { return &u.PasswordLost })},
	{Go: "Blocked", By: BySite, Is: restriction(func(u *User) *bool { return &u.Blocked })},
	{Go: "SitePassword", By: BySite, Is: plain(func(u *User) *bool { return &u.SitePassword })},
	{Go: "Provisioner", Is: plain(func(u *User) *string { return &u.Provisioner })},
	{
		Go: "Robot", Name: "is_robot", By: AtCreation, Audit: "user.robot_created",
		Is: plain(func(u *User) *bool { return &u.Robot }),
	},
	{Go: "LoadTest", By: AtCreation, Is: plain(func(u *User) *bool { return &u.LoadTest })},

	{Go: "ID", By: AtCreation, Is: plain(func(u *User) *ID { return &u.ID })},
	{Go: "CreatedAt", By: BySource, Is: plain(func(u *User) *Time { return &u.CreatedAt })},
	{Go: "UpdatedAt", By: BySource | BySite, Is: plain(func(u *User) *Time { return &u.UpdatedAt })},
	{Go: "Version", By: BySite, Is: plain(func(u *User) *uint64 { return &u.Version })},
	{Go: "LastLogin", By: BySource | BySite, Is: plain(func(u *User) *Time { return &u.LastLogin })},
	{Go: "Seen", By: BySource | BySite, Is: plain(func(u *User) *Time { return &u.Seen })},
	{
		Go: "SignInAddresses", By: BySource | BySite,
		Is: plainList(func(u *User) *[]byte { return &u.SignInAddresses }),
	},
	{Go: "HeldStreak", By: BySource | BySite, Is: plain(func(u *User) *int64 { return &u.HeldStreak })},
	{Go: "EnabledAt", By: BySite, Is: plain(func(u *User) *Time { return &u.EnabledAt })},
	{Go: "SignedOutAtEnd", By: BySite, Is: plain(func(u *User) *Time { return &u.SignedOutAtEnd })},
}

// attributesOfUser become claims and login shells, so each of them may give access.
var attributesOfUser = textWith(func(u *User) *map[string]string { return &u.Attributes }, maps.Equal).
	as(IsGrantList).
	losingIf(func(old, next *User) bool {
		return !maps.Equal(old.Attributes, old.NarrowedTo(next.Profile).Attributes)
	}).
	narrowedBy(func(u, wanted *User) { u.Profile = u.NarrowedTo(wanted.Profile) })

// AttributesDiffer reports whether two users have different attributes.
func AttributesDiffer(a, b *User) bool { return !maps.Equal(a.Attributes, b.Attributes) }

var suspensionOfUser = ordered(IsRestriction, func(u *User) *Suspension { return &u.Suspension },
	func(old, next Suspension) bool { return old.By == 0 && next.By != 0 })

// endOfDisabling is lost when a user stays disabled for longer, or for good.
var endOfDisabling = startTime(func(u *User) *Time { return &u.DisabledUntil }).
	losingIf(staysDisabledLonger).
	narrowedBy(func(u, wanted *User) {
		if (u.Active && !wanted.Active) || staysDisabledLonger(u, wanted) {
			u.DisabledUntil = wanted.DisabledUntil
		}
	})

func staysDisabledLonger(old, next *User) bool {
	return !old.Active && !next.Active && EndsLater(next.DisabledUntil, old.DisabledUntil)
}

// movesUser counts every move as a loss, because each organization has applications of its own.
func movesUser(old, next *User) bool { return old.Organization != next.Organization }

func changesProvider(old, next *User) bool { return old.Ownership.Provider != next.Ownership.Provider }

func losesMailbox(old, next *User) bool {
	return old.Email != "" && Fold(old.Email) != Fold(next.Email)
}

func hadPassword(old, _ *User) bool { return !Unusable(old.PasswordHash) }

func endsMembershipSooner(old, next *User) bool {
	return slices.ContainsFunc(next.Memberships, func(t MembershipTerms) bool {
		was, _ := old.RecordedTerms(t.ID)
		return old.IsMember(t.ID) && EndsLater(was.Until, t.Until)
	})
}

func narrowEmail(u, wanted *User) {
	if Fold(u.Email) != Fold(wanted.Email) {
		u.Email, u.Holder = "", wanted.Holder
	}
}

func narrowVerified(u, wanted *User) { u.Verified = u.Verified && wanted.Verified && u.Email != "" }

func narrowExpiry(u, wanted *User) {
	if EndsLater(u.ExpiresAt, wanted.ExpiresAt) {
		u.ExpiresAt, u.SignedOutAtEnd = wanted.ExpiresAt, 0
	}
}

func narrowPassword(u, wanted *User) {
	if u.PasswordHash == wanted.PasswordHash {
		return
	}

	u.PasswordHash, u.PasswordChangedAt = WithheldHash, wanted.PasswordChangedAt
	if wanted.PasswordHash == UnusableHash {
		u.PasswordHash = UnusableHash
	}
}

func narrowMemberships(u, wanted *User) {
	*u = u.WithoutMemberships(func(id ID) bool { return !wanted.IsMember(id) })

	for _, theirs := range wanted.Memberships {
		terms, recorded := u.RecordedTerms(theirs.ID)
		if !u.IsMember(theirs.ID) || !EndsLater(terms.Until, theirs.Until) {
			continue
		}
		if !recorded {
			terms = theirs
		}

		terms.Until = theirs.Until
		*u = u.WithTerms(terms)
	}
}

// WithLocalPart returns a fed user with the fields that the site writes, as another row has them.
func (u User) WithLocalPart(of User) User {
	UserFields.CopyPart(&u, &of, BySite)
	return u
}
