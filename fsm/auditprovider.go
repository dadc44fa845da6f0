package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// providerInAudit returns iam.AuditNotes.Provider for a command that was just applied.
func providerInAudit(tx *store.Tx, m Meta, cmd Command) string {
	if m.Version.Predates(iam.AuditNamesProviders) {
		return ""
	}

	switch c := cmd.(type) {
	case *StartSession:
		return providerOfProofs(tx, c.Proofs)
	case *RecordSignIn:
		return providerOfProofs(tx, c.Proofs)
	case *StartBrowser:
		return providerOfProofs(tx, c.Proofs)
	case *ProveBrowser:
		return providerOfBrowser(tx, c.ID)
	case *FinishSignInStep:
		return providerOfBrowser(tx, c.Browser)
	case *RedeemCode:
		return providerOfBrowser(tx, c.Session.Browser)
	case *LinkIdentity:
		return providerName(tx, c.Link.Provider)
	case *UnlinkIdentity:
		return providerName(tx, c.Provider)
	case *CreateUser:
		if c.Link != nil {
			return providerName(tx, c.Link.Provider)
		}
	}
	return ""
}

func providerOfProofs(tx *store.Tx, proofs []Proof) string {
	for _, proof := range proofs {
		if proof.Method == ByProvider {
			return providerName(tx, proof.Provider)
		}
	}
	return ""
}

func providerOfBrowser(tx *store.Tx, id iam.ID) string {
	b, _ := tx.Browser(id)
	return tx.ProviderNameOf(b.OpenedBy)
}

func providerName(tx *store.Tx, id iam.ID) string {
	p, _ := tx.Provider(id)
	return p.Name
}
