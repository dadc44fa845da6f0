package site

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// describeAdministrator tells a site that a person is in one of its administrators' groups, and until when.
func (s *selection) describeAdministrator(u iam.User, row *iam.FedUser) {
	if len(s.site.AdminGroups) == 0 {
		return
	}
	if s.adminGroups == nil {
		s.adminGroups = idSet{}
		s.adminGroups.add(access.GroupsWithin(s.r, s.site.AdminGroups)...)
	}

	for _, id := range u.Groups {
		if t, _ := u.RecordedTerms(id); s.adminGroups[id] && (!row.Administers || iam.EndsLater(t.Until, row.AdministersUntil)) {
			row.Administers, row.AdministersUntil = true, t.Until
		}
	}
}

// usersPerRead is how many users readAccounts holds in memory at once.
const usersPerRead = 1000

// readAccounts lists the local accounts of a site and the fed people with local additions. It reads every user.
func readAccounts(r *store.Reader, now iam.Time) ownAccess {
	r.SetNow(now)
	protection := access.NewProtection(r)
	protected := protectedGroups(r, protection)
	restricted := slices.DeleteFunc(r.Clients(iam.ID{}, math.MaxInt32), func(c iam.Client) bool { return !c.Fed || !c.NamesPeople() })
	var all []iam.ReportedAccount
	for users := r.Users(iam.ID{}, usersPerRead); len(users) > 0; users = r.Users(users[len(users)-1].ID, usersPerRead) {
		for _, u := range users {
			if !u.Fed || len(u.LocalAdditions()) > 0 {
				all = append(all, reportAccount(r, u, restricted, now))
			}
			if protection.ProtectsAdditionsOf(u) {
				protected.add(u.ID)
			}
		}
	}

	rank := func(a iam.ReportedAccount) int {
		return slices.Index([]bool{a.FullAdministrator, a.Administrator, a.Active, true}, true)
	}

	slices.SortFunc(all, func(a, b iam.ReportedAccount) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Username, b.Username))
	})

	out := iam.ReportedAccounts{Count: len(all)}
	room := iam.MaxReportedAccountBytes - 100
	for _, a := range all {
		if size := len(store.Encode(&a)); size <= room {
			out.First, room = append(out.First, a), room-size
		}
	}
	return ownAccess{out, protected}
}

func reportAccount(r *store.Reader, u iam.User, restricted []iam.Client, now iam.Time) iam.ReportedAccount {
	subject, lasting := access.Resolve(r, u), access.Resolve(r, access.WithLastingMemberships(r, u))
	var fromCenter access.Subject
	if u.Fed {
		fromCenter = access.Resolve(r, u.WithoutLocalAdditions())
	}

	a := iam.ReportedAccount{
		ID:            u.ID,
		Username:      u.Username,
		Fed:           u.Fed,
		Active:        access.HasAccess(r, u, now),
		Administrator: administers(r, subject),
		SecondFactor:  access.HasSecondFactor(r, u.ID),
	}

	a.FullAdministrator = a.Active && !u.Fed && u.ExpiresAt == 0 && (u.Superuser || slices.Contains(lasting.RoleNames(), iam.RoleAdmin))
	a.Roles = slices.DeleteFunc(subject.RoleNames(), func(name string) bool { return slices.Contains(fromCenter.RoleNames(), name) })
	for _, id := range slices.Concat(u.Roles, u.Groups) {
		role, _ := r.Role(id)
		group, isGroup := r.Group(id)
		if t, name := access.TermsOf(r, u, id), cmp.Or(group.Name, role.Name); name != "" && t.Source != iam.SourceCenter && !t.EndedAt(now) {
			a.Memberships = append(a.Memberships, iam.ReportedMembership{Name: name, IsGroup: isGroup, Until: t.Until})
		}
	}

	for i := range restricted {
		if c := &restricted[i]; subject.Opens(c) && !fromCenter.Opens(c) {
			a.Clients = append(a.Clients, c.ID)
		}
	}
	return a
}

// plausibleAccounts tells whether a report's accounts are within the limits that a real site keeps to.
func plausibleAccounts(reported iam.ReportedAccounts) bool {
	undated := func(m iam.ReportedMembership) bool { return !isDate(m.Until) }
	return reported.Count >= len(reported.First) && len(store.Encode(&reported)) <= iam.MaxReportedAccountBytes &&
		!slices.ContainsFunc(reported.First, func(a iam.ReportedAccount) bool { return slices.ContainsFunc(a.Memberships, undated) })
}

// accountWatch notices the changes that can alter the accounts in a report, so that a link need not read every user for each report.
type accountWatch struct {
	watching atomic.Bool   // a link has read the accounts
	changes  atomic.Uint64 // counts the changes since then
	// withAdditions are the fed people who had local additions at that read.
	withAdditions atomic.Pointer[idSet]
	seen          uint64 // the highest version of any row so far; only commit uses it
}

// commit tells whether a transaction can alter the reported accounts. Sign-ins write the same rows, but don't change
// their versions.
func (w *accountWatch) commit(changes []store.Change) (changed bool) {
	if !w.watching.Load() {
		return false
	}

	seen, listed := w.seen, *w.withAdditions.Load()
	for _, c := range changes {
		var version uint64
		switch row := c.Row.(type) {
		case iam.User:
			if row.Fed && !listed[row.ID] && len(row.LocalAdditions()) == 0 {
				continue
			}
			version = row.Version
		case iam.Client:
			version = row.Version
		case iam.Factor:
			version = row.Index
		case iam.Role, iam.Group:
			changed = true
		default:
			continue
		}

		changed = changed || c.Deleted || version > seen
		w.seen = max(w.seen, version)
	}

	if changed {
		w.changes.Add(1)
	}
	return changed
}

// refreshAccounts reads the accounts for the link's reports again if they may have changed.
func (l *link) refreshAccounts() error {
	w := &l.accountWatch
	w.withAdditions.CompareAndSwap(nil, &idSet{})
	w.watching.Store(true)
	changes, now := w.changes.Load(), l.Now() // before the read, so that a concurrent change causes another read
	if l.accountsReadAt != 0 && changes == l.accountChanges && now.Sub(l.accountsReadAt).Abs() < snapshotLifetime {
		return nil
	}

	return l.State.Read(func(r *store.Reader) error {
		l.own, l.accountChanges, l.accountsReadAt = readAccounts(r, now), changes, now
		listed := idSet{}
		for _, a := range l.own.accounts.First {
			listed[a.ID] = a.Fed
		}

		w.withAdditions.Store(&listed)
		return nil
	})
}

// Accounts returns the accounts that a site has reported, and those that the center has disabled and the site no longer reports.
func Accounts(r *store.Reader, s iam.Site) api.SiteAccounts {
	status := r.SiteStatus(s.ID)
	reported := status.Report.Accounts
	out := api.SiteAccounts{Accounts: []api.SiteAccount{}, Total: reported.Count}
	if reported.Count > 0 { // every site has a local administrator
		out.ReportedAt = dateOrNull(status.Report.Mark.AsOf)
	}

	for _, a := range reported.First {
		out.Accounts = append(out.Accounts, describeAccount(a, status))
	}

	for _, id := range status.DisabledAccounts {
		if !slices.ContainsFunc(reported.First, func(a iam.ReportedAccount) bool { return a.ID == id }) {
			out.Accounts = append(out.Accounts, describeAccount(iam.ReportedAccount{ID: id}, status))
		}
	}
	return out
}

func describeAccount(a iam.ReportedAccount, status iam.SiteStatus) api.SiteAccount {
	out := api.SiteAccount{
		ID:               a.ID.String(),
		Username:         a.Username,
		Local:            !a.Fed,
		Active:           a.Active,
		Administrator:    a.Administrator,
		HasSecondFactor:  a.SecondFactor,
		Roles:            append([]string{}, a.Roles...),
		Memberships:      []api.SiteMembership{},
		DisabledByCenter: slices.Contains(status.DisabledAccounts, a.ID),
	}
	for _, m := range a.Memberships {
		shown := api.SiteMembership{Kind: "role", Name: m.Name}
		if m.IsGroup {
			shown.Kind = "group"
		}
		if m.Until != 0 {
			shown.Until = m.Until.Std()
		}

		out.Memberships = append(out.Memberships, shown)
	}
	return out
}

// AccessAtSites returns the people who can use a client at a site because of access that the site itself has given
// them. It relies on each site's last report.
func AccessAtSites(r *store.Reader, c *iam.Client) []api.SiteAccessUser {
	return ActiveAccounts(r, func(s iam.Site, a iam.ReportedAccount) bool {
		openToAll := !c.Restricted() && !a.Fed
		return slices.Contains(s.Clients, c.ID) && (openToAll || slices.Contains(a.Clients, c.ID))
	})
}

// ActiveAccounts returns the wanted ones among the active accounts in the sites' last reports, by site.
func ActiveAccounts(r *store.Reader, isWanted func(iam.Site, iam.ReportedAccount) bool) (users []api.SiteAccessUser) {
	for _, s := range allSites(r) {
		if s.Retired() {
			continue
		}

		status := r.SiteStatus(s.ID)
		for _, a := range status.Report.Accounts.First {
			if a.Active && isWanted(s, a) {
				users = append(users, api.SiteAccessUser{Site: s.Name, SiteAccount: describeAccount(a, status)})
			}
		}
	}

	slices.SortStableFunc(users, func(a, b api.SiteAccessUser) int { return cmp.Compare(a.Site, b.Site) })
	return users
}

// DisableAccount makes a site's feeds disable one of its local accounts, named by ID or username. With lift, the feeds
// stop disabling it.
func (c *Center) DisableAccount(ctx context.Context, by iam.Permissions, o fsm.Origin, siteRef, account string, lift bool) error {
	need := iam.OpensAccounts
	need.Why = "can change who administers the site"
	if err := need.Check(by, "An account that was created at a remote site may belong to an administrator, so this action"); err != nil {
		return err
	}

	cmd := &fsm.DisableSiteAccount{Lift: lift}
	err := c.State.ReadLatest(ctx, func(r *store.Reader) error {
		s, err := Find(r, siteRef)
		if err != nil {
			return err
		}

		accounts := Accounts(r, s).Accounts
		i := slices.IndexFunc(accounts, func(a api.SiteAccount) bool { return a.ID == account })
		if i < 0 {
			i = slices.IndexFunc(accounts, func(a api.SiteAccount) bool { return iam.Fold(a.Username) == iam.Fold(account) })
		}
		if i < 0 {
			return fsm.NoSiteAccount()
		}

		cmd.Site = s.ID
		cmd.Account, err = iam.ParseID(accounts[i].ID)
		return err
	})
	if err == nil {
		_, err = c.State.Propose(ctx, o, cmd)
	}
	return err
}
