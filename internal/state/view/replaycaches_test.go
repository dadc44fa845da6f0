package view

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Only the first rows of each table get cached answers, which keeps a replay quick.
const replayedUsers, replayedClients, replayedSessions, replayedScopes = 5, 2, 14, 24

// warmCaches has the answers that a view has given since it last outdated them. The recorded logs have no usable signing
// keys, so it keeps the entries of tokens and API keys itself, and asks the view whether they are current.
type warmCaches struct {
	store  *store.Store
	view   *View
	report func(cache, cached, fresh string)

	table   *verified // a new one means that the view has dropped all answers
	tokens  map[string]*remembered
	keys    map[secret.Digest]*knownKey
	cookies map[iam.ID]string // the client_id of each session
}

// compareAndRefill compares each answer that is still current with a new view's, and then caches the missing answers.
func (w *warmCaches) compareAndRefill(now iam.Time) error {
	if table := w.view.memory.Load().verified; table != w.table {
		w.table = table
		w.tokens = map[string]*remembered{}
		w.keys = map[secret.Digest]*knownKey{}
		w.cookies = map[iam.ID]string{}
	}

	fresh, err := newViewWithoutKeys(w.store)
	if err != nil {
		return err
	}

	w.compareTokens(fresh, now)
	w.compareKeys(fresh, now)
	w.compareCookies(fresh, now)

	var users []iam.User
	var clients []iam.Client
	var scopes []string
	var keys []iam.APIKey
	if err := w.store.View(func(r *store.Reader) error {
		users = r.Users(iam.ID{}, replayedUsers)
		clients = r.Clients(iam.ID{}, replayedClients)
		scopes = r.EveryScope()
		for _, u := range users {
			keys = append(keys, r.APIKeysOf(u.ID)...)
		}
		return nil
	}); err != nil {
		return err
	}

	scopes = slices.Concat(scopes[:min(len(scopes), replayedScopes)], []string{"openid", "profile", "email", "groups"})
	for _, u := range users {
		w.cacheTokens(u, clients, scopes, now)
		w.compareAndCacheAdmissions(fresh, u, clients, now)
	}
	w.cacheKeys(keys, now)

	if err := w.signInToWebsites(users, clients, now); err != nil {
		return err
	}
	return w.cacheCookies(now)
}

func newViewWithoutKeys(s *store.Store) (*View, error) {
	v := &View{Config: Config{Bytes: 1 << 16, Remembered: 16}}
	m := newMemory(s, v.Config)
	err := s.View(func(r *store.Reader) error {
		r.EachHot(func(row any) {
			if _, isKey := row.(iam.Key); !isKey {
				m.take(store.Change{Row: row})
			}
		})
		return nil
	})

	m.inForce = m.settings.Over(v.Own)
	m.admissions = newAdmissions()
	v.memory.Store(m)
	return v, err
}

func (w *warmCaches) compareTokens(fresh *View, now iam.Time) {
	m := w.view.memory.Load()
	for name, cached := range w.tokens {
		if !m.current(cached) || m.over(cached, now) {
			delete(w.tokens, name)
			continue
		}

		issued := cached.details.claims
		issued.Scope = cached.details.scope
		issued.ExpiresAt = cached.details.expires

		answer := "inactive"
		if assessed := assessClaims(fresh.memory.Load(), issued, now); assessed != nil {
			answer = assessed.text
		}
		w.report("token", cached.text, answer)
	}
}

// cacheTokens gives a person a token without a client, and one through each client.
func (w *warmCaches) cacheTokens(u iam.User, clients []iam.Client, scopes []string, now iam.Time) {
	m := w.view.memory.Load()
	for _, c := range append([]iam.Client{{}}, clients...) {
		name := u.ID.String() + c.ClientID
		if w.tokens[name] != nil {
			continue
		}

		issued := token.Claims{
			Type:             token.TypeAccess,
			Subject:          u.ID.String(),
			Audience:         []string{"orders"},
			Scope:            scopes,
			MoreRoles:        true,
			Proven:           true,
			SessionID:        iam.ID{0: 0xee, 15: 0xee},
			IssuedAt:         now.Unix(),
			ExpiresAt:        now.Add(24 * time.Hour).Unix(),
			Epoch:            m.epoch.Number,
			ClientID:         c.ClientID,
			ClientGeneration: c.Generation,
		}
		if assessed := assessClaims(m, issued, now); assessed != nil {
			w.tokens[name] = assessed
		}
	}
}

// assessClaims returns the cache entry of a person's token, or nil if the token is inactive.
func assessClaims(m *memory, issued token.Claims, now iam.Time) *remembered {
	user, _ := iam.ParseID(issued.Subject)
	t := &remembered{
		slot:    m.rights.slotOf(user),
		details: &details{claims: issued, scope: issued.Scope, expires: issued.ExpiresAt},
	}
	if ok, _ := m.assess(t, nil, now); !ok || m.over(t, now) {
		return nil
	}
	return t
}

func (w *warmCaches) compareKeys(fresh *View, now iam.Time) {
	m := w.view.memory.Load()
	for digest, cached := range w.keys {
		if cached.stamp != m.rights.stamp(cached.slot) || now.Unix() >= cached.about.expires {
			delete(w.keys, digest)
			continue
		}

		answer := "inactive"
		if assessed := fresh.memory.Load().assessKey(digest, now); assessed != nil {
			answer = string(assessed.answer)
		}
		w.report("API key", string(cached.answer), answer)
	}
}

func (w *warmCaches) cacheKeys(keys []iam.APIKey, now iam.Time) {
	for _, k := range keys[:min(len(keys), replayedUsers)] {
		if len(k.Digest) != len(secret.Digest{}) || w.keys[secret.Digest(k.Digest)] != nil {
			continue
		}
		if assessed := w.view.memory.Load().assessKey(secret.Digest(k.Digest), now); assessed != nil {
			w.keys[secret.Digest(k.Digest)] = assessed
		}
	}
}

func (w *warmCaches) compareAndCacheAdmissions(fresh *View, u iam.User, clients []iam.Client, now iam.Time) {
	if w.tokens[u.ID.String()] == nil { // an application's rules are only asked about an active token
		return
	}

	for _, c := range clients {
		app, _ := w.view.Client(c.ClientID)
		for _, acr := range []string{iam.ACRPassword, iam.ACRSecondFactor} {
			claims := &token.Claims{Subject: u.ID.String(), ACR: acr}
			key := visitOf(claims.Subject, app, claims)
			if cached, isCached := w.view.decideVisit(w.view.memory.Load(), app, key, nil, now, false); isCached {
				w.report("admission", strconv.FormatBool(cached), strconv.FormatBool(fresh.Admits(app, claims, now)))
			}
			w.view.Admits(app, claims, now)
		}
	}
}

func (w *warmCaches) compareCookies(fresh *View, now iam.Time) {
	for session, clientID := range w.cookies {
		cached := w.view.KnownCookie(&iam.Client{ClientID: clientID}, session.String(), now)
		if cached == nil {
			delete(w.cookies, session)
			continue
		}

		var answer *token.Claims
		_ = w.store.View(func(r *store.Reader) error {
			answer, _ = admitVisitor(fresh, r, session, now)
			return nil
		})
		w.report("cookie", fmt.Sprintf("%+v", cached), fmt.Sprintf("%+v", answer))
	}
}

func (w *warmCaches) cacheCookies(now iam.Time) error {
	return w.store.View(func(r *store.Reader) error {
		for _, s := range r.Sessions(iam.ID{}, replayedSessions) {
			if _, isCached := w.cookies[s.ID]; isCached || s.ClientID == "" {
				continue
			}

			check := w.view.BeginCookieCheck(s.UserID, s.ClientID)
			if claims, until := admitVisitor(w.view, r, s.ID, now); claims != nil && until > now {
				check.Keep(s.ID.String(), claims, until, now)
				w.cookies[s.ID] = s.ClientID
			}
		}
		return nil
	})
}

// signInToWebsites gives each person a session at each client that admits them, because few logs open such sessions.
func (w *warmCaches) signInToWebsites(users []iam.User, clients []iam.Client, now iam.Time) error {
	changes, err := w.store.Update(func(tx *store.Tx) error {
		for i, u := range users {
			for _, c := range clients {
				signInToWebsite(tx, u, c, []string{iam.ACRPassword, iam.ACRSecondFactor}[i%2], now)
			}
		}
		return nil
	})

	w.view.Commit(changes)
	return err
}

func signInToWebsite(tx *store.Tx, u iam.User, c iam.Client, acr string, now iam.Time) {
	const tokenID = "replay"
	isSignedIn := func(s iam.Session) bool { return s.ClientID == c.ClientID && s.TokenID == tokenID }
	if c.ThirdParty || slices.ContainsFunc(tx.SessionsOf(u.ID, 20), isSignedIn) {
		return
	}

	digest := func(purpose string) []byte {
		sum := secret.DigestOf(fmt.Sprint(purpose, u.ID, c.ClientID, tx.Meta.Index))
		return sum[:]
	}
	end := now.Add(400 * 24 * time.Hour)
	browser := iam.Browser{
		ID:        iam.ID(digest("browser")),
		UserID:    u.ID,
		Secret:    digest("secret"),
		ExpiresAt: end,
		EndsAt:    end,
		Index:     tx.Meta.Index,
		ACR:       iam.ACRPassword,
	}
	session := iam.Session{
		ID:          iam.ID(digest("session")),
		UserID:      u.ID,
		ClientID:    c.ClientID,
		Browser:     browser.ID,
		Family:      digest("family"),
		Refresh:     digest("refresh"),
		ProxyCookie: digest("cookie"),
		TokenID:     tokenID,
		ExpiresAt:   end,
		Index:       tx.Meta.Index,
		ACR:         acr,
	}

	moment := access.Moment{State: &tx.Reader, Now: now}
	if access.Admit(moment, access.InSession(&tx.Reader, session)) == access.Admitted {
		tx.PutBrowser(browser)
		tx.PutSession(session)
	}
}

// admitVisitor reads what oauth.Service.admitVisitor reads, which this package can't import. It returns the claims of a
// cookie, or nil, and until when they may be cached.
func admitVisitor(v *View, r *store.Reader, id iam.ID, now iam.Time) (*token.Claims, iam.Time) {
	r.SetNow(now)
	session, isOpen := r.Session(id)
	browser, isSignedIn := r.Browser(session.Browser)
	if !isOpen || !isSignedIn || browser.ExpiresAt <= now || session.ExpiresAt <= now {
		return nil, 0
	}

	moment := access.Moment{State: r, Now: now, Settings: v.Settings}
	entry := access.InSession(r, session)
	if entry.Client == nil || entry.Client.ThirdParty || access.Admit(moment, entry) != access.Admitted {
		return nil, 0
	}

	subject := access.Resolve(r, entry.User)
	scope, _ := access.GrantScope(r, &subject, entry.Client, nil)
	claims := &token.Claims{
		Subject:  session.UserID.String(),
		ClientID: session.ClientID,
		Scope:    scope,
		Audience: access.Audiences(v.Settings(), entry.Client),
		AuthTime: session.AuthTime.Unix(),
		ACR:      session.ACR,
		AMR:      session.AMR,
	}
	v.DescribePerson(r, claims, &subject)

	if browser.Shared {
		return claims, 0
	}
	return claims, min(session.ExpiresAt, browser.ExpiresAt, nextRuleChange(r, entry, now))
}

// nextRuleChange returns the first instant at which an admitted person may lose something although no row is written.
func nextRuleChange(r *store.Reader, entry access.Entry, now iam.Time) iam.Time {
	settings, _ := r.Settings()
	ends := []iam.Time{entry.LapsesAt(r), entry.User.ExpiresAt, entry.User.NextMembershipEnd(now), settings.GracePeriodEnd(now)}
	if access.EndsWithFeed(r, entry.User, entry.Client) {
		term, _ := r.FeedTerm()
		ends = append(ends, term.ValidUntil)
	}
	return slices.Min(slices.DeleteFunc(ends, func(end iam.Time) bool { return end == 0 }))
}
