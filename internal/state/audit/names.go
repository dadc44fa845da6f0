package audit

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	textsearch "github.com/keystone-auth/keystone/internal/text/search"
	"github.com/keystone-auth/keystone/store"
)

// An entry refers to a client, a group or a site either by its ID or by its name. This file lets each find the other.

// aboutDeletable are the types of entries whose target may be a deleted row that deletedName knows.
var aboutDeletable = []string{
	"client.*", "consent.*", "look.*", "provider.*", "stream.*", "role.*", "scope.*", "group.*", "organization.*",
}

// ResolveNames lets Actor, Target and Client match the other names of what they refer to.
func (q *Query) ResolveNames(r *store.Reader) {
	if u, known := userNamed(r, q.Actor); known {
		q.ActorID = u.ID.String()
	} else if c, known := rowWithID(r.Client, q.Actor); known {
		q.ActorID = iam.ClientActor(c.ClientID)
	}
	if c, known := rowWithID(r.Client, q.Client); known {
		q.Client = c.ClientID
	}

	if _, notID := iam.ParseID(q.Target); notID == nil || q.Target == "" {
		q.OtherTargets = otherRefs(r, q.Target)
		return
	}

	isTarget := func(name string) bool { return iam.Fold(name) == iam.Fold(q.Target) }
	if c, known := r.ClientByClientID(q.Target); known { // a client's history has no user or group of the same name
		q.OtherTargets = append(deletedRefs(r, "client.", isTarget), c.ID.String())
		return
	}

	q.OtherTargets = refsNamed(r, func(names ...string) bool { return slices.ContainsFunc(names, isTarget) })
	if u, known := userNamed(r, q.Target); known {
		q.OtherTargets = append(q.OtherTargets, u.ID.String())
	}
}

// RefsMatching returns the references to everything but users that the text of a search names. If the text is the
// ID of a row, it need not be looked for among the names of users.
func RefsMatching(r *store.Reader, text string) (refs []string, isKnownID bool) {
	if _, notID := iam.ParseID(text); notID == nil {
		return otherRefs(r, text), nameOf(r, text) != ""
	}
	return refsNamed(r, func(names ...string) bool { return textsearch.Matches(text, names...) }), false
}

// otherRefs returns the other references to the row that an ID stands for.
func otherRefs(r *store.Reader, id string) []string {
	if c, known := r.ClientByClientID(id); known { // a client ID may look like an ID
		return []string{c.ID.String()}
	}
	if c, known := rowWithID(r.Client, id); known {
		return []string{c.ClientID, iam.ClientActor(c.ClientID)}
	}
	if name := cmp.Or(nameOfRow(r, id), deletedName(r, id)); !isReservedRef(r, name) {
		return []string{name}
	}
	return nil
}

// refsNamed returns the references to the present and deleted rows whose names match. It leaves out users.
func refsNamed(r *store.Reader, match func(names ...string) bool) []string {
	refs := deletedRefs(r, "", func(name string) bool { return match(name, strings.TrimPrefix(name, "org/")) })
	for _, c := range r.Clients(iam.ID{}, math.MaxInt) {
		if match(c.ClientID, c.Name) {
			refs = append(refs, c.ID.String(), c.ClientID, iam.ClientActor(c.ClientID))
		}
	}

	for _, o := range r.Organizations("", math.MaxInt) {
		if match(o.Name, o.Title) {
			refs = append(refs, o.ID.String())
		}
	}

	return slices.Concat(refs,
		idsNamed(r.Roles(iam.ID{}, math.MaxInt), match), idsNamed(r.Groups(iam.ID{}, math.MaxInt), match),
		idsNamed(r.Scopes(iam.ID{}, math.MaxInt), match), idsNamed(r.Sites(iam.ID{}, math.MaxInt), match),
		idsNamed(r.Providers(), match), idsNamed(r.Streams(), match))
}

func idsNamed[Row any](rows []Row, match func(names ...string) bool) (ids []string) {
	for _, row := range rows {
		if id, name := iam.AuditName(row); match(name) {
			ids = append(ids, id.String())
		}
	}
	return ids
}

// deletedRefs returns the IDs of the deleted rows whose name matches, among the types that begin with family.
func deletedRefs(r *store.Reader, family string, match func(name string) bool) (ids []string) {
	for _, e := range deletions(r, "") {
		if name := formerName(r, e); name != "" && strings.HasPrefix(e.Type, family) && match(name) {
			ids = append(ids, e.Target)
		}
	}
	return ids
}

// deletedName returns the name that a row had when it was deleted, or "".
func deletedName(r *store.Reader, id string) string {
	if _, notID := iam.ParseID(id); notID != nil {
		return ""
	}
	for _, e := range deletions(r, id) {
		if name := formerName(r, e); name != "" {
			return name
		}
	}
	return ""
}

// deletions returns the entries that may name a deleted row, the newest first. An empty target stands for all.
func deletions(r *store.Reader, target string) []iam.AuditEntry {
	return successes(r, Query{Target: target, Types: []string{
		"client.deleted", clientLockedDown, "provider.deleted", "stream.deleted",
		"role.deleted", "scope.deleted", "group.deleted", "organization.deleted",
	}})
}

func successes(r *store.Reader, q Query) []iam.AuditEntry {
	q.Result, q.Most = iam.AuditSuccess, maxScan
	return newSearch(r, q).collect(maxScan).Entries
}

// nameOf returns the name of the resource that ref identifies, or "". For a session it returns the user's name. Users and clients get their
// unique names, because they can choose any display name, such as "The operator".
func nameOf(r *store.Reader, ref string) string {
	if client, ok := r.ClientByClientID(iam.ActorClientID(ref)); ok {
		return client.ClientID
	}
	if user, ok := rowWithID(r.User, ref); ok {
		return user.Username
	}
	if session, ok := rowWithID(r.Session, ref); ok {
		return nameOf(r, session.UserID.String())
	}
	return nameOfRow(r, ref)
}

// nameOfRow returns the iam.AuditName of the row with an ID, or "".
func nameOfRow(r *store.Reader, id string) string {
	return cmp.Or(nameIn(r.Client, id), nameIn(r.Role, id), nameIn(r.Group, id), nameIn(r.Scope, id),
		nameIn(r.Provider, id), nameIn(r.Stream, id), nameIn(r.Site, id), nameIn(r.SiteProfile, id))
}

func nameIn[Row any](find func(iam.ID) (Row, bool), id string) string {
	row, _ := rowWithID(find, id)
	_, name := iam.AuditName(row)
	return name
}

func rowWithID[Row any](find func(iam.ID) (Row, bool), ref string) (row Row, exists bool) {
	if id, err := iam.ParseID(ref); err == nil {
		return find(id)
	}
	return row, false
}

// PersonNamed returns the ID of the person with an ID, a username or a verified email address. Any ID is accepted,
// because the log also has entries about deleted users.
func PersonNamed(r *store.Reader, ref string) (iam.ID, bool) {
	if id, err := iam.ParseID(ref); err == nil {
		return id, !id.IsZero()
	}

	u, known := userByName(r, ref)
	return u.ID, known
}

// isReservedRef tells whether ref already has a meaning in the log, such as the operator, a client or an id. Nobody may
// take that meaning over by choosing ref as a username.
func isReservedRef(r *store.Reader, ref string) bool {
	_, isClient := r.ClientByClientID(iam.ActorClientID(ref))
	_, notID := iam.ParseID(ref)
	return ref == "" || ref == iam.ActorSystem || ref == iam.ActorOperator || isClient || notID == nil
}

func userNamed(r *store.Reader, name string) (iam.User, bool) {
	if isReservedRef(r, name) {
		return iam.User{}, false
	}
	return userByName(r, name)
}

func userByName(r *store.Reader, name string) (iam.User, bool) {
	if u, known := r.UserByUsername(name); known {
		return u, true
	}
	u, known := access.UserByMailbox(r, name)
	return u, known && u.Verified
}
