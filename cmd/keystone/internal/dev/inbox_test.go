//go:build clusters

package dev

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/lmittmann/tint"

	"github.com/keystone-auth/keystone/internal/notify/mail"
)

// logLines returns what a node logs for the email, in each log format.
func logLines(t *testing.T, email mail.Message) []string {
	t.Helper()

	var log bytes.Buffer
	handlers := []slog.Handler{tint.NewTextHandler(&log, &tint.Options{NoColor: true}), slog.NewJSONHandler(&log, nil)}
	for _, handler := range handlers {
		if err := (mail.LogSender{Log: slog.New(handler)}).Send(t.Context(), email); err != nil {
			t.Fatal(err)
		}
	}
	return slices.Collect(strings.Lines(log.String()))
}

func TestInboxReturnsEachNewEmailOnce(t *testing.T) {
	email := mail.Message{To: "mira@example.org", Subject: "Welcome", Text: "Hello mira,\n\nhttp://localhost/?a=b\n"}

	for _, line := range logLines(t, email) {
		box := inbox{logFile: filepath.Join(t.TempDir(), "log"), offset: int64(len(line))}
		expect := func(when, log string, want ...mail.Message) {
			t.Helper()
			if err := os.WriteFile(box.logFile, []byte(log), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := box.readNew(); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", when, got, want)
			}
		}

		earlier := line + `INF request agent="` + loggedEmail + ` to=a text=b"` + "\n"
		expect("an earlier run, and a request that quotes the message", earlier)
		expect("an unfinished line", earlier+line[:len(line)-5])
		expect("two new emails", earlier+line+line, email, email)
		expect("nothing new", earlier+line+line)
		expect("after the log was emptied", line, email)
	}
}

func FuzzParseLoggedEmail(f *testing.F) {
	f.Add("Grüße \"Mira\" \\ to=eve@example.org\n\ttext=\"x\"")
	f.Add(`{"to":"`)
	f.Fuzz(func(t *testing.T, text string) {
		parseLoggedEmail([]byte(loggedEmail + text))

		if !utf8.ValidString(text) || strings.Contains(text, "\x1b") {
			return // the log itself does not preserve such text
		}

		want := mail.Message{To: "o'neil@example.org", Subject: "About " + text, Text: "Hello " + text}
		for _, line := range logLines(t, want) {
			if got, ok := parseLoggedEmail([]byte(line)); !ok || got != want {
				t.Errorf("%s was read as %q", line, got)
			}
		}
	})
}
