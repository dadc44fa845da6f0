package undone

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// person is what the later rows have shown of a user of the chosen state, beyond their findings.
type person struct {
	hash         string // of the chosen password, as it was last written
	hashDate     iam.Time
	awaitsFactor bool
	lostMailbox  bool // see iam.RuleMarks.MailResetHeld
	newFactors   []iam.ID
	endedCodes   [][]byte
}

// keepsSecondFactors tells whether the user has, or must set up, another factor in place of those that ended.
func (p *person) keepsSecondFactors() bool {
	return p != nil && (p.awaitsFactor || p.lostMailbox || len(p.newFactors) > 0)
}

func (s *step) personOf(chosen iam.User) *person {
	if s.people[chosen.ID] == nil {
		s.people[chosen.ID] = &person{hash: chosen.PasswordHash, hashDate: chosen.PasswordChangedAt}
	}
	return s.people[chosen.ID]
}

func subjectOfUser(u iam.User) subject { return subject{iam.SubjectUser, u.ID, u.Username} }

func (s *step) compareUser(row store.RowChange) {
	now := decode[iam.User](s, row)
	was, existed := s.was.User(idAt(row, 0))
	if !existed {
		if row.Data != nil {
			s.newNames[now.ID] = now.Username
		}
		return
	}

	if s.noteDeletion(was.ID, row) {
		s.addStanding(subjectOfUser(was), iam.UndoneChange{Kind: iam.UndoneDeletion})
		return
	}

	s.setStanding(subjectOfUser(was), slices.Concat(s.statusChanges(was, now), s.membershipChanges(was, now)))
	s.comparePassword(was, now)
	s.compareEmail(was, now)

	if now.AwaitsFactor || s.people[was.ID] != nil {
		s.personOf(was).awaitsFactor = now.AwaitsFactor
	}
}

// noteDeletion records whether a subject of the chosen state is gone, and returns that.
func (s *step) noteDeletion(id iam.ID, row store.RowChange) bool {
	if row.Data == nil {
		s.deleted[id] = true
	} else {
		delete(s.deleted, id)
	}
	return row.Data == nil
}

// changesIf returns the changes whose conditions hold.
func changesIf(cases ...conditional) (changes []iam.UndoneChange) {
	for _, c := range cases {
		if c.holds {
			changes = append(changes, c.change)
		}
	}
	return changes
}

type conditional struct {
	holds  bool
	change iam.UndoneChange
}

func when(holds bool, kind iam.UndoneKind) conditional {
	return conditional{holds, iam.UndoneChange{Kind: kind}}
}

func (s *step) statusChanges(was, now iam.User) []iam.UndoneChange {
	// A site locks a fed user down with a block.
	blockIsLockDown := now.Blocked && (s.lockedDown[was.ID] || s.locksDown)
	lockedDown := (now.Hold == iam.HoldLockedDown && was.Hold != iam.HoldLockedDown) || blockIsLockDown
	if lockedDown {
		s.lockedDown[was.ID] = true
	}

	// A user who was disabled before the lock-down keeps that change too.
	isDisabling := func(f finding) bool { return f.Kind == iam.UndoneDisabling }
	wasDisabledFirst := slices.ContainsFunc(s.standing[was.ID], isDisabling)
	differences := iam.UserFields.Compare(&was, &now)
	disabled := (isDisabledBy(differences) || differences.Of(goName.DisabledUntil).Lost) &&
		(!lockedDown || wasDisabledFirst)

	locked := now.LockedUntil == iam.LockedByAdministrator && was.LockedUntil != iam.LockedByAdministrator
	doubts := now.Suspension.By &^ was.Suspension.By &^ iam.DoubtOfRestore
	expiry := iam.UndoneChange{Kind: iam.UndoneExpiry, Until: now.ExpiresAt}

	changes := changesIf(
		when(lockedDown, iam.UndoneLockDown),
		when(disabled, iam.UndoneDisabling),
		when(locked, iam.UndoneLock),
		when(now.Blocked && !was.Blocked && !lockedDown, iam.UndoneBlock),
		s.moveOf(was, now),
		conditional{doubts != 0, iam.UndoneChange{Kind: iam.UndoneSuspension, Doubts: doubts}},
		conditional{iam.EndsLater(was.ExpiresAt, now.ExpiresAt), expiry},
		conditional{was.Superuser && !now.Superuser, iam.UndoneChange{Kind: iam.UndoneRoleLoss, Detail: "superuser"}},
	)

	for _, d := range differences {
		cameWithMove := d.Undone == iam.UndoneOutsider && !now.Organization.IsZero()
		if d.Lost && d.Undone != "" && !cameWithMove {
			changes = append(changes, iam.UndoneChange{Kind: d.Undone})
		}
	}
	return changes
}

// isDisabledBy also counts a new hold on a user or client that was disabled already, or a source could enable it.
func isDisabledBy[R any](differences iam.Comparison[R]) bool {
	return differences.Of(goName.Active).Lost || differences.Of(goName.Hold).Lost
}

// membershipChanges leaves out the memberships that have reached the end that the chosen state knows, and those that
// went with their role or group. The latter would suspend every member, although the members have not changed.
func (s *step) membershipChanges(was, now iam.User) (changes []iam.UndoneChange) {
	for _, id := range slices.Concat(was.Roles, was.Groups) {
		before, _ := was.RecordedTerms(id)
		after, _ := now.RecordedTerms(id)
		isKept := now.IsMember(id) && !iam.EndsLater(before.Until, after.Until)
		if isKept || before.EndedAt(s.at) || (s.deleted[id] && !s.hasLost(was.ID, id)) {
			continue
		}

		change := iam.UndoneChange{Item: id, Until: after.Until}
		if role, isRole := s.was.Role(id); isRole {
			change.Kind, change.Detail = iam.UndoneRoleLoss, role.Name
		} else if group, isGroup := s.was.Group(id); isGroup && !wentWithMove(group, now) {
			change.Kind, change.Detail = iam.UndoneGroupLoss, group.Name
		} else {
			continue
		}
		changes = append(changes, change)
	}
	return changes
}

func (s *step) hasLost(account, item iam.ID) bool {
	return slices.ContainsFunc(s.standing[account], func(f finding) bool { return f.Item == item })
}

// comparePassword tells a new password from a new hash by its date, as access.Credential.Replaces does. A password that
// has become temporary ends too, because it may be known to others.
func (s *step) comparePassword(was, now iam.User) {
	becameTemporary := now.MustChangePassword && !was.WithPassedTimes(s.at).MustChangePassword
	isUnchanged := now.PasswordHash == was.PasswordHash && now.PasswordChangedAt == was.PasswordChangedAt
	if iam.Unusable(was.PasswordHash) || (isUnchanged && !becameTemporary && s.people[was.ID] == nil) {
		return
	}

	last := s.personOf(was)
	isRehash := now.PasswordChangedAt == last.hashDate && !iam.Unusable(now.PasswordHash)
	if !becameTemporary && (now.PasswordHash == last.hash || isRehash) {
		last.hash, last.hashDate = now.PasswordHash, now.PasswordChangedAt
		return
	}

	change := iam.UndoneChange{Kind: iam.UndonePassword, Slot: iam.SlotPassword, Detail: "password"}
	s.endCredential(subjectOfUser(was), change)
}

func (s *step) compareEmail(was, now iam.User) {
	isKept := iam.Fold(was.Email) == iam.Fold(now.Email) && (now.Verified || !was.Verified)
	if was.Email == "" || isKept {
		s.keepCredential(iam.SlotEmail, was.ID, iam.ID{})
		return
	}

	change := iam.UndoneChange{Kind: iam.UndoneEmail, Slot: iam.SlotEmail, Detail: "email address"}
	s.endCredential(subjectOfUser(was), change)
}

// compareOwned notes that a credential with a row of its own has ended, or is back.
func (s *step) compareOwned(slot iam.CredentialSlot, owner, item iam.ID, isKept bool, detail string) {
	if isKept {
		s.keepCredential(slot, owner, item)
		return
	}

	change := iam.UndoneChange{Kind: iam.UndoneCredential, Slot: slot, Item: item, Detail: detail}
	if u, isUser := s.was.User(owner); isUser {
		s.endCredential(subjectOfUser(u), change)
	} else if c, isClient := s.was.Client(owner); isClient {
		s.endCredential(subjectOfClient(c), change)
	}
}

var factorTitles = map[iam.FactorKind]string{
	iam.FactorTOTP:     "authenticator app",
	iam.FactorPasskey:  "passkey",
	iam.FactorRecovery: "recovery codes",
	iam.FactorEmail:    "codes by email",
	iam.FactorSMS:      "codes by SMS",
}

func (s *step) compareFactor(row store.RowChange) {
	owner, ownerExisted := s.was.User(idAt(row, 0))
	if !ownerExisted {
		return
	}

	now := decode[iam.Factor](s, row)
	was, existed := s.was.Factor(owner.ID, idAt(row, 1))
	if !existed {
		s.noteNewFactor(owner, idAt(row, 1), now)
		return
	}

	isKept := row.Data != nil && now.Phone == was.Phone && bytes.Equal(now.PublicKey, was.PublicKey)
	s.compareOwned(iam.SlotFactor, owner.ID, was.ID, isKept, factorTitles[was.Kind])
	if isKept && was.Kind == iam.FactorRecovery {
		s.compareCodes(owner, was, now)
	}
}

// noteNewFactor keeps counting a factor that went with its deleted owner, who did not give it up.
func (s *step) noteNewFactor(owner iam.User, id iam.ID, now iam.Factor) {
	p := s.personOf(owner)
	if !s.deleted[owner.ID] {
		p.newFactors = iam.Without(p.newFactors, []iam.ID{id})
	}
	if !now.ID.IsZero() && now.Kind != iam.FactorRecovery {
		p.newFactors = append(p.newFactors, id)
	}
}

func (s *step) compareCodes(owner iam.User, was, now iam.Factor) {
	p := s.personOf(owner)
	gone := slices.DeleteFunc(was.Codes, func(code []byte) bool {
		isCode := func(other []byte) bool { return bytes.Equal(code, other) }
		return slices.ContainsFunc(now.Codes, isCode) || slices.ContainsFunc(p.endedCodes, isCode)
	})
	if len(gone) == 0 {
		return
	}

	p.endedCodes = append(p.endedCodes, gone...)
	s.endCredential(subjectOfUser(owner), iam.UndoneChange{
		Kind:   iam.UndoneCodeUse,
		Slot:   iam.SlotRecoveryCodes,
		Item:   was.ID,
		Codes:  gone,
		Detail: "recovery code",
	})
}

func (s *step) compareMarks(row store.RowChange) {
	owner, existed := s.was.User(idAt(row, 0))
	if !existed || row.Data == nil {
		return
	}

	if marks := decode[iam.RuleMarks](s, row); marks.MailResetHeld || s.people[owner.ID] != nil {
		s.personOf(owner).lostMailbox = marks.MailResetHeld
	}
}

func (s *step) compareLink(row store.RowChange) {
	was, existed := s.was.Link(idAt(row, 0), idAt(row, 1))
	if !existed {
		return
	}

	provider, _ := s.was.Provider(was.Provider)
	now := decode[iam.Link](s, row)
	isKept := now.Subject == was.Subject && (was.Excluded || !now.Excluded)
	s.compareOwned(iam.SlotLink, was.User, was.Provider, isKept, "connected account at "+provider.Name)
}

func (s *step) compareSSHKey(row store.RowChange) {
	if was, existed := s.was.SSHKey(idAt(row, 0), idAt(row, 1)); existed {
		s.compareOwned(iam.SlotSSHKey, was.User, was.ID, row.Data != nil, "SSH key "+was.Name)
	}
}

// compareConsent leaves out a consent that has expired, or whose client is gone.
func (s *step) compareConsent(row store.RowChange) {
	was, existed := s.was.Consent(idAt(row, 0), idAt(row, 1))
	application, _ := s.was.Client(was.Client)
	if !existed || was.ExpiresAt <= s.at || application.ID.IsZero() || s.deleted[application.ID] {
		return
	}

	now := decode[iam.Consent](s, row)
	isWithdrawn := func(scope string) bool { return !slices.Contains(now.Scopes, scope) }
	isKept := row.Data != nil && !slices.ContainsFunc(was.Scopes, isWithdrawn)
	s.compareOwned(iam.SlotConsent, was.User, was.Client, isKept, "consent for "+application.ClientID)
}

func (s *step) compareAPIKey(row store.RowChange) {
	was, existed := s.was.APIKey(idAt(row, 0))
	if !existed {
		s.noteLaterKey(row)
	}
	if !existed || was.SSH != nil || hasEnded(s.was, was, s.at) {
		return
	}
	if application, _ := s.was.ClientByClientID(was.ClientID); s.deleted[application.ID] {
		return // the application's suspension covers the key
	}

	now := decode[iam.APIKey](s, row)
	isNewlyPaused := was.PausedSince == 0 && now.PausedSince != 0
	isKept := row.Data != nil && !isNewlyPaused && now.Rotated == was.Rotated // a rotation ends the key too
	s.compareOwned(iam.SlotAPIKey, was.Owner, was.ID, isKept, titleOfKey(was))
}

// compareStoredAPIKeys finds the keys that a rule has ended, such as the revocation of everything after a theft.
func (s *step) compareStoredAPIKeys(now *store.Reader) {
	shutsOut := func(f finding) bool { return f.Suspends() && f.Kind != iam.UndoneScopeLoss }

	for _, was := range s.was.AllAPIKeys() {
		k, isStored := now.APIKey(was.ID)
		if !isStored || was.SSH != nil || !hasEnded(now, k, s.at) || hasEnded(s.was, was, s.at) {
			continue
		}

		// Confirming the application's change ends the key again.
		application, _ := s.was.ClientByClientID(was.ClientID)
		if !slices.ContainsFunc(s.standing[application.ID], shutsOut) {
			s.compareOwned(iam.SlotAPIKey, was.Owner, was.ID, false, titleOfKey(was))
		}
	}
}

func titleOfKey(k iam.APIKey) string {
	if k.Device {
		return "device password " + k.Name
	}
	return "API key " + k.Name
}

func hasEnded(r *store.Reader, k iam.APIKey, at iam.Time) bool {
	return access.APIKeyEnded(access.Moment{State: r, Now: at}, k)
}
