package pages

import (
	"cmp"
	"context"
	"strings"
	"time"
	"unicode"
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
	SSHKeyAdded, KeysLapsing, SignInAtProvider, RecoveryUsed                     Letter
}

// Moment formats a time of day and its date, in UTC.
func (l *Language) Moment(at time.Time) string {
	return Fill(l.Mail.Moment, "time", at.UTC().Format("15:04"), "date", l.date(at))
}

// Fill replaces placeholders with values, which come in pairs of name and value. Control characters in a value become
// spaces, so that it stays on one line.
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
