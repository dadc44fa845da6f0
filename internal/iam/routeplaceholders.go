package iam

import (
	"regexp"
	"slices"
	"strings"
)

// A placeholder is a segment of a route's path that matches any one segment. It is stored as :name, because every
// release that knows routes can store that spelling.

// IsPlaceholder tells whether a segment of a stored route is a placeholder.
func IsPlaceholder(segment string) bool {
	if len(segment) < 2 || segment[0] != ':' {
		return false
	}

	for _, c := range []byte(segment[1:]) {
		isLetter := (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
		if !isLetter && (c < '0' || c > '9') && c != '_' && c != '-' {
			return false
		}
	}
	return true
}

// withStoredPlaceholders turns each {name} of a path into :name.
func withStoredPlaceholders(path string) string {
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		name, opens := strings.CutPrefix(segment, "{")
		name, closes := strings.CutSuffix(name, "}")
		if opens && closes && IsPlaceholder(":"+name) {
			segments[i] = ":" + name
		}
	}
	return strings.Join(segments, "/")
}

// CutSegment returns the first segment of a route's path, and the path after it. The path must not be the root.
func CutSegment(path string) (segment, rest string) {
	end := 1
	for end < len(path) && path[end] != '/' {
		end++
	}
	return path[1:end], path[end:]
}

func hasPlaceholder(path string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), IsPlaceholder)
}

// HasPlaceholder tells whether the route's path has a placeholder.
func (r Route) HasPlaceholder() bool { return hasPlaceholder(r.Path) }

// otherPlaceholder finds the placeholders of routers that routePathForm lets through, such as :name.json, file.:type
// and $orderId. It leaves alone the words of real paths, such as orders:cancel, $batch and @me.
var otherPlaceholder = regexp.MustCompile(`(?i)^:|[.,~@$-]:|^[$@]\w*(id|key|name|slug)$`)

// HasOtherPlaceholder tells whether the route's path has what looks like a placeholder, but is matched as text.
func (r Route) HasOtherPlaceholder() bool {
	return slices.ContainsFunc(strings.Split(r.Path, "/"), func(segment string) bool {
		return !IsPlaceholder(segment) && otherPlaceholder.MatchString(segment)
	})
}

// HasPathOf tells whether two routes have the same path, apart from the names of placeholders.
func (r Route) HasPathOf(other Route) bool {
	path, otherPath := r.Path, other.Path
	for path != "" && otherPath != "" {
		var segment, otherSegment string
		segment, path = CutSegment(path)
		otherSegment, otherPath = CutSegment(otherPath)
		if segment != otherSegment && (!IsPlaceholder(segment) || !IsPlaceholder(otherSegment)) {
			return false
		}
	}
	return path == otherPath
}

// CheckNewPaths refuses a new route or open path that would not have the effect that it seems to have. These rules are
// not in Client.Check, because a client that is already stored with such a path must stay valid.
func CheckNewPaths(version CommandVersion, old, next *Client) error {
	for _, route := range next.Routes {
		if slices.Contains(old.Routes, route) {
			continue
		}

		twin := slices.IndexFunc(next.Routes, func(other Route) bool {
			return other != route && other.Method == route.Method && other.HasPathOf(route)
		})

		switch {
		case route.HasOtherPlaceholder():
			return Invalid("routes", "has %q, whose placeholder would match nothing. "+
				"A placeholder must be a whole segment, written as {id} or :id", route)
		case strings.HasSuffix(route.Path, "$"):
			return Invalid("routes", "has %q, which would match nothing. A path is no regular expression, so remove the $", route)
		case route.HasPlaceholder() && !version.Has(RoutesHavePlaceholders):
			return Invalid("routes", "can have placeholders only after all nodes have been upgraded")
		case twin >= 0:
			return Invalid("routes", "has both %q and %q. Remove one of them", next.Routes[twin], route)
		}
	}

	if slices.ContainsFunc(Without(next.OpenPaths, old.OpenPaths), hasPlaceholder) {
		return Invalid("open_paths", "can't have placeholders. To include everything below /api, write /api/")
	}
	return nil
}
