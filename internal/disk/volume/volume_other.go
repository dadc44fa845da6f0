//go:build !unix

package volume

import (
	"path/filepath"
	"strings"
)

// IsExternal tells whether a folder is on another drive than the data folder.
func IsExternal(folder, dataFolder string) bool {
	own, err := filepath.Abs(folder)
	data, dataErr := filepath.Abs(dataFolder)
	return err == nil && dataErr == nil && !strings.EqualFold(filepath.VolumeName(own), filepath.VolumeName(data))
}
