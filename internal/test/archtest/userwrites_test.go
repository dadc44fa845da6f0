package archtest_test

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// TestOnlyTwoFunctionsWriteUsers: a writer that calls PutUser itself misses the next rule that changeUser gets.
func TestOnlyTwoFunctionsWriteUsers(t *testing.T) {
	checkCallers(t, "PutUser", "fsm/changeuser.go: changeUser", "fsm/changeuser.go: touchUser")
}

func TestOnlyTwoFunctionsWriteClients(t *testing.T) {
	checkCallers(t, "PutClient", "fsm/changeclient.go: changeClient", "fsm/changeclient.go: touchClient")
}

func checkCallers(t *testing.T, method string, want ...string) {
	t.Helper()
	var callers []string

	for _, f := range sources(t) {
		if f.isTest() || strings.HasPrefix(f.name, "internal/test/") || strings.HasPrefix(f.name, "bench/") {
			continue
		}

		var function string
		ast.Inspect(f.tree, func(node ast.Node) bool {
			if declared, ok := node.(*ast.FuncDecl); ok {
				function = declared.Name.Name
			}
			if used, ok := node.(*ast.SelectorExpr); ok && used.Sel.Name == method {
				callers = append(callers, f.name+": "+function)
			}
			return true
		})
	}

	if !slices.Equal(callers, want) {
		t.Errorf("%s is called by %q, want only %q", method, callers, want)
	}
}
