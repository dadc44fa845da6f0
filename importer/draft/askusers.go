package draft

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// administratorsKey is the decision whether another application's administrators also administer Keystone.
const administratorsKey = "keystone_administrators"

// hasDocumentedSchema tells whether the source was made for Keystone's roles and scopes.
func (d *Draft) hasDocumentedSchema() bool {
	t := d.Tables[schema.RoleScopes]
	return d.Exported || (t != nil && t.Relation.Name == schema.RoleScopes.Name)
}

// askAboutUsers asks if the table of users seems to be the wrong one, or if a guess would keep nearly everybody out.
func (d *Draft) askAboutUsers(ctx context.Context, conn *pgx.Conn, v *survey) error {
	users, title := d.Tables[schema.Users], v.tables[0].title
	var total int64
	if err := conn.QueryRow(ctx, "SELECT count(*) FROM "+users.SQL()).Scan(&total); err != nil {
		return err
	}

	others := d.outlines.otherAccounts(users.Relation)
	if total == 0 && !d.hasDocumentedSchema() {
		text := "The table of users is empty. Other tables with accounts: " + naming.List(others, 10) + ". " + source.ChooseUsersTable
		if hint := d.otherSchemaHint(); hint != "" {
			text += " " + hint + "."
		}

		// Only an import stops, because a sync or a comparison must go on when the last user is deleted.
		d.ask(Question{
			Key:         title,
			Text:        text,
			Choices:     []Choice{{mapping.Ignored, "go on without users"}},
			optional:    true,
			stopsImport: true,
		})
	}

	for _, o := range d.outlines {
		if !o.isTable || !slices.Contains(others, o.name) || total == 0 {
			continue
		}

		q := Question{Key: o.name + "." + nearest("password_hash", o.columns), Choices: choices(), optional: true}
		q.Text = fmt.Sprintf("This table seems to hold %s, but only %s is imported. %s", plural.Count(o.accounts, "account", "accounts"), title, source.ChooseUsersTable)
		if hasWord(o.name, sideTableWords...) && !hasWord(o.name, "admin", "admins") {
			q.guess = mapping.Ignored
		}

		d.ask(q)
	}

	if err := d.askAboutWideGates(ctx, conn, total); err != nil {
		return err
	}
	return d.askAboutAdministrators(ctx, conn)
}

// askAboutWideGates asks about a column that would keep most users out, such as an "approved" that is false for
// everybody because the application does not use it.
func (d *Draft) askAboutWideGates(ctx context.Context, conn *pgx.Conn, total int64) error {
	users := d.Tables[schema.Users]
	said, gates := d.accessRulesOf(users), slices.Clip(users.Gates)
	if users.Reads("is_active") && !d.hasDocumentedSchema() {
		a, _ := users.Relation.Find(users.Columns[users.At["is_active"]])
		gates = append(gates, source.Gate{Column: a, Means: mapping.Access{Rule: mapping.Allowed}})
	}

	for _, g := range gates {
		condition, ok := g.SQL()
		isDemand := slices.Contains([]string{mapping.Verified, mapping.SecondFactor, mapping.MustChange, mapping.PasswordUntil}, g.Means.Rule)
		if _, known := said[g.Column.Name]; known || !ok || isDemand {
			continue
		}

		who, err := countWhere(ctx, users, conn, condition)
		if err != nil {
			return err
		}

		if naming.Plain(g.Column.Name) == "expired" && who.count > 0 && who.count < total {
			text := fmt.Sprintf("This is set for %s. It may be about the account or only about the password.", who)
			d.ask(Question{
				Key:      d.titleOf(users) + "." + g.Column.Name,
				Text:     text,
				Choices:  choices(g.Means.Rule, mapping.MustChange),
				optional: true,
			})
		}

		if 4*who.count <= 3*total {
			continue
		}

		q, err := columnQuestion(ctx, conn, d.titleOf(users)+"."+g.Column.Name, users.SQL(), g.Column, g.Means.Rule)
		if err != nil {
			return err
		}

		q.Text = fmt.Sprintf("This would keep out %s of %d. Your application may not use it.%s", who, total, q.Text)
		q.optional, q.stopsImport = true, who.count == total
		d.ask(q)
	}
	return nil
}

// askAboutAdministrators keeps a mapped table of permissions from making another application's administrators those of Keystone.
func (d *Draft) askAboutAdministrators(ctx context.Context, conn *pgx.Conn) error {
	if d.Tables[schema.RoleScopes] == nil || d.hasDocumentedSchema() || d.Given.Administrators {
		return nil
	}

	hasAny := d.Tables[schema.Users].Reads("is_superuser") || len(d.Given.Decisions) > 0
	if roles := d.Tables[schema.Roles]; roles != nil && !hasAny {
		if err := conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+roles.SQL()+" WHERE "+roles.Column("name")+"::text = $1)", iam.RoleAdmin).Scan(&hasAny); err != nil {
			return err
		}
	}

	if hasAny || d.isForFile {
		d.ask(Question{
			Key:     administratorsKey,
			guess:   mapping.Ignored,
			Text:    "Should your application's superusers and its role admin also administer Keystone?",
			Choices: []Choice{{mapping.Ignored, "no, and the role is called " + source.AppAdmin}, {mapping.Allowed, "yes"}},
		})
	}
	return nil
}

// administersKeystone tells whether the source's administrators become those of Keystone.
func (d *Draft) administersKeystone() bool {
	if means, decided := d.Given.Decision(administratorsKey); decided && !d.Given.Administrators {
		return means.Rule == mapping.Allowed
	}
	return d.Given.Administrators || (d.Tables[schema.RoleScopes] != nil && d.hasDocumentedSchema())
}

// CheckUsers returns an *UndecidedError if none of the imported users could sign in, and the mapping does not confirm
// that this is intended.
func (d *Draft) CheckUsers() error {
	if open := slices.DeleteFunc(slices.Clone(d.questions), func(q Question) bool { return !q.stopsImport }); len(open) > 0 {
		return &UndecidedError{Questions: open}
	}
	return nil
}

// noteUnconfirmed adds a remark about the users who can sign in without a confirmed address, which some applications
// don't allow.
func (d *Draft) noteUnconfirmed(ctx context.Context, conn *pgx.Conn, _ *survey) error {
	users := d.Tables[schema.Users]
	said := d.accessRulesOf(users)
	for _, a := range users.Relation.Columns {
		rule, _ := guessAccess(a)
		condition, ok := source.Gate{Column: a, Means: mapping.Access{Rule: rule}}.SQL()
		if _, known := said[a.Name]; known || rule != mapping.Verified || !ok || !a.Readable || d.hasDocumentedSchema() {
			continue
		}

		who, err := countWhere(ctx, users, conn, condition+" AND NOT "+users.Idle()+users.Held())
		if err != nil {
			return err
		}
		if who.count > 0 {
			d.remarks = append(d.remarks, fmt.Sprintf("The column %s is not set for %s, who can still sign in. If your application keeps such users out, add --answer %s.%[1]s=allowed.",
				a.Name, who, d.titleOf(users)))
		}
	}
	return nil
}
