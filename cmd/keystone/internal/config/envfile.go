package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// Keystone has its own parser for .env files, because the libraries expand $ in passwords, repeat values in their
// errors, and give no line numbers.

var (
	assignment      = regexp.MustCompile(`^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_.-]*)\s*=(.*)$`)
	trailingComment = regexp.MustCompile(`\s#.*`)
	quotedValue     = regexp.MustCompile(`(?s)^(?:'([^']*)'|"((?:[^"\\]|\\.)*)")`)
	escapes         = strings.NewReplacer(`\n`, "\n", `\"`, `"`, `\\`, `\`, `\$`, `$`)
)

// isEnvFile reports whether the first line that is not empty or a comment has the form NAME=value.
func isEnvFile(text string) bool {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !isComment(line) {
			return assignment.MatchString(line)
		}
	}
	return false
}

func isComment(line string) bool { return line == "" || line[0] == '#' }

// parseEnvFile reads a .env file. Such a file stands in for the environment, so it may hold secrets and the variables
// of other programs. If a variable is set twice, the last line wins.
func parseEnvFile(path, text string) (file configFile, problems []error) {
	file = configFile{}
	lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		if isComment(strings.TrimSpace(lines[i])) {
			continue
		}

		found := assignment.FindStringSubmatch(lines[i])
		if found == nil {
			return file, append(problems, fmt.Errorf("%s:%d: each line of a .env file must have the form NAME=VALUE, such as JWT_ISSUER=keystone-auth", path, i+1))
		}

		first := i
		variable, name := strings.ToUpper(found[1]), fmt.Sprintf("%s:%d: %s", path, i+1, found[1])
		value, more, err := envValue(found[2], lines[i+1:])
		i += more
		switch {
		case errors.Is(err, errQuotes):
			return file, append(problems, fmt.Errorf("%s %w", name, err))
		case !known(variable) && strings.HasPrefix(variable, "KEYSTONE_"):
			problems = append(problems, fmt.Errorf("%s is not a setting: %s", name, suggestion(variable)))
		case IsForTraces(variable) && err != nil:
			file[strings.ToLower(variable)] = entry{Text: value, name: name, unreadable: fmt.Errorf("%s %w", name, err)}
		case (!isSetting(variable) && !IsForTraces(variable)) || variable == FileVariable:
		case err != nil:
			problems = append(problems, fmt.Errorf("%s %w", name, err))
		case value == "":
			delete(file, strings.ToLower(variable))
		default:
			file[strings.ToLower(variable)] = entry{
				Text:          value,
				name:          name,
				looksExpanded: hasBareVariable(strings.Join(lines[first:i+1], "\n")),
			}
		}
	}
	return file, problems
}

var errQuotes = errors.New("has quotation marks that do not enclose the whole value: check for a missing closing quote, or for text after it")

// envValue reads what follows the equals sign, and says how many of the next lines belong to it.
func envValue(text string, next []string) (value string, more int, err error) {
	quoted := strings.TrimLeft(text, " \t")
	if !strings.HasPrefix(quoted, `'`) && !strings.HasPrefix(quoted, `"`) {
		value = strings.TrimSpace(trailingComment.ReplaceAllString(text, ""))
		return value, 0, refuseExpansion(value)
	}

	found := quotedValue.FindStringSubmatch(quoted)
	if found == nil {
		quoted += "\n" + strings.Join(next, "\n")
		if found = quotedValue.FindStringSubmatch(quoted); found == nil {
			return "", 0, errQuotes
		}
	}

	if rest, _, _ := strings.Cut(quoted[len(found[0]):], "\n"); !isComment(strings.TrimSpace(rest)) {
		return "", 0, errQuotes
	}
	return found[1] + escapes.Replace(found[2]), strings.Count(found[0], "\n"), refuseExpansion(found[2])
}

// refuseExpansion refuses ${NAME}, which other programs that read the file would expand. The value must mean the same
// to all of them.
func refuseExpansion(value string) error {
	if strings.Contains(value, "${") {
		return errors.New("refers to another variable: write the actual value, or use single quotes to keep the text as it is")
	}
	return nil
}

var (
	singleQuoted = regexp.MustCompile(`^[^=]*=[ \t]*'`)
	bareVariable = regexp.MustCompile(`(^|[^\\])\$[A-Za-z_]`)
)

// hasBareVariable tells whether a shell or Compose would replace a part of an assignment, as in HOST=$NAME.
func hasBareVariable(assignment string) bool {
	return !singleQuoted.MatchString(assignment) && bareVariable.MatchString(trailingComment.ReplaceAllString(assignment, ""))
}

// EnvFileRemarks returns warnings about the named configuration if it is a .env file, and about an unread .env file in
// the folder.
func EnvFileRemarks(folder, named string) []string {
	var remarks []string
	if info, err := os.Stat(named); err == nil && info.Mode().IsRegular() { // a pipe can't be read again
		text, _ := textfile.ReadBytes(named, largestConfig) // loading it has reported any error
		file, _ := parseEnvFile(named, string(textfile.Decode(text)))
		for _, e := range file {
			if e.looksExpanded {
				remarks = append(remarks, e.name+" contains a variable such as $NAME, which Keystone does not expand. Write the actual value. If the $ is part of the value, use single quotes")
			}
		}
	}

	slices.Sort(remarks)
	return append(remarks, UnreadEnvFile(folder, named)...)
}

func isSetting(variable string) bool {
	return slices.ContainsFunc(Settings, func(s Setting) bool { return s.Env == variable || s.Secret && s.Env+"_FILE" == variable })
}

// UnreadEnvFile returns a remark if the folder has a .env file with settings, other than the named configuration.
// Keystone does not read that file automatically: it may belong to another program, whose PORT or DEBUG must not change
// a node.
func UnreadEnvFile(folder, named string) []string {
	path := filepath.Join(folder, ".env")
	found, err := os.Stat(path)
	if err != nil || !found.Mode().IsRegular() {
		return nil
	}
	if other, err := os.Stat(named); err == nil && os.SameFile(found, other) {
		return nil
	}

	text, _ := textfile.ReadBytes(path, largestConfig) // one that cannot be read has no settings
	if file, _ := parseEnvFile(path, string(textfile.Decode(text))); len(file) == 0 {
		return nil
	}
	return []string{"the file .env in this folder has settings, but is not read: pass --config .env to use it"}
}
