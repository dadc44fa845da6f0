package mail

import (
	"errors"
	"fmt"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
)

// A permanent reply (RFC 5321 §4.2.1) ends an email only if it is about the recipient or the email itself. Any other
// would be the same for every email, until somebody corrects the settings or the server.

// smtpStep is a part of a delivery whose reply can be about this one email.
type smtpStep string

const (
	stepRecipient smtpStep = "the recipient"
	stepContent   smtpStep = "the email"
)

// stepRefusal is the server's refusal of such a step.
type stepRefusal struct {
	step  smtpStep
	reply *textproto.Error
}

func (r stepRefusal) Error() string { return r.reply.Error() }

func (r stepRefusal) Unwrap() error { return r.reply }

// atStep marks a reply of the server with its step. It returns other errors as they are.
func atStep(step smtpStep, err error) error {
	if reply, isReply := errors.AsType[*textproto.Error](err); isReply {
		return stepRefusal{step, reply}
	}
	return err
}

var (
	// enhancedStatus matches the status code of RFC 3463.
	enhancedStatus = regexp.MustCompile(`^[45]\.\d{1,3}\.\d{1,3}\b`)
	// wordsAboutClient outweigh those of an emailReason, as in "Sender address rejected: User unknown".
	wordsAboutClient = regexp.MustCompile(`(?i)\b(relay|auth|sender)`)
	// greylisting matches Postgrey's status for a busy mailbox, and the word by which other servers explain theirs.
	greylisting = regexp.MustCompile(`(?i)^4\.2\.0\b|\bgr[ae]y-?list`)
	// quotedAddress is no word of the server's, although it may be author@ or mailbox@.
	quotedAddress = regexp.MustCompile(`[^\s<\[]*@\S*`)
)

// unknownAtExchange needs both the status and the words. Exchange also has 5.4.1 for a client that may not relay, and
// Postfix has these words, with 5.7.1, for a client that has not signed in.
const unknownAtExchange = `^5\.4\.1\b.*\brecipient address(es)? rejected`

// emailReason is how servers say that the fault lies with this one email.
type emailReason struct {
	statuses []string       // without the class, which only says whether the refusal is permanent
	words    *regexp.Regexp // for servers with no status codes, or vague ones
}

var emailReasons = map[smtpStep]emailReason{
	stepRecipient: {
		[]string{"1.1", "1.2", "1.3", "1.4", "1.6", "1.10", "2.1", "2.2", "6.7"},
		regexp.MustCompile(`(?i)\b(no such|mailbox|not exist|unroute?able|malformed|syntax|` +
			`(user|recipient) (unknown|not found)|(unknown|invalid|bad) (user|recipient|address))|` + unknownAtExchange),
	},
	stepContent: {
		[]string{"1.1", "1.10", "2.3", "3.4", "6.0", "6.1", "6.3", "6.7"},
		regexp.MustCompile(`(?i)\b(spam|virus|too (large|big))\b|` + unknownAtExchange),
	},
}

func (r stepRefusal) status() string { return enhancedStatus.FindString(r.reply.Msg) }

// isAboutEmail needs a known reason. The step alone says little, because many servers put off refusing a client until
// it names a recipient, and refusing a sender until they have read the email.
func (r stepRefusal) isAboutEmail() bool {
	reason := emailReasons[r.step]
	words := quotedAddress.ReplaceAllString(r.reply.Msg, "")
	saysSo := reason.words.MatchString(words) && !wordsAboutClient.MatchString(words)

	_, status, _ := strings.Cut(r.status(), ".")
	isGreylisted := r.step == stepRecipient && r.reply.Code < 500 && greylisting.MatchString(words)
	return saysSo || isGreylisted || slices.Contains(reason.statuses, status)
}

func (r stepRefusal) isFinal() bool { return r.reply.Code >= 500 && r.isAboutEmail() }

// blamesServer tells whether any other email would probably have failed too.
func blamesServer(err error) bool {
	r, isOfStep := errors.AsType[stepRefusal](err)
	return !isOfStep || !r.isAboutEmail()
}

// refusesSession tells whether the server has refused Keystone for good, before it knew of any email.
func refusesSession(err error) bool {
	reply, isReply := errors.AsType[*textproto.Error](err)
	return isReply && reply.Code >= 500 && !errors.As(err, new(stepRefusal))
}

// describeFailure leaves out the words of a reply that may quote the recipient or a link.
func describeFailure(err error) string {
	if r, isOfStep := errors.AsType[stepRefusal](err); isOfStep {
		return strings.TrimSpace(fmt.Sprintf("the mail server refused %s with %d %s", r.step, r.reply.Code, r.status()))
	}
	return fmt.Sprintf("%.300s", strings.ToValidUTF8(strings.Join(strings.Fields(err.Error()), " "), "?"))
}
