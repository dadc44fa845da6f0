package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file merges the fields of a client. A new row of iam.ClientFields needs nothing here.

var (
	importedClientFields = fieldsFromSources(iam.ClientFields,
		goName.Organization, goName.SecretDigest, goName.CreatedAt, goName.UpdatedAt, goName.LastUsed,
		goName.TotalRequests)

	basicClientFields = []string{
		goName.ClientID, goName.Type, goName.Name, goName.Description, goName.ContactEmail, goName.WebsiteURL,
		goName.WebhookURL, goName.Active, goName.Trusted,
		goName.Scopes, goName.SecretHash, goName.AccessLifetime, goName.RefreshLifetime, goName.RatePerMinute,
		goName.RatePerHour,
	}
	previousSecretFields = []string{
		goName.PreviousDigest, goName.PreviousHash, goName.PreviousUntil, goName.OlderSecrets,
	}

	// inseparableClientFields each store one setting. Two allow lists that are both empty would admit everybody.
	inseparableClientFields = [][]string{
		{goName.AllowedRoles, goName.AllowedGroups},
		{goName.AdmittedRoles, goName.AdmittedGroups},
		{goName.LimitRoles, goName.TokenRoles},
		{goName.Registrant, goName.ManageDigest},
		previousSecretFields,
	}

	// outsideClientRules are the fields that are neither sign-in settings nor access rules.
	outsideClientRules = slices.Concat(basicClientFields, previousSecretFields, []string{
		goName.Hold, goName.Registrant, goName.ManageDigest,
		goName.AndroidApps, goName.AppleApps, goName.PasskeyOrigins,
	})
)

// markClient is markFields for a client whose access rules still have stand-ins.
func markClient(rec *iam.Imported, row ImportedClient) changedFields {
	c := row.Client
	c.SecretHash, c.Scopes = string(row.Hash), standIns(iam.ImportScope, row.Scopes)

	changed := markFields(rec, importedClientFields, &c, c.LastUsed, c.CreatedAt, c.UpdatedAt, iam.Time(c.TotalRequests))
	for _, fields := range inseparableClientFields {
		if slices.ContainsFunc(fields, changed.has) {
			changed = append(changed, fields...)
		}
	}
	return changed
}

// compareClient marks the fields of a row. old is zero for a new client.
func compareClient(row ImportedClient, old iam.Client, rec iam.Imported) *fieldMerge[iam.Client] {
	m := &fieldMerge[iam.Client]{fields: importedClientFields, was: convertedClientRecord(rec, row, old.SignIn)}
	m.start(!old.ID.IsZero(), basicClientFields)
	m.changed = markClient(&m.rec, row)
	return m
}

// mergedClient returns the stored client with the fields that the source has changed.
func (b *importing) mergedClient(row ImportedClient, old iam.Client, m *fieldMerge[iam.Client]) iam.Client {
	source := row.Client
	if b.batch.KeepRates {
		source.RatePerMinute, source.RatePerHour = old.RatePerMinute, old.RatePerHour
	}

	c := source
	if !old.ID.IsZero() {
		c = old
		m.take(&c, &source, []string{goName.SecretHash, goName.Scopes})
		if b.takesSecret(old, row, m.was) {
			c.SecretDigest, c.SecretHash = source.SecretDigest, source.SecretHash
			copyPreviousSecret(&c, &source)
		}

		if mixesSignInBadly(c, old, source) {
			c.SignIn = source.SignIn
			b.note("sign_in", "all sign-in settings were replaced, because the source's change does not fit those "+
				"that were edited in Keystone")
		}
	}

	c.Scopes = m.idsOfChangedNames(goName.Scopes, old.Scopes, func() ([]iam.ID, bool) {
		scopes, all := b.scopesNamed(row.Scopes)
		if len(m.was.Given) > 0 || m.was.Mark(goName.Scopes) == iam.NoValue { // see ownScopes
			scopes = distinct(append(scopes, iam.Without(old.Scopes, m.was.Given)...))
		}
		return scopes, all
	})

	c.CreatedAt, c.UpdatedAt = b.times(source.CreatedAt, source.UpdatedAt, old.CreatedAt, old.UpdatedAt)
	c.LastUsed = max(c.LastUsed, source.LastUsed)
	c.TotalRequests = max(c.TotalRequests, source.TotalRequests)
	return c
}

// mixesSignInBadly tells whether settings from both sides are invalid together, or allow a grant that neither does.
func mixesSignInBadly(merged, old, source iam.Client) bool {
	if sameRow(merged.SignIn, old.SignIn) || sameRow(merged.SignIn, source.SignIn) {
		return false
	}
	return merged.Check() != nil || lacks(slices.Concat(old.GrantTypes(), source.GrantTypes()), merged.GrantTypes())
}

// narrowRefusedClient is narrowUser for a client. Its sign-in settings and access rules change only if they all narrow.
// If they may both give and take access, or name a missing role or group, the client is disabled.
func narrowRefusedClient(old, wanted iam.Client, m *fieldMerge[iam.Client], lacksReference bool) iam.Client {
	onlyRules, withoutRules := old, wanted
	for _, f := range m.fields {
		if !slices.Contains(outsideClientRules, f.Go) {
			f.Copy(&onlyRules, &wanted)
			f.Copy(&withoutRules, &old)
		}
	}

	applied := withoutRules
	switch {
	case lacksReference && !sameRow(old.AccessRules, wanted.AccessRules):
		applied.Active = false
	case iam.ClientFields.Compare(&old, &onlyRules).OnlyNarrows():
		applied = wanted
	case !iam.ClientFields.Compare(&onlyRules, &old).OnlyNarrows():
		applied.Active = false
	}

	c := iam.ClientFields.Narrow(old, applied)
	m.withholdMarks(&old, &wanted, &c)
	if c.Hold != wanted.Hold {
		m.rec.Hold = m.was.Hold
	}
	return c
}
