// Package testproxy runs the real nginx, Caddy and Traefik with the files that Keystone generates.
package testproxy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/protocol/proxyconfig"
	"github.com/keystone-auth/keystone/internal/test/need"
)

// Names are the proxies that Command can run.
var Names = []string{"nginx", "caddy", "traefik"}

// entryPoint finds the static configuration that the file for Traefik asks for.
var entryPoint = regexp.MustCompile(`--(entryPoints|accessLog)\.\S+`)

const caddyOptions = `{
admin off
auto_https off
ocsp_stapling off
default_bind 127.0.0.1
servers {
protocols h1 h2
}
}
`

// Command returns a proxy that uses these files as they are, except that nginx logs to access.log in the command's
// folder. The proxy has no admin endpoint, and calls nobody outside.
func Command(t testing.TB, proxy string, files ...string) *exec.Cmd {
	t.Helper()
	folder, included := t.TempDir(), t.TempDir()
	write := func(folder, name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	args := []string{
		"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--providers.file.directory=" + included,
	}
	for i, text := range files {
		text = strings.ReplaceAll(text, proxyconfig.NginxLog, filepath.Join(folder, "access.log"))
		write(included, fmt.Sprint(i, ".yaml"), text) // only Traefik looks at the name
		args = append(args, entryPoint.FindAllString(text, -1)...)
	}

	switch proxy {
	case "nginx":
		args = []string{"-e", "stderr", "-c", write(folder, "nginx.conf", nginxMainFile(folder, included))}
	case "caddy":
		main := write(folder, "Caddyfile", caddyOptions+"import "+included+"/*\n")
		args = []string{"run", "--adapter", "caddyfile", "--config", main}
	}

	command := exec.Command(need.Program(t, proxy), args...)
	command.Dir = folder
	command.Env = append(os.Environ(), "XDG_DATA_HOME="+folder, "XDG_CONFIG_HOME="+folder)
	return command
}

func nginxMainFile(folder, included string) string {
	text := "daemon off;\nmaster_process off;\npid " + folder + "/pid;\nerror_log stderr;\nevents {}\n"
	text += "http {\naccess_log off;\nroot " + folder + ";\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		text += kind + "_temp_path " + folder + ";\n"
	}
	return text + "include " + included + "/*;\n}\n"
}
