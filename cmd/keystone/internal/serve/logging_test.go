//go:build clusters

package serve

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lmittmann/tint"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// keysOf are the keys of a JSON object as they stand there, with those of inner objects after a dot.
func keysOf(t *testing.T, d *json.Decoder, prefix string, into map[string]int) {
	t.Helper()
	for d.More() {
		key, err := d.Token()
		if err != nil {
			t.Fatal(err)
		}

		name := prefix + key.(string)
		into[name]++
		value, err := d.Token()
		if err != nil {
			t.Fatal(err)
		}
		if value == json.Delim('{') {
			keysOf(t, d, name+".", into)
		}
	}

	if _, err := d.Token(); err != nil { // the closing brace
		t.Fatal(err)
	}
}

// TestNoKeyTwice: parsers keep one of two members with the same name, mostly the last. The lines are those of
// libraries and of this program, and some worse ones.
func TestNoKeyTwice(t *testing.T) {
	for name, log := range map[string]func(*slog.Logger){
		"raft": func(l *slog.Logger) {
			l.With("part", "raft").Warn("failed to contact", "server-id", "b", "time", 2*time.Second)
		},
		"another node": func(l *slog.Logger) { l.Info("a node votes", "node", "b", "node", "c") },
		"built in":     func(l *slog.Logger) { l.Info("m", "msg", 1, "level", 2, "source", 3, "time_2", 4, "time", 5) },
		"groups": func(l *slog.Logger) {
			l.WithGroup("g").With("a", 1).Info("m", "a", 2, "node", 3, slog.Group("", "a", 4), slog.Group("i", "x", 1, "x", 2))
		},
		"group by name": func(l *slog.Logger) { l.With("g", 1).WithGroup("g").Info("m", "a", 2) },
		"copies": func(l *slog.Logger) {
			base := l.With("x", 1)
			base.With("y", 1).Info("m")
			base.With("y", 2, "x", 2).Info("m", "error", errors.New("e"))
		},
	} {
		var out bytes.Buffer
		log(NewLogger(&out, config.Config{LogFormat: "json"}).With("node", "a"))

		for line := range strings.Lines(out.String()) {
			d := json.NewDecoder(strings.NewReader(line))
			if _, err := d.Token(); err != nil {
				t.Fatal(err)
			}

			keys := map[string]int{}
			keysOf(t, d, "", keys)

			for key, times := range keys {
				if times > 1 {
					t.Errorf("%s: %s is there %d times: %s", name, key, times, line)
				}
			}

			var got struct {
				Time time.Time
				Node string
			}
			if err := json.Unmarshal([]byte(line), &got); err != nil || got.Time.IsZero() || got.Node != "a" {
				t.Errorf("%s: the line has the time %v and the node %q, %v: %s", name, got.Time, got.Node, err, line)
			}
		}

		out.Reset()
		log(NewLogger(&out, config.Config{LogFormat: "text"}).With("node", "a"))

		for line := range strings.Lines(out.String()) {
			seen := map[string]bool{}
			for _, key := range regexp.MustCompile(`\S+=`).FindAllString(line, -1) {
				if seen[key] {
					t.Errorf("%s: %s is there twice: %s", name, key, line)
				}
				seen[key] = true
			}
		}
	}
}

func TestDurationsHaveAUnit(t *testing.T) {
	for format, want := range map[string]string{"json": `"duration_ms":1.5`, "text": "duration=1.5ms"} {
		var out bytes.Buffer
		NewLogger(&out, config.Config{LogFormat: format}).Info("request", "duration", 1500*time.Microsecond)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s lacks %s: %s", format, want, out.String())
		}
	}
}

// TestLoggerKeepsSecrets logs secrets in every way in which somebody might by mistake.
func TestLoggerKeepsSecrets(t *testing.T) {
	refresh, shared := token.NewRefreshToken(iam.NewID()), secret.NewText("hunter2 as a text")
	jwt := "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ4In0.hunter2"
	for _, format := range []string{"json", "text", "colours"} {
		var out bytes.Buffer
		log := NewLogger(&out, config.Config{LogFormat: format, LogLevel: slog.LevelDebug})
		if format == "colours" {
			log = slog.New(tint.NewTextHandler(&out, &tint.Options{ReplaceAttr: cli.Redact}))
		}

		log.With("authorization", "hunter2").WithGroup("g").Info("a message with "+jwt,
			"password", "hunter2", "Client-Secret", "hunter2", "new_password", []byte("hunter2"), "cookie", "hunter2", "token", 12345678,
			"url", "postgresql://u:hunter2@db", "text", shared, "refresh", refresh, "plain", "shown",
			"error", fmt.Errorf("wrapped: %w", errors.New("with "+refresh.Reveal())),
			slog.Group("inner", "client_secret", "hunter2", "value", jwt),
			"struct", struct{ Header string }{"Bearer hunter2hunter2"}, "pointer", &api.TokenResponse{
				AccessToken:  jwt,
				RefreshToken: refresh.Reveal(),
			})

		said := out.String()
		for _, secret := range []string{"hunter2", "12345678", refresh.Reveal(), refresh.Reveal()[4:30], jwt} {
			if strings.Contains(said, secret) {
				t.Errorf("the log in %s holds %s: %s", format, secret, said)
			}
		}

		for _, want := range []string{"shown", "wrapped: with [secret]", "a message with [secret]", "postgresql://u:[secret]@db"} {
			if !strings.Contains(said, want) {
				t.Errorf("the log in %s lacks %q: %s", format, want, said)
			}
		}
	}
}
