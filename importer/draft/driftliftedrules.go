package draft

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// parseRuleLine returns the table of a ruleLine, and its last word: an access rule, a field, "query" or "table".
func parseRuleLine(line string) (shape *schema.Table, subject string) {
	words := strings.Split(strings.TrimSuffix(line, " "+locatesData), " ")
	return cmp.Or(schema.Find(words[min(2, len(words)-1)]), schema.Users), words[len(words)-1] // the decisions are about users
}

// withoutRenamed leaves out the rules whose table or column now has a name that needs no mapping.
func (d *Draft) withoutRenamed(missing, record []string) []string {
	added := iam.Without(d.mappedRules(), record)
	return slices.DeleteFunc(missing, func(line string) bool {
		shape, subject := parseRuleLine(line)
		t := d.Tables[shape]
		if t == nil || d.canApplyRule(line) {
			return false
		}

		if i := slices.IndexFunc(added, func(other string) bool {
			otherShape, otherSubject := parseRuleLine(other)
			return otherShape == shape && otherSubject == subject
		}); i >= 0 {
			added = slices.Delete(added, i, i+1)
			return true
		}

		column, _ := t.Relation.Find(subject)
		return subject == "table" || (t.Reads(subject) && !slices.Contains(record, columnDigest(t, subject, column.Category)))
	})
}

// needsMissingRule tells whether a dry run gives access that a missing rule may have denied, or spoils password hashes
// that a missing rule computed.
func (c *comparison) needsMissingRule(missing, record []string) bool {
	shows := func(isHarmful func(Rehearsal) bool) bool {
		report, err := c.cluster.Rehearse()
		return err != nil || isHarmful(report)
	}

	return slices.ContainsFunc(missing, func(line string) bool {
		shape, subject := parseRuleLine(line)
		rule := cmp.Or(restrictingFields[subject], subject)
		isAboutAccounts := shape == schema.Users || shape == schema.Clients || shape == schema.Apps
		mayFilter := isAboutAccounts && (subject == "query" || subject == "table")
		switch {
		case subject == "password_hash" && strings.HasPrefix(line, mappedPrefix+needsNoName):
			return shows(func(r Rehearsal) bool {
				return r.Changes[iam.ImportLosesSignIn]+r.Changes[iam.ImportOtherPassword] > 0
			})
		case !mayFilter && !(mapping.Access{Rule: rule}).IsAccess():
			return false
		case shape != schema.Users:
			return shows(func(r Rehearsal) bool { return r.WidensAccess() || (rule == mapping.Deleted && sum(r.Created) > 0) })
		case subject == "query" && !c.cluster.MayHaveSuspendedUsers(), rule == mapping.Deleted && slices.Contains(record, noDeletedUsers):
			return false
		}
		return shows(func(r Rehearsal) bool { return r.mayGainBy(vanishedRestriction{rule: rule, shape: shape}) })
	})
}
