package node

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node/localtime"
)

func (n *Node) keepLocalTime(ctx context.Context, lastChange func() iam.Time) {
	keeper := localtime.New(localtime.Config{
		Name:       n.config.Name,
		Address:    n.config.LocalTime,
		Cluster:    n.cluster,
		Now:        n.config.now,
		LastChange: lastChange,
		Audit:      n.audit,
		Log:        n.config.Logger,
	})
	n.localTime.Store(keeper)
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		keeper.Run(ctx)
	}()
	n.endLocalTime = func() {
		cancel()
		<-done
	}
}

func (n *Node) setTime(ctx context.Context, by fsm.Origin, to time.Time) (api.CorrectedTime, error) {
	return n.localTime.Load().Set(ctx, by, to)
}

func (n *Node) machineStatus() cluster.MachineStatus {
	status := cluster.MachineStatus{LocalTime: n.localTime.Load().Status()}
	if n.config.SharedAddress != nil {
		status.SharedAddress = n.config.SharedAddress()
	}
	return status
}
