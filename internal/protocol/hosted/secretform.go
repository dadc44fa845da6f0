package hosted

import (
	"crypto/rand"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/web/pages"
)

// A form that creates a secret is sent twice if its answer gets lost. So each such form has a stamp, from which the
// request id of its command is derived. All nodes then recognize the second request as a retry.

// fieldStamp has the time at which a form was shown, a dot, and a random text.
const fieldStamp = "stamp"

var errFormTooOld = errors.New("the cluster no longer remembers whether this form was sent before")

// stampForm returns the form with a new stamp.
func stampForm(f pages.Form, now iam.Time) pages.Form {
	f.Hidden = append(slices.Clip(f.Hidden), pages.Field{
		Name:  fieldStamp,
		Value: strconv.FormatInt(int64(now), 10) + "." + rand.Text(),
	})
	return f
}

// formRequestID returns an id that is the same whenever the person sends this form with these values. It is zero without a stamp.
func (q *Request) formRequestID(user iam.ID, now iam.Time) (iam.ID, error) {
	if !q.Form.Has(fieldStamp) {
		return iam.ID{}, nil
	}
	digits, _, _ := strings.Cut(q.Form.Get(fieldStamp), ".")
	if shown, err := strconv.ParseInt(digits, 10, 64); err != nil || iam.Time(shown) <= now.Add(-fsm.OutcomeLifetime) {
		return iam.ID{}, errFormTooOld
	}
	return iam.DerivedID("hosted form", user.String(), q.Path, q.Form.Encode()), nil
}

// stampFaults says that a form was refused because of its stamp. It returns nil for other errors.
func stampFaults(err error) []pages.Fault {
	switch {
	case errors.Is(err, state.ErrRepeated):
		return []pages.Fault{{Code: pages.FormSentTwice}}
	case errors.Is(err, errFormTooOld):
		return []pages.Fault{{Code: pages.FormTooOld}}
	}
	return nil
}
