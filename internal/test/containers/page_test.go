//go:build containers

package containers

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"
)

var (
	dist    = flag.String("dist", "", "folder with the image")
	release = flag.String("release", "", "the version of the image")
)

const (
	repository  = "../../.."
	stepTimeout = 4 * time.Minute
)

var codeBlock = regexp.MustCompile("(?ms)^( *)```[a-z]*\n(.*?)^ *```")

// imageFile is the file that `make image` wrote.
func imageFile() string {
	return fmt.Sprintf("%s/keystone-%s-image-%s.tar", *dist, *release, runtime.GOARCH)
}

// uniqueName returns a name for a project, namespace or image that is not the caller's.
func uniqueName() string {
	return "keystone-check-" + strings.ToLower(rand.Text()[:8])
}

// page holds the code blocks of a page of the manual.
type page struct {
	path   string
	blocks []string
}

// readPage takes a path from the root of the repository.
func readPage(t *testing.T, path string) page {
	t.Helper()
	return page{path: path, blocks: codeBlocks(readText(t, path))}
}

// withProcedures adds the sections of the guides to backup, upgrade and recovery whose headings end with the platform.
func (p page) withProcedures(t *testing.T, platform string) page {
	t.Helper()
	for _, guide := range []string{"docs/run/backup.md", "docs/run/upgrade.md", "docs/run/recover.md"} {
		for section := range strings.SplitSeq(readText(t, guide), "\n## ") {
			if heading, _, _ := strings.Cut(section, "\n"); strings.HasSuffix(heading, platform) {
				p.blocks = append(p.blocks, codeBlocks(section)...)
			}
		}
	}

	p.path += " with its procedures"
	return p
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repository, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func codeBlocks(text string) (blocks []string) {
	for _, match := range codeBlock.FindAllStringSubmatch(text, -1) {
		indent := regexp.MustCompile("(?m)^" + match[1])
		blocks = append(blocks, indent.ReplaceAllString(match[2], ""))
	}
	return blocks
}

// block returns the only code block that contains the words.
func (p page) block(t *testing.T, words string) string {
	t.Helper()
	var found []string
	for _, block := range p.blocks {
		if strings.Contains(block, words) {
			found = append(found, block)
		}
	}

	if len(found) != 1 {
		t.Fatalf("%s has %d code blocks with %q, want 1", p.path, len(found), words)
	}
	return found[0]
}

// terminal runs each step in a new shell, so a step can't rely on the variables of an earlier one.
type terminal struct {
	folder       string
	env          []string // added to the test's own environment
	profile      string   // runs before each step, like ~/.bashrc
	placeholders []string // pairs of a text on the page and its replacement
}

// run returns the output of a step, and fails the test if one of its commands fails.
func (term terminal) run(t *testing.T, step string) string {
	t.Helper()
	t.Logf("$ %s", strings.TrimSpace(step))

	out, err := term.try(step)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// expect is run for a step that must print a certain text.
func (term terminal) expect(t *testing.T, step, want string) {
	t.Helper()
	if out := term.run(t, step); !strings.Contains(out, want) {
		t.Fatalf("the output lacks %q:\n%s", want, out)
	}
}

// try is run for a step that may fail. It also works during a test's cleanup.
func (term terminal) try(step string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()

	script := strings.NewReplacer(term.placeholders...).Replace(term.profile + "\n" + step)
	shell := exec.CommandContext(ctx, "bash", "-e", "-o", "pipefail", "-O", "expand_aliases", "-c", script)
	shell.Dir = term.folder
	shell.Env = append(shell.Environ(), term.env...)
	shell.WaitDelay = time.Second

	out, err := shell.CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("%w:\n%s", err, out)
	}
	return string(out), nil
}
