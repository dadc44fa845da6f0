//go:build clusters

package sites_test

import (
	"crypto/sha256"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/store"
)

// TestWhichCredentialsTravel checks the columns Exported and InFeed of access.Credentials against a real export and a real feed.
func TestWhichCredentialsTravel(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "ada", "bob"), t.Context()
	s := f.startSite("ship", 1)
	f.createEveryCredential()
	f.carry(s)
	atCenter, fed, exported := f.credentialTypes(), s.credentialTypes(), f.exportAndImport().credentialTypes()

	must(s.admin().SetPassword(ctx, "bob", sitePassword))(t)
	must(s.admin().CreateSetupCode(ctx, "ada"))(t)
	atSite, copyOfSite := s.credentialTypes(), s.exportAndImport()
	exportedAtSite := copyOfSite.credentialTypes()
	exportedAtSite[iam.TypeSitePassword] = second(copyOfSite.signInWith("bob", sitePassword)) == nil // it arrives as the password

	for _, kind := range access.Credentials() {
		if !atCenter[kind.Type] && !atSite[kind.Type] {
			t.Errorf("createEveryCredential creates no %s", kind.Type)
		}
		if isExported := exported[kind.Type] || exportedAtSite[kind.Type]; isExported != kind.Exported || fed[kind.Type] != kind.InFeed {
			t.Errorf("%s is exported: %t, and in the feed: %t", kind.Type, isExported, fed[kind.Type])
		}
	}
}

// credentialTypes returns the kinds of credentials that the group crew, its members and its application have.
func (p *place) credentialTypes() map[iam.CredentialType]bool {
	types := map[iam.CredentialType]bool{}
	noError(p.t, p.node().Running().Store().View(func(r *store.Reader) error {
		log, _ := r.ClientByClientID("log")
		crew, _ := r.GroupByName("crew")
		for _, owner := range append(r.MembersOf(crew.ID, iam.ID{}, 10), log.ID, crew.ID) {
			for _, c := range access.CredentialsOf(access.Moment{State: r, Now: iam.Now()}, owner) {
				types[c.Type] = true
			}
		}
		return nil
	}))
	return types
}

func (p *place) addGitHub() iam.ID {
	settings := api.ProviderSettings{ClientID: api.To("id"), ClientSecret: api.To("secret")}
	return must(iam.ParseID(must(p.admin().CreateProvider(p.t.Context(), api.ProviderRequest{
		Kind:             "github",
		ProviderSettings: settings,
	}))(p.t).ID))(p.t)
}

// exportAndImport brings all that an export can contain into a new cluster.
func (p *place) exportAndImport() *place {
	t, database := p.t, testpostgres.Database(p.t)
	snapshot := &export.Snapshot{Store: p.node().Running().Store(), ClusterID: p.name}
	must(export.Run(t.Context(), database, snapshot, export.Options{
		Apps:              p.admin(),
		SecondFactors:     true,
		ConnectedAccounts: true,
	}))(t)

	other := startPlace(t, "copy", centerURL, 1)
	other.addGitHub()
	options := importer.Options{
		Name:       p.name,
		OnConflict: api.ConflictSkip,
		Batch:      100,
		Patience:   day,
		Say:        func(text string) { t.Log(text) },
	}

	options.Nodes = append(options.Nodes, other.admin())
	must(must(importer.Open(t.Context(), database, mapping.Mapping{}))(t).Import(t.Context(), options))(t)
	return other
}

func (f fleet) createEveryCredential() {
	t, ctx, admin := f.t, f.t.Context(), f.admin()
	must(admin.CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "nas",
		Name:          "NAS",
		ClientOptions: api.ClientOptions{Protocol: api.To("ldap")},
	}))(t)
	must(admin.CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true)},
	}))(t)
	must(admin.CreateDevicePassword(ctx, "bob", api.DevicePasswordRequest{Name: "Phone", ClientID: "nas"}))(t)
	must(admin.CreateAPIKey(ctx, keyOf("bob"), api.APIKeyRequest{Name: "script"}))(t)
	must(admin.CreateSetupLink(ctx, "bob", api.SetupLinkRequest{}))(t)
	must(admin.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{"crew"}}))(t)
	bob := f.node().Client().WithToken(must(f.signIn("bob"))(t).AccessToken)
	must(bob.AddSSHKey(ctx, api.SSHKeyRequest{Name: "Laptop", PublicKey: publicText(newSigner(t))}))(t)
	device := must(f.node().Client().StartSSHLogin(ctx, "servers"))(t)
	f.signInOnPage("bob").Open(device.VerificationURI).Submit(`name="user_code"`, "user_code", device.UserCode).Submit(`name="answer"`, "answer", "allow")
	must(f.node().Client().SSHCertificate(ctx, device.DeviceCode, publicText(newSigner(t))))(t)

	setUpApp(f.place, must(f.signIn("ada"))(t))
	must(admin.CreateOneTimeCode(ctx, "ada", api.OneTimeCodeRequest{}))(t)

	cem := iam.NewID()
	testcluster.Propose(t, f.node(), &fsm.ImportBatch{
		Source:     "old",
		Cursor:     "1",
		OnConflict: iam.ConflictFail,
		Users: []fsm.ImportedUser{{
			User: iam.User{
				ID:           cem,
				Username:     "cem",
				Email:        "cem@example.org",
				PasswordHash: iam.UnusableHash,
				Active:       true,
				Verified:     true,
			},
			Hash:         make([]byte, sha256.Size),
			TellsLinks:   true,
			TellsFactors: true,
			Links:        []iam.Link{{User: cem, Provider: f.addGitHub(), Subject: "1"}},
			Factors: []iam.Factor{
				{User: cem, ID: iam.NewID(), Kind: iam.FactorPasskey, Credential: []byte("credential"), PublicKey: []byte("key")},
				{User: cem, ID: iam.NewID(), Kind: iam.FactorEmail},
				{User: cem, ID: iam.NewID(), Kind: iam.FactorSMS, Phone: "+4930654321"},
			},
		}},
	})
	f.setCrew("cem", true)
}
