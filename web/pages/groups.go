package pages

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Reasons for which a manager's form, an access request or an invitation is refused.
const (
	UnknownPerson     Code = "unknown_person"
	BadLastDay        Code = "bad_last_day"
	NoTerm            Code = "no_term"
	BadPeopleCount    Code = "bad_people_count"
	BadText           Code = "bad_text"
	NotAllowedInGroup Code = "not_allowed_in_group"
	OutlastsManager   Code = "outlasts_manager"
	OutlastsLimit     Code = "outlasts_limit"
	NeedsSecondPerson Code = "needs_second_person"
	ExtendsNothing    Code = "extends_nothing"
	GroupConflict     Code = "group_conflict" // a limit is reached, or an identity provider decides
	RequestGone       Code = "request_gone"
	TooManyRequests   Code = "too_many_requests"
	WrongInvitation   Code = "wrong_invitation"
	VisitExpired      Code = "visit_expired"
)

// GroupChange is what a manager has just done.
type GroupChange string

// The changes.
const (
	MemberAdded         GroupChange = "added"
	MemberEndChanged    GroupChange = "end_changed"
	MemberUnchanged     GroupChange = "unchanged"
	MemberExpiresSooner GroupChange = "expires_sooner"
	MemberRemoved       GroupChange = "removed"
	RequestApproved     GroupChange = "approved"
	RequestDeclined     GroupChange = "declined"
	InvitationWithdrawn GroupChange = "withdrawn"
	GroupCreated        GroupChange = "created"
	GroupRenamed        GroupChange = "renamed"
	GroupDeleted        GroupChange = "deleted"
)

// ManagedGroups shows managers their groups and the requests that wait for them. It sends request, Answer = Allow or Deny, and the
// fields of a Term; or the name of a new group.
type ManagedGroups struct {
	Form     Form
	Groups   []GroupLink
	Requests []WaitingRequest
	More     bool // further requests are waiting
	Now      time.Time
	Changed  GroupChange
	Faults   []Fault

	MayCreate bool   // the person administers an organization
	NewName   string // as it was entered

	Answered string // the ID of the request whose answer was refused
	Term     Term   // as it was entered for that request
}

func (p ManagedGroups) termOf(r WaitingRequest) Term {
	if r.ID == p.Answered {
		return p.Term
	}
	return Term{For: "30d"}
}

// GroupLink leads to the page of a managed group.
type GroupLink struct{ Name, Description, URL string }

// WaitingRequest is an access request as its managers see it.
type WaitingRequest struct {
	ID, Group, App, Reason string
	Person                 Person
	Asked                  time.Time
	MayApprove             bool
	NeedsSecondPerson      bool // it is the manager's own request, which somebody else must approve
	Limit                  TermLimit
}

// TermLimit is the longest membership that a group allows. The zero value is no limit.
type TermLimit struct {
	Length time.Duration
	End    time.Time // of such a membership that begins now
}

// Term is how long access is to last, as it was entered: the fields "for" and "last_day".
type Term struct {
	For     string // NoEnd, a key of TermLengths, or a TermLimit's length, such as 336h0m0s; "" = not chosen
	LastDay string // such as 2030-06-30; it replaces For
}

// NoEnd is the Term.For of access that does not end.
const NoEnd = "never"

// TermLengths are the other values of Term.For.
var TermLengths = map[string]time.Duration{
	"4h":  4 * time.Hour,
	"1d":  24 * time.Hour,
	"7d":  7 * 24 * time.Hour,
	"30d": 30 * 24 * time.Hour,
	"90d": 90 * 24 * time.Hour,
}

// ManagedGroup lets a manager change one group. It sends person and a Term; or note, people and a Term; or remove; or withdraw.
// An organization's administrator can also send name.
type ManagedGroup struct {
	Form        Form
	Name        string
	Members     []GroupMember
	Next        string // address of further members; "" = there are none
	Invitations []OpenInvitation
	Back        string
	Changed     GroupChange
	Faults      []Fault

	MayAdd, MayInvite bool
	Limit             TermLimit
	MayRename         bool
	Delete            string // address of the page that asks; "" = the person may not delete the group
	OnlyColleagues    bool   // the manager belongs to an organization, and can add nobody else

	// The values as they were entered:
	Person, Note, People string
	NewName              string
	AddTerm, InviteTerm  Term
}

// GroupMember is a direct member of a managed group.
type GroupMember struct {
	ID        string
	Person    Person
	Until     time.Time // zero = no end
	Removable bool

	AccountExpires time.Time // zero unless that comes before Until
}

// OpenInvitation is an invitation that can still be used.
type OpenInvitation struct {
	ID, Note      string
	Uses, MaxUses int
	Expires       time.Time
}

// Slip is an invitation to print. It is shown only once.
type Slip struct {
	Group, Note        string
	URL, Code, CodeURL string
	QRSize             int
	QRPath             string
	People             int
	Expires, Until     time.Time // Until is zero if the access has no end
	Back               string
	WiFi               bool     // a RADIUS application admits the group
	Applications       []string // names of those that a new account can use
}

// AskForAccess lets somebody ask for a group. It sends wanted and reason, or withdraw.
type AskForAccess struct {
	Form     Form
	App      string        // that the group is to open; "" = any group can be chosen
	Joined   []JoinedGroup // without App: the groups that take requests, and that the person is in
	Groups   []string      // names of those that can be asked for
	Requests []OwnRequest
	Admitted bool   // the person's roles and groups open the application by now
	Open     string // address of the application; "" = not known
	Faults   []Fault

	Wanted, Reason string // as they were entered
}

// JoinedGroup is a group that the person is in.
type JoinedGroup struct {
	Name  string
	Until time.Time // zero = no end
}

func (t *texts) joinedGroups(groups []JoinedGroup) string {
	names := make([]string, len(groups))
	for i, g := range groups {
		if names[i] = g.Name; !g.Until.IsZero() {
			names[i] += " (" + fill(t.Groups.Until, "time", t.instant(g.Until)) + ")"
		}
	}
	return strings.Join(names, ", ")
}

func (p AskForAccess) heading(t *texts) string {
	if p.App == "" {
		return t.Request.Ask
	}
	return t.Request.Title
}

// OwnRequest is an access request as the person who has asked sees it.
type OwnRequest struct {
	ID, Group string
	Declined  bool
	Expires   time.Time
}

// InvitationCode asks for the short code of a printed invitation. It sends code.
type InvitationCode struct {
	Form   Form
	Code   string
	Renew  string // where a new link can be asked for by email; "" = nowhere
	Faults []Fault
}

// Join lets somebody accept an invitation to groups. It sends display_name, username, email and password, or Answer = Confirm.
type Join struct {
	Form   Form
	Groups string    // their names
	Until  time.Time // zero = no end
	Faults []Fault

	Person *Person // who is signed in and can join with that account; nil = an account is created
	Other  string  // address of the other way: with a new account, or with an existing one; "" = none

	Colleague bool // the account will belong to an organization, so the form has all fields of Names

	// The values as they were entered:
	Names
	Username, Email string

	Rules PasswordRules
}

// FirstField is the name of the first field of a new account.
func (p Join) FirstField() string {
	if p.Colleague {
		return "first_name"
	}
	return "display_name"
}

// Welcome tells somebody who has accepted an invitation that they are signed in.
type Welcome struct {
	Username    string
	Next, Other string // addresses of their applications, and of the sign-in page
	WiFi        string // address of that page; "" = no RADIUS application admits them
}

// ExpiredInvitation offers a new link by email. It sends email.
type ExpiredInvitation struct{ Form Form }

type groupTexts struct {
	Title, None, Yours, YoursExplain, Back, At                                         string
	Requests, RequestsExplain, NoRequests, MoreRequests, Wants, WantsFor, Asked        string
	Approve, Decline                                                                   string
	For, LastDay, Hours4, Day1, Days7, Days30, Days90, NoEnd                           string
	Members, MembersExplain, NoMembers, MoreMembers, Until, Remove                     string
	Add, AddExplain, Person, AddSubmit                                                 string
	Invite, InviteExplain, Note, People, InviteSubmit, Invitation, Used, Withdraw      string
	Added, Removed, Approved, Declined, Withdrawn                                      string
	UnknownPerson, BadLastDay, BadPeopleCount, BadText, NotAllowed, Conflict, Answered string
	OutlastsManager, OutlastsLimit, Longest, OwnRequest, ChooseTerm, NoTerm            string
	SecondPerson, ExtendsNothing                                                       string
	EndChanged, Unchanged, ExpiresSooner, AccountExpires                               string
}

type requestTexts struct {
	Offer, Ask, Title, Explain, Group, Reason, Submit, Waiting, Declined, Withdraw string
	Admitted, Open, Closed, TooMany, Kept, NoGroups, Member, Approved, SignInAgain string
}

type joinTexts struct {
	Slip, ShownOnce, Print, Type, Scan, WorksOnce, WorksFor, Ends string
	Opens, OpensNothing                                           string
	CodeTitle, CodeExplain, Code, CodeHint, CodeSubmit, WrongCode string
	Title, Name, Email, Submit, WithAccount, NewAccount           string
	Welcome, SignedIn, Continue, SignInNext                       string
	ExpiredTitle, Expired, Renew, VisitExpired                    string
}

// groupSentence is sentence for the reasons in this file and in organization.go.
func (t *texts) groupSentence(code Code) (sentence string, known bool) {
	g := &t.Groups
	sentence, known = map[Code]string{
		UnknownPerson:     g.UnknownPerson,
		BadLastDay:        g.BadLastDay,
		NoTerm:            g.NoTerm,
		BadPeopleCount:    g.BadPeopleCount,
		BadText:           g.BadText,
		NotAllowedInGroup: g.NotAllowed,
		GroupConflict:     g.Conflict,
		RequestGone:       g.Answered,
		TooManyRequests:   t.Request.TooMany,
		WrongInvitation:   t.Join.WrongCode,
		OutlastsManager:   g.OutlastsManager,
		OutlastsLimit:     g.OutlastsLimit,
		NeedsSecondPerson: g.SecondPerson,
		ExtendsNothing:    g.ExtendsNothing,
		VisitExpired:      t.Join.VisitExpired,

		NotAllowedForPerson: t.Organization.NotAllowed,
		GroupInUse:          t.Organization.GroupInUse,
	}[code]
	return sentence, known
}

func (c GroupChange) sentence(t *texts) string {
	g := &t.Groups
	return map[GroupChange]string{
		MemberAdded:         g.Added,
		MemberEndChanged:    g.EndChanged,
		MemberUnchanged:     g.Unchanged,
		MemberExpiresSooner: g.ExpiresSooner,
		MemberRemoved:       g.Removed,
		RequestApproved:     g.Approved,
		RequestDeclined:     g.Declined,
		InvitationWithdrawn: g.Withdrawn,
		GroupCreated:        t.Organization.GroupCreated,
		GroupRenamed:        t.Organization.GroupRenamed,
		GroupDeleted:        t.Organization.GroupDeleted,
	}[c]
}

func (p ManagedGroup) aboutAdding(t *texts) string {
	if p.OnlyColleagues {
		return t.Organization.AddExplain
	}
	return t.Groups.AddExplain
}

// termChoices pairs each value of Term.For that the limit allows with its label.
func (t *texts) termChoices(limit TermLimit) []Field {
	g := &t.Groups
	all := []Field{{g.Hours4, "4h"}, {g.Day1, "1d"}, {g.Days7, "7d"}, {g.Days30, "30d"}, {g.Days90, "90d"}}
	if limit.Length == 0 {
		return append(all, Field{g.NoEnd, NoEnd})
	}

	all = slices.DeleteFunc(all, func(choice Field) bool { return TermLengths[choice.Value] >= limit.Length })
	return append(all, Field{fill(g.Until, "time", t.instant(limit.End)), limit.Length.String()})
}

// within returns the value of For to select: the longest time in place of one that the limit does not allow.
func (term Term) within(limit TermLimit) string {
	if limit.Length != 0 && (term.For == NoEnd || TermLengths[term.For] >= limit.Length) {
		return limit.Length.String()
	}
	return term.For
}

func (m GroupMember) detail(t *texts) string {
	parts := []string{m.Person.Username}
	if !m.Until.IsZero() {
		parts = append(parts, fill(t.Groups.Until, "time", t.instant(m.Until)))
	}
	if !m.AccountExpires.IsZero() {
		parts = append(parts, fill(t.Groups.AccountExpires, "time", t.instant(m.AccountExpires)))
	}
	return strings.Join(parts, " · ")
}

func (p Slip) opens(t *texts) string {
	if len(p.Applications) == 0 {
		return t.Join.OpensNothing
	}
	return fill(t.Join.Opens, "apps", strings.Join(p.Applications, ", "))
}

func (i OpenInvitation) label(t *texts) string {
	if i.Note == "" {
		return t.Groups.Invitation
	}
	return i.Note
}

func (i OpenInvitation) detail(t *texts) string {
	used := fill(t.count(t.Groups.Used, i.Uses), "most", strconv.Itoa(i.MaxUses))
	return used + " · " + fill(t.Groups.Until, "time", t.instant(i.Expires))
}

func (p Slip) terms(t *texts) string {
	sentence := t.Join.WorksOnce
	if p.People > 1 {
		sentence = t.count(t.Join.WorksFor, p.People)
	}
	return fill(sentence, "time", t.instant(p.Expires))
}

func (n Navigation) groupsLabel(t *texts) string {
	if n.Waiting == 0 {
		return t.Groups.Title
	}
	return t.Groups.Title + " (" + strconv.Itoa(n.Waiting) + ")"
}
