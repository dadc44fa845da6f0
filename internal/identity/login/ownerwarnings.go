package login

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Scripts and devices never see the sign-in page. So the leader writes to people before their provider's limit stops
// their keys.

// keyWarnings is the leader's way through the people of one provider.
type keyWarnings struct {
	finishedAt time.Time // of the last pass
	after      iam.ID    // the last person who is done in this pass, or zero
}

// peoplePerStep bounds how many accounts one step looks at.
const peoplePerStep = 5000

// warnOfLapsingKeys takes one step of a pass. A pass begins each hour, or more often if the limit is short.
func (w *ownerWatch) warnOfLapsingKeys(ctx context.Context) {
	p := w.provider
	pause := min(w.hour(), access.KeyWarningTime(p)/4)
	if time.Since(w.warnings.finishedAt) < pause || !w.Mailer.Configured() || p.Disabled {
		return
	}

	due, next := w.peopleToWarn()
	if len(due) > 0 && w.sendKeyWarnings(ctx, due) != nil {
		return // the next step tries again
	}

	if w.warnings.after = next; next.IsZero() {
		w.warnings.finishedAt = time.Now()
	}
}

// peopleToWarn also returns where the next step begins, or zero after the last.
func (w *ownerWatch) peopleToWarn() (due []iam.ID, next iam.ID) {
	_ = w.State.Read(func(r *store.Reader) error { // fails only when the node stops
		now := w.Now()
		page := r.OwnedUsers(w.provider.ID, w.warnings.after, peoplePerStep)

		for i, id := range page {
			u, _ := r.User(id)
			if u.Email != "" && access.IsKeyWarningDue(r, u, now) && losesKeysToLimit(r, u, now) {
				due = append(due, id)
			}
			if len(due) == fsm.MaxKeyWarnings || i == peoplePerStep-1 {
				next = id
				break
			}
		}
		return nil
	})
	return due, next
}

// losesKeysToLimit tells whether a person has a key or a device password that would work without the limit.
func losesKeysToLimit(r *store.Reader, u iam.User, now iam.Time) bool {
	end := access.LapsesAt(r, u, access.LimitOfKeys)
	if !access.HasAccess(r, u, now) || u.ExpiresBefore(end) {
		return false
	}

	outlastsLimit := func(k iam.APIKey) bool {
		return k.ExpiresAt > end && !access.KeyOfUserEnded(access.Moment{State: r, Now: now}, k, u)
	}
	return slices.ContainsFunc(r.APIKeysOf(u.ID), outlastsLimit) || len(r.SSHKeysOf(u.ID)) > 0
}

func (w *ownerWatch) sendKeyWarnings(ctx context.Context, due []iam.ID) error {
	result, err := w.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.NoteKeyWarnings{Users: due})
	if err != nil {
		return err
	}

	var noted []iam.ID
	if err := result.Decode(&noted); err != nil {
		return err
	}

	signIn := strings.TrimSuffix(w.Callback(w.provider), "/callback")
	for _, id := range noted {
		var u iam.User
		var end iam.Time
		err := w.State.Read(func(r *store.Reader) error {
			u, _ = r.User(id)
			end = access.LapsesAt(r, u, access.LimitOfKeys)
			return nil
		})

		if err == nil && end != iam.NoLapse {
			to := w.Letters().FromStaff(u)
			to.Tell(to.Mail.KeysLapsing, "provider", w.provider.Title, "until", to.Moment(end.Std()), "link", signIn)
		}
	}
	return nil
}
