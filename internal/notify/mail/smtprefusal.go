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
	// wordsAboutClient are all that servers without those codes give to go by.
	wordsAboutClient = regexp.MustCompile(`(?i)\b(relay|auth|sender)`)
)

// statusesAboutClient refuse the sender's address, the sender's quota or the session.
var statusesAboutClient = []string{"5.1.0", "5.1.7", "5.1.8", "5.2.252", "5.3.5", "5.4.5", "5.5.1"}

func (r stepRefusal) status() string { return enhancedStatus.FindString(r.reply.Msg) }

// isFinal can't go by the step alone, because many servers put off refusing a client until it names a recipient.
func (r stepRefusal) isFinal() bool {
	const malformedAddress = 501
	if r.reply.Code < 550 && r.reply.Code != malformedAddress {
		return false
	}

	switch status := r.status(); {
	case status == "":
		return !wordsAboutClient.MatchString(r.reply.Msg)
	case strings.HasPrefix(status, "5.7."): // a policy: against relaying, against the sender, or against spam
		return r.step == stepContent && (status == "5.7.0" || status == "5.7.1")
	default:
		return !slices.Contains(statusesAboutClient, status)
	}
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
