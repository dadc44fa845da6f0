package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// openMigratedCopy is OpenReadOnly for a file of an earlier layout, whose newer indexes are missing or stale. The file must
// stay as it is, so a copy is migrated. The copy has no name once it is open, and is gone when the Store is closed.
func openMigratedCopy(old *Store) (*Store, error) {
	const pattern = "migrating-*.db"
	file, err := os.CreateTemp(filepath.Dir(old.Path()), pattern)
	if err != nil { // the folder may be read-only
		file, err = os.CreateTemp("", pattern)
	}
	if err == nil {
		defer os.Remove(file.Name())
		_, err = old.Copy(file)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("%s is in an older format, and the temporary copy for reading it could not be created: %w. Free some space in that folder, or in TMPDIR if the folder is read-only", old.Path(), err)
	}
	migrated, err := Open(file.Name())
	if err == nil {
		err = migrated.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is from an earlier Keystone and cannot be migrated: %w", old.Path(), err)
	}
	return OpenReadOnly(file.Name())
}
