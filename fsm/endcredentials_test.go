package fsm

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// credentialEvents has the command by which each event happens to bob or to the client app. A row may first prepare the state.
var credentialEvents = func() map[access.CredentialEvent]func(*store.Tx, Meta) Command {
	bob, app := id('u', 2), id('c', 1)
	just := func(cmd Command) func(*store.Tx, Meta) Command {
		return func(*store.Tx, Meta) Command { return cmd }
	}
	confirm := func(holder iam.Holder) func(*store.Tx, Meta) Command {
		return func(tx *store.Tx, m Meta) Command {
			u, _ := tx.User(bob)
			u.Verified, u.Holder, u.Roles = false, holder, nil
			tx.PutUser(u)
			if u.Fed {
				tx.PutFeedTerm(iam.FeedTerm{AsOf: m.At, ValidUntil: m.At.Add(time.Hour)})
			}
			tx.PutEmailToken(iam.EmailToken{
				Purpose:   iam.VerifyEmail,
				User:      bob,
				Email:     u.Email,
				Digest:    digest(60),
				ExpiresAt: m.At.Add(time.Hour),
				Index:     m.Index,
			})
			return &ConfirmEmail{User: bob, Digest: digest(60)}
		}
	}
	return map[access.CredentialEvent]func(*store.Tx, Meta) Command{
		access.SignedOut: just(&EndSessions{User: bob}),
		access.CredentialRemoved: func(tx *store.Tx, _ Meta) Command {
			tx.PutLink(iam.Link{User: bob, Provider: id('i', 2), Subject: "other"})
			return &UnlinkIdentity{User: bob, Provider: id('i', 2)}
		},
		access.AddressChanged: func(tx *store.Tx, _ Meta) Command {
			u, _ := tx.User(bob)
			u.Email = "robert@example.org"
			return &UpdateUser{User: u}
		},
		access.Blocked: just(&credentialWrite{write: func(tx *store.Tx, m Meta) { // BlockUser needs a site
			u, _ := tx.User(bob)
			blockUser(tx, m, u, iam.Block{})
		}}),
		access.LockedDown:   just(&LockDownUser{ID: bob}),
		access.FactorsReset: just(&ResetFactors{User: bob}),
		access.Recovered: just(&credentialWrite{write: func(tx *store.Tx, m Meta) {
			endPassword(tx, m, access.Credential{Owner: bob, Made: &iam.MadeCredential{At: m.At}})
		}}),
		access.OwnerChanged: func(tx *store.Tx, _ Meta) Command {
			u, _ := tx.User(bob)
			return &UpdateUser{User: u, Owner: &NewOwner{}}
		},
		access.FirstFactorsClaimed: confirm(iam.HolderUnknown),
		access.AccountClaimed:      confirm(iam.HolderRegistrant),
		access.Offboarded:          just(&OffboardUser{ID: bob}),
		access.UserDeleted:         just(&DeleteUser{ID: bob}),
		access.ClientRevoked:       just(&RevokeIssued{Client: "app"}),
		access.ClientDeleted:       just(&DeleteClient{ID: app}),
	}
}()

func TestEveryCredentialAnswersEveryEvent(t *testing.T) {
	for event := access.CredentialEvent(1); event&(access.UserEvents|access.ClientEvents) != 0; event <<= 1 {
		if credentialEvents[event] == nil {
			t.Errorf("credentialEvents has no row for the event %#x", event)
		}

		for _, kind := range access.Credentials() {
			if stays := kind.Fates.Stays&event != 0; stays == kind.EndsAt(event) {
				t.Errorf("the Fates of %s must have the event %#x in either Ends or Stays", kind.Type, event)
			}
		}
	}
}

func TestCommandsEndCredentialsAsTheTableSays(t *testing.T) {
	skipInQuickRun(t, "works through a long table")

	for _, kind := range access.Credentials() {
		t.Run(string(kind.Type), func(t *testing.T) {
			give := giveCredential[kind.Type]
			if give == nil {
				t.Fatal("giveCredential has no row")
			}

			for _, event := range slices.Sorted(maps.Keys(credentialEvents)) {
				m := peopled(t)
				owner := give(m, id('u', 1).String())
				var cmd Command
				var err error
				m.write(func(tx *store.Tx, meta Meta) {
					cmd = credentialEvents[event](tx, meta)
					_, err = applyAndFollow(tx, meta, cmd)
				})

				if refused := event == access.FirstFactorsClaimed && kind.Type == iam.TypePasskey; refused != (err != nil) { // see access.ProvesNothing
					t.Errorf("%T: %v", cmd, err)
				}

				concernsOwner := (owner[0] == 'c') == (event&access.ClientEvents != 0)
				if _, stays := m.credential(owner, kind.Type); stays == (concernsOwner && kind.EndsAt(event)) {
					t.Errorf("it outlasts %T (event %#x): %t", cmd, event, stays)
				}

				m.check()
			}
		})
	}
}

// TestSitesLearnOfEveryRemoval fails for a new kind of credential until followAtSites knows it.
func TestSitesLearnOfEveryRemoval(t *testing.T) {
	otherwise := map[iam.CredentialType]string{
		iam.TypePassword:         "the feed dates it",
		iam.TypeSitePassword:     "it ends with the password",
		iam.TypeSetupCode:        "it ends with a reset of factors",
		iam.TypeClientSecret:     "each site has its own",
		iam.TypeGroupInvitation:  "each site has its own",
		iam.TypeConnectedAccount: "fed accounts have none",
	}
	for _, kind := range access.Credentials() {
		give := giveCredential[kind.Type]
		if kind.EndsAt(access.SignedOut) || otherwise[kind.Type] != "" {
			continue
		} else if give == nil {
			t.Fatalf("giveCredential has no row for %s", kind.Type)
		}

		m := peopled(t)
		owner := give(m, id('u', 1).String())
		m.write(func(tx *store.Tx, meta Meta) {
			tx.PutSite(siteRow(0, "ship"))
			remove := func(tx *store.Tx, m Meta) { removeCredentials(tx, m, owner, kind.Type, access.CredentialRemoved) }
			if _, err := applyAndFollow(tx, meta, &credentialWrite{write: remove}); err != nil || tx.SitePerson(owner).Ends == (iam.CredentialEnds{}) {
				t.Errorf("sites don't learn that a %s was removed: %v", kind.Type, err)
			}
		})

		m.check()
	}
}
