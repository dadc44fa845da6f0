package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestPasswordsFollowWhileTheirDateIsMissing(t *testing.T) {
	const first, second = epoch - 3e9, epoch - 2e9
	for _, isIncomplete := range []bool{false, true} {
		m := peopled(t)
		s := importInto(m)
		for _, step := range []struct {
			hash string
			date iam.Time
			want string
		}{
			{"first", first, "first"},
			{"second", 0, "second"},
			{"second", second, "second"},
			{"first", first, "second"}, // from an older copy
			{"rehashed", second, "rehashed"},
			{iam.UnusableHash, 0, iam.UnusableHash},
			{iam.UnusableHash, second + 1, iam.UnusableHash},
			{"third", second + 2, "third"},
		} {
			b := people(with(theirs(3, "cat", step.hash), func(u *iam.User) { u.PasswordChangedAt = step.date }))
			b.UndatedPasswords = step.date == 0
			b.OnlyCredentials = isIncomplete && step.date == 0
			b.TrustPasswords = b.OnlyCredentials
			s.bring(b)
			m.view(func(r *store.Reader) {
				if u, _ := r.User(id('u', 3)); u.PasswordHash != step.want || (step.date >= second && u.PasswordChangedAt != step.date) {
					t.Errorf("incomplete %t, %+v: got %s of %d", isIncomplete, step, u.PasswordHash, u.PasswordChangedAt)
				}
			})
		}
	}
}
