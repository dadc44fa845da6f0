package httpapi_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

const newPassword = "Tr0ub4dor&3xyz"

// outbox collects what would be sent.
type outbox struct {
	mu   sync.Mutex
	sent []mail.Message
}

func (o *outbox) Send(_ context.Context, m mail.Message) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sent = append(o.sent, m)
	return nil
}

func (o *outbox) all() []mail.Message {
	o.mu.Lock()
	defer o.mu.Unlock()
	return append([]mail.Message(nil), o.sent...)
}

// tokenTo waits for the nth message to somebody about something and returns the token in it.
func (o *outbox) tokenTo(t testing.TB, to, subject string, nth int) (token string) {
	t.Helper()
	testwait.Until(t, "message to "+to, func() bool {
		n := 0
		for _, m := range o.all() {
			if m.To == to && m.Subject == subject {
				if n++; n == nth {
					token = regexp.MustCompile(`kst_[A-Za-z0-9_-]+`).FindString(m.Text)
				}
			}
		}
		return token != ""
	})
	return token
}

const resetSubject, verifySubject = "Reset your password", "Confirm your email address"

func withMail(t testing.TB) (*outbox, option) {
	o := new(outbox)
	return o, func(c *httpapi.Config) {
		c.Login.Mailer = mail.NewMailer(o, slog.New(slog.DiscardHandler))
		adjust(c, func(s *iam.Settings) { s.Passwords.PreventReuse = 5 })
		t.Cleanup(c.Login.Mailer.Close)
	}
}

func (s *stack) user1(name string) (u iam.User) {
	s.t.Helper()
	must(s.t, s.store.View(func(r *store.Reader) error { u, _ = r.UserByUsername(name); return nil }))
	return u
}

func TestProfileChanges(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail)
	alice := s.user.AccessToken
	tag := s.do(s.public, fetch("/users/me").as(alice)).header.Get("ETag")
	s.run([]scenario{
		{"a name", put("/users/profile", `{"first_name":"Alice","last_name":"Liddell","bio":"x"}`).as(alice), 200, []string{`"full_name":"Alice Liddell"`, `"bio":"x"`}, []string{"hash"}},
		{"what is absent stays", patch("/users/me", `{"display_name":"Al"}`).as(alice), 200, []string{`"full_name":"Alice Liddell"`, `"display_name":"Al"`}, nil},
		{"what is emptied is empty", patch("/users/me", `{"bio":""}`).as(alice), 200, []string{`"bio":""`, `"display_name":"Al"`}, nil},
		{"a stale version", func() call {
			c := put("/users/me", `{"bio":"late"}`).sending("If-Match", tag)
			c.bearer = alice
			return c
		}(), 412, []string{`"precondition_failed"`}, []string{"late"}},
		{"another's version", func() call { c := put("/users/me", `{}`).sending("If-Match", `"x-1"`); c.bearer = alice; return c }(), 412, nil, nil},
		{"rights", put("/users/profile", `{"is_superuser":true}`).as(alice), 422, []string{`"field":"is_superuser"`}, nil},
		{"roles", patch("/users/profile", `{"roles":["admin"]}`).as(alice), 422, []string{`"field":"roles"`}, nil},
		{"the mark of a verified address", put("/users/me", `{"is_verified":true}`).as(alice), 422, nil, nil},
		{"the username", put("/users/me", `{"username":"al"}`).as(alice), 422, nil, nil},
		{"two faults, both named", put("/users/me", `{"email":"nope-mail","first_name":"`+strings.Repeat("x", 101)+`"}`).as(alice), 422, []string{`"field":"email"`, `"field":"first_name"`}, []string{"nope-mail"}},
		{"a service", put("/users/me", `{}`).as(s.service.AccessToken), 403, nil, nil},
		{"nobody", put("/users/me", `{}`), 401, nil, nil},
	})

	s.do(s.public, post("/users/email-verification/confirm", `{"token":"`+outbox.tokenTo(t, "Alice@example.com", verifySubject, 1)+`"}`).as(alice))

	if !s.user1("alice").Verified {
		t.Fatal("the address is not verified")
	}

	changed := get[api.User](s, put("/users/me", `{"email":"ALICE@example.com"}`).as(alice))
	if !changed.IsVerified {
		t.Error("the same address in another letter case is not verified any more")
	}
}

// TestPhoneLocaleAndAttributes: people set their number and language, administrators everything, and both see all of it.
func TestPhoneLocaleAndAttributes(t *testing.T) {
	s := newStack(t)
	alice, admin := s.user.AccessToken, s.admin.AccessToken
	write := s.narrowed("write:users")
	account := func(name, more string) string {
		return `{"username":"` + name + `","email":"` + name + `@example.com","password":"` + password + `",` + more + `}`
	}

	none := []string{`"phone":""`, `"phone_verified":false`, `"locale":""`}
	s.run([]scenario{
		{"at first", fetch("/users/me").as(alice), 200, none, []string{"attributes"}},
		{"one's own", patch("/users/me", `{"phone":"+4930123456","locale":"de-at"}`).as(alice), 200, []string{`"phone":"+4930123456"`, `"phone_verified":false`, `"locale":"de-AT"`}, nil},
		{"no number and no language", patch("/users/me", `{"phone":"0777","locale":"!"}`).as(alice), 422, []string{`"field":"phone"`, `"field":"locale"`}, []string{"0777"}},
		{"a language that there is not", patch("/users/me", `{"locale":"xq-ZZZZZZ"}`).as(alice), 422, []string{`"field":"locale"`}, nil},
		{"the mark of a verified number", patch("/users/me", `{"phone_verified":true}`).as(alice), 422, []string{`"field":"phone_verified"`}, nil},
		{"attributes of one's own", patch("/users/me", `{"attributes":{"department":"board"}}`).as(alice), 422, []string{`"field":"attributes"`}, nil},
		{"registered with attributes", post("/users/register", account("mallory", `"attributes":{"department":"board"}`)), 422, []string{`"field":"attributes"`}, nil},
		{"registered as verified", post("/users/register", account("mallory", `"phone":"+4930123456","phone_verified":true`)), 422, []string{`"field":"phone_verified"`}, nil},
		{"registered with a number", post("/users/register", account("carla", `"phone":"+4930123457"`)), 201, []string{`"phone":"+4930123457"`, `"phone_verified":false`}, nil},
		{"made with attributes by half an administrator", post("/admin/users", account("mallory", `"attributes":{"a":"b"}`)).as(write), 422, []string{`"field":"attributes"`}, nil},
		{"attributes by half an administrator", patch("/admin/users/carla", `{"attributes":{"a":"b"}}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"a number by half an administrator", patch("/admin/users/carla", `{"phone":"+4930123450"}`).as(write), 403, nil, nil},
		{"a language by half an administrator", patch("/admin/users/carla", `{"locale":"fr"}`).as(write), 200, []string{`"locale":"fr"`}, nil},
		{
			"by an administrator", patch("/admin/users/alice", `{"phone_verified":true,"attributes":{"department":"sales","desk":"7"}}`).as(admin), 200,
			[]string{`"phone_verified":true`, `"department":"sales"`, `"desk":"7"`},
			nil,
		},
		{"made with everything", post("/admin/users", account("dora", `"phone":"+4930123458","phone_verified":true,"attributes":{"a":"b"}`)).as(admin), 201, []string{`"phone_verified":true`, `"attributes":{"a":"b"}`}, nil},
		{"in the list", fetch("/admin/users?search=alice").as(admin), 200, []string{`"phone":"+4930123456"`, `"phone_verified":true`, `"desk":"7"`}, nil},
		{"a name changes nothing of it", patch("/users/me", `{"first_name":"Alice"}`).as(alice), 200, []string{`"phone_verified":true`, `"desk":"7"`}, nil},
		{"another number", patch("/users/me", `{"phone":"+4930123459"}`).as(alice), 200, []string{`"phone_verified":false`, `"desk":"7"`}, nil},
		{"no attributes any more", patch("/admin/users/alice", `{"attributes":{}}`).as(admin), 200, nil, []string{"attributes"}},
	})
}

// told waits for a message to somebody about something.
func (o *outbox) told(t testing.TB, to, subject string) {
	t.Helper()
	testwait.Until(t, subject+" to "+to, func() bool {
		return slices.ContainsFunc(o.all(), func(m mail.Message) bool { return m.To == to && m.Subject == subject })
	})
}

// unsentMail notices when a request for an email has found nobody to write to; see login.Service.ChangeNothing.
type unsentMail struct {
	fsm.Proposer
	noticed atomic.Bool
}

func (u *unsentMail) Propose(ctx context.Context, origin fsm.Origin, command fsm.Command) (fsm.Result, error) {
	if _, changesNothing := command.(*fsm.Expire); changesNothing {
		u.noticed.Store(true)
	}
	return u.Proposer.Propose(ctx, origin, command)
}

// TestStolenTokenIsNoAccount: another e-mail address is another way to a new password. So it takes more than a token,
// and the present address stays until the new one is proven.
func TestStolenTokenIsNoAccount(t *testing.T) {
	outbox, mail := withMail(t)
	var later atomic.Int64 // than the login
	var unsent unsentMail
	s := newStack(t, mail, func(c *httpapi.Config) {
		c.Login.Now = func() iam.Time { return iam.Now().Add(time.Duration(later.Load())) }
		unsent.Proposer, c.State.Proposer = c.State.Proposer, &unsent
	})

	const old, wanted = "Alice@example.com", "new@example.com"
	email := func(rest string) call {
		return put("/users/me", `{"email":"`+wanted+`"`+rest+`}`).as(s.user.AccessToken)
	}

	fresh := get[api.User](s, email(""))
	if fresh.Email != old || fresh.PendingEmail != wanted {
		t.Fatalf("soon after a login: %+v", fresh)
	}

	first := outbox.tokenTo(t, wanted, verifySubject, 1)
	later.Store(int64(6 * time.Minute))
	s.run([]scenario{
		{"a token alone", email(""), 422, []string{`"field":"current_password"`}, nil},
		{"a guess", email(`,"current_password":"Wrong-1-horse"`), 400, []string{`"field":"current_password"`}, nil},
		{"by other letters that fold alike", put("/users/me", `{"email":"Alice@example.\u212Aom"}`).as(s.user.AccessToken), 422, nil, nil},
		{"another's address", put("/users/me", `{"email":"BOB@example.com","current_password":"`+password+`"}`).as(s.user.AccessToken), 409, []string{`"conflict"`}, []string{"BOB@"}},
		{"the owner", email(`,"current_password":"` + password + `"`), 200, []string{`"email":"` + old, `"pending_email":"` + wanted}, nil},
		{"the rest of the profile", put("/users/me", `{"email":"`+old+`","bio":"x"}`).as(s.user.AccessToken), 200, []string{`"bio":"x"`}, nil},
	})

	outbox.told(t, old, "Your email address is about to change")
	second := outbox.tokenTo(t, wanted, verifySubject, 2)
	confirm := func(token string) call {
		return post("/users/email-verification/confirm", `{"token":"`+token+`"}`).as(s.user.AccessToken)
	}

	// The address is looked up in the background, and that must happen before it is proven.
	s.do(s.public, post("/users/password-reset/request", `{"email":"`+wanted+`"}`))
	testwait.Until(t, "the request for the unproven address finds nobody", unsent.noticed.Load)

	s.do(s.public, post("/users/password-reset/request", `{"email":"`+old+`"}`))
	reset := outbox.tokenTo(t, old, resetSubject, 1)
	s.run([]scenario{
		{"one that was replaced", confirm(first), 400, nil, nil},
		{"to reset the password with", post("/users/password-reset/confirm", `{"token":"`+second+`","new_password":"`+newPassword+`"}`), 400, nil, nil},
		{"good", confirm(second), 200, nil, nil},
		{"once", confirm(second), 400, nil, nil},
		{"it shows", fetch("/users/me").as(s.user.AccessToken), 200, []string{`"email":"` + wanted, `"is_verified":true`}, []string{"pending_email"}},
		{"what went to the old address", post("/users/password-reset/confirm", `{"token":"`+reset+`","new_password":"`+newPassword+`"}`), 400, nil, nil},
	})

	outbox.told(t, old, "Your email address was changed")

	for _, m := range outbox.all() {
		if m.To == wanted && m.Subject == resetSubject {
			t.Error("a password could be reset by an address that was not proven")
		}
	}
}

// TestChangedPasswordKeepsTheAddress: whoever hears of another address that they did not ask for changes the password.
func TestChangedPasswordKeepsTheAddress(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail)
	get[api.User](s, put("/users/me", `{"email":"thief@example.com"}`).as(s.user.AccessToken))
	token := outbox.tokenTo(t, "thief@example.com", verifySubject, 1)
	s.run([]scenario{
		{"the owner", post("/users/change-password", `{"current_password":"`+password+`","new_password":"`+newPassword+`"}`).as(s.user.AccessToken), 200, nil, nil},
		{"the thief", post("/users/email-verification/confirm", `{"token":"`+token+`"}`), 400, nil, nil},
		{"an administrator's own password", post("/admin/users/root/reset-password", `{}`).as(s.admin.AccessToken), 403, nil, []string{"temporary_password"}},
		{"an administrator's own address", put("/admin/users/root", `{"email":"thief@example.com"}`).as(s.admin.AccessToken), 403, nil, nil},
	})
}

// TestEndedSessionsKeepTheAddress: an owner who logs everybody out, and an administrator who disables an account, may
// do so because of a thief, whose request for another address must not outlive that.
func TestEndedSessionsKeepTheAddress(t *testing.T) {
	for name, end := range map[string]func(s *stack) []call{
		"the owner":        func(s *stack) []call { return []call{remove("/sessions").as(s.user.AccessToken)} },
		"an administrator": func(s *stack) []call { return []call{remove("/admin/users/alice/sessions").as(s.admin.AccessToken)} },
		"disabled for a day": func(s *stack) []call {
			return []call{patch("/admin/users/alice", `{"is_active":false}`).as(s.admin.AccessToken), patch("/admin/users/alice", `{"is_active":true}`).as(s.admin.AccessToken)}
		},
	} {
		t.Run(name, func(t *testing.T) {
			outbox, mail := withMail(t)
			s := newStack(t, mail)
			get[api.User](s, put("/users/me", `{"email":"thief@example.com"}`).as(s.user.AccessToken))
			token := outbox.tokenTo(t, "thief@example.com", verifySubject, 1)

			for _, c := range end(s) {
				if a := s.do(s.public, c); a.status != 200 {
					t.Fatalf("%d %s", a.status, a.body)
				}
			}

			if a := s.do(s.public, post("/users/email-verification/confirm", `{"token":"`+token+`"}`)); a.status != 400 {
				t.Errorf("the thief's address: %d %s", a.status, a.body)
			}
		})
	}
}

// TestAccentsInAnySpelling: é may come as one character, or as an e and an accent.
func TestAccentsInAnySpelling(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail)
	const composed, decomposed = "caf\u00e9", "cafe\u0301"
	for i, first := range []string{composed, decomposed} {
		second := []string{decomposed, composed}[i]
		name := fmt.Sprint("user", i)
		s.run([]scenario{
			{"register", post("/users/register", `{"username":"`+name+`","email":"`+name+`@example.com","display_name":"`+first+`","password":"Zx9!`+first+`-Moor"}`), 201, nil, nil},
			{"the same", post("/auth/token", loginBody(name, "Zx9!"+first+"-Moor")), 200, nil, nil},
			{"the other", post("/auth/token", loginBody(name, "Zx9!"+second+"-Moor")), 200, nil, nil},
			{"a message", post("/users/password-reset/request", `{"email":"`+name+`@example.com"}`), 200, nil, nil},
		})

		token := outbox.tokenTo(t, name+"@example.com", resetSubject, 1)
		s.run([]scenario{
			{"reset", post("/users/password-reset/confirm", `{"token":"`+token+`","new_password":"Qy7?`+first+`-Moor"}`), 200, nil, nil},
			{"after it", post("/auth/token", loginBody(name, "Qy7?"+second+"-Moor")), 200, nil, nil},
		})

		found := s.do(s.operator, fetch("/admin/users?search="+url.QueryEscape(second)))
		if !strings.Contains(found.body, `"username":"`+name+`"`) {
			t.Errorf("a search for %q finds %s", second, found.body)
		}
	}
}

func TestChangePassword(t *testing.T) {
	s := newStack(t, func(c *httpapi.Config) {
		adjust(c, func(s *iam.Settings) { s.Passwords.PreventReuse = 3 })
	})

	second := get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)))
	change := func(current, next string) call {
		return post("/users/change-password", `{"current_password":"`+current+`","new_password":"`+next+`"}`).as(s.user.AccessToken)
	}

	s.run([]scenario{
		{"wrong", change("Wrong-1-horse", newPassword), 400, []string{`"invalid_request"`, `"field":"current_password"`}, []string{"Wrong-1-horse", newPassword}},
		{"weak", change(password, "weak"), 422, []string{"at least 8", "upper-case", "digit", "special", `"field":"new_password"`}, nil},
		{"the same", change(password, password), 422, []string{"last 3"}, nil},
		{"nothing", post("/users/change-password", ``).as(s.user.AccessToken), 422, []string{`"field":"current_password"`}, nil},
		{"nobody", post("/users/change-password", `{}`), 401, nil, nil},
		{"right", change(password, newPassword), 200, []string{`"sessions_terminated":1`, `"message":"`}, []string{newPassword}},
		{"the present session goes on", fetch("/users/me").as(s.user.AccessToken), 200, nil, nil},
		{"the other one does not", fetch("/users/me").as(second.AccessToken), 401, nil, nil},
		{"the old password logs nobody in", post("/auth/token", loginBody("alice", password)), 401, nil, nil},
		{"the new one does", post("/auth/token", loginBody("alice", newPassword)), 200, nil, nil},
		{"back to the last one", change(newPassword, password), 422, []string{"last 3"}, nil},
		{"two others", change(newPassword, "Second&2nd-moor"), 200, nil, nil},
		{"two others", change("Second&2nd-moor", "Third&3rd-moor"), 200, nil, nil},
		{"and the one of three before", change("Third&3rd-moor", password), 200, nil, nil},
	})

	if n := len(s.user1("alice").PreviousHashes); n != 2 {
		t.Errorf("%d earlier hashes are kept", n)
	}
	if again := s.do(s.public, post("/auth/refresh", `{"refresh_token":"`+s.user.RefreshToken+`"}`)); again.status != 200 {
		t.Errorf("the present session cannot be refreshed: %d", again.status)
	}
}

// TestGuessingAtThePresentPassword: a token that was found must not be an oracle for the password.
func TestGuessingAtThePresentPassword(t *testing.T) {
	s := newStack(t)
	guess := post("/users/change-password", `{"current_password":"Wrong-1-horse","new_password":"`+newPassword+`"}`).as(s.user.AccessToken)
	for range 5 {
		if a := s.do(s.public, guess); a.status != 400 {
			t.Fatalf("a guess: %d %s", a.status, a.body)
		}
	}

	right := post("/users/change-password", `{"current_password":"`+password+`","new_password":"`+newPassword+`"}`).as(s.user.AccessToken)
	s.run([]scenario{{"after five guesses", right, 423, []string{`"account_locked"`, `"locked_until"`}, nil}})
}

func TestPasswordReset(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail)
	request := func(email string) call { return post("/users/password-reset/request", `{"email":"`+email+`"}`) }
	confirm := func(token, next string) call {
		return post("/users/password-reset/confirm", `{"token":"`+token+`","new_password":"`+next+`"}`)
	}

	known, unknown := s.do(s.public, request("alice@EXAMPLE.com")), s.do(s.public, request("nobody@example.com"))
	if known.status != 200 || known.body != unknown.body || known.status != unknown.status {
		t.Errorf("the answers differ: %d %s, %d %s", known.status, known.body, unknown.status, unknown.body)
	}

	first := outbox.tokenTo(t, "Alice@example.com", resetSubject, 1)
	s.do(s.public, request("alice@example.com"))
	second := outbox.tokenTo(t, "Alice@example.com", resetSubject, 2)

	for range 5 {
		s.do(s.public, post("/auth/token", loginBody("alice", "Wrong-1-horse")))
	}

	bad := []string{`"invalid_request"`, "expired"}
	s.run([]scenario{
		{"no address", request("nope"), 422, []string{`"field":"email"`}, nil},
		{"locked", post("/auth/token", loginBody("alice", password)), 423, nil, nil},
		{"garbage", confirm("garbage", newPassword), 400, bad, []string{"garbage", newPassword}},
		{"nothing", post("/users/password-reset/confirm", `{}`), 400, bad, nil},
		{"one that was replaced", confirm(first, newPassword), 400, bad, []string{first}},
		{"a weak password", confirm(second, "weak"), 422, []string{`"field":"new_password"`}, nil},
		{"the present password", confirm(second, password), 422, []string{"last 5"}, nil},
		{"as a proof of the address", post("/users/email-verification/confirm", `{"token":"`+second+`"}`), 400, bad, nil},
		{"good", confirm(second, newPassword), 200, []string{`{"message":"Password reset successfully",`}, []string{second}},
		{"once", confirm(second, "Third&3rd-moor"), 400, bad, nil},
		{"all sessions are over", fetch("/users/me").as(s.user.AccessToken), 401, nil, nil},
		{"the lock too", post("/auth/token", loginBody("alice", newPassword)), 200, nil, nil},
	})

	for _, m := range outbox.all() {
		if strings.HasPrefix(m.To, "nobody") {
			t.Error("a message went to nobody")
		}
	}

	if strings.Contains(s.logged.String(), "kst_") || strings.Contains(s.logged.String(), "alice@") {
		t.Error("the log holds a token or an address")
	}
}

func TestEmailVerification(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail)
	first := outbox.tokenTo(t, "Alice@example.com", verifySubject, 1) // at the registration
	request := post("/users/email-verification/request", `{"email":"alice@example.com"}`)
	s.run([]scenario{{"again", request, 200, nil, nil}})
	second := outbox.tokenTo(t, "Alice@example.com", verifySubject, 2)
	confirm := func(token string) call {
		return post("/users/email-verification/confirm", `{"token":"`+token+`"}`).as(s.user.AccessToken)
	}

	s.run([]scenario{
		{"one that was replaced", confirm(first), 400, nil, []string{first}},
		{"good", confirm(second), 200, nil, nil},
		{"once", confirm(second), 400, nil, nil},
		{"it shows", fetch("/users/me").as(s.user.AccessToken), 200, []string{`"is_verified":true`}, nil},
		{"of nobody", post("/users/email-verification/request", `{"email":"nobody@example.com"}`), 200, nil, nil},
	})
}

func TestLimitsOfMessages(t *testing.T) {
	outbox, mail := withMail(t)
	s := newStack(t, mail, withLimits(ratelimit.Set{Mail: ratelimit.Limit{Name: "mail", Count: 7, Per: time.Hour}}))
	request := post("/users/password-reset/request", `{"email":"alice@example.com"}`)
	for range 7 {
		if a := s.do(s.public, request); a.status != 200 {
			t.Fatalf("%d %s", a.status, a.body)
		}
	}

	s.run([]scenario{{"too many", request, 429, []string{`"rate_limit_exceeded"`}, nil}})
	outbox.tokenTo(t, "Alice@example.com", resetSubject, iam.MaxTickets)
	var refused int
	testwait.Until(t, "two refusals", func() bool {
		refused = 0
		must(t, s.store.View(func(r *store.Reader) error {
			for _, e := range r.Audit(0, 1000) {
				if e.Type == "password.reset_requested" && e.Result == iam.AuditRefused {
					refused++
				}
			}
			return nil
		}))
		return refused == 2
	})
}

func TestOldPasswordsLogNobodyIn(t *testing.T) {
	var old atomic.Bool // after the users were made
	s := newStack(t, func(c *httpapi.Config) {
		adjust(c, func(s *iam.Settings) { s.Passwords.MaxAgeDays = 1 })
		c.Login.Now = func() iam.Time {
			if old.Load() {
				return iam.Now().Add(25 * time.Hour)
			}
			return iam.Now()
		}
	})

	old.Store(true)
	s.run([]scenario{
		{"right", post("/auth/token", loginBody("alice", password)), 403, []string{`"password_expired"`, "reset"}, nil},
		{"wrong", post("/auth/token", loginBody("alice", "Wrong-1-horse")), 401, []string{`"invalid_grant"`}, []string{"reset"}},
		{"under the standard name", postForm("/oauth2/token", "grant_type=password&username=alice&password=Zx9%21kestrel-Moor"), 400, []string{`"invalid_grant"`}, nil},
	})
}
