//go:build clusters

package deploy_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// A shell empties the target of a redirect before the command runs, and a copy can be cut short.
	writtenBackup = regexp.MustCompile(`(?m)(?: > *|\btee |\b(?:cp|scp|rsync) .* )(\S+\.(?:kit|ksb))\b`)
	movedBackup   = regexp.MustCompile(`\bmv new\.(?:kit|ksb) `)
	verifiedMove  = regexp.MustCompile(`backup verify new\.ksb[^&\n]*((?:&&\s+mv new\.(?:kit|ksb) \S+ ?)+)`)
)

// TestOnlyVerifiedCopiesReplaceBackups reads all samples, because readers repeat them in the folder with their last good copy.
func TestOnlyVerifiedCopiesReplaceBackups(t *testing.T) {
	for _, root := range []string{"../README.md", "../docker-compose.yml", "../docs", "."} {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && filepath.Ext(path) != ".go" {
				checkBackupSamples(t, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func checkBackupSamples(t *testing.T, path string) {
	text := read(t, path)
	for _, match := range writtenBackup.FindAllStringSubmatch(text, -1) {
		if !strings.HasPrefix(match[1], "new.") {
			t.Errorf("%s writes straight to %s: write to new.kit or new.ksb, and verify it", path, match[1])
		}
	}

	if unverified := movedBackup.FindString(verifiedMove.ReplaceAllString(text, "")); unverified != "" {
		t.Errorf("%s has %q without keystone backup verify before it", path, unverified)
	}
}
