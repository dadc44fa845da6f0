package hosted

import (
	"encoding/hex"

	"github.com/keystone-auth/keystone/web/pages"
)

// fieldRetryKey has the random bytes with which pages.js has encrypted the password that it keeps in the browser's tab. Only a busy
// sign-in page returns them, so that the script can send the form again although no response contains the password.
const fieldRetryKey = "retry_key"

// retryOf returns how the sign-in page sends its form again. It is zero unless the node was busy and the browser runs the script.
func retryOf(q *Request, faults []pages.Fault) pages.Retry {
	key, err := hex.DecodeString(q.Form.Get(fieldRetryKey))
	if err != nil || len(key) == 0 || q.askedPasskey() || len(faults) != 1 || faults[0].Code != pages.Busy {
		return pages.Retry{}
	}
	return pages.Retry{Key: hex.EncodeToString(key), After: faults[0].Wait}
}
