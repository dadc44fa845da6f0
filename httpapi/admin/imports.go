package admin

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) importRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "POST",
			Path:       "/import",
			Handle:     engine.Handle(a.importBatch),
			Timeout:    engine.ImportTimeout,
			BodyLimit:  engine.MaxImportBody,
			Action:     access.Import,
			Body:       engine.BodyJSON,
			Idempotent: true,
			Revokes:    true,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "Import a batch of rows",
				ID:      "importBatch",
				Success: "The result for each row. Unless this was a dry run, the imported rows and the new cursor are saved.",
				Text: "Send at most 2000 rows and 250 KiB of JSON in each batch.\n\n" +
					"A cursor is a value that you choose to mark how far the import has got. Send each batch with a new cursor in the field `cursor`, " +
					"and with the previous batch's cursor in the field `after`. If `after` is wrong, the response is 409 and contains the correct value.\n\n" +
					"Keystone overwrites a field only if the field has changed in the source since the last import. " +
					"A dry run checks this batch only, so it does not see rows that other batches would import.\n\n" +
					allRights + " To import a superuser, you must also be a superuser yourself, or call through a node's Unix socket.",
				Fails: []iam.Code{iam.Conflict, iam.Forbidden},
			},
		},
		{
			Method:    "POST",
			Path:      "/import/file",
			Handle:    engine.Handle(a.importFile),
			Timeout:   engine.ImportTimeout,
			BodyLimit: engine.MaxImportBody,
			Action:    access.Import,
			Body:      engine.BodyJSON,
			Revokes:   true,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "Preview or import a file",
				ID:      "importFile",
				Success: "A report on the file's contents and on the imported rows. In a dry run, nothing is imported.",
				Text: "Accepts CSV, LDIF, htpasswd, a Keycloak realm export or an Auth0 export, of at most 16 MiB and 100,000 rows. A file that cannot be read is refused before anything changes. " +
					"Invalid rows are reported with their line numbers, and valid rows are imported. After a timeout, send the same request again. The " +
					"import then continues where it stopped.\n\n" + allRights,
				Fails: []iam.Code{iam.Conflict, iam.Forbidden},
				Bodies: []engine.Sample{{Name: "preview", Summary: "Preview a CSV file", Value: api.ImportFileRequest{
					FileName: "people.csv",
					Content:  []byte("username,email\nada,ada@example.com\n"),
					DryRun:   true,
				}}},
			},
		},
		{
			Method:  "POST",
			Path:    "/imports/{id}/invitations",
			Handle:  engine.Handle(a.inviteImported),
			Timeout: engine.ImportTimeout,
			Action:  access.Import,
			Body:    engine.BodyJSON,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "Invite imported people",
				ID:      "inviteImported",
				Success: "Up to 100 links, which are shown only " +
					"once.",
				InPath: "The name of the import.",
				Text: "Invites each active person who has never signed in. People are skipped if they already have a password, a passkey, an account at an identity provider, or an invitation link that still works. " +
					"If the response has the field `next`, repeat the request with that value in the field `after`.\n\n" + allRights,
				Fails: []iam.Code{iam.NotFound, iam.Conflict, iam.Forbidden},
			},
		},
		{
			Method:     "GET",
			Path:       "/imports/{id}/rows",
			Handle:     engine.Handle(a.importedRows),
			Permission: iam.ScopeReadImport,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "List the rows of an import",
				ID:      "importedRows",
				Success: "One page of the imported rows. The response has only the ID that each row had in the source system.",
				InPath:  "The name of the import.",
				Query: []engine.Parameter{
					{
						Name:   "kind",
						Text:   "Only this kind.",
						Schema: engine.Object{{"type", "string"}, {"enum", iam.ImportKinds[iam.ImportScope:]}},
					},
					{Name: "after", Text: "The value of `next` in the previous response.", Schema: engine.Object{{"type", "string"}}},
				},
				Fails: []iam.Code{iam.ValidationError},
			},
		},
	}
}

func (a *API) importStateRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/imports",
			Handle:     engine.Handle(a.imports),
			Permission: iam.ScopeReadImport,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "List imports",
				ID:      "listImports",
				Success: "The first 100 imports, sorted by name.",
			},
		},
		{
			Method:     "GET",
			Path:       "/imports/{id}",
			Handle:     engine.Handle(a.importState),
			Permission: iam.ScopeReadImport,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "Get the progress of an import",
				ID:      "importState",
				Success: "How many rows the import has created, updated, deleted, refused or left unchanged so far. " +
					"The field `cursor` marks how far the import has got in its source.",
				InPath: "The name of the import.",
				Fails:  []iam.Code{iam.NotFound},
			},
		},
		{
			Method:     "DELETE",
			Path:       "/imports/{id}",
			Handle:     engine.Handle(a.forgetImport),
			Permission: iam.ScopeAdminImport,
			Doc: engine.Doc{
				Tag:     "Import",
				Summary: "Reset an import",
				ID:      "forgetImport",
				Success: "The import's saved progress is deleted, so its next run starts from the beginning. Rows that " +
					"were already imported stay in Keystone. If you import them again, Keystone applies only what has changed in the " +
					"source.",
				InPath: "The name of the import.",
				Fails:  []iam.Code{iam.NotFound, iam.ValidationError},
			},
		},
	}
}

func (a *API) importBatch(ctx context.Context, x *engine.Exchange, r api.ImportRequest) (api.ImportResponse, error) {
	out, index, err := importmerge.Service{
		State:    a.State,
		Accounts: a.Accounts,
	}.Import(ctx, accounts.Target{
		By:     by(x),
		Origin: x.Origin(),
	}, r)

	x.Reflects(index)
	return out, err
}

// listedImports limits the list of imports. Each import stands for one system that was migrated to Keystone.
const listedImports = 100

func (a *API) imports(context.Context, *engine.Exchange, engine.Nothing) (api.Imports, error) {
	out := api.Imports{Imports: []api.ImportState{}}
	err := a.Store.View(func(r *store.Reader) error {
		for _, i := range r.Imports(listedImports) {
			out.Imports = append(out.Imports, a.describeImport(i))
		}
		return nil
	})
	return out, err
}

func (a *API) importState(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.ImportState, error) {
	i, err := a.Accounts.ImportState(ctx, x.Key("id"))
	return a.describeImport(i), err
}

func (a *API) describeImport(i iam.Import) api.ImportState {
	if i.SyncHasDied(a.Accounts.Login.Now()) {
		i.Sync = &iam.ImportSync{State: iam.SyncFailed, Doubts: i.Sync.Doubts}
	}

	return api.ImportState{
		Source:        i.Source,
		Cursor:        i.Cursor,
		Created:       i.Created,
		Updated:       i.Updated,
		Unchanged:     i.Unchanged,
		Deleted:       i.Deleted,
		Refused:       i.Refused,
		StartedAt:     i.StartedAt.Std(),
		UpdatedAt:     i.UpdatedAt.Std(),
		AtBrake:       len(i.AtBrake),
		StrictFactors: i.StrictFactors,
		Sync:          (*api.ImportSync)(i.Sync),
		ConfirmedCopy: i.ConfirmedCopy,
		Restrictions:  i.Restrictions,
	}
}

// importedRows lists the rows that an import has brought. It is for sources that keep no record of their deletions.
func (a *API) importedRows(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.ImportedRows, error) {
	kind := iam.ImportKind(max(0, slices.Index(iam.ImportKinds[:], x.Query("kind"))))
	if kind == 0 {
		return api.ImportedRows{}, iam.Invalid("kind", "must be \"scope\", \"role\", \"group\", \"user\", \"client\", \"api_key\" or \"session\"")
	}

	var after iam.ID
	if text := x.Query("after"); text != "" {
		var err error
		if after, err = iam.ParseID(text); err != nil {
			return api.ImportedRows{}, iam.Invalid("after", "must be the value of the field \"next\" in an earlier response")
		}
	}

	records, last, err := a.Accounts.ImportedRows(ctx, x.Key("id"), kind, after)
	if err != nil {
		return api.ImportedRows{}, err
	}

	waited, err := a.Accounts.TimeAwaitingDeletion(ctx, records)
	answer := api.ImportedRows{IDs: make([]string, len(records)), WaitedSeconds: map[string]int64{}}
	for id, age := range waited {
		answer.WaitedSeconds[id.String()] = int64(age.Seconds())
	}

	for i := range records {
		answer.IDs[i] = records[i].ID.String()
		if records[i].AwaitsDeletion {
			answer.AwaitingDeletion = append(answer.AwaitingDeletion, answer.IDs[i])
		}
		if records[i].Suspended || records[i].Missing {
			answer.InDoubt = append(answer.InDoubt, answer.IDs[i])
		}
	}

	if !last.IsZero() {
		answer.Next = last.String()
	}
	return answer, err
}

func (a *API) forgetImport(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	index, err := a.Accounts.ForgetImport(ctx, accounts.Target{Ref: x.Key("id"), Origin: x.Origin()})
	x.Reflects(index)
	return api.Message{Message: "Import forgotten successfully"}, err
}
