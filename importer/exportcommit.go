package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var errUnansweredCommit = errors.New("the connection to the database ended while committing, so the export may not have been saved. " +
	"The database has either all of it or none of it. Run the export again")

// commitExport commits the transaction. A stop can't take back a commit that was sent, so the response is still awaited.
func commitExport(ctx context.Context, tx pgx.Tx) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	patient, cancel := withGrace(ctx)
	defer cancel()

	err := tx.Commit(patient)
	if _, isRefused := errors.AsType[*pgconn.PgError](err); err == nil || isRefused {
		return err
	}

	if stopped := ctx.Err(); stopped != nil {
		return fmt.Errorf("%w (%w)", errUnansweredCommit, stopped)
	}
	return errUnansweredCommit
}
