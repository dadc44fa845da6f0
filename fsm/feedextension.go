package fsm

import (
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ExtendFeed postpones the deadline of a site's current feed, either with a code that the proposing node has verified,
// or in an emergency. Invariant: each kind of extension works once per feed, so no feed is used beyond its
// iam.FeedHead.LatestEnd; an emergency extension needs an expired feed and two administrators. Its value is the
// iam.FeedTerm.
type ExtendFeed struct {
	// CodeIssuedAt and CodeSeconds are what the code says.
	CodeIssuedAt iam.Time `cbor:"1,keyasint,omitempty"`
	CodeSeconds  int64    `cbor:"2,keyasint,omitempty"`
	// Administrator asks for an emergency extension, or confirms one.
	Administrator iam.ID `cbor:"3,keyasint,omitzero"`
}

// event is zero because apply writes an entry with the new deadline.
func (*ExtendFeed) event() Event { return Event{} }

// Validate implements Command.
func (c *ExtendFeed) Validate() error {
	if hasCode := c.CodeIssuedAt > 0 && c.CodeSeconds > 0; hasCode != c.Administrator.IsZero() {
		return iam.Errorf(iam.InternalError, "Keystone tried to keep a site's data valid for longer, but did not have exactly one approval: either a code or an administrator's request.")
	}
	return nil
}

func (c *ExtendFeed) apply(tx *store.Tx, m Meta) (any, error) {
	center, _ := tx.Center()
	term, _ := tx.FeedTerm()
	var err error
	switch {
	case !center.Joined():
		err = NotJoined()
	case center.Intake.Applying:
		err = iam.Errorf(iam.Conflict, "You can't postpone the expiry of the site's data now, because the site is importing new data. To check the import, run \"keystone site status\".")
	case center.Applied.Retired:
		err = iam.Errorf(iam.Conflict, "You can't keep this site's data valid for longer, because the main cluster has retired the site. A retired site is out of service for good.")
	case c.Administrator.IsZero():
		err = c.extendByCode(tx, m, center.Applied, &term)
	default:
		err = c.extendInEmergency(tx, m, center.Applied, &term)
	}

	if err != nil {
		return nil, err
	}

	tx.PutFeedTerm(term)
	return term, nil
}

func (c *ExtendFeed) extendByCode(tx *store.Tx, m Meta, head iam.FeedHead, term *iam.FeedTerm) error {
	most := int64(head.Allowance.MaxExtension() / time.Second)
	until := term.ValidUntil.Add(time.Duration(min(c.CodeSeconds, most)) * time.Second)
	switch {
	case most == 0:
		return NoExtensionAllowed()
	case c.CodeIssuedAt == term.LastCode:
		return iam.Errorf(iam.Conflict, "This code has already been used.")
	case term.Extensions.ByCode:
		return iam.Errorf(iam.Conflict, "The site has already used an extension code, and can't use another one until it gets new data. Import a new feed from the main cluster.")
	case c.CodeIssuedAt < head.Mark.AsOf:
		return iam.Errorf(iam.Conflict, "This code is out of date, because the site has received newer data since it was made. Ask the main cluster's administrator for a new code.")
	case until <= m.At:
		return errExtensionTooShort(until, m.At)
	}

	term.ValidUntil, term.LastCode, term.Extensions.ByCode = until, c.CodeIssuedAt, true
	term.Extensions.RequestedBy, term.Extensions.RequestedAt = iam.ID{}, 0
	granted(tx, m, "site.feed_extended", head.Name, []string{"until", expiryText(until)})
	return nil
}

// NoExtensionAllowed is the refusal of a code at a site whose feed allows none.
func NoExtensionAllowed() *iam.Error {
	return iam.Errorf(iam.Conflict, "Extension codes are turned off for this site. To turn them on, run \"keystone site update NAME --max-extension 14d\" at the main cluster. Then import a new feed here.")
}

func errExtensionTooShort(until, now iam.Time) error {
	return iam.Errorf(iam.Conflict, "This extension would keep the site's data valid only until %s, but the site's clock already shows %s. Nothing was changed. "+
		"Import a new data update (feed) from the main cluster, or correct the clock if it is wrong.", feedDate(until), feedDate(now))
}

func (c *ExtendFeed) extendInEmergency(tx *store.Tx, m Meta, head iam.FeedHead, term *iam.FeedTerm) error {
	until, request := term.ValidUntil.Add(head.Allowance.Emergency()), term.Extensions
	switch {
	case head.Allowance.Emergency() == 0:
		return iam.Errorf(iam.Conflict, "Emergency extensions, which keep a site working after its data expires, are turned off for this site. "+
			"To turn them on, run \"keystone site update NAME --emergency-extension 7d\" at the main cluster. Then import a new data update (feed) at this site.")
	case request.Emergency:
		return iam.Errorf(iam.Conflict, "The site has already used its emergency extension to keep its current data valid for longer. Import a new data update (feed) from the main cluster.")
	case !term.Expired(m.At):
		return iam.Errorf(iam.Conflict, "This site's copy of users and applications (its feed) is still valid until %s. An emergency extension is possible only after that time.", feedDate(term.ValidUntil))
	case until <= m.At:
		return errExtensionTooShort(until, m.At)
	case !countsInEmergency(tx, m, c.Administrator, *term):
		if u, _ := tx.User(c.Administrator); u.CreatedAt >= term.ValidUntil {
			return iam.Errorf(iam.Forbidden, "You can't request an emergency extension, because your account was created after the site's data expired. "+
				"Ask an administrator who has an older account.")
		}
		return iam.Errorf(iam.Forbidden, "You can't request an emergency extension of the site's data. You need an active account with the role \"admin\".")
	}

	waiting := request.AwaitsConfirmation(m.At) && countsInEmergency(tx, m, request.RequestedBy, *term)
	switch {
	case waiting && request.RequestedBy == c.Administrator:
		return iam.Errorf(iam.Conflict, "You have already asked to keep the site's data valid for longer. A second administrator must confirm your request with their own account.")
	case waiting:
		term.ValidUntil, term.Extensions = until, iam.FeedExtensions{ByCode: request.ByCode, Emergency: true}
		granted(tx, m, "site.emergency_extended", head.Name, []string{"until", expiryText(until), "requested_by", request.RequestedBy.String()})
	default:
		term.Extensions.RequestedBy, term.Extensions.RequestedAt = c.Administrator, m.At
		granted(tx, m, "site.emergency_requested", head.Name, []string{"until", expiryText(until)})
	}
	return nil
}

// countsInEmergency reports whether a user may request or confirm an emergency extension. Accounts that were created
// after the deadline may not, because one administrator could otherwise create the second.
func countsInEmergency(tx *store.Tx, m Meta, id iam.ID, term iam.FeedTerm) bool {
	u, _ := tx.User(id)
	return administers(tx, u) && !u.ExpiredAt(m.At) && u.CreatedAt < term.ValidUntil
}

// RecordExtensionCode notes at the center that an extension code was made. The code itself is not in the command. Invariant: a site
// that is retired or paused gets no code.
type RecordExtensionCode struct {
	Site    iam.ID `cbor:"1,keyasint"`
	Seconds int64  `cbor:"2,keyasint"`
}

// event is zero because apply writes an entry with the length of the extension.
func (*RecordExtensionCode) event() Event { return Event{} }

// Validate implements Command.
func (c *RecordExtensionCode) Validate() error {
	if c.Seconds <= 0 || c.Seconds > int64(iam.MaxFeedAge/time.Second) {
		return iam.Invalid("duration", "must be between one hour and 365 days")
	}
	return nil
}

func (c *RecordExtensionCode) apply(tx *store.Tx, m Meta) (any, error) {
	s, exists := tx.Site(c.Site)
	if !exists {
		return nil, NoSite()
	}
	if err := CheckFed(&tx.Reader, s); err != nil {
		return nil, err
	}

	granted(tx, m, "site.extension_code_created", s.ID.String(), []string{"for", (time.Duration(c.Seconds) * time.Second).String()})
	return nil, nil
}

// noteDeletedName keeps the name of a deleted user or client for the list of revocations that comes with an extension code.
func noteDeletedName(tx *store.Tx, m Meta, c store.Change) {
	if !c.Deleted {
		return
	}

	w := iam.Withdrawal{ExpiresAt: m.At.Add(iam.DeletedNameLifetime)}
	switch row := c.Row.(type) {
	case iam.User:
		w.Subject, w.DeletedKind, w.DeletedName = iam.DeletedNameID(row.ID), iam.FedKindUser, row.Username
	case iam.Client:
		w.Subject, w.DeletedKind, w.DeletedName = iam.DeletedNameID(row.ID), iam.FedKindClient, row.ClientID
	default:
		return
	}

	tx.PutWithdrawal(w)
}
