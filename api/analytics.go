package api

import "time"

// Analytics counts user activity over a period.
type Analytics struct {
	Step   string          `json:"step"` // The length of each interval: hour or day, in UTC.
	Points []ActivityPoint `json:"points"`
}

// ActivityPoint counts user activity in one hour or on one day.
type ActivityPoint struct {
	At           time.Time `json:"at"` // when the hour or the day begins
	Logins       uint64    `json:"logins"`
	FailedLogins uint64    `json:"failed_logins"`
	TokensIssued uint64    `json:"tokens_issued"` // The number of access tokens issued to users. Service tokens are not counted.
	ActiveUsers  uint64    `json:"active_users"`  // The number of distinct users who signed in or refreshed a token.
}
