// Package scimapi lets directories such as Entra ID and Okta provision people and roles by SCIM 2.0 (RFC 7644).
package scimapi

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/scim"
)

// API holds the dependencies of the handlers.
type API struct {
	SCIM *scim.Service
}

// requestTimeout is long, because one request may change a thousand members, or scan all accounts.
const requestTimeout = 30 * time.Second

// searchPath follows the path of a resource type (RFC 7644 §3.4.3).
const searchPath = "/.search"

// Routes returns the operations. They are not in the OpenAPI document, because SCIM describes itself.
func (a *API) Routes() []engine.Route {
	read := func(path string, h handler) engine.Route {
		return engine.Route{Method: "GET", Path: path, Handle: a.serve(h)}
	}

	find := func(path string, h handler) engine.Route {
		return engine.Route{Method: "POST", Path: path + searchPath, Handle: a.serve(h), Body: engine.BodySCIM}
	}

	write := func(method, path string, action access.Action, h handler) engine.Route {
		return engine.Route{Method: method, Path: path, Action: action, Handle: a.serve(h), Body: engine.BodySCIM}
	}

	rows := []engine.Route{
		read("/ServiceProviderConfig", a.config),
		read("/ResourceTypes", a.resourceTypes), read("/ResourceTypes/{id}", a.resourceType),
		read("/Schemas", a.schemas), read("/Schemas/{id}", a.schema),
		find("", search(a.SCIM.All)),
		read("/Users", list(a.SCIM.Users)), find("/Users", search(a.SCIM.Users)), read("/Users/{id}", a.user),
		write("POST", "/Users", access.CreateUser, a.createUser),
		write("PUT", "/Users/{id}", access.UpdateUser, a.replaceUser), write("PATCH", "/Users/{id}", access.UpdateUser, a.patchUser),
		{Method: "DELETE", Path: "/Users/{id}", Action: access.DeleteUser, Handle: a.serve(a.deleteUser)},
		read("/Groups", list(a.SCIM.Groups)), find("/Groups", search(a.SCIM.Groups)), read("/Groups/{id}", a.group),
		write("POST", "/Groups", access.CreateGroup, a.createGroup),
		write("PUT", "/Groups/{id}", access.ChangeMembers, a.replaceGroup), write("PATCH", "/Groups/{id}", access.ChangeMembers, a.patchGroup),
		{Method: "DELETE", Path: "/Groups/{id}", Action: access.DeleteGroup, Handle: a.serve(a.deleteGroup)},
	}
	for i := range rows { // a directory needs admin:users for any change, beside what the action needs
		rows[i].Permission = iam.ScopeAdminUsers
		rows[i].Refuse = refuse
		rows[i].Timeout = requestTimeout
		rows[i].Doc = engine.Doc{Hidden: true}
		if rows[i].Action == "" {
			rows[i].Permission = iam.ScopeReadUsers
		}
	}

	// Directories send what has changed as fast as they can, so their changes are counted instead of their requests.
	return engine.Group{
		Path:      scim.Path,
		Auth:      engine.Directory,
		BodyLimit: engine.MaxAdminBody,
		Limit:     engine.LimitRefused,
		NoStore:   true,
	}.Of(rows)
}

// reply is a handler's response. Without a body, its status is 204.
type reply struct {
	status int
	scim.Resource
}

// request is a SCIM request whose caller is admitted.
type request struct {
	*engine.Exchange
	directory scim.Caller
	body      []byte
}

type handler func(context.Context, request) (reply, error)

// serve turns a handler into an endpoint.
func (a *API) serve(h handler) engine.Endpoint {
	return engine.Raw(func(x *engine.Exchange) error {
		if err := x.Enter(); err != nil {
			return err
		}

		directory, err := a.SCIM.Admit(caller(x))
		if err != nil {
			return err
		}

		var body []byte
		if x.Route.Body == engine.BodySCIM {
			if _, err := x.ContentType(); err != nil {
				return err
			}

			if body, err = x.Body(); err != nil {
				return err
			}
		}

		ctx, cancel := context.WithTimeout(x.Context(), x.Route.Timeout)
		defer cancel()

		r, err := h(ctx, request{x, directory, body})
		if err != nil {
			return err
		}

		x.Reflects(r.Index)
		if r.Body == nil {
			x.HTTP.SetStatusCode(fasthttp.StatusNoContent)
			return nil
		}
		if r.Version != 0 {
			x.Version(r.ID, r.Version)
			withVersion(r.Resource)
		}

		if r.status == fasthttp.StatusCreated {
			meta, _ := r.Body["meta"].(map[string]any)
			location, _ := meta["location"].(string)
			x.HTTP.Response.Header.Set(fasthttp.HeaderLocation, location)
			x.HTTP.SetStatusCode(r.status)
		}
		return send(x, r.Body)
	})
}

// withVersion adds the ETag to the resource as meta.version (RFC 7643 §3.1).
func withVersion(r scim.Resource) {
	if meta, ok := r.Body["meta"].(map[string]any); ok && r.Version != 0 {
		meta["version"] = engine.ETag(r.ID, r.Version)
	}
}

func send(x *engine.Exchange, body map[string]any) error {
	text, err := json.Marshal(body, json.Deterministic(true))
	if err != nil {
		return err
	}
	x.Send(text)
	x.HTTP.SetContentType(engine.ContentSCIM)
	return nil
}

// refuse answers with the error of RFC 7644 §3.12.
func refuse(x *engine.Exchange, err error) {
	problem := x.Fail(err)
	status := x.HTTP.Response.StatusCode()
	if status == fasthttp.StatusUnprocessableEntity {
		status = fasthttp.StatusBadRequest
		x.HTTP.SetStatusCode(status)
	}

	detail := problem.Description
	var refusal *iam.Error
	if errors.As(err, &refusal) && len(refusal.Fields) > 0 {
		var wrong []string
		for _, f := range refusal.Fields {
			wrong = append(wrong, f.Field+" "+f.Message)
		}
		detail = strings.Join(wrong, "; ") + "."
	}

	if scim.RemovedDespite(err) {
		detail += " Nobody was added, but the permitted removals were made."
	}
	if done := scim.DoneDespite(err); done != "" {
		detail += " " + done
	}

	body := map[string]any{"schemas": []string{scim.SchemaError}, "status": strconv.Itoa(status), "detail": detail}
	if kind := scim.TypeOf(err); kind != "" {
		body["scimType"] = kind
	}

	_ = send(x, body) // strings can always be encoded
}

func caller(x *engine.Exchange) scim.Caller {
	id, isPerson := x.Caller.User()
	by := accounts.By{Permissions: x.Caller.Permissions(), User: id}
	by.Directory = !isPerson

	origin := x.Origin()
	origin.Source = iam.SourceSCIM
	if x.Caller.IsDirectory() { // the request stays in the organization even if the client is deleted meanwhile
		origin.Agent = access.DirectoryOf(x.Caller.Client.Organization)
	}
	return scim.Caller{By: by, Origin: origin, Match: x.IfMatch, Count: x.AdmitDirectoryChanges}
}

func fields(x *engine.Exchange) scim.Fields {
	list := func(name string) []string {
		return strings.FieldsFunc(x.Query(name), func(r rune) bool { return r == ',' || r == ' ' })
	}
	return scim.Fields{Only: list("attributes"), Without: list("excludedAttributes")}
}

func query(x *engine.Exchange) (scim.Query, error) {
	q := scim.Query{Filter: x.Query("filter"), Start: 1, Count: -1, Fields: fields(x)}
	for name, into := range map[string]*int{"startIndex": &q.Start, "count": &q.Count} {
		if text := x.Query(name); text != "" {
			n, err := strconv.Atoi(text)
			if err != nil {
				return q, iam.Invalid(name, "must be a whole number")
			}
			*into = max(0, n)
		}
	}
	return q, nil
}
