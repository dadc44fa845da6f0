// Package platform serves monitors, tools and readers: health, metrics and the documentation of the API.
package platform

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

// API is what these operations need.
type API struct {
	Cluster  engine.Cluster
	Hasher   *secret.Hasher
	Registry *prometheus.Registry
	// WithoutLease tells whether the node answers even without a lease, and how; nil: it never does.
	WithoutLease func() (notice string, answers bool)
	// CanIssue tells whether the cluster has its settings and a signing key; nil: only a known leader shows that.
	CanIssue func() bool
	// Impairment returns a fault that the node works with, because no other node can take over. The function may be nil.
	Impairment func() error
	// YieldsAddress tells whether this machine must leave the shared address to the others. It may be nil.
	YieldsAddress func() bool
	// OthersCanHash tells whether another node is in service and can check passwords. Nil: none can.
	OthersCanHash func(context.Context) bool
	// Attention returns the serious findings of all nodes.
	Attention func(context.Context) api.Attention
	// MetricsToken is what whoever reads the metrics must present; none: they are open.
	MetricsToken secret.Text
	Version      string
	Node         string
	OpenAPI      func() []byte // the document, made when it is asked for at first
	// CommonOpenAPI makes the part of the document with which /docs and /redoc open.
	CommonOpenAPI func() []byte

	whole, common lazyDocument
}

// Routes returns the operations.
func (a *API) Routes() []engine.Route {
	return slices.Concat(a.healthRoutes(), a.attentionRoutes(), a.metricsRoutes(), a.docsRoutes(), a.guideRoutes())
}
