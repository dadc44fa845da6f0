package iam

import "crypto/sha256"

// AllScopes stands, in an imported API key, for the scopes that the key's owner has.
const AllScopes = "*"

// RuleOwnerAwaited marks an API key that is skipped until its owner exists and is enabled.
const RuleOwnerAwaited Rule = "owner_awaited"

// ImportedKeyID is the ID of an imported API key at its source. It follows from the secret alone, so a key that has
// ended is recognized in any row of any import.
func ImportedKeyID(digest []byte) ID {
	sum := sha256.Sum256(digest)
	return ID(sum[:16])
}
