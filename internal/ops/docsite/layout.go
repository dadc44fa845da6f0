package docsite

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html"
	"path"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"

	"github.com/keystone-auth/keystone/web"
)

// Stylesheet is the name of the one stylesheet.
const Stylesheet = "style.css"

//go:embed style.css
var style []byte

// assets returns the files that pages load. Colors and fonts are the console's, with relative addresses for use from a disk.
func assets() map[string][]byte {
	ui := web.UI()
	files := map[string][]byte{"search.js": searchScript, "geist-licence.txt": ui["geist-licence.txt"].Body}
	base := ui["base.css"].Body
	for name, f := range ui {
		if path.Ext(name) == ".woff2" {
			files[name] = f.Body
			base = bytes.ReplaceAll(base, []byte(path.Base(f.Address())), []byte(name))
		}
	}

	files[Stylesheet] = slices.Concat(base, style)
	return files
}

// chapter is a group of pages in the sidebar.
type chapter struct {
	title string
	links []chapterLink
}

type chapterLink struct {
	page, text string
	// overview names the page below which the sidebar shows this one. It is empty for a page in the table of contents.
	overview string
}

// readChapters takes a chapter from each second-level heading of the table of contents, with the links below it.
func readChapters(contents *document) (chapters []chapter) {
	_ = ast.Walk(contents.tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if heading, ok := n.(*ast.Heading); ok && entering && heading.Level == 2 {
			chapters = append(chapters, chapter{title: contents.plainText(n)})
		}

		if link, ok := n.(*ast.Link); ok && entering && len(chapters) > 0 {
			last := &chapters[len(chapters)-1]
			last.links = append(last.links, chapterLink{page: htmlName(contents.target(link)), text: contents.plainText(n)})
		}
		return ast.WalkContinue, nil
	})
	return chapters
}

// addChildren follows each overview in the chapters with its children. An overview is a folder's index.md, and its
// children are the unlisted pages to which it links as a whole, without naming a section.
func (s *Site) addChildren() {
	for i, c := range s.chapters {
		var links []chapterLink
		for _, link := range c.links {
			links = append(links, link)
			if path.Base(link.page) == "index.html" {
				links = append(links, s.children(link.page)...)
			}
		}
		s.chapters[i].links = links
	}
}

func (s *Site) children(overview string) (children []chapterLink) {
	d := s.documents[strings.TrimSuffix(overview, ".html")+".md"]
	if d == nil {
		return nil
	}

	_ = ast.Walk(d.tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if link, ok := n.(*ast.Link); ok && entering && s.documents[d.target(link)] != nil {
			page := htmlName(d.target(link))
			if _, listed := s.listing(page); !listed {
				children = append(children, chapterLink{page: page, text: d.plainText(n), overview: overview})
			}
		}
		return ast.WalkContinue, nil
	})
	return children
}

// listing finds a page in the chapters.
func (s *Site) listing(page string) (chapterLink, bool) {
	for _, c := range s.chapters {
		for _, link := range c.links {
			if link.page == page {
				return link, true
			}
		}
	}
	return chapterLink{}, false
}

// sidebar lists all chapters, and expands the chapter that contains the page. The children of an overview appear only
// on that overview and on each other's pages.
func (s *Site) sidebar(page string) string {
	here, _ := s.listing(page)
	openOverview := cmp.Or(here.overview, page)

	var nav strings.Builder
	for _, c := range s.chapters {
		var links strings.Builder
		open := ""
		for _, link := range c.links {
			attributes := ""
			if link.overview == openOverview {
				attributes = ` class="child"`
			} else if link.overview != "" {
				continue
			}

			if link.page == page {
				open = " open"
				attributes += ` aria-current="page"`
			}
			fmt.Fprintf(&links, `<a href="%s"%s>%s</a>`, pathToRoot(page)+link.page, attributes, html.EscapeString(link.text))
		}

		fmt.Fprintf(&nav, "<details%s><summary>%s</summary>%s</details>\n", open, html.EscapeString(c.title), &links)
	}
	return nav.String()
}

func pathToRoot(page string) string { return strings.Repeat("../", strings.Count(page, "/")) }

const frame = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title} – Keystone</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="{root}style.css">
</head>
<body>
<header>
<a href="{root}index.html"><span aria-hidden="true">{mark}</span>Keystone manual</a>
<form role="search" action="{root}search.html"><input type="search" name="q" aria-label="Search the manual" placeholder="Search"></form>
</header>
<main>
{body}</main>
<nav aria-label="Manual">
{sidebar}</nav>
</body>
</html>
`

func (s *Site) page(name, title, body string) []byte {
	// Wide tables and code blocks scroll on their own, also by keyboard. Otherwise, the whole page would scroll.
	body = strings.NewReplacer("<table>", `<div class="table" tabindex="0"><table>`, "</table>", "</table></div>", "<pre>", `<pre tabindex="0">`).Replace(body)
	return []byte(strings.NewReplacer(
		"{title}", html.EscapeString(title), "{root}", pathToRoot(name), "{mark}", string(web.UI()["mark.svg"].Body),
		"{body}", body, "{sidebar}", s.sidebar(name),
	).Replace(frame))
}
