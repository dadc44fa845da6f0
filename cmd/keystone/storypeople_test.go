//go:build system && unix

package main

import (
	"regexp"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
)

// storyPerson is what somebody knows and holds, and what the story expects of them.
type storyPerson struct {
	name     string
	belongs  bool
	password string
	appSeed  string            // of the authenticator app
	lastCode time.Time         // when the app showed the last code that was used
	devices  map[string]string // device passwords, by application
	lost     map[string]string // device passwords that must not work
	email    string            // the last one that they read
	session  api.TokenResponse // of the last roll call that they passed
}

// storyActs are the verbs of "person NAME,NAME VERB ARGUMENT...".
var storyActs = map[string]func(s *story, p *storyPerson, args []string){
	"belongs":            func(_ *story, p *storyPerson, _ []string) { p.belongs = true },
	"is-out":             func(_ *story, p *storyPerson, _ []string) { p.belongs = false },
	"knows":              func(_ *story, p *storyPerson, args []string) { p.password = args[0] },
	"is-now":             func(_ *story, p *storyPerson, args []string) { p.name = args[0] },
	"opens-link":         (*story).openPrintedLink,
	"is-invited-by":      (*story).inviteNewcomer,
	"changes-password":   (*story).changeOwnPassword,
	"repeats-password":   (*story).repeatOldPassword,
	"repeats-code":       (*story).repeatCodeAtVPN,
	"requests-reset":     (*story).requestResetByMail,
	"comes-from-partner": (*story).signInThroughPartner,
	"tries-in-vain":      (*story).tryInVain,
	"adds-app":           (*story).addAuthenticatorApp,
	"connects":           (*story).addDevicePasswords,
	"loses-phone":        (*story).losePhone,
}

func (s *story) actAsPeople(args []string) {
	act, known := storyActs[args[1]]
	if !known {
		s.Fatalf("the story has no verb %s", args[1])
	}
	for name := range strings.SplitSeq(args[0], ",") {
		act(s, s.personNamed(name), args[2:])
	}
}

// personNamed adds a person who belongs, if the name is new.
func (s *story) personNamed(name string) *storyPerson {
	for _, p := range s.people {
		if p.name == name {
			return p
		}
	}
	p := &storyPerson{name: name, belongs: true, devices: map[string]string{}}
	s.people = append(s.people, p)
	return p
}

// openPrintedLink chooses a password with the link that the last command printed. A second argument chooses the language.
func (s *story) openPrintedLink(p *storyPerson, args []string) {
	link := regexp.MustCompile(regexp.QuoteMeta(s.publicURL()) + `/[^\s"]*token=[^\s"]+`).FindString(s.ts.ReadFile("stdout") + s.ts.ReadFile("stderr"))
	if link == "" {
		s.Fatalf("the last command printed no link")
	}

	p.password = args[0]
	if len(args) > 1 {
		link += "&ui_locales=" + args[1]
	}

	testbrowser.New(s).Open(link).Submit(`id="setup-submit"`, "password", p.password)
}

func (s *story) inviteNewcomer(p *storyPerson, args []string) {
	s.runAsStaff([]string{args[0], "keystone", "user", "create", "--username", p.name, "--email", p.name + "@example.org", "--invite"})
	s.openPrintedLink(p, []string{"Zx9!kestrel-Moor"})
}

func (s *story) changeOwnPassword(p *storyPerson, args []string) {
	_, err := s.accountOf(p).ChangePassword(s.Context(), p.password, args[0])
	s.ts.Check(err)
	p.password = args[0]
}

func (s *story) addAuthenticatorApp(p *storyPerson, _ []string) {
	account := s.accountOf(p)
	app, err := account.NewTOTP(s.Context())
	s.ts.Check(err)
	p.appSeed = app.Secret
	_, err = account.ConfirmTOTP(s.Context(), app.ID, api.ConfirmTOTPRequest{Code: s.readAppCode(p)})
	s.ts.Check(err)
}

func (s *story) addDevicePasswords(p *storyPerson, applications []string) {
	page := s.publicURL() + "/account/device-passwords"
	b := s.signInOnPage(p, page)
	for _, application := range applications {
		b.Open(page).Submit(`name="application"`, "name", "Phone", "application", application)
		p.devices[application] = regexp.MustCompile(`\bks-[a-z0-9-]+`).FindString(b.Shows("ks-").Page)
	}
}

func (*story) losePhone(p *storyPerson, _ []string) {
	p.appSeed = ""
	p.lost = p.devices
	p.devices = map[string]string{}
}

// readAppCode lets time pass until the app shows an unused code. It returns nothing for a person without an app.
func (s *story) readAppCode(p *storyPerson) string {
	const period = 30 * time.Second
	if p.appSeed == "" {
		return ""
	}
	if s.now().Sub(p.lastCode) < period {
		s.advanceClock(period)
	}

	p.lastCode = s.now()
	code, err := totp.GenerateCode(p.appSeed, p.lastCode)
	s.ts.Check(err)
	return code
}

func (s *story) requestTokens(p *storyPerson) (api.TokenResponse, error) {
	return s.public.Login(s.Context(), api.TokenRequest{Username: p.name, Password: p.password, OTP: s.readAppCode(p)})
}

func (s *story) mustSignIn(p *storyPerson) api.TokenResponse {
	tokens, err := s.requestTokens(p)
	if err != nil {
		s.Fatalf("%s can't sign in: %v", p.name, err)
	}
	return tokens
}

func (s *story) accountOf(p *storyPerson) *client.Client {
	return s.public.WithToken(s.mustSignIn(p).AccessToken)
}

// signInOnPage opens an address in a new browser, and answers what the sign-in page asks.
func (s *story) signInOnPage(p *storyPerson, address string) *testbrowser.Browser {
	b := testbrowser.New(s).Open(address).Submit(`id="login-submit"`, "username", p.name, "password", p.password)
	if p.appSeed != "" && p.belongs {
		b.Shows(`name="code"`)
	}
	if p.appSeed != "" && strings.Contains(b.Page, `name="code"`) {
		b.Submit(`name="code"`, "code", s.readAppCode(p))
	}
	return b
}
