package access_test

import (
	"reflect"
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// TestFeedsCarryEveryRestriction fails for a new field that limits a user, and that sites would not hear of.
func TestFeedsCarryEveryRestriction(t *testing.T) {
	for _, field := range iam.UserFields {
		if field.Undone == "" {
			continue
		}

		u := iam.User{Active: true}
		field.TakeAway(&u)
		atSite := u.ForFeed().User()
		atSite.Active = true

		isSentDisabled := access.StatusOfAccount(u, 0) != access.Admitted
		if !isSentDisabled && !reflect.DeepEqual(u, atSite) {
			t.Errorf("%s needs a field in iam.FedUser", field.Go)
		}
	}
}
