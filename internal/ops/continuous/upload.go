package continuous

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

const (
	partBytes = 1 << 20
	// attemptsPerPart lets a long upload survive short breaks of a poor link.
	attemptsPerPart = 4
)

// sendFull adds a full backup to a chain. Each attempt has its own ID, so the parts of two leaders never mix.
func (k *keeper) sendFull(ctx context.Context, to chainKey) error {
	archive, err := k.node.Source.Open()
	if err != nil {
		return err
	}
	defer func() { _ = archive.Close() }()

	key := k.node.Source.Secrets()[0]
	if key.Fingerprint() != to.fingerprint || archive.Meta.Fingerprint != to.fingerprint {
		return errNotLeader // the secret has just changed, and the writer is about to begin another chain
	}

	// The state may have moved on since the copy. A later time is safe, because an extract for an earlier one
	// then starts at the previous full backup.
	state, err := k.node.Source.Store.Meta()
	if err != nil {
		return err
	}

	u := &upload{keeper: k, ctx: ctx, chain: to, key: key, header: to.header(KindPart)}
	u.header.BackupID = iam.NewID().String()
	u.header.LastIndex = archive.Meta.Index
	u.header.At = state.Time

	if err := backup.SealStream(u, archive, key); err != nil {
		return u.causeOf(err)
	}
	if err := u.finish(); err != nil {
		return err
	}

	if k.failed != "" {
		k.failed = ""
		k.replacedAt = time.Now()
	}
	k.recordFull(ctx, archive.Meta, to)
	return nil
}

func (k *keeper) recordFull(ctx context.Context, meta backup.Meta, to chainKey) {
	k.node.Made(meta)
	k.node.Log.Info("added a full backup to the continuous backup", "chain", to.id, "index", meta.Index)

	if err := k.recordEvent(ctx, backup.EventMade, "continuous:"+to.id); err != nil {
		k.node.Log.Warn("a backup could not be recorded in the audit log", "chain", to.id, "error", err)
	}
}

// upload sends what is written to it in parts, so that it holds only one part in memory.
type upload struct {
	*keeper
	ctx    context.Context
	chain  chainKey
	key    secret.ClusterSecret
	header Header // of the next part

	pending []byte
	err     error
}

// Write implements io.Writer.
func (u *upload) Write(data []byte) (int, error) {
	u.pending = append(u.pending, data...)
	for u.err == nil && len(u.pending) >= partBytes {
		u.err = u.sendPart(u.pending[:partBytes])
		u.pending = slices.Delete(u.pending, 0, partBytes)
	}

	if u.err != nil {
		return 0, u.err
	}
	return len(data), nil
}

// causeOf prefers the error of the database to the encoder's report of it.
func (u *upload) causeOf(err error) error {
	if u.err != nil {
		return u.err
	}
	return err
}

func (u *upload) finish() error {
	if len(u.pending) > 0 {
		if err := u.sendPart(u.pending); err != nil {
			return err
		}
	}

	u.header.Kind = KindFull
	return u.sendRow(nil)
}

func (u *upload) sendPart(content []byte) error {
	err := u.sendRow(content)
	u.header.Part++
	return err
}

func (u *upload) sendRow(content []byte) error {
	row := signRow(u.header, content, u.key)
	for attempt := 1; ; attempt++ {
		if current := u.current.Load(); current == nil || *current != u.chain {
			return errNotLeader
		}

		err := u.table.Add(u.ctx, row, content)
		if !errors.Is(err, ErrUnreachable) || attempt == attemptsPerPart {
			return err
		}

		if err := wait.Sleep(u.ctx, time.Duration(attempt)*u.config.Round/2); err != nil {
			return err
		}
	}
}
