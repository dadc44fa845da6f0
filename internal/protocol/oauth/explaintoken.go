package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// tokenVerdict is the reason why a token is active or not, as a code and in words.
type tokenVerdict struct{ reason, explanation, remedy string }

const remedyReplace = "Get a new token."

// ExplainToken says what introspection tells a client about a token, and why. Without a clientID, it answers as for a
// client that may know everything.
func (s *Service) ExplainToken(ctx context.Context, pasted, clientID string) (out api.TokenExplanation, err error) {
	raw := pastedToken(pasted)
	if raw == "" {
		return out, iam.Invalid("token", "must be an access token or an API key")
	}

	if err := s.State.CatchUp(ctx); err != nil {
		return out, err
	}

	reader, known := s.View.Client(clientID)
	if clientID != "" && !known {
		return out, iam.Invalid("client_id", "must be the client_id of a client that exists")
	}

	found := s.View.Examine(reader, []byte(raw), s.Now())
	out = api.TokenExplanation{
		Active:  found.Stage == view.StagePassed,
		Claims:  token.UnverifiedClaims(raw),
		Notes:   tokenNotes(found, reader),
		Genuine: found.Issued != nil || found.Flaw.Genuine(),
	}
	if out.Active {
		out.Notes = append(out.Notes, noteRefusedAudiences(out.Claims["aud"])...)
		err = json.Unmarshal(found.Answer, &out.Answer)
	}
	if err = cmp.Or(err, s.View.Damage()); err != nil {
		return out, err
	}

	err = s.State.Read(func(r *store.Reader) error {
		v := s.verdictOn(s.moment(r), found, reader, raw)
		out.Reason, out.Explanation, out.Remedy = v.reason, v.explanation, v.remedy
		return nil
	})
	return out, err
}

// pastedToken removes what people copy together with a token: the header's name and scheme, quotes and line breaks.
func pastedToken(text string) string {
	words := strings.Fields(strings.Trim(text, " \t\r\n\"'\ufeff"))
	labels := []string{"authorization:", "x-api-key:", "apikey:", "bearer", "dpop", "token"}
	for len(words) > 1 && slices.Contains(labels, strings.ToLower(words[0])) {
		words = words[1:]
	}
	return strings.Join(words, "")
}

func (s *Service) verdictOn(m access.Moment, f view.Finding, reader *iam.Client, raw string) tokenVerdict {
	stage := string(f.Stage)
	reader = cmp.Or(reader, new(iam.Client)) // the operator is no client, and has no rules

	switch f.Stage {
	case view.StageSignature:
		if wasImportedAsKey(m.State, raw) {
			return tokenVerdict{
				string(view.StageToken), "This imported API key has ended. It has expired, or was revoked in Keystone or at its source.",
				"Create a new API key. An import does not bring this one back.",
			}
		}
		return s.verdictOnFlaw(f.Flaw, token.UnverifiedClaims(raw))
	case view.StageKey:
		return verdictOnAPIKey(m, raw)
	case view.StageEpoch:
		return tokenVerdict{stage, "After this token was issued, all tokens were revoked by an administrator or by a restore from a backup.", remedyReplace}
	case view.StageClient:
		return verdictOnIssuingClient(m, f.Issued)
	case view.StageToken:
		return tokenVerdict{stage, "The token was revoked, or it came from a token exchange and the original token was revoked.", remedyReplace}
	case view.StageSession, view.StageSubject:
		return verdictOnSubject(m, f.Issued)
	case view.StageAudience:
		if reader.IsAPI() {
			problem, remedy := s.explainNotForAPI(f.Worth, reader)
			return tokenVerdict{stage, problem, remedy}
		}
		return verdictOnAudience(f.Worth, reader)
	case view.StageRules:
		return verdictOnRules(m, f.Worth, reader)
	case view.StagePassed:
	}
	return tokenVerdict{stage, "The token is active until " + dateOf(f.Worth.ExpiresAt) + ".", ""}
}

func dateOf(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateTime + " UTC") }

func (s *Service) verdictOnFlaw(flaw token.Flaw, claims map[string]any) tokenVerdict {
	issuer, _ := claims["iss"].(string)
	expires, _ := claims["exp"].(float64)
	settings := s.View.Settings()
	if epoch, _ := claims["epoch"].(float64); flaw == token.UnknownKey && settings.IsOwnAudience(issuer) && epoch < float64(s.View.Epoch().Number) {
		return tokenVerdict{string(view.StageEpoch), "All tokens were revoked and the signing keys were replaced, either by an administrator or by a restore from a backup. " +
			"According to its claims, this token was issued before that.", remedyReplace}
	}

	words := map[token.Flaw][2]string{
		token.Malformed:      {"This is neither a JWT nor an API key that this cluster has.", "Check that you copied the whole token. A JWT has three parts with dots between them, and is at most 8 KiB long."},
		token.IsRefreshToken: {"This is a refresh token. It works only at the token endpoint.", "Send the access_token instead."},
		token.NotAccessToken: {"Keystone signed this token, but it is an ID token or another token that gives no access.", "Send the access_token instead."},
		token.UnknownKey: {
			"The token was signed with a key that this cluster doesn't have. Another server issued the token, or the key was withdrawn or removed.",
			fmt.Sprintf("Check where the token came from. Its issuer (iss) is %.100q.", issuer),
		},
		token.RetiredKey:     {"The key that signed the token is no longer in use.", remedyReplace},
		token.WrongSignature: {"The signature doesn't match. The token was changed or cut short, or another server made it.", "Copy the token again, or get a new one."},
		token.WrongIssuer: {
			fmt.Sprintf("The token's issuer is %.100q, but this cluster's issuer is now %q.", issuer, cmp.Or(settings.Provider(), settings.Issuer)), remedyReplace,
		},
		token.NotYetValid: {"The token's issue time is in the future, according to this node's clock.", "Compare the clocks of the nodes with: keystone doctor"},
		token.Expired:     {"The token has expired. Its exp is " + dateOf(int64(expires)) + ", and it is now " + dateOf(s.Now().Unix()) + ".", remedyReplace},
	}[flaw]
	return tokenVerdict{string(flaw), words[0], words[1]}
}

// wasImportedAsKey asks the import's record, which outlasts the key.
func wasImportedAsKey(r *store.Reader, raw string) bool {
	digest := secret.DigestOfAPIKey([]byte(raw))
	_, known := r.Imported(iam.ImportAPIKey, iam.ImportedKeyID(digest[:]))
	return known
}

func verdictOnAPIKey(m access.Moment, raw string) tokenVerdict {
	const createKey = "Create a new API key."
	digest := secret.DigestOfAPIKey([]byte(raw))
	k, exists := m.State.APIKeyByDigest(digest[:])
	switch {
	case !exists && !secret.IsAPIKey(raw):
		return tokenVerdict{string(token.Malformed), "This looks like an API key, but its checksum is wrong.", "Copy the whole key again."}
	case !exists:
		return tokenVerdict{"unknown_api_key", "This cluster has no such API key. It was revoked or rotated, has expired, or belongs to another cluster.", createKey}
	case k.ExpiresAt <= m.Now && k.Rotated:
		return tokenVerdict{
			string(token.Expired), "The API key was rotated, and its grace period ended at " + dateOf(k.ExpiresAt.Unix()) + ".",
			"Use the key that has replaced it.",
		}
	case k.ExpiresAt <= m.Now:
		return tokenVerdict{string(token.Expired), "The API key expired at " + dateOf(k.ExpiresAt.Unix()) + ".", createKey}
	case access.APIKeyEnded(m, k) && m.State.IsRobot(k.Owner):
		return tokenVerdict{
			string(view.StageToken), "The robot's API key has ended. This happens, for example, when all credentials are revoked, " +
				"or when its API is locked down or deleted.", createKey,
		}
	case access.APIKeyEnded(m, k):
		return tokenVerdict{string(view.StageToken), "The API key was revoked automatically. This happens, for example, when its owner loses access to the application, " +
			"or when a second factor becomes required.", "If the owner still has access or gets it back, create a new API key."}
	case k.PausedSince != 0:
		return tokenVerdict{
			"api_key_paused", "An import paused the API key at " + dateOf(k.PausedSince.Unix()) + ", because its row " +
				"is missing or not valid in the source database, or its owner is disabled there.",
			"Correct the source, and import again. The key ends after a pause of 30 days.",
		}
	case access.APIKeySuspended(m.State, k):
		return tokenVerdict{"api_key_suspended", "The API key was suspended after a restore or a recovery.", "Review the suspended keys with: keystone api-key suspended"}
	}

	claims := &token.Claims{Type: token.TypeAccess, Subject: k.Owner.String(), ClientID: k.ClientID}
	if k.Service {
		return verdictOnIssuingClient(m, claims)
	}
	if v, refused := verdictOnUser(m, claims); refused {
		return v
	}

	explanation := "The API key exists, but its owner is not allowed to use it at the moment."
	if refusal := new(iam.Error); errors.As(access.AdmitAPIKey(m, k), &refusal) {
		explanation += " " + refusal.Message
		for _, field := range refusal.Fields {
			explanation += " The " + field.Field + " " + field.Message + "."
		}
	}
	return tokenVerdict{"api_key_refused", explanation, "To see why, run \"keystone access explain USER CLIENT_ID\" with the key's owner and the application that received the key."}
}

func verdictOnIssuingClient(m access.Moment, c *token.Claims) tokenVerdict {
	client, exists := m.State.ClientByClientID(c.ClientID)
	term, _ := m.State.FeedTerm()
	switch {
	case !exists:
		return tokenVerdict{"client_deleted", "The token was issued to the client \"" + c.ClientID + "\", which no longer exists.", ""}
	case !client.Active:
		return tokenVerdict{
			string(access.ClientDisabled), "The token was issued to the client \"" + c.ClientID + "\", which is disabled or was blocked with \"keystone client lock-down\".",
			"If the client was locked down, first replace its secret or keys, because they may have been stolen. " +
				"Enable the client with \"keystone client update " + c.ClientID + " --active\". Then get a new token.",
		}
	case client.Fed && access.AdmitByFeed(term, m.Now) != access.Admitted:
		decision := access.AdmitByFeed(term, m.Now)
		return tokenVerdict{string(decision), decision.Reason(&client), "At this site, import a newer copy of the main cluster's data (a feed)."}
	}

	return tokenVerdict{
		string(view.StageClient), "The token was revoked by a change to the client \"" + c.ClientID + "\". For example, the client was disabled for a while, got stricter access rules, or lost a scope, audience or grant type. " +
			"If the token came from a token exchange, the change may have been to the original token's client instead.", remedyReplace,
	}
}

// verdictOnSubject prefers the state of the account to the end of its session, because disabling an account ends its sessions too.
func verdictOnSubject(m access.Moment, c *token.Claims) tokenVerdict {
	if c.Type == token.TypeService {
		return verdictOnIssuingClient(m, c)
	}
	if v, refused := verdictOnUser(m, c); refused {
		return v
	}

	return tokenVerdict{
		string(view.StageSession), "The session has ended. The person signed out or changed their password, or an administrator ended the session or took access away.",
		"The person must sign in again.",
	}
}

// verdictOnUser tells whether the person is refused at the client to which the token was issued.
func verdictOnUser(m access.Moment, c *token.Claims) (_ tokenVerdict, refused bool) {
	id, _ := iam.ParseID(c.Subject)
	u, exists := m.State.User(id)
	if !exists {
		return tokenVerdict{"user_deleted", "The user of the token no longer exists.", ""}, true
	}
	client := access.ClientNamed(m.State, c.ClientID)
	decision := access.Admit(m, access.Entry{Occasion: access.TokenUse, User: u, Client: client})
	return verdictOnDecision(m, decision, u, cmp.Or(client, new(iam.Client))), decision != access.Admitted
}

func verdictOnDecision(m access.Moment, d access.Decision, u iam.User, client *iam.Client) tokenVerdict {
	return tokenVerdict{string(d), "The token belongs to " + u.Username + ". " + d.Reason(client), d.Remedy(m.State, u, client)}
}

func verdictOnAudience(c *token.Claims, reader *iam.Client) tokenVerdict {
	accepted := []string{reader.ClientID}
	if !reader.ThirdParty {
		accepted = append(accepted, reader.Audiences...)
	}

	wanted := accepted[len(accepted)-1]
	remedy := "Add \"" + wanted + "\" to the audiences of the client that your application uses to get tokens. Then get a new token through that client."
	if c.ClientID != "" {
		remedy = fmt.Sprintf(`Add "%s" to the audiences of the client "%s", which requested this token. Then get a new token.`, wanted, c.ClientID)
	}

	return tokenVerdict{
		string(view.StageAudience), fmt.Sprintf(`The token's audience is "%s". But the client "%s" accepts only tokens with the audience "%s".`,
			strings.Join(c.Audience, `" and "`), reader.ClientID, strings.Join(accepted, `" or "`)), remedy,
	}
}

func verdictOnRules(m access.Moment, c *token.Claims, reader *iam.Client) tokenVerdict {
	switch {
	case c.Type == token.TypeService:
		return tokenVerdict{
			iam.CheckServiceNotAllowed, "This is a service token, which has no user. " +
				"But the client \"" + reader.ClientID + "\" accepts only users with a certain role, group or second factor.",
			"Send a user's token instead. Or check service tokens with a separate client that requires no role, group or second factor.",
		}
	case c.APIKey && c.ClientID != "":
		return tokenVerdict{
			iam.CheckOtherApplication, "This API key was created for the client \"" + c.ClientID + "\". " +
				"But \"" + reader.ClientID + "\" refuses API keys of other clients, because it is limited to users with a certain role, group or second factor.",
			"Create an API key for \"" + reader.ClientID + "\".",
		}
	}

	id, _ := iam.ParseID(c.Subject) // the view has found the user
	u, _ := m.State.User(id)
	entry := access.Entry{
		Occasion: access.Delegation,
		User:     u,
		Client:   reader,
		Strength: access.Strength{ACR: access.StrengthOfToken(c.ACR, c.AMR).ACR},
	}
	return verdictOnDecision(m, access.Admit(m, entry), u, reader)
}

// tokenNotes are the reasons for which a service can fail with a token although Keystone finds it active.
func tokenNotes(f view.Finding, reader *iam.Client) []string {
	notes := []string{}
	note := func(applies bool, text string) {
		if applies {
			notes = append(notes, text)
		}
	}
	if reader != nil {
		note(!reader.Active, "The client "+reader.ClientID+" is disabled, so it can't introspect any token.")
		note(reader.Type == iam.Public, "The client "+reader.ClientID+" is public, so it can't introspect any token.")
	}

	if f.Stage != view.StagePassed {
		return notes
	}

	lost := iam.Without(f.Issued.Scope, f.Worth.Scope)
	note(len(f.Worth.Scope) == 0, "The token has no scopes. Any endpoint that requires a scope answers 403.")
	note(len(lost) > 0, "The token was issued with scopes that its owner no longer has: "+strings.Join(lost, " ")+".")
	note(f.Worth.KeyThumbprint != "", "The token is bound to a DPoP key. Send it with the header \"Authorization: DPoP\" and a DPoP proof.")
	note(f.Worth.CertThumbprint != "", "The token is bound to a TLS client certificate, and works only on connections with that certificate.")
	note(f.Worth.Outsider && !f.Worth.APIKey && iam.IsKeystoneItself(f.Worth.ClientID),
		"The token is from an outsider's sign-in without an application. It works with introspection, "+
			"but a service that verifies signatures refuses its audience.")
	note(f.Worth.APIKey, "This is an API key. It works with introspection, but has no signature that a service could verify.")
	return notes
}
