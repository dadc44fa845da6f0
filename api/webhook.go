package api

import "time"

// Webhook is a URL to which Keystone sends the events of the audit log.
type Webhook struct {
	ID string `json:"id"`
	// A description of the webhook, for administrators.
	Title string `json:"title"`
	URL   string `json:"url"`
	// The types of events that are sent. A * at the end is a wildcard, as in `user.*`. Empty means all events.
	Events []string `json:"events"`
	// One of `active`, `paused` or `behind`. A webhook is `paused` if an administrator has paused it, or if the receiver has answered with
	// status 410. The state `behind` means that delivery failed for a week, and undelivered events have since been removed from the audit
	// log. Enable the webhook again to continue with the oldest remaining event.
	State string `json:"state"`
	// When the receiver stopped accepting events. Keystone keeps retrying until the events are delivered. Absent if delivery works.
	FailingSince time.Time `json:"failing_since,omitzero"`
	// The HTTP status with which the receiver refused the events. Absent if there was no answer.
	FailingStatus int `json:"failing_status,omitzero"`
	// Why there was no answer, such as a refused connection or an untrusted certificate. Absent if the cause is not known.
	FailingCause string `json:"failing_cause,omitzero"`
	// The sequence number of the last event that was delivered or skipped.
	Sequence  uint64    `json:"sequence"`
	CreatedAt time.Time `json:"created_at"`
}

// Webhooks are all webhooks.
type Webhooks struct {
	// The webhooks, the oldest first.
	Webhooks []Webhook `json:"webhooks"`
}

// Receiver is a service that gets security events through the Shared Signals Framework. The service manages its own event stream.
type Receiver struct {
	// The client_id of the service that gets the events.
	ClientID   string `json:"client_id"`
	ClientName string `json:"client_name"`
	// How the service gets events. With `push`, Keystone sends the events to the service's URL. With `poll`, the service fetches them.
	Delivery string `json:"delivery"`
	URL      string `json:"url,omitzero"`
	// The state of the event stream: "active", "paused", "off" or "behind". The receiving service sets the first three states. "behind"
	// means that delivery failed for a week, and undelivered events have since been removed from the audit log.
	State string `json:"state"`
	// When the service stopped accepting events. Keystone keeps retrying until the events are delivered. Absent if delivery works.
	FailingSince time.Time `json:"failing_since,omitzero"`
	// The HTTP status with which the service refused the events. Absent if there was no answer.
	FailingStatus int `json:"failing_status,omitzero"`
	// Why there was no answer, such as a refused connection or an untrusted certificate. Absent if the cause is not known.
	FailingCause string    `json:"failing_cause,omitzero"`
	CreatedAt    time.Time `json:"created_at"`
}

// Receivers are all services that get security events.
type Receivers struct {
	// The services, the oldest first.
	Receivers []Receiver `json:"receivers"`
}

// WebhookSettings are the fields of a webhook that can be changed.
type WebhookSettings struct {
	Title Patch[string] `json:"title,omitzero"`
	// The receiver's URL. It must begin with https://, or with syslog+tls:// or syslog+tcp:// for a syslog server.
	// Add ?framing=newline for a syslog server that expects one message per line.
	URL Patch[string] `json:"url,omitzero"`
	// The types of events to send. A * at the end is a wildcard, as in `user.*`. Empty means all events.
	Events Patch[[]string] `json:"events,omitzero"`
	// Set to false to pause the webhook. Undelivered events are kept for at least a week.
	Enabled Patch[bool] `json:"enabled,omitzero"`
}

// WebhookSecret is a webhook with the secret that signs its requests.
type WebhookSecret struct {
	Webhook
	// The secret with which the receiver verifies signatures. It is shown only once.
	Secret string `json:"secret"`
	// One sentence for each older secret that the new one has ended before its time.
	Ended []string `json:"ended,omitzero"`
}

// WebhookReplay resends a webhook's events, starting from a sequence number or a time.
type WebhookReplay struct {
	// Resend all events that come after this sequence number.
	After *uint64 `json:"after,omitempty"`
	// Resend all events since this time. Use either this field or `after`.
	From time.Time `json:"from,omitzero"`
}

// WebhookTest is the result of testing a webhook.
type WebhookTest struct {
	Works bool `json:"works"`
	// The problem that the test found. Empty if the test passed.
	Problem string `json:"problem"`
}

// WebhookMessage is the body that Keystone sends to a webhook's URL.
type WebhookMessage struct {
	// Up to 100 events, the oldest first.
	Events []AuditEvent `json:"events"`
}
