package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// configFile holds the settings of a file, by key. For a secret, it has the path of the secret's file. Only a .env file
// may contain the secret itself.
type configFile map[string]entry

// entry is one setting in the file. Text is its value, and name identifies it in error messages.
type entry struct {
	Text, name    string
	looksExpanded bool  // in a .env file, it has $NAME, which stays as it is
	unreadable    error // only for OpenTelemetry's variables, which never stop a node
}

// largestConfig limits how much is read, in case the path names the wrong file.
const largestConfig = 1 << 20

// Key returns the setting's name in a file: the variable's name in lower case, followed by "_file" for a secret.
func (s Setting) Key() string {
	if s.Secret {
		return strings.ToLower(s.Env) + "_file"
	}
	return strings.ToLower(s.Env)
}

// readConfigFile reads the file at path. named says where the path came from, for error messages. The parser is strict,
// because an unknown key could be a misspelled security setting. Each problem is one sentence.
func readConfigFile(named, path string) (configFile, []error) {
	refuse := func(err error) (configFile, []error) {
		return nil, []error{fmt.Errorf("%s names a file that cannot be used: %w", named, err)}
	}

	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return refuse(fmt.Errorf("%w. Check the path", err))
	}
	if err != nil {
		return refuse(fmt.Errorf("%w. Choose a file that this user may read", err))
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(file, largestConfig+1))
	if err != nil {
		return refuse(fmt.Errorf("%w. Choose a file that this user may read", err))
	}
	if len(text) > largestConfig {
		return refuse(fmt.Errorf("%s is larger than 1 MiB: choose a file that contains only settings", path))
	}

	text = textfile.Decode(text)
	if isEnvFile(string(text)) {
		return parseEnvFile(path, string(text))
	}
	return parseConfig(path, string(text))
}

func parseConfig(path, text string) (configFile, []error) {
	var document yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(text))
	err := decoder.Decode(&document)
	if errors.Is(err, io.EOF) {
		return nil, nil // nothing, or comments alone
	}
	if err != nil {
		return nil, []error{fmt.Errorf("%s is not valid YAML: %s", path, strings.TrimPrefix(err.Error(), "yaml: "))}
	}
	if decoder.Decode(new(yaml.Node)) != io.EOF { //nolint:errorlint // the decoder gives io.EOF as it is
		return nil, []error{fmt.Errorf("%s contains more than one YAML document: remove the \"---\" between them, or keep only the first", path)}
	}

	top := document.Content[0]
	if isNull(top) {
		return nil, nil
	}
	if top.Kind != yaml.MappingNode {
		return nil, []error{fmt.Errorf("%s:%d: a settings file must have lines such as \"jwt_issuer: keystone-auth\"", path, top.Line)}
	}
	return entriesOf(path, top)
}

// entriesOf reads the settings of a YAML mapping. It takes the values as they are written, and ignores their YAML
// types: a name such as 0x10 or 1e3 stays that name, and each setting parses its own value.
func entriesOf(path string, top *yaml.Node) (configFile, []error) {
	file, problems := configFile{}, []error(nil)
	seen := map[string]int{}
	for i := 0; i < len(top.Content); i += 2 {
		key, content := top.Content[i], top.Content[i+1]
		name := fmt.Sprintf("%s:%d: %s", path, key.Line, cmp.Or(key.Value, "the key in this line"))
		s, err := settingOf(key)
		if before := seen[strings.ToLower(key.Value)]; before != 0 && key.Kind == yaml.ScalarNode {
			err = fmt.Errorf("is already set in line %d: remove one of the two lines", before)
		}

		seen[strings.ToLower(key.Value)] = key.Line
		var text string
		if err == nil {
			text, err = s.textOf(content)
		}

		if err != nil {
			problems = append(problems, fmt.Errorf("%s %w", name, err))
			continue
		}

		file[s.Key()] = entry{Text: text, name: name}
	}
	return file, problems
}

// settingOf finds the setting for a key. It refuses secrets, because the file gets copied, committed and shown to
// others.
func settingOf(key *yaml.Node) (Setting, error) {
	if key.Kind != yaml.ScalarNode {
		return Setting{}, errors.New("must be the name of a setting")
	}

	for _, s := range Settings {
		switch {
		case s.Env == FileVariable:
		case strings.EqualFold(s.Key(), key.Value): // also in upper case, like the variable
			return s, nil
		case s.Secret && strings.EqualFold(s.Env, key.Value):
			return s, fmt.Errorf("is a secret, which must not be in this file: put the secret into a separate file, and set %s to that file's path", s.Key())
		}
	}

	var keys []string
	for _, s := range Settings {
		keys = append(keys, s.Key())
	}

	if meant := cli.Nearest(strings.ToLower(key.Value), keys); meant != "" {
		return Setting{}, fmt.Errorf("is not a setting: did you mean %s?", meant)
	}
	return Setting{}, errors.New("is not a setting: run \"keystone help environment\" to list all settings")
}

// textOf converts a YAML value to the text that the environment variable would have.
func (s Setting) textOf(content *yaml.Node) (string, error) {
	want := s.Want
	if want == "" || s.Secret {
		want = "a single value"
	}

	switch {
	case content.Kind == yaml.ScalarNode && isNull(content):
		return "", errors.New("has no value: give it one, or remove the line")
	case content.Kind == yaml.ScalarNode && content.Value == "":
		return "", errors.New("is empty: give it a value, or remove the line")
	case content.Kind == yaml.ScalarNode:
		return content.Value, nil
	case content.Kind == yaml.SequenceNode && s.list:
		return listOf(content)
	case content.Kind == yaml.SequenceNode:
		return "", fmt.Errorf("must be %s, but it is a list", want)
	case content.Kind == yaml.AliasNode:
		return "", errors.New("must not be an alias: write the value itself instead of a YAML reference")
	}
	return "", fmt.Errorf("must be %s, but it is a nested block", want)
}

func listOf(content *yaml.Node) (string, error) {
	var items []string
	for _, item := range content.Content {
		switch {
		case item.Kind != yaml.ScalarNode:
			return "", fmt.Errorf("has a nested item or a YAML reference in line %d: write a plain value there", item.Line)
		case item.Value == "" || isNull(item):
			return "", fmt.Errorf("has an empty item in line %d: give the item a value, or remove it", item.Line)
		case strings.Contains(item.Value, ","):
			return "", fmt.Errorf("has an item with a comma in line %d: write each value as a separate item", item.Line)
		}

		items = append(items, item.Value)
	}

	if items == nil {
		return "", errors.New("is an empty list: give it a value, or remove the line")
	}
	return strings.Join(items, ","), nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }
