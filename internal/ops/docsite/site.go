// Package docsite makes web pages of the documentation. They need no server and no internet access: a browser opens them
// from a disk as well.
package docsite

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// Site is a set of documents from which pages are built.
type Site struct {
	Files fs.FS
	// Contents names the document whose headings and links make the sidebar.
	Contents string
	// Setups maps the start of a document's name, or the end of a heading, to the words for a special setup, such as a
	// platform. The search puts these sections after the usual procedure, unless the query has one of the words.
	Setups map[string]string
	// Preferred lists name prefixes. The search prefers these documents to others that match equally well, in this order.
	Preferred []string
	// LookupLists names the documents that describe one command or setting in each section. The search puts them after
	// the guide, unless the query is such a name.
	LookupLists []string
	// Unsearched lists name prefixes. The search leaves out the documents whose names begin with one of them.
	Unsearched []string
	// Partial allows links to files that are not in Files, and turns them into plain text. Without Partial, such a link
	// is an error.
	Partial bool

	documents map[string]*document
	chapters  []chapter
}

// Build returns all pages, and the files that they load, by name. Errors name every link that leads nowhere.
func (s Site) Build() (map[string][]byte, error) {
	out := assets()
	if err := s.read(out); err != nil {
		return nil, err
	}

	markdown := goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithParserOptions(parser.WithAutoHeadingID()))
	for _, d := range s.documents {
		ids := &slugs{used: map[string]bool{}}
		d.tree = markdown.Parser().Parse(text.NewReader(d.source), parser.WithContext(parser.NewContext(parser.WithIDs(ids))))
		d.anchors = ids.used
	}

	if contents := s.documents[s.Contents]; contents != nil {
		s.chapters = readChapters(contents)
		s.addChildren()
	}

	var broken []error
	for name, d := range s.documents {
		broken = append(broken, s.relink(d)...)
		var body bytes.Buffer
		if err := markdown.Renderer().Render(&body, d.source, d.tree); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		out[htmlName(name)] = s.page(htmlName(name), d.title(), body.String())
	}

	out[SearchPage] = s.searchPage()
	return out, errors.Join(broken...)
}

// read finds the documents, and copies the pictures to out.
func (s *Site) read(out map[string][]byte) error {
	s.documents = map[string]*document{}
	return fs.WalkDir(s.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		kind := path.Ext(name)
		if kind != ".md" && !IsPicture(name) {
			return nil
		}

		content, err := fs.ReadFile(s.Files, name)
		if kind == ".md" {
			s.documents[name] = &document{name: name, source: content}
		} else {
			out[name] = content
		}
		return err
	})
}

// IsPicture tells whether a file of the site is a picture.
func IsPicture(name string) bool { return path.Ext(name) == ".webp" || path.Ext(name) == ".svg" }
