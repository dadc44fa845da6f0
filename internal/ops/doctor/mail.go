package doctor

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const mailServerFailing code = "mail_server_failing"

// This finding rings no alarm, because a stranger could cause it with an address that the server puts off.
var mailServerFailingText = text{
	mailServerFailing, advice, "Emails wait on %d {node|nodes}, because the mail server does not accept them.",
	"Correct the mail settings or the server. Keystone keeps trying, and gives up a security notice after five days.",
	"keystone settings mail --test ADDRESS", "run/mail.html#delivery",
}

func (e *examination) checkMailServer() {
	if e.local.MailTroubles != nil {
		e.reportEach(mailServerFailing, iam.ScopeAdminCluster, e.local.MailTroubles())
	}
}

func (e *examination) checkUnsentEmails(r *store.Reader) {
	var names []string
	for _, unsent := range access.UnsentEmails(access.Moment{State: r, Now: iam.TimeOf(e.now)}) {
		// A link on its first attempt has no problem yet.
		if unsent.Token.Unsent.Problem != "" {
			names = append(names, unsent.User.Username)
		}
	}

	slices.Sort(names)
	e.reportEach(emailsUnsent, iam.ScopeReadUsers, slices.Compact(names))
}
