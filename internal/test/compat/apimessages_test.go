//go:build clusters

package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/release"
)

// TestSuccessMessages fails if the field "message" of a successful response is reworded. Errors have a code for programs to
// match, but these responses don't.
func TestSuccessMessages(t *testing.T) {
	all := release.All()
	newest := all[len(all)-1]
	released, today := successMessages(t, newest.Source(t)), successMessages(t, release.Root(t))
	for _, message := range slices.Sorted(maps.Keys(released)) {
		if _, kept := today[message]; !kept && !isReturnedByAService(t, message) {
			t.Errorf("release %s answers %q in %s, but no handler does today: restore the text", newest.Version, message, released[message])
		}
	}
}

// isReturnedByAService finds a text that a service chooses, and that its handler passes on.
func isReturnedByAService(t *testing.T, message string) bool {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(release.Root(t), "internal", "identity", "*", "*.go"))
	check(t, err)

	return slices.ContainsFunc(paths, func(path string) bool {
		source, err := os.ReadFile(path)
		check(t, err)
		return !strings.HasSuffix(path, "_test.go") && strings.Contains(string(source), "return "+strconv.Quote(message))
	})
}

// successMessages maps each text that a handler under root puts into a field Message to the handler's file.
func successMessages(t *testing.T, root string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(root, "httpapi", "*", "*.go"))
	check(t, err)
	messages := map[string]string{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") || filepath.Base(filepath.Dir(path)) == "openapi" { // which has examples of errors
			continue
		}

		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		check(t, err)

		for _, message := range messageFields(file) {
			messages[message] = filepath.Base(path)
		}
	}

	if len(messages) == 0 {
		t.Fatalf("found no messages in %s", root)
	}
	return messages
}

// messageFields returns the texts of a file's fields Message: literals, and constants that are declared further up.
func messageFields(file *ast.File) (texts []string) {
	constants := map[string]ast.Expr{}
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.ValueSpec:
			if len(node.Values) == 1 {
				constants[node.Names[0].Name] = node.Values[0]
			}
		case *ast.KeyValueExpr:
			value := node.Value
			if name, isName := value.(*ast.Ident); isName {
				value = constants[name.Name]
			}
			key, _ := node.Key.(*ast.Ident)
			if text, isText := literalText(value); isText && key != nil && key.Name == "Message" {
				texts = append(texts, text)
			}
		}
	}
	return texts
}
