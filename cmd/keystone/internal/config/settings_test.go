//go:build clusters

package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

// samples has, for each setting, values that are taken and values that are not. The second of them
// hold the word hunter2 where the setting is a secret, which must not come back in the refusal.
var samples = map[string]struct{ good, bad []string }{
	"KEYSTONE_TRUSTED_PROXIES":        {[]string{"10.0.0.7", "10.0.0.7, 192.168.0.0/16,2001:db8::/32"}, []string{"proxy", "0.0.0.0/0", "::/0", "10.0.0.0/33"}},
	"PASSWORD_PREVENT_REUSE_COUNT":    {[]string{"0", "25"}, []string{"-1", "26", "all"}},
	"PASSWORD_MAX_AGE_DAYS":           {[]string{"0", "3650"}, []string{"-1", "3651", "90d"}},
	"KEYSTONE_OAUTH_ISSUER":           {[]string{"public_url", "jwt_issuer"}, []string{"https://auth.example.com"}},
	"KEYSTONE_ASSERTION_AUDIENCE":     {[]string{"issuer", "endpoint"}, []string{"any", "https://auth.example.com"}},
	"KEYSTONE_POSIX_RANGE":            {[]string{"10000-59999", "100000-199999", "1879048192-2147352575"}, []string{"10000", "0-0", "500-9999", "10000-65535", "20000-10000", "10000-10010", "100000-4294967296"}},
	"KEYSTONE_CLIENT_REGISTRATION":    {[]string{"off", "token", "open"}, []string{"on", "true"}},
	"KEYSTONE_CLIENT_DOCUMENTS":       {[]string{"true", "false"}, []string{"maybe"}},
	"KEYSTONE_CLIENT_RESOURCES":       {[]string{"https://mcp.example.com/mcp,https://a.example"}, []string{"https://mcp.example.com/" + strings.Repeat("a", 300)}},
	"KEYSTONE_CLIENT_SCOPES":          {[]string{"notes:read, notes:write"}, []string{"admin:users", "read:profile"}},
	"KEYSTONE_SMTP_HOST":              {[]string{"smtp.example.com", "10.0.0.7", "::1"}, []string{"smtp example", "smtp://host"}},
	"KEYSTONE_SMTP_PORT":              {[]string{"1", "65535"}, []string{"0", "65536", "smtp"}},
	"KEYSTONE_SMTP_TLS":               {[]string{"starttls", "tls", "none"}, []string{"ssl", "STARTTLS"}},
	"KEYSTONE_SMTP_USERNAME":          {good: []string{"relay@example.com"}},
	"KEYSTONE_SMTP_PASSWORD":          {good: []string{"any thing"}},
	"KEYSTONE_SMTP_OAUTH_TOKEN_URL":   {[]string{"https://login.example.com/t/token"}, []string{"http://login.example.com/token", "contoso"}},
	"KEYSTONE_SMTP_OAUTH_CLIENT_ID":   {good: []string{"mailer"}},
	"KEYSTONE_SMTP_OAUTH_SCOPE":       {good: []string{"https://outlook.office365.us/.default"}},
	"HTTPS_PROXY":                     {[]string{"proxy:3128", "http://u:p%2F@proxy:3128/", "socks5://proxy"}, []string{"ftp://u:hunter2@proxy", "http://u:1/hunter2@proxy", "http://u:hunter2%@proxy"}},
	"HTTP_PROXY":                      {[]string{"https://proxy\n"}, []string{"http://"}},
	"NO_PROXY":                        {good: []string{".example.com, 10.0.0.0/8", "*"}},
	"KEYSTONE_SMTP_FROM":              {[]string{"no-reply@example.com", "Example <no-reply@example.com>"}, []string{"no-reply", "a@b, c@d"}},
	"KEYSTONE_PASSWORD_RESET_URL":     {[]string{"https://app.example.com/reset?token={token}"}, []string{"https://app.example.com/reset", "app.example.com/{token}", "javascript:{token}"}},
	"KEYSTONE_EMAIL_VERIFICATION_URL": {[]string{"https://app.example.com/verify#{token}"}, []string{"https://app.example.com/verify", "/{token}"}},
	"KEYSTONE_MAIL_TO_LOG":            {[]string{"true", "false"}, []string{"maybe"}},
	"KEYSTONE_OUTBOUND_ALLOW":         {[]string{"localhost:3000", "apps.example.com,10.0.0.0/8, [::1]:80", `["127.0.0.1"]`}, []string{"https://app.example", "app:0", "*", "a,"}},
	"KEYSTONE_OUTBOUND_CA":            {good: []string{"/etc/keystone/apps-ca.pem"}},
	"KEYSTONE_RATE_LIMIT_MAIL":        {[]string{"10/hour"}, []string{"10", "10/fortnight"}},
	"KEYSTONE_AUDIT_KEEP_DAYS":        {[]string{"0", "36500"}, []string{"-1", "36501", "year"}},
	"KEYSTONE_AUDIT_KEEP_COUNT":       {[]string{"0", "1000000000"}, []string{"-1", "1000000001", "many"}},
	"KEYSTONE_AUDIT_REFRESHES":        {[]string{"all", "daily"}, []string{"", "none"}},
	"KEYSTONE_IGNORE_FINDINGS":        {[]string{"backup_old", "backup_old, no_redundancy"}, []string{"*", "Backup-Old"}},
	"KEYSTONE_APPLY":                  {good: []string{"/etc/keystone/cluster.yaml"}},
	"KEYSTONE_APPLY_PRUNE":            {[]string{"true", "false"}, []string{"maybe"}},
	"KEYSTONE_DAILY_BACKUPS":          {[]string{"true", "False"}, []string{"", "daily"}},
	"KEYSTONE_HOLD_UPGRADES":          {[]string{"true", "False"}, []string{"", "7"}},
	"KEYSTONE_DAILY_BACKUP_DIR":       {good: []string{"/var/lib/keystone-backups/daily"}},
	"KEYSTONE_CONTINUOUS_BACKUP":      {good: []string{"postgres://u:p@db/backups", "a wrong URL does not stop a node"}},
	"KEYSTONE_CONTINUOUS_BACKUP_DAYS": {[]string{"1", "30"}, []string{"0", "31", "3d"}},
	"KEYSTONE_BACKUP_DIR":             {good: []string{"/var/backups/keystone"}},
	"KEYSTONE_BACKUP_EVERY":           {[]string{"1m", "24h", "8760h"}, []string{"59s", "8761h", "daily"}},
	"KEYSTONE_BACKUP_KEEP":            {[]string{"1", "10000"}, []string{"0", "10001", "all"}},
	"KEYSTONE_BACKUP_RECIPIENTS":      {[]string{"plain", "age1x, ./recipients", "AGE-SECRET-KEY-1,"}, []string{",", "age1x,"}},
	"KEYSTONE_TOKEN_FORMAT":           {[]string{"at+jwt", "jwt"}, []string{"JWT", "opaque"}},
	"KEYSTONE_REFRESH_RETRY_MINUTES":  {[]string{"0", "1440", "525600"}, []string{"-1", "525601", "1h"}},
	"KEYSTONE_SIGN_IN_IDLE_MINUTES":   {[]string{"1", "480", "525600"}, []string{"0", "525601", "8h"}},
	"KEYSTONE_SIGN_IN_HOURS":          {[]string{"1", "168", "8760"}, []string{"0", "8761", "7d"}},
	"KEYSTONE_SIGN_IN_REMEMBER_DAYS":  {[]string{"0", "30", "365"}, []string{"-1", "366", "never"}},

	"KEYSTONE_SHARED_COMPUTER_IDLE_MINUTES": {[]string{"1", "15", "720"}, []string{"0", "721", "5m"}},

	"KEYSTONE_PASSKEY_DOMAIN":         {[]string{"example.com", "auth.example.com", "localhost"}, []string{"https://example.com", "Example.com", "10.0.0.7", ".com", "bücher.example"}},
	"KEYSTONE_BRAND_NAME":             {[]string{"Northwind", "Größe & Söhne"}, []string{strings.Repeat("a", 101)}},
	"KEYSTONE_BRAND_COLOR":            {[]string{"#284ea7", "#FFFFFF"}, []string{"blue", "284ea7", "#fff"}},
	"KEYSTONE_HELP_URL":               {[]string{"https://example.com/help"}, []string{"example.com", "javascript:alert(1)", "https://"}},
	"KEYSTONE_PRIVACY_URL":            {[]string{"https://example.com/privacy"}, []string{"/privacy"}},
	"KEYSTONE_LANGUAGES":              {good: []string{"/etc/keystone/languages"}},
	"KEYSTONE_CONFIG":                 {bad: []string{"/nowhere/to/be/found"}},
	"KEYSTONE_NAME":                   {[]string{"a", "node-1.example_x"}, []string{"a b", "-a", "a/b", strings.Repeat("a", 64)}},
	"KEYSTONE_DATA":                   {good: []string{"./here", "/var/lib/keystone"}},
	"KEYSTONE_HTTP":                   {[]string{":0", "127.0.0.1:1", "[::1]:8000", "name:65535"}, []string{"8000", "127.0.0.1", "a:b", ":65536", "a b:1"}},
	"HOST":                            {good: []string{"0.0.0.0", "::1"}},
	"PORT":                            {[]string{"0", "65535"}, []string{"65536", "-1", "http", "tcp://10.0.0.1:8000"}},
	"KEYSTONE_PUBLIC_URL":             {[]string{"https://auth.example.com", "http://[::1]:8000/", "https://a/b/c/"}, []string{"auth.example.com", "https://a/login", "https://a/b?c", "https://a//b", "https://a/b/../c", "https://a/b%20c"}},
	"KEYSTONE_INTERNAL_URLS":          {[]string{"http://keystone:8000", "http://keystone:8000/, https://10.0.0.7/auth"}, []string{"keystone:8000", "http://a?b"}},
	"KEYSTONE_TLS":                    {[]string{"auto"}, []string{"true", "acme"}},
	"KEYSTONE_TLS_DOMAIN":             {[]string{"ship.example"}, []string{"co.uk", "*.ship.example"}},
	"KEYSTONE_TLS_CERT":               {good: []string{"/etc/keystone/tls.crt"}},
	"KEYSTONE_TLS_KEY":                {good: []string{"/etc/keystone/tls.key"}},
	"KEYSTONE_ACME_DOMAINS":           {[]string{"auth.example.com", "auth.example.com, b.Example.com", "localhost"}, []string{"*.example.com", "a,", "a,a", "10.0.0.7", "https://a", "-a"}},
	"KEYSTONE_ACME_AGREE":             {[]string{"true", "false"}, []string{"yes"}},
	"KEYSTONE_ACME_EMAIL":             {[]string{"ops@example.com"}, []string{"ops", "a b@c"}},
	"KEYSTONE_ACME_DIRECTORY":         {[]string{"https://ca.example.com:9000/acme/directory"}, []string{"http://ca.example.com/directory", "ca.example.com"}},
	"KEYSTONE_TLS_KEY_PASSWORD":       {good: []string{"any thing"}},
	"KEYSTONE_ACME_EAB_KEY_ID":        {good: []string{"kid-1"}},
	"KEYSTONE_ACME_EAB_HMAC_KEY":      {[]string{"a-_b", "a+/bcw==\n"}, []string{"hunter2 !"}},
	"KEYSTONE_ACME_CA":                {good: []string{"/etc/keystone/ca.pem"}},
	"KEYSTONE_LISTENERS":              {[]string{"ldaps", "LDAP:1389, radius"}, []string{"smtp", "ldap,ldap", "ldap:0", "ldap:70000", "ldap:636,ldaps", "radius:65535"}},
	"KEYSTONE_LDAP":                   {[]string{":389", "10.0.0.7:389"}, []string{"389", "ldap://a:389"}},
	"KEYSTONE_LDAPS":                  {[]string{":636", "off"}, []string{"636", "true"}},
	"KEYSTONE_WIFI_CERTIFICATE":       {[]string{"node", "cluster"}, []string{"acme"}},
	"KEYSTONE_RADIUS":                 {[]string{":1812", "[::]:1812"}, []string{"1812", ":radius"}},
	"KEYSTONE_RADSEC":                 {[]string{":2083"}, []string{"2083", ":70000"}},
	"KEYSTONE_LISTENER_HOSTS":         {[]string{"LDAP.example.com, 10.0.0.7", "fd00::7"}, []string{"*.example.com", "0.0.0.0", "a:636"}},
	"KEYSTONE_MTLS_HTTP":              {[]string{":8443", "10.0.0.7:8443"}, []string{"8443", "https://a"}},
	"KEYSTONE_MTLS_CA":                {good: []string{"/etc/keystone/services-ca.pem"}},
	"KEYSTONE_MTLS_URL":               {[]string{"https://auth.example.com:8443", "https://mtls.example.com/"}, []string{"http://auth.example.com", "https://a/b"}},
	"KEYSTONE_ACME_HTTP":              {[]string{":80", "10.0.0.7:80"}, []string{"80", "http://a"}},
	"KEYSTONE_HTTP_INSECURE":          {[]string{"true", "false"}, []string{"yes"}},
	"ALLOWED_ORIGINS":                 {[]string{"https://a.example", "https://a.example, http://localhost:3000", `["https://a.example","http://b.example:8080"]`, "capacitor://localhost", "http://[::1]:3000"}, []string{"*", "null", "https://*.example.com", "a.example", "https://a.example/app", "https://", `["https://a.example"`, `[1]`, "https://a.example,", "https://u@a.example", "https://bücher.example"}},
	"ALLOWED_HOSTS":                   {[]string{"auth.example.com", ".example.org,*.example.net", `["10.0.0.7","*"]`, "[::1]", "::1", "*"}, []string{"auth.example.com:8000", "https://a", "a b", "a.*.b", "*a", "", "a,", "-a"}},
	"KEYSTONE_CLUSTER":                {[]string{"10.0.0.7:7400", ":7400,10.0.0.7:7400"}, []string{"7400", "10.0.0.7", ":7400,"}},
	"KEYSTONE_ADVERTISE":              {[]string{"10.0.0.7:7400"}, []string{"10.0.0.7"}},
	"KEYSTONE_INITIAL":                {[]string{"keystone-x=10.0.0.7:7400"}, []string{"10.0.0.7:7400", "a=10.0.0.7", "a=b:1,a=c:1"}},
	"KEYSTONE_JOIN":                   {[]string{"10.0.0.7:7400,b:7400"}, []string{"10.0.0.7", ":7400"}},
	"KEYSTONE_SECRET":                 {[]string{secret.NewClusterSecret().Reveal(), secret.NewClusterSecret().Reveal() + "\n" + secret.NewClusterSecret().Reveal()}, []string{"hunter2", "kss_hunter2", secret.NewClusterSecret().Reveal() + " hunter2"}},
	"KEYSTONE_SECRET_PREVIOUS":        {[]string{secret.NewClusterSecret().Reveal() + "," + secret.NewClusterSecret().Reveal()}, []string{"hunter2", "kss_hunter2,"}},
	"KEYSTONE_NO_RATE_LIMIT":          {[]string{"true", "False", "1", "0"}, []string{"yes", "on", "2"}},
	"KEYSTONE_LEASE":                  {[]string{"100ms", "1s", "3s"}, []string{"99ms", "3.1s", "1"}},
	"KEYSTONE_LEASE_MARGIN":           {[]string{"1%", "5", "50%"}, []string{"0%", "51%", "NaN", "a lot"}},
	"KEYSTONE_ELECTION_TIMEOUT":       {[]string{"500ms", "3s"}, []string{"0s", "11s", "3"}},
	"KEYSTONE_HOLD_COMMAND_VERSION":   {[]string{"1", "4"}, []string{"0", "-1", "0.3.0", "true"}},
	"KEYSTONE_TIME":                   {[]string{"system", "local"}, []string{"ntp", "true"}},
	"KEYSTONE_MAX_CLOCK_JUMP":         {[]string{"0s", "1m", "24h"}, []string{"-1h", "59s", "24"}},
	"KEYSTONE_STALE_READS":            {[]string{"0s", "30s", "1h"}, []string{"-1s", "61m", "30"}},
	"KEYSTONE_DRAIN":                  {[]string{"0s", "5s", "20s"}, []string{"-1s", "21s", "5"}},
	"KEYSTONE_COMMIT_NOTICES":         {[]string{"true", "false"}, []string{"maybe"}},
	"KEYSTONE_COMPACT_EVERY_DAYS":     {[]string{"0", "7", "365"}, []string{"-1", "366", "7d"}},
	"KEYSTONE_MIN_FREE_DISK_MIB":      {[]string{"0", "64", "1048576"}, []string{"-1", "1048577", "64MiB"}},
	"KEYSTONE_NON_VOTER":              {[]string{"true", "false"}, []string{"yes"}},
	"LOG_LEVEL":                       {[]string{"debug", "INFO", "warning", "Warn", "ERROR", "critical"}, []string{"loud", "info+2", "-4"}},
	"LOG_FORMAT":                      {[]string{"json", "text", "auto"}, []string{"xml", "JSON"}},
	"DEBUG":                           {[]string{"true", "False", "0"}, []string{"yes", "release"}},
	"KEYSTONE_METRICS_TOKEN":          {[]string{"0123456789abcdef"}, []string{"hunter2", "hunter2 hunter2 hunter2", "hunter2-hunter2-ü"}},
	"OTEL_EXPORTER_OTLP_ENDPOINT":     {[]string{"http://localhost:4318", "no URL"}, nil},
	"OTEL_EXPORTER_OTLP_HEADERS":      {[]string{"a=b", "no header"}, nil},
	"KEYSTONE_INACTIVE_DAYS":          {[]string{"0", "90", "3650"}, []string{"", "-1", "3651", "90d"}},
	"KEYSTONE_SESSION_LIMIT":          {[]string{"0", "1", "20"}, []string{"", "-1", "21"}},
	"KEYSTONE_SIGN_IN_NOTICE":         {[]string{"", "For authorized use only."}, []string{"\x1b[2J", strings.Repeat("x", 4001)}},
	"KEYSTONE_KNOWN_DEVICE_DAYS":      {[]string{"0", "30", "365"}, []string{"", "-1", "366", "30d"}},
	"KEYSTONE_SECOND_FACTOR":          {[]string{"optional", "required"}, []string{"", "on"}},
	"KEYSTONE_IMPORT_DEFAULT_ROLE":    {[]string{"true", "False"}, []string{"", "yes"}},
	"KEYSTONE_PERSONAL_API_KEYS":      {[]string{"true", "False"}, []string{"", "yes"}},
	"KEYSTONE_COMMAND_LINE_LOGIN":     {[]string{"true", "False"}, []string{"", "yes"}},
	"KEYSTONE_PASSWORD_GRANT":         {[]string{"true", "False"}, []string{"", "yes"}},
	"KEYSTONE_EMAIL_CODES":            {[]string{"true", "False"}, []string{"", "yes"}},
	"KEYSTONE_SMS_URL":                {[]string{"https://sms.example.com/keystone?key=1", "http://localhost:9000", "http://[::1]:9000/sms"}, []string{"http://sms.example.com", "sms.example.com", "https://a:b@sms.example.com", "https://"}},
	"KEYSTONE_SMS_SECRET":             {[]string{"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"}, []string{"hunter2", "whsec_hunter2", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"}},
	"KEYSTONE_SMS_PREFIXES":           {[]string{"+49", "+49, +43:50,+1876:0"}, []string{"49", "+49;+43", "all", "+49,"}},
	"KEYSTONE_SMS_PER_HOUR":           {[]string{"1", "100000"}, []string{"0", "100001", "x"}},
	"KEYSTONE_REGISTRATION":           {[]string{"open", "verified", "off"}, []string{"closed", "Off"}},
	"KEYSTONE_KEY_PUBLISH":            {[]string{"24h", "1m", "720h", "90s"}, []string{"1", "30s", "721h", "100.5s"}},
	"KEYSTONE_SMTP_HELO":              {[]string{"auth.example.com", "[203.0.113.7]", "[IPv6:2001:db8::1]"}, []string{"a b", "a_b", "-"}},
	"JWT_ISSUER":                      {[]string{"keystone-auth", "https://auth.example.com"}, []string{"a b", "a\n", strings.Repeat("a", 256)}},
	"JWT_ALGORITHM":                   {[]string{"ES256", "EdDSA", "RS256", "PS256"}, []string{"none", "es256", "RS512"}},
	"JWT_SECRET_KEY":                  {[]string{strings.Repeat("k", 32)}, []string{"hunter2", strings.Repeat("hunter2", 4)}},
	"KEYSTONE_FLASK_SECURITY_SALT":    {good: []string{"a salt of Flask-Security"}},
	"KEYSTONE_DEVISE_PEPPER":          {good: []string{"a pepper of Devise"}},
	"KEYSTONE_FIREBASE_KEY":           {[]string{"2mZ7hytKkdRi4zff/mGpzfzO96wpxGBnoh1C9zaOz26SgueXnx+xh7Fjwik7VamiFUWW23fMwCCjNJJkGXX7uw=="}, []string{"hunter2", "not Base64, and long enough to be a key!"}},
	"KEYSTONE_KEY_ROTATION_DAYS":      {[]string{"0", "3650"}, []string{"-1", "3651", "x"}},
	"ACCESS_TOKEN_EXPIRE_MINUTES":     {[]string{"1", "1440"}, []string{"0", "1441", "15m"}},
	"REFRESH_TOKEN_EXPIRE_DAYS":       {[]string{"1", "3650"}, []string{"0", "3651", "1.5"}},
	"SERVICE_TOKEN_EXPIRE_MINUTES":    {[]string{"1", "1440"}, []string{"0", "1441", ""}},
	"DEFAULT_USER_ROLE":               {[]string{"user", "reader"}, []string{"two words", strings.Repeat("a", 300)}},
	"MAX_LOGIN_ATTEMPTS":              {[]string{"0", "1000"}, []string{"-1", "1001", "five"}},
	"ACCOUNT_LOCKOUT_MINUTES":         {[]string{"1", "525600"}, []string{"0", "525601"}},
	"KEYSTONE_LOCKOUT_UNTIL_UNLOCKED": {[]string{"true", "false"}, []string{"maybe"}},
	"PASSWORD_MIN_LENGTH":             {[]string{"1", "128"}, []string{"0", "129", "x"}},
	"PASSWORD_MAX_LENGTH":             {[]string{"8", "1024"}, []string{"7", "1025"}},
	"PASSWORD_REQUIRE_UPPERCASE":      {[]string{"true", "false"}, []string{"y"}},
	"PASSWORD_REQUIRE_LOWERCASE":      {[]string{"true", "false"}, []string{"y"}},
	"PASSWORD_REQUIRE_DIGITS":         {[]string{"true", "false"}, []string{"y"}},
	"PASSWORD_PASSPHRASE_LENGTH":      {[]string{"0", "16"}, []string{"11", "long"}},
	"KEYSTONE_SECOND_FACTOR_FROM":     {[]string{"2027-03-01", "2027-03-01T08:00:00Z"}, []string{"soon", "1969-01-01"}},
	"PASSWORD_REQUIRE_SPECIAL":        {[]string{"true", "false"}, []string{"y"}},
	"RATE_LIMIT_LOGIN":                {[]string{"5/minute", "10/30s", "off"}, []string{"5", "often", "0/minute"}},
	"RATE_LIMIT_REGISTER":             {[]string{"3/hour"}, []string{"3 an hour"}},
	"RATE_LIMIT_REFRESH":              {[]string{"10/minute"}, []string{"/minute"}},
	"RATE_LIMIT_SERVICE_TOKEN":        {[]string{"20/minute"}, []string{"20/fortnight"}},
	"RATE_LIMIT_API":                  {[]string{"100/minute"}, []string{"-1/minute"}},
	"KEYSTONE_ARGON2_MEMORY_KIB":      {[]string{"8", "65536"}, []string{"7", "x"}},
	"KEYSTONE_ARGON2_PASSES":          {[]string{"1", "64"}, []string{"0", "65"}},
	"KEYSTONE_ARGON2_LANES":           {[]string{"1", "16"}, []string{"0", "17"}},
	"KEYSTONE_HASH_WORKERS":           {[]string{"1", "1024"}, []string{"0", "1025"}},
	"KEYSTONE_HASH_QUEUE":             {[]string{"1", "100000"}, []string{"0", "100001"}},
	"DATABASE_URL":                    {[]string{"postgresql://u:p@db/auth", "postgresql+asyncpg://u:p@db:5432/auth", "jdbc:postgresql://db/auth?user=u&password=p"}, []string{"mysql://u:hunter2@db/auth", "hunter2", "postgresql://", "postgresql://u:hunter2@db:port/a"}},

	"KEYSTONE_HASH_NICENESS":               {[]string{"0", "19"}, []string{"-1", "20", "low"}},
	"KEYSTONE_NODES_ON_MACHINE":            {[]string{"1", "3"}, []string{"0", "10", "three"}},
	"KEYSTONE_PUBLISHED_PORTS":             {[]string{"10636:636", "[::1]:8001:8000,10389:389"}, []string{"8000", "0:8000", "8001:", "host:8001:8000"}},
	"KEYSTONE_MEMORY_MIB":                  {[]string{"128", "16777216"}, []string{"127", "16777217", "1GiB"}},
	"KEYSTONE_MAX_CONNECTIONS":             {[]string{"16", "1000000"}, []string{"15", "1000001", "many"}},
	"KEYSTONE_MAX_CONNECTIONS_PER_ADDRESS": {[]string{"1", "1000000"}, []string{"0", "1000001", "many"}},
}

// TestEverySetting holds each row against values that are good and values that are not, from the
// environment and, where it is no secret, from a file.
func TestEverySetting(t *testing.T) {
	for _, s := range Settings {
		sample, ok := samples[s.Env]
		if !ok || len(sample.good)+len(sample.bad) == 0 || s.Want != "" && len(sample.bad) == 0 {
			t.Errorf("%s has no samples in settings_test.go: add values that are taken and values that are refused", s.Env)
			continue
		}

		for _, v := range sample.good {
			if err := s.Set(new(Config), v); err != nil {
				t.Errorf("%s refuses %q: %v", s.Env, v, err)
			}
		}

		for _, v := range sample.bad {
			if v == "" {
				continue // an empty variable counts as none, which other tests look at
			}

			for source, err := range refusals(t, s, v) {
				if err == nil {
					t.Errorf("%s takes %q from the %s", s.Env, v, source)
				} else if said := err.Error(); !strings.Contains(strings.ToUpper(said), s.Env) || strings.Contains(said, "hunter2") || strings.Contains(said, "\n") {
					t.Errorf("about %q as %s the %s says %q, which does not name the setting, or holds a secret or a line break", v, s.Env, source, said)
				}
			}
		}
	}

	if len(samples) != len(Settings) {
		t.Errorf("there are samples for %d settings, and %d settings", len(samples), len(Settings))
	}
}

// refusals is what is said of a value in each place where it can stand.
func refusals(t *testing.T, s Setting, v string) map[string]error {
	t.Helper()
	said := map[string]error{}
	_, said["environment"] = load(t, "", s.Env+"="+v)
	path := filepath.Join(t.TempDir(), "value")
	writeSample(t, path, v+"\n")

	switch {
	case s.Env == FileVariable:
	case s.Secret:
		_, said["file of a secret"] = load(t, "", s.Env+"_FILE="+path)
		writeSample(t, path+".yaml", s.Key()+": "+path+"\n")
		_, said["file"] = load(t, "", "KEYSTONE_CONFIG="+path+".yaml")
	case !strings.ContainsAny(v, "\n\""):
		writeSample(t, path+".yaml", s.Key()+": \""+strings.ReplaceAll(v, "\x1b", `\e`)+"\"\n")
		_, said["file"] = load(t, "", "KEYSTONE_CONFIG="+path+".yaml")
	}
	return said
}

func TestOrigins(t *testing.T) {
	for given, want := range map[string]string{
		"https://App.Example.com": "https://app.example.com", "https://a.example:443": "https://a.example", "http://a.example:80/": "http://a.example",
		"https://a.example:80": "https://a.example:80", "http://[::1]:3000": "http://[::1]:3000",
	} {
		if c, err := load(t, "", "ALLOWED_ORIGINS="+given); err != nil || c.Node.AllowedOrigins[0] != want {
			t.Errorf("%s became %q, %v", given, c.Node.AllowedOrigins, err)
		}
	}
}

// TestAllHosts: the list of the old system says * for no check at all.
func TestAllHosts(t *testing.T) {
	c, err := load(t, "", `ALLOWED_HOSTS=["*"]`)
	if err != nil || len(c.Node.AllowedHosts) != 0 {
		t.Errorf("* became %q, %v", c.Node.AllowedHosts, err)
	}
}

// TestAllProblemsAreTold: whoever mends one of five should not start the program five times.
func TestAllProblemsAreTold(t *testing.T) {
	_, err := load(t, "", "DEBUG=x", "PORT=x", "JWT_ALGORITHM=HS256", "KEYSTONE_JOIN=b:7400")
	if err == nil || !strings.HasPrefix(err.Error(), "PORT must be") || !strings.HasSuffix(err.Error(), "(and 3 more: run \"keystone config check\" to list all problems)") {
		t.Errorf("four problems give %v", err)
	}
}

func TestNearest(t *testing.T) {
	names := []string{"KEYSTONE_INITIAL", "KEYSTONE_NAME", "KEYSTONE_DATA"}
	for given, want := range map[string]string{
		"KEYSTONE_INITIALS": "KEYSTONE_INITIAL", "KEYSTONE_NAEM": "KEYSTONE_NAME", "KEYSTONE_DAT": "KEYSTONE_DATA", "KEYSTONE_SOMETHING_ELSE": "", "": "",
	} {
		if got := cli.Nearest(given, names); got != want {
			t.Errorf("%s is nearest to %q, want %q", given, got, want)
		}
	}
}

func TestDebug(t *testing.T) {
	c, err := load(t, "", "DEBUG=true", "LOG_LEVEL=error")
	if err != nil || c.LogLevel.String() != "DEBUG" {
		t.Errorf("DEBUG=true logs from %v, %v", c.LogLevel, err)
	}
}

// TestBackupRecipients: a folder needs to be told for whom, and a secret key that was put in their place is not
// repeated.
func TestBackupRecipients(t *testing.T) {
	for want, recipients := range map[string]string{
		"needs KEYSTONE_BACKUP_RECIPIENTS": "", "not an age recipient": "age1nonsense", "AGE-SECRET-KEY-…": "AGE-SECRET-KEY-1HUNTER2,",
	} {
		c := Config{backupFor: nil}
		c.Node.Backup.Folder = "backups"
		if recipients != "" {
			if err := backupRecipients().Set(&c, recipients); err != nil {
				t.Errorf("%s: %v", recipients, err)
			}
		}

		if err := c.finishBackup(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "HUNTER2") {
			t.Errorf("the recipients %q give %v", recipients, err)
		}
	}

	c := Config{}
	c.Node.Backup.Folder = "backups"
	for recipients, sealed := range map[string]bool{"plain": false, "age1rjafjgp8z3zqmsqrjt7tucx577q52guqe4gjg8k0vve83u3un9nq4ea953": true} {
		if err := errors.Join(backupRecipients().Set(&c, recipients), c.finishBackup()); err != nil || c.Node.Backup.Lock.Sealed() != sealed {
			t.Errorf("the recipients %q give %v", recipients, err)
		}
	}
}

func writeSample(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
