package audit

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// plan is what the index is asked for a query. It only saves work: Query.shows decides what a list has.
type plan struct {
	store.AuditSearch
	// inexact says that the query has a filter that the index can't apply, so that no candidate is sure.
	inexact bool
}

func (q *Query) plan() plan {
	p := plan{AuditSearch: store.AuditSearch{From: q.From, To: q.To, Back: !q.Oldest}}
	p.require(store.AuditTerms(store.AuditRequest, q.Request))
	p.require(termsOfUser(q.User, store.AuditTarget, store.AuditUser))
	p.require(termsOfUser(q.Person, store.AuditActor, store.AuditTarget, store.AuditUser))
	p.require(store.AuditTerms(store.AuditTarget, q.Target), store.AuditTerms(store.AuditTarget, q.OtherTargets...))
	p.requireActor(q)
	p.requireSearch(q)
	p.require(store.AuditTerms(store.AuditClient, q.Client))
	p.requireTypes(q.Types)
	p.require(store.AuditTerms(store.AuditResult, q.Result))
	if q.Request == "" {
		p.requireView(q)
	}
	return p
}

// require adds the condition that an entry has any of the terms, unless there are none.
func (p *plan) require(terms ...[]store.AuditTerm) {
	if condition := slices.Concat(terms...); len(condition) > 0 {
		p.All = append(p.All, condition)
	}
}

func termsOfUser(user iam.ID, fields ...store.AuditField) (terms []store.AuditTerm) {
	if user.IsZero() {
		return nil
	}

	for _, field := range fields {
		terms = append(terms, store.AuditTerm{Field: field, Value: user.String()})
	}
	return terms
}

func (p *plan) requireActor(q *Query) {
	if q.Actor == "" {
		return
	}

	actors := []string{q.Actor, q.ActorID}
	if asClient := "client:" + q.Actor; (iam.AuditEntry{Actor: asClient}).IsActor(q.Actor) {
		actors = append(actors, asClient)
	}
	p.require(store.AuditTerms(store.AuditActor, actors...))
}

// requireSearch uses the index if the text is a whole ID. The index has no parts of texts.
func (p *plan) requireSearch(q *Query) {
	if q.Search == "" {
		return
	}
	if id, err := iam.ParseID(q.Search); err != nil || id.String() != q.Search {
		p.inexact = true
		return
	}

	refs := append([]string{q.Search}, q.Named...)
	p.require(
		store.AuditTerms(store.AuditActor, refs...),
		store.AuditTerms(store.AuditTarget, refs...),
		store.AuditTerms(store.AuditUser, refs...),
		store.AuditTerms(store.AuditClient, refs...),
		store.AuditTerms(store.AuditRequest, q.Search),
		store.AuditTerms(store.AuditMention, q.Search),
	)
}

func (p *plan) requireTypes(types []string) {
	var terms []store.AuditTerm
	for _, wanted := range types {
		prefix, isPrefix := strings.CutSuffix(wanted, "*")
		family := prefix[:strings.IndexByte(prefix, '.')+1]
		switch {
		case wanted == "" || (isPrefix && family == ""):
			p.inexact = true
			return
		case isPrefix:
			p.inexact = p.inexact || family != prefix
			terms = append(terms, store.AuditTerm{Field: store.AuditFamily, Value: family})
		default:
			terms = append(terms, store.AuditTerm{Field: store.AuditType, Value: wanted})
		}
	}
	p.require(terms)
}

// requireView leaves out what the view never shows. Only plain entries are sure, because the others depend on the
// entries around them.
func (p *plan) requireView(q *Query) {
	if q.View == "" {
		return
	}

	notable := []store.AuditTerm{store.AuditNotable}
	byRequest := store.AuditTerms(store.AuditRequest, q.Search)
	p.Sure = [][]store.AuditTerm{{store.AuditPlain}}
	if q.View == Brief {
		p.require(notable, byRequest)
		return
	}

	signIns := store.AuditTerms(store.AuditType, signInTypes...)
	refusals := store.AuditTerms(store.AuditResult, iam.AuditRefused)
	p.require(signIns, refusals, store.AuditTerms(store.AuditType, ClientRefused), byRequest)
	p.require(notable, store.AuditTerms(store.AuditType, sessionStarted), byRequest)
	p.Sure = append(p.Sure, signIns)
}
