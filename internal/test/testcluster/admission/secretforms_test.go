//go:build clusters

package admission_test

import (
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// secretForm is a page whose form has a password or a code, or creates one.
type secretForm struct {
	page   *testcluster.Browser
	right  []string // names and values with which the form is accepted
	wrong  []string // replaces some of those, so that it is refused
	shows  string   // is on the page after the accepted form
	newKey bool     // that page has a key
}

const (
	goodPassword = testcluster.Password
	accountPage  = `id="nav-sign-out"`
)

func fields(namesAndValues ...string) []string { return namesAndValues }

func (v *visitor) ownPage(path string) *testcluster.Browser {
	v.catchUp()
	return v.loginPage().LogIn(v.name).Open(testcluster.Issuer + path)
}

// peoplePage signs in the administrator of an organization.
func (v *visitor) peoplePage() (page *testcluster.Browser, colleague api.User) {
	ctx, admin := v.t.Context(), v.name+"-admin"
	v.must(v.operator.CreateOrganization(ctx, api.OrganizationSpec{Name: api.To(v.name)}))
	for _, name := range []string{admin, v.name + "-colleague"} {
		var err error
		request := api.CreateUserRequest{Username: name, Password: goodPassword, Organization: v.name}
		colleague, err = v.operator.CreateUser(ctx, request)
		v.must(nil, err)
	}

	v.must(v.operator.PatchOrganization(ctx, v.name, api.OrganizationSpec{Admins: api.To([]string{admin})}))
	v.catchUp()
	return v.opens(testcluster.Issuer + "/account/people").LogIn(admin), colleague
}

func (v *visitor) choosesPassword(page *testcluster.Browser, shows string, more ...string) secretForm {
	return secretForm{page, append(more, "password", nextPassword), fields("password", "short"), shows, false}
}

func (v *visitor) entersPassword(address, shows string) secretForm {
	v.catchUp()
	right := fields("username", v.name, "password", goodPassword)
	return secretForm{v.opens(address), right, fields("password", "wrong"), shows, false}
}

func entersCode(page *testcluster.Browser, code, shows string) secretForm {
	return secretForm{page, fields("code", code), fields("code", "12345"), shows, false}
}

func (v *visitor) setsUpApp(page *testcluster.Browser) secretForm {
	seed := strings.ReplaceAll(testcluster.ShownSecret.FindStringSubmatch(page.Page)[1], " ", "")
	return secretForm{page, fields("code", codeOfSeed+seed), fields("code", "12345"), `id="recovery-codes"`, true}
}

// codeOfSeed begins a value that stands for the present code of an authenticator app.
const codeOfSeed = "code of "

func createsKey(page *testcluster.Browser, shows string, right ...string) secretForm {
	return secretForm{page, right, fields("stamp", "1.old"), shows, true}
}

func (v *visitor) createsDevicePassword(path string) secretForm {
	m := v.newManagedTeam()
	wifi := v.newDeviceClient(iam.ProtocolRADIUS, m.group)
	v.must(v.operator.ChangeMembers(v.t.Context(), m.group, adding(v.name)))
	return createsKey(v.ownPage(path), `id="device-password"`, "name", "Phone", "application", wifi)
}

var secretForms = map[string]func(v *visitor) secretForm{
	"sign-in": func(v *visitor) secretForm { return v.entersPassword(testcluster.Issuer+"/login", accountPage) },
	"sign-in with a posted answer": func(v *visitor) secretForm {
		return v.entersPassword(v.authorizeURL()+"&response_mode=form_post", `name="code"`)
	},
	"sign-in to SAML": func(v *visitor) secretForm {
		testcluster.RegisterSAML(v.t, v.Cluster, api.SAML{}, true)
		return v.entersPassword(testcluster.AuthnRequest(v.t, testcluster.Wiki, ""), `name="SAMLResponse"`)
	},
	"sign-in that the application denies": func(v *visitor) secretForm {
		v.newManagedTeam()
		return v.entersPassword(v.authorizeURL(), `id="denied-ask"`)
	},
	"sign-in with a long request": func(v *visitor) secretForm {
		v.addApp()
		return v.entersPassword(v.authorizeURL()+"&state="+strings.Repeat("s", 1200), `id="factor-submit"`)
	},
	"sign-in with a long request and a posted answer": func(v *visitor) secretForm {
		long := "&response_mode=form_post&state=" + strings.Repeat("s", 1400)
		return v.entersPassword(v.authorizeURL()+long, `name="code"`)
	},
	"second step": func(v *visitor) secretForm {
		_, codes := v.addApp()
		v.catchUp()
		return entersCode(v.loginPage().LogIn(v.name), codes[0], accountPage)
	},
	"first factor": func(v *visitor) secretForm {
		v.CreateUser(v.name+"-guarded", "guarded")
		v.catchUp()
		return v.setsUpApp(v.opens(v.authorizeURL()).LogIn(v.name + "-guarded"))
	},
	"temporary password": func(v *visitor) secretForm {
		v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{MustChangePassword: new(true)}))
		v.catchUp()
		return v.choosesPassword(v.loginPage().LogIn(v.name), accountPage)
	},
	"registration": func(v *visitor) secretForm {
		page := v.opens(testcluster.Issuer + "/register")
		return v.choosesPassword(page, accountPage, "username", v.name+"-new")
	},
	"reset": func(v *visitor) secretForm {
		v.catchUp()
		page := v.opens(testcluster.Issuer+"/forgot-password").Submit("email", v.name+"@example.org")
		link := v.mail.LinkTo(v.t, v.name+"@example.org", "Reset your password")
		return v.choosesPassword(page.Open(link), `id="done-login"`)
	},
	"confirmation": func(v *visitor) secretForm {
		address := v.name + "-new@example.org"
		v.ownPage("/account/profile").Submit("email", address, "current_password", goodPassword)
		page := v.opens(v.mail.LinkTo(v.t, address, "Confirm your email address"))
		right := fields("current_password", goodPassword)
		return secretForm{page, right, fields("current_password", "wrong"), `id="done-login"`, false}
	},
	"setup link": func(v *visitor) secretForm {
		_, link := v.invited()
		v.catchUp()
		return v.choosesPassword(v.opens(link.URL), `id="welcome"`)
	},
	"short code": func(v *visitor) secretForm {
		_, link := v.invited()
		return entersCode(v.opens(link.CodeURL), link.Code, `id="setup-submit"`)
	},
	"invitation to a group": func(v *visitor) secretForm {
		slip := v.newManagedTeam().groupPage().Submit("people", "1", "for", "1d")
		page := v.opens(shownLink.FindStringSubmatch(slip.Page)[1])
		return v.choosesPassword(page, `id="welcome"`, "username", v.name+"-guest", "display_name", "Dana")
	},
	"device": func(v *visitor) secretForm {
		var d api.DeviceResponse
		v.catchUp()
		v.send("/oauth2/device", "", map[string][]string{"client_id": {v.name}, "scope": {"openid"}}, &d)
		right := fields("user_code", d.UserCode)
		return secretForm{v.ownPage("/device"), right, fields("user_code", "BBBB-BBBB"), `id="consent-allow"`, false}
	},
	"new password": func(v *visitor) secretForm {
		return v.choosesPassword(v.ownPage("/account/password"), `id="changed"`, "current_password", goodPassword)
	},
	"new address": func(v *visitor) secretForm {
		right := fields("email", v.name+"-new@example.org", "current_password", goodPassword)
		return secretForm{v.ownPage("/account/profile"), right, fields("current_password", "wrong"), "new-address", false}
	},
	"authenticator app": func(v *visitor) secretForm { return v.setsUpApp(v.ownPage("/account/authenticator-app")) },
	"codes by email": func(v *visitor) secretForm {
		for len(v.mail) > 0 {
			<-v.mail
		}
		page := v.ownPage("/account/codes?by=email").Submit("send", "1")
		return entersCode(page, v.mail.Code(v.t), `id="recovery-codes"`)
	},
	"recovery codes": func(v *visitor) secretForm {
		page := v.ownPage("/account/authenticator-app")
		page.SetUp()
		return createsKey(page.Follow("factor-continue"), `id="recovery-codes"`, "new-codes", "1")
	},
	"API key": func(v *visitor) secretForm {
		return createsKey(v.ownPage("/account/api-keys"), `id="key-secret"`, "name", "Script", "days", "7")
	},
	"API key below a long list": func(v *visitor) secretForm {
		page := v.ownPage("/account/api-keys")
		for range iam.MaxAPIKeys - 1 {
			name := rand.Text() + strings.ToLower(rand.Text()) + rand.Text()
			page.Submit("name", name+"-"+rand.Text()[:20], "days", "7")
		}
		return createsKey(page, `id="key-secret"`, "name", "Script", "days", "7")
	},
	"device password": func(v *visitor) secretForm { return v.createsDevicePassword("/account/device-passwords") },
	"Wi-Fi password":  func(v *visitor) secretForm { return v.createsDevicePassword("/account/wifi") },
	"slip": func(v *visitor) secretForm {
		return createsKey(v.newManagedTeam().groupPage(), `id="slip-link"`, "people", "1", "for", "1d")
	},
	"slip of a large group": func(v *visitor) secretForm {
		m := v.newManagedTeam()
		for range 60 {
			member := api.CreateUserRequest{Username: strings.ToLower("m" + rand.Text()), WithoutPassword: true}
			v.must(v.operator.CreateUser(v.t.Context(), member))
			v.must(v.operator.ChangeMembers(v.t.Context(), m.group, adding(member.Username)))
		}
		return createsKey(m.groupPage(), `id="slip-link"`, "people", "1", "for", "1d")
	},
	"invited colleague": func(v *visitor) secretForm {
		page, _ := v.peoplePage()
		return createsKey(page.Follow("people-invite"), `id="slip-link"`, "username", v.name+"-new", "display_name", "Hal")
	},
	"colleague's link": func(v *visitor) secretForm {
		page, colleague := v.peoplePage()
		page.Open(testcluster.Issuer + "/account/people/person?task=link&colleague=" + colleague.ID)
		return createsKey(page, `id="slip-link"`, "task", "link")
	},
}

// send sends the form from a copy of its tab, which it returns.
func (f secretForm) send(t *testing.T, name string, changes ...string) *testcluster.Browser {
	entered := slices.Concat(f.right, changes)
	for i, value := range entered {
		if seed, isApp := strings.CutPrefix(value, codeOfSeed); isApp {
			entered[i] = testcluster.CodeAt(t, seed, 0)
		}
	}

	tab := f.page.CopyTab().Submit(entered...)
	if tab.KeepsForm() {
		t.Errorf("%s: the browser keeps the form that got status %d:\n%s", name, tab.Status, tab.Text())
	}
	return tab
}

// TestBrowserKeepsNoSecretForm sends each form in each situation. Every request reaches another node than the one before.
func TestBrowserKeepsNoSecretForm(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t, func(c *node.Config) { c.NoLimits = false })
	limitPages := func(rate string) {
		limits := map[string]*string{"RATE_LIMIT_API": &rate, "RATE_LIMIT_LOGIN": new("1000/minute")}
		if _, err := e.Leader().Operator().ChangeSettings(t.Context(), limits); err != nil {
			t.Fatal(err)
		}
		e.WaitAgreed()
	}

	limitPages("1000/minute")
	forms := map[string]secretForm{}
	for name, open := range secretForms {
		forms[name] = open(e.newVisitor(t, wayIn{}))
	}

	e.WaitAgreed()
	for name, f := range forms {
		tab := f.send(t, name, f.wrong...)
		if tab.Status != http.StatusUnprocessableEntity || !strings.Contains(tab.Page, `fault"`) {
			t.Errorf("%s: a mistake gets status %d:\n%s", name, tab.Status, tab.Text())
		}
		if tab.Reload().Status != http.StatusOK {
			t.Errorf("%s: a reload after the mistake gets status %d:\n%s", name, tab.Status, tab.Text())
		}
	}

	limitPages("1/day")
	for range 10 {
		testcluster.NewBrowser(t, e.Cluster).Open(testcluster.Issuer+"/login").Submit("username", "")
	}
	for name, f := range forms {
		if tab := f.send(t, name); tab.Status != http.StatusTooManyRequests {
			t.Errorf("%s: over the limit, the form gets status %d:\n%s", name, tab.Status, tab.Text())
		}
	}

	limitPages("1000/minute")
	sendWithoutMajority(t, e.Cluster, forms)

	for name, f := range forms {
		tab := f.send(t, name)
		if !strings.Contains(tab.Page, f.shows) {
			t.Errorf("%s: the accepted form does not lead to %s:\n%s", name, f.shows, tab.Text())
		}
		if f.newKey && strings.Contains(tab.Reload().Page, f.shows) {
			t.Errorf("%s: a reload shows a key:\n%s", name, tab.Text())
		}
	}
}

func sendWithoutMajority(t *testing.T, c *testcluster.Cluster, forms map[string]secretForm) {
	last, stopped := c.Nodes[0], c.Nodes[1:]
	for _, n := range stopped {
		n.Stop()
	}

	var sending sync.WaitGroup
	for name, f := range forms {
		f.page.HTTP.Transport = testcluster.OnlyNode(last)
		sending.Go(func() {
			// The mistake keeps a form from taking effect once the majority is back.
			if tab := f.send(t, name, f.wrong...); tab.Status < http.StatusBadRequest {
				t.Errorf("%s: without a majority, the form gets status %d:\n%s", name, tab.Status, tab.Text())
			}
			f.page.HTTP.Transport = testcluster.RoundRobin(c)
		})
	}

	sending.Wait()
	for _, n := range stopped {
		n.Start()
	}
	c.WaitReady()
	c.WaitAgreed()
}
