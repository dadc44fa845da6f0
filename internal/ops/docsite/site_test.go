package docsite

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// repository is the documents of the whole repository. Everything else can be linked to.
type repository struct{ fs.FS }

func (r repository) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(r.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), ".") || slices.Contains([]string{"bin", "dist", "node_modules", "testdata", "keystone-dev"}, e.Name())
	}), err
}

// TestLinks: every link in the documents of the repository leads somewhere, README.md and CHANGELOG.md included.
func TestLinks(t *testing.T) {
	pages, err := Site{Files: repository{os.DirFS("../../..")}}.Build()
	if err != nil {
		t.Error(err)
	}
	if len(pages["README.html"]) == 0 || len(pages["docs/start/install.html"]) == 0 {
		t.Error("a page is missing")
	}
}

// TestKeystone: the pages that a node shows fetch nothing from anywhere, and only the search has a script.
func TestKeystone(t *testing.T) {
	pages, err := Keystone()
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{`<h1 id="install">`, `<link rel="stylesheet" href="../style.css">`, `<details open><summary>Start</summary>`, `<a href="../start/install.html" aria-current="page">`} {
		if !strings.Contains(string(pages["start/install.html"]), want) {
			t.Errorf("the page has no %s", want)
		}
	}

	if len(pages["images/console-overview.webp"]) == 0 {
		t.Error("the pictures are missing")
	}

	pages[SearchPage] = []byte(strings.Replace(string(pages[SearchPage]), `<script src="search.js">`, "", 1))
	for name, page := range pages {
		for _, never := range []string{`src="http`, "<script", "@import", `url("/`, "../../CHANGELOG", "<style", "style=", ".md\""} {
			if !IsPicture(name) && strings.Contains(string(page), never) {
				t.Errorf("%s has %s", name, never)
			}
		}
	}
}

// TestBrokenLinks finds each kind of link that leads nowhere.
func TestBrokenLinks(t *testing.T) {
	for text, want := range map[string]string{
		"# A\n[b](docs/b.md)":          "docs/b.md, but the manual has no such file",
		"# A\n[b](docs/c.md#nowhere)":  "docs/c.md has no such heading",
		"# A\n[b](#nowhere)":           "README.md has no such heading",
		"# A\n![b](https://a.b/c.png)": "a picture from another website",
		"# A b\n[b](#a-b), [c](README.md#a-b), [d](docs/c.md#c), [e](LICENSE), [f](https://a.b)": "",
	} {
		files := fstest.MapFS{
			"README.md": {Data: []byte(text)},
			"docs/c.md": {Data: []byte("# C")},
			"LICENSE":   {Data: []byte("free")},
		}
		_, err := Site{Files: files}.Build()
		switch {
		case want == "" && err != nil:
			t.Errorf("%q: %v", text, err)
		case want != "" && (err == nil || !strings.Contains(err.Error(), want)):
			t.Errorf("%q: %v, and it should say %q", text, err, want)
		}
	}

	pages, err := Site{
		Files:   fstest.MapFS{"a.md": {Data: []byte("# A\nSee [the *code*](../b.go).")}},
		Partial: true,
	}.Build()
	if err != nil || !strings.Contains(string(pages["a.html"]), "<p>See the <em>code</em>.</p>") {
		t.Errorf("a link to what is not part of the site gives %v and %s", err, pages["a.html"])
	}
}

// TestEveryPageIsReachable: the sidebar lists each page.
func TestEveryPageIsReachable(t *testing.T) {
	pages, err := Keystone()
	if err != nil {
		t.Fatal(err)
	}

	for name, page := range pages {
		switch {
		case path.Ext(name) != ".html", name == "index.html", name == SearchPage:
		case !strings.Contains(string(page), `aria-current="page"`):
			t.Errorf("neither docs/index.md nor an overview lists %s", name)
		}
	}
}

// TestOverviewHasChildren: the sidebar shows an overview's pages only near that overview.
func TestOverviewHasChildren(t *testing.T) {
	pages, err := Site{Contents: "index.md", Files: fstest.MapFS{
		"index.md":   {Data: []byte("# Manual\n## One\n- [A](a.md)\n- [More](m/index.md)")},
		"a.md":       {Data: []byte("# A\n[C](m/c.md)")},
		"m/index.md": {Data: []byte("# More\n[A again](../a.md), [B](b.md), [a section](c.md#c)")},
		"m/b.md":     {Data: []byte("# B")},
		"m/c.md":     {Data: []byte("# C")},
	}}.Build()
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{
		"a.html":       `<a href="a.html" aria-current="page">A</a><a href="m/index.html">More</a></details>`,
		"m/index.html": `aria-current="page">More</a><a href="../m/b.html" class="child">B</a></details>`,
		"m/b.html":     `More</a><a href="../m/b.html" class="child" aria-current="page">B</a></details>`,
	} {
		if !strings.Contains(string(pages[name]), want) {
			t.Errorf("%s has no %s:\n%s", name, want, pages[name])
		}
	}
}

// hasAddress tells whether an address names a page, or a section of one.
func hasAddress(pages map[string][]byte, address string) bool {
	name, section, named := strings.Cut(address, "#")
	page := string(pages[name])
	return strings.Contains(page, "<main>") && (!named || strings.Contains(page, ` id="`+section+`"`))
}

// TestReleasedAddresses: the pages of the last release still exist, and so does every section that its messages and
// alerts name. Add a release's new addresses to the list.
func TestReleasedAddresses(t *testing.T) {
	pages, err := Keystone()
	if err != nil {
		t.Fatal(err)
	}

	released := strings.Fields(string(readFile(t, "testdata/released.txt")))
	if len(released) == 0 {
		t.Fatal("the list is empty")
	}

	for _, name := range released {
		isSection := strings.Contains(name, "#")
		if (isSection && !hasAddress(pages, name)) || (!isSection && len(pages[name]) == 0) {
			t.Errorf("%s is gone: name it in docs/releases, and remove it from the list", name)
		}
	}
}

// TestLinksFromCode: the pages that messages, comments and the console name exist.
func TestLinksFromCode(t *testing.T) {
	mention := regexp.MustCompile(`\bdocs/(?:guide/)?([\w/-]+)\.(?:md|html)\b`)
	err := fs.WalkDir(repository{os.DirFS("../../..")}, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || strings.HasSuffix(name, "_test.go") || !slices.Contains([]string{".go", ".tsx", ".sh", ".yaml"}, path.Ext(name)) {
			return err
		}

		for _, found := range mention.FindAllStringSubmatch(string(readFile(t, "../../../"+name)), -1) {
			if _, err := os.Stat("../../../docs/" + found[1] + ".md"); err != nil {
				t.Errorf("%s names %s, which is not there", name, found[0])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
