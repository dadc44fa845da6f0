package resource

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/mail"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// Infrastructure is the part of the settings that names the mail server, the backup schedule and the trusted authorities.
func (s *Service) Infrastructure() Kind[iam.Settings, api.InfrastructureChange] {
	spec := func(_ *store.Reader, inForce iam.Settings) api.InfrastructureChange {
		var server *api.MailServerRequest
		if m := DescribeMailServer(inForce.Mail); m != nil {
			server = &api.MailServerRequest{MailServer: *m}
		}

		return api.InfrastructureChange{
			Mail:           api.To(server),
			Backups:        api.To(DescribeBackups(inForce.Backups)),
			AuthoritiesPEM: api.To(inForce.Authorities),
		}
	}

	return Kind[iam.Settings, api.InfrastructureChange]{
		Find:    s.Settings("").Find,
		Spec:    spec,
		Plan:    s.planInfrastructure,
		service: s,
	}
}

// DescribeMailServer returns a mail server without its password, or nil for none.
func DescribeMailServer(m iam.MailServer) *api.MailServer {
	if m.Host == "" {
		return nil
	}

	return &api.MailServer{
		Host:          m.Host,
		Port:          m.Port,
		TLS:           m.TLS,
		From:          m.From,
		Username:      m.Username,
		OAuthTokenURL: m.OAuth.TokenURL,
		OAuthClientID: m.OAuth.ClientID,
		OAuthScope:    m.OAuth.Scope,
	}
}

// DescribeBackups returns a schedule, or nil for none.
func DescribeBackups(b iam.BackupSchedule) *api.BackupSchedule {
	if b.Folder == "" {
		return nil
	}

	return &api.BackupSchedule{
		Folder:       b.Folder,
		Recipients:   strings.Fields(b.Recipients),
		EveryMinutes: b.Minutes,
		Keep:         b.Keep,
	}
}

// unsealedPassword is the placeholder for a new password in a plan. Planning can't seal the password, because sealing
// may write a key.
const unsealedPassword = "new"

func (s *Service) planInfrastructure(_ context.Context, by iam.Permissions, old iam.Settings, spec api.InfrastructureChange) (*Plan[iam.Settings], error) {
	return s.planInfrastructureWith(by, old, spec, false)
}

// planInfrastructureWith implements planInfrastructure. With passwordLater, it accepts a mail server that has a
// username but no password yet.
func (s *Service) planInfrastructureWith(by iam.Permissions, old iam.Settings, spec api.InfrastructureChange, passwordLater bool) (_ *Plan[iam.Settings], err error) {
	if old.Version == 0 {
		return nil, errSettingsNotShared()
	}

	next := old
	if spec.Mail.Sent {
		next.Mail, err = planMailServer(old.Mail, spec.Mail.Value, passwordLater)
	}
	if spec.Backups.Sent && err == nil {
		next.Backups, err = planBackups(spec.Backups.Value)
	}
	if spec.AuthoritiesPEM.Sent && err == nil {
		next.Authorities, err = planAuthorities(spec.AuthoritiesPEM.Value)
	}
	if err != nil {
		return nil, err
	}

	p := &Plan[iam.Settings]{Row: next, Differences: iam.SettingsFields.Differences(&old, &next)}
	p.command = func(ctx context.Context, _ fsm.Origin) (_ fsm.Command, err error) {
		if next.Mail.Password == unsealedPassword {
			p.Row.Mail.Password, err = s.Vault.SealMailPassword(ctx, next.Mail, spec.Mail.Value.Password)
		}
		return &fsm.ChangeSettings{Settings: p.Row, Was: old.Version, Names: strings.Join(p.Differences, ",")}, err
	}

	refusal := iam.SettingsFields.Permit(s.forLastingChange(by), &old, &next, p.Differences)
	return p, cmp.Or(refusal, next.CheckAll(), checkNewBackupFolder(old.Backups.Folder, next.Backups.Folder))
}

// checkNewBackupFolder refuses a folder that this node lacks. The stored folder is not checked, so that a node without
// it can still change the other settings.
func checkNewBackupFolder(stored, folder string) error {
	if folder == "" || folder == stored {
		return nil
	}

	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return iam.Invalid("folder", "is not a folder on the node that received this request. "+
			"Create it on every node, because whichever node leads makes the backups")
	}
	return nil
}

func planMailServer(old iam.MailServer, r *api.MailServerRequest, passwordLater bool) (iam.MailServer, error) {
	if r == nil {
		return iam.MailServer{}, nil
	}

	m := iam.MailServer{
		Host:     typed.Line(r.Host),
		TLS:      cmp.Or(r.TLS, "starttls"),
		From:     typed.Line(r.From),
		Username: typed.Line(r.Username),
	}

	m.OAuth = iam.MailOAuth{
		TokenURL: typed.URL(r.OAuthTokenURL),
		ClientID: typed.Line(r.OAuthClientID),
		Scope:    typed.Line(r.OAuthScope),
	}

	m.Port = cmp.Or(r.Port, iam.MailPorts[m.TLS])
	switch _, err := mail.ParseAddress(m.From); {
	case err != nil:
		return m, iam.Invalid("from", "must be an email address such as no-reply@example.com, optionally with a name before it")
	case len(r.Password) > 1024:
		return m, iam.Invalid("password", "must be at most 1024 bytes")
	case m.Username == "" && r.Password != "":
		return m, iam.Invalid("username", "is required if you set a password")
	case m.Username == "":
	case r.Password != "":
		m.Password = unsealedPassword
	case m.Host == old.Host && m.Port == old.Port && m.Username == old.Username && m.OAuth == old.OAuth:
		m.Password = old.Password
	case !passwordLater:
		return m, iam.Invalid("password", "must be entered again when you change the host, port, username or OAuth client")
	}
	return m, nil
}

// planBackups accepts only public keys as recipients. Only the operator of a node may name a file instead, or have
// backups written unencrypted.
func planBackups(r *api.BackupSchedule) (iam.BackupSchedule, error) {
	if r == nil {
		return iam.BackupSchedule{}, nil
	}

	recipients := strings.Fields(strings.Join(r.Recipients, " "))
	b := iam.BackupSchedule{
		Folder:     filepath.Clean(strings.TrimSpace(r.Folder)),
		Recipients: strings.Join(recipients, " "),
		Minutes:    cmp.Or(r.EveryMinutes, 24*60),
		Keep:       cmp.Or(r.Keep, 14),
	}
	if !filepath.IsAbs(b.Folder) {
		return b, iam.Invalid("folder", "must be an absolute path, such as /var/lib/keystone-backups")
	}

	for _, recipient := range recipients {
		if _, err := age.ParseRecipients(strings.NewReader(recipient)); err != nil {
			return b, iam.Invalid("recipients", "must be public keys for the encryption tool \"age\", which begin with age1. The console and \"keystone settings backups\" can create one")
		}
	}
	return b, nil
}

// planAuthorities keeps only the certificates of a pasted file.
func planAuthorities(text string) (string, error) {
	found, err := ParseAuthorities(text)
	return certfile.PEM(found...), err
}

// ParseAuthorities reads certificates as PEM or in Base64. An empty text has none.
func ParseAuthorities(text string) ([]*x509.Certificate, error) {
	if typed.Line(text) == "" {
		return nil, nil
	}
	if strings.Contains(text, "PRIVATE KEY-----") {
		return nil, iam.Invalid("authorities_pem", "must contain only certificates, and no private key")
	}

	found, err := certfile.Parse([]byte(text))
	if err != nil {
		return nil, iam.Invalid("authorities_pem", "contains %s", err)
	}
	return found, nil
}
