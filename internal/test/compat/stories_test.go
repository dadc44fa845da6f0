//go:build clusters

package compat

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// A claim is a request, and what a release has promised about its answer by confirming a change or refusing a credential.
type claim struct {
	Story              string
	Token, Route, Body string
	Accepted           bool
	Shows              string `json:",omitempty"` // a text in the answer
	EndsWithRestore    bool   `json:",omitempty"` // tokens and API keys do
}

func signIn(user, password string) claim {
	return claim{Route: "POST /api/v1/auth/token", Body: fmt.Sprintf(`{"username":%q,"password":%q}`, user, password)}
}

func clientSecret(client, secret string) claim {
	return claim{Route: "POST /oauth2/token", Body: "grant_type=client_credentials&client_id=" + client + "&client_secret=" + secret}
}

func bearer(token string) claim {
	return claim{Token: token, Route: "GET /api/v1/auth/verify", EndsWithRestore: true}
}

func refresh(token string) claim {
	return claim{Route: "POST /api/v1/auth/refresh", Body: `{"refresh_token":"` + token + `"}`, EndsWithRestore: true}
}

func row(path, shows string) claim {
	return claim{Token: operator, Route: "GET " + admin + path, Shows: shows}
}

// A story changes one user or client, which has the story's name. It never brings a refused credential back.
type story struct {
	node        *node
	name        string
	claims      map[string]claim // by request
	interrupted bool             // all further steps do nothing
}

// step sends a request that may change something, and returns the texts in its answer. Without an answer, the change
// may or may not have happened. Only the earlier refusals are certain then.
func (s *story) step(wantClass int, token, route, body string) map[string]string {
	if s.interrupted {
		return nil
	}

	status, answer := s.node.send(token, route, body)
	if status/100 != wantClass {
		if !isUnanswered(status) {
			s.node.Errorf("%s: %s: %d %s", s.name, route, status, answer)
		}
		s.interrupted = true
		maps.DeleteFunc(s.claims, func(_ string, c claim) bool { return c.Accepted })
		return nil
	}

	texts := map[string]string{}
	for name, value := range decode[object](s.node.T, answer) {
		texts[name] = fmt.Sprint(value)
	}
	return texts
}

func isUnanswered(status int) bool { return status == 0 || status/100 == 5 }

func (s *story) manage(method, path, body string) map[string]string {
	return s.step(2, operator, method+" "+admin+path, body)
}

func (s *story) use(c claim) map[string]string { return s.step(2, c.Token, c.Route, c.Body) }

func (s *story) note(accepted bool, claims []claim) {
	if s.interrupted {
		return
	}
	for _, c := range claims {
		c.Story = s.name
		c.Accepted = accepted
		s.claims[c.Route+c.Token+c.Body] = c
	}
}

func (s *story) accepts(claims ...claim) { s.note(true, claims) }

// refuses also tries the requests, so that the log has the entries of refusals.
func (s *story) refuses(claims ...claim) {
	if s.interrupted {
		return
	}

	s.note(false, claims)
	for _, c := range claims {
		if status, answer := s.node.send(c.Token, c.Route, c.Body); status/100 != 4 && !isUnanswered(status) {
			s.node.Errorf("%s: %s is not refused: %d %s", s.name, c.Route, status, answer)
		}
	}
}

func (s *story) userPath() string   { return "/users/" + s.name }
func (s *story) clientPath() string { return "/clients/" + s.name }

// endOfLockDown is the change with which the node's release enables a locked-down user.
func (s *story) endOfLockDown() string {
	if strings.Contains(string(s.node.run("user", "enable", "--help")), "--false-alarm") {
		return `{"is_active":true,"false_alarm":true}`
	}
	return `{"is_active":true}`
}

// createUser returns the user's sign-in.
func (s *story) createUser() claim {
	s.manage("POST", "/users", fmt.Sprintf(
		`{"username":%q,"email":"%[1]s@example.org","password":%q,"roles":["user","reader"]}`, s.name, password))
	s.accepts(signIn(s.name, password), row(s.userPath(), s.name+"@example.org"))
	return signIn(s.name, password)
}

// createClient returns the client's request for a token.
func (s *story) createClient() claim {
	created := s.manage("POST", "/clients", fmt.Sprintf(`{"client_id":%q,"name":"Job","scopes":["read:files"]}`, s.name))
	secret := clientSecret(s.name, created["client_secret"])
	s.accepts(secret)
	return secret
}

func (s *story) createKey(owner string) (key claim, id string) {
	created := s.manage("POST", owner+"/api-keys", `{"name":"Script","scopes":["read:files"]}`)
	s.accepts(bearer(created["key"]))
	return bearer(created["key"]), created["id"]
}

func (s *story) openSession(with claim) (access, renewal claim) {
	pair := s.use(with)
	return bearer(pair["access_token"]), refresh(pair["refresh_token"])
}

const secondPassword = "Qw4?plover-Marsh"

var plots = []struct {
	name string
	tell func(*story)
}{
	{"newcomer", func(s *story) { s.createUser() }},
	{"changed-password", func(s *story) {
		first := s.createUser()
		_, elsewhere := s.openSession(first)
		access, _ := s.openSession(first)
		s.step(2, access.Token, "POST /api/v1/users/change-password",
			fmt.Sprintf(`{"current_password":%q,"new_password":%q}`, password, secondPassword))
		s.accepts(signIn(s.name, secondPassword))
		s.refuses(first, elsewhere)
	}},
	{"reset-password", func(s *story) {
		first := s.createUser()
		access, renewal := s.openSession(first)
		s.manage("POST", s.userPath()+"/reset-password", `{"new_password":"`+secondPassword+`"}`)
		s.accepts(signIn(s.name, secondPassword))
		s.refuses(first, access, renewal)
	}},
	{"refused-password", func(s *story) {
		access, _ := s.openSession(s.createUser())
		s.step(4, access.Token, "POST /api/v1/users/change-password",
			fmt.Sprintf(`{"current_password":"Wrong-guess-1!","new_password":%q}`, secondPassword))
		s.step(4, operator, "POST "+admin+"/users", fmt.Sprintf(
			`{"username":%q,"email":"twin-%[1]s@example.org","password":%q}`, s.name, secondPassword))
		s.refuses(signIn(s.name, secondPassword))
	}},
	{"new-address", func(s *story) {
		s.createUser()
		s.manage("PATCH", s.userPath(), `{"email":"`+s.name+`@moved.example","is_verified":true}`)
		s.accepts(row(s.userPath(), s.name+"@moved.example"))

		s.manage("POST", "/users", fmt.Sprintf(
			`{"username":"heir-%s","email":"%[1]s@example.org","password":%q}`, s.name, password))
		s.accepts(row("/users/heir-"+s.name, s.name+"@example.org"))
		s.step(4, operator, "PATCH "+admin+s.userPath(), `{"email":"`+s.name+`@example.org"}`)
	}},
	{"refreshed", func(s *story) {
		_, first := s.openSession(s.createUser())
		_, second := s.openSession(first)
		s.accepts(s.openSession(second))
	}},
	{"reused-token", func(s *story) {
		_, first := s.openSession(s.createUser())
		_, second := s.openSession(first)
		access, third := s.openSession(second)
		s.step(4, "", first.Route, first.Body)
		s.refuses(access, third)
	}},
	{"signed-out", func(s *story) {
		user := s.createUser()
		s.accepts(s.openSession(user))
		access, renewal := s.openSession(user)
		s.step(2, access.Token, "POST /api/v1/auth/logout", "{}")
		s.refuses(access, renewal)
	}},
	{"ended-sessions", func(s *story) {
		access, renewal := s.openSession(s.createUser())
		s.manage("DELETE", s.userPath()+"/sessions", "")
		s.refuses(access, renewal)
	}},
	{"disabled", func(s *story) { s.shutOut("PATCH", "", `{"is_active":false}`) }},
	{"locked-down", func(s *story) { s.shutOut("POST", "/lock-down", "") }},
	{"deleted", func(s *story) {
		s.shutOut("DELETE", "", "")
		s.refuses(row(s.userPath(), ""))
	}},
	{"returned", func(s *story) {
		first := s.createUser()
		access, renewal := s.openSession(first)
		s.manage("POST", s.userPath()+"/lock-down", "")
		s.refuses(first, access, renewal)
		s.manage("POST", s.userPath()+"/reset-password", `{"new_password":"`+secondPassword+`"}`)
		s.manage("PATCH", s.userPath(), s.endOfLockDown())
		s.accepts(signIn(s.name, secondPassword))
	}},
	{"reused-name", func(s *story) {
		s.shutOut("DELETE", "", "")
		s.manage("POST", "/users", fmt.Sprintf(
			`{"username":%q,"email":"%[1]s@example.org","password":%q}`, s.name, secondPassword))
		s.accepts(signIn(s.name, secondPassword))
	}},
	{"personal-keys", func(s *story) {
		s.createUser()
		s.replaceKey(s.userPath())
	}},
	{"new-client", func(s *story) {
		s.createClient()
		s.step(4, operator, "POST "+admin+"/clients", fmt.Sprintf(`{"client_id":%q,"name":"Twin"}`, s.name))
		s.refuses(clientSecret(s.name, "a-wrong-secret"))
	}},
	{"rotated-secret", func(s *story) {
		first := s.createClient()
		second := s.rotateSecret(0)
		s.refuses(first)
		s.rotateSecret(0)
		s.refuses(second)
	}},
	{"secret-in-grace", func(s *story) {
		s.createClient()
		s.rotateSecret(86400)
	}},
	{"moved-client", func(s *story) {
		secret := s.createClient()
		s.manage("PATCH", s.clientPath(), `{"allowed_ips":["192.0.2.0/24"]}`)
		s.accepts(row(s.clientPath(), "192.0.2.0/24"))
		s.refuses(secret)
	}},
	{"application", func(s *story) {
		s.manage("POST", "/clients", fmt.Sprintf(`{"client_id":%q,"name":"Shop",
			"grant_types":["authorization_code","refresh_token"],"redirect_uris":["https://shop.example/back"]}`, s.name))
		s.manage("PATCH", s.clientPath(), `{"redirect_uris":["https://moved.example/back"]}`)
		s.accepts(row(s.clientPath(), "https://moved.example/back"))
	}},
	{"service-keys", func(s *story) {
		s.createClient()
		s.replaceKey(s.clientPath())
	}},
	{"revoked-token", func(s *story) {
		secret := s.createClient()
		access, _ := s.openSession(secret)
		s.step(2, "", "POST /oauth2/revoke", strings.Replace(secret.Body, "grant_type=client_credentials", "token="+access.Token, 1))
		s.refuses(access)
	}},
	{"disabled-client", func(s *story) { s.shutOutClient("PATCH", "", `{"is_active":false}`) }},
	{"leaked-client", func(s *story) { s.shutOutClient("POST", "/lock-down", "") }},
	{"repaired-client", func(s *story) {
		leaked := s.createClient()
		s.manage("POST", s.clientPath()+"/lock-down", "")
		s.refuses(leaked)
		rotated := s.manage("POST", s.clientPath()+"/rotate-secret", `{"grace_seconds":0}`)
		s.manage("PATCH", s.clientPath(), `{"is_active":true}`)
		s.accepts(clientSecret(s.name, rotated["client_secret"]))
	}},
	{"deleted-client", func(s *story) { s.shutOutClient("DELETE", "", "") }},
}

func (s *story) shutOut(method, action, body string) {
	user := s.createUser()
	access, renewal := s.openSession(user)
	key, _ := s.createKey(s.userPath())
	s.manage(method, s.userPath()+action, body)

	clear(s.claims)
	s.refuses(user, access, renewal, key)
}

func (s *story) shutOutClient(method, action, body string) {
	secret := s.createClient()
	access, _ := s.openSession(secret)
	key, _ := s.createKey(s.clientPath())
	s.manage(method, s.clientPath()+action, body)
	s.refuses(secret, access, key)
}

func (s *story) replaceKey(owner string) {
	first, id := s.createKey(owner)
	s.manage("DELETE", owner+"/api-keys/"+id, "")
	s.refuses(first)
	s.createKey(owner)
}

func (s *story) rotateSecret(graceSeconds int) claim {
	rotated := s.manage("POST", s.clientPath()+"/rotate-secret", fmt.Sprintf(`{"grace_seconds":%d}`, graceSeconds))
	secret := clientSecret(s.name, rotated["client_secret"])
	s.accepts(secret)
	return secret
}

// load tells stories side by side, and gathers their claims.
type load struct {
	begun  atomic.Int64
	mu     sync.Mutex
	claims []claim
}

// round tells each plot once.
func (l *load) round(nodes ...*node) {
	const writers = 4
	waiting := make(chan int, len(plots))
	for i := range plots {
		waiting <- i
	}
	close(waiting)

	var running sync.WaitGroup
	for range writers {
		running.Go(func() {
			for i := range waiting {
				number := int(l.begun.Add(1))
				s := &story{node: nodes[number%len(nodes)], name: fmt.Sprint(plots[i].name, "-", number), claims: map[string]claim{}}
				plots[i].tell(s)
				l.keep(s)
			}
		})
	}
	running.Wait()
}

func (l *load) keep(s *story) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, request := range slices.Sorted(maps.Keys(s.claims)) {
		l.claims = append(l.claims, s.claims[request])
	}
}

// checkClaims sends each request once, to the nodes in turn.
func checkClaims(claims []claim, nodes ...*node) {
	for i, c := range claims {
		n := nodes[i%len(nodes)]
		status, answer := n.send(c.Token, c.Route, c.Body)
		switch {
		case isUnanswered(status):
			n.Fatalf("%s: %s is not answered: %d %s", c.Story, c.Route, status, answer)
		case c.Accepted && (status/100 != 2 || !strings.Contains(string(answer), c.Shows)):
			n.Errorf("%s: a confirmed change is lost: %s answers %d %s", c.Story, c.Route, status, answer)
		case !c.Accepted && (status/100 != 4 || status == http.StatusTooManyRequests):
			n.Errorf("%s: %s was refused, and now answers %d %s", c.Story, c.Route, status, answer)
		}
	}
}
