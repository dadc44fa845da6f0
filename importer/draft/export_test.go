//go:build system

package draft

import (
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// The tests open their databases through package importer, so they can't be part of this package.

const AdministratorsKey = administratorsKey

var (
	ErrUnfinished      = errUnfinished
	InvocationOf       = invocationOf
	IsFactorTable      = isFactorTable
	Unrelated, Neutral = unrelated, neutral
)

type (
	UndecidedColumnError  = undecidedColumnError
	UndecidedFactorsError = undecidedFactorsError
)

func (d *Draft) Guessed() mapping.Mapping { return d.file.guessed }

func (d *Draft) Problem() error { return d.file.problem }

func (d *Draft) Questions() []Question { return d.questions }

func (e undecidedColumnError) Column() string { return e.column }

func (e undecidedColumnError) Restriction() accountstate.Restriction { return e.restriction }

func (e undecidedFactorsError) Tables() []string { return e.tables }
