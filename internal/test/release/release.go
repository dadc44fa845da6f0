// Package release lists Keystone's releases and builds them from the git history, so that tests run the programs that
// users really have.
package release

import (
	"cmp"
	_ "embed"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// Release is a published version.
type Release struct{ Version, Commit string }

// record.sh appends to the list.
//
//go:embed releases.txt
var list string

// All returns the releases, oldest first.
func All() (all []Release) {
	for line := range strings.Lines(list) {
		version, commit, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, Release{version, commit})
	}
	return all
}

// Last returns the latest release.
func Last() Release {
	all := All()
	return all[len(all)-1]
}

// Since returns the release with this version, and all later ones.
func Since(version string) []Release {
	all := All()
	first := slices.IndexFunc(all, func(r Release) bool { return r.Version == version })
	if first < 0 {
		panic("releases.txt has no release " + version)
	}
	return all[first:]
}

// Named returns the release with this version.
func Named(version string) Release { return Since(version)[0] }

// LastBefore returns the latest release from which an upgrade switches to this command version.
func LastBefore(t testing.TB, commandVersion uint64) Release {
	t.Helper()
	for _, r := range slices.Backward(All()) {
		if r.CommandVersion(t) < commandVersion {
			return r
		}
	}

	t.Fatalf("no release is older than command version %d", commandVersion)
	return Release{}
}

// CommandVersion reads the release's highest command version from its source.
func (r Release) CommandVersion(t testing.TB) uint64 {
	t.Helper()
	source := r.readHistory(t, "show", r.Commit+":fsm/version.go")
	declared := regexp.MustCompile(`const version = (\d+)`).FindSubmatch(source)
	if declared == nil {
		t.Fatalf("release %s declares no command version", r.Version)
	}

	version, err := strconv.ParseUint(string(declared[1]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return version
}

// Root is the folder of the working tree.
func Root(t testing.TB) string {
	t.Helper()
	root := filepath.Dir(run(t, ".", "go", "env", "GOMOD"))

	// go test does not see what a child process compiles. Listing the folders makes any change invalidate a cached result.
	_ = filepath.WalkDir(root, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == ".git" || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		return nil
	})
	return root
}

// Source unpacks the release into a temporary folder.
func (r Release) Source(t testing.TB) string {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "source.tar")
	r.readHistory(t, "archive", "--output", archive, r.Commit)

	folder := t.TempDir()
	run(t, folder, "tar", "-xf", archive)
	return folder
}

// readHistory runs a git command that needs the release's commit. A missing history counts as a missing tool.
func (r Release) readHistory(t testing.TB, args ...string) []byte {
	t.Helper()
	need.FullRun(t, "needs an earlier release")

	git := exec.Command("git", args...)
	git.Dir = Root(t)
	out, err := git.CombinedOutput()
	if err != nil {
		need.Missing(t, "release %s is not in the git history: use a full clone, or run git fetch --unshallow: %v: %s", r.Version, err, out)
	}
	return out
}

// Build builds the program from a source folder, with the flags of `make build` so that both share the build cache.
func Build(t testing.TB, source string, flags ...string) string {
	t.Helper()
	need.FullRun(t, "builds the program")
	program := filepath.Join(t.TempDir(), "keystone")
	run(t, source, "go", BuildArgs(program, flags...)...)
	return program
}

// BuildArgs are the arguments of a go command that writes the program to path. Unlike go build, go run keeps the linked program in the
// build cache. So each program is linked only once, however many test packages need it.
func BuildArgs(path string, flags ...string) []string {
	return slices.Concat([]string{"run"}, sharedFlags, flags, []string{"-exec", "cp", "github.com/keystone-auth/keystone/cmd/keystone", path})
}

// RaceFlags returns the flags that build the program with the race detector, or nothing if the test itself runs without it.
// The Makefile sets RACE_FLAGS to the flags of the tests, so that no package is compiled twice.
func RaceFlags() []string {
	if info, ok := debug.ReadBuildInfo(); !ok || !slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return nil
	}
	return strings.Fields(cmp.Or(os.Getenv("RACE_FLAGS"), "-race"))
}

// sharedFlags has the tag with which releases before 0.12.0 were built.
var sharedFlags = []string{"-trimpath", "-buildvcs=false", "-tags=hashicorpmetrics"}

// Go runs a go command in a source folder, and returns its output.
func Go(t testing.TB, source, command string, args ...string) string {
	t.Helper()
	return run(t, source, "go", slices.Concat([]string{command}, sharedFlags, args)...)
}

func run(t testing.TB, folder, program string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stderr = folder, &stderr
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}
