// Package applyfile reads and writes the YAML files of keystone apply and keystone dump.
//
// The fields of a file are those of api.Configuration. They are found by reflection, so a new field of a spec needs no
// change here. Errors name a line and an entry, but quote no other value, because it may be a misplaced secret.
package applyfile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// File is a configuration with the lines that it came from.
type File struct {
	Configuration api.Configuration
	Users         []api.CreateUserRequest // only from LoadSeed

	name  string
	lines map[string]int // by path in lower case, such as clients[2].scopes
	names entryNames
	blank []string
}

// NotesOnBlankLists explains the lists that are not pruned because they have no value. A file that was cut short looks like that too.
func (f *File) NotesOnBlankLists() (notes []string) {
	for _, name := range f.blank {
		notes = append(notes, fmt.Sprintf("No %s were pruned, because the key \"%[1]s\" has no value in the file. To delete them all, write \"%[1]s: []\".", name))
	}
	return notes
}

// Problem is something that is wrong in a file.
type Problem struct {
	Line    int // 0: none in particular
	Message string
}

// Problems is the error about a file.
type Problems struct {
	File string
	List []Problem
}

// Lines returns each problem as FILE:LINE: MESSAGE, which editors can jump to.
func (p *Problems) Lines() (lines []string) {
	for _, one := range p.List {
		place := p.File
		if one.Line > 0 {
			place += ":" + strconv.Itoa(one.Line)
		}
		lines = append(lines, place+": "+one.Message)
	}
	return lines
}

func (p *Problems) Error() string { return strings.Join(p.Lines(), "\n") }

// Secrets says where the secrets that a file refers to come from.
type Secrets struct {
	Env  func(name string) string
	File func(path string) ([]byte, error)
	// Attachment reads the files of logos and authorities, which are larger.
	Attachment func(path string) ([]byte, error)
	// LeaveOut treats all secrets as absent, so that those of the cluster stay.
	LeaveOut bool
}

// SecretsIn reads secrets from this process's environment and from files. Relative paths start at folder.
func SecretsIn(folder string) Secrets {
	upTo := func(limit int) func(string) ([]byte, error) {
		return func(path string) ([]byte, error) {
			if !filepath.IsAbs(path) {
				path = filepath.Join(folder, path)
			}
			return textfile.ReadBytes(path, limit)
		}
	}
	return Secrets{Env: os.Getenv, File: upTo(maxSecret), Attachment: upTo(maxAttachment)}
}

// Load reads a file of at most textfile.Largest bytes, and its secrets.
func Load(ctx context.Context, path string) (*File, error) {
	text, err := textfile.ReadBytes(path, textfile.Largest)
	if err != nil {
		return nil, err
	}
	return Read(ctx, path, text, SecretsIn(filepath.Dir(path)))
}

// Parse reads a trusted text in this process. Use Read for a file. The error is a *Problems.
func Parse(name string, text []byte, secrets Secrets) (*File, error) {
	return decodeDocument(text, secrets, configurationDialect).file(name)
}

// document is a File or its problems, in a form that can pass between processes.
type document struct {
	Configuration jsontext.Value `json:",omitzero"` // empty if a value has no form in JSON
	Lines         map[string]int
	Names         entryNames
	Blank         []string
	Problems      []Problem
}

func decodeDocument(text []byte, secrets Secrets, kind dialect) document {
	root, problem := parseYAML(textfile.Decode(text))
	if problem != nil {
		return document{Problems: []Problem{*problem}}
	}

	d := &decoder{
		dialect: kind,
		secrets: secrets,
		lines:   map[string]int{},
		names:   entryNames{},
		budget:  minBudget + expansion*len(text),
	}

	value := d.value(root, kind.fields(), "", 0)

	if len(d.problems) > 0 {
		slices.SortStableFunc(d.problems, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
		return document{Problems: d.problems}
	}

	wire, err := json.Marshal(value)
	if err != nil {
		return document{}
	}
	return document{Configuration: wire, Lines: d.lines, Names: d.names, Blank: d.blank}
}

func (doc document) file(name string) (*File, error) {
	if len(doc.Problems) > 0 {
		return nil, &Problems{name, doc.Problems}
	}

	var content seed
	if json.Unmarshal(doc.Configuration, &content) != nil { // the error may quote a value
		return nil, &Problems{name, []Problem{{Message: "a value in this file has the wrong type. To find it, validate the file against the JSON Schema from keystone apply --schema"}}}
	}

	return &File{
		Configuration: content.Configuration,
		Users:         content.Users,
		name:          name,
		lines:         doc.Lines,
		names:         doc.Names,
		blank:         doc.Blank,
	}, nil
}

// parseYAML returns the one document of a text.
func parseYAML(text []byte) (root *yaml.Node, _ *Problem) {
	const maxValues = 2_000_000 // more never fit into the memory of the helper process
	if bytes.Count(text, []byte(","))+bytes.Count(text, []byte("\n")) > maxValues {
		return nil, &Problem{Message: fmt.Sprintf("has more than %d lines and list items: split it into smaller files", maxValues)}
	}

	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return nil, &Problem{i + 1, "is not valid UTF-8: save the file as UTF-8"}
		}
	}

	for documents := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		switch err := documents.Decode(&doc); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, &Problem{Message: "is empty: run keystone dump to get a file that you can start from"}
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, syntaxProblem(text, err)
		case len(doc.Content) == 0 || isNull(doc.Content[0]):
		case root != nil:
			return nil, &Problem{doc.Line, "begins a second YAML document: put everything into one document"}
		default:
			root = doc.Content[0]
		}
	}
}

var (
	yamlError     = regexp.MustCompile(`(?s)^yaml: (?:line (\d+): )?(.*)`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced`)
)

// slips lists common causes of syntax errors, for which the library has no helpful message.
var slips = []struct {
	pattern *regexp.Regexp
	message string
}{
	{regexp.MustCompile("(?m)^```"), "has a Markdown code fence: remove it"},
	{regexp.MustCompile(`(?m)^ *\t[ \t]*[^\s#]`), "is indented with a tab: YAML needs spaces"},
	{regexp.MustCompile(`(?m)^ *(-|[\w -]+:)?\x{a0}`), noBreakSpace},
}

const noBreakSpace = "has a no-break space, perhaps copied from a web page: replace it with an ordinary space"

func syntaxProblem(text []byte, err error) *Problem {
	lineAt := func(offset int) int { return 1 + bytes.Count(text[:max(offset, 0)], []byte("\n")) }
	parts := yamlError.FindStringSubmatch(err.Error())
	if parts == nil {
		return &Problem{Message: "is not valid YAML"}
	}
	if anchor := unknownAnchor.FindStringSubmatch(parts[2]); anchor != nil {
		return &Problem{lineAt(bytes.Index(text, []byte("*"+anchor[1]))), "refers to a YAML anchor that does not exist: if a string begins with *, put it in quotes"}
	}

	line, _ := strconv.Atoi(parts[1])
	line = max(line, 1) // the library gives no number for the first line
	for _, slip := range slips {
		if at := slip.pattern.FindIndex(text); at != nil && lineAt(at[0]) <= line+1 {
			return &Problem{lineAt(at[0]), slip.message}
		}
	}
	return &Problem{line, "is not valid YAML: " + parts[2]}
}

// Locate converts the details of a refusal, which name fields by their path, into problems with line numbers.
func (f *File) Locate(details []api.FieldProblem) *Problems {
	p := &Problems{File: f.name}
	for _, d := range details {
		path := strings.ToLower(d.Field)
		for f.lines[path] == 0 && path != "" { // a missing field is reported at the line of its entry
			path = path[:max(strings.LastIndexAny(path, ".["), 0)]
		}
		p.List = append(p.List, Problem{f.lines[path], fmt.Sprintf("%s %s", f.names.in(d.Field), d.Message)})
	}

	slices.SortStableFunc(p.List, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
	return p
}
