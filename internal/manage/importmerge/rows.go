package importmerge

import (
	"crypto/sha256"
	"net/netip"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

// incomingBatch is a batch that is being built from a request, with the notes about its rows.
type incomingBatch struct {
	now   iam.Time
	batch fsm.ImportBatch
	notes []api.ImportNote
	// kept are the notes about rows that are imported with changes. If such a row is refused after all, only the
	// refusal is reported.
	kept []fsm.ImportNote
	// refused are the rows whose notes in kept are not reported.
	refused map[fsm.ImportedKey]bool
	// reasons explain why hashes cannot be verified. The state machine does not know these reasons.
	reasons map[rowField]string
	// apps are the authenticator apps that the request lists for each user, with their secrets in plain text.
	apps map[iam.ID][]iam.ImportedApp
	// identities are the accounts at identity providers that the request lists for each user.
	identities map[iam.ID][]iam.ImportedIdentity
}

// rowField identifies a field of one row.
type rowField struct {
	kind  iam.ImportKind
	id    iam.ID
	field string
}

// readImport builds the command for a request. Rows without a valid ID are left out.
func readImport(r api.ImportRequest, now iam.Time) *incomingBatch {
	in := &incomingBatch{
		now:        now,
		refused:    map[fsm.ImportedKey]bool{},
		batch:      fsm.ImportBatch{Source: r.Source, After: r.After, Cursor: r.Cursor, OnConflict: r.OnConflict},
		reasons:    map[rowField]string{},
		apps:       map[iam.ID][]iam.ImportedApp{},
		identities: map[iam.ID][]iam.ImportedIdentity{},
	}

	in.batch.MostSuspended = r.MostSuspended
	in.batch.ExpectedSuspensions = r.ExpectedSuspensions
	in.batch.CountSignIns = r.CountSignIns
	in.batch.ExactRoles = r.ExactRoles || r.Partial != nil // see completeUser
	in.batch.StrictFactors = r.StrictFactors
	in.batch.KeepRates = r.IgnoreRateLimits && len(r.Clients) > 0
	for _, s := range r.Scopes {
		if id, ok := in.id("scope", s.ID); ok {
			scope := iam.Scope{
				ID:          id,
				Name:        s.Name,
				Description: s.Description,
				Resource:    s.Resource,
				Action:      s.Action,
				CreatedAt:   iam.TimeOf(s.CreatedAt),
				UpdatedAt:   iam.TimeOf(s.UpdatedAt),
			}

			in.noteKept(iam.ImportScope, id, iam.TidyWords(&scope.Description, &scope.Resource, &scope.CreatedAt, &scope.UpdatedAt, in.now))
			in.batch.Scopes = append(in.batch.Scopes, scope)
		}
	}

	for _, role := range r.Roles {
		if id, ok := in.id("role", role.ID); ok {
			r := iam.Role{
				ID:          id,
				Name:        role.Name,
				Description: role.Description,
				CreatedAt:   iam.TimeOf(role.CreatedAt),
				UpdatedAt:   iam.TimeOf(role.UpdatedAt),
			}

			r.Protected, r.BuiltIn = role.Protected, role.BuiltIn
			r.SecondFactor, r.DirectoryName, r.ExternalID = role.SecondFactor, role.DirectoryName, role.ExternalID
			noResource := ""
			in.noteKept(iam.ImportRole, id, iam.TidyWords(&r.Description, &noResource, &r.CreatedAt, &r.UpdatedAt, in.now))
			in.batch.Roles = append(in.batch.Roles, fsm.ImportedRole{Scopes: role.Scopes, Role: r})
		}
	}

	for _, f := range r.FormerPosix {
		if id, ok := in.id(iam.ImportFormerPosix.String(), f.ID); ok {
			in.batch.FormerPosix = append(in.batch.FormerPosix, formerPosix(id, f))
		}
	}

	for _, g := range r.Groups {
		if id, ok := in.id("group", g.ID); ok {
			row := in.group(id, g)
			row.CreatesOrganization = namesOwnOrganization(r, row.Group)
			in.batch.Groups = append(in.batch.Groups, row)
		}
	}

	for _, u := range r.Users {
		if id, ok := in.id("user", u.ID); ok {
			in.batch.Users = append(in.batch.Users, in.user(id, u))
		}
	}

	for _, c := range r.Clients {
		if id, ok := in.id("client", c.ID); ok {
			in.batch.Clients = append(in.batch.Clients, in.client(id, c))
		}
	}

	for _, k := range r.APIKeys {
		in.apiKey(k)
	}

	for _, s := range r.Sessions {
		in.session(s)
	}

	for _, d := range r.Deleted {
		in.deleted(d)
	}

	in.batch.Refused = len(in.notes)
	return in
}

// id parses the ID of a row. If it is invalid, the row is refused, and the note quotes only the beginning of the ID.
func (in *incomingBatch) id(kind, text string) (iam.ID, bool) {
	id, err := iam.ParseID(text)
	if err != nil {
		in.refuse(kind, text, "id", "must be a UUID")
	}
	return id, err == nil
}

func (in *incomingBatch) refuse(kind, id, field, reason string) {
	id = strings.ToValidUTF8(id[:min(len(id), 64)], "?")
	in.notes = append(in.notes, api.ImportNote{
		Kind:    kind,
		ID:      id,
		Outcome: api.ImportRefused,
		Field:   field,
		Reason:  reason,
	})
}

// hash returns the form in which a hash is stored (see [secret.Keep]), and a digest of the original. If the hash is
// unusable, it records the reason.
func (in *incomingBatch) hash(kind iam.ImportKind, id iam.ID, field, hash string) (kept string, digest []byte) {
	sum := sha256.Sum256([]byte(hash))
	remedy := "Give the user a new password"
	if kind == iam.ImportClient {
		remedy = "Give the client a new secret"
	}
	if hash == "" || hash == iam.UnusableHash {
		in.reasons[rowField{kind, id, field}] = "is missing in the source. " + remedy
		return iam.UnusableHash, sum[:]
	}
	if hash == iam.UnsupportedHash {
		in.reasons[rowField{kind, id, field}] = "is not a supported hash. " + remedy
		return iam.UnusableHash, sum[:]
	}

	kept, err := secret.Keep(hash)
	if err != nil {
		reason := err.Error() + ". " + remedy
		if kept != iam.UnusableHash && !iam.Unusable(hash) {
			reason += ". Keystone keeps the old hash, in case a later version can check it"
		}
		in.reasons[rowField{kind, id, field}] = reason
	}
	return kept, sum[:]
}

func (in *incomingBatch) user(id iam.ID, u api.ImportUser) fsm.ImportedUser {
	hash, digest := in.hash(iam.ImportUser, id, "password_hash", u.PasswordHash)
	out := fsm.ImportedUser{Roles: u.Roles, Groups: groupNames(u.Groups), Hash: digest, User: iam.User{
		ID:                id,
		ExternalID:        u.ExternalID,
		Username:          u.Username,
		Email:             u.Email,
		PasswordHash:      hash,
		Active:            u.Active,
		Verified:          u.Verified,
		Superuser:         u.Superuser,
		LockedUntil:       iam.TimeOf(u.LockedUntil),
		LastLogin:         iam.TimeOf(u.LastLogin),
		PasswordChangedAt: iam.TimeOf(u.PasswordChangedAt),
		CreatedAt:         iam.TimeOf(u.CreatedAt),
		UpdatedAt:         iam.TimeOf(u.UpdatedAt),
	}}

	out.User.ChangeProfile(iam.ProfileChange(u.ProfileChange))
	in.noteKept(iam.ImportUser, id, iam.TidyUser(&out.User, in.now))
	importUserDetails(&out.User, u.UserDetails)
	out.Memberships, out.Posix = importedMemberships(u.Memberships), in.posix(iam.ImportUser, id, u.Posix)
	out.SSHKeys, out.OffboardedAt = in.sshKeys(id, u.SSHKeys), max(0, iam.TimeOf(u.OffboardedAt))
	out.Suspended = u.Suspended
	out.MailResetHeld = u.MailResetHeld
	out.WasLinked = u.WasLinked
	out.Organization, out.Administers = NamedOrganization(u.UserDetails), u.AdministersOrganization
	out.DisabledBy = tidyStatusColumns(u.DisabledBy)
	out.TellsExtension = u.Phone != nil || u.Locale != nil || u.Attributes != nil
	out.TellsFactors = u.Factors != nil
	for _, f := range u.Factors {
		out.Factors = append(out.Factors, importedFactor(id, f))
	}

	bringsFactor := slices.ContainsFunc(out.Factors, func(f iam.Factor) bool { return f.Kind != iam.FactorRecovery })
	out.LeavesFactor = (u.HasFactor || len(u.Apps) > 0) && !bringsFactor // until SealApps accepts an app

	if u.Apps != nil {
		in.apps[id] = each(u.Apps, func(app api.ImportApp) iam.ImportedApp { return iam.ImportedApp(app) })
	}
	if u.Identities != nil {
		in.identities[id] = each(u.Identities, func(one api.ImportIdentity) iam.ImportedIdentity { return iam.ImportedIdentity(one) })
	}
	return out
}

func (in *incomingBatch) noteKept(kind iam.ImportKind, id iam.ID, notes []iam.FieldError) {
	for _, n := range notes {
		in.kept = append(in.kept, fsm.ImportNote{Kind: kind, ID: id, Field: n.Field, Reason: n.Message, Rule: n.Rule})
	}
}

func (in *incomingBatch) client(id iam.ID, c api.ImportClient) fsm.ImportedClient {
	out := fsm.ImportedClient{Scopes: c.Scopes, Client: iam.Client{
		ID:              id,
		ClientID:        c.ClientID,
		Name:            c.Name,
		Description:     c.Description,
		Type:            iam.ClientType(c.Type),
		Active:          c.Active,
		Trusted:         c.Trusted,
		AccessLifetime:  c.AccessLifetime,
		RefreshLifetime: c.RefreshLifetime,
		RatePerMinute:   c.RatePerMinute,
		RatePerHour:     c.RatePerHour,
		AllowedIPs:      each(c.AllowedIPs, rangeOf),
		ContactEmail:    c.ContactEmail,
		WebsiteURL:      c.WebsiteURL,
		WebhookURL:      c.WebhookURL,
		LastUsed:        iam.TimeOf(c.LastUsed),
		TotalRequests:   c.TotalRequests,
		CreatedAt:       iam.TimeOf(c.CreatedAt),
		UpdatedAt:       iam.TimeOf(c.UpdatedAt),
		SignIn:          iam.SignInChange(c.SignIn).SignIn(),
	}}

	importClientDetails(&out.Client, c.ClientDetails)
	importAccessRules(&out, c.ClientDetails)
	out.Organization = c.Organization
	out.Client = out.Client.Normal()
	if len(c.AllowedIPs) == 0 {
		out.Client.AllowedIPs = nil
	}

	in.noteKept(iam.ImportClient, id, iam.TidyClient(&out.Client, in.now))
	secretless := c.SecretHash == iam.SecretForm("", nil) && out.Client.AuthMethod() != iam.AuthBasic
	if _, digest := iam.ParseSecretForm(c.SecretHash); out.Client.Type == iam.Confidential && (digest != nil || secretless) {
		sum := sha256.Sum256([]byte(c.SecretHash))
		out.Client.SecretDigest, out.Hash = digest, sum[:] // a secret that another cluster made
	} else if out.Client.Type == iam.Confidential {
		out.Client.SecretHash, out.Hash = in.hash(iam.ImportClient, id, "client_secret_hash", c.SecretHash)
	}
	return out
}

// rangeOf turns a single IP address into a range, and returns any other text unchanged.
func rangeOf(text string) string {
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.Zone() != "" {
		return text
	}
	return netip.PrefixFrom(ip, ip.BitLen()).String()
}

func (in *incomingBatch) session(s api.ImportSession) {
	id, ok := in.id("session", s.ID)
	if !ok {
		return
	}

	user, err := iam.ParseID(s.UserID)
	if err != nil {
		in.refuse("session", s.ID, "user_id", "must be a UUID")
		return
	}
	if _, err := secret.Recognize(s.TokenHash); err != nil {
		in.refuse("session", s.ID, "token_hash", err.Error())
		return
	}

	agent, _ := iam.TidyText(s.UserAgent, 256)
	ip, _ := iam.TidyText(s.IP, 64)
	in.batch.Sessions = append(in.batch.Sessions, iam.LegacySession{
		ID:        id,
		UserID:    user,
		TokenHash: s.TokenHash,
		IssuedAt:  iam.TimeOf(s.IssuedAt),
		ExpiresAt: iam.TimeOf(s.ExpiresAt),
		IP:        ip,
		UserAgent: agent,
	})
}

func (in *incomingBatch) deleted(d api.ImportDeleted) {
	kind := slices.Index(iam.ImportKinds[:], d.Kind)
	if kind < int(iam.ImportScope) {
		in.refuse("row", d.ID, "kind", "must be \"scope\", \"role\", \"group\", \"user\", \"client\", \"api_key\" or \"session\"")
		return
	}
	if id, ok := in.id(d.Kind, d.ID); ok {
		in.batch.Deleted = append(in.batch.Deleted, fsm.ImportedKey{Kind: iam.ImportKind(kind), ID: id})
	}
}
