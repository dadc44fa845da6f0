package archtest_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// TestCookiesFollowAllThatTheyRead finds each table that the check of a website's cookie can read, on any branch. If
// the view ignored writes to such a table, a cached cookie could outlive a revocation.
func TestCookiesFollowAllThatTheyRead(t *testing.T) {
	need.FullRun(t, "type-checks the source")

	const (
		check    = "(*" + module + "internal/protocol/oauth.Service).admitVisitor"
		follower = "(*" + module + "internal/state/view.rights).outdateCookies"
	)
	g := useGraph{uses: map[string][]string{}, rows: map[string]string{}}
	exports := map[string]string{}
	for _, p := range goList(t, "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Imports", "./internal/protocol/oauth") {
		exports[p.ImportPath] = p.Export // dependencies come first
		if p.ImportPath == module+"store" || slices.Contains(p.Imports, module+"store") {
			g.add(typeCheck(t, token.NewFileSet(), p, exports))
		}
	}

	reached := map[string]bool{}
	g.visit(check, reached)
	if !reached[module+"store.consents"] || reached[module+"store.audit"] {
		t.Fatal("the search misses a table that is read, or finds one that is not")
	}
	for name, row := range g.rows {
		if reached[name] && !slices.Contains(g.uses[follower], row) {
			t.Errorf("admitVisitor can read %s, so outdateCookies needs a case for %s", name, row)
		}
	}
}

// useGraph says what each function mentions: functions, types, tables and string literals.
type useGraph struct {
	uses map[string][]string
	rows map[string]string // the row type of a table, by the table's variable and by the quoted name of each index
}

func (g useGraph) add(files []*ast.File, info *types.Info) {
	for _, file := range files {
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				g.uses[fullName(info.Defs[n.Name])] = mentions(n, info)
			case *ast.ValueSpec:
				g.addVariable(info.Defs[n.Names[0]], mentions(n, info))
			}
		}
	}
}

func (g useGraph) addVariable(variable types.Object, mentioned []string) {
	name := fullName(variable)
	row, isTable := strings.CutPrefix(variable.Type().String(), module+"store.table[")
	if !isTable {
		g.uses[name] = mentioned // it may hold functions
		return
	}

	g.rows[name] = strings.TrimSuffix(row, "]")
	for _, index := range mentioned {
		if strings.Contains(index, "_by_") {
			g.rows[index] = g.rows[name]
		}
	}
}

func (g useGraph) visit(name string, reached map[string]bool) {
	if name == "" || reached[name] {
		return
	}
	reached[name] = true
	for _, used := range g.uses[name] {
		g.visit(used, reached)
	}
}

func mentions(root ast.Node, info *types.Info) (names []string) {
	for n := range ast.Preorder(root) {
		switch n := n.(type) {
		case *ast.Ident:
			names = append(names, fullName(info.Uses[n]))
		case *ast.BasicLit:
			names = append(names, n.Value)
		}
	}
	return names
}

// fullName is "" for local names and fields.
func fullName(o types.Object) string {
	if function, ok := o.(*types.Func); ok {
		return function.Origin().FullName()
	}
	if o == nil || o.Pkg() == nil || o.Parent() != o.Pkg().Scope() {
		return ""
	}
	return o.Pkg().Path() + "." + o.Name()
}
