package mail

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// answerWithin is how long a request waits for the mail server, or for the webhook of text messages.
const answerWithin = 3 * time.Second

// Letters holds everything that is needed to send messages to users.
type Letters struct {
	State     *state.State
	Settings  func() iam.Settings
	Limiter   *quorum.Limiter
	Now       func() iam.Time
	Mailer    *Mailer          // nil: nothing is sent
	Languages *pages.Languages // nil: those of the program
}

// Writer writes to one person in their language. The wording is in web/pages/text.
type Writer struct {
	*pages.Language
	letters Letters
	user    iam.User
	To      string // the user's address, unless the caller changes it

	purpose iam.EmailTokenPurpose // of the token that the email carries; 0: none
	digest  []byte
}

// To returns a Writer for a user. It uses the language of the user's profile, or else that of the request.
func (s Letters) To(o fsm.Origin, u iam.User) Writer {
	return Writer{
		Language: s.languages().Choose(u.Locale, o.Language),
		letters:  s,
		user:     u,
		To:       u.Email,
	}
}

// FromStaff is To for a letter that somebody else has caused, whose language says nothing about the reader's.
func (s Letters) FromStaff(u iam.User) Writer { return s.To(fsm.Origin{}, u) }

// WithToken is for an email with a link or a code. It is tried again until that has expired, was used or was replaced.
func (w Writer) WithToken(purpose iam.EmailTokenPurpose, digest []byte) Writer {
	w.purpose, w.digest = purpose, digest
	return w
}

// Lifetime says how long a link of that purpose works.
func (w Writer) Lifetime(purpose iam.EmailTokenPurpose) string {
	return w.Count(w.Mail.Hours, int(purpose.Lifetime()/time.Hour))
}

// Tell queues a letter, if email can be sent. The values come in pairs, as for pages.Fill. It waits for the disk, so
// the response to an anonymous request must not wait for it: see Answer.
func (w Writer) Tell(letter pages.Letter, values ...string) {
	if w.canSend() && !w.mayReachStranger() {
		w.newDelivery(letter, values).post()
	}
}

// mayReachStranger tells whether the account is an unused invitation with an unconfirmed address, which may be mistyped.
// Such an account has no holder to warn.
func (w Writer) mayReachStranger() bool {
	if w.user.Verified || w.user.LastLogin != 0 {
		return false
	}

	_, isUnused, err := state.Get(w.letters.State, func(r *store.Reader) (iam.User, bool) {
		return w.user, access.IsUnused(r, w.user)
	})
	return isUnused && err == nil
}

// Answer is Tell for a letter that anybody can ask for. Call it from a job of Mailer.Later.
func (w Writer) Answer(letter pages.Letter, values ...string) {
	if w.canSend() {
		d := w.newDelivery(letter, values)
		d.IsAnswer = true
		d.post()
	}
}

// TellAndWait is Tell for a caller who may know that the account exists. It waits a moment for the first attempt, and
// returns the state that the email has then.
func (w Writer) TellAndWait(ctx context.Context, letter pages.Letter, values ...string) iam.Delivery {
	if !w.canSend() {
		return iam.Delivery{State: iam.DeliveryFailed, Problem: iam.MailUnavailable}
	}

	d := w.newDelivery(letter, values)
	d.outcome = make(chan iam.Delivery, 1)
	if w.purpose == iam.SetupLink { // its recipient does not expect it, so only administrators can miss it
		d.record(ctx, iam.DeliveryQueued)
	}
	d.post()

	select {
	case outcome := <-d.outcome:
		return outcome
	case <-time.After(patienceOf(ctx)):
	case <-ctx.Done():
	}
	return iam.Delivery{State: iam.DeliveryQueued}
}

// patienceOf leaves a request one second of its time limit.
func patienceOf(ctx context.Context) time.Duration {
	if deadline, limited := ctx.Deadline(); limited {
		return min(answerWithin, time.Until(deadline)-time.Second)
	}
	return answerWithin
}

func (w Writer) canSend() bool { return w.letters.Mailer.Configured() && w.To != "" }

func (w Writer) newDelivery(letter pages.Letter, values []string) *delivery {
	return &delivery{letters: w.letters, parcel: w.newParcel(letter, values...)}
}

func (w Writer) newParcel(letter pages.Letter, values ...string) parcel {
	return parcel{
		ID:        iam.NewID(),
		WrittenAt: w.letters.Now(),
		User:      w.user.ID,
		Username:  w.user.Username,
		To:        w.To,
		Language:  w.Tag,
		Subject:   letter.Subject,
		Text:      letter.Text,
		Values:    values,
		Purpose:   w.purpose,
		Digest:    w.digest,
	}
}

// ownerMail limits the alerts to one user. Otherwise, somebody who has registered with a stranger's address could cause
// endless emails to it.
var ownerMail = ratelimit.Limit{Name: "owner_mail", Count: 20, Per: time.Hour}

// Alert notifies a user that the protection of their account has changed. If the account was taken over, that is how
// they find out.
func (w Writer) Alert(letter pages.Letter, values ...string) {
	letter.Text += "\n\n" + w.Mail.NotYou
	w.AlertWithOwnAdvice(letter, values...)
}

// AlertWithOwnAdvice is Alert for a letter that already says what to do, whether or not the reader expected it.
func (w Writer) AlertWithOwnAdvice(letter pages.Letter, values ...string) {
	if s := w.letters; s.Mailer.Configured() && s.Limiter.Admit("user "+w.user.ID.String(), ownerMail).Allowed {
		w.Tell(letter, values...)
	}
}

// SendTest makes one attempt to deliver an email as people get them, and waits for it.
func (s Letters) SendTest(ctx context.Context, o fsm.Origin, to, node string) error {
	w := s.To(o, iam.User{Email: to})
	message, err := s.compose(w.newParcel(w.Mail.Test, "node", node))
	if err != nil {
		return err
	}
	return s.Mailer.SendOnce(ctx, message)
}
