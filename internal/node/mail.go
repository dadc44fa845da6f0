package node

import (
	"context"
	"errors"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// startMailer starts the mailer. The node's own mail configuration takes precedence over the cluster's mail server.
func (s *Services) startMailer(settings func() iam.Settings, keys vault.Keys) *mail.Mailer {
	sender := s.config.Mail
	switch own, isSMTP := sender.(mail.SMTP); {
	case s.config.MailToLog:
		s.config.Logger.Warn("KEYSTONE_MAIL_TO_LOG is set: anybody who reads this log can reset passwords")
		sender = mail.LogSender{Log: s.config.Logger}
	case isSMTP && own.Config == nil:
		own.Through, own.Token = s.web.WithoutGuard(), new(mail.Token)
		sender = ownMailServer{own}
	case sender == nil:
		sender = clusterMailServer{settings, keys, s.web, new(mail.Token)}
	}

	s.mailer = mail.NewMailer(sender, s.config.Logger)
	return s.mailer
}

// spoolName is the folder for the emails that wait for the mail server.
const spoolName = "mail"

// resumeMail sends the emails that were waiting when this node last stopped.
func (n *Node) resumeMail(letters mail.Letters, keys vault.Keys) {
	spool := &mail.Spool{Folder: n.folder.join(spoolName), Keys: keys}
	letters.Resume(n.config.Name, spool, n.cluster.WaitReady)
}

// ownMailServer is the server in this node's configuration. The operator chose it, so it may have any address.
type ownMailServer struct{ server mail.SMTP }

// Send implements mail.Sender.
func (o ownMailServer) Send(ctx context.Context, m mail.Message) error {
	o.server.Config = o.server.Through.TLS(o.server.Host)
	return o.server.Send(ctx, m)
}

// clusterMailServer is the server in the cluster's settings, which administrators can change while the node runs.
type clusterMailServer struct {
	settings func() iam.Settings
	keys     vault.Keys
	web      *outbound.Client
	token    *mail.Token
}

// Configured implements mail.OptionalSender.
func (c clusterMailServer) Configured() bool { return c.settings().Mail.Host != "" }

// Send implements mail.Sender.
func (c clusterMailServer) Send(ctx context.Context, m mail.Message) error {
	settings := c.settings()
	server := settings.Mail
	if server.Host == "" {
		return errors.New("the email cannot be sent, because the settings no longer have a mail server")
	}

	password, err := c.keys.MailPassword(ctx, server)
	if err != nil {
		return err
	}

	return mail.SMTP{
		Host:     server.Host,
		Port:     server.Port,
		TLS:      server.TLS,
		Username: server.Username,
		Password: password,
		OAuth:    server.OAuth,
		Token:    c.token,
		From:     server.From,
		Hello:    mail.Greeting(server.From, settings.URL),
		Config:   c.web.TLS(server.Host),
		Through:  c.web,
	}.Send(ctx, m)
}
