package dev

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// inboxInterval is how often the nodes' logs are searched for new emails.
const inboxInterval = 250 * time.Millisecond

// showEmails prints the emails that the nodes log instead of sending, until ctx ends. It works in the background, so
// that output which nobody reads cannot keep the cluster from stopping.
func (f *fleet) showEmails(ctx context.Context) {
	for i, offset := range f.logFrom {
		box := &inbox{logFile: f.log(i), offset: offset}
		go box.follow(ctx, f.progress)
	}
}

// inbox finds the emails in the log of one node.
type inbox struct {
	logFile string
	offset  int64 // of the first line that has not been read
}

func (b *inbox) follow(ctx context.Context, out io.Writer) {
	for {
		for _, email := range b.readNew() {
			fmt.Fprint(out, formatEmail(email))
		}

		select {
		case <-time.After(inboxInterval):
		case <-ctx.Done():
			return
		}
	}
}

// readNew returns the emails that were logged since the last call. An unreadable log has none.
func (b *inbox) readNew() []mail.Message {
	file, err := os.Open(b.logFile)
	if err != nil {
		return nil
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return nil
	}
	if info.Size() < b.offset { // somebody has emptied the log
		b.offset = 0
	}

	var emails []mail.Message
	lines := bufio.NewReader(io.NewSectionReader(file, b.offset, info.Size()-b.offset))
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return emails // the next call reads an unfinished line again
		}
		b.offset += int64(len(line))

		if email, ok := parseLoggedEmail(line); ok {
			emails = append(emails, email)
		}
	}
}

// loggedEmail begins the message of the lines that mail.LogSender writes. Log messages never change.
const loggedEmail = "e-mail not sent, but logged"

// logAttribute matches key=value or key="quoted value" in a log with LOG_FORMAT=text.
var logAttribute = lazyregexp.New(`(\w+)=("(?:[^"\\]|\\.)*"|\S*)`)

// parseLoggedEmail reads a line that mail.LogSender has written, in either log format.
func parseLoggedEmail(line []byte) (email mail.Message, ok bool) {
	if !bytes.Contains(line, []byte(loggedEmail)) {
		return email, false
	}

	if json.Unmarshal(line, &email) != nil {
		values := map[string]string{}
		for _, match := range logAttribute().FindAllStringSubmatch(string(line), -1) {
			key, value := match[1], match[2]
			if unquoted, err := strconv.Unquote(value); err == nil {
				value = unquoted
			}
			values[key] = value
		}
		email = mail.Message{To: values["to"], Subject: values["subject"], Text: values["text"]}
	}

	return email, email.To != "" && email.Text != ""
}

// formatEmail indents the email, so that none of its lines looks like the command's own output.
func formatEmail(email mail.Message) string {
	text := fmt.Sprintf("To: %s\nSubject: %s\n\n%s", email.To, email.Subject, strings.TrimSpace(email.Text))
	indented := "  " + strings.ReplaceAll(text, "\n", "\n  ")
	return "\nThis email is shown here instead of being sent:\n\n" + indented + "\n"
}
