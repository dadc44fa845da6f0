package undone

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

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
	lockedDown := isLockedDown(now) && !isLockedDown(was)
	if lockedDown {
		s.lockedDown[was.ID] = true
	}

	s.setStanding(about, slices.Concat(
		changesIf(
			when(lockedDown, iam.UndoneLockDown),
			when(isDisabledBy(iam.ClientFields.Compare(&was, &now)) && !lockedDown, iam.UndoneDisabling),
		),
		s.scopeChanges(was, now),
		narrowing(narrowedRules(was, now)...),
	))

	// The secret stays in the row of a locked-down client, but never works again.
	for _, credential := range []struct {
		hasEnded bool
		slot     iam.CredentialSlot
		detail   string
	}{
		{hasSecret(was) && (lockedDown || s.losesSecret(was, now)), iam.SlotClientSecret, "client secret"},
		{losesKeys(was, now), iam.SlotClientKeys, "keys, certificates or workload identity"},
		{losesToken(was, now), iam.SlotRegistrationToken, "registration token"},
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

// narrowedRules names the changed fields of a client, if they let it or its users do less.
func narrowedRules(was, now iam.Client) []string {
	if was.Version == now.Version { // only its counters have changed
		return nil
	}

	// These fields have changes of their own.
	now.Active, now.Scopes, now.Trusted, now.Workload = was.Active, was.Scopes, was.Trusted, was.Workload

	fewerAddresses := len(now.AllowedIPs) > 0 && (len(was.AllowedIPs) == 0 || loses(was.AllowedIPs, now.AllowedIPs))
	fewerRights := loses(was.OpenPaths, now.OpenPaths) || loses(was.ServiceRoles, now.ServiceRoles) ||
		(len(now.Routes) > 0 && iam.ChangesRoutes(&was, &now))
	otherSudoers := !was.SudoGroup.IsZero() && was.SudoGroup != now.SudoGroup
	if !iam.ClientFields.Revoke(&was, &now) && !fewerAddresses && !fewerRights && !otherSudoers {
		return nil
	}
	return iam.ClientFields.Differences(&was, &now)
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

func losesKeys(was, now iam.Client) bool {
	if was.Version == now.Version {
		return false
	}

	otherWorkload := was.Workload != nil &&
		(now.Workload == nil || loses(now.Workload.Identity(), was.Workload.Identity()))
	return otherWorkload ||
		loses(was.PublicKeys(), now.PublicKeys()) ||
		loses(was.CertThumbprints, now.CertThumbprints) ||
		loses(was.RADIUSSettings().Certificates, now.RADIUSSettings().Certificates) ||
		(was.KeysURI != "" && was.KeysURI != now.KeysURI) ||
		(was.CertName != "" && was.CertName != now.CertName)
}

func losesToken(was, now iam.Client) bool {
	return len(was.ManageDigest) > 0 && !bytes.Equal(was.ManageDigest, now.ManageDigest)
}
