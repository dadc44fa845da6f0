package verify

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

func (v *verifier) scope(s *api.ImportScope, here *iam.Scope) (f findings) {
	f.differ("name", s.Name != here.Name)
	adopted := v.adopted(iam.ImportScope, s.ID, here.ID)
	f.differ("description", s.Description != here.Description && !(adopted && s.Description == ""))
	f.differ("resource", s.Resource != here.Resource && !(adopted && s.Resource == ""))
	f.differ("action", s.Action != "" && s.Action != here.Action)
	v.stamps(&f, createdUnless(adopted, s.CreatedAt), s.UpdatedAt, here.CreatedAt, here.UpdatedAt)

	v.acceptOwnChanges(&f, v.unchangedFields(&f, iam.ImportScope, s.ID, api.ImportRequest{Scopes: []api.ImportScope{*s}}))
	return f
}

func (v *verifier) role(s *api.ImportRole, here *iam.Role) (f findings) {
	f.differ("name", s.Name != here.Name)
	v.sourceRoles[here.ID] = true
	adopted := v.adopted(iam.ImportRole, s.ID, here.ID)
	f.differ("description", s.Description != here.Description && !(adopted && s.Description == ""))
	f.details(s.RoleDetails, export.RoleDetails(here), v.detailed && !adopted)
	scopes := s.Scopes
	if adopted { // an adopted role keeps the scopes that it has in Keystone
		if len(here.Scopes) > 0 && !v.sameNames(scopes, here.Scopes) {
			v.uncompared["additional scopes of roles that Keystone had before the import"]++
		}
		scopes = append(v.namesOf(here.Scopes), scopes...)
	}

	f.differ("scopes", !v.sameNames(scopes, here.Scopes))
	v.stamps(&f, createdUnless(adopted, s.CreatedAt), s.UpdatedAt, here.CreatedAt, here.UpdatedAt)

	v.acceptOwnChanges(&f, v.unchangedFields(&f, iam.ImportRole, s.ID, api.ImportRequest{Roles: []api.ImportRole{*s}}))
	return f
}

// details compares the fields that the source has set. If the source is complete, a field that only the cluster has set differs too.
func (f *findings) details(theirs, ours any, complete bool) {
	members := func(details any) (all map[string]json.RawMessage) {
		_ = json.Unmarshal([]byte(schema.JSONText(details)), &all) // it was encoded just now
		return all
	}

	there, here := members(theirs), members(ours)
	compared := maps.Clone(there)
	if complete {
		maps.Copy(compared, here)
	}

	for _, name := range slices.Sorted(maps.Keys(compared)) {
		f.differ(name, !bytes.Equal(there[name], here[name]))
	}
}

// adopted tells whether the scope or role was in the cluster before the import. The import changes such a row as little
// as possible.
func (v *verifier) adopted(kind iam.ImportKind, there string, here iam.ID) bool {
	id, _ := iam.ParseID(there)
	record, _ := v.now.Imported(kind, id)
	return !v.o.Strict && (record.Adopted || id != here)
}

// createdUnless returns the zero time for an adopted row, so that its creation time is not compared.
func createdUnless(adopted bool, created time.Time) time.Time {
	if adopted {
		return time.Time{}
	}
	return created
}

func (v *verifier) user(s *api.ImportUser, here *iam.User) (f findings) {
	if !v.exported {
		importmerge.UseFullGroupNames(v.organizationFinder(), v.o.Name, s)
	}

	asAtSource := *s
	v.countUser(s, *here)
	v.settleTimes(s, here)
	v.acceptRenamed("username", &s.Username, here.Username, here.ID)

	if v.acceptRenamed("email", &s.Email, here.Email, here.ID) {
		s.Verified = here.Verified
	}
	if !s.Active || here.Blocked || here.Suspended() { // no import can change what this cluster's own providers say
		here, _ = export.WithExportedStanding(v.now.Reader, here)
	}

	f.differ("external_id", s.ExternalID != "" && s.ExternalID != here.ExternalID)
	f.differ("username", !naming.Same(s.Username, here.Username))
	f.differ("email", !naming.Same(s.Email, here.Email))
	profile := v.expectedProfile(iam.ProfileChange(s.ProfileChange), here.Profile)
	for _, field := range iam.UserFields.Differences(&iam.User{Profile: profile}, &iam.User{Profile: here.Profile}) {
		f.differ(field, true)
	}

	f.differ("is_active", s.Active != here.Active)
	f.differ("is_verified", s.Verified != here.Verified)
	f.differ("is_superuser", s.Superuser != here.Superuser)
	v.memberships(&f, s, here)
	details := export.UserDetails(here)
	details.PreviousHashes = s.PreviousHashes // not compared, because they change with the password
	details.Suspended = s.Suspended && !here.Active
	v.settleEvents(&details, s, here.ID)
	v.now.AddOrganization(&details, here)
	v.settleOrganization(&details, s, here)
	f.details(s.UserDetails, details, v.detailed)
	v.liftedRestrictions(&f, s, here)
	v.posix(&f, s.Posix, here.ID)
	v.waysToSignIn(&f, s, here.ID)
	v.sshKeys(&f, s, here.ID)
	v.password(&f, s, here)
	v.moves(&f, "last_login", s.LastLogin, here.LastLogin)
	v.lock(&f, s, here)
	v.stamps(&f, s.CreatedAt, s.UpdatedAt, here.CreatedAt, here.UpdatedAt)

	v.acceptOwnChangesOfUser(&f, asAtSource, here)
	return f
}

// expectedProfile returns the profile that the cluster should have. If the source has no phone number, locale or
// attribute, the cluster's value is accepted, unless the mapping names that field.
func (v *verifier) expectedProfile(theirs iam.ProfileChange, here iam.Profile) iam.Profile {
	if v.hasWholeProfiles {
		expected := iam.Profile{}.WithExtension(here)
		expected.ChangeProfile(theirs)

		return expected
	}

	named, _ := here.WithFields(v.namedFields, theirs.Profile())

	return theirs.Profile().WithExtension(named)
}

// password compares password hashes. They may differ if Keystone could not use the imported hash, if the user has set a new
// password, or if a sign-in upgraded a hash that was weaker than the policy requires.
func (v *verifier) password(f *findings, s *api.ImportUser, here *iam.User) {
	// password_changed_at defaults to the creation time, as in the documented schema.
	changed, changedHere := iam.TimeOf(s.PasswordChangedAt), max(here.PasswordChangedAt, here.CreatedAt)
	record, imported := v.now.Imported(iam.ImportUser, here.ID)
	dated := changed != 0
	if !dated && record.PasswordSet != 0 {
		changed, changedHere = record.PasswordSet, here.PasswordChangedAt
	} else if !dated {
		changed = iam.TimeOf(s.CreatedAt)
	}

	hash := unmarkKnownHash(here.PasswordHash)
	_, unsupported := secret.Recognize(s.PasswordHash)
	same := sameHash(s.PasswordHash, hash) || (unsupported != nil && iam.Unusable(hash))
	arrived := fsm.HadHash(record, s.PasswordHash) // still true after the same password was rehashed
	switch newer := changedHere > changed; {
	case here.OwnedByProvider() && hash == iam.UnusableHash: // the password ended when the provider got the account
	case s.PasswordHash == iam.UnusableHash && !iam.Unusable(hash) && !v.passwordWasSetHere(s, here):
		f.differ("password_hash", true)
	case !dated && !same && !arrived:
		f.differ("password_hash", true)
	case newer && !v.o.Strict:
		if !same {
			v.uncompared["passwords that were changed in Keystone"]++
		}
		// An unusable hash is not a password change: it was imported from a source without that timestamp.
		f.mustReset = iam.Unusable(hash)
		f.movedOn = !f.mustReset
	case changedHere != changed:
		f.differ("password_changed_at", true)
		f.differ("password_hash", !sameHash(s.PasswordHash, hash))
	case same:
		f.mustReset = iam.Unusable(hash)
	case v.o.Strict:
		f.differ("password_hash", true)
	case arrived && unsupported == nil && strings.HasPrefix(hash, "$argon2id$"), !imported && hashedAnew(s, here):
		f.hashedAnew = true
	default:
		f.differ("password_hash", true)
	}
}

// unmarkKnownHash removes the mark of an unknown format from a hash, if this version knows the format.
func unmarkKnownHash(hash string) string {
	if as, marked := strings.CutPrefix(hash, iam.UnusableHash); marked {
		if _, err := secret.Recognize(as); err == nil {
			return as
		}
	}
	return hash
}

// sameHash tells whether the source's hash matches the cluster's, which may lack a key that the source stores beside
// the hash.
func sameHash(there, here string) bool {
	if there == here {
		return true
	}
	kept, _ := secret.Keep(there)
	return kept == here
}

// hashedAnew tells whether the cluster's hash may be a rehash of the same password: it is Argon2id, its parameters differ from the
// source's, and the user has signed in since. These checks tell a rehash from a hash that was imported for the wrong user.
func hashedAnew(s *api.ImportUser, here *iam.User) bool {
	return strings.HasPrefix(here.PasswordHash, "$argon2id$") && parameters(here.PasswordHash) != parameters(s.PasswordHash) &&
		here.LastLogin > iam.TimeOf(s.LastLogin)
}

// parameters returns a hash in PHC format without its salt and digest.
func parameters(hash string) string {
	parts := strings.Split(hash, "$")
	return strings.Join(parts[:max(1, len(parts)-2)], "$")
}

func (v *verifier) client(s *api.ImportClient, here *iam.Client) (f findings) {
	v.acceptRenamed("client_id", &s.ClientID, here.ClientID, here.ID)
	f.differ("client_id", s.ClientID != here.ClientID)
	v.secret(&f, s, here)
	f.differ("name", s.Name != here.Name)
	f.differ("description", s.Description != here.Description)
	f.differ("client_type", s.Type != string(here.Type))
	f.differ("is_active", s.Active != here.Active)
	f.differ("is_trusted", s.Trusted != here.Trusted)
	f.differ("scopes", !v.sameNames(s.Scopes, here.Scopes))
	lifetime := v.now.Settings.ServiceSeconds // of a client that has none of its own
	f.differ("access_token_lifetime", cmp.Or(s.AccessLifetime, lifetime) != cmp.Or(here.AccessLifetime, lifetime))
	f.differ("refresh_token_lifetime", s.RefreshLifetime != here.RefreshLifetime)

	// An import leaves rate limits out by default.
	f.differ("rate_limit_per_minute", s.RatePerMinute != here.RatePerMinute && (here.RatePerMinute != 0 || v.o.Strict))
	f.differ("rate_limit_per_hour", s.RatePerHour != here.RatePerHour && (here.RatePerHour != 0 || v.o.Strict))
	f.differ("allowed_ips", !slices.Equal(networks(s.AllowedIPs), networks(here.AllowedIPs)))
	f.differ("contact_email", s.ContactEmail != here.ContactEmail)
	f.differ("website_url", s.WebsiteURL != here.WebsiteURL)
	f.differ("webhook_url", s.WebhookURL != here.WebhookURL)

	if signIn := iam.SignInChange(s.SignIn).SignIn(); signIn.Configured() {
		f.differ("sign_in", schema.SignInText(signIn) != schema.SignInText(here.SignIn))
	}

	details := export.ClientDetails(here)
	v.now.AddAccessRules(&details, here.AccessRules)
	details.Organization = v.now.OrganizationName(here.Organization)
	details.Audiences = here.Audiences
	details.PreviousSecretHash = s.PreviousSecretHash
	details.PreviousSecretUntil = s.PreviousSecretUntil
	details.OlderSecrets = s.OlderSecrets
	f.details(s.ClientDetails, details, v.detailed)
	v.moves(&f, "last_used", s.LastUsed, here.LastUsed)

	if s.TotalRequests < here.TotalRequests && !v.o.Strict {
		f.movedOn = true
	} else {
		f.differ("total_requests", s.TotalRequests != here.TotalRequests)
	}

	v.stamps(&f, s.CreatedAt, s.UpdatedAt, here.CreatedAt, here.UpdatedAt)

	v.acceptOwnChangesOfClient(&f, s, here)
	return f
}

// secret compares the stored form of a client's secret. A public client has none.
func (v *verifier) secret(f *findings, s *api.ImportClient, here *iam.Client) {
	hash, digest := iam.ParseSecretForm(s.SecretHash)
	switch {
	case here.Type == iam.Public:
	case iam.Unusable(unmarkKnownHash(here.SecretHash)):
		_, unsupported := secret.Recognize(hash)
		f.differ("client_secret_hash", unsupported == nil)
		f.mustReset = true
	case sameHash(hash, unmarkKnownHash(here.SecretHash)) && bytes.Equal(digest, here.SecretDigest):
	default:
		f.differ("client_secret_hash", true)
	}
}

// moves compares a timestamp that advances during normal use of the cluster.
func (v *verifier) moves(f *findings, field string, there time.Time, here iam.Time) {
	if here > iam.TimeOf(there) && !v.o.Strict {
		f.movedOn = true
		return
	}
	f.differ(field, here != iam.TimeOf(there))
}

// stamps compares the times of a row's creation and last change. It skips a time that the source lacks.
func (v *verifier) stamps(f *findings, created, updated time.Time, createdHere, updatedHere iam.Time) {
	if !created.IsZero() {
		f.differ("created_at", iam.TimeOf(created) != createdHere)
	}
	if !updated.IsZero() {
		v.moves(f, "updated_at", updated, updatedHere)
	}
}

// networks normalizes and sorts address ranges. A single address becomes a range with only that address.
func networks(all []string) []string {
	out := make([]string, 0, len(all))
	for _, text := range all {
		if prefix, err := netip.ParsePrefix(text); err == nil {
			text = prefix.String()
		} else if address, err := netip.ParseAddr(text); err == nil {
			text = netip.PrefixFrom(address, address.BitLen()).String()
		}
		out = append(out, text)
	}
	return naming.Distinct(out)
}
