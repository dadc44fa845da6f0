package hosted

import (
	"bytes"
	"compress/flate"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/web/pages"
)

// An outcome is encrypted twice: under the cluster secret, so that every node can open it and nobody can forge one, and
// under a random key in a cookie. The page that shows it deletes the cookie. After that, the address in the history or
// in a proxy's log is of no use to anybody. A browser without cookies has no session and gets no keys, so its outcome
// just expires.

const (
	// cookieOutcome begins the name of that cookie. The rest is random, so that tabs don't overwrite each other's key.
	cookieOutcome   = "keystone-outcome-"
	outcomeLifetime = 2 * time.Minute

	// maxRedirect is what the address and the cookies of a redirect may use of the 4 KiB that nginx allows its headers.
	maxRedirect = 3400

	// sameRequest stands for the application's request, which the address has already. JSON never contains it.
	sameRequest = "\x01"
)

// compressors is a pool, because each one needs a megabyte, and refusing a flood of forms must stay cheap.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid
	return w
}}

// sealOutcome returns the address with the outcome in it, and the cookies of the redirect.
func (s *Site) sealOutcome(q *Request, o outcome, address url.URL, cookies []Cookie) (string, []Cookie) {
	request := address.Query().Get(fieldRequest)
	text, _ := json.Marshal(o) // its fields are JSON already, or plain values
	if request != "" {
		text = bytes.ReplaceAll(text, []byte(request), []byte(sameRequest))
	}

	var slot, key, session string
	if q.keepsCookies {
		slot = strings.ToLower(rand.Text()[:2])
		key = rand.Text()
		session = s.sessionAfter(q, cookies)
		cookies = append(slices.Clip(cookies), s.ownCookie(cookieOutcome+slot, key, int(outcomeLifetime.Seconds())))
	}

	inner := secret.SealUnder(key, fieldOutcome, compress(text))
	sealed := s.Login.Web.Seal(fieldOutcome, inner, []byte(session+" "+request), s.Now())
	return withParameter(address.String(), fieldOutcome, slot+"."+sealed), cookies
}

// sessionAfter returns the session cookie that the browser will have after these changes.
func (s *Site) sessionAfter(q *Request, changes []Cookie) string {
	name := s.ownCookie(cookieBrowser, "", 0).Name
	session := q.Cookies[name]
	for _, c := range changes {
		if c.Name == name {
			session = c.Value
		}
	}
	return session
}

// openOutcome returns nil if the outcome has been shown, is too old, or belongs to another browser or session.
func (s *Site) openOutcome(q *Request) *outcome {
	var o outcome
	var key, session string
	slot, sealed, _ := strings.Cut(q.Query.Get(fieldOutcome), ".")
	if slot != "" {
		o.cookie = cookieOutcome + slot
		key = s.cookie(q, o.cookie)
		session = s.cookie(q, cookieBrowser)
	}

	request := q.Query.Get(fieldRequest)
	inner, ok := s.Login.Web.Open(fieldOutcome, sealed, []byte(session+" "+request), s.Now())
	if !ok {
		return nil
	}

	compressed, err := secret.OpenUnder(key, fieldOutcome, inner)
	if err != nil {
		return nil
	}

	text, err := io.ReadAll(flate.NewReader(bytes.NewReader(compressed)))
	text = bytes.ReplaceAll(text, []byte(sameRequest), []byte(request))
	if err != nil || json.Unmarshal(text, &o) != nil || o.Until < s.Now() {
		return nil
	}
	return &o
}

func compress(text []byte) []byte {
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)

	var compressed bytes.Buffer
	w.Reset(&compressed)
	_, _ = w.Write(text) // a buffer never fails
	_ = w.Close()
	return compressed.Bytes()
}

func fitsInRedirect(location string, cookies []Cookie) bool {
	size := len(location)
	for _, c := range cookies {
		size += len("Set-Cookie: \r\n") + len(c.Header())
	}
	return size <= maxRedirect
}

// withoutQR leaves out a page's QR code, which is large, and which withQR can draw again.
func withoutQR(p pages.Page) pages.Page {
	p, _ = replaceQR(p, func(string) (qr mfa.QR, _ error) { return qr, nil })
	return p
}

func withQR(p pages.Page) (pages.Page, error) { return replaceQR(p, mfa.NewQR) }

func replaceQR(p pages.Page, draw func(text string) (mfa.QR, error)) (pages.Page, error) {
	switch p := p.(type) {
	case pages.SetUpFactor:
		qr, err := draw(p.URI)
		p.QR = pages.QR(qr)
		return p, err
	case pages.Slip:
		qr, err := draw(p.URL)
		p.QRSize, p.QRPath = qr.Size, qr.Path
		return p, err
	case pages.PasswordLink:
		qr, err := draw(p.URL)
		p.QRSize, p.QRPath = qr.Size, qr.Path
		return p, err
	}
	return p, nil
}
