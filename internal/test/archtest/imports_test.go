package archtest_test

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

// goPackage is what `go list -json` says of a package.
type goPackage struct {
	ImportPath string
	Dir        string
	Export     string
	GoFiles    []string
	Imports    []string
}

// goList runs go list in the root of the module.
func goList(t *testing.T, args ...string) []goPackage {
	t.Helper()
	cmd := exec.Command("go", append([]string{"list"}, args...)...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // as in the build, whose compiled packages are there already
	var complaint strings.Builder
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &complaint)
	}

	var packages []goPackage
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return packages
		} else if err != nil {
			t.Fatalf("what go list says cannot be read: %v", err)
		}

		packages = append(packages, p)
	}
}

// TestWhoMayKnowWhom compares the imports of all code but tests with the layers, the strict lists, the libraries and the bans.
func TestWhoMayKnowWhom(t *testing.T) {
	for _, p := range goList(t, "-e", "-json=ImportPath,Imports", "./...") {
		folder := strings.TrimPrefix(p.ImportPath, module)
		if _, top := layerOf(folder); top == "" {
			t.Errorf("%s is in no layer: move it into one of the folders that docs/architecture.md lists", folder)
			continue
		}

		for _, path := range p.Imports {
			if complaint := judge(folder, path); complaint != "" {
				t.Errorf("%s imports %s: %s", folder, path, complaint)
			}
		}
	}
}

// TestRulesNameRealFolders finds rules that bind nothing, because a folder was renamed or removed.
func TestRulesNameRealFolders(t *testing.T) {
	folders := slices.AppendSeq(slices.Concat(layers...), maps.Keys(libraries))
	for folder, strict := range strictLists {
		folders = append(append(folders, folder), strict.packages...)
	}

	for _, b := range bans {
		folders = slices.Concat(folders, b.packages, b.but)
	}

	for _, folder := range folders {
		if _, err := os.Stat(filepath.Join(root, folder)); err != nil && folder != anything {
			t.Errorf("a rule names the folder %s: %v", folder, err)
		}
	}
}

func TestArchitecturePageShowsTheLayers(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}

	rest, found := string(page), false
	for _, layer := range layers {
		row := "\n| `" + strings.Join(layer, "`, `") + "` |"
		if _, rest, found = strings.Cut(rest, row); !found {
			t.Fatalf("this row is missing, or out of order:%s", row)
		}
	}
}

// TestJudge holds the table against imports that were real temptations.
func TestJudge(t *testing.T) {
	f := func(folder, path string, allowed bool) {
		t.Helper()
		if complaint := judge(folder, path); (complaint == "") != allowed {
			t.Errorf("%s imports %s: complaint %q, want allowed = %v", folder, path, complaint, allowed)
		}
	}

	f("internal/iam", "strings", true)
	f("internal/iam", "github.com/fxamacker/cbor/v2", false)
	f("fsm", module+"store", true)
	f("fsm", module+"internal/state/view", false)
	f("internal/state/view", module+"fsm", false)
	f("fsm", "github.com/hashicorp/raft", true)
	f("fsm", "github.com/hashicorp/raft-boltdb/v2", false)
	f("httpapi", module+"cluster", false)
	f("httpapi", "golang.org/x/crypto/argon2", false)
	f("httpapi", "encoding/json", false)
	f("httpapi", "encoding/json/jsontext", false)
	f("internal/protocol/oauth", module+"internal/identity/login", true)
	f("internal/identity/login", module+"internal/protocol/oauth", false)
	f("internal/protocol/oauth", "github.com/golang-jwt/jwt/v5", false)
	f("cmd/keystone", module+"cluster", true)
	f("cmd/keystone", module+"internal/test/testcluster", false)
	f("internal/identity/login", "testing/synctest", false)
	f("internal/test/testcluster", "testing", true)
	f("client", module+"internal/iam", false)
	f("cluster", module+"internal/state", false)
	f("internal/wire/radius", module+"store", false)
	f("internal/protocol/signin", module+"internal/protocol/oauth", true)
	f("cluster", "math/rand/v2", true)
	f("internal/crypto/token", "math/rand/v2", false)
}

// layerOf returns the row of layers that a package is in, and the folder of that row. The folder is empty if there is none.
func layerOf(folder string) (row int, top string) {
	for r, tops := range layers {
		for _, candidate := range tops {
			if within(folder, []string{candidate}) && len(candidate) > len(top) {
				row, top = r, candidate
			}
		}
	}
	return row, top
}

// nearestRow returns the key of a folder in a table, or that of the nearest folder above it.
func nearestRow[Row any](table map[string]Row, folder string) (key string, found bool) {
	for key = folder; key != "."; key = filepath.Dir(key) {
		if _, found = table[key]; found {
			break
		}
	}
	return key, found
}

// judge says what is wrong with an import, or nothing.
func judge(folder, path string) string {
	for _, b := range bans {
		if within(folder, b.packages) && !within(folder, b.but) && within(path, b.paths) {
			return b.why
		}
	}

	if imported, ours := strings.CutPrefix(path, module); ours {
		return judgeOwnImport(folder, imported)
	}

	first, _, _ := strings.Cut(path, "/")
	key, _ := nearestRow(libraries, folder)
	if standard := !strings.Contains(first, "."); standard || within(path, libraries[key]) {
		return ""
	}
	return "libraries_test.go allows " + list(libraries[key]) + " besides the standard library"
}

func judgeOwnImport(folder, imported string) string {
	if key, found := nearestRow(strictLists, folder); found {
		if strict := strictLists[key]; !within(imported, strict.packages) && !within(imported, []string{key}) {
			return "it may import " + list(strict.packages) + " of this module, because " + strict.why
		}
	}

	row, top := layerOf(folder)
	if importedRow, importedTop := layerOf(imported); importedTop != top && importedRow <= row {
		return importedTop + " is not below " + top + " in layers_test.go"
	}
	return ""
}

func list(names []string) string {
	if len(names) == 0 {
		return "nothing"
	}
	return strings.Join(names, ", ")
}
