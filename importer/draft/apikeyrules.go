package draft

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// A key that its source refuses must not work in Keystone, and no list of column names is complete. So each column by
// which keys differ needs a rule or an answer, unless it is known to be harmless.

var (
	harmlessKeyColumn = lazyregexp.New(`^(id|uuid|start|tag|note|metadata|description|comment)$|` +
		`^(last|updated|modified|created|inserted)|prefix|suffix|hint|preview|ratelimit|refill|` +
		`(count|key|token|secret|hash|digest|checksum)$`)
	// limitingKeyColumn may restrict keys even if all of them have the same value.
	limitingKeyColumn = lazyregexp.New(`\b(ttl|lifetime|duration|age|remaining|quota|ips?|cidr|origin|referr?er)\b|` +
		`expir|(allow|white)list`)
)

// lifetimeSetting stands in an answer where a column would, for a lifetime that is a setting of the application.
const lifetimeSetting = "expiration"

// rulesOfKeys returns the section "access" for a table of keys. It fails with an *UndecidedError if it needs answers.
func (d *Draft) rulesOfKeys(ctx context.Context, conn *pgx.Conn, table string, columns map[string]string) (map[string]mapping.Access, error) {
	o, _ := d.tableNamedBy(table)
	used := slices.Collect(maps.Values(columns))
	rules := map[string]mapping.Access{}
	var open []Question

	for _, a := range o.attributes {
		_, isDecided := d.Given.Decision(table + "." + a.Name)
		isKindOfOwner := strings.HasPrefix(kindFilter(o, columns["user_id"], "user"), postgres.Quote(a.Name))
		if isDecided || isKindOfOwner || slices.Contains(used, a.Name) {
			continue
		}

		bare := a // key_status means what status does
		bare.Name = strings.Join(iam.Without(wordsOf(a.Name), []string{"api", "key", "token"}), "_")
		rule, clear := guessAccess(bare)
		name := postgres.Quote(a.Name)
		isFlag := a.Category == "B" && !hasWord(a.Name, "rate") // such as is_test_key

		switch plain := naming.Plain(a.Name); {
		case plain == "ttl" && isDate(a): // Kong
			rules[a.Name] = mapping.Access{Rule: mapping.ValidUntil}
		case plain == "expiresin" && a.Category == "N" && columns["created_at"] != "": // Doorkeeper
			d.concludeLifetime(columns["created_at"], name+" * interval '1 second'")
		case plain == "remaining" && o.isOfBetterAuth():
			isUsedUp := name + " = 0 AND " + postgres.Quote(o.named("refillamount")) + " IS NULL"
			d.conclude(schema.MappedAPIKeys, mapping.Blocked, isUsedUp)
		case clear && !slices.Contains([]string{mapping.Ignored, mapping.OneOf, mapping.Verified}, rule):
			rules[a.Name] = mapping.Access{Rule: rule}
		case rule != mapping.Ignored || isFlag || !nameIs(harmlessKeyColumn, a.Name):
			asked, err := askAboutKeyColumn(ctx, conn, o, table, a, rule != mapping.Ignored)
			if err != nil {
				return nil, err
			}
			open = append(open, asked...)
		}
	}

	if d.lacksLifetime(o, table) {
		open = append(open, Question{
			Key:  table + "." + lifetimeSetting,
			Text: "Your application refuses tokens that are older than " + o.settingForLifetime() + ". What is it, in minutes?",
			Choices: []Choice{
				{"[MINUTES]", "tokens end this many minutes after their creation"},
				{mapping.Ignored, "the setting is null"},
			},
		})
	}

	if len(open) > 0 {
		return nil, &UndecidedError{Questions: open}
	}
	return rules, nil
}

// askAboutKeyColumn returns the question about a column, unless the column can't make a difference.
func askAboutKeyColumn(ctx context.Context, conn *pgx.Conn, o *outline, table string, a postgres.Column, isStatus bool) ([]Question, error) {
	const probe = "SELECT count(DISTINCT coalesce(%[1]s::text, '')) > 1, count(%[1]s) > 0 FROM %[2]s"
	sql := fmt.Sprintf(probe, postgres.Quote(a.Name), o.qualified())

	var differs, isSet bool
	if err := conn.QueryRow(ctx, sql).Scan(&differs, &isSet); err != nil {
		return nil, err
	}

	mayLimit := isSet && nameIs(limitingKeyColumn, a.Name)
	if !isStatus && !differs && !mayLimit {
		return nil, nil
	}

	values, err := valueCounts(ctx, conn, o.qualified(), a)
	q := Question{
		Key:         table + "." + a.Name,
		Text:        "Does this column decide whether an API key works?" + values,
		TakesValues: a.Category != "B" && !isDate(a),
		Choices: []Choice{
			{mapping.Blocked, "a key does not work if it is true or set"},
			{mapping.Allowed, "a key works only if it is true or set"},
			{mapping.Ignored, "it has no effect"},
		},
	}
	if isDate(a) {
		q.Choices = append(q.Choices, Choice{mapping.ValidUntil, "it is the time at which a key ends"})
	}
	return []Question{q}, err
}

// settingForLifetime names the setting that ends a table's tokens, or is "" if the draft knows none.
func (o *outline) settingForLifetime() string {
	switch {
	case o.named("tokenableid") != "":
		return "Sanctum's setting expiration in config/sanctum.php"
	case o.name == "accesstoken" && o.named("createdat") != "":
		return "the setting lifetime_seconds of FastAPI Users"
	}
	return ""
}

// lacksLifetime tells whether a setting ends a table's tokens, and nothing says how long they last.
func (d *Draft) lacksLifetime(o *outline, table string) bool {
	_, isDecided := d.Given.Decision(table + "." + lifetimeSetting)
	_, isAnswered := d.Given.Answers[table+"."+lifetimeSetting]
	hasRule := len(d.Given.Tables[schema.MappedAPIKeys.Name].SQL[mapping.ValidUntil]) > 0
	return o.settingForLifetime() != "" && !isDecided && !isAnswered && !hasRule
}

// concludeLifetime ends each key some time after its creation. A key of unknown age counts as old.
func (d *Draft) concludeLifetime(created, interval string) {
	d.conclude(schema.MappedAPIKeys, mapping.ValidUntil, "coalesce("+postgres.Quote(created)+", 'epoch') + "+interval)
}

// applyAnswersAboutKeys turns the answers about the columns and the lifetime of the mapping's keys into rules.
func (d *Draft) applyAnswersAboutKeys() error {
	keys := d.originOfKeys()
	for _, key := range slices.Sorted(maps.Keys(d.Given.Decisions)) {
		means, isDecided := d.Given.Decision(key)
		o, column := d.tableNamedBy(key)
		if !isDecided || column == "" || o != keys || !d.isAboutKeys(key) {
			continue
		}

		t := d.Given.Tables[schema.MappedAPIKeys.Name]
		if column != lifetimeSetting || slices.Contains(o.columns, column) {
			access := map[string]mapping.Access{}
			maps.Copy(access, t.Access)
			access[column] = means
			t.Access = access
			d.setKeyTable(t)
			continue
		}

		minutes, err := strconv.ParseUint(strings.Join(means.Values, ","), 10, 31)
		created := d.Given.ColumnName(schema.MappedAPIKeys, "created_at")
		switch {
		case means.Rule == mapping.Ignored, err == nil && minutes == 0: // Sanctum reads 0 as null
		case err != nil:
			return fmt.Errorf("the answer for %s must be minutes in brackets, such as [525600], or ignored", key)
		case !d.isForFile:
			return fmt.Errorf("the answer for %s needs a mapping with a version. %s", key, answerInNewMapping)
		case created == "":
			return fmt.Errorf("the answer for %s needs the column created_at of api_keys in the mapping", key)
		default:
			d.concludeLifetime(created, fmt.Sprintf("interval '%d minutes'", minutes))
		}
	}
	return nil
}
