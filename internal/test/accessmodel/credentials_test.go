//go:build clusters

package accessmodel

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
)

// apiSession returns one of the latest sessions whose token may write the profile, or nil.
func (q *sequence) apiSession(p *person) *holding {
	if len(p.having(func(h *holding) bool { return h.allScopes && !h.ended })) == 0 {
		q.passwordGrant(p)
	}
	all := p.having(func(h *holding) bool { return h.kind == session && h.app != q.shop && !h.ended && !p.unsettled })
	return q.oneOf(all[max(0, len(all)-3):])
}

func (q *sequence) changeFactors(p *person) {
	h := q.apiSession(p)
	switch {
	case h == nil:
	case !p.hasPasskey:
		q.addPasskey(p, h)
	case flip(q.rt, "remove"):
		err := q.send(http.MethodDelete, "/api/v1/factors/"+p.passkeyID, h.tokens.AccessToken, "", "", nil)
		if q.expect("token changes factors", q.granted(nil, err), p.mayChangeFactors(h)) {
			p.hasPasskey = false
			p.withdraw(byPasskey|byRecoveryCode, h)
		}
	default:
		added, err := q.public.WithToken(h.tokens.AccessToken).NewRecoveryCodes(q.ctx)
		if q.expect("token changes factors", q.granted(nil, err), p.mayChangeFactors(h)) {
			p.recoveryCodes = added.RecoveryCodes
			p.withdraw(byRecoveryCode, h)
		}
	}
}

func (q *sequence) addPasskey(p *person, h *holding) {
	account := q.public.WithToken(h.tokens.AccessToken)
	options, err := account.PasskeyOptions(q.ctx)
	if !q.expect("token changes factors", q.granted(nil, err), p.mayChangeFactors(h)) {
		return
	}

	request, err := json.Marshal(options.PublicKey)
	q.must(nil, err)
	key, made := &softkey.Key{Origin: issuer, Verified: true}, api.NewPasskeyRequest{Name: "Phone"}
	answer, err := key.Create(request)
	q.must(nil, errors.Join(err, json.Unmarshal(answer, &made.Credential)))
	added, err := account.AddPasskey(q.ctx, made)
	q.must(nil, err)
	p.hasPasskey, p.passkeyAddedIn = true, h
	p.passkey, p.passkeyID, p.recoveryCodes = key, added.Factor.ID, added.RecoveryCodes
}

func (q *sequence) toggleLink(p *person) {
	h := q.signIn(p, byPassword)
	switch {
	case h == nil || p.providerOff:
	case p.linked:
		h.window.Open(issuer+"/account").Submit(`name="unlink"`, "unlink", "acme").Shows(`id="link-acme"`)
		p.linked = false
		p.withdraw(byProvider, nil)
	default:
		h.window.Open(issuer + "/account").Submit(`id="link-acme"`).Shows(`name="unlink"`)
		p.linked = true
	}
}

// replacePassword tries a request that sets a password, and tells whether it was granted.
func (q *sequence) replacePassword(p *person, request func(password string) error) bool {
	q.serial++
	next := fmt.Sprintf("Quite-Another-Phrase-%d", q.serial)
	if !q.granted(nil, request(next)) {
		return false
	}
	p.oldPassword, p.password = p.password, next
	return true
}

func (q *sequence) changePassword(p *person) {
	h := q.apiSession(p)
	if h == nil {
		return
	}

	current := pick(q.rt, "current password", p.password, p.password, p.password, p.oldPassword)
	may := current == p.password && p.hasPassword && p.origin != fromDirectory
	if q.expect("token changes the password", q.replacePassword(p, func(next string) error {
		_, err := q.public.WithToken(h.tokens.AccessToken).ChangePassword(q.ctx, current, next)
		return err
	}), may) {
		p.changePassword(h)
	}
}

// requestReset asks only where a link is due, because nothing tells when a message has failed to come.
func (q *sequence) requestReset(p *person) {
	if p.mayResetByMail() && p.mayAskForMail() {
		q.must(nil, q.public.RequestPasswordReset(q.ctx, p.email))
		q.receiveResetLink(p)
	}
}

func (p *person) mayAskForMail() bool {
	p.mails++
	return p.mails < iam.MaxTickets
}

func (q *sequence) receiveResetLink(p *person) {
	p.end(ofKind(resetLink))
	p.add(&holding{kind: resetLink, proofs: proofs{value: q.awaitMail(p, "Reset")}})
}

func (q *sequence) resetPassword(p *person, link *holding) {
	reset := q.replacePassword(p, func(next string) error { return q.public.ConfirmPasswordReset(q.ctx, link.value, next) })
	if q.expect("reset link works", reset, !link.ended && p.mayResetByMail()) {
		p.proveMailbox()
		p.hasPassword = true
		p.end(everything)
	}
}

func (q *sequence) confirmAddress(p *person) {
	if p.verified || p.disabled || p.shutOutWithProvider() || !p.mayAskForMail() {
		return
	}

	q.must(nil, q.public.RequestEmailVerification(q.ctx, p.email))
	token := q.awaitMail(p, "Confirm")
	if h := q.apiSession(p); h != nil && pick(q.rt, "by the holder", false, false, true) {
		q.must(nil, q.public.WithToken(h.tokens.AccessToken).ConfirmEmail(q.ctx, token))
		p.verified = true
		return
	}

	if confirmed := q.granted(nil, q.public.ConfirmEmail(q.ctx, token)); confirmed == p.mailboxProvesNothing() {
		q.fatalf("the address is confirmed: %t\n%s", confirmed, q.answer)
	}
	if p.proveMailbox() {
		q.checkAccessTokens()
		q.receiveResetLink(p)
	}
}
