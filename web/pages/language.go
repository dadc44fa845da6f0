package pages

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"golang.org/x/text/language"

	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// Language is a language in which the pages can be shown.
type Language struct {
	Tag string // BCP 47, such as pt-BR
	texts
}

// Languages is the set of languages from which users can choose.
type Languages struct {
	all     []offeredLanguage // English first
	matcher language.Matcher
}

// offeredLanguage is an entry of the language menu.
type offeredLanguage struct {
	tag, name string
	builtin   bool // and not changed by the operator
	load      func() *Language
}

func newLanguages(all []offeredLanguage) *Languages {
	tags := make([]language.Tag, len(all))
	for i, known := range all {
		tags[i] = language.Make(known.tag)
	}
	return &Languages{all: all, matcher: language.NewMatcher(tags)}
}

// longestWish limits the length of a language preference, so that a request can't make the matcher read a long text.
const longestWish = 500

// Choose returns the language that fits best. Each wish is a list as in ui_locales or Accept-Language, and earlier
// wishes take precedence. Empty and invalid wishes are skipped. Without a match, the result is English.
func (l *Languages) Choose(wishes ...string) *Language {
	for _, wish := range wishes {
		if _, index, confidence := l.matcher.Match(parseWish(wish)...); confidence != language.No {
			return l.all[index].load()
		}
	}
	return l.all[0].load()
}

// Locale returns the tag of the first preference among the wishes, or "" if that language is not offered.
// Unlike Choose, it never falls back to another language.
func (l *Languages) Locale(wishes ...string) string {
	for _, wish := range wishes {
		if tags := parseWish(wish); len(tags) > 0 {
			return l.offeredTag(tags[0])
		}
	}
	return ""
}

// offeredTag returns the tag under which a language is offered, such as es for es-MX, or "".
func (l *Languages) offeredTag(wanted language.Tag) string {
	found, index, confidence := l.matcher.Match(wanted)

	// The matcher is also confident of another language that most speakers understand, such as Spanish for Galician.
	wantedBase, _ := wanted.Base()
	foundBase, _ := found.Base()
	if confidence < language.High || foundBase != wantedBase {
		return ""
	}
	return l.all[index].tag
}

// spacedWeight matches the start of a weight, which may have spaces around its semicolon (RFC 9110 §12.4.2).
var spacedWeight = regexp.MustCompile(`\s*;\s*[qQ]\s*=\s*`)

// parseWish returns the languages of a wish, the preferred one first. An invalid wish has none.
func parseWish(wish string) []language.Tag {
	if wish == "" || len(wish) > longestWish {
		return nil
	}

	entries := strings.Fields(spacedWeight.ReplaceAllString(wish, ";q=")) // ui_locales has spaces between the tags
	tags, _, err := language.ParseAcceptLanguage(strings.Join(entries, ","))
	if err != nil {
		return nil
	}
	return tags
}

// localeChoices are the options of the profile form. They include the person's own tag, such as de-AT from an import,
// so that saving the form keeps it.
func (p Profile) localeChoices(t *texts) []Field {
	choices := append([]Field{{Name: t.ProfileLanguage.None}}, p.Languages...)
	if !slices.ContainsFunc(choices, func(choice Field) bool { return choice.Value == p.Locale }) {
		choices = append(choices, Field{Name: p.Locale, Value: p.Locale})
	}
	return choices
}

// Choices returns the name and the tag of each language.
func (l *Languages) Choices() (choices []Field) {
	for _, offered := range l.all {
		choices = append(choices, Field{Name: offered.name, Value: offered.tag})
	}
	return choices
}

// With adds the languages of a folder. Each file is named after its language, such as fr.json or pt-BR.json, and has the
// shape of text/en.json. A file for a language that is there already needs only the sentences that it changes.
//
// The result is usable even if there is an error: sentences that are missing in a new language appear in English, and
// files that cannot be read are left out. The error lists all of these problems, one per line.
func (l *Languages) With(folder fs.FS) (*Languages, error) {
	names, err := fs.Glob(folder, "*.json")
	if err != nil {
		return l, err
	}

	slices.SortFunc(names, func(a, b string) int { // each file comes after those that fill its gaps: en, pt, pt-BR
		return cmp.Or(
			cmp.Compare(strings.Count(a, "-"), strings.Count(b, "-")),
			strings.Compare(strings.TrimPrefix(a, "en.json"), strings.TrimPrefix(b, "en.json")),
		)
	})

	set := &Languages{all: slices.Clone(l.all)}
	var faults []error
	for _, name := range names {
		if err := set.add(folder, name); err != nil {
			faults = append(faults, err)
		}
	}
	return newLanguages(set.all), errors.Join(faults...)
}

// add reads one file. Its error does not mean that the language was left out.
func (l *Languages) add(folder fs.FS, name string) error {
	made, err := readLanguage(folder, name)
	if err != nil {
		return err
	}

	i, replaces := l.relativeOf(made.tag)
	isNew := i < 0
	if isNew {
		made.ProblemTitles.fillGaps(made.Problem.Title) // or a file for an earlier release would get English titles above its own sentences
		made.Tabs.Applications = cmp.Or(made.Tabs.Applications, made.Applications.Title)
	}

	base := made
	if len(l.all) > 0 {
		base = l.all[max(i, 0)].load()
	}

	err = made.completeFrom(base, name, !isNew)
	offered := offeredLanguage{tag: made.Tag, name: made.Name, load: func() *Language { return made }}
	if replaces {
		l.all[i] = offered
	} else {
		l.all = append(l.all, offered)
	}

	if replaces && i == 0 {
		l.spreadOwnWording()
	}
	return err
}

// relativeOf finds the known language of which tag is another name or a regional form, or -1. A file replaces a built-in translation
// under any of its names, such as fr-FR for fr. Otherwise browsers that ask for fr would not get the operator's texts.
func (l *Languages) relativeOf(tag language.Tag) (index int, replaces bool) {
	if i := slices.Index(l.Tags(), tag.String()); i >= 0 {
		return i, true
	}

	writing, region := likelySubtags(tag)
	for i, known := range l.all {
		if knownWriting, knownRegion := likelySubtags(language.Make(known.tag)); knownWriting == writing {
			return i, i > 0 && known.builtin && knownRegion == region
		}
	}
	return -1, false
}

// likelySubtags adds what a tag leaves unsaid: both zh and zh-CN give "zh-Hans" and CN.
func likelySubtags(tag language.Tag) (writing string, region language.Region) {
	base, _ := tag.Base()
	script, _ := tag.Script()
	region, _ = tag.Region()
	return base.String() + "-" + script.String(), region
}

// readLanguage reads the texts of one file. Missing texts stay empty.
func readLanguage(folder fs.FS, name string) (*Language, error) {
	tag, err := language.Parse(strings.TrimSuffix(path.Base(name), ".json"))
	if err != nil {
		return nil, fmt.Errorf("%s: the name of the file must be a language tag, such as fr.json or pt-BR.json. Keystone skips this file", name)
	}

	file, err := folder.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()

	text, err := textfile.ReadLimited(file, name, textfile.Largest)
	if err != nil {
		return nil, err
	}

	made := &Language{Tag: tag.String()}
	if err := json.Unmarshal(textfile.Decode(text), &made.texts); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	made.tag = tag
	return made, nil
}

// completeFrom fills the gaps of a file. They count as faults unless partial is set.
func (l *Language) completeFrom(base *Language, file string, partial bool) error {
	return errors.Join(complete(file, "", reflect.ValueOf(&l.texts).Elem(), reflect.ValueOf(base.texts), partial)...)
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// complete copies the sentences that are missing in t from base. It also replaces those with the wrong placeholders.
// Otherwise users could be asked for their consent without seeing the name of the app.
func complete(file, above string, t, base reflect.Value, partial bool) (faults []error) {
	for i := range t.NumField() {
		field, from, name := t.Field(i), base.Field(i), above+t.Type().Field(i).Name
		if !field.CanSet() { // not a text
			continue
		}
		if field.Kind() == reflect.Struct {
			faults = append(faults, complete(file, name+".", field, from, partial)...)
			continue
		}

		missing := field.String() == ""
		want := placeholders(from.String())

		if missing && !partial {
			faults = append(faults, fmt.Errorf("%s: %s is missing", file, name))
		}

		if !missing && !slices.Equal(placeholders(field.String()), want) {
			rule := "must contain no placeholders"
			if len(want) > 0 {
				rule = "must contain " + strings.Join(want, " ") + " and no other placeholders"
			}
			faults = append(faults, fmt.Errorf("%s: %s %s. Keystone ignores this text, but uses the rest of the file", file, name, rule))
			missing = true
		}

		if missing {
			field.SetString(from.String())
		}
	}
	return faults
}

func placeholders(sentence string) []string {
	return slices.Compact(slices.Sorted(slices.Values(placeholder.FindAllString(sentence, -1))))
}

// Tags are the names of the languages (BCP 47), English first.
func (l *Languages) Tags() []string {
	tags := make([]string, len(l.all))
	for i, known := range l.all {
		tags[i] = known.tag
	}
	return tags
}
