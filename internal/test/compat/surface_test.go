//go:build clusters

package compat

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// surface is a set of statements that programs may rely on, such as "setting PORT default 8000". Each must stay true.
type surface map[string]bool

func (s surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

func (s surface) missingFrom(now surface) (missing []string) {
	for statement := range s {
		if !now[statement] {
			missing = append(missing, statement)
		}
	}
	return missing
}

// programSurface asks a program for its commands, flags, settings and metrics.
func programSurface(t *testing.T, program string) surface {
	s, unconfigured := surface{}, &node{T: t, program: program}
	s.addCommand(unconfigured, []string{"help", "--all"}, nil)

	type setting struct{ Name, Key, Flag, Value string }
	for _, row := range decode[struct{ Settings []setting }](t, unconfigured.run("config", "show", "--json")).Settings {
		s.add("setting %s key %s", row.Name, row.Key)
		if row.Value != "" {
			s.add("setting %s default %s", row.Name, row.Value)
		}
	}

	s.addMetrics(newNode(t, program).start())
	return s
}

var flagSection = regexp.MustCompile(`(?m)^(Flags|Global Flags|Flags for .*):$`)

var flagLine = regexp.MustCompile(`^ +(?:(-\w), )?(--[\w-]+)( \w+)?.*?( \(default "[^"]*"\))?$`)

func (s surface) addCommand(n *node, helpCommand, path []string) {
	help := string(n.run(slices.Concat(helpCommand, path)...))
	section := func(title string) []string {
		_, rest, _ := strings.Cut(help, "\n"+title+":\n")
		body, _, _ := strings.Cut(rest, "\n\n")
		return strings.FieldsFunc(body, func(r rune) bool { return r == '\n' })
	}

	name := strings.Join(append([]string{"keystone"}, path...), " ")
	names := []string{name}
	for _, line := range section("Aliases") {
		for alias := range strings.SplitSeq(strings.TrimSpace(line), ", ") {
			names = append(names, strings.TrimSuffix(name, path[len(path)-1])+alias)
		}
	}

	var flags []string
	for _, title := range flagSection.FindAllStringSubmatch(help, -1) {
		flags = append(flags, section(title[1])...)
	}

	for _, name := range names {
		s.add("%s", name)
		for _, line := range flags {
			m := flagLine.FindStringSubmatch(line)
			if m == nil || m[2] == "--help" {
				continue
			}
			if m[3] != "" {
				m[2] += " VALUE"
			}

			s.add("%s %s", name, m[2])
			s.add("%s %s%s", name, m[2], m[4])

			if m[1] != "" {
				s.add("%s %s", name, m[1])
			}
		}
	}

	commands := section("Available Commands")
	if len(path) == 0 && len(commands) == 0 { // they are in groups, which lie between the usage and the flags
		_, groups, _ := strings.Cut(help, "keystone [command]\n")
		groups, _, _ = strings.Cut(groups, "\nFlags:\n")
		commands = slices.DeleteFunc(strings.Split(groups, "\n"), func(line string) bool { return !strings.HasPrefix(line, "  ") })
	}

	for _, line := range commands {
		s.addCommand(n, helpCommand, append(path[:len(path):len(path)], strings.Fields(line)[0]))
	}
}

func (s surface) addMetrics(n *node) {
	defer n.stop()

	n.createUser("ada")
	n.login("ada") // some metrics appear with their first value
	_, text := n.send("", "GET /metrics", "")
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	check(n.T, err)

	for name, family := range families {
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") {
			continue // these depend on the platform
		}

		s.add("metric %s %s", name, family.GetType())
		for _, label := range family.Metric[0].Label {
			s.add("metric %s label %s", name, label.GetName())
		}
	}
}
