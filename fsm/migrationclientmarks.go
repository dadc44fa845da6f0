package fsm

import (
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the marks of clients' records from before iam.SixImportRules, and converts them; see migrationmarks.go.

// The parts of a client.
const (
	clientName = iota
	clientSecret
	clientActive
	clientTrusted
	clientScopes
	clientLimits
	clientText
	clientRest
	clientSignIn // only of clients that sign people in at the source, or did
)

// The positions, in clientDetails, of the details that can conflict with other rows or give access.
const (
	clientRegistrantDetail     = 2
	clientPreviousSecretDetail = 4
	clientHoldDetail           = 5
	clientAssociationsDetail   = 9
)

var clientDetails = details[iam.Client]{
	func(to, from *iam.Client) { to.Audiences = from.Audiences },
	func(to, from *iam.Client) { to.TokenFormat, to.TokenAlgorithm = from.TokenFormat, from.TokenAlgorithm },
	clientRegistrantDetail: func(to, from *iam.Client) { to.Registrant, to.ManageDigest = from.Registrant, from.ManageDigest },
	func(to, from *iam.Client) { to.SAML = from.SAML },
	clientPreviousSecretDetail: copyPreviousSecret,
	clientHoldDetail:           func(to, from *iam.Client) { to.Hold = from.Hold },
	func(to, from *iam.Client) { to.AllowedRoles, to.AllowedGroups = from.AllowedRoles, from.AllowedGroups },
	func(to, from *iam.Client) { to.SecondFactor = from.SecondFactor },
	func(to, from *iam.Client) { to.Claims = from.Claims },
	clientAssociationsDetail: func(to, from *iam.Client) { to.Associations = from.Associations },
	func(to, from *iam.Client) { to.InsecureRedirects = from.InsecureRedirects },
	func(to, from *iam.Client) { to.OpenPaths = from.OpenPaths },
	func(to, from *iam.Client) { to.WildcardRedirects = from.WildcardRedirects },
	func(to, from *iam.Client) { to.WebOrigins = from.WebOrigins },
	func(to, from *iam.Client) { to.DefaultScopes = from.DefaultScopes },
	func(to, from *iam.Client) { to.KeycloakTokens = from.KeycloakTokens },
	func(to, from *iam.Client) { to.LimitRoles, to.TokenRoles = from.LimitRoles, from.TokenRoles },
	func(to, from *iam.Client) { to.ServiceRoles = from.ServiceRoles },
	func(to, from *iam.Client) { to.RoleNames = from.RoleNames },
	func(to, from *iam.Client) { to.CacheLease = from.CacheLease },
	func(to, from *iam.Client) { to.Workload = from.Workload },
	func(to, from *iam.Client) { to.Protocol, to.Passwords = from.Protocol, from.Passwords },
	func(to, from *iam.Client) { to.RADIUS = from.RADIUS },
	func(to, from *iam.Client) { to.Linux, to.SudoGroup = from.Linux, from.SudoGroup },
	func(to, from *iam.Client) { to.KeepSessions = from.KeepSessions },
	clientAdmitDetail: func(to, from *iam.Client) {
		to.AdmittedRoles, to.AdmittedGroups = from.AdmittedRoles, from.AdmittedGroups
	},
	func(to, from *iam.Client) { to.Routes = from.Routes },
}

// The details from clientAdmitDetail on have a mark only while they are set, so the marks of other rows keep their length.
const clientAdmitDetail = 25

func marksOfClientDetails(c *iam.Client) []byte {
	return withoutUnsetMarks(clientDetails.marks(c), clientAdmitDetail)
}

// withoutUnsetMarks removes the marks of unset details from the end, down to the detail first.
func withoutUnsetMarks(marks []byte, first int) []byte {
	for last := len(marks)/markBytes - 1; last >= first && markAt(marks, last) == ([markBytes]byte{}); last-- {
		marks = marks[:last*markBytes]
	}
	return marks
}

func partsOfClient(row ImportedClient) *columnGroups {
	c, p := &row.Client, &columnGroups{marks: make([]byte, 0, (clientRest+1)*markBytes)}
	p.add(c.ClientID, string(c.Type))
	p.add(string(row.Hash))
	p.add(strconv.FormatBool(c.Active))
	p.add(strconv.FormatBool(c.Trusted))
	p.add(row.Scopes...)
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	p.add(append([]string{number(c.AccessLifetime), number(c.RefreshLifetime), number(c.RatePerMinute), number(c.RatePerHour)}, c.AllowedIPs...)...)
	p.add(c.Name, c.Description, c.ContactEmail, c.WebsiteURL, c.WebhookURL)
	p.add(append(moments(c.LastUsed, c.CreatedAt, c.UpdatedAt), number(c.TotalRequests))...)
	return p
}

var (
	emptyClientParts = oldMarksOfClient(ImportedClient{})

	oldClientParts = oldLayout{
		clientName:    {"ClientID", "Type"},
		clientSecret:  {"SecretHash"},
		clientActive:  {"Active"},
		clientTrusted: {"Trusted"},
		clientScopes:  {"Scopes"},
		clientLimits:  {"AccessLifetime", "RefreshLifetime", "RatePerMinute", "RatePerHour", "AllowedIPs"},
		clientText:    {"Name", "Description", "ContactEmail", "WebsiteURL", "WebhookURL"},
		clientRest:    {timesField},
		clientSignIn: {
			"ThirdParty", "Asks", "RedirectURIs", "LogoutURIs", "BackchannelURI", "WithoutPKCE", "IDAlgorithm", "Grants",
			"Pushed", "BoundTokens", "Keys", "KeysURI", "CertThumbprints", "CertName", "CertBound",
		},
	}
	oldClientDetails = oldLayout{
		{"Audiences"},
		{"TokenFormat", "TokenAlgorithm"},
		{"Registrant", "ManageDigest"},
		{"SAML"},
		{"PreviousDigest", "PreviousHash", "PreviousUntil", "OlderSecrets"},
		{"Hold"},
		{"AllowedRoles", "AllowedGroups"},
		{"SecondFactor"},
		{"Claims"},
		{"AndroidApps", "AppleApps", "PasskeyOrigins"},
		{"InsecureRedirects"},
		{"OpenPaths"},
		{"WildcardRedirects"},
		{"WebOrigins"},
		{"DefaultScopes"},
		{"KeycloakTokens"},
		{"LimitRoles", "TokenRoles"},
		{"ServiceRoles"},
		{"RoleNames"},
		{"CacheLease"},
		{"Workload"},
		{"Protocol", "Passwords"},
		{"RADIUS"},
		{"Linux", "SudoGroup"},
		{"KeepSessions"},
		{"AdmittedRoles", "AdmittedGroups"},
		{"Routes"},
	}
)

func oldMarksOfClient(row ImportedClient) []byte {
	p := partsOfClient(row)
	p.add(string(store.Encode(row.Client.SignIn)))
	return p.marks
}

// clientMark is userMark for a client.
func clientMark(rec iam.Imported, field string) iam.Mark {
	return oldClientParts.mark(rec, field, emptyClientParts)
}

func setClientMark(rec *iam.Imported, field string, mark iam.Mark) {
	oldClientParts.setMark(rec, field, mark, emptyClientParts)
}

// convertedClientRecord is convertedUserRecord for a client.
func convertedClientRecord(old iam.Imported, row ImportedClient, here iam.SignIn) iam.Imported {
	if !hasOldMarks(old) || len(old.Marks) == 0 {
		return old
	}

	var now iam.Imported
	markClient(&now, row)

	// A source without a mark of its sign-in settings had none. Its first ones did not replace those that were set here.
	was, parts := old.Marks, oldMarksOfClient(row)
	if len(was) <= clientSignIn*markBytes {
		was = withMarksOf(was, emptyClientParts, clientSignIn)
		if here.Configured() {
			was = withMarksOf(was, parts, clientSignIn)
		}
	}

	rec := old
	rec.Marks, rec.Details = nil, nil
	oldClientParts.convert(&rec, &now, was, parts, emptyClientParts)
	oldClientDetails.convert(&rec, &now, old.Details, marksOfClientDetails(&row.Client), nil)
	return rec
}
