package cli

// TokenVariable holds an access token for commands that call a remote node. Anybody could read an argument in the list
// of processes.
const TokenVariable = "KEYSTONE_TOKEN"

// A pipeline names a client and the file with its secret instead, and commands then get and renew the token themselves.
const (
	TokenClientVariable     = "KEYSTONE_TOKEN_CLIENT"
	TokenSecretFileVariable = "KEYSTONE_TOKEN_SECRET_FILE"
)

// TokenVariables are all variables with which a command signs in.
var TokenVariables = []string{TokenVariable, TokenClientVariable, TokenSecretFileVariable}

// CAVariable names the file with the certificate authorities to trust for a remote node, unless --ca is given.
const CAVariable = "KEYSTONE_CA"
