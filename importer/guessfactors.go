package importer

import (
	"fmt"
	"strings"
)

// apps is a query for the authenticator apps of people, "" where nothing is known of any.
func (all outlines) apps(users *relation) string {
	found, _ := all.known(appsShape)
	if len(found) > 0 || users == nil || users.query != "" || users.key() == "" {
		return strings.Join(found, " UNION ALL ")
	}
	names := users.free(nil)
	secret, on := nearest("totp_secret", names), nearest("totp_enabled", names)
	if secret == "" {
		return all.aspNetApps(users, on)
	}
	query := fmt.Sprintf("SELECT %s AS user_id, %s AS secret FROM %s WHERE %s IS NOT NULL", quoted(users.key()), quoted(secret), inQuery(users.schema, users.name), quoted(secret))
	if a, ok := users.find(on); ok { // an app counts only once its setup is finished
		if off, ok := (gate{a, Access{Rule: accessAllowed}}).sql(); ok {
			query += " AND NOT (" + off + ")"
		}
	}
	return query
}

// aspNetApps is a query for the authenticator keys of ASP.NET Core Identity, or "". A key exists as soon as its user has opened the
// setup page, and counts only if the column enabled is true.
func (all outlines) aspNetApps(users *relation, enabled string) string {
	a, _ := users.find(enabled)
	isEnabled, ok := gate{a, Access{Rule: accessSecondFactor}}.sql()
	tokens := recipe{appsShape, []string{"userid", "loginprovider", "name", "value"}, `SELECT {userid} AS user_id, {value} AS secret FROM {}
		WHERE {name} = 'AuthenticatorKey' AND {loginprovider} = '[AspNetUserStore]' AND {userid}`}
	for _, o := range all {
		if query, _ := tokens.written(all, o); ok && query != "" {
			return fmt.Sprintf("%s IN (SELECT %s FROM %s WHERE %s)", query, quoted(users.key()), inQuery(users.schema, users.name), isEnabled)
		}
	}
	return ""
}
