package docsite

import (
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"unicode"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/util"
)

// document is a Markdown file that is being turned into a page.
type document struct {
	name    string
	source  []byte
	tree    ast.Node
	anchors map[string]bool
}

// title is the text of the first heading.
func (d *document) title() string {
	for n := d.tree.FirstChild(); n != nil; n = n.NextSibling() {
		if h, ok := n.(*ast.Heading); ok {
			return strings.ReplaceAll(string(h.Lines().Value(d.source)), "`", "")
		}
	}
	return d.name
}

// target is the name of the file to which a link in the document leads, followed by the link's anchor if it has one.
func (d *document) target(link *ast.Link) string {
	return path.Join(path.Dir(d.name), string(link.Destination))
}

func htmlName(name string) string { return strings.TrimSuffix(name, ".md") + ".html" }

// relink rewrites each link to a document so that it leads to that document's page. It returns an error for each broken
// link.
func (s *Site) relink(d *document) (broken []error) {
	var outside []*ast.Link
	_ = ast.Walk(d.tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}

		switch link := n.(type) {
		case *ast.Link:
			to, err := s.follow(d, string(link.Destination))
			link.Destination = []byte(to)
			if err != nil && s.Partial {
				outside = append(outside, link)
			} else if err != nil {
				broken = append(broken, err)
			}
		case *ast.Image:
			to, err := s.follow(d, string(link.Destination))
			if strings.Contains(to, "://") {
				err = fmt.Errorf("the page %s shows a picture from another website: %s", d.name, to)
			}
			if err != nil {
				broken = append(broken, err)
			}
		}
		return ast.WalkContinue, nil
	})
	for _, link := range outside {
		unlink(link)
	}
	return broken
}

// unlink replaces a link with its text.
func unlink(link *ast.Link) {
	parent := link.Parent()
	for child := link.FirstChild(); child != nil; child = link.FirstChild() {
		parent.InsertBefore(parent, link, child)
	}
	parent.RemoveChild(parent, link)
}

// follow translates a link in the document into its destination in the site.
func (s *Site) follow(d *document, to string) (string, error) {
	u, err := url.Parse(to)
	if err != nil || u.Scheme != "" || u.Host != "" {
		return to, err
	}

	target := d.name
	if u.Path != "" {
		target = path.Join(path.Dir(d.name), u.Path)
	}

	if other := s.documents[target]; other != nil {
		if u.Fragment != "" && !other.anchors[u.Fragment] {
			return to, fmt.Errorf("%s has a link to %s, but %s has no such heading", d.name, to, target)
		}
		if u.Path != "" {
			u.Path = htmlName(u.Path)
		}
		return u.String(), nil
	}

	if _, err := fs.Stat(s.Files, target); err != nil || (s.Partial && !IsPicture(target)) { // other files are not part of the site
		return to, fmt.Errorf("%s has a link to %s, but the manual has no such file", d.name, to)
	}
	return to, nil
}

// slugs implements parser.IDs with the anchors that code hosts give to headings, so that a link works in both places.
type slugs struct{ used map[string]bool }

// Generate implements parser.IDs.
func (s *slugs) Generate(value []byte, _ ast.NodeKind) []byte {
	plain := strings.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_':
			return unicode.ToLower(r)
		case r == ' ':
			return '-'
		}
		return -1
	}, string(util.TrimRightSpace(util.TrimLeftSpace(value))))

	id := plain
	for n := 1; s.used[id]; n++ {
		id = fmt.Sprintf("%s-%d", plain, n)
	}

	s.used[id] = true
	return []byte(id)
}

// Put implements parser.IDs.
func (s *slugs) Put(value []byte) { s.used[string(value)] = true }
