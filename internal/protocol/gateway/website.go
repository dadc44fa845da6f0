package gateway

import (
	"bytes"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Visit is a request for a website, as its proxy describes it.
type Visit struct {
	URI []byte
	// HasOverride says that a header could make the website's server use another path.
	HasOverride bool
	// SharesServer says that the website's server also runs an API, at another path.
	SharesServer bool
}

// Check refuses a request that the proxy sends to the website, but that its server might read as one for another
// client. It refuses less than an API's check, because the names of pages and files can have any character.
func (v Visit) Check() error {
	path, _, _ := bytes.Cut(v.URI, []byte("?"))
	switch {
	case goesUp(path):
		return refuse("ambiguous_path", "This path could lead out of the website. A path must not have the segment ..")
	case !v.SharesServer: // some load balancers add X-Original-URL to every request
		return nil
	case bytes.HasPrefix(path, []byte("//")), bytes.HasPrefix(path, []byte(`/\`)): // some servers read a host there
		return refuse("ambiguous_path", "The path must begin with exactly one slash.")
	case v.HasOverride:
		return refuse("request_override", "The request has a header that makes some servers use another path, "+
			"such as X-Original-URL. Send it without that header.")
	}
	return nil
}

// lenientSpellings are what some servers read as a dot or a slash, or as nothing.
var lenientSpellings = strings.NewReplacer(
	"%u002e", ".", "\xc0\xae", ".", "\xe0\x80\xae", ".",
	"%u002f", "/", "\xc0\xaf", "/", "\xe0\x80\xaf", "/",
	"%u005c", "/", "\xc1\x9c", "/", `\`, "/",
	"%u002E", ".", "%u002F", "/", "%u005C", "/",
	"\t", "", "\r", "", "\n", "",
)

// goesUp tells whether some server could find the segment .. in a path.
func goesUp(path []byte) bool {
	mayHideDots := func(c byte) bool { return c == '%' || c < ' ' || c > '~' }
	if !bytes.Contains(path, []byte("..")) && !slices.ContainsFunc(path, mayHideDots) {
		return false
	}

	decoded := string(path)
	for range maxDecodings {
		decoded = norm.NFKC.String(lenientSpellings.Replace(string(appendDecoded(nil, []byte(decoded)))))
	}

	for segment := range strings.SplitSeq(decoded, "/") {
		name, _, _ := strings.Cut(withoutParameters(segment), "\x00")
		if strings.Trim(name, " +") == ".." {
			return true
		}
	}
	return false
}
