package operator

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
)

// ClientWithExpiry is ClientWithToken for long work. It also returns when the token expires, or zero if the token
// does not say or is renewed.
func ClientWithExpiry(cmd *cobra.Command, url, file string) (*client.Client, time.Time, error) {
	c, token, err := clientAndToken(cmd, url, file)
	if file == "" && namesTokenClient() {
		return c, time.Time{}, err
	}
	return c, claimedExpiry(token), err
}

func claimedExpiry(token string) time.Time {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}
	}

	var claims struct {
		Expires int64 `json:"exp"`
	}

	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Expires == 0 {
		return time.Time{}
	}
	return time.Unix(claims.Expires, 0)
}
