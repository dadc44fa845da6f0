// Package continuous copies the cluster's state and its changes into a table of an outside database, and turns them
// back into an ordinary backup of any moment.
//
// A chain begins with an empty batch, and continues with batches of changed rows. The leader adds full backups to it.
// An extract starts at a full backup, and writes the rows of the batches that follow. migration.go reads
// format 1, whose batches hold commands.
//
// The table is the only record. A node reads it again before each decision, so a new leader, a restored database and
// deleted rows need no special case. The table is not trusted: every row is signed with the cluster secret.
//
// The package knows nothing of PostgreSQL. The importer implements Table.
package continuous
