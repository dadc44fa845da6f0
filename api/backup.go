package api

import (
	"time"
)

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

// BackupStatus says how well the cluster is prepared for the loss of all its machines.
type BackupStatus struct {
	DailyFolder  string    `json:"daily_folder,omitzero"`   // The folder of this node's daily backups. Absent if the node makes none.
	KitCreatedAt time.Time `json:"kit_created_at,omitzero"` // When the latest recovery kit that has left the machines was created. Absent if there is none.
	KitOutdated  string    `json:"kit_outdated,omitzero"`   // Why you need a new recovery kit. Absent if the kit is up to date.
	CopiedAt     time.Time `json:"copied_at,omitzero"`      // When a backup with the current keys last left the machines. Absent if none has.
	// Why scheduled or daily backups are failing, each cause with the name of its node. Absent if they work.
	Failures []string `json:"failures,omitempty"`
	// The fingerprint of the cluster secret. Absent while the secret is being changed.
	SecretFingerprint string   `json:"secret_fingerprint,omitzero"`
	Recipients        []string `json:"recipients,omitzero"` // The public keys of the backup schedule that this node follows.
	// The SHA-256 sums, in hexadecimal, of the latest kit and of earlier kits with the same content. Absent if they are not known.
	KitSums []string `json:"kit_sums,omitzero"`
	// The node's own settings that belong into a recovery kit, without any secret. Sent only through the node's Unix socket.
	NodeSettings map[string]string `json:"node_settings,omitzero"`
	// The continuous backup to PostgreSQL, as this node last saw it. Absent if the node has no KEYSTONE_CONTINUOUS_BACKUP.
	Continuous *ContinuousBackup `json:"continuous,omitzero"`
}

// ContinuousBackup describes the cluster's continuous backup to PostgreSQL.
type ContinuousBackup struct {
	Chain string `json:"chain,omitzero"` // The ID of this cluster's newest chain that has a full backup.
	// The start of the latest period without a gap. Absent until a full backup has arrived, and if the node can't read the database.
	CoveredFrom  time.Time `json:"covered_from,omitzero"`
	CoveredUntil time.Time `json:"covered_until,omitzero"` // The time of the last change in that period.
	Bytes        int64     `json:"bytes"`                  // The size of all of this cluster's data in the database.
	TestedAt     time.Time `json:"tested_at,omitzero"`     // When the leader last extracted the backup as a test. Absent if it has not done so yet.
	WaitSeconds  int64     `json:"wait_seconds"`           // How long the oldest change that is not backed up has waited.
	Problem      string    `json:"problem,omitzero"`       // Why this node can't read or write the backup. Absent if it can.
}

// The kinds of a SavedFile.
const (
	SavedKit      = "kit"
	SavedBackup   = "backup"
	SavedDownload = "download"
)

// SavedFile reports that a recovery kit or a backup was saved.
type SavedFile struct {
	Kind              string   `json:"kind"`                // `kit`, `backup` for a copy that leaves the machines, or `download` to confirm a download.
	SecretFingerprint string   `json:"secret_fingerprint"`  // The fingerprint of the cluster secret that the file contains or needs.
	Recipients        []string `json:"recipients,omitzero"` // The public halves of the backup keys in a kit.
	// The SHA-256 sum of the kit, or the sums of the kits that lie beside the backup, in hexadecimal.
	KitSums []string `json:"kit_sums,omitzero"`
	// Whether the kit is on the machine's own disk. It then counts only when it is found beside a copied backup.
	OnMachine bool `json:"on_machine,omitzero"`
}
