package federation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// New tokens alone confirm nobody: GitLab also issues them for a blocked user. This file reads who the provider says
// they are for, by the rules of a sign-in.

// readPatience bounds the requests for keys and userinfo, during which a token's successor is not yet stored.
const readPatience = 5 * time.Second

// readRefreshed reads the ID token, or else asks userinfo, because it is optional (OpenID Connect Core §12.2).
func (s *Service) readRefreshed(
	ctx context.Context, e *endpoints, p iam.Provider, subject string, answer *oauth2.Token,
) Recheck {
	ctx, cancel := context.WithTimeout(ctx, readPatience)
	defer cancel()

	raw, _ := answer.Extra("id_token").(string)
	if raw == "" {
		return s.confirmByUserinfo(ctx, e, p, subject, answer)
	}

	// The token has no nonce, and the provider has only just sent it.
	_, shared := iam.MicrosoftTenant(p.Issuer)
	checks := &oidc.Config{ClientID: p.ClientID, SkipIssuerCheck: shared, SkipExpiryCheck: true}
	id, err := e.verify(ctx, raw, checks)
	if err != nil {
		return Recheck{Problem: explainToken(err)}
	}

	c, all, err := claimsOf(p, id)
	if err != nil {
		return Recheck{Problem: err}
	}
	if c.identity(p, id.Subject, "").Subject != subject {
		return Recheck{Problem: errors.New("a refresh token has returned the ID token of another person")}
	}
	if err := belongs(p, c); err != nil {
		return Recheck{Problem: err}
	}

	result := Recheck{Verdict: fsm.Confirmed}
	_, result.Guest = c.tenancy(id.Issuer).judge(p)
	if !p.SyncGroups {
		return result
	}

	if _, listed := claimedGroups(p, all); !listed && e.completesClaims(p) {
		if _, all, result.Problem = s.userinfo(ctx, e, answer, id.Subject); result.Problem != nil {
			return result
		}
	}

	result.readGroups(p, c, all)
	return result
}

func (s *Service) confirmByUserinfo(
	ctx context.Context, e *endpoints, p iam.Provider, subject string, answer *oauth2.Token,
) Recheck {
	if e.userinfo == "" {
		return Recheck{Problem: errors.New("a refresh brings no ID token, and the provider has no userinfo endpoint")}
	}

	_, all, err := s.userinfo(ctx, e, answer, subject)
	if err != nil {
		return Recheck{Problem: fmt.Errorf("a refresh has brought no ID token, and %w", err)}
	}

	var c claims
	_ = json.Unmarshal(all["hd"], &c.Domain) // only Google sends it
	if err := belongs(p, c); err != nil {
		return Recheck{Problem: err}
	}

	result := Recheck{Verdict: fsm.Confirmed}
	if p.SyncGroups {
		result.readGroups(p, c, all)
	}
	return result
}

// readGroups reads the groups among all claims. c are those of the ID token.
func (r *Recheck) readGroups(p iam.Provider, c claims, all map[string]json.RawMessage) {
	keys, listed := claimedGroups(p, all)
	if r.Groups, r.Problem = c.groups(p, keys); r.Problem == nil {
		r.ListsGroups, r.OmitsGroups = listed, !listed
	}
}
