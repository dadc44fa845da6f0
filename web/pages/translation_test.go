package pages

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
)

// sameAsEnglish are the texts that need no translation: in all languages, and in single ones.
var sameAsEnglish = map[string][]string{
	"":        {"ltr", "SSH", "Android", "Windows", "{date}, {time} UTC", "{brand}: {subject}"},
	"de":      {"Code", "Passkeys", "Status", "Optional"},
	"es":      {"Wi-Fi", "Error", "{n} min", "{n} h", "{n} d"},
	"fr":      {"Wi-Fi", "Code", "Invitation", "Description", "Application", "Applications", "{n} min", "{n} h", "{day} {month} {year}"},
	"pt":      {"Wi-Fi", "Status", "{n} min", "{n} h"},
	"ru":      {"Wi-Fi"},
	"zh-Hans": {"Wi-Fi"},
	"ja":      {"Wi-Fi"},
}

// literal matches what must survive a translation: numbers, commands, file names, and a link in a paragraph of its own.
var literal = regexp.MustCompile(`\b(10|12|50|100|1000|2048)\b|ssh-keygen( -t \w+)?|keystone ssh login|[\w-]*\.(pub|crt)|SHA-\d+|\n\n\{link\}\n\n`)

// textsOfFile reads a file itself, because loading a language fills its gaps.
func textsOfFile(t *testing.T, tag string) map[string]string {
	t.Helper()
	var all texts
	file, err := embedded.ReadFile("text/" + tag + ".json")
	if err == nil {
		err = json.Unmarshal(file, &all, json.RejectUnknownMembers(true))
	}
	if err != nil {
		t.Fatal(tag, err)
	}

	byName := map[string]string{}
	for name, field := range all.byName() {
		byName[name] = field.String()
	}
	return byName
}

func TestEveryFileIsInTheMenu(t *testing.T) {
	files, err := embedded.ReadDir("text")
	if err != nil || len(files) != len(Builtin().all) {
		t.Errorf("%d files for the languages %v: %v", len(files), Builtin().Tags(), err)
	}

	for _, offered := range Builtin().all {
		if name := offered.load().Name; name != offered.name {
			t.Errorf("%s is %q in the menu, and %q in its file", offered.tag, offered.name, name)
		}
	}
}

func TestEveryLanguageHasEveryText(t *testing.T) {
	for _, tag := range Builtin().Tags() {
		for name, text := range textsOfFile(t, tag) {
			if text == "" {
				t.Errorf("%s.json lacks %s", tag, name)
			}
		}
	}
}

func TestTranslations(t *testing.T) {
	english := textsOfFile(t, "en")
	for _, tag := range Builtin().Tags()[1:] {
		for name, text := range textsOfFile(t, tag) {
			if fault := translationFault(tag, english[name], text); text != "" && fault != "" {
				t.Errorf("%s.json: %s %s: %q for %q", tag, name, fault, text, english[name])
			}
		}
	}
}

func translationFault(tag, english, text string) string {
	shortest := len(english) * 2 / 3
	if tag == "zh-Hans" {
		shortest = len(english) / 2
	}

	muchShorter := len(english) > 60 && len(text) < shortest
	isLost := func(part string) bool { return !strings.Contains(text, part) }
	switch {
	case text == english && !slices.Contains(slices.Concat(sameAsEnglish[""], sameAsEnglish[tag]), text):
		return "is not translated"
	case !slices.Equal(placeholders(text), placeholders(english)):
		return "has other placeholders"
	case namedForm.MatchString(text) && !strings.Contains(english, "{n}"):
		return "has plural forms, but no number"
	case slices.ContainsFunc(literal.FindAllString(english, -1), isLost):
		return "lacks a number, a command, a file name or a link"
	case muchShorter, strings.Count(text, "\n\n") < strings.Count(english, "\n\n"):
		return "seems to lack a part"
	}
	return ""
}
