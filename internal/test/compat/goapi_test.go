//go:build clusters

package compat

import (
	"go/importer"
	"go/token"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"github.com/keystone-auth/keystone/internal/test/release"
)

const module = "github.com/keystone-auth/keystone"

// publicPackages are the packages that the manual shows, and the one with the types that they use.
var publicPackages = []string{module + "/client", module + "/client/verify", module + "/api"}

// TestGoAPI fails for a change after which a caller of the previous release no longer compiles. It reads that release from the
// git history, because Go's export data stays readable for two Go versions only and so cannot be recorded.
func TestGoAPI(t *testing.T) {
	previous := release.Last()
	changes := apidiff.ModuleChanges(loadGoAPI(t, previous.Source(t)), loadGoAPI(t, release.Root(t))).Changes

	var breaks []string
	for _, change := range changes {
		if !change.Compatible {
			breaks = append(breaks, "go "+strings.ReplaceAll(change.Message, module+"/", ""))
		}
	}

	reportBreaks(t, previous, breaks)
}

func loadGoAPI(t *testing.T, source string) *apidiff.Module {
	arguments := slices.Concat([]string{"-export", "-f", "{{.ImportPath}} {{.Export}}"}, publicPackages)
	compiled := map[string]string{}
	for line := range strings.Lines(release.Go(t, source, "list", arguments...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}

	load := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })
	m := &apidiff.Module{Path: module}
	for _, path := range publicPackages {
		p, err := load.Import(path)
		check(t, err)
		m.Packages = append(m.Packages, p)
	}
	return m
}
