package pages

import (
	"slices"
	"strings"
	"time"
)

// Reasons for which a form of an organization's administrator is refused.
const (
	NotAllowedForPerson Code = "not_allowed_for_person"
	GroupInUse          Code = "group_in_use"
)

// PersonTask is something that an organization's administrator does with an account.
type PersonTask string

// The tasks.
const (
	Correct       PersonTask = "correct"
	CreateLink    PersonTask = "link"
	RemoveFactors PersonTask = "remove_factors"
	EndSessions   PersonTask = "end_sessions"
	Appoint       PersonTask = "appoint"
	Dismiss       PersonTask = "dismiss"
	Enable        PersonTask = "enable"
	Disable       PersonTask = "disable"
	Offboard      PersonTask = "offboard"
	Delete        PersonTask = "delete"
)

// People lists the accounts of an organization for its administrators. It sends search with GET.
type People struct {
	Form           Form
	Organization   string // its title
	Search         string
	Total          int
	People         []ListedPerson
	Robots         []ListedRobot
	Previous, Next string // addresses of other pages of the list; "" = there is none
	Invite         string // address of that page
	Deleted        bool   // an account, a moment ago
}

// ListedPerson is an account as the administrators of its organization see it.
type ListedPerson struct {
	Person Person
	URL    string    // of the person's page
	Ends   time.Time // zero = never

	Administrator, Disabled, Offboarded, Invited bool
	NoAccess                                     bool // although the account is enabled
	NeedsLink                                    bool // the person has nothing to sign in with, and no link to choose it
}

// Names are the fields first_name, last_name and display_name of a form.
type Names struct{ FirstName, LastName, DisplayName string }

// CorrectPerson changes the Names of an organization's account, and perhaps its email.
type CorrectPerson struct {
	Names
	Form           Form
	Person         Person
	Email          string
	MayChangeEmail bool
	Back           string
	Faults         []Fault
}

// InvitePerson creates an account in an organization. It sends Names, username, email and send_email.
type InvitePerson struct {
	Form         Form
	Organization string
	MayMail      bool
	Back         string
	Faults       []Fault

	// The values as they were entered:
	Names
	Username, Email string
	Mail            bool
}

// ManagedPerson shows one account to an administrator of its organization. It sends task with GET.
type ManagedPerson struct {
	ListedPerson
	Form    Form
	Groups  []string
	Tasks   []PersonTask
	SignIns []SignInAttempt
	Now     time.Time
	Back    string

	// Why tasks are missing:
	Own, Protected, Limited bool

	Unconfirms bool // using a link that wasn't mailed makes the address unconfirmed

	CannotEnable bool // if the administrator disables the account, only the operator can enable it again

	Done        PersonTask // a moment ago; CreateLink if the link was mailed
	NotMailed   bool
	MailRefused bool // the reason for NotMailed
	Faults      []Fault
}

// SignInAttempt is a sign-in, as somebody else than the account's owner sees it.
type SignInAttempt struct {
	Failed             bool
	At                 time.Time
	Address, UserAgent string
}

// ConfirmTask asks before a task is carried out. It sends the hidden fields of its form, and send_email.
type ConfirmTask struct {
	Form    Form
	Task    PersonTask
	Person  Person
	MayMail bool
	Back    string

	Unconfirms, CannotEnable bool // see ManagedPerson
}

// PasswordLink is an invitation or a reset link for one person. It is shown only once.
type PasswordLink struct {
	Person             Person
	URL, Code, CodeURL string
	QRSize             int
	QRPath             string
	Expires            time.Time
	Back               string
}

// SetupCode is the code with which somebody sets up their next second factor. It is shown only once.
type SetupCode struct {
	Person  Person
	Code    string
	Expires time.Time
	Back    string
}

// ConfirmGroupDeletion asks before a group is deleted. It sends the hidden fields of its form.
type ConfirmGroupDeletion struct {
	Form   Form
	Name   string
	Back   string
	Faults []Fault
}

type organizationTexts struct {
	Member, People, Search, SearchSubmit, Found, Previous, Next, Back string
	Administrator, Disabled, Offboarded, NoAccess, Invited, InGroups  string
	Protected, Limited, Own, NotAllowed, Ends                         string
	SignIns, SignInsExplain, SignInFailed                             string

	Invite, InviteExplain, Name, SendEmail, Mailed, NotMailed string
	MailRefused, WithoutLink                                  string
	LinkFor, ShownOnce, CodeFor, CodeExplain                  string

	Correct, CorrectDone, DisplayNameHint, EmailHint, EmailFixed string
	Delete, DeleteExplain, DeleteDone                            string

	Link, LinkExplain, LinkUnconfirms       string
	Factors, FactorsExplain, FactorsDone    string
	Sessions, SessionsExplain, SessionsDone string
	Disable, DisableExplain, DisableDone    string
	Enable, EnableExplain, EnableDone       string
	StillNoAccess, NeedsLink, CannotEnable  string
	Offboard, OffboardExplain, OffboardDone string
	Appoint, AppointExplain, AppointDone    string
	Dismiss, DismissExplain, DismissDone    string

	AddExplain, GroupName, GroupInUse             string
	CreateGroup, CreateGroupExplain, GroupCreated string
	RenameGroup, RenameGroupExplain, GroupRenamed string
	DeleteGroup, DeleteGroupExplain, GroupDeleted string
}

// taskWords are the name of a task, what it does, and the notice that follows it.
type taskWords struct{ name, explain, done string }

func (task PersonTask) words(t *texts) taskWords {
	o := &t.Organization
	return map[PersonTask]taskWords{
		Correct:       {o.Correct, "", o.CorrectDone},
		Delete:        {o.Delete, o.DeleteExplain, o.DeleteDone},
		CreateLink:    {o.Link, o.LinkExplain, o.Mailed},
		RemoveFactors: {o.Factors, o.FactorsExplain, o.FactorsDone},
		EndSessions:   {o.Sessions, o.SessionsExplain, o.SessionsDone},
		Appoint:       {o.Appoint, o.AppointExplain, o.AppointDone},
		Dismiss:       {o.Dismiss, o.DismissExplain, o.DismissDone},
		Enable:        {o.Enable, o.EnableExplain, o.EnableDone},
		Disable:       {o.Disable, o.DisableExplain, o.DisableDone},
		Offboard:      {o.Offboard, o.OffboardExplain, o.OffboardDone},
	}[task]
}

func (p ConfirmTask) explanation(t *texts) string {
	if p.Task == Disable && p.CannotEnable {
		return t.Organization.CannotEnable
	}
	return p.Task.words(t).explain
}

// takesAway tells whether the task's button is marked as dangerous.
func (task PersonTask) takesAway() bool {
	return task == RemoveFactors || task == Dismiss || task == Disable || task == Offboard || task == Delete
}

// detail has the username, the address and the states of an account.
func (p ListedPerson) detail(t *texts) string {
	parts := []string{p.Person.Username}
	if p.Person.Email != "" && p.Person.Email != p.Person.Username {
		parts = append(parts, p.Person.Email)
	}
	return strings.Join(append(parts, p.states(t)...), " · ")
}

func (p ListedPerson) states(t *texts) (states []string) {
	o := &t.Organization
	if p.Administrator {
		states = append(states, o.Administrator)
	}
	if !p.Ends.IsZero() {
		states = append(states, fill(o.Ends, "time", t.instant(p.Ends)))
	}

	switch {
	case p.Offboarded:
		return append(states, o.Offboarded)
	case p.Disabled:
		return append(states, o.Disabled)
	case p.NoAccess:
		return append(states, o.NoAccess)
	case p.Invited:
		return append(states, o.Invited)
	case p.NeedsLink:
		return append(states, o.WithoutLink)
	}
	return states
}

// obstacle says why the person can't sign in, where the account's state leaves that open. Otherwise it is "".
func (p ManagedPerson) obstacle(t *texts) string {
	switch {
	case p.NoAccess && p.Done == Enable:
		return t.Organization.StillNoAccess
	case p.NeedsLink && slices.Contains(p.Tasks, CreateLink):
		return t.Organization.NeedsLink
	}
	return ""
}

// limits says why tasks are missing. It is "" if none are.
func (p ManagedPerson) limits(t *texts) string {
	switch o := &t.Organization; {
	case p.Own:
		return o.Own
	case p.Protected:
		return o.Protected
	case p.Limited:
		return o.Limited
	}
	return ""
}

func (a SignInAttempt) outcome(t *texts) string {
	if a.Failed {
		return t.Organization.SignInFailed
	}
	return t.Activity.SignedIn
}

func (a SignInAttempt) detail(t *texts, now time.Time) string {
	return Event{At: a.At, Address: a.Address, UserAgent: a.UserAgent}.detail(t, now)
}
