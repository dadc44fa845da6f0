package api

// MinPassphrase and MaxPassphrase are how many characters the passphrase of a backup may have.
const (
	MinPassphrase = 20
	MaxPassphrase = 1000
)

// BackupRequest creates an encrypted backup.
type BackupRequest struct {
	// The passphrase that encrypts the backup. The passphrase needs at least 20 characters, because anybody who has the file can keep
	// guessing without a limit.
	Passphrase string `json:"passphrase"`
}
