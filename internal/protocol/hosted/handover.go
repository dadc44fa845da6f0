package hosted

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web"
	"github.com/keystone-auth/keystone/web/pages"
)

// cookieHandover holds a signin.Handover until the next person signs in.
const cookieHandover = "keystone-handover"

// endBrowserSession signs the person out, and returns the log index. A shared computer also forgets them, even if their session
// has ended already and b is nil.
func (s *Site) endBrowserSession(ctx context.Context, q *Request, l signin.Logout, b *iam.Browser) (index uint64, err error) {
	s.dropCookies(q, cookiePassed)

	opened := s.opened(q)
	shared := s.isShared(q) || len(opened) > 0
	h, _ := s.SignIn.OpenHandover(s.cookie(q, cookieHandover)) // a second sign-out keeps the warnings of the first
	switch {
	case b != nil && shared:
		h, index, err = s.SignIn.HandOver(ctx, q.From, l, *b)
		opened = slices.DeleteFunc(opened, func(id iam.ID) bool { return slices.Contains(b.Clients, id) })
	case b != nil:
		_, index, err = s.SignIn.SignOut(ctx, q.From, b.UserID, b.ID)
	case s.cookie(q, cookieBrowser) != "":
		index, err = s.SignIn.AwaitSignOut(ctx)
	}

	if err != nil || !shared {
		return index, err
	}
	if err := s.SignIn.AddLeftOpen(&h, opened); err != nil {
		return 0, err
	}

	// Without cookieVisit, the URLs of unfinished sign-ins in the browser's history no longer work.
	s.dropCookies(q, cookieVisit, cookieDevice, cookieReturning, cookieRegistered, cookieWayBack, cookieAway, cookieLanguage, cookieOpened)
	s.changeCookie(q, cookieHandover, s.SignIn.SealHandover(h), 0)
	return index, nil
}

// noteTold takes an application or an identity provider off the list of those that may still have the person signed in.
func (s *Site) noteTold(q *Request, told iam.ID) {
	if h, ok := s.SignIn.OpenHandover(s.cookie(q, cookieHandover)); ok {
		h.Untold = slices.DeleteFunc(h.Untold, func(id iam.ID) bool { return id == told })
		s.changeCookie(q, cookieHandover, s.SignIn.SealHandover(h), 0)
	}
}

// signInForNextPerson is the sign-in page after a sign-out on a shared computer. It leads to the application that was in use.
func (s *Site) signInForNextPerson(q *Request) string {
	if _, home := s.SignIn.Home(q.client); home != "" {
		return with(PathLogin, fieldNext, nextApp+q.client)
	}
	return PathLogin
}

// showHandover has the sign-in page name the applications that were not told, and load signin.ProxyForget of each website. It loads
// them as images, because a chain of redirects would stop at the first website that is down.
func (s *Site) showHandover(q *Request, reply *Reply, page *pages.Sharing) (err error) {
	h, ok := s.SignIn.OpenHandover(s.cookie(q, cookieHandover))
	if !ok {
		return s.showLeftOpen(q, page)
	}

	page.SignedOut, page.Deleted = true, h.Deleted
	if page.Untold, err = s.namesOfUntold(h); err != nil {
		return err
	}

	return s.State.Read(func(r *store.Reader) error {
		for _, id := range h.Websites {
			client, _ := r.Client(id)
			for _, site := range signin.ProxySites(&client) {
				page.Forget = append(page.Forget, site.Origin+site.Prefix+signin.ProxyForget)
				reply.Policy = strings.Replace(reply.Policy, "img-src", "img-src "+site.Origin, 1)
			}
		}
		return nil
	})
}

func (s *Site) namesOfUntold(h signin.Handover) (names []string, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		for _, id := range h.Untold {
			if client, exists := r.Client(id); exists {
				names = append(names, cmp.Or(client.Name, client.ClientID))
			} else if provider, exists := r.Provider(id); exists {
				names = append(names, cmp.Or(provider.Title, provider.Name))
			}
		}
		return nil
	})
	return names, err
}

// proxyForget answers signin.ProxyForget. Proxies pass on no success, so the answer is a redirect to an image.
func (s *Site) proxyForget(p *Proxied, signedIn bool) *Reply {
	reply := redirect(s.SignIn.Issuer() + web.UI()["mark.svg"].Address())
	reply.ClearCache = !signedIn // clearCookies may have left no cookie to go by
	if !signedIn && (p.SessionCookie() != "" || p.cookie(cookieProxyShared) != "") {
		p.forgetLastPerson(reply)
		reply.Cookies = append(reply.Cookies, p.newCookie(cookieProxySession, ""), p.newCookie(cookieProxyShared, ""))
	}
	return reply
}

// beginTurnAtWebsite cleans up after a user who has left a shared computer without signing out. It does so even if the
// next user says that the computer is private.
func (s *Site) beginTurnAtWebsite(p *Proxied, reply *Reply, session iam.ID) error {
	_, shared, err := s.SignIn.SharedBrowserOf(session)
	if err != nil || (!shared && p.cookie(cookieProxyShared) == "") {
		return err
	}

	p.forgetLastPerson(reply)
	note := p.newCookie(cookieProxyShared, "")
	if shared {
		note.Value = "1"
		note.Seconds = turnSeconds
	}

	reply.Cookies = append(reply.Cookies, note)
	return nil
}

// maxForgottenCookies keeps the headers of an answer within the buffers of proxies.
const maxForgottenCookies = 40

// forgetLastPerson has the browser drop the website's cached pages and its own cookies, which may hold a session. Clear-Site-Data
// would remove the cookies of the whole domain, and with them the mark of a shared computer.
func (p *Proxied) forgetLastPerson(reply *Reply) {
	reply.ClearCache = true
	paths := []string{p.site.Prefix + "/"}
	if p.site.Prefix != "" {
		paths = append(paths, p.site.Prefix)
	}

	for _, name := range slices.Sorted(maps.Keys(p.Cookies)) {
		bare := strings.TrimPrefix(strings.TrimPrefix(name, "__Host-"), "__Secure-")
		if strings.HasPrefix(bare, cookieBrowser) || len(reply.Cookies) >= maxForgottenCookies {
			continue
		}

		for _, path := range paths {
			reply.Cookies = append(reply.Cookies, Cookie{
				Name:   name,
				Path:   path,
				Secure: strings.HasPrefix(p.site.Origin, "https://"),
			})
		}
	}
}
