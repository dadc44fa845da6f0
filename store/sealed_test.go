package store

import (
	"encoding/base64"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

// notUnderDataKey gives the reason for each field that looks like a secret, but is not in sealedTables.
var notUnderDataKey = map[string]string{
	"fsm.InstallKeys replaces it": "Key.Sealed DataKey.Sealed ACMEItem.Sealed",
	"it ends with the epoch": `Session.ProxyCookie Session.Family Session.Refresh Session.Previous Session.Replay EmailToken.Digest EmailToken.CodeDigest
		LegacySession.TokenHash Browser.Secret KnownDevice.Secret APIKey.Digest Invitation.Digest Invitation.CodeDigest`,
	"it can't return after a replacement":                        "UndoneChange.Kept",
	"it expires by itself":                                       "Outcome.Value DeviceRequest.UserCode SpentCode.Digest Answered.Digest",
	"it is encrypted for the site's key, and ends with that key": "FeedAllowance.CodeKey",
	"the replacement lists hashes for people to change": `User.PasswordHash User.PreviousHashes Client.SecretHash Client.PreviousHash FedUser.PasswordHash
		OldSecret.Hash KeptPassword.Hash DormantAccount.PasswordHash DormantAccount.PreviousHashes`,
	"it is the digest of a random value": `Client.SecretDigest Client.PreviousDigest Client.ManageDigest Factor.Codes RuleMarks.ReplacedSecrets
		UndoneChange.Codes OldSecret.Digest LeakedSecret.Digest DormantAccount.SecretDigest KeyReplacement.StolenSecrets`,
	"feeds leave it empty": `feed_parts.Changes.Client.Client.SealedSecret feed_parts.Changes.Client.Client.PreviousSealed
		feed_parts.Changes.Client.Client.WorkloadBearer feed_parts.Changes.Client.Client.OlderSecrets.Sealed`,
	"it is a public key or a signature": `Workload.Keys SignIn.Keys SAML.Certificates Key.Public AuditCheckpoint.Key AuditCheckpoint.Signature Factor.PublicKey
		SAMLSource.Certificates SAMLKey.Certificate Site.ReportKey FeedKey.Public FeedKey.Endorsement Center.FeedKey SiteKeys.ReportKey
		FedPasskey.PublicKey SSHKey.PublicKey Authority.Certificate Authority.Earlier AppCertificate.Certificate SSHAuthority.PublicKey SSHAuthority.Replaced`,
	"it opens nothing": `User.SignInAddresses Client.Passwords Imported.Marks Imported.Details Imported.Fields Imported.FieldMarks Imported.ExternalIDMark Imported.OrganizationMark ACMEItem.Key Sweep.After Factor.Credential Factor.Model
		Look.Logo Organization.ImportKey Provider.AppleKey FeedHead.List FeedChange.Digest FedPasskey.Credential FedRow.Digest`,
}

var secretName = regexp.MustCompile("Secret|Password|Sealed|Seed|Private|Hash|Bearer|(Key|Token)$")

// markSecrets fills a row, and writes its own path into each field that could hold a secret. It collects Type.Field by path.
func markSecrets(v reflect.Value, path, field string, found map[string]string) {
	switch typ := v.Type(); {
	case typ == reflect.TypeFor[[]byte]():
		found[path] = field
		v.SetBytes([]byte(path))
	case typ.Kind() == reflect.String && secretName.MatchString(field[strings.Index(field, ".")+1:]):
		found[path] = field
		v.SetString(base64.StdEncoding.EncodeToString([]byte(path)))
	case typ.Kind() == reflect.Pointer:
		v.Set(reflect.New(typ.Elem()))
		markSecrets(v.Elem(), path, field, found)
	case typ.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(typ, 1, 1))
		markSecrets(v.Index(0), path, field, found)
	case typ.Kind() == reflect.Map:
		markSecrets(reflect.New(typ.Elem()).Elem(), path, field, found)
	case typ.Kind() == reflect.Struct:
		for f := range typ.Fields() {
			if f.IsExported() && f.Tag.Get("cbor") != "-" {
				markSecrets(v.FieldByIndex(f.Index), path+"."+f.Name, typ.Name()+"."+f.Name, found)
			}
		}
	}
}

// TestEveryStoredSecretIsClassified fails for a new kind of stored secret until the replacement of all keys covers it.
func TestEveryStoredSecretIsClassified(t *testing.T) {
	excused, used := strings.Fields(strings.Join(slices.Collect(maps.Values(notUnderDataKey)), " ")), map[string]bool{}
	for _, table := range tables {
		row, _ := table.decode([]byte{0xa0})
		found := map[string]string{}
		markSecrets(reflect.ValueOf(row).Elem(), table.name(), "", found)

		if sealed, listed := sealedTableNamed(table.name()); listed {
			for _, v := range sealed.values(row) {
				if delete(found, string(v.Sealed)); iam.DataKeyOf[v.Kind] == "" {
					t.Errorf("add %s to iam.DataKeyOf", v.Kind)
				}
			}
		}

		for path, field := range found {
			if used[path], used[field] = true, true; !slices.Contains(excused, field) && !slices.Contains(excused, path) {
				t.Errorf("%s (%s) could hold a secret: add it to sealedTables, or to notUnderDataKey", field, path)
			}
		}
	}

	for _, name := range excused {
		if !used[name] {
			t.Errorf("remove %s from notUnderDataKey", name)
		}
	}
}
