// Package shift measures how much useful work three nodes do under overload, as at a shift change. Run it with make bench-shift.
package shift
