package api

import "time"

// Analytics is the user activity over a period, per hour or per day.
type Analytics struct {
	Step   string          `json:"step"` // The length of each interval: "hour" or "day". The intervals follow UTC.
	Points []ActivityPoint `json:"points"`
}

// ActivityPoint is the user activity in one hour or on one day.
type ActivityPoint struct {
	At           time.Time `json:"at"` // when the hour or the day begins
	Logins       uint64    `json:"logins"`
	FailedLogins uint64    `json:"failed_logins"`
	TokensIssued uint64    `json:"tokens_issued"` // The number of access tokens issued to users. Service tokens are not counted.
	ActiveUsers  uint64    `json:"active_users"`  // The number of distinct users who signed in or refreshed a token.
}
