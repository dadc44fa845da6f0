package pages

import "time"

// AccountNotices are shown at the top of the pages on which people arrive after signing in.
type AccountNotices struct {
	// FactorFrom is when the person will need the second factor that they don't have yet; zero = no such date. SetUp is where they add one.
	FactorFrom time.Time
	SetUp      string

	Approved []JoinedGroup // those that the person is in because of a request that was approved lately

	LastSignIn  time.Time // before this one; zero = not shown
	LastAddress string    // "" = not known
	Failures    int       // failed sign-ins since LastSignIn
	AtLeast     bool      // there may have been more of them
}

// instant writes the date and the time in UTC, because the time zone of the reader is unknown.
func (t *texts) instant(at time.Time) string {
	return Fill(t.Groups.At, "date", t.date(at), "time", at.UTC().Format("15:04"))
}

func (n AccountNotices) lastSignIn(t *texts) string {
	sentence := t.Overview.LastSignIn
	if n.LastAddress != "" {
		sentence = fill(t.Overview.LastSignInFrom, "address", n.LastAddress)
	}

	sentence = fill(sentence, "time", t.instant(n.LastSignIn))
	switch {
	case n.AtLeast && n.Failures == 0: // nothing is known about them
		return sentence
	case n.AtLeast:
		return sentence + " " + t.count(t.Overview.FailuresAtLeast, n.Failures)
	case n.Failures > 0:
		return sentence + " " + t.count(t.Overview.Failures, n.Failures)
	}
	return sentence + " " + t.Overview.NoFailures
}

// explain promises protection only to people who have it.
func (p Factors) explain(t *texts) string {
	if p.PasswordSuffices {
		return t.Overview.NoFactor
	}
	if len(p.Apps)+len(p.Sent) == 0 {
		return t.Overview.AddFactor
	}
	return t.Factors.Explain
}
