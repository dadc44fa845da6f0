package benchcluster

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// BrowserAgent is the User-Agent of the browsers that FillCookies signs in.
const BrowserAgent = "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"

// credentialLifetime outlasts any benchmark.
const credentialLifetime = 8 * time.Hour

// whileStopped calls use with the first node's state, and starts all nodes with the result.
func (c *Cluster) whileStopped(use func(*store.Store) error) {
	c.Stop()
	s, err := store.Open(filepath.Join(c.Nodes[0].data, "state.db"))
	Check(c.b, err)
	Check(c.b, errors.Join(use(s), s.Close()))
	for _, n := range c.Nodes[1:] {
		Check(c.b, fill.Copy(c.Nodes[0].data, n.data))
	}
	c.start()
}

// SignTokensLike restarts the nodes, and returns an access token for each of the first people that Fill has added. They are copies of a
// token that the cluster has issued, signed with its key, which is far cheaper than a refresh for each person. Their sessions don't
// exist, but no check looks for those. The nodes must verify each signature once.
func (c *Cluster) SignTokensLike(issued string, people int) (tokens []string) {
	shared, err := secret.ParseClusterSecret(strings.TrimPrefix(c.Nodes[0].env[0], "KEYSTONE_SECRET="))
	Check(c.b, err)
	c.whileStopped(func(s *store.Store) error {
		v, err := view.New(view.Config{Open: secret.NewSealer(shared).Open}, s)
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
	claims.ExpiresAt = now.Add(credentialLifetime).Unix()
	return keys.Sign(&claims, now)
}

// FillCookies restarts the nodes with a browser for each of the first people that Fill has added. Each is signed in to the client's
// website, which must be at the root of an HTTPS host. It returns their Cookie headers.
func (c *Cluster) FillCookies(people int, clientID string) (cookies []string) {
	c.whileStopped(func(s *store.Store) error {
		_, err := s.Update(func(tx *store.Tx) error {
			for i := range people {
				user, _ := tx.UserByUsername(fill.Username(i + 1))
				cookies = append(cookies, addWebsiteSession(tx, addBrowser(tx, user.ID), clientID))
			}
			return nil
		})
		return err
	})
	return cookies
}

func addBrowser(tx *store.Tx, user iam.ID) iam.Browser {
	now := iam.Now()
	digest := secret.DigestOf(secret.NewBrowserSecret())
	b := iam.Browser{
		ID:          iam.NewID(),
		UserID:      user,
		Secret:      digest[:],
		AMR:         []string{iam.MethodPassword},
		ACR:         iam.ACRPassword,
		OpenedBy:    []iam.Credential{{Kind: iam.CredentialPassword}},
		AuthTime:    now,
		CreatedAt:   now,
		IdleSeconds: int64(credentialLifetime / time.Second),
		EndsAt:      now.Add(credentialLifetime),
		IP:          "192.0.2.1",
		UserAgent:   BrowserAgent,
		Index:       tx.Meta.Index,
	}.Active(now)
	tx.PutBrowser(b)
	return b
}

func addWebsiteSession(tx *store.Tx, b iam.Browser, clientID string) (cookie string) {
	id := iam.NewID()
	refresh := token.NewRefreshToken(id)
	random := secret.NewBrowserSecret()
	digest := secret.DigestOf(random)
	tx.PutSession(iam.Session{
		ID:           id,
		UserID:       b.UserID,
		ClientID:     clientID,
		Browser:      b.ID,
		ProxyCookie:  digest[:],
		Scope:        []string{iam.ScopeOpenID},
		Family:       refresh.Family(),
		Refresh:      refresh.Digest(),
		TokenID:      iam.NewID().String(),
		AMR:          b.AMR,
		ACR:          b.ACR,
		OpenedBy:     b.OpenedBy,
		AuthTime:     b.AuthTime,
		CreatedAt:    b.CreatedAt,
		LastActivity: b.LastActivity,
		ExpiresAt:    b.ExpiresAt,
		IP:           b.IP,
		UserAgent:    b.UserAgent,
		Index:        b.Index,
	})
	app := sha256.Sum256([]byte(clientID))
	return fmt.Sprintf("__Host-keystone-app-%x=ksw_%s.%s", app[:4], id, random)
}
