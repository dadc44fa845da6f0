package draft

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Remarks returns the notices to show before an import begins.
func (d *Draft) Remarks(importName string, rateLimits bool) (all []string) {
	all = d.accessRemarks()
	if t := d.Tables[schema.Clients]; t != nil && !rateLimits && !d.Exported {
		if _, ok := t.At["rate_limit_per_minute"]; ok {
			all = append(all, "The rate limits of clients are left out, because the old system did not enforce them: add --rate-limits to import them.")
		}
	}

	if t := d.Tables[schema.Users]; t != nil {
		if others := d.outlines.otherAccounts(t.Relation); len(others) > 0 {
			all = append(all, "These tables seem to hold accounts too, which are not imported: "+naming.List(others, 10)+". To choose the table of users, see keystone import mapping.")
		}
	}

	if d.Exported && d.Tables[schema.Apps] == nil {
		all = append(all, "This export has no second factors, so users who had one need a setup code. "+
			"To include second factors, export again with --second-factors.")
	}

	if t := d.Tables[schema.Users]; t != nil && !t.Native() && (d.derivesIDs || t.Type("id") != "text" && t.Type("id") != "bpchar" && !strings.HasPrefix(t.Type("id"), "character")) {
		all = append(all, fmt.Sprintf("Users get new IDs in Keystone, and their old IDs are kept in the field external_id. "+
			"Keystone calculates each new ID from the old ID and the name of this import, %s. "+
			"If you chose that name with --name, pass the same name to keystone import sync and keystone import verify, or they will not recognize the users.", importName))
	}
	return all
}

// PlannedTable is what an import does with a table.
type PlannedTable struct {
	Name    string   `json:"name"`           // in the documented schema
	Source  string   `json:"source"`         // in the database; "" = it has none
	Rows    int64    `json:"rows"`           // the number of rows in the source
	Used    []string `json:"used"`           // columns, by the names of the database
	Ignored []string `json:"ignored"`        // columns that Keystone has no use for
	Missing []string `json:"missing"`        // columns of the documented schema that the database lacks
	Access  []string `json:"access"`         // columns that keep somebody out, and how
	Note    string   `json:"note,omitempty"` // why it is left out
	// IsAbsent says that the database has no such table, so no data is left behind.
	IsAbsent bool `json:"absent,omitempty"`
}

// Plan returns what an import would read, in its order.
func (d *Draft) Plan(sessions bool) (all []PlannedTable) {
	for _, shape := range schema.Tables {
		t := d.Tables[shape.Planned()]
		p := PlannedTable{Name: shape.Name}
		_, byDecision := d.HolderQueries[map[*schema.Table]*schema.Table{
			schema.UserRoles:  schema.Roles,
			schema.UserGroups: schema.Groups,
		}[shape]]
		switch {
		case d.Given.OmitsGroups(shape) && (t == nil || d.Exported), shape == schema.MappedAPIKeys && t == nil:
			continue
		case t == nil && byDecision:
			p.Source = "the decisions in the --mapping file"
		case t == nil && d.guesses[shape.Name] == nil && !slices.Contains(d.outlines.names(), shape.Name):
			p.IsAbsent = true
			p.Note = "the table was not found, but it is optional"
		case t == nil && d.Given.TableName(shape) == "":
			p.Note = "the whole table, because the --mapping file skips it"
		case t == nil && d.guesses[shape.Name] != nil:
			p.Note = `the table was not found. The source may have this table under another name: run "keystone import mapping" for a suggestion`
		case t == nil:
			p.Note = "the whole table, because it lacks a column that Keystone needs"
		case shape == schema.Tokens && !sessions:
			p.Source, p.Note = t.Relation.Where(), "the whole table; add --sessions to import it"
		default:
			p.Source = t.Relation.Where()
			p.Rows = d.Counts[t.Spec]
			if shape == schema.MappedAPIKeys {
				p.Rows = d.Counts[schema.APIKeys]
			}
			p.Missing = t.Missing
			p.Used = slices.Concat(t.Columns, d.decidedColumns(t))
			p.Used = append(p.Used, iam.Without(t.NamedColumns(), p.Used)...)
			used := map[string]bool{}
			for _, c := range p.Used {
				used[c] = true
			}
			for _, g := range t.Gates {
				used[g.Column.Name] = true
				p.Access = append(p.Access, g.Column.Name+": "+g.Means.String())
			}
			for _, f := range d.decided {
				if means, _ := d.Given.Decision(f.key); shape == schema.Users && !means.IsGrant() {
					p.Access = append(p.Access, f.key+": "+means.String())
				}
			}
			p.Ignored = t.Relation.Free(used)
		}

		all = append(all, p)
	}
	return all
}

// StayedBehind names the columns and the tables about people that an import does not bring.
func (d *Draft) StayedBehind() (names []string) {
	used := map[string]bool{} // several of the mapping's tables may read the same one
	for _, p := range d.Plan(false) {
		t := d.Tables[schema.Find(p.Name).Planned()]
		if t == nil || p.Note != "" {
			continue
		}
		if t.Mapped != nil {
			t = t.Mapped
			p.Ignored = slices.DeleteFunc(t.Relation.Free(nil), func(name string) bool { return slices.Contains(t.Columns, name) || t.HasGate(name) })
		}

		for _, a := range t.Relation.Columns {
			name := t.Relation.Name + "." + a.Name
			names = append(names, name)
			used[name] = used[name] || !slices.Contains(p.Ignored, a.Name)
		}
	}

	names = slices.DeleteFunc(names, func(name string) bool { return used[name] })
	if users := d.Tables[schema.Users]; users.Elsewhere {
		names = append(names, users.SourceColumns("is_superuser")...)
	}
	if d.Tables[schema.Users].Relation.Query != "" {
		names = append(names, "the columns that the query for users leaves out")
	}
	return naming.Distinct(slices.Concat(names, d.unstored, d.LeftOut()))
}

// PartlyRead returns the names of the linked tables that only the mapping's SQL reads.
func (d *Draft) PartlyRead() (names []string) {
	for _, linked := range d.linked {
		isMapped := func(t *source.Table) bool { return t.Relation.Name == linked.name }
		if linked.used && !slices.ContainsFunc(slices.Collect(maps.Values(d.Tables)), isMapped) {
			names = append(names, linked.name)
		}
	}
	return names
}
