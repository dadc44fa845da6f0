package fsm

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The steps of TestBansEndByThemselves and TestPasswordsExpireByThemselves.
type timeStep func(s *importer)

var timedUser = id('u', 7)

func inHours(hours int) iam.Time {
	if hours == 0 {
		return 0
	}
	return epoch.Add(time.Duration(hours) * time.Hour)
}

func rowWithTimes(change func(*iam.User)) ImportedUser { return with(theirs(7, "tim", "hash"), change) }

// bannedRow disables the user for good if hours is 0.
func bannedRow(hours int) ImportedUser {
	return rowWithTimes(func(u *iam.User) { u.Active, u.DisabledUntil = false, inHours(hours) })
}

func bringing(row ImportedUser) timeStep { return func(s *importer) { s.bring(people(row)) } }

func bringingRefused(row ImportedUser) timeStep {
	row.Refused = true
	return bringing(row)
}

func twoHoursPass(s *importer) {
	s.wait(2 * time.Hour)
	s.do(&SignOutExpired{})
}

func editing(change func(*iam.User)) timeStep {
	return func(s *importer) { s.machine.editUser(timedUser, false, change) }
}

func userAfterSteps(t *testing.T, steps []timeStep) (iam.User, []string) {
	s := importInto(peopled(t))
	for _, step := range steps {
		step(s)
	}
	return s.userOf(timedUser), s.audit()
}

func TestBansEndByThemselves(t *testing.T) {
	var (
		active, ban = bringing(rowWithTimes(func(*iam.User) {})), bringing(bannedRow(1))
		longBan     = bringing(bannedRow(3))
		forGood     = bringing(bannedRow(0))
		enable      = editing(func(u *iam.User) { u.Active = true })
		byDirectory = editing(func(u *iam.User) { u.Active, u.DisabledUntil = false, 0 })
		lockDown    = func(s *importer) { s.do(&LockDownUser{ID: timedUser}) }
		offboard    = func(s *importer) { s.do(&OffboardUser{ID: timedUser}) }
		doubtedTime = func(s *importer) { s.wait(2 * time.Hour); s.do(&SignOutExpired{Trusted: epoch}) }
		unreadable  = func(s *importer) {
			s.bring(ImportBatch{Blocked: []BlockedAccount{{ImportedKey: ImportedKey{iam.ImportUser, timedUser}, Disabled: true}}})
		}
	)

	for name, c := range map[string]struct {
		steps  []timeStep
		active bool
		hours  int
	}{
		"stored":                      {[]timeStep{active, ban}, false, 1},
		"ends":                        {[]timeStep{ban, twoHoursPass}, true, 0},
		"not yet":                     {[]timeStep{longBan, twoHoursPass}, false, 3},
		"not by a doubted clock":      {[]timeStep{ban, doubtedTime}, false, 1},
		"an old row changes nothing":  {[]timeStep{ban, twoHoursPass, ban}, true, 0},
		"the next ban":                {[]timeStep{ban, twoHoursPass, longBan}, false, 3},
		"for good after the end":      {[]timeStep{ban, twoHoursPass, forGood}, false, 0},
		"for good before the end":     {[]timeStep{ban, forGood, twoHoursPass}, false, 0},
		"gets an end":                 {[]timeStep{forGood, ban}, false, 1},
		"an end disables nobody":      {[]timeStep{forGood, enable, ban}, true, 0},
		"lifted by the source":        {[]timeStep{ban, active}, true, 0},
		"lifted here":                 {[]timeStep{ban, enable, ban}, true, 0},
		"locked down":                 {[]timeStep{ban, lockDown, longBan, twoHoursPass}, false, 0},
		"offboarded":                  {[]timeStep{ban, offboard, twoHoursPass}, false, 0},
		"disabled before":             {[]timeStep{active, byDirectory, ban}, false, 0},
		"disabled meanwhile":          {[]timeStep{ban, byDirectory, longBan}, false, 0},
		"a refused row bans":          {[]timeStep{active, bringingRefused(bannedRow(1))}, false, 1},
		"a refused row prolongs":      {[]timeStep{ban, bringingRefused(bannedRow(3))}, false, 3},
		"a refused row can't shorten": {[]timeStep{longBan, bringingRefused(bannedRow(1))}, false, 3},
		"a valid row then shortens":   {[]timeStep{longBan, bringingRefused(bannedRow(1)), ban}, false, 1},
		"refused, then for good":      {[]timeStep{active, bringingRefused(bannedRow(1)), forGood}, false, 0},
		"refused after the end":       {[]timeStep{ban, twoHoursPass, bringingRefused(bannedRow(0))}, false, 0},
		"unreadable":                  {[]timeStep{ban, unreadable}, false, 0},
		"unreadable after the end":    {[]timeStep{ban, twoHoursPass, unreadable}, false, 0},
		"readable again":              {[]timeStep{ban, unreadable, ban}, false, 1},
	} {
		u, audit := userAfterSteps(t, c.steps)
		if u.Active != c.active || u.DisabledUntil != inHours(c.hours) {
			t.Errorf("%s: active is %t, and disabled until %v", name, u.Active, u.DisabledUntil.Std())
		}
		if name == "ends" && !slices.Contains(audit, "user.enabled "+iam.AuditSuccess) {
			t.Errorf("the audit log has %v", audit)
		}
	}
}

func TestPasswordsExpireByThemselves(t *testing.T) {
	expiring := func(hours int) timeStep {
		return bringing(rowWithTimes(func(u *iam.User) { u.PasswordExpiresAt = inHours(hours) }))
	}
	expired := bringing(rowWithTimes(func(u *iam.User) { u.MustChangePassword = true }))
	choosing := func(temporary bool) timeStep {
		return func(s *importer) {
			s.do(&ChangePassword{ID: timedUser, New: NewPassword{Hash: "new", OldHash: "hash", Temporary: temporary}})
		}
	}

	for name, c := range map[string]struct {
		steps      []timeStep
		mustChange bool
		hours      int
	}{
		"not yet":                  {[]timeStep{expiring(3), twoHoursPass}, false, 3},
		"expires":                  {[]timeStep{expiring(1), twoHoursPass}, true, 0},
		"the source agrees":        {[]timeStep{expiring(1), twoHoursPass, expired}, true, 0},
		"the source is faster":     {[]timeStep{expiring(1), expired}, true, 0},
		"extended":                 {[]timeStep{expiring(1), twoHoursPass, expiring(3)}, false, 3},
		"replaced before":          {[]timeStep{expiring(1), choosing(false), expiring(1), twoHoursPass, expired}, false, 0},
		"must be replaced once":    {[]timeStep{expiring(1), twoHoursPass, choosing(false), expired}, false, 0},
		"a temporary one stays so": {[]timeStep{expiring(1), choosing(true), expiring(3)}, true, 3},
	} {
		u, _ := userAfterSteps(t, c.steps)
		if u.MustChangePassword != c.mustChange || u.PasswordExpiresAt != inHours(c.hours) {
			t.Errorf("%s: must change is %t, and it expires at %v", name, u.MustChangePassword, u.PasswordExpiresAt.Std())
		}
	}
}
