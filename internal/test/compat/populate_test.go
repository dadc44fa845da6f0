//go:build clusters

package compat

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"
	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/bcrypt"

	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// populate has a node store some of everything that its routes offer, and writes the files of its site to the paths that path
// returns. TestPromises fails until each new kind of row is added here.
func populate(n *node, routes object, path func(string) string) facts {
	f := facts{Answers: object{}}
	populateAccounts(n, &f)
	questions := []string{
		"/users", "/users/ada", "/roles/reader", "/scopes/read:files", "/clients/reports", "/imports/old",
		"user list", "user show ada", "client show reports", "audit list --oldest --limit 25",
	}
	if routes["/api/v1/factors"] != nil {
		populateSignIn(n, &f)
		questions = append(questions, "/clients/shop", "/users/careful/factors", "/users/careful/grants", "/providers", "/webhooks", "/clients/shop/look")
	}
	if routes[admin+"/organizations"] != nil {
		n.call(operator, "POST "+admin+"/organizations", `{"name":"chandler","title":"Ship Chandler Ltd"}`)
		questions = append(questions, "/organizations/chandler")
	}

	if routes[admin+"/groups"] != nil {
		populateOrganization(n, &f)
		questions = append(questions, "/groups", "/groups/Crew/members", "/users/sailor", "/clients/logbook")
	}
	if routes[admin+"/invitations"] != nil {
		populateManagers(n)
	}
	if routes[admin+"/listeners"] != nil {
		populateDevices(n)
	}
	if routes[admin+"/authority/certificates"] != nil {
		populateAppCertificates(n)
	}
	if routes[admin+"/sites"] != nil {
		populateSites(n, path)
		questions = append(questions, "/sites/ship/audit", "/sites/ship/exposed") // the site itself is paused after a restore
	}
	if routes[admin+"/cluster/key-replacement"] != nil {
		n.call(operator, "POST "+admin+"/cluster/key-replacement", "{}")
		n.call(operator, "POST "+admin+"/cluster/key-replacement/cancel", "")
	}

	f.Issuers = n.issuers(f)
	if routes[admin+"/attention"] != nil {
		populateAlert(n)
	}

	n.stop() // which stores the counters and audit entries that wait in memory
	n.start()

	for _, question := range questions {
		f.Answers[question] = n.ask(question)
	}

	if routes[admin+"/users/{id}/setup-link"] != nil { // after the answers, which would show the link only until it expires
		f.SetupLink = n.call(operator, "POST "+admin+"/users/invited/setup-link", "{}")["url"].(string)
	}
	return f
}

// ask returns the answer of an administrative route, or the JSON output of a command.
func (n *node) ask(question string) any {
	n.Helper()
	if strings.HasPrefix(question, "/") {
		return n.call(operator, "GET "+admin+question, "")
	}

	output := decode[object](n.T, n.run(append(strings.Fields(question), "--json")...))
	if strings.HasPrefix(question, "audit ") {
		return output["events"] // the totals grow
	}
	return output
}

func (n *node) createUser(name string) {
	n.call(operator, "POST "+admin+"/users", fmt.Sprintf(
		`{"username":%q,"email":"%[1]s@example.org","password":%q,"first_name":"Zoë","bio":"a 'b' <c>","roles":["user"]}`, name, password))
}

func populateAccounts(n *node, f *facts) {
	post := func(path, body string) object { n.Helper(); return n.call(operator, "POST "+admin+path, body) }
	post("/cluster/epoch", `{"reason":"recording"}`)
	post("/keys/rotate", `{"immediately":true}`)
	post("/scopes", `{"name":"read:files","description":"Read files"}`)
	post("/roles", `{"name":"reader","description":"Reads files","scopes":["read:files"]}`)
	for _, name := range []string{"ada", "disabled", "deleted"} {
		n.createUser(name)
		n.login(name)
	}
	n.call(operator, "PUT "+admin+"/users/ada/roles", `{"roles":["user","reader"]}`)
	post("/users/disabled/lock-down", "")
	post("/users/ada/unlock", "")
	n.call(operator, "DELETE "+admin+"/users/deleted", "")
	for _, name := range []string{"disabled", "deleted"} {
		n.refuse("POST /api/v1/auth/token", credentials(name))
	}
	n.call("", "POST /api/v1/users/password-reset/request", `{"email":"ada@example.org"}`)

	post("/clients", `{"client_id":"reports","name":"Reports","scopes":["read:files"],"audiences":["https://files.example"],"allowed_ips":["127.0.0.0/8"]}`)
	f.ClientSecret = post("/clients/reports/rotate-secret", `{"grace_seconds":0}`)["client_secret"].(string)

	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	check(n.T, err)
	post("/import", fmt.Sprintf(`{"source":"old","after":"","cursor":"1","on_conflict":"fail",
		"users":[{"id":%q,"username":"imported","email":"imported@example.org","password_hash":%q,"is_active":true}]}`,
		"0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d", hash))

	access, ended := n.login("ada")
	n.call(access, "POST /api/v1/auth/logout", "{}")
	_, first := n.login("ada")
	f.Ended, f.Refresh = ended, n.call("", "POST /api/v1/auth/refresh", `{"refresh_token":"`+first+`"}`)["refresh_token"].(string)
}

// populateSignIn stores what came with the sign-in pages. The provider and the webhook are off, so nothing is ever sent.
func populateSignIn(n *node, f *facts) {
	post := func(path, body string) object { n.Helper(); return n.call(operator, "POST "+admin+path, body) }
	n.run("settings", "set", "KEYSTONE_REGISTRATION=off")
	post("/providers", `{"kind":"github","client_id":"id","client_secret":"not-a-secret","enabled":false}`)
	post("/webhooks", `{"title":"Paused","url":"`+n.url+`/hook","enabled":false}`)
	post("/saml/rotate", `{}`)
	post("/import", `{"source":"old","after":"1","cursor":"2","on_conflict":"fail","users":[{"id":"0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4e",
		"username":"linked","email":"linked@example.org","password_hash":"","is_active":true,"linked_identities":[{"provider":"github","subject":"7"}]}]}`)

	n.createUser("careful")
	access, _ := n.login("careful")
	app := n.call(access, "POST /api/v1/factors/totp", "")
	f.TOTPSecret = app["secret"].(string)
	added := n.call(access, fmt.Sprintf("POST /api/v1/factors/totp/%s/confirm", app["id"]), `{"code":"`+n.oneTimeCode(*f, 0)+`"}`)
	recovery := added["recovery_codes"].([]any)
	access = n.loginWithCode(recovery[0].(string))
	options, err := json.Marshal(n.call(access, "POST /api/v1/factors/passkeys/options", "")["public_key"])
	check(n.T, err)
	credential, err := (&softkey.Key{Origin: n.url, Verified: true}).Create(options)
	check(n.T, err)
	n.call(access, "POST /api/v1/factors/passkeys", `{"name":"Key","credential":`+string(credential)+`}`)

	const deviceGrant = "urn:ietf:params:oauth:grant-type:device_code"
	back := n.url + "/health/live"
	shop := post("/clients", `{"client_id":"shop","name":"Shop","redirect_uris":["`+back+`"],
		"grant_types":["authorization_code","refresh_token","`+deviceGrant+`"]}`)
	n.call(operator, "PUT "+admin+"/clients/shop/look", `{"color":"#284ea7"}`)
	asShop := "client_id=shop&client_secret=" + shop["client_secret"].(string)
	n.call("", "POST /oauth2/device", asShop+"&scope=openid")
	// The challenge and the verifier are those of RFC 7636, appendix B.
	b := testbrowser.New(n.T).Open(n.url + "/oauth2/authorize?response_type=code&client_id=shop&scope=openid+email&redirect_uri=" + back +
		"&code_challenge_method=S256&code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM")
	b.Submit(`id="login-submit"`, "username", "careful", "password", password)
	b.Submit(`name="code"`, "code", recovery[1].(string), "known", "1")
	b.Submit(`name="answer"`, "answer", "allow")
	n.call("", "POST /oauth2/token", asShop+"&grant_type=authorization_code&code_verifier=dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"+
		"&redirect_uri="+back+"&code="+b.At.Query().Get("code"))
}

// populateOrganization stores nested groups, an application with access rules and claims, API keys and an imported session.
func populateOrganization(n *node, f *facts) {
	post := func(path, body string) object { n.Helper(); return n.call(operator, "POST "+admin+path, body) }
	post("/groups", `{"name":"Staff","roles":["reader"]}`)
	post("/groups", `{"name":"Crew","description":"Everybody aboard","parents":["Staff"]}`)
	post("/groups", `{"name":"Octocats","provider":"github","external_id":"octo/cats"}`)
	n.createUser("sailor")
	n.call(operator, "PATCH "+admin+"/users/sailor", `{"groups":["Crew"],"attributes":{"rank":"mate"},"expires_at":"2099-01-01T00:00:00Z"}`)
	post("/users", `{"username":"invited","without_password":true}`)
	post("/clients", `{"client_id":"logbook","name":"Logbook","client_type":"public","first_party":true,
		"grant_types":["password","refresh_token"],"allowed_groups":["Staff"],
		"claims":{"rank":{"from":"attributes.rank"},"deck":{"when":[{"group":"Crew","value":"upper"}],"value":"none"}}}`)
	f.PersonalKey = post("/users/sailor/api-keys", `{"name":"Script","application":"logbook","scopes":["read:files"]}`)["key"].(string)
	f.ServiceKey = post("/clients/reports/api-keys", `{"name":"Nightly","scopes":["read:files"]}`)["key"].(string)

	post("/clients", `{"client_id":"leaked","name":"Leaked"}`)
	post("/clients/leaked/lock-down", "") // leaves a leaked secret and rule marks
	post("/clients", `{"client_id":"gone","name":"Gone","redirect_uris":["https://gone.example/back"],"backchannel_logout_uri":"https://gone.example/out"}`)
	n.call(operator, "DELETE "+admin+"/clients/gone", "") // leaves the recipient of its logout tokens

	salt, encode := []byte("sixteen byte salt"), base64.RawStdEncoding.EncodeToString
	hash := "$argon2id$v=19$m=64,t=1,p=1$" + encode(salt) + "$" + encode(argon2.IDKey([]byte("an old refresh token"), salt, 1, 64, 1, 32))
	post("/import", fmt.Sprintf(`{"source":"old","after":"2","cursor":"3","on_conflict":"fail","sessions":[{"id":%q,"user_id":%q,
		"token_hash":%q,"issued_at":%q,"expires_at":"2099-01-01T00:00:00Z"}]}`,
		"0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c50", "0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4e", hash, time.Now().Format(time.RFC3339Nano))) // whole seconds could precede the new epoch
}

// populateManagers stores a managed group with an invitation and an access request.
func populateManagers(n *node) {
	n.call(operator, "POST "+admin+"/groups", `{"name":"Guests","managed_by":["Crew"],"allow_requests":true}`)
	n.call(operator, "POST "+admin+"/invitations", `{"groups":["Guests"],"max_uses":5,"note":"Open day"}`)
	sailor, _ := n.login("sailor")
	n.call(sailor, "POST /api/v1/access-requests", `{"group":"Guests","reason":"To show people around"}`)
}

// populateDevices stores the cluster's certificate authorities, an SSH key, and device passwords for LDAP and for RADIUS.
func populateDevices(n *node) {
	env := n.env
	n.stop()
	n.env = append(slices.Clip(env), "KEYSTONE_LDAPS=127.0.0.1:0")
	n.start()
	n.env = env
	testwait.Until(n.T, "the cluster has an authority", func() bool {
		status, _ := n.send(operator, "GET "+admin+"/listeners", "")
		return status == http.StatusOK
	})

	n.call(operator, "POST "+admin+"/clients", `{"client_id":"nas","name":"NAS","protocol":"ldap","passwords":"device"}`)
	n.call(operator, "POST "+admin+"/clients", `{"client_id":"wifi","name":"Wi-Fi","protocol":"radius","allowed_ips":["192.0.2.0/24"]}`)

	for _, application := range []string{"nas", "wifi"} {
		n.call(operator, "POST "+admin+"/users/sailor/device-passwords", fmt.Sprintf(`{"name":"Phone","client_id":%q}`, application))
	}

	n.call(operator, "POST "+admin+"/ssh-authority/replace", "")
	sailor, _ := n.login("sailor")
	n.call(sailor, "POST /api/v1/ssh-keys", `{"public_key":"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDvJ3I0UZUkDuuCeWluHtGZUZTbVbpu8dTSMb0LX+zKO Laptop"}`)
}

// populateAppCertificates turns automatic HTTPS on for a moment.
func populateAppCertificates(n *node) {
	env := n.env
	n.stop()
	n.env = append(slices.Clip(env), "KEYSTONE_TLS=auto")
	n.start()
	n.run("authority", "add-domain", "apps.example", "--yes")
	n.run("authority", "issue", "wiki.apps.example", "--dir", n.TempDir())
	n.stop()
	n.env = env
	n.start()
}

// populateSites makes the node a center with one site, which gets its feeds as files. It keeps the site's folder, and a feed and a
// report that the other side has not imported yet.
func populateSites(n *node, path func(string) string) {
	ship := newNode(n.T, n.program).start()
	ship.createUser("captain")
	ship.call(operator, "PUT "+admin+"/users/captain/roles", `{"roles":["admin"]}`)
	request := ship.call(operator, "POST "+admin+"/center/request", "")["request"]
	n.call(operator, "POST "+admin+"/site-profiles", `{"name":"ships","groups":["Crew"],"clients":["logbook"],"settings":{"MAX_LOGIN_ATTEMPTS":"3"}}`)
	n.call(operator, "POST "+admin+"/sites", fmt.Sprintf(
		`{"name":"ship","request":%q,"roles":["reader"],"groups":["Crew"],"clients":["reports","logbook"]}`, request))
	feed := n.call(operator, "POST "+admin+"/sites/ship/feed", "")
	ship.call(operator, "POST "+admin+"/center/feed", fmt.Sprintf(`{"content":%q,"fingerprint":%q,"offline":true}`, feed["content"], feed["fingerprint"]))
	populateFormerCrew(n, ship)
	ship.call(operator, "POST "+admin+"/groups", `{"name":"Pursers","protected":true,"managed_by":["Pursers"]}`)
	ship.call(operator, "PATCH "+admin+"/groups/Pursers/members", `{"add":["ada"]}`)
	ship.call(operator, "POST "+admin+"/users/ada/block", `{"reason":"recording"}`)
	report := ship.call(operator, "POST "+admin+"/center/report", "")
	n.call(operator, "POST "+admin+"/site-reports", fmt.Sprintf(`{"content":%q}`, report["content"]))
	n.call(operator, "POST "+admin+"/site-key/rotate", "")
	n.call(operator, "DELETE "+admin+"/users/imported/sessions", "") // which sites have to hear

	n.createUser("latecomer")
	n.call(operator, "PATCH "+admin+"/groups/Crew/members", `{"add":["latecomer"]}`)
	n.run("site", "feed", "ship", "-o", path("ship.feed"))
	ship.call(operator, "POST "+admin+"/users/ada/block", `{"reason":"in the second report"}`)
	ship.run("site", "report", "-o", path("ship.report"))
	ship.stop()
	ship.packFolder(path("site.tar.gz"))
}

// populateFormerCrew leaves the site with the dormant password and the names of a blocked person whom a feed has removed.
func populateFormerCrew(n, ship *node) {
	carry := func(members string) {
		n.call(operator, "PATCH "+admin+"/groups/Crew/members", members)
		feed := n.call(operator, "POST "+admin+"/sites/ship/feed", "")
		ship.call(operator, "POST "+admin+"/center/feed", fmt.Sprintf(`{"content":%q}`, feed["content"]))
	}

	n.createUser("reliever")
	n.call(operator, "DELETE "+admin+"/users/reliever/site-credentials", "")
	carry(`{"add":["reliever"]}`)
	ship.call(operator, "POST "+admin+"/users/reliever/reset-password", `{"new_password":"Only-at-sea-41!"}`)
	ship.call(operator, "POST "+admin+"/users/reliever/block", `{"reason":"has left"}`)
	carry(`{"remove":["reliever"]}`)
}

func (n *node) oneTimeCode(f facts, ahead time.Duration) string {
	code, err := totp.GenerateCode(f.TOTPSecret, time.Now().Add(ahead-n.clockBehind))
	check(n.T, err)
	return code
}

func (n *node) loginWithCode(code string) string {
	n.Helper()
	return n.call("", "POST /api/v1/auth/token", `{"username":"careful","password":"`+password+`","otp":"`+code+`"}`)["access_token"].(string)
}

// issuers returns the issuer in the metadata, and iss and aud of an access token from each grant of the first release.
func (n *node) issuers(f facts) map[string]string {
	n.Helper()
	found := map[string]string{"metadata": n.call("", "GET /.well-known/oauth-authorization-server", "")["issuer"].(string)}
	grant := func(name, path, body string) object {
		answer := n.call("", "POST "+path, body)
		payload, err := base64.RawURLEncoding.DecodeString(strings.Split(answer["access_token"].(string), ".")[1])
		check(n.T, err)
		claims := decode[object](n.T, payload)
		found[name] = fmt.Sprint(claims["iss"], " for ", claims["aud"])
		return answer
	}

	grant("login", "/api/v1/auth/token", credentials("ada"))
	grant("service token", "/api/v1/auth/service-token", `{"client_id":"reports","client_secret":"`+f.ClientSecret+`"}`)
	grant("client credentials", "/oauth2/token", "grant_type=client_credentials&client_id=reports&client_secret="+f.ClientSecret)
	pair := grant("password", "/oauth2/token", "grant_type=password&username=ada&password="+password)
	grant("refresh", "/oauth2/token", "grant_type=refresh_token&refresh_token="+pair["refresh_token"].(string))
	return found
}
