package hosted

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/sshkey"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathSSH is the page with a person's SSH keys and certificates.
const PathSSH = "/account/ssh"

const (
	fieldPublicKey         = "public_key"
	fieldRemoveSSHKey      = "remove-key"
	fieldRevokeCertificate = "revoke-certificate"
)

// sshClients returns the LDAP applications and Linux hosts that admit a person, and so can read the person's keys.
func (s *Site) sshClients(r *store.Reader, user iam.ID) []*iam.Client {
	all := s.SignIn.OAuth.View.LDAPClients()
	if len(all) == 0 {
		return nil
	}
	u, _ := r.User(user)
	subject := access.Resolve(r, u)
	return slices.DeleteFunc(all, func(c *iam.Client) bool { return !subject.Opens(c) })
}

func isLinuxHosts(c *iam.Client) bool { return c.Linux }

// sshPathFor returns the address of the page, or "" for somebody who has no key and whom no Linux hosts admit.
func (s *Site) sshPathFor(user iam.ID) (path string, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		if len(r.SSHKeysOf(user)) > 0 || slices.ContainsFunc(s.sshClients(r, user), isLinuxHosts) {
			path = PathSSH
		}
		return nil
	})
	return path, err
}

// SSH lists somebody's SSH keys and certificates, adds or removes a key, and revokes a certificate.
func (s *Site) SSH(ctx context.Context, q *Request, b *iam.Browser) (_ *Reply, err error) {
	page, reply := pages.SSH{Form: pages.Form{Action: PathSSH}, Back: PathAccount}, new(Reply)
	switch {
	case !q.isPost():
	case q.Form.Has(fieldRemoveSSHKey):
		page.Removed = true
		reply.Index, err = s.Accounts.RemoveSSHKey(ctx, q.by(b), b.UserID, q.Form.Get(fieldRemoveSSHKey))
	case q.Form.Has(fieldRevokeCertificate):
		page.Revoked = true
		reply.Index, err = s.Accounts.RevokeSSHCertificate(ctx, q.by(b), b.UserID, q.Form.Get(fieldRevokeCertificate))
	default:
		reply.Index, err = s.addSSHKey(ctx, q, b, &page)
	}

	if err != nil && iam.CodeOf(err) != iam.NotFound { // which a reload of the page causes
		return nil, err
	}

	if page.SignIn, err = s.signInLink(ctx, q, b, false); err != nil {
		return nil, err
	}

	if err := s.describeSSH(ctx, b.UserID, &page); err != nil {
		return nil, err
	}
	return s.show(q, reply, statusOf(page.Faults), page)
}

var sshKeyFaults = []struct {
	err  error
	code pages.Code
}{
	{sshkey.ErrPrivate, pages.SSHKeyPrivate},
	{sshkey.ErrCertificate, pages.SSHKeyCertificate},
	{sshkey.ErrOptions, pages.SSHKeyOptions},
	{sshkey.ErrSeveral, pages.SSHKeySeveral},
	{sshkey.ErrWeak, pages.SSHKeyWeak},
	{sshkey.ErrUnreadable, pages.SSHKeyUnreadable},
}

// addSSHKey notes on the page what came of the form. The pasted text is never shown again, because it may be a private key.
func (s *Site) addSSHKey(ctx context.Context, q *Request, b *iam.Browser, page *pages.SSH) (uint64, error) {
	name := q.Form.Get("name")
	_, index, err := s.Accounts.AddSSHKey(ctx, q.owner(b), name, q.Form.Get(fieldPublicKey))
	if page.Added = err == nil; page.Added {
		return index, nil
	}

	fault := pages.Fault{Field: fieldPublicKey}
	switch code := iam.CodeOf(err); {
	case code == iam.Conflict: // the page says that the list is full
		return 0, nil
	case code != iam.ValidationError:
		return 0, err
	case name != "" && iam.CheckSSHKeyName(name) != nil:
		fault = pages.Fault{Code: pages.SSHKeyName, Field: "name"}
	default:
		fault.Code, page.Name = pages.SSHKeyExists, name
	}

	for _, known := range sshKeyFaults {
		if errors.Is(err, known.err) {
			fault = pages.Fault{Code: known.code, Field: fieldPublicKey}
		}
	}

	if short, ok := errors.AsType[sshkey.ShortKeyError](err); ok {
		fault.KeyBits = short.Bits
	}

	page.Faults = []pages.Fault{fault}
	return 0, nil
}

func (s *Site) describeSSH(ctx context.Context, user iam.ID, page *pages.SSH) error {
	keys, certificates, err := s.Accounts.SSHCredentials(ctx, user)
	if err != nil {
		return err
	}

	own := 0
	for _, k := range keys {
		page.Keys = append(page.Keys, pages.SSHKey{
			ID:          k.ID.String(),
			Name:        k.Name,
			Fingerprint: k.Fingerprint(),
			Added:       k.CreatedAt.Std(),
			Suspended:   k.LacksFactor,
			Fed:         k.Fed,
		})

		if !k.Fed {
			own++
		}
	}

	page.Full = own >= iam.MaxSSHKeys
	return s.State.Read(func(r *store.Reader) error {
		clients := s.sshClients(r, user)
		if slices.ContainsFunc(clients, isLinuxHosts) {
			identity, _ := r.Posix(user)
			page.PosixName = identity.Name
		}

		for _, c := range clients {
			if address := s.Settings().Provider(); c.Linux && address != "" {
				page.Logins = append(page.Logins, pages.Field{
					Name:  cmp.Or(c.Name, c.ClientID),
					Value: "keystone ssh login " + c.ClientID + " --url " + address,
				})
			}

			for i, k := range keys {
				page.Keys[i].Limited = page.Keys[i].Limited || (c.SecondFactor && !k.SecondFactor)
			}
		}

		for _, k := range certificates {
			c, _ := r.ClientByClientID(k.ClientID)
			page.Certificates = append(page.Certificates, pages.SSHCertificate{
				ID:          k.ID.String(),
				Hosts:       cmp.Or(c.Name, k.ClientID),
				Fingerprint: k.Name,
				Until:       k.ExpiresAt.Std(),
			})
		}
		return nil
	})
}

// ownSSHKey is a key in somebody's download of their data.
type ownSSHKey struct {
	Name      string    `json:"name"`
	PublicKey string    `json:"public_key"`
	Created   time.Time `json:"created_at"`
}

func (s *Site) ownSSHKeys(ctx context.Context, user iam.ID) (all []ownSSHKey, err error) {
	keys, _, err := s.Accounts.SSHCredentials(ctx, user)
	for _, k := range keys {
		all = append(all, ownSSHKey{k.Name, k.Line(), k.CreatedAt.Std()})
	}
	return all, err
}
