package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// details are fields that imports carry since version 4, and that most sources do not have. Each function copies fields that change
// together. iam.Imported.Details depends on their order: only append.
type details[R any] []func(to, from *R)

var (
	scopeDetails = details[iam.Scope]{
		func(to, from *iam.Scope) { to.Action = from.Action },
	}
	roleDetails = details[iam.Role]{
		func(to, from *iam.Role) { to.SecondFactor = from.SecondFactor },
		func(to, from *iam.Role) { to.DirectoryName, to.ExternalID = from.DirectoryName, from.ExternalID },
		firstRoleDetailOfVersion5: func(to, from *iam.Role) { to.Protected = from.Protected },
		func(to, from *iam.Role) { to.BuiltIn = from.BuiltIn },
	}
	userDetails = details[iam.User]{
		func(to, from *iam.User) { to.PreviousHashes = from.PreviousHashes },
		userConfirmDetail:       func(to, from *iam.User) { to.MustConfirm, to.ConfirmedApart = from.MustConfirm, from.ConfirmedApart },
		userDirectoryNameDetail: func(to, from *iam.User) { to.DirectoryName = from.DirectoryName },
		func(to, from *iam.User) { to.OwningDirectory = from.OwningDirectory },
		userHoldDetail:       func(to, from *iam.User) { to.Hold = from.Hold },
		userGroupsDetail:     func(to, from *iam.User) { to.Groups = from.Groups },
		userMustChangeDetail: func(to, from *iam.User) { to.MustChangePassword = from.MustChangePassword },
		userExpiryDetail:     func(to, from *iam.User) { to.ExpiresAt = from.ExpiresAt },
	}
	clientDetails = details[iam.Client]{
		func(to, from *iam.Client) { to.Audiences = from.Audiences },
		func(to, from *iam.Client) { to.TokenFormat, to.TokenAlgorithm = from.TokenFormat, from.TokenAlgorithm },
		clientRegistrantDetail: func(to, from *iam.Client) { to.Registrant, to.ManageDigest = from.Registrant, from.ManageDigest },
		func(to, from *iam.Client) { to.SAML = from.SAML },
		clientPreviousSecretDetail: copyPreviousSecret,
		clientHoldDetail:           func(to, from *iam.Client) { to.Hold = from.Hold },
		func(to, from *iam.Client) { to.AllowedRoles, to.AllowedGroups = from.AllowedRoles, from.AllowedGroups },
		func(to, from *iam.Client) { to.SecondFactor = from.SecondFactor },
		func(to, from *iam.Client) { to.Claims = from.Claims },
		clientAssociationsDetail: func(to, from *iam.Client) { to.Associations = from.Associations },
		func(to, from *iam.Client) { to.InsecureRedirects = from.InsecureRedirects },
		firstClientDetailOfVersion5: func(to, from *iam.Client) { to.OpenPaths = from.OpenPaths },
		func(to, from *iam.Client) { to.WildcardRedirects = from.WildcardRedirects },
		func(to, from *iam.Client) { to.WebOrigins = from.WebOrigins },
		func(to, from *iam.Client) { to.DefaultScopes = from.DefaultScopes },
		func(to, from *iam.Client) { to.KeycloakTokens = from.KeycloakTokens },
		func(to, from *iam.Client) { to.LimitRoles, to.TokenRoles = from.LimitRoles, from.TokenRoles },
		func(to, from *iam.Client) { to.ServiceRoles = from.ServiceRoles },
		func(to, from *iam.Client) { to.RoleNames = from.RoleNames },
		func(to, from *iam.Client) { to.CacheLease = from.CacheLease },
		func(to, from *iam.Client) { to.Workload = from.Workload },
		func(to, from *iam.Client) { to.Protocol, to.Passwords = from.Protocol, from.Passwords },
		func(to, from *iam.Client) { to.RADIUS = from.RADIUS },
		func(to, from *iam.Client) { to.Linux, to.SudoGroup = from.Linux, from.SudoGroup },
		firstClientDetailOfVersion6: func(to, from *iam.Client) { to.KeepSessions = from.KeepSessions },
	}
)

const (
	firstClientDetailOfVersion5 = 11
	firstClientDetailOfVersion6 = 24
)

// clientDetailsIn returns the details that a command version knows. Their number decides the length of the stored marks.
func clientDetailsIn(version uint64) details[iam.Client] {
	if version < 5 {
		return clientDetails[:firstClientDetailOfVersion5]
	}
	if version < 6 {
		return clientDetails[:firstClientDetailOfVersion6]
	}
	return clientDetails
}

func copyPreviousSecret(to, from *iam.Client) {
	to.PreviousDigest, to.PreviousHash, to.PreviousUntil = from.PreviousDigest, from.PreviousHash, from.PreviousUntil
}

// encoded returns the details of a row, without its other fields; nil if none is set.
func (d details[R]) encoded(row *R) []byte {
	var only R
	for _, copyDetail := range d {
		copyDetail(&only, row)
	}
	if reflect.ValueOf(&only).Elem().IsZero() { // as for most rows
		return nil
	}
	var none R
	if encoded := store.Encode(&only); !bytes.Equal(encoded, store.Encode(&none)) {
		return encoded
	}
	return nil
}

// marks returns a digest of each detail as the source has it, and zeros for one that is not set; nil if none is.
func (d details[R]) marks(m Meta, theirs *R) []byte {
	if m.Version < 4 || d.encoded(theirs) == nil {
		return nil
	}
	marks := make([]byte, len(d)*markBytes)
	for i := range d {
		if encoded := d[i : i+1].encoded(theirs); encoded != nil {
			sum := sha256.Sum256(encoded)
			copy(marks[i*markBytes:], sum[:markBytes])
		}
	}
	return marks
}

// merge copies the details whose marks have changed. One that the source never had keeps the value that was set here.
func (d details[R]) merge(here, theirs *R, was, now []byte) {
	for i, copyDetail := range d {
		if markAt(was, i) != markAt(now, i) {
			copyDetail(here, theirs)
		}
	}
}

func markAt(marks []byte, i int) (mark [markBytes]byte) {
	copy(mark[:], marks[min(len(marks), i*markBytes):])
	return mark
}

// hasDetails tells whether the batch holds anything that came with version 4.
func (c *ImportBatch) hasDetails() bool {
	return slices.ContainsFunc(c.Scopes, func(s iam.Scope) bool { return scopeDetails.encoded(&s) != nil }) ||
		slices.ContainsFunc(c.Roles, func(r ImportedRole) bool { return roleDetails.encoded(&r.Role) != nil }) ||
		slices.ContainsFunc(c.Users, func(u ImportedUser) bool {
			return u.TellsFactors || u.User.Email == "" || userDetails.encoded(&u.User) != nil
		}) ||
		slices.ContainsFunc(c.Clients, func(p ImportedClient) bool {
			return secretless(p.Client) || p.Client.HasRelaxedRedirects() || clientDetails.encoded(&p.Client) != nil
		})
}

// secretless tells whether a confidential client authenticates by keys or a certificate alone.
func secretless(c iam.Client) bool {
	return c.Type == iam.Confidential && c.SecretHash == "" && len(c.SecretDigest) == 0 && c.AuthMethod() != iam.AuthBasic
}

func checkUserDetails(u iam.User) error {
	if len(u.PreviousHashes) > iam.MaxPreviousHashes || slices.ContainsFunc(u.PreviousHashes, func(hash string) bool { return len(hash) > iam.MaxHashLength }) {
		return iam.Invalid("previous_hashes", "must list at most %d password hashes, of at most %d bytes each", iam.MaxPreviousHashes, iam.MaxHashLength)
	}
	return checkMoments(moment{"confirmed_apart", u.ConfirmedApart})
}

func checkClientDetails(c iam.Client) error {
	switch {
	case c.Registrant != "" && c.Registrant != iam.RegisteredItself && c.Registrant != iam.RegisteredByDocument:
		return iam.Invalid("registrant", "must be \"registration\" or \"document\"")
	case len(c.ManageDigest) != 0 && len(c.ManageDigest) != sha256.Size:
		return iam.Invalid("registration_token_digest", "must be a SHA-256 digest")
	case len(c.PreviousHash) > iam.MaxHashLength:
		return iam.Invalid("previous_secret_hash", "must be at most %d bytes", iam.MaxHashLength)
	}
	return cmp.Or(c.Hold.Check(), checkMoments(moment{"previous_secret_until", c.PreviousUntil}))
}
