//go:build system && unix

package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

var storyChapters = flag.String("chapters", "", "run only the chapters of the story whose file names match this pattern, such as '^(01|09)'")

// TestStory lives through a year of routine work. testdata/story/README.md explains how to read and extend it.
func TestStory(t *testing.T) {
	need.FullRun(t, "starts a node, slapd and PostgreSQL")
	today := release.BuildWithClock(t, release.Root(t))
	t.Run("today", func(t *testing.T) {
		t.Parallel()
		runStory(t, today, today)
	})

	t.Run("upgraded", func(t *testing.T) {
		t.Parallel()
		runStory(t, release.BuildWithClock(t, release.Last().Source(t)), today)
	})
}

// story is one run of the script. It is a testing.TB, so that the failures of helpers name the script's line.
type story struct {
	testing.TB
	ts *testscript.TestScript

	program, nextProgram string
	node                 *testprocess.Process
	public, operator     *client.Client
	ahead                time.Duration // of the real time

	emails chan string // that the mail server has received
	people []*storyPerson
	alarms []string // the codes of the findings on which somebody is expected to act
}

func (s *story) Fatal(args ...any)                 { s.ts.Fatalf("%v", args) }
func (s *story) Fatalf(format string, args ...any) { s.ts.Fatalf(format, args...) }
func (s *story) Cleanup(f func())                  { s.ts.Defer(f) }

func runStory(t *testing.T, first, next string) {
	s := &story{TB: t, program: first, nextProgram: next}
	need.Program(t, "slapd")
	need.Program(t, "ldapmodify")
	database := testpostgres.Database(t)
	movedDatabase := testpostgres.Database(t)
	commands := map[string]func(*testscript.TestScript, bool, []string){
		"capture":  capture,
		"freeport": freeport,
		"sql":      runSQL,
		"check":    check,
	}
	for name, run := range map[string]func([]string){
		"install":    s.installMachine,
		"boot":       s.bootMachine,
		"shutdown":   s.shutDownMachine,
		"upgrade":    s.upgradeMachine,
		"pass":       s.passTime,
		"day":        s.nameDay,
		"directory":  s.runDirectory,
		"as":         s.runAsStaff,
		"await":      s.awaitOutput,
		"person":     s.actAsPeople,
		"alarm":      func(codes []string) { s.alarms = codes },
		"mailserver": s.startMailServer,
		"partner":    s.startPartner,
		"rollcall":   s.callRoll,
	} {
		commands[name] = func(ts *testscript.TestScript, negated bool, args []string) {
			s.ts = ts
			if negated {
				ts.Fatalf("%s can't be negated", name)
			}
			run(args)
		}
	}

	testscript.Run(t, testscript.Params{
		Files:           []string{joinChapters(t)},
		Cmds:            commands,
		ContinueOnError: *continueScripts,
		Setup: func(e *testscript.Env) error {
			e.Setenv("DATABASE", database)
			e.Setenv("MOVED_DATABASE", movedDatabase)
			e.Setenv("PG_DUMP", filepath.Join(testpostgres.Folder(t), "pg_dump"))
			e.Setenv("GOGC", "300")
			return nil
		},
	})
}

// joinChapters writes the chapters as one script, with a roll call after each paragraph.
func joinChapters(t *testing.T) string {
	chapters, err := filepath.Glob(filepath.Join(*routines, "story/*.txtar"))
	if err != nil || len(chapters) == 0 {
		t.Fatalf("the story has no chapters: %v", err)
	}

	chosen := regexp.MustCompile(*storyChapters)
	var year txtar.Archive
	for _, path := range chapters {
		if !chosen.MatchString(filepath.Base(path)) {
			continue
		}

		chapter, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}

		for step := range strings.SplitSeq(strings.TrimSpace(string(chapter.Comment)), "\n\n") {
			year.Comment = append(year.Comment, step+"\nrollcall\n"...)
		}

		year.Files = append(year.Files, chapter.Files...)
	}

	year.Comment = append(year.Comment, "shutdown\ncheck keystone-data\n"...)
	path := filepath.Join(t.TempDir(), "year.txtar")
	if err := os.WriteFile(path, txtar.Format(&year), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// runAsStaff is "as NAME keystone ARGUMENT...".
func (s *story) runAsStaff(args []string) {
	s.ts.Setenv("KEYSTONE_TOKEN", s.mustSignIn(s.personNamed(args[0])).AccessToken)
	defer s.ts.Setenv("KEYSTONE_TOKEN", "")
	s.ts.Check(s.ts.Exec(args[1], append(args[2:], "--url", s.publicURL())...))
}

// awaitOutput is "await PATTERN PROGRAM ARGUMENT...".
func (s *story) awaitOutput(args []string) {
	pattern := regexp.MustCompile(args[0])
	testwait.Until(s, "the output does not match "+args[0], func() bool {
		out, _ := s.machineCommand(args[1], args[2:]...).Output() // it may fail until the change has arrived
		return pattern.Match(out)
	})
}
