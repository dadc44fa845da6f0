package store

import (
	"bytes"
	"errors"
	"slices"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
)

// layout is the version of the bucket tree within a Format. New tables don't raise it, because Open creates missing buckets. A new
// index on an existing table raises it and sets its since field to the new number, so that it is built from the rows. Unlike a new
// Format, a new layout still allows a downgrade.
const layout = 5

// prepare creates the buckets that the file lacks, and brings the file to the current layout.
func prepare(db *boltfile.File) error {
	var meta Meta
	ready := false
	err := db.View(func(tx *boltfile.Tx) (err error) {
		if meta, err = fileMeta(tx); err != nil {
			return err
		}
		ready = meta.Format == Format && meta.Layout == layout && missingBucket(tx) == ""
		return nil
	})
	if err != nil || ready {
		return err
	}

	return db.Migrate(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(metaBucket))
		if err != nil {
			return err
		}
		if err := prepareBacklog(tx); err != nil {
			return err
		}
		if _, err := tx.CreateBucketIfNotExists([]byte(auditIndexBucket)); err != nil {
			return err
		}

		for _, t := range tables {
			if err := prepareTable(tx, t, meta.Layout); err != nil {
				return err
			}
		}

		meta.Format, meta.Layout = Format, layout
		return b.Put(metaKey, Encode(meta))
	})
}

// prepareBacklog empties the backlog. It deletes each index that had entries there, so that the index is rebuilt from
// the rows. Backlog entries of another layout must not be applied to an index of this layout.
func prepareBacklog(tx *bolt.Tx) error {
	if chunks := tx.Bucket([]byte(backlogBucket)); chunks != nil {
		stale := []string{backlogBucket}
		c := chunks.Cursor()
		for key, chunk := c.First(); key != nil; key, chunk = c.Next() {
			if name, _, _ := bytes.Cut(chunk, []byte{0}); !slices.Contains(stale, string(name)) && isIndex(string(name)) {
				stale = append(stale, string(name))
			}
		}

		for _, name := range stale {
			if err := tx.DeleteBucket([]byte(name)); err != nil && !errors.Is(err, bolterrors.ErrBucketNotFound) {
				return err
			}
		}
	}

	_, err := tx.CreateBucket([]byte(backlogBucket))
	return err
}

// missingBucket returns the name of a bucket that the file lacks, or "" if it has them all.
func missingBucket(tx *boltfile.Tx) string {
	for _, name := range []string{backlogBucket, auditIndexBucket} {
		if !tx.Bucket(name).Exists() {
			return name
		}
	}

	for _, t := range tables {
		for _, name := range buckets(t) {
			if !tx.Bucket(name).Exists() {
				return name
			}
		}
	}
	return ""
}
