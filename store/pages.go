package store

import (
	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
)

// packedBucket opens a bucket for writing, with a high fill percentage for tables. New rows sort last, since ids begin with the time
// and audit entries are numbered, so the half page that bbolt leaves free at a split would stay empty. Indexes don't grow in order.
func packedBucket(file *boltfile.Writer, bucket string) boltfile.BucketWriter {
	for _, t := range tables {
		if t.name() == bucket || bucket == backlogBucket || bucket == auditIndexBucket {
			return file.Bucket(bucket, packedFill(bucket))
		}
	}
	return file.Bucket(bucket, bolt.DefaultFillPercent)
}

// packedFill returns how full to make the pages of a bucket that is written in key order. Most rows need room to grow,
// but audit entries and their index never change.
func packedFill(bucket string) float64 {
	if bucket == audit.bucket || bucket == auditIndexBucket {
		return 1
	}
	return 0.9
}
