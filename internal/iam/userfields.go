package iam

// UserFields classifies the fields of a user. Names, addresses and numbers give access, because providers, applications and resets
// recognize a person by them.
var UserFields = Fields[User]{
	{Go: "Username", Name: "username", Effect: Gives},
	{Go: "Email", Name: "email", Effect: Gives},
	{Go: "PasswordHash", Name: "password", Effect: Gives},
	{Go: "OwningDirectory", Name: "owner", Effect: Gives},
	{Go: "ExternalID", Name: "external_id", Effect: Gives},
	{Go: "DirectoryName", Name: "userName", Effect: Gives},
	{Go: "Verified", Name: "is_verified", Effect: Gives, Narrows: unverifiesEmail},
	{Go: "Phone", Name: "phone", Effect: Gives, Narrows: removesPhone},
	{Go: "PhoneVerified", Name: "phone_verified", Effect: Gives, Narrows: unverifiesPhone},
	{Go: "MustChangePassword", Name: "must_change_password", Effect: Gives, Narrows: needsNewPassword},
	{Go: "Active", Name: "is_active", Effect: Gives},
	{Go: "ExpiresAt", Name: "expires_at", Effect: Gives},
	{Go: "Superuser", Name: "is_superuser", Effect: Gives},
	{Go: "Roles", Name: "roles", Effect: Gives},
	{Go: "Groups", Name: "groups", Effect: Gives},
	{Go: "Memberships", Name: "memberships", Effect: Gives},
	{Go: "Attributes", Name: "attributes", Effect: Gives},

	{Go: "Hold", Name: "hold", Effect: Takes},

	{Go: "FirstName", Name: "first_name", Effect: Neutral},
	{Go: "LastName", Name: "last_name", Effect: Neutral},
	{Go: "DisplayName", Name: "display_name", Effect: Neutral},
	{Go: "Bio", Name: "bio", Effect: Neutral},
	{Go: "Locale", Name: "locale", Effect: Neutral},

	// Keystone keeps the following fields itself, or changes them by an action that has its own Effect.
	{Go: "ID"},
	{Go: "LockedUntil"},
	{Go: "LastLogin"},
	{Go: "PasswordChangedAt"},
	{Go: "CreatedAt"},
	{Go: "UpdatedAt"},
	{Go: "Version"},
	{Go: "PreviousHashes"},
	{Go: "MustConfirm"},
	{Go: "Seen"},
	{Go: "ConfirmedApart"},
	{Go: "LeftDirectory"},
	{Go: "Suspension"},
	{Go: "AwaitsFactor"},
	{Go: "LoadTest"},
	{Go: "Holder"},
	{Go: "EnabledAt"},
	{Go: "SignedOutAtEnd"},
	{Go: "NamesMark"},
	{Go: "SignInAddresses"},
	{Go: "HeldStreak"},
	{Go: "Fed"},
	{Go: "FedFactor"},
	{Go: "SitePassword"},
	{Go: "FedAdmin"},
	{Go: "Blocked"},
}

func unverifiesEmail(_, next *User) bool  { return !next.Verified }
func removesPhone(_, next *User) bool     { return next.Phone == "" }
func unverifiesPhone(_, next *User) bool  { return !next.PhoneVerified }
func needsNewPassword(_, next *User) bool { return next.MustChangePassword }
