package undone

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var goName = iam.GoName

func subjectOfClient(c iam.Client) subject { return subject{iam.SubjectClient, c.ID, c.ClientID} }

func (s *step) compareClient(row store.RowChange) {
	was, existed := s.was.Client(idAt(row, 0))
	if !existed {
		return
	}

	about := subjectOfClient(was)
	if s.noteDeletion(was.ID, row) {
		s.addStanding(about, iam.UndoneChange{Kind: iam.UndoneDeletion})
		return
	}

	now := decode[iam.Client](s, row)
	changed := iam.ClientFields.Compare(&was, &now)
	lockedDown := isLockedDown(now) && !isLockedDown(was)
	if lockedDown {
		s.lockedDown[was.ID] = true
	}

	s.setStanding(about, slices.Concat(
		changesIf(
			when(lockedDown, iam.UndoneLockDown),
			when(isDisabledBy(changed) && !lockedDown, iam.UndoneDisabling),
		),
		s.scopeChanges(was, now),
		narrowing(narrowedRules(changed)...),
	))

	// The secret stays in the row of a locked-down client, but never works again.
	for _, credential := range []struct {
		hasEnded bool
		slot     iam.CredentialSlot
		detail   string
	}{
		{hasSecret(was) && (lockedDown || s.losesSecret(was, now)), iam.SlotClientSecret, "client secret"},
		{losesKeys(was, now, changed), iam.SlotClientKeys, "keys, certificates or workload identity"},
		{changed.Of(goName.ManageDigest).Lost, iam.SlotRegistrationToken, "registration token"},
	} {
		if credential.hasEnded {
			s.endCredential(about, iam.UndoneChange{Kind: iam.UndoneSecret, Slot: credential.slot, Detail: credential.detail})
		}
	}
}

func isLockedDown(c iam.Client) bool { return c.Hold == iam.HoldLockedDown || c.SiteLock != 0 }

func (s *step) scopeChanges(was, now iam.Client) (changes []iam.UndoneChange) {
	if was.Trusted && !now.Trusted {
		changes = append(changes, iam.UndoneChange{Kind: iam.UndoneScopeLoss, Detail: "trusted"})
	}

	for _, id := range iam.Without(was.Scopes, now.Scopes) {
		if scope, exists := s.was.Scope(id); exists && (!s.deleted[id] || s.hasLost(was.ID, id)) {
			changes = append(changes, iam.UndoneChange{Kind: iam.UndoneScopeLoss, Item: id, Detail: scope.Name})
		}
	}
	return changes
}

// narrowedRules names the fields that let a client or its users do less, unless they have changes of their own.
func narrowedRules(changed iam.Comparison[iam.Client]) []string {
	return slices.DeleteFunc(slices.Clone(changed), func(d iam.Difference[iam.Client]) bool {
		hasOwnChange := d.Go == goName.Active || d.Go == goName.Scopes || d.Go == goName.Trusted ||
			d.Is.Direction == iam.IsCredential
		return !d.Lost || hasOwnChange
	}).Names()
}

// narrowing returns one change that names what was narrowed, or none if there are no words.
func narrowing(words ...string) []iam.UndoneChange {
	if len(words) == 0 {
		return nil
	}
	return []iam.UndoneChange{{Kind: iam.UndoneNarrowing, Detail: strings.Join(words, ", ")}}
}

func loses[T comparable](was, now []T) bool { return len(iam.Without(was, now)) > 0 }

func hasSecret(c iam.Client) bool {
	return c.SecretHash != "" || (len(c.SecretDigest) > 0 && !bytes.Equal(c.SecretDigest, iam.NoSecret))
}

// losesSecret also counts a secret that is replaced with a grace period, which the restore would make endless.
func (s *step) losesSecret(was, now iam.Client) bool {
	isReplaced := !bytes.Equal(was.SecretDigest, now.SecretDigest) || was.SecretHash != now.SecretHash
	graceIsCut := was.GraceEnd() > s.at && now.GraceEnd() < was.GraceEnd()
	return isReplaced || graceIsCut || (was.AuthMethod() == iam.AuthBasic && now.AuthMethod() != iam.AuthBasic)
}

func losesKeys(was, now iam.Client, changed iam.Comparison[iam.Client]) bool {
	isLost := func(field string) bool { return changed.Of(field).Lost }
	proofs := []string{goName.Workload, goName.CertThumbprints, goName.KeysURI, goName.CertName}
	return slices.ContainsFunc(proofs, isLost) ||
		(isLost(goName.Keys) && loses(was.PublicKeys(), now.PublicKeys())) ||
		loses(was.RADIUSSettings().Certificates, now.RADIUSSettings().Certificates)
}
