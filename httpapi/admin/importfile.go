package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
)

// importFile previews or imports an uploaded file, in the batches that the command line would send.
func (a *API) importFile(ctx context.Context, x *engine.Exchange, r api.ImportFileRequest) (report api.ImportFileReport, err error) {
	// An empty dry run checks the caller's rights and on_conflict, before the file is read or a cursor is reset.
	probe := api.ImportRequest{
		Source:        "upload",
		Cursor:        "probe",
		OnConflict:    cmp.Or(r.OnConflict, api.ConflictSkip),
		MostSuspended: r.MostSuspended,
		DryRun:        true,
	}
	if _, err := a.importBatch(ctx, x, probe); err != nil {
		return report, err
	}

	file, err := importfile.Open(ctx, bytes.NewReader(r.Content), int64(len(r.Content)), importfile.Options{
		FileName:            r.FileName,
		Name:                r.Name,
		Encoding:            r.Encoding,
		Columns:             r.Columns,
		MaxBytes:            api.MaxImportFileBytes,
		MaxRows:             api.MaxImportFileRows,
		IgnoreUnknownStatus: r.IgnoreUnknownStatus,
		VerifyAddresses:     r.VerifyAddresses,
		Administrators:      r.Administrators,
		DateOrder:           r.DateOrder,
	})
	if err == nil {
		defer file.Close()
		report, err = file.Import(ctx, thisNode{a, x}, importfile.Run{
			OnConflict:     r.OnConflict,
			DryRun:         r.DryRun,
			MostSuspended:  r.MostSuspended,
			SuspendMissing: r.SuspendMissing,
			TakeOver:       r.TakeOver,
		})
	}

	if wrong := new(importfile.Error); errors.As(err, &wrong) {
		return report, iam.Invalid(cmp.Or(wrong.Option, "content"), "%s", wrong.Error())
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return report, iam.Unavailable(time.Second, "The import did not finish within the time limit of one request. "+
			"Send the file again to continue, or run: keystone import --from FILE")
	}
	return report, err
}

func (a *API) inviteImported(ctx context.Context, x *engine.Exchange, r api.ImportInvitationsRequest) (api.ImportInvitations, error) {
	out := api.ImportInvitations{Invitations: []api.ImportInvitation{}}
	after, err := iam.ParseID(r.After)
	if err != nil && r.After != "" {
		return out, iam.Invalid("after", "must be the value of the field \"next\" in an earlier response")
	}

	links, next, err := a.Accounts.InviteImported(ctx, accounts.Target{
		Ref:    x.Key("id"),
		By:     by(x),
		Origin: x.Origin(),
	}, after, r.ExpiresIn)
	for _, link := range links {
		u := link.User
		x.Reflects(link.Index)
		out.Invitations = append(out.Invitations, api.ImportInvitation{
			Username:  u.Username,
			Email:     u.Email,
			Name:      cmp.Or(u.DisplayName, u.FullName()),
			URL:       link.URL,
			Code:      link.Code,
			ExpiresAt: link.ExpiresAt.Std(),
		})
	}

	if !next.IsZero() {
		out.Next = next.String()
	}
	return out, err
}

// thisNode imports the batches of an uploaded file on behalf of the request's caller.
type thisNode struct {
	api *API
	x   *engine.Exchange
}

func (n thisNode) Cursor(ctx context.Context, source string) (string, error) {
	state, err := n.api.Accounts.ImportState(ctx, source)
	if err != nil && iam.CodeOf(err) == iam.NotFound {
		return "", nil
	}
	return state.Cursor, err
}

func (n thisNode) Forget(ctx context.Context, source string) error {
	_, err := n.api.Accounts.ForgetImport(ctx, accounts.Target{Ref: source, Origin: n.x.Origin()})
	return err
}

func (n thisNode) Import(ctx context.Context, r api.ImportRequest) (api.ImportResponse, error) {
	return n.api.importBatch(ctx, n.x, r)
}

func (n thisNode) Users(ctx context.Context, source, after string) (page api.ImportedRows, err error) {
	from, _ := iam.ParseID(after) // zero for the first page
	records, last, err := n.api.Accounts.ImportedRows(ctx, source, iam.ImportUser, from)

	for i := range records {
		page.IDs = append(page.IDs, records[i].ID.String())
	}
	if !last.IsZero() {
		page.Next = last.String()
	}
	return page, err
}
