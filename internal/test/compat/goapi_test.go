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

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/release"
)

const module = "github.com/keystone-auth/keystone"

// Of the names that 0.2.0 dropped, this one was restored. The upgrade page maps the others.
var _ = (*client.Client).InvalidateAll

// TestGoAPI fails for a change after which a caller of the previous release no longer compiles. It reads that release from the
// git history, because Go's export data stays readable for two Go versions only and so cannot be recorded.
func TestGoAPI(t *testing.T) {
	all := release.All()
	previous := all[len(all)-1]
	var breaks []string
	for _, change := range apidiff.ModuleChanges(loadGoAPI(t, previous.Source(t), release.Unoptimized), loadGoAPI(t, release.Root(t))).Changes {
		if !change.Compatible {
			breaks = append(breaks, "go "+strings.ReplaceAll(change.Message, module+"/", ""))
		}
	}
	reportBreaks(t, previous, breaks)
}

// loadGoAPI returns the types of all packages that other modules can import.
func loadGoAPI(t *testing.T, source string, flags ...string) *apidiff.Module {
	var paths []string
	for path := range strings.FieldsSeq(release.Go(t, source, "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")) {
		if !strings.Contains(path+"/", "/internal/") && !strings.Contains(path, "/node_modules/") {
			paths = append(paths, path)
		}
	}
	compiled := map[string]string{}
	for line := range strings.Lines(release.Go(t, source, "list", slices.Concat(flags, []string{"-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths)...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}
	load := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })
	m := &apidiff.Module{Path: module}
	for _, path := range paths {
		p, err := load.Import(path)
		check(t, err)
		m.Packages = append(m.Packages, p)
	}
	return m
}
