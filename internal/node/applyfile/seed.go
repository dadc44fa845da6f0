package applyfile

import (
	"context"
	"path/filepath"
	"reflect"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// seed has the fields of a file for keystone dev --seed.
type seed struct {
	api.Configuration
	Users []api.CreateUserRequest `json:"users"`
}

// dialect is a kind of file. Its value names the helper's function that parses it.
type dialect string

const (
	configurationDialect dialect = "parse"
	secretlessDialect    dialect = "parse-without-secrets" //nolint:gosec // the name of a function
	seedDialect          dialect = "parse-seed"
)

func (d dialect) fields() reflect.Type {
	if d == seedDialect {
		return reflect.TypeFor[seed]()
	}
	return reflect.TypeFor[api.Configuration]()
}

// LoadSeed is Load for the file of a test cluster, which may also list users and contain secrets as plain text.
func LoadSeed(ctx context.Context, path string) (*File, error) {
	text, err := textfile.ReadBytes(path, textfile.Largest)
	if err != nil {
		return nil, err
	}
	return seedDialect.read(ctx, path, text, SecretsIn(filepath.Dir(path)))
}
