package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/keystone-auth/keystone/api"
)

// WithIfMatch returns a client whose changes are refused with precondition_failed unless the resource still has this
// ETag.
func (c *Client) WithIfMatch(tag string) *Client { return c.with("If-Match", tag) }

// UserQuery says which users are listed; the zero value means the first page of all.
type UserQuery struct {
	Search, Role, Group      string
	Organization             string // its name
	Active, Verified, Locked *bool
	Sort                     string // such as username,asc
	Cursor                   string // of the page before
	Number, PerPage          int

	Invited, HasPassword, HasSecondFactor *bool
	HasAccess, Suspended, Outsider, Robot *bool

	// Email and Username must match as a whole, in any case of letters. An empty text finds nobody. Nodes before 0.10.0
	// ignore both.
	Email, Username *string

	// WithoutActions leaves out each user's AllowedActions, which makes a long list faster.
	WithoutActions bool
}

func (q UserQuery) encode() string {
	v := url.Values{}
	for name, text := range map[string]string{"search": q.Search, "role": q.Role, "group": q.Group, "sort": q.Sort, "cursor": q.Cursor} {
		if text != "" {
			v.Set(name, text)
		}
	}

	if q.Organization != "" {
		v.Set("organization", q.Organization)
	}

	for name, text := range map[string]*string{"email": q.Email, "username": q.Username} {
		if text != nil {
			v.Set(name, *text)
		}
	}

	for name, flag := range map[string]*bool{
		"is_active": q.Active, "is_verified": q.Verified, "is_locked": q.Locked, "has_access": q.HasAccess, "is_suspended": q.Suspended,
		"is_invited": q.Invited, "has_password": q.HasPassword, "has_second_factor": q.HasSecondFactor,
		"is_outsider": q.Outsider, "is_robot": q.Robot,
	} {
		if flag != nil {
			v.Set(name, strconv.FormatBool(*flag))
		}
	}

	if q.WithoutActions {
		v.Set("allowed_actions", "false")
	}

	for name, n := range map[string]int{"page": q.Number, "per_page": q.PerPage} {
		if n != 0 {
			v.Set(name, strconv.Itoa(n))
		}
	}
	return v.Encode()
}

func userPath(ref string) string { return base + "/admin/users/" + url.PathEscape(ref) }

// Users returns one page of the list of users.
func (c *Client) Users(ctx context.Context, q UserQuery) (out api.Users, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/users?"+q.encode(), nil, &out)
	return out, err
}

// User returns the user of that id, username or e-mail address.
func (c *Client) User(ctx context.Context, ref string) (out api.User, err error) {
	err = c.call(ctx, http.MethodGet, userPath(ref), nil, &out)
	return out, err
}

// UserVersion is like User, but also returns the ETag for WithIfMatch.
func (c *Client) UserVersion(ctx context.Context, ref string) (out api.User, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, userPath(ref), nil, &out)
	return out, tag, err
}

// UpdateUser changes a user.
func (c *Client) UpdateUser(ctx context.Context, ref string, r api.UpdateUserRequest) (out api.User, err error) {
	err = c.call(ctx, http.MethodPatch, userPath(ref), r, &out)
	return out, err
}

// SetRoles replaces the roles of a user.
func (c *Client) SetRoles(ctx context.Context, ref string, roles []string) (out api.User, err error) {
	err = c.call(ctx, http.MethodPut, userPath(ref)+"/roles", api.RolesRequest{Roles: roles}, &out)
	return out, err
}

// DeleteUser removes a user.
func (c *Client) DeleteUser(ctx context.Context, ref string) error {
	return c.call(ctx, http.MethodDelete, userPath(ref), nil, nil)
}

// LockDownUser revokes all access of a compromised account.
func (c *Client) LockDownUser(ctx context.Context, ref string) (out api.SessionsEnded, err error) {
	err = c.call(ctx, http.MethodPost, userPath(ref)+"/lock-down", nil, &out)
	return out, err
}

// UnlockUser unlocks a user who was locked out.
func (c *Client) UnlockUser(ctx context.Context, ref string) (out api.User, err error) {
	err = c.call(ctx, http.MethodPost, userPath(ref)+"/unlock", nil, &out)
	return out, err
}

// SetPassword sets a user's password. If password is empty, one is generated and returned only once.
func (c *Client) SetPassword(ctx context.Context, ref, password string) (out api.PasswordSet, err error) {
	err = c.call(ctx, http.MethodPost, userPath(ref)+"/reset-password", api.SetPasswordRequest{NewPassword: password}, &out)
	return out, err
}

// SetTemporaryPassword is SetPassword for a password that the person has to replace on the sign-in page.
func (c *Client) SetTemporaryPassword(ctx context.Context, ref, password string) (out api.PasswordSet, err error) {
	err = c.call(ctx, http.MethodPost, userPath(ref)+"/reset-password", api.SetPasswordRequest{
		NewPassword:        password,
		MustChangePassword: true,
	}, &out)
	return out, err
}

// NewTOTP begins to set up an authenticator app for the person who is logged in.
func (c *Client) NewTOTP(ctx context.Context) (out api.NewTOTP, err error) {
	err = c.call(ctx, http.MethodPost, "/api/v1/factors/totp", nil, &out)
	return out, err
}

// ConfirmTOTP finishes the setup of an authenticator app with a code from the app.
func (c *Client) ConfirmTOTP(ctx context.Context, id string, r api.ConfirmTOTPRequest) (out api.FactorAdded, err error) {
	err = c.call(ctx, http.MethodPost, "/api/v1/factors/totp/"+id+"/confirm", r, &out)
	return out, err
}

// NewRecoveryCodes replaces the caller's recovery codes.
func (c *Client) NewRecoveryCodes(ctx context.Context) (out api.FactorAdded, err error) {
	err = c.call(ctx, http.MethodPost, base+"/factors/recovery-codes", nil, &out)
	return out, err
}

// NewCodes begins to set up codes for the signed-in user. It sends a code by SMS to phone, or by email if phone is "".
func (c *Client) NewCodes(ctx context.Context, phone string) (out api.CodeSent, err error) {
	if phone != "" {
		err = c.call(ctx, http.MethodPost, "/api/v1/factors/sms", api.NewSMSRequest{Phone: phone}, &out)
	} else {
		err = c.call(ctx, http.MethodPost, "/api/v1/factors/email", nil, &out)
	}
	return out, err
}

// ConfirmCodes enables codes by "email" or "sms". It requires the code that NewCodes sent.
func (c *Client) ConfirmCodes(ctx context.Context, method, code string) (out api.FactorAdded, err error) {
	err = c.call(ctx, http.MethodPost, "/api/v1/factors/"+method+"/confirm", api.ConfirmCodeRequest{Code: code}, &out)
	return out, err
}

// SendCode has a code sent for the second step of a login.
func (c *Client) SendCode(ctx context.Context, r api.SendCodeRequest) (out api.CodeSent, err error) {
	err = c.call(ctx, http.MethodPost, "/api/v1/auth/send-code", r, &out)
	return out, err
}

// UserFactors returns the second factors of a user.
func (c *Client) UserFactors(ctx context.Context, ref string) (out api.Factors, err error) {
	err = c.call(ctx, http.MethodGet, userPath(ref)+"/factors", nil, &out)
	return out, err
}

// ResetUserFactors takes all second factors from a user and ends the sessions.
func (c *Client) ResetUserFactors(ctx context.Context, ref string) (out api.SessionsEnded, err error) {
	err = c.call(ctx, http.MethodDelete, userPath(ref)+"/factors", nil, &out)
	return out, err
}

// RemoveUserFactor takes one second factor from a user, and ends the sessions that it opened.
func (c *Client) RemoveUserFactor(ctx context.Context, ref, factorID string) (out api.Message, err error) {
	err = c.call(ctx, http.MethodDelete, userPath(ref)+"/factors/"+url.PathEscape(factorID), nil, &out)
	return out, err
}

// UserSessions returns the first page of a user's sessions.
func (c *Client) UserSessions(ctx context.Context, ref string) (out api.Sessions, err error) {
	err = c.call(ctx, http.MethodGet, userPath(ref)+"/sessions?per_page=100", nil, &out)
	return out, err
}

// AllSessions searches the sessions of all users, newest first. To continue, pass the previous response's Next as after.
func (c *Client) AllSessions(ctx context.Context, search, after string) (out api.UserSessions, err error) {
	q := url.Values{"per_page": {"100"}, "search": {search}, "after": {after}}
	err = c.call(ctx, http.MethodGet, base+"/admin/sessions?"+q.Encode(), nil, &out)
	return out, err
}

// UserSessionsAndBrowsers is UserSessions with every browser in which the user is signed in.
func (c *Client) UserSessionsAndBrowsers(ctx context.Context, ref string) (out api.Sessions, err error) {
	err = c.call(ctx, http.MethodGet, userPath(ref)+"/sessions?per_page=100&browsers=all", nil, &out)
	return out, err
}

// AllSessionsAndBrowsers is AllSessions with every browser in which somebody is signed in.
func (c *Client) AllSessionsAndBrowsers(ctx context.Context, search, after string) (out api.UserSessions, err error) {
	q := url.Values{"per_page": {"100"}, "search": {search}, "after": {after}, "browsers": {"all"}}
	err = c.call(ctx, http.MethodGet, base+"/admin/sessions?"+q.Encode(), nil, &out)
	return out, err
}

// EndSession ends one session of any user.
func (c *Client) EndSession(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, base+"/admin/sessions/"+url.PathEscape(id), nil, nil)
}

// EndUserSessions logs a user out everywhere, and returns how many sessions that ended.
func (c *Client) EndUserSessions(ctx context.Context, ref string) (int, error) {
	out, err := c.SignOutUser(ctx, ref)
	return out.SessionsTerminated, err
}

// SignOutUser is EndUserSessions with the whole response, which also counts the browsers.
func (c *Client) SignOutUser(ctx context.Context, ref string) (out api.SessionsEnded, err error) {
	err = c.call(ctx, http.MethodDelete, userPath(ref)+"/sessions", nil, &out)
	return out, err
}

// UpdateProfile changes the person whose token the client presents.
func (c *Client) UpdateProfile(ctx context.Context, r api.UpdateProfileRequest) (out api.User, err error) {
	err = c.call(ctx, http.MethodPatch, base+"/users/profile", r, &out)
	return out, err
}

// ChangePassword changes the password of the user whose token the client presents, and returns how many other sessions
// ended.
func (c *Client) ChangePassword(ctx context.Context, current, next string) (int, error) {
	var out api.SessionsEnded
	err := c.call(ctx, http.MethodPost, base+"/users/change-password", api.ChangePasswordRequest{
		CurrentPassword: current,
		NewPassword:     next,
	}, &out)
	return out.SessionsTerminated, err
}

// RequestPasswordReset has a token sent to the address, if it is a user's.
func (c *Client) RequestPasswordReset(ctx context.Context, email string) error {
	return c.call(ctx, http.MethodPost, base+"/users/password-reset/request", api.EmailRequest{Email: email}, nil)
}

// ConfirmPasswordReset sets a new password, using the token from RequestPasswordReset.
func (c *Client) ConfirmPasswordReset(ctx context.Context, token, password string) error {
	return c.call(ctx, http.MethodPost, base+"/users/password-reset/confirm", api.ConfirmResetRequest{
		Token:       token,
		NewPassword: password,
	}, nil)
}

// RequestEmailVerification has a token sent to the address, if it is a user's and not verified.
func (c *Client) RequestEmailVerification(ctx context.Context, email string) error {
	return c.call(ctx, http.MethodPost, base+"/users/email-verification/request", api.EmailRequest{Email: email}, nil)
}

// ConfirmEmail marks an address as verified, using the token from RequestEmailVerification.
func (c *Client) ConfirmEmail(ctx context.Context, token string) error {
	return c.call(ctx, http.MethodPost, base+"/users/email-verification/confirm", api.ConfirmEmailRequest{Token: token}, nil)
}
