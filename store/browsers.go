package store

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has the rows behind the hosted pages: browser sessions, spent codes, consents and logout notices.

// Browser returns the browser session with that id.
func (r *Reader) Browser(id iam.ID) (iam.Browser, bool) {
	b, ok := browsers.get(r, id[:])
	return kept(b, ok && r.sieve().browser(&b))
}

// BrowsersOf returns up to most browser sessions of the user, oldest first.
func (r *Reader) BrowsersOf(user iam.ID, most int) []iam.Browser {
	return only(browsers.under(r, "browsers_by_user", user[:], most), r.sieve().browser)
}

// BrowsersBySAML returns up to most browser sessions that a SAML identity provider has started for that name ID.
func (r *Reader) BrowsersBySAML(provider iam.ID, nameID string, most int) []iam.Browser {
	return only(browsers.under(r, "browsers_by_saml", samlName(provider, nameID)[0], most), r.sieve().browser)
}

// HasBrowsers reports whether the user has at least that many browser sessions, counting ended ones that are not
// removed yet.
func (r *Reader) HasBrowsers(user iam.ID, least int) bool {
	return r.leads("browsers_by_user", user[:], least)
}

// SpentCode returns the record of an authorization code that was already exchanged.
func (r *Reader) SpentCode(digest []byte) (iam.SpentCode, bool) { return codes.get(r, digest) }

// Consent returns the user's consent for a client. client is the id of the client's row.
func (r *Reader) Consent(user, client iam.ID) (iam.Consent, bool) {
	return consents.get(r, pair(user, client))
}

// ConsentsOf returns up to most consents of the user.
func (r *Reader) ConsentsOf(user iam.ID, most int) []iam.Consent {
	return rowsOfOwner(r, &consents, user, most)
}

// rowsOfOwner returns up to most rows whose key begins with the owner's id.
func rowsOfOwner[V any](r *Reader, t *table[V], owner iam.ID, most int) (all []V) {
	c := r.bucket(t.bucket).cursor()
	for k, data := c.Seek(owner[:]); k != nil && bytes.HasPrefix(k, owner[:]) && len(all) < most; k, data = c.Next() {
		if row, ok := t.read(r, data); ok {
			all = append(all, row)
		}
	}
	return all
}

// LogoutNotice returns the notice with that key.
func (r *Reader) LogoutNotice(key iam.NoticeKey) (iam.LogoutNotice, bool) {
	return notices.get(r, pair(key.Client, key.SID))
}

// ClientsToNotify returns the row ids of the clients that have logout notices, whether these are due or not.
func (r *Reader) ClientsToNotify() (clients []iam.ID) {
	c := r.bucket(notices.bucket).cursor()
	for k, _ := c.First(); k != nil; {
		client := iam.ID(k[:len(iam.ID{})])
		clients = append(clients, client)
		last := bytes.Repeat([]byte{0xff}, len(k)) // sorts after all notices of this client
		copy(last, client[:])
		k, _ = c.Seek(append(last, 0))
	}
	return clients
}

// DueNotices returns up to most of a client's notices that are due before that time, the earliest first. client is the
// id of the client's row.
func (r *Reader) DueNotices(client iam.ID, before iam.Time, most int) []iam.LogoutNotice {
	return rowsDueBefore(r, &notices, "notices_by_next", client[:], before, most)
}

// rowsDueBefore returns up to most rows whose time in an index is earlier than before. prefix is the part of the index
// key that precedes the time.
func rowsDueBefore[V any](r *Reader, t *table[V], index string, prefix []byte, before iam.Time, most int) (rows []V) {
	end := append(bytes.Clone(prefix), timeKey(before)...)
	c := r.bucket(index).cursor()
	for k, key := c.Seek(prefix); k != nil && bytes.Compare(k[:len(end)], end) < 0 && len(rows) < most; k, key = c.Next() {
		if row, ok := t.get(r, key); ok {
			rows = append(rows, row)
		}
	}
	return rows
}

// Look returns the appearance of the hosted pages for a client's row id. The zero id selects the default.
func (r *Reader) Look(client iam.ID) (iam.Look, bool) { return looks.get(r, client[:]) }

// DeviceRequest returns the request of a device with that id.
func (r *Reader) DeviceRequest(id iam.ID) (iam.DeviceRequest, bool) { return devices.get(r, id[:]) }

// DeviceRequestByCode returns the request of a device whose user code has that SHA-256.
func (r *Reader) DeviceRequestByCode(digest []byte) (iam.DeviceRequest, bool) {
	return devices.by(r, "devices_by_code", digest)
}

// PutBrowser writes a browser session.
func (tx *Tx) PutBrowser(b iam.Browser) { browsers.put(tx, b) }

// DeleteBrowser removes a browser session.
func (tx *Tx) DeleteBrowser(id iam.ID) { browsers.remove(tx, id[:]) }

// PutSpentCode remembers that a code was exchanged.
func (tx *Tx) PutSpentCode(c iam.SpentCode) { codes.put(tx, c) }

// PutConsent writes a user's consent for a client.
func (tx *Tx) PutConsent(c iam.Consent) { consents.put(tx, c) }

// DeleteConsent removes a user's consent for a client.
func (tx *Tx) DeleteConsent(user, client iam.ID) { consents.remove(tx, pair(user, client)) }

// PutLook writes the appearance of the hosted pages for a client.
func (tx *Tx) PutLook(l iam.Look) { looks.put(tx, l) }

// DeleteLook resets a client's hosted pages to the default appearance.
func (tx *Tx) DeleteLook(client iam.ID) { looks.remove(tx, client[:]) }

// NoticeCount is how many notices are waiting.
func (tx *Tx) NoticeCount() int { return int(tx.Meta.Rows[notices.bucket]) }

// PutLogoutNotice writes a notice.
func (tx *Tx) PutLogoutNotice(n iam.LogoutNotice) { notices.put(tx, n) }

// DeleteLogoutNotice removes a notice.
func (tx *Tx) DeleteLogoutNotice(key iam.NoticeKey) { notices.remove(tx, pair(key.Client, key.SID)) }

// PutDeviceRequest writes the request of a device.
func (tx *Tx) PutDeviceRequest(d iam.DeviceRequest) { devices.put(tx, d) }

// DeleteDeviceRequest removes the request of a device.
func (tx *Tx) DeleteDeviceRequest(id iam.ID) { devices.remove(tx, id[:]) }
