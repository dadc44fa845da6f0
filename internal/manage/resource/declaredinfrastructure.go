package resource

import (
	"context"
	"crypto/subtle"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// DeclaredInfrastructure is Infrastructure for a spec that is sent again and again: sending the current mail password
// changes nothing. The first mail server may come without its password, as it does from a dump.
func (s *Service) DeclaredInfrastructure() Kind[iam.Settings, api.InfrastructureChange] {
	k := s.Infrastructure()
	k.Plan = s.planDeclaredInfrastructure
	return k
}

func (s *Service) planDeclaredInfrastructure(ctx context.Context, by iam.Permissions, old iam.Settings, spec api.InfrastructureChange) (*Plan[iam.Settings], error) {
	if spec.Mail.Value == nil {
		return s.planInfrastructure(ctx, by, old, spec)
	}

	mail := *spec.Mail.Value
	spec.Mail = api.To(&mail)

	// Compare the password only for callers who could set it. Others must not test guesses.
	if mail.Password != "" && by.Everything() && s.hasMailPassword(ctx, old.Mail, mail) {
		mail.Password = ""
	}
	return s.planInfrastructureWith(by, old, spec, old.Mail.Host == "")
}

func (s *Service) hasMailPassword(ctx context.Context, old iam.MailServer, r api.MailServerRequest) bool {
	if _, err := planMailServer(old, &api.MailServerRequest{MailServer: r.MailServer}, false); err != nil || r.Username == "" {
		return false // the stored password is for another server
	}
	if s.Blind {
		return old.Password != ""
	}

	stored, err := s.Vault.MailPassword(ctx, old) // a password that can't be decrypted is replaced
	return err == nil && subtle.ConstantTimeCompare([]byte(stored.Reveal()), []byte(r.Password)) == 1
}
