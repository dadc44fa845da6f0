package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
)

// Gate sees a command before it is proposed. An error keeps the command out of the log.
type Gate func(context.Context, fsm.Origin, fsm.Command) error

type gateKey struct{}

// WithGate returns a context under which Propose shows each command to the gate first.
func WithGate(ctx context.Context, gate Gate) context.Context {
	return context.WithValue(ctx, gateKey{}, gate)
}

func passGate(ctx context.Context, o fsm.Origin, cmd fsm.Command) error {
	if gate, ok := ctx.Value(gateKey{}).(Gate); ok {
		return gate(ctx, o, cmd)
	}
	return nil
}
