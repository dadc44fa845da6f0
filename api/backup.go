package api

// MinPassphrase and MaxPassphrase are how many characters the passphrase of a backup may have.
const (
	MinPassphrase = 20
	MaxPassphrase = 1000
)

// BackupRequest asks for an encrypted backup.
type BackupRequest struct {
	// The passphrase that encrypts the backup. It needs at least 20 characters, because anybody who has the file can try any number of
	// guesses.
	Passphrase string `json:"passphrase"`
}
