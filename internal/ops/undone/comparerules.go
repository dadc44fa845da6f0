package undone

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The changes in this file are only listed, except that a provider stays disabled. They concern many people at once,
// and are often the very mistake that the restore is meant to undo.

// setNarrowing lists what a rule has lost, or that it is gone.
func (s *step) setNarrowing(about subject, row store.RowChange, words []string) {
	if s.noteDeletion(about.id, row) {
		words = []string{"deleted"}
	}
	s.setStanding(about, narrowing(words...))
}

// lostNames describes the IDs that a list has lost.
func lostNames(was, now []iam.ID, name func(iam.ID) string) (words []string) {
	for _, id := range iam.Without(was, now) {
		words = append(words, "lost "+name(id))
	}
	return words
}

func (s *step) scopeName(id iam.ID) string {
	scope, _ := s.was.Scope(id)
	return "the scope " + scope.Name
}

func (s *step) roleName(id iam.ID) string {
	role, _ := s.was.Role(id)
	return "the role " + role.Name
}

func (s *step) groupName(id iam.ID) string {
	group, _ := s.was.Group(id)
	return "the group " + group.Name
}

func (s *step) compareScope(row store.RowChange) {
	if was, existed := s.was.Scope(idAt(row, 0)); existed {
		s.setNarrowing(subject{iam.SubjectScope, was.ID, was.Name}, row, nil)
	}
}

func (s *step) compareRole(row store.RowChange) {
	was, existed := s.was.Role(idAt(row, 0))
	if !existed {
		return
	}

	now := decode[iam.Role](s, row)
	words := lostNames(was.Scopes, now.Scopes, s.scopeName)
	if now.SecondFactor && !was.SecondFactor {
		words = append(words, "needs a second factor")
	}
	if now.Protected && !was.Protected {
		words = append(words, "is protected")
	}
	s.setNarrowing(subject{iam.SubjectRole, was.ID, was.Name}, row, words)
}

func (s *step) compareGroup(row store.RowChange) {
	was, existed := s.was.Group(idAt(row, 0))
	if !existed {
		return
	}

	now := decode[iam.Group](s, row)
	words := slices.Concat(
		lostNames(was.Roles, now.Roles, s.roleName),
		lostNames(was.Parents, now.Parents, func(id iam.ID) string { return "its place in " + s.groupName(id) }),
		lostNames(was.ManagedBy, now.ManagedBy, func(id iam.ID) string { return "the managers in " + s.groupName(id) }),
	)
	if now.Protected && !was.Protected {
		words = append(words, "is protected")
	}
	s.setNarrowing(subject{iam.SubjectGroup, was.ID, was.Name}, row, words)
}

// compareProvider keeps a disabled or deleted provider disabled, or its next answer would let its people back in.
func (s *step) compareProvider(row store.RowChange) {
	was, existed := s.was.Provider(idAt(row, 0))
	if !existed {
		return
	}

	about := subject{iam.SubjectProvider, was.ID, was.Name}
	if s.noteDeletion(was.ID, row) {
		s.addStanding(about, iam.UndoneChange{Kind: iam.UndoneDeletion})
		return
	}

	now := decode[iam.Provider](s, row)
	changes := changesIf(when(now.Disabled && !was.Disabled, iam.UndoneDisabling))
	now.Title, now.Disabled = was.Title, was.Disabled
	s.setStanding(about, append(changes, narrowing(iam.ProviderFields.Differences(&was, &now)...)...))
}

func (s *step) compareWebhook(row store.RowChange) {
	was, existed := s.was.Stream(idAt(row, 0))
	if !existed || was.Kind != iam.StreamWebhook {
		return
	}

	var words []string
	now := decode[iam.Stream](s, row)
	if now.URL != was.URL {
		words = append(words, "url")
	}
	if !bytes.Equal(now.Secret, was.Secret) {
		words = append(words, "secret")
	}
	s.setNarrowing(subject{iam.SubjectWebhook, was.ID, was.Title}, row, words)
}

// clusterPart returns the subject for something of which the cluster has one.
func clusterPart(name string) subject {
	return subject{iam.SubjectCluster, iam.DerivedID("undone", name), name}
}

func (s *step) compareSettings(row store.RowChange) {
	was, _ := s.was.Settings()
	now := decode[iam.Settings](s, row)
	names := iam.SettingsFields.Differences(&was, &now)

	change := iam.UndoneChange{Kind: iam.UndoneSettings, Detail: strings.Join(names, ", ")}
	s.setStanding(clusterPart("settings"), changesIf(conditional{len(names) > 0, change}))
}

func (s *step) noteReplacedKey(isReplaced bool, name string) {
	if isReplaced {
		s.addStanding(clusterPart(name), iam.UndoneChange{Kind: iam.UndoneKey})
	}
}

// compareSigningKey looks only at the HS256 key, because a restore replaces all others.
func (s *step) compareSigningKey(row store.RowChange) {
	was, _ := s.was.Key(string(row.Key))
	now := decode[iam.Key](s, row)
	isRetired := row.Data == nil || now.VerifyUntil != 0

	s.noteReplacedKey(was.Algorithm == "HS256" && was.VerifyUntil == 0 && isRetired, iam.SharedKeyName)
}

func (s *step) compareSAMLKey(row store.RowChange) {
	existed := slices.ContainsFunc(s.was.SAMLKeys(), func(k iam.SAMLKey) bool { return k.ID == idAt(row, 0) })
	s.noteReplacedKey(existed && row.Data == nil, "SAML signing key")
}

func (s *step) compareAuthority(row store.RowChange) {
	now := decode[iam.Authority](s, row)
	name := "certificate authority for LDAP and RADIUS"
	was, existed := s.was.Authority()
	if now.ForHTTPS {
		name = "certificate authority for HTTPS"
		was, existed = s.was.HTTPSAuthority()
	}

	s.noteReplacedKey(existed && was.KeyID != now.KeyID, name)
}

func (s *step) compareSSHAuthority(row store.RowChange) {
	was, existed := s.was.SSHAuthority()
	now := decode[iam.SSHAuthority](s, row)
	s.noteReplacedKey(existed && !bytes.Equal(was.PublicKey, now.PublicKey), "SSH authority")
}

func (s *step) compareAppCertificate(row store.RowChange) {
	was, existed := s.was.AppCertificate(idAt(row, 0))
	now := decode[iam.AppCertificate](s, row)
	isRetired := row.Data == nil || now.Retired

	s.noteReplacedKey(existed && !was.Retired && isRetired, "certificate for "+strings.Join(was.Names, ", "))
}
