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
	// wordsAboutClient outweigh those of a finalReason, as in "Sender address rejected: User unknown".
	wordsAboutClient = regexp.MustCompile(`(?i)\b(relay|auth|sender)`)
)

// finalReason is how servers say that they will never accept this one email.
type finalReason struct {
	statuses []string
	words    *regexp.Regexp // for servers with no status codes, or vague ones
}

var finalReasons = map[smtpStep]finalReason{
	stepRecipient: {
		[]string{"5.1.1", "5.1.2", "5.1.3", "5.1.4", "5.1.6", "5.1.10", "5.2.1", "5.2.2", "5.6.7"},
		regexp.MustCompile(`(?i)\b(no such|mailbox|user unknown|not exist|unroute?able|malformed|syntax|` +
			`(unknown|invalid|bad) (user|recipient|address))`),
	},
	stepContent: {
		[]string{"5.1.1", "5.2.3", "5.3.4", "5.6.0", "5.6.1", "5.6.3", "5.6.7"},
		regexp.MustCompile(`(?i)\b(spam|virus|too (large|big))\b`),
	},
}

func (r stepRefusal) status() string { return enhancedStatus.FindString(r.reply.Msg) }

// isFinal needs a known reason. The step alone says little, because many servers put off refusing a client until it
// names a recipient, and refusing a sender until they have read the email.
func (r stepRefusal) isFinal() bool {
	if r.reply.Code < 500 {
		return false
	}

	reason := finalReasons[r.step]
	saysSo := reason.words.MatchString(r.reply.Msg) && !wordsAboutClient.MatchString(r.reply.Msg)
	return saysSo || slices.Contains(reason.statuses, r.status())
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
