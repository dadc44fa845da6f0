// Package resource decides whether a change of the configuration is allowed, and makes it: for clients, roles, scopes, identity
// providers, webhooks and settings, whichever way the change arrives.
//
// A spec names the fields to set, as a JSON merge patch does: an omitted field keeps its value, and null restores the
// default. Planning checks a spec against the stored row and the caller's rights, and writes nothing. The tables in
// package iam say which rights each field requires.
package resource

import (
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// Service changes the configuration. Its fields are set once, before the first call.
type Service struct {
	State      *state.State
	View       *view.View
	Federation *federation.Service
	Streams    *streams.Service
	Vault      vault.Keys
	// KeepKeyFor makes a signing key for an algorithm, unless there is one.
	KeepKeyFor func(ctx context.Context, algorithm string) error
	// UseSharedKey starts to sign with this node's JWT_SECRET_KEY, if the settings ask for that. It may be nil.
	UseSharedKey func(context.Context, fsm.Origin) error
	// AwaitRevocation waits until no node serves a state older than this node's.
	AwaitRevocation func(context.Context) (*fsm.Receipt, error)
	// ServiceMetadataURL returns the URL at which a SAML identity provider reads Keystone's metadata.
	ServiceMetadataURL func(iam.Provider) string

	// Blind is for a rehearsal by somebody who may only read. It takes every secret for the stored one without comparing
	// them, and connects to no other server.
	Blind bool
}

// Edit says who makes a change, and under which conditions.
type Edit struct {
	Origin fsm.Origin
	By     iam.Permissions
	// Match returns the version of the row that the caller has seen, or 0 if any will do.
	Match func(iam.ID) (uint64, error)
}

// Kind is one kind of resource, with its row and its spec.
type Kind[R state.Row, S any] struct {
	// Find looks a row up by the key that the API uses.
	Find func(r *store.Reader, key string) (R, bool)
	// Spec describes a row, without its secrets. Planning it finds no differences.
	Spec func(*store.Reader, R) S
	// Plan checks a spec. old is the zero row for a new resource.
	Plan func(ctx context.Context, by iam.Permissions, old R, spec S) (*Plan[R], error)

	service *Service
	// needs checks the permissions that any change of a row requires. It runs before the row is looked up.
	needs func(iam.Permissions) error // may be nil
}

// Plan is a change that was checked.
type Plan[R any] struct {
	Row         R        // the planned row, or the written row once the plan is applied
	Differences []string // the names of the changed fields; if there are none, nothing is written
	Secret      string   // the secret that was set when the plan was applied; it is shown only once
	Index       uint64   // the log index, once the plan is applied
	Ended       []string // a sentence for each kind of credential that applying has ended
	Notes       []string // sentences about access that the change gives, and that its author may not expect

	// missingKeys are the algorithms for which a signing key must be generated first.
	missingKeys []string
	// command creates what the row depends on, such as scopes, and returns the command that writes the row.
	command func(context.Context, fsm.Origin) (fsm.Command, error)
	finish  func(context.Context, fsm.Origin) error // may be nil
	// describeEnded fills in Ended from the written row. It may be nil.
	describeEnded func(written R) []string
	// freshSecret says that the response has a newly generated secret. Such a response cannot be repeated, so the
	// idempotency key is ignored.
	freshSecret bool
}

// Apply carries out a plan. It fails with iam.PreconditionFailed if the row has changed since.
func (k Kind[R, S]) Apply(ctx context.Context, o fsm.Origin, p *Plan[R]) error {
	if p.freshSecret {
		o.RequestID = iam.ID{}
	}

	if len(p.missingKeys) > 0 {
		spent, err := k.service.generateKeys(ctx, p.missingKeys)
		if err != nil {
			return err
		}

		var cancel context.CancelFunc
		ctx, cancel = wait.Extend(ctx, spent)
		defer cancel()
	}

	var res fsm.Result
	cmd, err := p.prepare(ctx, o)
	if err == nil && cmd != nil {
		res, err = k.service.State.Propose(ctx, o, cmd)
	}
	if err != nil {
		return err
	}
	return k.conclude(ctx, o, p, res)
}

// Create plans and applies a new resource.
func (k Kind[R, S]) Create(ctx context.Context, e Edit, spec S) (*Plan[R], error) {
	var none R
	p, err := k.Plan(ctx, e.By, none, spec)
	if err != nil {
		return nil, err
	}
	return p, k.Apply(ctx, e.Origin, p)
}

// Update plans and applies a change, and repeats both if it loses a race with another change.
func (k Kind[R, S]) Update(ctx context.Context, e Edit, key string, spec S) (p *Plan[R], err error) {
	generated := false
	change := func(old R) (cmd fsm.Command, err error) {
		if p, err = k.Plan(ctx, e.By, old, spec); err != nil {
			return nil, err
		}
		if len(p.missingKeys) > 0 && !generated {
			return nil, errMissingKeys
		}
		return p.prepare(ctx, e.Origin)
	}

	res, err := k.edit(ctx, e, key, change)
	if errors.Is(err, errMissingKeys) {
		var spent time.Duration
		if spent, err = k.service.generateKeys(ctx, p.missingKeys); err != nil {
			return nil, err
		}

		var cancel context.CancelFunc
		ctx, cancel = wait.Extend(ctx, spent)
		defer cancel()

		generated = true
		res, err = k.edit(ctx, e, key, change)
	}

	if err != nil {
		return nil, err
	}
	return p, k.conclude(ctx, e.Origin, p, res)
}

// Get returns a row as this node knows it.
func (k Kind[R, S]) Get(key string) (R, error) {
	row, known, err := state.Get(k.service.State, func(r *store.Reader) (R, bool) { return k.Find(r, key) })
	if err == nil && !known {
		err = iam.Errorf(iam.NotFound, "No resource has this name or id.").Breaks(iam.RuleUnknown("resource"))
	}
	return row, err
}

func (k Kind[R, S]) edit(ctx context.Context, e Edit, key string, change func(R) (fsm.Command, error)) (fsm.Result, error) {
	if k.needs != nil {
		if err := k.needs(e.By); err != nil {
			return fsm.Result{}, err
		}
	}
	return state.Edit(ctx, k.service.State, e.Origin, func() (R, error) { return k.Get(key) }, e.Match, change)
}

func (p *Plan[R]) prepare(ctx context.Context, o fsm.Origin) (fsm.Command, error) {
	if len(p.Differences) == 0 {
		return nil, nil
	}
	o.RequestID = iam.ID{} // the request ID is reserved for the command that writes the row
	return p.command(ctx, o)
}

func (k Kind[R, S]) conclude(ctx context.Context, o fsm.Origin, p *Plan[R], res fsm.Result) error {
	switch {
	case len(p.Differences) > 0 && res.Value == nil: // the command does not return its row
		p.Index = res.Index
	case len(p.Differences) > 0:
		var written R
		if err := res.Decode(&written); err != nil {
			return err
		}
		p.Row, p.Index = written, res.Index
	case o.Receipts != nil: // this may repeat a request that still waits for the other nodes
		receipt, err := k.service.AwaitRevocation(ctx)
		if err != nil {
			return err
		}
		o.Receipts.Add(receipt)
		p.Index = receipt.Index
	}

	if p.finish != nil {
		o.RequestID = iam.ID{}
		if err := p.finish(ctx, o); err != nil {
			return err
		}
	}

	if p.describeEnded != nil {
		p.Ended = p.describeEnded(p.Row)
	}
	return nil
}

// byIDOrName finds a row by its id, or else by its name.
func byIDOrName[R any](key string, byID func(iam.ID) (R, bool), byName func(string) (R, bool)) (R, bool) {
	if id, err := iam.ParseID(key); err == nil {
		if row, known := byID(id); known {
			return row, true
		}
	}
	return byName(key)
}

// direction says which way bind copies, so that one list of fields serves every conversion.
type direction uint8

const (
	intoRow direction = iota
	intoSpec
	fromImport // only for bindDetail
	intoExport // only for bindDetail
)

func bind[T any](d direction, member *api.Patch[T], field *T) {
	switch d {
	case intoRow:
		member.Apply(field)
	case intoSpec:
		*member = api.To(*field)
	}
}
