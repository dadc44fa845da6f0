package backuptable

import (
	"context"
	"encoding/hex"
	"strconv"
	"strings"
	"unique"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
)

// columns serve both formats. An identity column needs no permission of its own, unlike a serial one.
const columns = `(
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	format integer NOT NULL,
	kind text NOT NULL,
	origin_id text NOT NULL,
	cluster_id text NOT NULL,
	restore_index bigint NOT NULL,
	chain_id text NOT NULL,
	fingerprint text NOT NULL,
	backup_id text NOT NULL,
	part integer NOT NULL,
	after_index bigint NOT NULL,
	last_index bigint NOT NULL,
	last_digest bytea NOT NULL,
	changed_at timestamptz NOT NULL,
	checksum bytea NOT NULL,
	signature bytea NOT NULL,
	content bytea NOT NULL
)`

const (
	// rowVersion is the transaction that last wrote a row. It changes with every UPDATE, but not with VACUUM.
	rowVersion = "xmin::text::bigint"
	// listedRowBytes is about what List downloads for one row.
	listedRowBytes = 500
	// hashedPerSentByte says how much faster the database hashes content than a poor link sends it.
	hashedPerSentByte = 64
)

// Summarize implements continuous.Table.
func (t *Table) Summarize(ctx context.Context, upToID int64) (total continuous.Summary, err error) {
	const query = `SELECT count(*) FILTER (WHERE id <= $1), count(*) FILTER (WHERE id > $1),
		coalesce(sum(` + rowVersion + `) FILTER (WHERE id <= $1), 0)::bigint
		FROM {table} WHERE id > $2 AND id <= $3`

	err = idsAfter(0).aroundDamage(func(ids idRange) error {
		var part continuous.Summary
		err := t.query(ctx, 0, query, []any{upToID, ids.after, ids.last}, func(rows pgx.Rows) error {
			_, err := pgx.ForEachRow(rows, []any{&part.Known, &part.Newer, &part.Versions}, func() error { return nil })
			return err
		})
		if err != nil {
			return err
		}

		total.Known += part.Known
		total.Newer += part.Newer
		total.Versions += part.Versions
		return nil
	}, func(id int64) {
		if id <= upToID {
			total.Known++
		} else {
			total.Newer++
		}
	})

	if postgres.HasSQLState(err, undefinedTable) {
		return continuous.Summary{}, nil
	}
	return total, err
}

// List implements continuous.Table. Its query spells out each value, so that the server's DateStyle and bytea_output
// have no effect. It cuts each value after the size that a node writes, because anybody may have written the row.
func (t *Table) List(ctx context.Context, afterID int64, limit int) (all []continuous.Row, err error) {
	const query = `SELECT id, ` + rowVersion + `, octet_length(content), format,
		substr(kind, 1, 64), substr(origin_id, 1, 64), substr(cluster_id, 1, 64), substr(chain_id, 1, 64),
		substr(fingerprint, 1, 64), substr(backup_id, 1, 64), part, restore_index, after_index, last_index,
		CASE WHEN isfinite(changed_at) THEN (extract(epoch FROM changed_at) * 1000000)::bigint ELSE 0 END,
		encode(substr(last_digest, 1, 32), 'hex'), encode(substr(checksum, 1, 32), 'hex'),
		encode(substr(signature, 1, 32), 'hex')
		FROM {table} WHERE id > $1 AND id <= $2 ORDER BY id LIMIT $3`

	err = idsAfter(afterID).aroundDamage(func(ids idRange) error {
		left := limit - len(all)
		args := []any{ids.after, ids.last, left}

		var found []continuous.Row // a connection may break after the last row, and the statement is then repeated
		err := t.query(ctx, int64(left)*listedRowBytes, query, args, func(rows pgx.Rows) (err error) {
			found, err = pgx.CollectRows(rows, scanRow)
			return err
		})
		if err == nil {
			all = append(all, found...)
		}
		return err
	}, func(id int64) {
		if len(all) < limit {
			all = append(all, continuous.Row{ID: id, IsUnreadable: true})
		}
	})
	return all, err
}

// scanRow accepts any values, because a wrong one only makes the row's signature fail.
func scanRow(from pgx.CollectableRow) (continuous.Row, error) {
	var r continuous.Row
	var kind, digest, checksum, signature string
	var restoreIndex, afterIndex, lastIndex, at int64

	err := from.Scan(&r.ID, &r.Version, &r.Bytes, &r.Format, &kind, &r.OriginID, &r.ClusterID, &r.ChainID,
		&r.Fingerprint, &r.BackupID, &r.Part, &restoreIndex, &afterIndex, &lastIndex, &at, &digest, &checksum, &signature)
	if err != nil {
		return r, err
	}

	// A node keeps thousands of rows that repeat the same few texts.
	for _, text := range []*string{&kind, &r.OriginID, &r.ClusterID, &r.ChainID, &r.Fingerprint, &r.BackupID} {
		*text = unique.Make(*text).Value()
	}

	r.Kind = continuous.Kind(kind)
	r.RestoreIndex = uint64(restoreIndex)
	r.AfterIndex = uint64(afterIndex)
	r.LastIndex = uint64(lastIndex)
	r.At = iam.Time(at)
	r.LastDigest = hashFromHex(digest)
	r.Checksum = hashFromHex(checksum)
	r.Signature = hashFromHex(signature)
	return r, nil
}

func hashFromHex(text string) (hash [32]byte) {
	decoded, _ := hex.DecodeString(text) // the database has encoded it
	copy(hash[:], decoded)
	return hash
}

// Intact implements continuous.Table.
func (t *Table) Intact(ctx context.Context, all []continuous.Row) (intact []int64, err error) {
	const query = "SELECT id FROM {table} WHERE id = ANY($1::bigint[]) AND sha256(content) = checksum"

	err = aroundDamage(all, func(wanted []continuous.Row) error {
		ids, bytes := measure(wanted)
		return t.query(ctx, bytes/hashedPerSentByte, query, []any{ids}, func(rows pgx.Rows) error {
			found, err := pgx.CollectRows(rows, pgx.RowTo[int64])
			intact = append(intact, found...)
			return err
		})
	})
	return intact, err
}

func measure(rows []continuous.Row) (ids []int64, bytes int64) {
	for _, r := range rows {
		ids = append(ids, r.ID)
		bytes += r.Bytes
	}
	return ids, bytes
}

// Read implements continuous.Table. It reads no more of a row than List has seen, and asks for the binary form, because
// the text form is twice as large.
func (t *Table) Read(ctx context.Context, all []continuous.Row) (contents [][]byte, err error) {
	const query = `SELECT id, substr(content, 1, ($2::integer[])[array_position($1::bigint[], id)])
		FROM {table} WHERE id = ANY($1::bigint[])`

	byID := map[int64][]byte{}
	err = aroundDamage(all, func(wanted []continuous.Row) error {
		var ids, sizes []string
		for _, r := range wanted {
			ids = append(ids, strconv.FormatInt(r.ID, 10))
			sizes = append(sizes, strconv.FormatInt(r.Bytes, 10))
		}

		_, bytes := measure(wanted)
		rows, err := t.queryBinary(ctx, bytes, query, [][]byte{arrayOf(ids), arrayOf(sizes)}, nil)
		for _, row := range rows {
			byID[binaryID(row[0])] = row[1]
		}
		return err
	})

	for _, r := range all {
		contents = append(contents, byID[r.ID])
	}
	return contents, err
}

func arrayOf(numbers []string) []byte { return []byte("{" + strings.Join(numbers, ",") + "}") }

// Delete implements continuous.Table.
func (t *Table) Delete(ctx context.Context, all []int64) error {
	const query = "DELETE FROM {table} WHERE id = ANY($1::bigint[])"
	const deletedRowBytes = 1 << 10 // gives the database time to free large rows

	return aroundDamage(all, func(ids []int64) error {
		return t.query(ctx, int64(len(ids))*deletedRowBytes, query, []any{ids}, nil)
	})
}
