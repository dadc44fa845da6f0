package admin

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/store"
)

const (
	// maxReportPage is large, so that a report on a whole company stays below the caller's rate limit.
	maxReportPage = 2000
	maxUnusedDays = 3650

	formulasAreText   = "Values that a spreadsheet would run as a formula are prefixed with an apostrophe."
	servicesAreHidden = "Without the scope `read:clients`, services and their keys are listed without names."
)

var reportPageQuery = []engine.Parameter{
	{
		Name:   "per_page",
		Text:   "Maximum number of people, or of keys in the list of API keys.",
		Schema: engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", maxReportPage}, {"default", 20}},
	},
	cursorParameter,
}

var rightQuery = []engine.Parameter{
	{Name: "scope", Text: "The name of a scope. Give exactly one of `scope`, `role` and `group`.", Schema: isText},
	{Name: "role", Text: "The name of a role.", Schema: isText},
	{Name: "group", Text: "The name of a group. The members of the groups inside it count too.", Schema: isText},
}

var keyFilterQuery = []engine.Parameter{
	{Name: "id", Text: "Only the key with this ID, to find its owner.", Schema: isText},
	{Name: "scope", Text: "Only keys that were given this scope.", Schema: isText},
	{Name: "application", Text: "Only people's keys for the application with this `client_id`.", Schema: isText},
	{Name: "organization", Text: "Only keys whose owners belong to this organization.", Schema: isText},
	{
		Name:   "unused_days",
		Text:   "Only keys that were neither created nor used in this many days.",
		Schema: engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", maxUnusedDays}},
	},
}

func (a *API) reportRoutes() []engine.Route {
	invalid := []iam.Code{iam.ValidationError}
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/access/report",
			Handle:     engine.Handle(a.holders),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List who has a scope, a role or a group",
				ID:      "holders",
				Success: "One page of people, services and API keys.",
				Text:    "Lists only those who can use the access now, so it leaves out disabled accounts and ended memberships. " + servicesAreHidden,
				Query:   slices.Concat(rightQuery, reportPageQuery),
				Fails:   invalid,
			},
		},
		{
			Method:     "GET",
			Path:       "/access/report/export",
			Handle:     engine.Raw(a.exportHolders),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Export who has a scope, a role or a group",
				ID:      "exportHolders",
				Success: "One person, service or API key on each line, as CSV.",
				Media:   "text/csv",
				Text:    formulasAreText + " " + servicesAreHidden,
				Query:   rightQuery,
				Fails:   invalid,
			},
		},
		{
			Method:     "GET",
			Path:       "/api-keys",
			Handle:     engine.Handle(a.allAPIKeys),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List the API keys of all users and services",
				ID:      "allAPIKeys",
				Success: "One page of keys, without their secrets.",
				Text:    "Expired and revoked keys are left out. " + servicesAreHidden,
				Query:   slices.Concat(keyFilterQuery, reportPageQuery),
				Fails:   invalid,
			},
		},
	}
}

func parseReportPage(x *engine.Exchange) (p accessreport.Page, err error) {
	q, err := x.ListUpTo(maxReportPage, "id")
	if q.After != nil {
		p.After = q.After.ID
	}

	p.Most = q.PerPage
	return p, err
}

// readAt gives a report the state, in which end times are judged at that instant.
func (a *API) readAt(now iam.Time, read func(access.Moment) error) error {
	return a.State.Read(func(r *store.Reader) error {
		r.ShareRows()
		r.SetNow(now)
		return read(access.Moment{State: r, Now: now, Settings: a.View.Settings})
	})
}

// sendReport streams a CSV file. write adds one page, and returns the ID after which more may follow.
func (a *API) sendReport(x *engine.Exchange, header string, write func(io.Writer, access.Moment, accessreport.Page) (iam.ID, error)) {
	now, page := x.Now, accessreport.Page{Most: maxReportPage}
	a.sendLines(x, func(_ context.Context, w *bufio.Writer) (more bool, err error) {
		lines := bytes.NewBufferString(header) // a slow caller must not keep the transaction open
		header = ""
		if err := a.readAt(now, func(m access.Moment) (err error) {
			page.After, err = write(lines, m, page)
			return err
		}); err != nil {
			return false, err
		}

		_, err = lines.WriteTo(w)
		return !page.After.IsZero(), err
	})

	x.HTTP.SetContentType("text/csv; charset=utf-8")
}

func (a *API) accessReport(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.AccessReport, err error) {
	client, err := a.clientInPath(ctx, x)
	page, wrong := parseReportPage(x)
	if err := cmp.Or(err, wrong); err != nil {
		return out, err
	}

	err = a.readAt(x.Now, func(m access.Moment) error {
		out, page.After = accessreport.OfApplication(m, *client, page)
		return nil
	})

	out.NextCursor = cursorAfter(page.After)
	return out, err
}

func (a *API) exportAccessReport(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}

	client, err := a.clientInPath(x.Context(), x)
	if err != nil {
		return err
	}

	a.sendReport(x, accessreport.ApplicationHeader, func(w io.Writer, m access.Moment, p accessreport.Page) (iam.ID, error) {
		part, next := accessreport.OfApplication(m, *client, p)
		return next, accessreport.WriteApplication(w, part)
	})
	return nil
}

// rightInQuery also brings this node up to date, so that the report has every confirmed change.
func (a *API) rightInQuery(ctx context.Context, x *engine.Exchange) (right accessreport.Right, err error) {
	q := api.HoldersQuery{Scope: x.Query("scope"), Role: x.Query("role"), Group: x.Query("group")}
	err = a.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		right, err = accessreport.FindRight(r, q)
		return err
	})
	return right, err
}

func (a *API) holders(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.Holders, err error) {
	right, err := a.rightInQuery(ctx, x)
	page, wrong := parseReportPage(x)
	if err := cmp.Or(err, wrong); err != nil {
		return out, err
	}

	err = a.readAt(x.Now, func(m access.Moment) error {
		out, page.After = accessreport.Holders(m, right, x.Caller.Permissions().Grants(iam.ScopeReadClients), page)
		return nil
	})

	out.NextCursor = cursorAfter(page.After)
	return out, err
}

func (a *API) exportHolders(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}

	right, err := a.rightInQuery(x.Context(), x)
	if err != nil {
		return err
	}

	namesServices := x.Caller.Permissions().Grants(iam.ScopeReadClients)
	a.sendReport(x, accessreport.HoldersHeader, func(w io.Writer, m access.Moment, p accessreport.Page) (iam.ID, error) {
		part, next := accessreport.Holders(m, right, namesServices, p)
		return next, accessreport.WriteHolders(w, part)
	})
	return nil
}

func parseKeyFilter(x *engine.Exchange) (accessreport.KeyFilter, error) {
	f := accessreport.KeyFilter{Scope: x.Query("scope"), Application: x.Query("application"), Organization: x.Query("organization")}
	if f.Application == "" && x.HTTP.QueryArgs().Has("application") {
		return f, iam.UnknownReference("application", "client")
	}

	if text := x.Query("id"); text != "" {
		if f.ID, _ = iam.ParseID(text); f.ID.IsZero() {
			return f, iam.Invalid("id", "must be the ID of an API key")
		}
	}

	if text := x.Query("unused_days"); text != "" {
		days, err := strconv.Atoi(text)
		if err != nil || days < 1 || days > maxUnusedDays {
			return f, iam.Invalid("unused_days", "must be a number from 1 to %d", maxUnusedDays)
		}

		f.UnusedSince = x.Now.Add(-time.Duration(days) * 24 * time.Hour)
	}
	return f, nil
}

func (a *API) allAPIKeys(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.AllAPIKeys, err error) {
	filter, err := parseKeyFilter(x)
	page, wrong := parseReportPage(x)
	if err := cmp.Or(err, wrong); err != nil {
		return out, err
	}

	err = a.readAt(x.Now, func(m access.Moment) error {
		keys, next, err := accessreport.APIKeys(m, filter, page)
		out.NextCursor = cursorAfter(next)
		out.APIKeys = engine.Each(keys, func(k iam.APIKey) api.APIKey {
			shown := render.APIKey(k)
			shown.Suspended = access.APIKeySuspended(m.State, k)
			shown.Paused = a.OAuth.IsPaused(m.State, k)
			shown.Owner = new(credentialParty(m.State, x.Caller.Permissions(), k.Owner))
			if shown.Owner.ID == "" {
				shown.Name = ""
			}
			return shown
		})
		return err
	})
	return out, err
}
