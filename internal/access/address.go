package access

import (
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AddressIdentifies tells whether a user's email address may stand for the user when somebody else names it, as in
// "keystone group add". Anybody can register with any address, so it must be verified, or an administrator of this cluster must have
// entered it. A site cannot know who entered an address at the center.
func AddressIdentifies(u iam.User) bool {
	return u.Verified || (u.Holder == iam.HolderVouched && !u.Fed)
}

// IsNamedInSCIM tells whether SCIM shows a person's userName: the one that a directory has set, or else their verified
// address. Any other account may have been registered under somebody else's name, to receive that person's access.
func IsNamedInSCIM(u iam.User) bool { return u.DirectoryName != "" || u.Verified }

// IsNamedInSCIMFor is IsNamedInSCIM for the directory of an organization, or with the zero id of none. An organization
// also finds its own accounts by an unconfirmed address, unless a newcomer or a thief may have chosen that.
func IsNamedInSCIMFor(organization iam.ID, u iam.User) bool {
	isOwn := !organization.IsZero() && u.Organization == organization
	isChosen := u.Holder == iam.HolderRegistrant || u.Holder == iam.HolderRecovered
	return IsNamedInSCIM(u) || (isOwn && u.Email != "" && !isChosen)
}

// AddressIsInDoubt tells whether nobody has confirmed or replaced a user's address since the account was recovered,
// or has left an organization. Its mailbox then opens nothing.
// Only an administrator, a directory or the signed-in owner can confirm it.
func AddressIsInDoubt(u iam.User) bool {
	return u.Holder == iam.HolderRecovered && !u.Verified && u.Email != ""
}

// SameMailbox tells whether two addresses are the same. It ignores letter case only in ASCII addresses, because case
// folding of other letters can make different addresses equal.
func SameMailbox(a, b string) bool {
	return a == b || (isASCII(a+b) && strings.EqualFold(a, b))
}

// UserByMailbox finds the user who has an address, with an international domain in ASCII or in Unicode. Like
// providerOfAddress, it maps no letters, so that all nodes agree.
func UserByMailbox(r *store.Reader, address string) (iam.User, bool) {
	u, found := r.UserByEmail(address)
	if found || r.CommandVersion().Predates(iam.MailboxesHaveOneAccount) {
		return u, found
	}

	start := strings.LastIndexByte(address, '@') + 1
	domain := iam.Fold(address[start:])
	respell := idna.Punycode.ToASCII
	if isASCII(domain) {
		respell = idna.Punycode.ToUnicode
	}

	other, err := respell(domain)
	if err != nil || other == domain {
		return iam.User{}, false
	}
	return r.UserByEmail(address[:start] + other)
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
