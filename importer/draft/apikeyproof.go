package draft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// A column holds hashes, unless that is disproved. Hashes that are read as keys open the API to whoever has seen the
// table, while keys that are read as hashes merely don't work.

// plainKeyTable is the table of Django REST framework, which never hashes its tokens.
const plainKeyTable = "authtoken_token"

// These are PostgreSQL's patterns for a column's values.
const (
	// anyHash is the output of a common hash function in hexadecimal or Base64, or a text that names its algorithm.
	anyHash = `^([\\]x)?([0-9a-f]{8}){4,}$|^([\w+/-]{22}==|[\w+/-]{27}=?|[\w+/-]{43}=?|[\w+/-]{86}(==)?)$|` +
		`[$]|^\W?(s?sha|md5|hmac|blake)[\w-]*[:=}]`
	// decidedHash is what a stored decision reads as SHA-256. It is frozen, like the words in accesswords.go.
	decidedHash = `^([\\]x)?[0-9a-f]{64}$|^[0-9a-z+/]{43}=$`
)

// mayHold tells whether a value of a column matches a pattern. It is true for a column without values.
func mayHold(ctx context.Context, conn *pgx.Conn, from, column, pattern string) (matches bool, err error) {
	sql := "SELECT coalesce(bool_or(" + postgres.Quote(column) + "::text ~* $1), true) FROM " + from
	err = conn.QueryRow(ctx, sql, pattern).Scan(&matches)
	return matches, err
}

// chooseKeyOrHash leaves a column under only one of the fields key and key_hash. A stored decision may have imported
// plain keys, which must keep working, so it is judged by the column's values.
func chooseKeyOrHash(ctx context.Context, conn *pgx.Conn, o *outline, columns map[string]string, isStored bool) (err error) {
	column := cmp.Or(columns["key_hash"], columns["key"])
	isPlain := columns["key_hash"] == "" && (isStored || o.name == plainKeyTable)

	if isPlain {
		isSHA256, err := mayHold(ctx, conn, o.qualified(), column, decidedHash)
		if err != nil {
			return err
		}
		isPlain = !isSHA256
	}

	if isPlain && o.name != plainKeyTable {
		isUnclear, err := mayHold(ctx, conn, o.qualified(), column, anyHash)
		if isUnclear {
			err = fmt.Errorf("the column %s.%s may hold hashes, which must not be imported as API keys. %s",
				o.name, column, answerInNewMapping)
		}
		if err != nil {
			return err
		}
	}

	if !isPlain {
		columns["key_hash"], columns["key"] = column, ""
	}
	return nil
}

// ErrSampleMayBeHash says that a sample key proves nothing, because it may have been copied from the table.
var ErrSampleMayBeHash = errors.New("the sample key is stored as it is, but its column may hold hashes or IDs")

var errKeysCannotMove = errors.New("no row of api_keys has the sample key or its SHA-256 hash. " +
	"Check that the key works in your application, and that the file has no name or quotation marks around it. " +
	"If so, these keys can't move, " +
	"because the application salts or encrypts them, or uses another hash function. " +
	"Leave api_keys out of the mapping, and give their owners new keys")

// WithSampleKey returns the text of an explicit mapping that reads API keys so that one working key is among them. The
// key is known only by its iam.ImportedKeyID. The tables of text take the place of those of m.
func WithSampleKey(ctx context.Context, url string, m mapping.Mapping, text []byte, sample iam.ID) ([]byte, error) {
	written, err := mapping.Parse(textfile.Decode(text))
	if err != nil {
		return nil, err
	}
	if written.TableName(schema.MappedAPIKeys) == "" {
		return nil, errors.New("the mapping has no table api_keys, so the sample key has no use. " +
			"Add --answer 'TABLE=[CLIENT_ID]' for your table of keys")
	}

	m.Tables, m.Decisions = written.Tables, nil
	before := m.Text(nil)
	err = examine(ctx, url, m, GoesOn, func(d *Draft, conn *pgx.Conn) (err error) {
		m.Tables[schema.MappedAPIKeys.Name], err = d.proveKeys(ctx, conn, sample)
		return err
	})
	if err != nil {
		return nil, err
	}
	return mapping.Edit(text, before, m.Text(nil))
}

// proveKeys returns the mapping's table api_keys with the reading that fits the sample.
func (d *Draft) proveKeys(ctx context.Context, conn *pgx.Conn, sample iam.ID) (t mapping.Table, err error) {
	if err := d.MakePlan(ctx, conn); err != nil {
		return t, err
	}

	field, column, err := d.FindKey(ctx, conn, sample)
	if err != nil || field == "" {
		return t, cmp.Or(err, errKeysCannotMove)
	}

	if said, in := d.readingOfKeys(); field == "key" && (said != field || in.Name != column) {
		if err := d.checkPlainKeys(ctx, conn, column, in.Name); err != nil {
			return t, err
		}
	}

	t = d.Given.Tables[schema.MappedAPIKeys.Name]
	columns := map[string]*string{}
	maps.Copy(columns, t.Columns)
	columns["key_hash"], columns["key"] = new(""), new("")
	columns[field] = &column
	t.Columns = columns

	d.setKeyTable(t)
	if err := d.MakePlan(ctx, conn); err != nil {
		return t, err
	}

	t.Proven = d.describeReading()
	return t, d.CheckKey(ctx, conn, sample)
}

// checkPlainKeys refuses a column in which the sample is stored as it is, if only the operator can know what that means.
// That includes every column but the mapped one, because the sample may be a row's ID or a refresh token.
func (d *Draft) checkPlainKeys(ctx context.Context, conn *pgx.Conn, column, mapped string) error {
	isSuspect := column != mapped || hasWord(column, "hash", "hashed", "digest", "encrypted")
	isUnclear, err := mayHold(ctx, conn, d.Tables[schema.MappedAPIKeys].SQL(), column, anyHash)
	if err != nil || (!isUnclear && !isSuspect) {
		return err
	}

	return fmt.Errorf("%w. If you copied it from the database, get a key from a program that uses one. "+
		`If programs really send the values of that column, write key: %s and key_hash: "" `+
		"under tables.api_keys.columns in the mapping, and run the command again",
		ErrSampleMayBeHash, mapping.YAMLText(column))
}

// describeReading returns a text such as "key_hash from tokens.secret", so that a proof ends when its reading is edited.
func (d *Draft) describeReading() string {
	field, column := d.readingOfKeys()
	if o := d.originOfKeys(); o != nil {
		return field + " from " + o.name + "." + cmp.Or(column.OriginColumn, column.Name)
	}
	return field + " from " + column.Name
}

// UnprovenKeys says what a run assumes about the mapping's API keys without evidence. It is "" if there is nothing.
func (d *Draft) UnprovenKeys() string {
	field, column := d.readingOfKeys()
	o := d.originOfKeys()
	isKnown := field == "key" && o != nil && o.name == plainKeyTable
	isProven := isKnown || d.Given.Tables[schema.MappedAPIKeys.Name].Proven == d.describeReading()

	var doubts []string
	if field != "" && !isProven {
		doubts = append(doubts, fmt.Sprintf(unprovenReadings[field], column.Name),
			"To prove it, run keystone import with your --mapping, and one working key in --sample-key-file.")
	}
	if o != nil && d.lacksLifetime(o, o.name) {
		doubts = append(doubts, "The mapping lacks "+o.settingForLifetime()+", so expired tokens may work.",
			"Add --answer '"+o.name+"."+lifetimeSetting+"=[MINUTES]', or answer ignored if that setting is null.")
	}
	return strings.Join(doubts, " ")
}

var unprovenReadings = map[string]string{
	"key":      "It is unproven that the column %s holds plain keys. If it holds hashes, they open the API.",
	"key_hash": "It is unproven that the column %s holds unsalted SHA-256 hashes. If it does not, no key works.",
}
