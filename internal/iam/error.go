package iam

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Code classifies an expected refusal. Codes are words of the public API: they never change their
// meaning. The status codes that go with them are decided in httpapi alone.
type Code string

// The codes, as the HTTP contract lists them.
const (
	ValidationError         Code = "validation_error"
	InvalidRequest          Code = "invalid_request"
	UnsupportedGrantType    Code = "unsupported_grant_type"
	UnsupportedResponseType Code = "unsupported_response_type"
	UnauthorizedClient      Code = "unauthorized_client"
	InvalidScope            Code = "invalid_scope"
	InvalidTarget           Code = "invalid_target"
	InvalidGrant            Code = "invalid_grant"
	InvalidClient           Code = "invalid_client"
	InvalidProof            Code = "invalid_dpop_proof"   // of possession of a key (RFC 9449)
	InvalidRedirectURI      Code = "invalid_redirect_uri" // of a client that registers (RFC 7591 §3.2.2)
	InvalidClientMetadata   Code = "invalid_client_metadata"
	Unauthorized            Code = "unauthorized"
	InvalidToken            Code = "invalid_token"
	InsufficientScope       Code = "insufficient_scope"
	Forbidden               Code = "forbidden"
	AccountDisabled         Code = "account_disabled"
	ClientDisabled          Code = "client_disabled"
	PasswordExpired         Code = "password_expired"
	SecondFactorRequired    Code = "second_factor_required"           // the password is right, and a second factor is missing
	SecondFactorUnset       Code = "second_factor_unset"              // the person needs one and has none yet
	InsufficientLogin       Code = "insufficient_user_authentication" // too long ago or too weak for this (RFC 9470)
	NotFound                Code = "not_found"
	MethodNotAllowed        Code = "method_not_allowed"
	Conflict                Code = "conflict"
	PreconditionFailed      Code = "precondition_failed"
	PayloadTooLarge         Code = "payload_too_large"
	UnsupportedMediaType    Code = "unsupported_media_type"
	AccountLocked           Code = "account_locked"
	RateLimitExceeded       Code = "rate_limit_exceeded"
	InternalError           Code = "internal_error"
	TemporarilyUnavailable  Code = "temporarily_unavailable"

	// What a device is told while it waits (RFC 8628 §3.5).

	AuthorizationPending Code = "authorization_pending"
	SlowDown             Code = "slow_down"
	AccessDenied         Code = "access_denied"
	ExpiredToken         Code = "expired_token"
)

// Error is a refusal that was foreseen. It crosses nodes and reaches callers, so the message holds
// nothing that was sent in and nothing about how Keystone is built.
type Error struct {
	Code        Code          `cbor:"1,keyasint"`
	Message     string        `cbor:"2,keyasint"`
	Fields      []FieldError  `cbor:"3,keyasint,omitempty"` // what is wrong with each field, for validation
	RetryAfter  time.Duration `cbor:"4,keyasint,omitempty"` // when trying again may help
	LockedUntil Time          `cbor:"5,keyasint,omitempty"` // for AccountLocked
	Rule        Rule          `cbor:"6,keyasint,omitempty"` // where a caller must tell refusals with the same code apart

	// Uncertain says that the change may have been made or not. What the caller can do about it depends on the request:
	// whoever answers that says it, and not the message.
	Uncertain bool `cbor:"-"`
	// Cause is what the log is told and the caller is not.
	Cause error `cbor:"-"`
	// WithoutNames is the message for the audit log, with IDs in place of people's names. If it is empty, Message is used.
	WithoutNames string `cbor:"-"`
	// Sent is the value that was refused, for the audit log. The caller is never told.
	Sent SentValue `cbor:"-"`
	// InTheWay is the account that has the email address of the request. Only callers who may read users are told.
	InTheWay NamedAccount `cbor:"-"`
	// CheckReason is the reason for refusing a token check; see RecordedAs.
	CheckReason string `cbor:"-"`
}

// FieldError says what is wrong with one field of a request.
type FieldError struct {
	Field   string `cbor:"1,keyasint"`
	Message string `cbor:"2,keyasint"`
	Rule    Rule   `cbor:"3,keyasint,omitempty"`
}

// Errorf makes an Error. The format must not be given secrets or text that a caller sent.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Invalid is the ValidationError for one field.
func Invalid(field, format string, args ...any) *Error {
	return &Error{
		Code: ValidationError, Message: "The request has fields that are not valid.",
		Fields: []FieldError{{Field: field, Message: fmt.Sprintf(format, args...)}},
	}
}

// Unavailable is the refusal of a node that cannot answer now but may soon.
func Unavailable(retryAfter time.Duration, format string, args ...any) *Error {
	e := Errorf(TemporarilyUnavailable, format, args...)
	e.RetryAfter = retryAfter
	return e
}

// Busy is the refusal of an overloaded node. It counts toward no lockout and no rate limit.
func Busy(retryAfter time.Duration, message string) *Error {
	return &Error{Code: TemporarilyUnavailable, Rule: RuleBusy, Message: message, RetryAfter: retryAfter}
}

// IsBusy tells whether err is a refusal that Busy has made.
func IsBusy(err error) bool { return RuleOf(err) == RuleBusy }

// Unwrap gives the cause.
func (e *Error) Unwrap() error { return e.Cause }

func (e *Error) Error() string { return string(e.Code) + ": " + e.Message }

// CodeOf returns the code of an *Error in err's chain and InternalError for everything else.
func CodeOf(err error) Code {
	var e *Error
	if errors.As(err, &e) {
		return e.Code
	}
	return InternalError
}

// ErrNoPublicURL is the refusal of everything that needs the public address of the cluster.
var ErrNoPublicURL = Errorf(NotFound, "Nobody can sign in here yet, because the cluster does not know its public address. Set it on any node: keystone settings set KEYSTONE_PUBLIC_URL=https://auth.example.com")

// OAuthDescription replaces the quotation marks and backslashes in a message, because RFC 6749 forbids both in error_description
// (§4.1.2.1 and §5.2).
func OAuthDescription(message string) string {
	return strings.ReplaceAll(strings.ReplaceAll(message, `"`, "'"), `\`, "/")
}
