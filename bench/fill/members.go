package fill

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Members is Folder for users who are in a group and use a client, both of which must exist. It returns a credential for each user: for
// an LDAP or RADIUS client an unused device password, which does not work with MS-CHAPv2, and for other clients a refresh token.
// If there are groups with the names that Team gives, the users are spread over them too.
func Members(ctx context.Context, folder string, users int, group, clientID string) (credentials []string, err error) {
	return SomeMembers(ctx, folder, users, users, group, clientID)
}

// SomeMembers is like Members, but gives credentials to only the first users. active says to how many.
func SomeMembers(ctx context.Context, folder string, users, active int, group, clientID string) (credentials []string, err error) {
	f, err := openFiller(ctx, folder, Amounts{Users: users})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.store.Close()) }()

	addCredential := f.addSession
	if err := f.store.View(func(r *store.Reader) error {
		g, hasGroup := r.GroupByName(group)
		client, hasClient := r.ClientByClientID(clientID)
		if !hasGroup || !hasClient {
			return fmt.Errorf("create the group %q and the client %q first", group, clientID)
		}
		f.groups = []iam.ID{g.ID}
		f.teams = findTeams(r)
		f.clientID = clientID
		if client.Protocol != "" {
			addCredential = f.addDevicePassword
		}
		return nil
	}); err != nil {
		return nil, err
	}

	if err := f.fill(ctx, Amounts{}); err != nil {
		return nil, err
	}
	if err := f.each(ctx, 1, markOriginsAdopted); err != nil {
		return nil, err
	}

	err = f.each(ctx, min(users, active), addCredential)
	return f.credentials, err
}

// GrantOpenID makes all sessions those of OpenID Connect, with the scopes for a profile and an email address.
func GrantOpenID(s *store.Store) error {
	_, err := s.Update(func(tx *store.Tx) error {
		for _, session := range tx.Sessions(iam.ID{}, math.MaxInt32) {
			session.Scope = []string{iam.ScopeEmail, iam.ScopeOpenID, iam.ScopeProfile}
			session.Standard = true
			tx.PutSession(session)
		}
		return nil
	})
	return err
}

// markOriginsAdopted sets a mark that a new cluster would set after ten seconds. If the cluster did so, it would empty
// the token caches during a measurement.
func markOriginsAdopted(tx *store.Tx, _ int) {
	marks := tx.RuleMarks(iam.ID{})
	marks.OriginsAdopted = true
	tx.PutRuleMarks(marks)
}

func (f *filler) addDevicePassword(tx *store.Tx, i int) {
	password, now := secret.NewDevicePassword(), iam.Now()
	digest := secret.DigestOf(password)
	f.credentials = append(f.credentials, password)
	tx.PutAPIKey(iam.APIKey{
		ID:        iam.NewID(),
		Owner:     f.users[i],
		ClientID:  f.clientID,
		Name:      "Phone",
		Digest:    digest[:],
		Device:    true,
		CreatedAt: now,
		ExpiresAt: now.Add(12 * lifetime),
		Index:     tx.Meta.Index,
	})
}
