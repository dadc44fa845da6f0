package schema

import "github.com/keystone-auth/keystone/internal/iam"

var (
	// MappedAPIKeys is an application's table of API keys. It has no ID, because the ID may be the secret itself.
	MappedAPIKeys = &Table{
		Name:     "api_keys",
		Optional: true,
		Fields: []Field{
			{Name: "key_hash"},
			{Name: "key"},
			{Name: "user_id"},
			{Name: "application"},
			{Name: "client_id"},
			{Name: "name"},
			{Name: "scopes"},
			{Name: "expires_at", Form: AsTime},
			{Name: "last_used", Form: AsTime},
			{Name: "created_at", Form: AsTime},
		},
	}

	// APIKeys is the query over MappedAPIKeys from which an import reads. Its ID is iam.ImportedKeyID.
	APIKeys = &Table{
		Name:     MappedAPIKeys.Name,
		Kind:     iam.ImportAPIKey.String(),
		Optional: true,
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "key_hash"},
			{Name: "user_id", Most: iam.MaxExternalID},
			{Name: "application", Most: 255},
			{Name: "client_id", Most: 255},
			{Name: "organization"},
			{Name: "organization_title"},
			{Name: "roles"},
			{Name: "name", Most: 100},
			{Name: "scopes", Most: 10_000},
			{Name: "problem"},
			{Name: "expires_at", Form: AsTime},
			{Name: "last_used", Form: AsTime},
			{Name: "updated_at", Form: AsTime},
		},
	}

	// APIKeysTarget has the API keys that imports have brought. One that has ended has an empty hash.
	APIKeysTarget = &Target{
		Name:  "keystone_api_keys",
		Owner: "id",
		Key:   []string{"id"},
		Columns: columns("id uuid", "key_hash text", "user_id text", "application text", "client_id text",
			"name text", "scopes texts", "expires_at time"),
	}
)
