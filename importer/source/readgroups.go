package source

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
)

// tidyGroupName returns a name that a group can have, and why it differs from the source's.
func tidyGroupName(text string) (name, reason string) {
	name, _ = iam.TidyText(strings.Join(strings.Fields(text), " "), iam.MaxGroupName)
	if name = resource.GroupName(name); name != text {
		reason = "is too long or has characters that are not allowed, and was changed"
	}
	return name, reason
}

// Group converts a row of groups.
func (r *Row) Group() (g api.ImportGroup) {
	if !r.Table.Reads("details") {
		name, _ := iam.CutGroupMark(r.named())
		return api.ImportGroup{ID: r.id("id", schema.Groups), Name: name, Description: r.text("description")}
	}
	r.decode("details", r.must("details"), &g)
	g.ID = r.must("id")
	return g
}

// AllGroups reads the groups, in their order.
func (r *Reader) AllGroups(ctx context.Context, conn *pgx.Conn) ([]*Row, error) {
	t := r.Source.Tables[schema.Groups]
	if t == nil {
		return nil, nil
	}

	all, err := r.Collect(ctx, conn, t, "SELECT "+t.Selected()+" FROM "+t.SQL()+" WHERE true"+t.Held()+" ORDER BY "+t.Order(), pgx.QueryResultFormats{pgx.TextFormatCode})
	if err != nil {
		return nil, err
	}
	return all, r.nameRows(ctx, conn, t, all)
}

// AllGroupsWithRetries is AllGroups in the reader's own snapshot.
func (r *Reader) AllGroupsWithRetries(ctx context.Context) (all []*Row, err error) {
	err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
		all, err = r.AllGroups(ctx, conn)
		return err
	})
	return all, err
}

// groups sends the groups in batches. If an import is interrupted during this step, it sends all groups again.
func (r *Reader) groups(ctx context.Context, out chan<- *Batch) error {
	all, err := r.AllGroupsWithRetries(ctx)
	if err != nil {
		return err
	}

	t := r.Source.Tables[schema.Groups]
	b := r.Batch(t)
	for i, one := range all {
		b.Add(one, one.Size(), nil)
		if i == len(all)-1 || b.Rows == cmp.Or(r.Rows, schema.PageSize) || b.Size+all[i+1].Size() > MaxBatch {
			if err := enqueue(ctx, out, b.UpTo(Position{schema.GroupsTarget.Name, strconv.Itoa(i + 1)})); err != nil {
				return err
			}
			b = r.Batch(t)
		}
	}
	return nil
}
