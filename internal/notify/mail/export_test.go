package mail

import "time"

// PauseBriefly shortens the time between attempts. Call it before the first message.
func (m *Mailer) PauseBriefly() {
	m.pauses = []time.Duration{time.Millisecond}
	m.unconfirmedPauses = make([]time.Duration, len(unconfirmedPauses))
	m.rest = 0
}

// RestForLong undoes that part of PauseBriefly. Call it before the first message.
func (m *Mailer) RestForLong() { m.rest = time.Hour }

// EagerAttempts are those that an email makes even while the mailer rests.
const EagerAttempts = eagerAttempts

// LosePatience lets workers leave a slow attempt at once. Call it before the first message.
func (m *Mailer) LosePatience() { m.patience = time.Millisecond }

// MaxConnections bounds the attempts that are under way.
const MaxConnections = maxConnections

// LimitQueue lets fewer emails wait. Call it before the first message.
func (m *Mailer) LimitQueue(room int64) { m.room = room }

// Waiting counts the emails that are neither sent nor given up.
func (m *Mailer) Waiting() int64 { return m.waiting.Load() }

// Transmit is the part of a delivery that follows the greeting.
var Transmit = transmit
