package sshca

import (
	"context"
	"crypto/rand"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/sshkey"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// clockSlack is how far a certificate is backdated, so that a host whose clock is slightly behind accepts it.
const clockSlack = 5 * time.Minute

// Certificate is a newly issued SSH certificate.
type Certificate struct {
	Row  iam.APIKey
	Line string // as in a file that ends in -cert.pub
}

// Issue signs a public key for the person who has approved the sign-in with that device code. A device code gives one certificate. Until
// the person has answered, the errors are those of the device grant.
func (s *Service) Issue(ctx context.Context, o fsm.Origin, deviceCode, publicKey string) (Certificate, error) {
	key, err := sshkey.Parse([]byte(publicKey))
	if err != nil {
		return Certificate{}, err
	}

	approved, err := s.OAuth.ApprovedSSHLogin(ctx, deviceCode)
	if err != nil {
		return Certificate{}, err
	}

	o.Actor, o.RequestID = approved.User.String(), iam.ID{} // a stored result must not be signed for another key
	if err := s.admit(ctx, o, approved); err != nil {
		return Certificate{}, err
	}

	authority, signer, err := s.current(ctx)
	if err != nil {
		return Certificate{}, err
	}

	res, err := s.Keys.State.Propose(ctx, o, &fsm.IssueSSHCertificate{
		ID:          iam.NewID(),
		Request:     approved.ID,
		User:        approved.User,
		Authority:   authority.ID,
		Fingerprint: ssh.FingerprintSHA256(key.PublicKey),
	})

	var issued Certificate
	if err == nil {
		err = res.Decode(&issued.Row)
	}
	if err == nil {
		issued.Line, err = sign(signer, key.PublicKey, issued.Row)
	}
	return issued, err
}

// admit checks the access rules before the command does so again, so that a refusal appears in the user's history with
// its reason.
func (s *Service) admit(ctx context.Context, o fsm.Origin, approved iam.DeviceRequest) error {
	var decision access.Decision
	var client *iam.Client
	err := s.Keys.State.ReadLatest(ctx, func(r *store.Reader) error {
		decision = access.AdmitSSHLogin(access.Moment{State: r, Now: s.Now()}, approved)
		client = access.ClientNamed(r, approved.ClientID)
		return nil
	})
	if err != nil || decision == access.Admitted {
		return err
	}

	s.OAuth.Login.ApplicationRefused(o, approved.User, approved.ClientID, decision)
	return decision.SSHLoginRefusal(client)
}

func sign(authority ssh.Signer, key ssh.PublicKey, row iam.APIKey) (string, error) {
	certificate := &ssh.Certificate{
		Key:             key,
		Serial:          row.Index,
		CertType:        ssh.UserCert,
		KeyId:           row.SSH.PosixName + "@" + row.ClientID, // which sshd logs with the serial number
		ValidPrincipals: []string{iam.SSHPrincipal(row.ClientID, row.SSH.PosixName)},
		ValidAfter:      unixSeconds(row.CreatedAt.Add(-clockSlack)),
		ValidBefore:     unixSeconds(row.ExpiresAt),
		// These are the defaults of ssh-keygen. The settings of each host can still forbid them.
		Permissions: ssh.Permissions{Extensions: map[string]string{
			"permit-pty":              "",
			"permit-user-rc":          "",
			"permit-port-forwarding":  "",
			"permit-agent-forwarding": "",
			"permit-X11-forwarding":   "",
		}},
	}
	if err := certificate.SignCert(rand.Reader, authority); err != nil {
		return "", err
	}
	return iam.SSHKey{PublicKey: certificate.Marshal()}.Line(), nil
}
