package pages

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
)

// Letter is the wording of one kind of email. Its paragraphs are separated by empty lines.
type Letter struct{ Subject, Text string }

// mailTexts are the sentences of emails and text messages.
type mailTexts struct {
	Subject, Greeting, Help, NotYou, Moment string
	Hours, Passkeys                         string // with plural forms, see Count
	CodeText, OtherWays                     string

	Verify, VerifyNew, AddressChanging, AddressChanged, SetUpAgain               Letter
	Reset, ResetAtProvider, ResetAtDirectory, ResetDone, ResetDoneByLink         Letter
	Invitation, NewPassword, Code, Locked, Linked, Unlinked, Test                Letter
	PasskeyAdded, AppAdded, EmailCodesAdded, PhoneAdded, RecoveryReplaced        Letter
	PasskeyRemoved, AppRemoved, EmailCodesRemoved, PhoneRemoved, RecoveryRemoved Letter
	ResetLinkCreated, OneTimeCodeCreated, LockedUntilUnlocked                    Letter
	FactorRemovedByAdmin, FactorsReset, APIKeyByAdmin, DevicePasswordByAdmin     Letter
	SSHKeyAdded                                                                  Letter
}

var pluralForms = map[plural.Form]string{plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few", plural.Many: "many"}

// Count fills {n} into the form of a sentence that the language takes for n. The forms have the names that CLDR gives them, as in
// "one: {n} hour | other: {n} hours". The last one stands in for those that are missing.
func (l *Language) Count(forms string, n int) string {
	want := pluralForms[plural.Cardinal.MatchPlural(language.Make(l.Tag), n, 0, 0, 0, 0)]
	sentence := ""
	for form := range strings.SplitSeq(forms, "|") {
		name, text, named := strings.Cut(strings.TrimSpace(form), ":")
		if !named {
			text = form
		}
		if sentence = strings.TrimSpace(text); name == want {
			break
		}
	}
	return fill(sentence, "n", strconv.Itoa(n))
}

// Moment writes a time and its day in UTC.
func (l *Language) Moment(at time.Time) string {
	return Fill(l.Mail.Moment, "time", at.UTC().Format("15:04"), "date", l.date(at))
}

// Fill replaces placeholders by values, which come in pairs of name and value. A value stays one line of text, whatever it holds.
func Fill(sentence string, values ...string) string {
	var pairs []string
	for i := 0; i+1 < len(values); i += 2 {
		pairs = append(pairs, "{"+values[i]+"}", strings.Map(func(r rune) rune {
			if unicode.IsControl(r) {
				return ' '
			}
			return r
		}, values[i+1]))
	}
	return strings.NewReplacer(pairs...).Replace(sentence)
}

// Letterhead is what all emails of a site to one person have in common.
type Letterhead struct {
	Username string // "" = no greeting
	Brand    string // "" = Keystone
	Colour   string // as #rrggbb; "" = Keystone's
	Help     string // URL; "" = none
	Logo     string // the Content-ID of an attached image; "" = none
}

// Email is a letter that is ready to be sent.
type Email struct {
	Subject, Text string
	HTML          string // "" where the site has no look of its own
}

// Compose writes an email. The value of {link} becomes a link where it is a paragraph of its own; nothing else does.
func (l *Language) Compose(head Letterhead, letter Letter, values ...string) (Email, error) {
	values = append([]string{"brand", cmp.Or(head.Brand, "Keystone"), "username", head.Username, "help", head.Help}, values...)
	subject, paragraphs := letter.Subject, strings.Split(letter.Text, "\n\n")
	if head.Brand != "" && !strings.Contains(subject, "{brand}") {
		subject = fill(l.Mail.Subject, "subject", subject)
	}
	if head.Username != "" {
		paragraphs = append([]string{l.Mail.Greeting}, paragraphs...)
	}
	if head.Brand != "" {
		paragraphs = append(paragraphs, "{brand}")
	}
	if head.Help != "" {
		paragraphs = append(paragraphs, l.Mail.Help)
	}
	page := mailPage{Letterhead: head, Tag: l.Tag, Direction: l.Direction}
	var plain []string
	for _, paragraph := range paragraphs {
		text := Fill(paragraph, values...)
		plain = append(plain, text)
		page.Paragraphs = append(page.Paragraphs, mailParagraph{text, paragraph == "{link}" && strings.HasPrefix(text, "http")})
	}
	email := Email{Subject: Fill(subject, values...), Text: strings.Join(plain, "\n\n") + "\n"}
	if head.Colour == "" && head.Logo == "" {
		return email, nil
	}
	var html strings.Builder
	err := page.html().Render(context.Background(), &html)
	email.HTML = html.String()
	return email, err
}

type mailPage struct {
	Letterhead
	Tag, Direction string
	Paragraphs     []mailParagraph
}

type mailParagraph struct {
	Text   string
	IsLink bool
}
