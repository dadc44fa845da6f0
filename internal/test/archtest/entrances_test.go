package archtest_test

import (
	"go/token"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// graphOfState returns the uses in package state, and in the packages below it that know the store.
func graphOfState(t *testing.T) useGraph {
	g := useGraph{uses: map[string][]string{}, rows: map[string]string{}}
	exports := map[string]string{}
	for _, p := range goList(t, "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Imports", "./internal/state") {
		exports[p.ImportPath] = p.Export // dependencies come first
		if p.ImportPath == module+"store" || slices.Contains(p.Imports, module+"store") {
			g.add(typeCheck(t, token.NewFileSet(), p, exports))
		}
	}
	return g
}

func TestEachQuestionHasOneEntrance(t *testing.T) {
	need.FullRun(t, "type-checks the source")

	g := graphOfState(t)
	t.Run("the owner is asked before each command that admits somebody", g.testOwnerIsAsked)
	t.Run("each type of row is classified for organizations", g.testRowsAreClassified)
}

func (g useGraph) testOwnerIsAsked(t *testing.T) {
	// These commands evaluate the access rules, but give nobody a session or a key.
	letNobodyIn := []string{
		"AddFactor", "RedeemSetupLink", "ResetPassword", "SetPassword", // change a credential
		"AdvanceFeed", "ImportBatch", "LockDownClient", "LockDownUser", // end credentials
		"FinishSignInStep",   // the browser's session is open already
		"RecordDeviceSignIn", // records a sign-in that login.Authenticate has admitted
	}

	asked := g.uses["(*"+module+"internal/state.State).personLetIn"]
	admitting := 0
	for name := range g.uses {
		command, isCommand := strings.CutSuffix(strings.TrimPrefix(name, "(*"+module+"fsm."), ").apply")
		if !isCommand {
			continue
		}

		reached := map[string]bool{module + "internal/access.Usable": true} // which only asks whether an account is in use
		g.visit(name, reached)
		writes := func(row string) bool { return reached["(*"+module+"store.Tx).Put"+row] }
		if !reached[module+"internal/access.Admit"] || !slices.ContainsFunc([]string{"Session", "Browser", "APIKey"}, writes) {
			continue
		}

		admitting++
		if !slices.Contains(asked, module+"fsm."+command) && !slices.Contains(letNobodyIn, command) {
			t.Errorf("%s calls access.Admit: give it a case in personLetIn (internal/state/owner.go)", command)
		}
	}

	if admitting < 8 {
		t.Errorf("the search finds only %d commands that admit somebody", admitting)
	}
}

func (g useGraph) testRowsAreClassified(t *testing.T) {
	refused := strings.Fields(`ACMEItem Alerts AppCertificate AuditCheckpoint Authority Center DataKey DeletedClient
		DeviceRequest Epoch FedRow FeedPart FeedSource FeedTerm Import Key KeyReplacement LeakedSecret Lock Look Outcome
		Provider ReportedBlocks Role SAMLKey SSHAuthority Scope SentRows Settings Site SiteEntry SiteProfile
		SiteProtection SiteStatus Stream UndoneChange`)

	const access = module + "internal/access."
	judged := slices.Concat(
		g.uses["(*"+access+"Actor).obstacleToRow"], g.uses[access+"ownerOfRow"], g.uses[access+"onlyKeepsTrack"])
	for table, row := range g.rows {
		if !strings.HasPrefix(table, module) { // an index
			continue
		}

		name := row[strings.LastIndexByte(row, '.')+1:]
		if slices.Contains(judged, row) == slices.Contains(refused, name) {
			t.Errorf("may an organization write a row of %s? Name it either in internal/access/agentrows.go or here", name)
		}
	}
}
