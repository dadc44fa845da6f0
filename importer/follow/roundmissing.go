package follow

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has the rules of missing.go for logical replication, which has no regular comparison of all rows.

// pauseKeys pauses the rows of a round that are gone. It leaves those in gone that are to be deleted.
func (y *syncer) pauseKeys(ctx context.Context, conn *pgx.Conn, gone map[*schema.Table][]string) error {
	for _, s := range slices.Concat([]*schema.Table{schema.Users, schema.Clients}, schema.Named) {
		t := y.source.Tables[s]
		isMarked, err := y.matching(ctx, conn, t, gone[s], "")
		if err != nil {
			return err
		}

		var paused []string
		gone[s] = slices.DeleteFunc(gone[s], func(key string) bool {
			isDeleted := isMarked[key] || y.o.DeleteMissing
			if !isDeleted || slices.Contains(schema.Named, s) { // these are deleted only at the round's end
				paused = append(paused, t.ClusterID(key))
			}

			delete(y.retry, source.RowKey{Spec: s, ID: key})
			return !isDeleted
		})

		if err := y.pause(ctx, s, paused); err != nil {
			return err
		}
	}
	return nil
}

// linkTables lists the tables that give scopes, roles and groups to other rows.
var linkTables = []struct{ links, holders, named *schema.Table }{
	{schema.RoleScopes, schema.Roles, schema.Scopes},
	{schema.ClientScopes, schema.Clients, schema.Scopes},
	{schema.UserRoles, schema.Users, schema.Roles},
	{schema.UserGroups, schema.Users, schema.Groups},
}

// addHolders adds the holders of the scopes, roles and groups that have gone or come to the changed rows of a round.
// The log does not show them if their links have stayed.
func (y *syncer) addHolders(
	ctx context.Context, conn *pgx.Conn, changed, gone map[*schema.Table][]string,
) (added int, err error) {
	for _, l := range linkTables {
		links := y.source.Tables[l.links]
		if links == nil || len(changed[l.named])+len(gone[l.named]) == 0 {
			continue
		}

		known, err := y.send.ImportedRows(ctx, y.o.Name, l.named, math.MaxInt)
		if err != nil {
			return 0, &clusterError{err}
		}

		isLive := map[string]bool{}
		for _, id := range iam.Without(known.IDs, known.InDoubt) {
			isLive[id] = true
		}

		named := y.source.Tables[l.named]
		wasThere := func(key string) bool { return isLive[named.ClusterID(key)] }
		come := slices.DeleteFunc(slices.Clone(changed[l.named]), wasThere)
		keys, err := source.HoldersOf(ctx, conn, links, named, slices.Concat(come, gone[l.named]))
		if err != nil {
			return 0, err
		}

		isThere, err := y.present(ctx, conn, l.holders, keys)
		if err != nil {
			return 0, err
		}

		before := len(changed[l.holders])
		keys = slices.DeleteFunc(keys, func(key string) bool { return !isThere[key] })
		changed[l.holders] = naming.Distinct(append(changed[l.holders], keys...))
		added += len(changed[l.holders]) - before
	}
	return added, nil
}

// deleteLeaversWhenDue deletes the users who have been gone for long enough.
func (y *syncer) deleteLeaversWhenDue(ctx context.Context) error {
	if time.Since(y.leaversReviewed) < y.o.ReviewEvery || len(y.doubts) > 0 {
		return nil
	}

	y.leaversReviewed = time.Now()
	defer y.read.Disconnect(ctx) // an open snapshot would hold up the source

	known, err := y.send.ImportedRows(ctx, y.o.Name, schema.Users, math.MaxInt)
	if err != nil {
		return &clusterError{err}
	}

	overdue := slices.DeleteFunc(known.AwaitingDeletion, func(id string) bool { return !y.isOverdue(known, id) })
	stillGone, _, err := y.read.Absent(ctx, schema.Users, overdue)
	if err != nil {
		return err
	}

	p := &request{y: y}
	if err := p.deleteAll(ctx, map[*schema.Table][]string{schema.Users: stillGone}); err != nil {
		return err
	}
	return p.flush(ctx)
}
