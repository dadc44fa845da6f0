package importmerge

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file decides whose row of a file it is. The file's reader sends a row with its UUID, or else with an ID that it
// has derived from the username. A staff number or the like is in ExternalID.

// mostHolders limits the search for the users who share an external ID, which come from different sources.
const mostHolders = 1000

// longestLineNumber is the length up to which an ID may only count the lines, with gaps or from another start than 1.
const longestLineNumber = 4

// account is an imported user. It has only the ID if the user was deleted here.
type account struct {
	iam.User
	record iam.Imported
}

func (p *partialBatch) account(id iam.ID) account {
	a := account{record: p.storedRecord(iam.ImportUser, id)}
	if a.record.Source != "" {
		a.User, _ = p.storedUser(id)
	}

	a.ID = id
	return a
}

// hadField tells whether the last import had the row's username or email, which may have been edited here since.
func (a account) hadField(field string, u *api.ImportUser) bool {
	row := fsm.ImportedUser{User: iam.User{Username: u.Username, Email: u.Email}}
	return slices.Contains(row.UnchangedFields(a.record, nil), field)
}

func (a account) hasUsernameOf(u *api.ImportUser) bool {
	return u.Username != "" && (iam.Fold(a.Username) == iam.Fold(u.Username) || a.hadField("username", u))
}

func (a account) hasAddressOf(u *api.ImportUser) bool {
	return u.Email != "" && (iam.Fold(a.Email) == iam.Fold(u.Email) || a.hadField("email", u))
}

func (a account) hasHashOf(u *api.ImportUser) bool {
	return hasHash(u) && (a.PasswordHash == u.PasswordHash || fsm.HadHash(a.record, u.PasswordHash))
}

func hasHash(u *api.ImportUser) bool { return u.PasswordHash != "" && !iam.Unusable(u.PasswordHash) }

func (a account) hasOtherHash(u *api.ImportUser) bool { return hasHash(u) && !a.hasHashOf(u) }

func (p *partialBatch) hasOtherAddress(a account, u *api.ImportUser) bool {
	isRemoved := p.sourceHas["email"] && a.Email != ""
	return (u.Email != "" || isRemoved) && !a.hasAddressOf(u)
}

// importOf returns the name of the import that has the row's person, or "". A second list finds its own people.
func (p *partialBatch) importOf(u *api.ImportUser) string {
	record := p.recordOfPerson(u)
	if record.IsInSecondList(p.source) {
		return p.source
	}
	return record.Source
}

func (p *partialBatch) recordOfPerson(u *api.ImportUser) iam.Imported {
	id, _ := iam.ParseID(u.ID)
	if a := p.account(id); a.Username != "" {
		return a.record
	}

	id, _ = p.UserIDByUsername(u.Username)
	if a := p.account(id); a.hasAddressOf(u) || a.hasHashOf(u) {
		return a.record
	}
	return iam.Imported{}
}

func (p *partialBatch) userID(words ...string) iam.ID {
	return iam.DerivedID(append([]string{p.source, "user"}, words...)...)
}

// numberedID is the ID of a new user whose row has a staff number.
func (p *partialBatch) numberedID(number string) iam.ID { return p.userID("", "number", number) }

// holdersOf returns the import's users who have an external ID. Earlier releases have read more JSON lists as Auth0's.
func (p *partialBatch) holdersOf(key string) (holders []account) {
	if key == "" {
		return nil
	}

	for _, u := range p.UsersByExternalID(key, mostHolders) {
		p.stored[u.ID] = u
		if u.ExternalID == key && p.isOwn(iam.ImportUser, u.ID) {
			holders = append(holders, p.account(u.ID))
		}
	}

	if len(holders) > 0 {
		return holders
	}
	if id := p.userID("auth0|" + key); p.isOwn(iam.ImportUser, id) {
		return []account{p.account(id)}
	}
	return nil
}

// accountByUUID returns the account of a row with a UUID. The file may have gained its UUIDs since the first import.
func (p *partialBatch) accountByUUID(u *api.ImportUser, id, byName iam.ID) iam.ID {
	if p.mayUpdate(id) {
		return id
	}
	if holders := p.holdersOf(u.ID); len(holders) > 0 {
		return holders[0].ID
	}

	byBoth := fsm.FileUserID(p.source, u.Username, cmp.Or(u.ExternalID, u.ID))
	for _, earlier := range []iam.ID{p.userID("auth0|" + u.ExternalID), p.numberedID(u.ExternalID), byName, byBoth} {
		a := p.account(earlier)
		if !createdBy(p.source, a.record) || (earlier == byName && a.ExternalID != "" && a.ExternalID != u.ExternalID) {
			continue
		}

		a.learnID(u, u.ID)
		return earlier
	}
	return id
}

// learnID gives the account the row's ID as its first external ID, so that the next import finds the user even under
// another name. Without UpdatedAt, the batch would skip the row as unchanged.
func (a account) learnID(u *api.ImportUser, uuid string) {
	if id := cmp.Or(u.ExternalID, uuid); a.ExternalID == "" && id != "" {
		u.ExternalID, u.UpdatedAt = id, a.UpdatedAt.Std()
	}
}

// accountByNumber returns the one of the holders of a row's external ID whom the row is about, or zero.
func (p *partialBatch) accountByNumber(u *api.ImportUser, holders []account, byName iam.ID) iam.ID {
	for _, a := range holders {
		if a.ID == byName || a.hasUsernameOf(u) {
			return a.ID
		}
	}

	if len(holders) != 1 {
		return iam.ID{}
	}

	// The username has changed. Without an address to confirm the ID, nothing else may speak against it.
	a := holders[0]
	namesake, _ := p.UserIDByUsername(u.Username)
	mayBeLine := p.IDsCountLines || len(u.ExternalID) <= longestLineNumber
	isInDoubt := mayBeLine || p.hasOtherAddress(a, u) || a.hasOtherHash(u) || p.isOwn(iam.ImportUser, namesake)
	if isInDoubt && !a.hasAddressOf(u) {
		return iam.ID{}
	}
	return a.ID
}

// accountByUsername returns the account of a row whose ID has found none, or zero.
func (p *partialBatch) accountByUsername(u *api.ImportUser, byName iam.ID) iam.ID {
	namesake, _ := p.UserIDByUsername(u.Username)
	rowHasID := u.ExternalID != "" && !p.IDsCountLines

	for _, id := range []iam.ID{byName, fsm.FileUserID(p.source, u.Username, u.ExternalID), namesake} {
		a := p.account(id)
		hasID := id != byName || a.ExternalID != ""

		switch {
		case !createdBy(p.source, a.record):
		case p.Recognized && p.hasOtherAddress(a, u) && a.hasOtherHash(u):
		case !hasID:
			return id
		case rowHasID || !a.hasUsernameOf(u) || (p.sourceHas["id"] && p.hasOtherAddress(a, u)):
		case id == byName || p.onConflict != api.ConflictRename || a.hasAddressOf(u):
			return id
		}
	}
	return iam.ID{}
}

// accountOf returns the ID of a row's account, which may be a new one. rivals have the row's external ID, but neither
// its username nor its address. The row may be about one of them, or from another list.
func (p *partialBatch) accountOf(u *api.ImportUser, sent iam.ID) (id iam.ID, rivals []account) {
	byName := p.userID(iam.Fold(u.Username))
	if sent != byName {
		return p.accountByUUID(u, sent, byName), nil
	}

	holders := p.holdersOf(u.ExternalID)
	if id = p.accountByNumber(u, holders, byName); !id.IsZero() {
		return id, nil
	}

	hasNumber := u.ExternalID != "" && !p.IDsCountLines
	byBoth := fsm.FileUserID(p.source, u.Username, u.ExternalID)
	if hasNumber && len(holders) > 0 {
		return byBoth, holders
	}
	if id = p.accountByUsername(u, byName); !id.IsZero() {
		return id, nil
	}

	id = byName
	if hasNumber {
		id = p.numberedID(u.ExternalID)
	}

	// An account keeps such an ID when it gets another username or number.
	a := p.account(id)
	isSomebodyElse := a.Username != "" && (!hasNumber || !a.hasUsernameOf(u))
	if isSomebodyElse || (hasNumber && p.isOwn(iam.ImportUser, byBoth)) {
		return byBoth, nil
	}
	return id, nil
}

// samePerson returns the account that any file has imported for a row's person, or zero. A name alone is not enough.
// The username needs the address or the password hash beside it, and the external ID needs the address.
func (p *partialBatch) samePerson(u *api.ImportUser, uuid string) iam.ID {
	id, isTaken := p.UserIDByUsername(u.Username)
	if !isTaken && u.ExternalID != "" && u.Email != "" {
		addressee, _ := p.UserByEmail(u.Email)
		id, isTaken = addressee.ID, addressee.ExternalID == u.ExternalID
	}
	if !isTaken || !p.mayUpdate(id) {
		return iam.ID{}
	}

	a := p.account(id)
	if (a.hasAddressOf(u) || a.hasHashOf(u)) && !p.hasOtherID(a, u, uuid) {
		return id
	}

	if a.record.Source != p.source {
		p.earlierImport = a.record.Source
	}
	return iam.ID{}
}

// hasOtherID tells whether a row is about somebody who has inherited the account's names. uuid is the row's, or "".
func (p *partialBatch) hasOtherID(a account, u *api.ImportUser, uuid string) bool {
	theirs := cmp.Or(u.ExternalID, uuid)

	switch {
	case uuid != "" && !a.ID.IsDerived():
		return true
	case theirs == "" || a.ExternalID == "" || a.ExternalID == theirs || a.ExternalID == uuid || p.IDsCountLines:
		return false
	}
	return a.record.Source == p.source || min(len(a.ExternalID), len(theirs)) > longestLineNumber
}

// identify gives a row the ID of its account. It returns a reason if the row must be refused.
func (p *partialBatch) identify(u *api.ImportUser) (refusal string) {
	sent, err := iam.ParseID(u.ID)
	if err != nil {
		return "" // the row is refused later
	}

	uuid := ""
	if sent != p.userID(iam.Fold(u.Username)) {
		uuid = u.ID
	}

	id, rivals := p.accountOf(u, sent)
	if _, exists := p.storedUser(id); !exists {
		if known := p.samePerson(u, uuid); !known.IsZero() {
			id, rivals = known, nil
			p.account(id).learnID(u, uuid)
		}
	}

	if id != sent {
		p.sentIDs[id.String()] = u.ID
		u.ID = id.String()
	}

	// An ID that Keystone has made comes from its own list of users, which must not merge their imports.
	isListed := uuid != "" && sent.IsDerived()
	if p.isOwn(iam.ImportUser, id) {
		p.userIDs = append(p.userIDs, u.ID)
	}

	if !isListed {
		if reason := p.settleList(p.account(id), u, uuid); reason != "" {
			return reason
		}
	}
	if len(rivals) == 0 {
		return ""
	}

	// A leaver must not stay active because the row that disables them has new names.
	namesake, _ := p.UserIDByUsername(u.Username)
	for _, rival := range rivals {
		if !u.Active && p.sourceHas["is_active"] && !p.isOwn(iam.ImportUser, namesake) {
			key := fsm.ImportedKey{Kind: iam.ImportUser, ID: rival.ID}
			p.disabled = append(p.disabled, fsm.BlockedAccount{ImportedKey: key, Disabled: true})
		}
	}

	return "belongs to the user \"" + rivals[0].Username + "\" of this import, but the rest of the row doesn't fit " +
		"that user. If this is the same person, first rename the user in Keystone. If this is another list, give the " +
		"import another name. If the column only numbers the rows, ignore it with --column id="
}

// identifyUsers gives all rows the IDs of their accounts, and takes out the valid rows that can't be imported now.
func (p *partialBatch) identifyUsers(r *api.ImportRequest) {
	for i := range p.Lookup {
		if source := p.importOf(&p.Lookup[i]); source != "" {
			p.matches[source]++
		}
		p.identify(&p.Lookup[i])
	}

	p.identifyRefusedUsers(r)

	var identified []api.ImportUser
	for _, u := range r.Users {
		sent := u.ID
		reason := p.identify(&u)
		id, _ := iam.ParseID(u.ID)
		if p.uncovered[id] {
			p.uncoveredIDs = append(p.uncoveredIDs, sent)
		}

		switch {
		case reason != "":
			p.refuse(iam.ImportUser, u.ID, "id", api.RuleTaken, reason)
		case slices.Contains(p.SharedEmails, u.Email) && iam.Fold(p.account(id).Email) != iam.Fold(u.Email):
			p.refuse(iam.ImportUser, u.ID, "email", api.RuleDuplicate, "is also in another person's row")
			r.RefusedUsers = append(r.RefusedUsers, u)
		case p.MayPostpone && !p.uncovered[id] && p.needsNameOfOther(&u, id):
			p.postponed = append(p.postponed, sent)
		default:
			identified = append(identified, u)
		}
	}

	r.Users = identified
}

func (p *partialBatch) identifyRefusedUsers(r *api.ImportRequest) {
	accounts := map[string][]string{} // by the ID that was sent, which namesakes share
	for i := range r.RefusedUsers {
		u := &r.RefusedUsers[i]
		sent := u.ID
		p.identify(u) // a row that it refuses has the ID of no account
		accounts[sent] = append(accounts[sent], u.ID)
	}

	var blocked []string
	for _, sent := range r.BlockedUsers {
		if _, hasRow := accounts[sent]; !hasRow {
			u := api.ImportUser{ID: sent}
			p.identify(&u)
			blocked = append(blocked, u.ID)
		}

		blocked = append(blocked, accounts[sent]...)
		accounts[sent] = nil
	}

	r.BlockedUsers = slices.DeleteFunc(blocked, p.hasSecondListRow) // only their own import suspends them
}

// needsNameOfOther tells whether another user of a file has the row's username or address. A later row may free it.
func (p *partialBatch) needsNameOfOther(u *api.ImportUser, id iam.ID) bool {
	if a := p.account(id); a.Username == u.Username && (a.Email == u.Email || u.Email == "") {
		return false
	}

	namesake, _ := p.UserIDByUsername(u.Username)
	addressee, _ := p.UserByEmail(u.Email)

	isOther := func(holder iam.ID) bool { return holder != id && p.mayUpdate(holder) }
	return isOther(namesake) || isOther(addressee.ID)
}
