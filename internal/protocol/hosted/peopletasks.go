package hosted

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the page of one person.
const (
	fieldColleague = "colleague"  // their id
	fieldTask      = "task"       // a pages.PersonTask
	fieldNotMailed = "not_mailed" // in the address: the iam.DeliveryProblem of a link that was not mailed
)

const maxShownSignIns = 20

// personTask is a task of the person's page.
type personTask struct {
	name pages.PersonTask
	// action decides who may carry it out. A change of the administrators has none.
	action access.Action
	// fits tells whether the task makes sense for an account in its present state.
	fits func(r *store.Reader, o iam.Organization, u iam.User) bool
}

// personTasks are in the order of the page.
var personTasks = []personTask{
	{pages.Correct, access.UpdateUser, func(_ *store.Reader, _ iam.Organization, u iam.User) bool { return !u.Fed }},
	{pages.CreateLink, access.CreateSetupLink, func(_ *store.Reader, _ iam.Organization, u iam.User) bool { return takesLink(u) }},
	{pages.RemoveFactors, access.RemoveFactors, func(r *store.Reader, _ iam.Organization, u iam.User) bool {
		return u.Active && (len(r.FactorsOf(u.ID)) > 0 || access.NeedsFactorCode(r, u))
	}},
	{pages.EndSessions, access.EndSessions, func(_ *store.Reader, _ iam.Organization, u iam.User) bool {
		return u.Active
	}},
	{pages.Appoint, "", func(_ *store.Reader, o iam.Organization, u iam.User) bool {
		return u.Active && !slices.Contains(o.Admins, u.ID)
	}},
	{pages.Dismiss, "", func(_ *store.Reader, o iam.Organization, u iam.User) bool {
		return slices.Contains(o.Admins, u.ID)
	}},
	{pages.Enable, access.EnableUser, func(_ *store.Reader, _ iam.Organization, u iam.User) bool { return !u.Active }},
	{pages.Disable, access.DisableUser, func(_ *store.Reader, _ iam.Organization, u iam.User) bool { return u.Active }},
	{pages.Offboard, access.OffboardUser, func(r *store.Reader, _ iam.Organization, u iam.User) bool {
		return !access.IsOffboarded(r, u)
	}},
	{pages.Delete, access.DeleteUser, func(r *store.Reader, _ iam.Organization, u iam.User) bool {
		return access.IsUnused(r, u)
	}},
}

func takesLink(u iam.User) bool { return u.Active && !u.OwnedByProvider() && u.OwningDirectory == "" }

func (t personTask) isAllowed(r *store.Reader, actor *access.Actor, o iam.Organization, u iam.User) bool {
	if t.action == "" {
		_, err := accounts.PlanAppointment(r, actor, o, u.ID, t.name == pages.Appoint)
		return err == nil
	}
	return access.MayActFor(actor, t.action, access.OfUser(u)) == nil
}

func addressOfPerson(user iam.ID, more ...string) string {
	return with(PathPerson, append(more, fieldColleague, user.String())...)
}

func listedPerson(m access.Moment, o iam.Organization, u iam.User) pages.ListedPerson {
	listed := pages.ListedPerson{
		Person:        personOf(u),
		URL:           addressOfPerson(u.ID),
		Administrator: slices.Contains(o.Admins, u.ID),
		Disabled:      !u.Active,
		Offboarded:    access.IsOffboarded(m.State, u),
		Invited:       access.IsInvited(m, u),
		NoAccess:      access.AdmitWithStrongestLogin(m, u, nil) != access.Admitted,
	}
	listed.NeedsLink = !listed.Invited && takesLink(u) && access.SignInObstacle(m.State, u, m.Now) == access.NoFirstFactor
	if u.ExpiresAt != 0 {
		listed.Ends = u.ExpiresAt.Std()
	}
	return listed
}

// Person shows an organization's administrator one account, asks before each task, and carries it out.
func (s *Site) Person(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	task := pages.PersonTask(q.value(fieldTask))
	user, err := s.Accounts.PersonSeenBy(ctx, a.caller.By, q.value(fieldColleague))
	if task == pages.Delete && iam.CodeOf(err) == iam.NotFound { // after a second tap, or the Back button
		return redirect(PathPeople), nil
	}
	if err != nil {
		return nil, err
	}

	if user.Robot {
		return redirect(addressOfRobot(user.ID)), nil
	}
	if q.isPost() {
		return s.carryOut(ctx, q, a, user, task)
	}

	page, err := s.describePerson(a, user)
	if err != nil {
		return nil, err
	}
	if slices.Contains(page.Tasks, task) { // the Back button can lead to a task that is done by now
		return s.confirmTask(q, a, page, user, task)
	}

	page.Done = pages.PersonTask(q.Query.Get(fieldChanged))
	page.NotMailed = q.Query.Has(fieldNotMailed)
	page.MailRefused = q.Query.Get(fieldNotMailed) == string(iam.MailRefused)
	return s.showPerson(q, a, user, page)
}

func (s *Site) describePerson(a administrator, u iam.User) (page pages.ManagedPerson, err error) {
	page = pages.ManagedPerson{
		Form: pages.Form{Action: PathPerson, Hidden: []pages.Field{{Name: fieldColleague, Value: u.ID.String()}}},
		Now:  s.Now().Std(),
		Back: PathPeople,
		Own:  u.ID == a.caller.By.User,
	}

	err = s.State.Read(func(r *store.Reader) error {
		m := s.moment(r).ForManyDecisions()
		actor := access.NewActor(m, a.caller.By.Permissions)

		page.ListedPerson = listedPerson(m, a.organization, u)
		page.Protected = actor.Protection().OfUser(u) != ""
		page.Unconfirms = access.AddressIdentifies(u) && access.HasForeignAddress(r, u)
		for _, name := range access.GroupNames(r, access.WithCurrentMemberships(r, u).Groups) {
			if _, short, _ := iam.SplitOrganizationGroup(name); short != "" {
				page.Groups = append(page.Groups, short)
			}
		}

		disabled := u
		disabled.Active, disabled.Hold = false, access.HoldAfterDisabling(u, iam.HoldOrganization)
		page.CannotEnable = access.MayActFor(actor, access.EnableUser, access.OfUser(disabled)) != nil

		for _, task := range personTasks {
			switch {
			case !task.fits(r, a.organization, u):
			case task.isAllowed(r, actor, a.organization, u):
				page.Tasks = append(page.Tasks, task.name)
			default:
				page.Limited = true
			}
		}
		return nil
	})
	return page, err
}

func (s *Site) showPerson(q *Request, a administrator, u iam.User, page pages.ManagedPerson) (_ *Reply, err error) {
	if page.Own || !page.Protected {
		if page.SignIns, err = s.signInsOf(a, u); err != nil {
			return nil, err
		}
	}

	q.Path = PathPerson // the form may have been an invitation
	q.replace(fieldColleague, u.ID.String())
	q.replace(fieldTask, "")
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

func (s *Site) signInsOf(a administrator, u iam.User) (attempts []pages.SignInAttempt, err error) {
	query := audit.Query{User: u.ID, View: audit.SignIns, Most: maxShownSignIns, Uncounted: true}
	found, err := audit.Find(s.State.Store, query)
	if err != nil {
		return nil, err
	}

	err = s.State.Read(func(r *store.Reader) error {
		actor := access.NewActor(s.moment(r), a.caller.By.Permissions)
		for _, e := range audit.VisibleSignIns(r, actor, u.ID, found.Entries) {
			attempts = append(attempts, pages.SignInAttempt{
				Failed:    e.Result == iam.AuditRefused,
				At:        e.At.Std(),
				Address:   e.IP,
				UserAgent: e.UserAgent,
			})
		}
		return nil
	})
	return attempts, err
}

func (s *Site) confirmTask(
	q *Request, a administrator, of pages.ManagedPerson, u iam.User, task pages.PersonTask,
) (*Reply, error) {
	if task == pages.Correct {
		page, err := s.correctionOf(a, u)
		if err != nil {
			return nil, err
		}
		return s.show(q, new(Reply), http.StatusOK, page)
	}

	form := of.Form
	form.Hidden = append(form.Hidden, pages.Field{Name: fieldTask, Value: string(task)})

	return s.show(q, new(Reply), http.StatusOK, pages.ConfirmTask{
		Form:    stampForm(form, s.Now()),
		Task:    task,
		Person:  of.Person,
		MayMail: task == pages.CreateLink && s.Login.Mailer.Configured() && u.Email != "",
		Back:    of.URL,

		Unconfirms:   task == pages.CreateLink && of.Unconfirms,
		CannotEnable: of.CannotEnable,
	})
}

// carryOut does a task. If that is refused, it shows the person's page with the reason.
func (s *Site) carryOut(
	ctx context.Context, q *Request, a administrator, u iam.User, task pages.PersonTask,
) (*Reply, error) {
	reply, refusal := s.doTask(ctx, q, a, u, task)

	faults := stampFaults(refusal)
	if code := iam.CodeOf(refusal); code == iam.Forbidden || code == iam.Conflict || code == iam.ValidationError {
		faults = []pages.Fault{{Code: pages.NotAllowedForPerson}}
	}
	if faults == nil {
		return reply, refusal
	}

	page, err := s.describePerson(a, u)
	if err != nil {
		return nil, err
	}

	page.Faults = faults
	return s.showPerson(q, a, u, page)
}

// doTask ignores the form's stamp unless the task creates a secret. The other tasks can be repeated, and an old form
// must never hold back a revocation.
func (s *Site) doTask(
	ctx context.Context, q *Request, a administrator, u iam.User, task pages.PersonTask,
) (reply *Reply, err error) {
	target := a.about(u.ID)
	reply = redirect(addressOfPerson(u.ID, fieldChanged, string(task)))

	switch task {
	case pages.Correct:
		return s.correct(ctx, q, a, u)
	case pages.Delete:
		reply.Location = with(PathPeople, fieldChanged, string(task))
		reply.Index, err = s.Accounts.DeleteUser(ctx, target)
	case pages.CreateLink:
		return s.createLink(ctx, q, target)
	case pages.RemoveFactors:
		return s.removeFactorsOf(ctx, q, target)
	case pages.EndSessions:
		_, reply.Index, err = s.Accounts.EndSessions(ctx, target)
	case pages.Enable, pages.Disable:
		_, reply.Index, err = s.Accounts.UpdateUser(ctx, target, accounts.UserChange{Active: new(task == pages.Enable)})
	case pages.Offboard:
		_, reply.Index, err = s.Accounts.Offboard(ctx, target)
	case pages.Appoint, pages.Dismiss:
		reply.Index, err = s.Accounts.Appoint(ctx, target, task == pages.Appoint)
	default:
		return nil, iam.Errorf(iam.InvalidRequest, "The form names no task that this page knows.")
	}

	if task == pages.Dismiss && u.ID == a.caller.By.User { // the person's page is closed to them now
		reply.Location = PathAccount
	}
	return reply, err
}

func (s *Site) createLink(ctx context.Context, q *Request, t accounts.Target) (_ *Reply, err error) {
	if t.Once, err = q.formRequestID(t.By.User, s.Now()); err != nil {
		return nil, err
	}

	mail := q.Form.Has(fieldSendEmail)
	link, err := s.Accounts.CreateSetupLink(ctx, t, 0, mail)
	if err != nil {
		return nil, err
	}

	reply := &Reply{Status: http.StatusSeeOther, Index: link.Index}
	switch {
	case mail && link.Delivery.State == iam.DeliverySent:
		reply.Location = addressOfPerson(link.User.ID, fieldChanged, string(pages.CreateLink))
		return reply, nil
	case mail:
		reply.Location = addressOfPerson(link.User.ID, fieldNotMailed, string(cmp.Or(link.Delivery.Problem, iam.MailUnavailable)))
		return reply, nil
	}

	qr, err := mfa.NewQR(link.URL)
	if err != nil {
		return nil, err
	}

	return s.show(q, reply, http.StatusOK, pages.PasswordLink{
		Person:  personOf(link.User),
		URL:     link.URL,
		Code:    link.Code,
		CodeURL: link.CodeURL,
		QRSize:  qr.Size,
		QRPath:  qr.Path,
		Expires: link.ExpiresAt.Std(),
		Back:    addressOfPerson(link.User.ID),
	})
}

func (s *Site) removeFactorsOf(ctx context.Context, q *Request, t accounts.Target) (_ *Reply, err error) {
	if t.Once, err = q.formRequestID(t.By.User, s.Now()); err != nil {
		return nil, err
	}

	done, index, err := s.Accounts.ResetFactors(ctx, t)
	if err != nil {
		return nil, err
	}

	if done.SetupCode == "" {
		next := addressOfPerson(done.User.ID, fieldChanged, string(pages.RemoveFactors))
		return &Reply{Status: http.StatusSeeOther, Location: next, Index: index}, nil
	}

	return s.show(q, &Reply{Index: index}, http.StatusOK, pages.SetupCode{
		Person:  personOf(done.User),
		Code:    done.SetupCode,
		Expires: done.ExpiresAt.Std(),
		Back:    addressOfPerson(done.User.ID),
	})
}
