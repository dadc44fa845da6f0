package accounts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Import imports a batch of rows from another system, and returns the log index. A dry run only reports what would
// happen. An import can give users any permission, so the caller needs all permissions over Keystone. Only superusers
// and the operator may import superusers.
func (s *Service) Import(ctx context.Context, t Target, batch *fsm.ImportBatch, dryRun bool) (out fsm.ImportOutcome, index uint64, err error) {
	if err := s.State.Read(func(r *store.Reader) error {
		actor := s.actor(r, t.By)
		batch.Superusers = access.MayActFor(actor, access.ImportSuperusers, access.Everybody) == nil
		return access.MayActFor(actor, access.Import, access.Everybody)
	}); err != nil {
		return out, 0, err
	}

	if batch.Cursor == "" {
		return out, 0, iam.Invalid("cursor", "must not be empty")
	}

	var skipped, notes []fsm.ImportNote
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		skipped = slices.Concat(batch.SkipDeletedHere(r), batch.SkipTakenOver(r))
		notes = batch.RefuseInvalid(r)
		batch.DeleteReplaced(r)
		batch.ApplyBrake(r, s.Login.Now(), dryRun)
		return nil
	}); err != nil {
		return out, 0, err
	}

	obstacles := map[iam.ID]access.Decision{}
	if !dryRun {
		if obstacles, err = batch.SkipUnchanged(s.State.Store, s.Login.Now()); err != nil {
			return out, 0, err
		}
	}

	out, index, err = s.importPart(ctx, t.Origin, batch, dryRun)
	if refused := new(iam.Error); errors.As(err, &refused) && refused.Code == iam.PayloadTooLarge {
		out, index, err = s.importParts(ctx, t.Origin, batch, dryRun)
	}

	maps.Copy(obstacles, out.Obstacles)
	out.Obstacles = obstacles
	out.Refused += batch.Refused
	out.Unchanged += len(skipped)
	out.Notes = slices.Concat(skipped, notes, out.Notes)
	return out, index, err
}

func (s *Service) importPart(ctx context.Context, origin fsm.Origin, batch *fsm.ImportBatch, dryRun bool) (out fsm.ImportOutcome, index uint64, err error) {
	if dryRun {
		out, err = fsm.DryRun(s.State.Store, s.Login.Now(), batch)
		return out, 0, err
	}

	res, err := s.State.Propose(ctx, origin, batch)
	if err == nil {
		index, err = res.Index, res.Decode(&out)
	}

	if err == nil && batch.CountSignIns {
		err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
			out.Obstacles = batch.SignInObstacles(r, s.Login.Now())
			return nil
		})
	}
	return out, index, err
}

// importParts imports a batch that is too large for one log entry in several parts. Only the last part moves the
// cursor. After a crash between two parts, the batch is sent again, and the rows that were already imported are
// unchanged.
func (s *Service) importParts(ctx context.Context, origin fsm.Origin, batch *fsm.ImportBatch, dryRun bool) (out fsm.ImportOutcome, index uint64, err error) {
	if batch.OnConflict == iam.ConflictFail {
		return out, 0, iam.Errorf(iam.PayloadTooLarge, "The batch is too large. When \"on_conflict\" is \"fail\", a batch can have at most %d rows and 250 KiB.", iam.MaxImportRows)
	}

	parts := batch.Split()
	out.Obstacles = map[iam.ID]access.Decision{}
	for i, part := range parts {
		part.CountSignIns = batch.CountSignIns
		from := origin
		if i < len(parts)-1 && !origin.RequestID.IsZero() {
			from.RequestID = iam.DerivedID("part of an import", origin.RequestID.String(), strconv.Itoa(i))
		}

		one, at, err := s.importPart(ctx, from, part, dryRun)
		if err != nil {
			return out, index, err
		}

		index = at
		maps.Copy(out.Obstacles, one.Obstacles)
		out.Changes = append(out.Changes, one.Changes...)
		out.Created += one.Created
		out.Updated += one.Updated
		out.Unchanged += one.Unchanged
		out.Deleted += one.Deleted
		out.Refused += one.Refused
		out.Restricted += one.Restricted
		out.Suspended += one.Suspended
		out.AtBrake += one.AtBrake
		out.Moved += one.Moved
		out.NewOrganizations = append(out.NewOrganizations, one.NewOrganizations...)
		out.Notes = append(out.Notes, one.Notes...)
		out.Revoked = out.Revoked || one.Revoked
	}
	return out, index, nil
}

// ImportState returns the progress of an import, including every batch that has been acknowledged.
func (s *Service) ImportState(ctx context.Context, source string) (state iam.Import, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		known := false
		if state, known = r.Import(source); !known {
			return iam.Errorf(iam.NotFound, "There is no import with this name.")
		}
		return nil
	})
	return state, err
}

// importedAtOnce bounds one answer.
const importedAtOnce = 2000

// ImportedRows returns the next records of one kind that an import has brought in, after the given ID. last is the last
// record that was read, or the zero ID if no more follow.
func (s *Service) ImportedRows(ctx context.Context, source string, kind iam.ImportKind, after iam.ID) (records []iam.Imported, last iam.ID, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		rows := r.ImportedRows(kind, after, importedAtOnce)
		for i := range rows {
			if kind == iam.ImportAPIKey { // the record of a key outlasts the key
				if _, isLive := fsm.LiveImportedKey(access.Moment{State: r, Now: s.Login.Now()}, rows[i]); !isLive {
					continue
				}
			}
			if rows[i].Source == source {
				records = append(records, rows[i])
			}
		}

		if len(rows) == importedAtOnce {
			last = rows[len(rows)-1].ID
		}
		return nil
	})
	return records, last, err
}

// TimeAwaitingDeletion tells how long each of these users has awaited deletion. It leaves out those who don't.
func (s *Service) TimeAwaitingDeletion(ctx context.Context, records []iam.Imported) (map[iam.ID]time.Duration, error) {
	meta, err := s.State.Store.Meta()
	if err != nil {
		return nil, err
	}

	waited := map[iam.ID]time.Duration{}
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		for i := range records {
			if since := fsm.AwaitsDeletionSince(r, records[i]); since != 0 {
				waited[records[i].ID] = max(0, meta.TrustedAge(since, s.Login.Now()))
			}
		}
		return nil
	})
	return waited, err
}

// ForgetImport lets an import begin again.
func (s *Service) ForgetImport(ctx context.Context, t Target) (uint64, error) {
	res, err := s.State.Propose(ctx, t.Origin, &fsm.ForgetImport{Source: t.Ref})
	return res.Index, err
}

// SealApps adds a user's authenticator apps from another system to the imported row, with their secrets sealed. It
// returns the reasons why any apps were left out.
func (s *Service) SealApps(ctx context.Context, row *fsm.ImportedUser, apps []iam.ImportedApp) (left []iam.FieldError, err error) {
	row.TellsApps, row.Apps = true, nil
	for i, app := range apps {
		if i == iam.MaxImportedApps {
			left = append(left, iam.FieldError{
				Field:   "authenticator_apps",
				Message: fmt.Sprintf("there are more than %d authenticator apps, so the remaining apps were not imported", iam.MaxImportedApps),
			})
			break
		}

		f, err := s.Login.Codes.Import(ctx, row.User.ID, app)
		if refused := new(iam.Error); errors.As(err, &refused) && refused.Code == iam.ValidationError {
			left = append(left, refused.Fields...)
			continue
		}
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(row.Apps, func(other iam.Factor) bool { return other.ID == f.ID }) {
			row.Apps = append(row.Apps, f)
			row.User.AwaitsFactor = false
			row.LeavesFactor = false
		}
	}
	return left, nil
}

// LinkImported adds the users' links to identity providers to the imported rows. It returns the reasons why any
// identities were left out, by user ID.
func (s *Service) LinkImported(rows []fsm.ImportedUser, identities map[iam.ID][]iam.ImportedIdentity) (left map[iam.ID][]iam.FieldError, err error) {
	if len(identities) == 0 {
		return nil, nil
	}

	var providers []iam.Provider
	if err := s.State.Read(func(r *store.Reader) error {
		providers = r.Providers()
		return nil
	}); err != nil {
		return nil, err
	}

	left = map[iam.ID][]iam.FieldError{}
	for i := range rows {
		row := &rows[i]
		theirs, tells := identities[row.User.ID]
		row.TellsLinks = tells
		for _, one := range theirs {
			l, problem := importedLink(providers, row.User.ID, one)
			if problem == "" && len(row.Links) == iam.MaxImportedIdentities {
				problem = fmt.Sprintf("there are more than %d linked identities, so the remaining identities were not imported", iam.MaxImportedIdentities)
			}
			if problem != "" {
				left[row.User.ID] = append(left[row.User.ID], iam.FieldError{Field: "linked_identities", Message: problem})
				continue
			}

			row.Links = append(row.Links, l)
		}
	}
	return left, nil
}

func importedLink(providers []iam.Provider, user iam.ID, one iam.ImportedIdentity) (l iam.Link, problem string) {
	p, known := iam.ProviderCalled(providers, one.Provider)
	if !known || one.Verbatim && p.Name != one.Provider {
		name, _ := iam.TidyText(one.Provider, 50)
		return l, "the identity provider " + name + " does not exist in Keystone: add it, and run the import again"
	}

	subject, problem := p.ImportedSubject(one.Subject)
	if one.Verbatim {
		subject, problem = one.Subject, ""
	}
	if problem != "" {
		return l, "the user's ID at the identity provider " + p.Name + " " + problem
	}

	account, _ := iam.TidyText(one.Account, 255)
	return iam.Link{User: user, Provider: p.ID, Subject: subject, Account: account}, ""
}
