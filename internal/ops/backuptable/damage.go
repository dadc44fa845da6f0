package backuptable

import (
	"math"

	"github.com/keystone-auth/keystone/importer/postgres"
)

// One damaged page on the database's disk fails each statement that touches it. So such a statement is repeated for
// ever smaller sets of rows, until only the damaged ones are left out.

// aroundDamage calls try with all rows, or else with parts of them, in order.
func aroundDamage[Row any](rows []Row, try func([]Row) error) error {
	err := try(rows)
	if len(rows) == 1 && postgres.IsDamage(err) { // one error is not enough to give up a row
		err = try(rows)
	}

	switch {
	case !postgres.IsDamage(err):
		return err
	case len(rows) <= 1:
		return nil
	}

	half := len(rows) / 2
	if err := aroundDamage(rows[:half], try); err != nil {
		return err
	}
	return aroundDamage(rows[half:], try)
}

// idRange has the IDs above after, up to last.
type idRange struct{ after, last int64 }

func idsAfter(id int64) idRange { return idRange{id, math.MaxInt64} }

// maxDamagedRows limits the statements of one search. If nothing can be read, every possible ID looks damaged.
const maxDamagedRows = 500

// aroundDamage is like the function of that name, for rows whose IDs are not known yet. It calls unreadable for each
// damaged row.
func (all idRange) aroundDamage(try func(idRange) error, unreadable func(id int64)) error {
	damaged := 0
	for pending := []idRange{all}; len(pending) > 0; {
		r := pending[0]
		pending = pending[1:]

		switch err := try(r); {
		case err == nil:
		case !postgres.IsDamage(err) || damaged == maxDamagedRows:
			return err
		case r.last-r.after == 1:
			damaged++
			unreadable(r.last)
		default:
			middle := r.after + min((r.last-r.after)/2, r.after+1024) // real IDs are small
			pending = append([]idRange{{r.after, middle}, {middle, r.last}}, pending...)
		}
	}
	return nil
}
