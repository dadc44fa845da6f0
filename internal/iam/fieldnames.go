package iam

import (
	"reflect"
	"slices"
)

// GoName has the Field.Go of the fields that code refers to by name, so that the compiler finds a misspelled one.
var GoName = fillFieldNames()

type fieldNames struct {
	AccessLifetime, Active, AdmittedGroups, AdmittedRoles, AllowedGroups, AllowedIPs, AllowedRoles     string
	AndroidApps, AppleApps, Attributes, Bio, BoundTokens, CertBound, CertName, CertThumbprints         string
	ClientID, ConfirmedApart, ContactEmail, CreatedAt, Description, DirectoryName, DisabledUntil       string
	DisplayName, Email, ExpiresAt, ExternalID, FirstName, Groups, Hold, Keys, KeysURI, LastLogin       string
	LastName, LastUsed, LimitRoles, LockedUntil, ManageDigest, Memberships, MustChangePassword         string
	MustConfirm, Name, OlderSecrets, Organization, OwningDirectory, PasskeyOrigins, PasswordChangedAt  string
	PasswordExpiresAt, PasswordHash, Phone, PhoneVerified, PreviousDigest, PreviousHash, PreviousUntil string
	RatePerHour, RatePerMinute, RefreshLifetime, Registrant, Resource, Roles, Routes, Scopes           string
	SecretDigest, SecretHash, ServiceRoles, Superuser, TokenRoles, TotalRequests, Trusted, Type        string
	UpdatedAt, Verified, WebhookURL, WebsiteURL, Workload                                              string
}

func fillFieldNames() (names fieldNames) {
	for field, value := range reflect.ValueOf(&names).Elem().Fields() {
		if !UserFields.has(field.Name) && !ClientFields.has(field.Name) && !ScopeFields.has(field.Name) {
			panic("no table has the field " + field.Name)
		}
		value.SetString(field.Name)
	}
	return names
}

func (fields Fields[R]) has(goName string) bool {
	return slices.ContainsFunc(fields, func(f Field[R]) bool { return f.Go == goName })
}
