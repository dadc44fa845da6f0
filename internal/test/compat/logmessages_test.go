//go:build clusters

package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/release"
)

// endedLogEvents lists the messages of the newest release whose events no longer exist, each with a comment that says why.
// A reworded message does not belong here.
var endedLogEvents = []string{
	// Nodes write only format 2.
	"the continuous backup has switched to format 2",
}

var logMethod = regexp.MustCompile(`^(Debug|Info|Warn|Error)(Context)?$`)

// TestLogMessages fails for a log message of the newest release that is no longer logged, because operators' alerts match
// the field "msg".
func TestLogMessages(t *testing.T) {
	all := release.All()
	newest := all[len(all)-1]
	released, today := logMessages(t, newest.Source(t)), logMessages(t, release.Root(t))
	for _, message := range slices.Sorted(maps.Keys(released)) {
		if _, kept := today[message]; !kept && !slices.Contains(endedLogEvents, message) {
			t.Errorf(`release %s logs %q in %s, but no call does today. Restore the text, and put clearer wording in the attribute "detail". `+
				"If the event no longer exists, add the message to endedLogEvents", newest.Version, message, released[message])
		}
	}
}

// logMessages maps each log message in the product code under root to a file that logs it.
func logMessages(t *testing.T, root string) map[string]string {
	t.Helper()
	messages := map[string]string{}
	check(t, fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && !holdsProductCode(path, entry.Name()):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}

		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, path), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.CallExpr); ok && isLogCall(call) {
				for _, arg := range call.Args {
					if message, ok := literalText(arg); ok {
						messages[message] = path
						break
					}
				}
			}
		}
		return nil
	}))

	if len(messages) == 0 {
		t.Fatalf("found no log messages in %s", root)
	}
	return messages
}

func holdsProductCode(path, name string) bool {
	hidden := path != "." && strings.HasPrefix(name, ".")
	return !hidden && name != "node_modules" && name != "testdata" && !slices.Contains([]string{"internal/test", "bench", "sdk"}, path)
}

// isLogCall goes by the method's name. It leaves out http.Error, which writes a response.
func isLogCall(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if receiver, ok := method.X.(*ast.Ident); ok && receiver.Name == "http" {
		return false
	}
	return logMethod.MatchString(method.Sel.Name)
}

// literalText returns the value of a string literal, or of several that are joined with +.
func literalText(e ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, e.Kind == token.STRING && err == nil
	case *ast.BinaryExpr:
		left, leftOK := literalText(e.X)
		right, rightOK := literalText(e.Y)
		return left + right, e.Op == token.ADD && leftOK && rightOK
	}
	return "", false
}
