package docsite

import (
	"cmp"
	_ "embed"
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	gfm "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/util"
)

// SearchPage is the only page with a script.
const SearchPage = "search.html"

//go:generate go test -run TestSearchIsBuilt -update
//go:embed search.js
var searchScript []byte

// searchPage lists every section with its text hidden, for search.ts to filter. The page is its own index because browsers
// fetch no data from a disk. Without JavaScript it is a list of all headings.
func (s *Site) searchPage() []byte {
	var b strings.Builder
	b.WriteString(`<h1>Search</h1><p role="status">The sections of the manual are listed below.</p><ol id="results">`)
	for _, name := range s.searchedDocuments() {
		s.writeSections(&b, s.documents[name])
	}
	b.WriteString(`</ol><script src="search.js"></script>`)
	return s.page(SearchPage, "Search", b.String())
}

// searchedDocuments begins with the preferred documents, and otherwise follows the order of the sidebar.
func (s *Site) searchedDocuments() []string {
	position := map[string]int{}
	for _, c := range s.chapters {
		for _, link := range c.links {
			position[link.page] = len(position)
		}
	}

	names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.documents)), func(name string) bool {
		return name == s.Contents || slices.ContainsFunc(s.Unsearched, func(start string) bool { return strings.HasPrefix(name, start) })
	})

	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Or(s.preference(a)-s.preference(b), position[htmlName(a)]-position[htmlName(b)])
	})
	return names
}

func (s *Site) preference(name string) int {
	for rank, start := range s.Preferred {
		if strings.HasPrefix(name, start) {
			return rank
		}
	}
	return len(s.Preferred)
}

// searchAttributes tells the search whether a section belongs to a list of names or to a special setup.
func (s *Site) searchAttributes(name, title string) string {
	if slices.Contains(s.LookupLists, name) {
		return " data-lookup"
	}

	for mark, words := range s.Setups {
		if strings.HasPrefix(name, mark) || strings.HasSuffix(title, mark) {
			return ` data-setup="` + html.EscapeString(words) + `"`
		}
	}

	return ""
}

func (s *Site) writeSections(b *strings.Builder, d *document) {
	for n := d.tree.FirstChild(); n != nil; n = n.NextSibling() {
		heading, ok := n.(*ast.Heading)
		if !ok {
			continue
		}

		title := d.title()
		if heading.Level > 1 {
			title += " › " + d.plainText(heading)
		}

		var text []string
		for block := n.NextSibling(); block != nil && block.Kind() != ast.KindHeading; block = block.NextSibling() {
			text = append(text, d.passages(block)...)
		}

		id, _ := heading.AttributeString("id")
		fmt.Fprintf(b, "<li%s><a href=\"%s#%s\">%s</a><p hidden>%s</p></li>\n",
			s.searchAttributes(d.name, title), htmlName(d.name), id, html.EscapeString(title), html.EscapeString(strings.Join(text, "\n")))
	}
}

// passages splits a list into its items and a table into its rows, because each of them has its own subject.
func (d *document) passages(block ast.Node) []string {
	if block.Kind() != ast.KindList && block.Kind() != gfm.KindTable {
		return []string{d.plainText(block)}
	}
	var passages []string
	for part := block.FirstChild(); part != nil; part = part.NextSibling() {
		passages = append(passages, d.plainText(part))
	}
	return passages
}

// plainText returns what a reader sees of a node, on one line.
func (d *document) plainText(node ast.Node) string {
	var text []byte
	_ = ast.Walk(node, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		if n.Type() == ast.TypeBlock {
			text = append(text, ' ')
		}

		switch n := n.(type) {
		case *ast.Text:
			text = append(text, n.Value(d.source)...)
			if n.SoftLineBreak() {
				text = append(text, ' ')
			}
		case *ast.AutoLink:
			text = append(text, n.Label(d.source)...)
		case *ast.FencedCodeBlock:
			text = append(text, n.Lines().Value(d.source)...)
		}
		return ast.WalkContinue, nil
	})
	return strings.Join(strings.Fields(html.UnescapeString(string(util.UnescapePunctuations(text)))), " ")
}
