package iam

// The reasons that both introspection and a reverse proxy's check give for refusing a valid token.
const (
	CheckWrongAudience     = "wrong_audience"
	CheckServiceNotAllowed = "service_not_allowed"
	CheckOtherApplication  = "other_application"
)

// RecordedAs sets the reason under which a refused token check is recorded and counted, and returns e. The reason
// becomes the label of a metric, so it must be a constant. Without one, the refusal's cause or code is the reason.
func (e *Error) RecordedAs(reason string) *Error {
	e.CheckReason = reason
	return e
}
