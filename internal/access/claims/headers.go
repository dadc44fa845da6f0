package claims

import (
	"fmt"
	"net/textproto"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The sizes of an identity header's value, in KiB. A proxy refuses a response whose headers are too large for it, so it
// gets more than DefaultHeaderKiB only if it asks for that.
const (
	DefaultHeaderKiB = 3
	MaxHeaderKiB     = 16
)

// Truncated is the last value of a header that has no room for all values. A header of its own would not do, because a
// proxy passes on only the headers that its configuration lists.
const Truncated = "(truncated)"

// AppendNames appends roles or scopes, separated by spaces. It also returns how many of them fit into so many KiB.
func AppendNames(dst []byte, names []string, kib int) (_ []byte, fitting int) {
	return appendFitting(dst, names, kib, false)
}

// AppendHeaderLines appends a header line for each claim of a client, even if the claim has no value. Some proxies
// overwrite only the headers that Keystone sends, so a visitor could supply a missing one.
func AppendHeaderLines(dst []byte, client *iam.Client, mapped map[string]any, kib int) (_ []byte, isCut bool) {
	for _, claim := range client.Claims {
		values := Texts(mapped[claim.Name])
		dst = append(dst, textproto.CanonicalMIMEHeaderKey(claim.Header())+": "...)

		var fitting int
		dst, fitting = appendFitting(dst, values, kib, true)
		dst = append(dst, "\r\n"...)
		isCut = isCut || fitting < len(values)
	}
	return dst, isCut
}

// appendFitting appends the values, or else those that leave room for Truncated. The values of a claim are
// percent-encoded and separated by commas.
func appendFitting(dst []byte, values []string, kib int, ofClaim bool) (_ []byte, fitting int) {
	separator, appendValue := byte(' '), AppendHeaderText
	if ofClaim {
		separator, appendValue = ',', AppendPercentEncoded
	}

	limit := len(dst) + kib<<10
	placeOfMark := len(dst)
	for i, value := range values {
		if i > 0 {
			dst = append(dst, separator)
		}
		if len(dst)+len(Truncated) <= limit {
			placeOfMark = len(dst)
			fitting = i
		}

		if dst = appendValue(dst, value); len(dst) > limit {
			return append(dst[:placeOfMark], Truncated...), fitting
		}
	}
	return dst, len(values)
}

// AppendHeaderText replaces control characters with spaces, so that no text can end its header.
func AppendHeaderText(dst []byte, text string) []byte {
	for i := range len(text) {
		dst = append(dst, max(text[i], ' '))
	}
	return dst
}

// AppendPercentEncoded encodes commas, percent signs and all bytes that are not printable ASCII.
func AppendPercentEncoded(dst []byte, value string) []byte {
	const digits = "0123456789ABCDEF"
	for i := range len(value) {
		if b := value[i]; b < ' ' || b > '~' || b == '%' || b == ',' {
			dst = append(dst, '%', digits[b>>4], digits[b&15])
		} else {
			dst = append(dst, b)
		}
	}
	return dst
}

// DescribeCutHeaders returns a warning for each identity header that may have no room for all of its values.
func DescribeCutHeaders(client *iam.Client, roles, scope []string, mapped map[string]any) (warnings []string) {
	check := func(header string, values []string, ofClaim bool) {
		kib, where := MaxHeaderKiB, "Behind a proxy"
		_, fitting := appendFitting(nil, values, kib, ofClaim)
		if fitting == len(values) {
			kib, where = DefaultHeaderKiB, "Behind a proxy whose configuration lacks header_kib"
			_, fitting = appendFitting(nil, values, kib, ofClaim)
		}
		if fitting == len(values) {
			return
		}

		warnings = append(warnings, fmt.Sprintf(
			"%s, the header %s has only %d of %d values, because it is limited to %d KiB. "+
				"The values from %.100q on are replaced with %s. Keystone's own access rules still use all of them.",
			where, textproto.CanonicalMIMEHeaderKey(header), fitting, len(values), kib, values[fitting], Truncated))
	}

	check("X-Auth-Roles", roles, false)
	check("X-Auth-Scope", scope, false)
	for _, claim := range client.Claims {
		check(claim.Header(), Texts(mapped[claim.Name]), true)
	}
	return warnings
}
