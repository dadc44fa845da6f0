package iam

import (
	"slices"
)

// Effect says what a field, an action or a route does to people's access. Permissions that will end don't count for what gives access,
// because it would outlast them. Whatever has no Effect counts as giving, and fails a test.
type Effect uint8

// The effects.
const (
	Gives   Effect = iota + 1 // somebody can get rights, credentials or other people's data by it, now or later
	Takes                     // it can only take access away
	Neutral                   // it changes nobody's access
	ByParts                   // of an action or a route: each field or action that it includes has its own Effect
)

// MayGive tells whether the effect needs permissions without an end time.
func (e Effect) MayGive() bool { return e != Takes && e != Neutral && e != ByParts }

// Giving returns those of the differences by which a change may give access.
func (fields Fields[R]) Giving(old, next *R, differences []string) []string {
	return slices.DeleteFunc(slices.Clone(differences), func(name string) bool {
		return slices.ContainsFunc(fields, func(f Field[R]) bool {
			return f.Name == name && (!f.Effect.MayGive() || (f.Narrows != nil && f.Narrows(old, next)))
		})
	})
}

// The following functions are the values of Field.Narrows.

func addsNone[T comparable](old, next []T) bool { return len(Without(next, old)) == 0 }

func disablesClient(_, next *Client) bool    { return !next.Active }
func distrustsClient(_, next *Client) bool   { return !next.Trusted }
func clientNeedsFactor(_, next *Client) bool { return next.SecondFactor }
func addsNoScope(old, next *Client) bool     { return addsNone(old.Scopes, next.Scopes) }
func addsNoAsk(old, next *Client) bool       { return addsNone(old.Asks, next.Asks) }
func addsNoRedirect(old, next *Client) bool {
	return addsNone(old.RedirectURIs, next.RedirectURIs) && addsNoGrantType(old, next)
}
func addsNoOpenPath(old, next *Client) bool  { return addsNone(old.OpenPaths, next.OpenPaths) }
func addsNoGrantType(old, next *Client) bool { return !losesGrantType(next, old) }
func admitsNoMore(old, next *Client) bool    { return !AdmitsMore(old, next) }

func addsNoScopeToRole(old, next *Role) bool { return addsNone(old.Scopes, next.Scopes) }
func roleNeedsFactor(_, next *Role) bool     { return next.SecondFactor }
func protectsRole(_, next *Role) bool        { return next.Protected }

func addsNoRole(old, next *Group) bool    { return addsNone(old.Roles, next.Roles) }
func addsNoParent(old, next *Group) bool  { return addsNone(old.Parents, next.Parents) }
func addsNoManager(old, next *Group) bool { return addsNone(old.ManagedBy, next.ManagedBy) }
func protectsGroup(_, next *Group) bool   { return next.Protected }

func disablesProvider(_, next *Provider) bool { return next.Disabled }
func endsSignUp(_, next *Provider) bool       { return !next.SignUp }
func pausesWebhook(_, next *Stream) bool      { return next.State != StreamOn }

func endsRegistration(_, next *Settings) bool { return next.Registration == RegistrationOff }
func loosensNothing(old, next *Settings) bool {
	return len(old.Security().StricterThan(next.Security())) == 0
}
