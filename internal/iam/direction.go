package iam

import (
	"bytes"
	"reflect"
	"slices"
)

// Direction says which changes of a field take access away.
type Direction uint8

// The directions.
const (
	IsText        Direction = iota + 1 // no change takes or gives access
	IsPermission                       // gives access while it is set
	IsRestriction                      // takes access away while it is set
	IsGrantList                        // each entry gives access
	IsAllowList                        // like IsGrantList, but admits everybody while it is empty
	IsStartTime                        // there is no access before it
	IsEndTime                          // there is no access after it; 0 = never
	IsCredential                       // whoever had the old value loses access
	IsRules                            // every change may both take and give access
)

// Meaning is a field's direction, with the functions that read and write the field without reflection.
type Meaning[R any] struct {
	Direction Direction

	value   func(*R) any
	copy    func(to, from *R)
	differs func(old, next *R) bool
	// loses is asked only about a field that differs. With the rows swapped, it tells whether access is gained.
	loses func(old, next *R) bool
	// narrow takes from row what wanted lacks. If it is nil, the field stays.
	narrow func(row, wanted *R)
	// takeAway sets a permission or a restriction to the value that gives less access.
	takeAway func(*R)
}

func (m Meaning[R]) losingIf(loses func(old, next *R) bool) Meaning[R] {
	m.loses = loses
	return m
}

func (m Meaning[R]) narrowedBy(narrow func(row, wanted *R)) Meaning[R] {
	m.narrow = narrow
	return m
}

func (m Meaning[R]) differingIf(differs func(old, next *R) bool) Meaning[R] {
	m.differs = differs
	return m
}

func (m Meaning[R]) as(d Direction) Meaning[R] {
	m.Direction = d
	return m
}

func (m Meaning[R]) asRules() Meaning[R] {
	return m.as(IsRules).losingIf(func(_, _ *R) bool { return true })
}

func textWith[R, T any](at func(*R) *T, equal func(a, b T) bool) Meaning[R] {
	return Meaning[R]{
		Direction: IsText,
		value:     func(r *R) any { return *at(r) },
		copy:      func(to, from *R) { *at(to) = *at(from) },
		differs:   func(old, next *R) bool { return !equal(*at(old), *at(next)) },
	}
}

func plain[R any, T comparable](at func(*R) *T) Meaning[R] {
	return textWith(at, func(a, b T) bool { return a == b })
}

func plainList[R any, T comparable](at func(*R) *[]T) Meaning[R] {
	return textWith(at, slices.Equal[[]T])
}

// nested is for the few values of clients that only reflection can compare.
func nested[R, T any](at func(*R) *T) Meaning[R] {
	return textWith(at, func(a, b T) bool { return sameValue(reflect.ValueOf(a), reflect.ValueOf(b)) })
}

// sameValue takes an empty list for none.
func sameValue(a, b reflect.Value) bool {
	return (a.Kind() == reflect.Slice && a.Len()+b.Len() == 0) || reflect.DeepEqual(a.Interface(), b.Interface())
}

// ordered is for a value of which one of any two gives less access.
func ordered[R any, T comparable](d Direction, at func(*R) *T, loses func(old, next T) bool) Meaning[R] {
	m := plain(at).as(d).losingIf(func(old, next *R) bool { return loses(*at(old), *at(next)) })

	return m.narrowedBy(func(row, wanted *R) {
		if m.loses(row, wanted) {
			m.copy(row, wanted)
		}
	})
}

func permission[R any](at func(*R) *bool) Meaning[R] {
	m := ordered(IsPermission, at, func(old, next bool) bool { return old && !next })
	m.takeAway = func(r *R) { *at(r) = false }
	return m
}

func restriction[R any](at func(*R) *bool) Meaning[R] {
	m := ordered(IsRestriction, at, func(old, next bool) bool { return next && !old })
	m.takeAway = func(r *R) { *at(r) = true }
	return m
}

func startTime[R any](at func(*R) *Time) Meaning[R] {
	return ordered(IsStartTime, at, func(old, next Time) bool { return next > old })
}

func endTime[R any](at func(*R) *Time) Meaning[R] { return ordered(IsEndTime, at, EndsLater) }

// timeLimit is a number of seconds, or 0 for no limit.
func timeLimit[R any](at func(*R) *int64) Meaning[R] {
	return ordered(IsEndTime, at, func(old, next int64) bool { return EndsLater(Time(old), Time(next)) })
}

// lifetime is 0 for the cluster's setting, which may be longer or shorter.
func lifetime[R any](at func(*R) *int64) Meaning[R] {
	return ordered(IsEndTime, at, func(old, next int64) bool { return old == 0 || next < old }).narrowedBy(nil)
}

// hold is lost when fewer administrators may lift it.
func hold[R any](at func(*R) *Hold) Meaning[R] {
	m := ordered(IsRestriction, at, func(old, next Hold) bool { return next.strength() >= old.strength() })

	return m.narrowedBy(func(row, wanted *R) {
		if *at(wanted) != "" {
			m.copy(row, wanted)
		}
	})
}

func grantList[R any, T comparable](at func(*R) *[]T) Meaning[R] {
	m := plainList(at).as(IsGrantList).losingIf(func(old, next *R) bool { return losesAny(*at(old), *at(next)) })

	return m.narrowedBy(func(row, wanted *R) { *at(row) = common(*at(row), *at(wanted)) })
}

// allowList can't express "nobody", so it stays unchanged if two lists have nothing in common.
func allowList[R any, T comparable](at func(*R) *[]T) Meaning[R] {
	m := plainList(at).as(IsAllowList).losingIf(func(old, next *R) bool { return allowsFewer(*at(old), *at(next)) })

	return m.narrowedBy(func(row, wanted *R) {
		if len(*at(row)) == 0 {
			m.copy(row, wanted)
		} else if both := common(*at(row), *at(wanted)); len(both) > 0 {
			*at(row) = both
		}
	})
}

func allowsFewer[T comparable](old, next []T) bool {
	return len(next) > 0 && (len(old) == 0 || losesAny(old, next))
}

func common[T comparable](a, b []T) []T {
	return dropMatching(a, func(one T) bool { return !slices.Contains(b, one) })
}

// credential is narrowed to none: a replaced value stops working, and the new one is withheld.
func credential[R any, T comparable](at func(*R) *T) Meaning[R] {
	var none T
	return asCredential(plain(at), func(r *R) bool { return *at(r) != none })
}

func secretBytes[R any](at func(*R) *[]byte) Meaning[R] {
	return asCredential(textWith(at, bytes.Equal), func(r *R) bool { return len(*at(r)) > 0 })
}

func asCredential[R any](m Meaning[R], isSet func(*R) bool) Meaning[R] {
	return m.as(IsCredential).losingIf(func(old, _ *R) bool { return isSet(old) }).narrowedBy(func(row, wanted *R) {
		if m.differs(row, wanted) {
			m.copy(row, new(R))
		}
	})
}
