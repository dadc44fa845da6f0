package applyfile

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// maxSecret bounds the file of a secret in bytes. The longest ones are Apple's private keys.
const maxSecret, secretLimit = 8 << 10, "8 KiB"

// isSecret recognizes a secret field by its name, so that new secret fields are covered automatically.
func isSecret(member string) bool {
	return strings.HasSuffix(member, "secret") || strings.HasSuffix(member, "password") || member == "bearer_token"
}

// secret resolves a reference to a secret. Errors leave out the name of the variable or file, because the secret itself
// may have been written there by mistake.
func (d *decoder) secret(n *yaml.Node, path string, depth int) any {
	const form = "must be {file: PATH} or {env: NAME}, so that the file holds no secrets"
	if n = d.enter(n, path, depth); n == nil || isNull(n) {
		return nil
	}
	if d.dialect == seedDialect && n.Kind == yaml.ScalarNode {
		return n.Value
	}
	if n.Kind != yaml.MappingNode || len(n.Content) != 2 || n.Content[1].Kind != yaml.ScalarNode {
		return d.fail(n, path, form)
	}
	if d.dialect == secretlessDialect {
		return nil
	}

	var text string
	switch source, name := n.Content[0].Value, n.Content[1].Value; source {
	case "env":
		if text = strings.TrimSpace(d.secrets.Env(name)); text == "" {
			return d.fail(n, path, "refers to an environment variable that is empty or not set")
		}
	case "file":
		content, err := d.secrets.File(name)
		if err != nil {
			return d.fail(n, path, "refers to %s", unreadable(err, secretLimit))
		}
		if text = strings.TrimRight(string(textfile.Decode(content)), "\r\n"); strings.TrimSpace(text) == "" {
			return d.fail(n, path, "refers to a file that is empty")
		}
	default:
		return d.fail(n, path, form)
	}

	d.budget -= min(d.budget, len(text))
	if !utf8.ValidString(text) || len(text) > maxSecret {
		return d.fail(n, path, "must be UTF-8 text of at most 8 KiB")
	}
	return text
}

func unreadable(err error, limit string) string {
	switch {
	case errors.As(err, new(unreadableError)):
		return err.Error()
	case errors.Is(err, fs.ErrNotExist):
		return "a file that does not exist: relative paths are resolved from the folder of this file"
	case errors.Is(err, fs.ErrPermission):
		return "a file that the current user is not allowed to read"
	case errors.Is(err, syscall.EISDIR):
		return "a folder instead of a file"
	case errors.As(err, new(textfile.TooLargeError)): // from textfile.ReadLimited, whose own limit may be higher
		return "a file that is larger than " + limit
	}
	return "a file that cannot be read"
}
