package api

import "time"

// Webhook is an address that Keystone sends the events of the audit log to.
type Webhook struct {
	ID string `json:"id"`
	// A description of the webhook, for administrators.
	Title string `json:"title"`
	URL   string `json:"url"`
	// The types of events that are sent. A star at the end stands for anything, as in `user.*`. Empty: all events.
	Events []string `json:"events"`
	// `active`, `paused` by an administrator or by the answer 410, or `behind`: events that had not been delivered for a week were removed from the audit
	// log. Enable the webhook again to go on with the oldest event that is left.
	State string `json:"state"`
	// Since when the receiver has not accepted events. They are sent again until it does. Absent: it accepts them.
	FailingSince time.Time `json:"failing_since,omitzero"`
	// The HTTP status with which the receiver refused the events. Absent: there was no answer.
	FailingStatus int `json:"failing_status,omitzero"`
	// The sequence number of the last event that was delivered or skipped.
	Sequence  uint64    `json:"sequence"`
	CreatedAt time.Time `json:"created_at"`
}

// Webhooks are all webhooks.
type Webhooks struct {
	// The webhooks, the oldest first.
	Webhooks []Webhook `json:"webhooks"`
}

// Receiver is a service that gets security events by the Shared Signals Framework. It manages its stream itself.
type Receiver struct {
	// The client that the service uses.
	ClientID   string `json:"client_id"`
	ClientName string `json:"client_name"`
	// `push`: Keystone sends events to the URL. `poll`: the service asks for them.
	Delivery string `json:"delivery"`
	URL      string `json:"url,omitzero"`
	// `active`, `paused` or `off` as the service wants it, or `behind`: events that had not been delivered for a week were removed from the
	// audit log.
	State string `json:"state"`
	// Since when the service has not accepted events. They are sent again until it does. Absent: it accepts them.
	FailingSince time.Time `json:"failing_since,omitzero"`
	// The HTTP status with which the service refused the events. Absent: there was no answer.
	FailingStatus int       `json:"failing_status,omitzero"`
	CreatedAt     time.Time `json:"created_at"`
}

// Receivers are all services that get security events.
type Receivers struct {
	// The services, the oldest first.
	Receivers []Receiver `json:"receivers"`
}

// WebhookSettings is what can be changed about a webhook.
type WebhookSettings struct {
	Title Patch[string] `json:"title,omitzero"`
	// Must begin with https://, or with syslog+tls:// or syslog+tcp:// for a syslog server.
	URL Patch[string] `json:"url,omitzero"`
	// The types of events to send. A star at the end stands for anything, as in `user.*`. Empty: all events.
	Events Patch[[]string] `json:"events,omitzero"`
	// False pauses the webhook. Nothing is lost for a week.
	Enabled Patch[bool] `json:"enabled,omitzero"`
}

// WebhookSecret is a webhook with the secret that signs its requests.
type WebhookSecret struct {
	Webhook
	// The receiver checks signatures with it. It is shown only once.
	Secret string `json:"secret"`
}

// WebhookReplay says from which point events are sent again.
type WebhookReplay struct {
	// Events after this sequence number.
	After *uint64 `json:"after,omitempty"`
	// Events from this time on, instead of after.
	From time.Time `json:"from,omitzero"`
}

// WebhookTest is the result of a test.
type WebhookTest struct {
	Works bool `json:"works"`
	// What is wrong. Empty if it works.
	Problem string `json:"problem"`
}

// WebhookMessage is the body of a request to a webhook.
type WebhookMessage struct {
	// Up to 100 events, the oldest first.
	Events []AuditEvent `json:"events"`
}
