package testbench

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// tokenLifetime outlasts any benchmark.
const tokenLifetime = 8 * time.Hour

// whileStopped calls use with the first node's state, and starts all nodes with the result.
func (c *Cluster) whileStopped(use func(*store.Store) error) {
	Check(c.b, c.Cluster.Fill(c.b.Context(), func(folder string) error {
		s, err := store.Open(filepath.Join(folder, "state.db"))
		if err != nil {
			return err
		}
		return errors.Join(use(s), s.Close())
	}))
}

// SignTokensLike restarts the nodes, and returns an access token for each of the first people that Fill has added. They are copies of a
// token that the cluster has issued, signed with its key, which is far cheaper than a refresh for each person. Their sessions don't
// exist, but no check looks for those. The nodes must verify each signature once.
func (c *Cluster) SignTokensLike(issued string, people int) (tokens []string) {
	c.whileStopped(func(s *store.Store) error {
		v, err := view.New(view.Config{Open: secret.NewSealer(c.Secret).Open}, s)
		if err != nil {
			return err
		}

		model, err := v.Keys().Verify(issued, v.Expect(iam.Now()))
		if err != nil {
			return err
		}

		return s.View(func(r *store.Reader) (err error) {
			tokens = make([]string, people)
			for i := 0; i < people && err == nil; i++ {
				user, _ := r.UserByUsername(fill.Username(i + 1))
				tokens[i], err = signFor(user, *model, v.Keys())
			}
			return err
		})
	})

	if len(tokens[0]) != len(issued) {
		c.b.Fatalf("a copy has %d bytes, and the cluster's own token %d", len(tokens[0]), len(issued))
	}
	return tokens
}

func signFor(user iam.User, claims token.Claims, keys *token.KeySet) (string, error) {
	now := iam.Now()
	claims.Subject = user.ID.String()
	claims.Username = user.Username
	claims.ID = iam.NewID().String()
	claims.SessionID = iam.NewID()
	claims.ExpiresAt = now.Add(tokenLifetime).Unix()
	return keys.Sign(&claims, now)
}

// FillCookies restarts the nodes with so many people signed in to a website, and returns their Cookie headers. See fill.Visitors.
func (c *Cluster) FillCookies(people int, clientID string) (cookies []string) {
	c.whileStopped(func(s *store.Store) (err error) {
		cookies, err = fill.Visitors(s, people, clientID)
		return err
	})
	return cookies
}

// GrantOpenID restarts the nodes with sessions whose tokens can call userinfo. See fill.GrantOpenID.
func (c *Cluster) GrantOpenID() { c.whileStopped(fill.GrantOpenID) }
