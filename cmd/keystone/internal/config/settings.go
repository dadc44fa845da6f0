package config

import (
	"errors"
	"log/slog"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	clusterwide "github.com/keystone-auth/keystone/internal/state/settings"
)

// Settings is the table of all settings. It defines the flags of `keystone serve`, the environment variables, the keys
// of the YAML file, `keystone config`, the help and docs/configuration.md. To add a setting, add a row and run `make
// docs`.
var Settings = []Setting{
	configRow(),
	{
		Flag: "name",
		Env:  "KEYSTONE_NAME",
		Doc:  "name of this node, unique in its cluster (default: the machine's name, or keystone for a single node)",
		Want: "1 to 63 letters, digits, dots, hyphens or underscores",
		Set:  text(func(c *Config) *string { return &c.Node.Name }, NodeName),
	},
	{
		Flag: "data",
		Env:  "KEYSTONE_DATA",
		Std:  "./keystone-data",
		Doc:  "data folder of this node",
		Set:  text(func(c *Config) *string { return &c.Node.DataDir }, nil),
	},
	{
		Flag: "http",
		Env:  "KEYSTONE_HTTP",
		Doc:  "address of the API, as host:port (default: 127.0.0.1:8000)",
		Want: "an address such as 127.0.0.1:8000 or :8000",
		Set:  address(func(c *Config) *string { return &c.HTTP }),
	},
	{
		Env: "HOST",
		Std: "127.0.0.1",
		Doc: "host on which the API listens; ignored if KEYSTONE_HTTP is set",
		Set: text(func(c *Config) *string { return &c.Host }, nil),
	},
	{
		Env:  "PORT",
		Std:  "8000",
		Doc:  "port on which the API listens; ignored if KEYSTONE_HTTP is set",
		Want: "a port number from 0 to 65535",
		Set: func(c *Config, v string) error {
			_, err := strconv.ParseUint(v, 10, 16)
			c.Port = v
			return err
		},
	},
	tlsAuto(), tlsDomain(), tlsCert(), tlsKey(), tlsKeyPassword(), httpInsecure(),
	acmeDomains(), acmeAgree(), acmeEmail(), acmeDirectory(), acmeCA(), acmeBindingID(), acmeBindingKey(), acmeHTTP(), mtlsHTTP(), mtlsCA(), shared("KEYSTONE_MTLS_URL"),
	ldapListener(), ldapsListener(), radiusListener(), radsecListener(), listenerHosts(), publishedPorts(),
	overriding("ALLOWED_ORIGINS", clusterwide.ParseOrigins, func(c *Config) *[]string { return &c.Node.AllowedOrigins }),
	overriding("ALLOWED_HOSTS", clusterwide.ParseHosts, func(c *Config) *[]string { return &c.Node.AllowedHosts }),
	shared("KEYSTONE_PUBLIC_URL"),
	shared("KEYSTONE_INTERNAL_URLS"), shared("KEYSTONE_LISTENERS"), shared("KEYSTONE_WIFI_CERTIFICATE"),
	{
		Flag: "cluster",
		Env:  "KEYSTONE_CLUSTER",
		list: true,
		Doc:  "address on which this node listens for the other nodes. If the other nodes reach this node at a different address, add that address after a comma",
		Want: "an address such as 10.0.0.7:7400, or two addresses with a comma between them",
		Set:  clusterAddress,
	},
	{
		Flag: "advertise",
		Env:  "KEYSTONE_ADVERTISE",
		Doc:  "address at which the other nodes reach this node, if it differs from the listening address in --cluster",
		Want: "an address such as 10.0.0.7:7400",
		Set:  address(func(c *Config) *string { return &c.Node.Advertise }),
	},
	{
		Flag: "initial",
		Env:  "KEYSTONE_INITIAL",
		Doc:  "nodes of a new cluster, as name=host:port, comma-separated; use the same list on every node",
		Want: "a list such as a=10.0.0.7:7400,b=10.0.0.8:7400,c=10.0.0.9:7400 without duplicate names or addresses",
		Set:  initialNodes,
		list: true,
	},
	{
		Flag: "join",
		Env:  "KEYSTONE_JOIN",
		Doc:  "nodes of the cluster to join, as host:port, comma-separated; at least one of these nodes must be reachable",
		Want: "addresses such as 10.0.0.7:7400,10.0.0.8:7400",
		Set:  JoinAddresses,
		list: true,
	},
	{
		Flag: "non-voter",
		Env:  "KEYSTONE_NON_VOTER",
		Std:  "false",
		Doc:  "join as a node that answers requests but never votes or leads. Such a node still stores every secret, password hash and signing key, so protect it as well as you protect a voting node",
		Want: "true or false",
		Set:  boolean(func(c *Config) *bool { return &c.Node.NonVoter }),
	},
	{
		Env:    "KEYSTONE_SECRET",
		Secret: true,
		Doc:    "cluster secret, which must be the same on every node. If you run only one node and set no secret, the node creates one in its data folder. During a rotation, list several secrets, separated by spaces: the node uses the first secret, and accepts all of them",
		Set: func(c *Config, v string) (err error) {
			c.Node.Secret, c.Node.Previous, err = secret.ParseClusterSecrets(v)
			return err
		},
	},
	{
		Env:    "KEYSTONE_SECRET_PREVIOUS",
		Secret: true,
		Doc:    "old cluster secret, which the node still accepts while you rotate the secret",
		Set:    previousSecrets,
	},
	overriding("KEYSTONE_TRUSTED_PROXIES", clusterwide.ParseProxies, func(c *Config) *[]netip.Prefix { return &c.Node.TrustedProxies }),
	{
		Flag: "no-rate-limit",
		Env:  "KEYSTONE_NO_RATE_LIMIT",
		Std:  "false",
		Doc:  "disable all rate limits, for tests and measurements",
		Want: "true or false",
		Set:  boolean(func(c *Config) *bool { return &c.Node.NoLimits }),
	},
	{
		Env:  "LOG_LEVEL",
		Std:  "info",
		Doc:  "minimum level of log messages: \"debug\", \"info\", \"warning\" or \"error\"",
		Want: "\"debug\", \"info\", \"warning\" or \"error\"",
		Set:  logLevel,
	},
	{
		Env:  "LOG_FORMAT",
		Std:  "auto",
		Doc:  "log format: \"json\", \"text\" or \"auto\". With \"auto\", logs are text on a terminal and JSON otherwise",
		Want: "\"json\", \"text\" or \"auto\"",
		Set:  text(func(c *Config) *string { return &c.LogFormat }, regexp.MustCompile(`^(json|text|auto)$`)),
	},
	debugRow(),
	metricsToken(), traceEndpoint(), traceHeaders(),
	leaseLength(),
	leaseMargin(),
	staleReads(),
	electionTimeout(),
	timeSource(),
	maxClockJump(),
	holdCommandVersion(),
	drainTime(),
	minFreeDisk(),
	compactEvery(), commitNotices(),
	shared("JWT_ISSUER"),
	shared("KEYSTONE_OAUTH_ISSUER"),
	shared("JWT_ALGORITHM"),
	shared("KEYSTONE_TOKEN_FORMAT"),
	shared("KEYSTONE_REFRESH_RETRY_MINUTES"),
	{
		Env:    "JWT_SECRET_KEY",
		Secret: true,
		Doc:    "signing key for JWT_ALGORITHM=HS256. Services that verify tokens themselves need the same key",
		Want:   "at least 32 bytes (RFC 7518 §3.2)",
		Set: func(c *Config, v string) error {
			c.Node.SharedKey = secret.NewText(v)
			return refuse(len(v) < 32)
		},
	},
	flaskSecuritySalt(), devisePepper(), firebaseKey(),
	shared("KEYSTONE_KEY_ROTATION_DAYS"),
	shared("KEYSTONE_KEY_PUBLISH"),
	shared("ACCESS_TOKEN_EXPIRE_MINUTES"),
	shared("REFRESH_TOKEN_EXPIRE_DAYS"),
	shared("SERVICE_TOKEN_EXPIRE_MINUTES"),
	shared("DEFAULT_USER_ROLE"), shared("KEYSTONE_IMPORT_DEFAULT_ROLE"),
	shared("KEYSTONE_REGISTRATION"),
	shared("KEYSTONE_SECOND_FACTOR"), shared("KEYSTONE_SECOND_FACTOR_FROM"),
	shared("KEYSTONE_KNOWN_DEVICE_DAYS"),
	shared("KEYSTONE_INACTIVE_DAYS"),
	shared("KEYSTONE_SESSION_LIMIT"),
	shared("KEYSTONE_SIGN_IN_NOTICE"),
	shared("KEYSTONE_PASSWORD_GRANT"),
	shared("KEYSTONE_COMMAND_LINE_LOGIN"),
	shared("KEYSTONE_PERSONAL_API_KEYS"),
	shared("KEYSTONE_EMAIL_CODES"),
	shared("KEYSTONE_ASSERTION_AUDIENCE"),
	shared("KEYSTONE_POSIX_RANGE"),
	shared("KEYSTONE_CLIENT_REGISTRATION"),
	shared("KEYSTONE_CLIENT_DOCUMENTS"),
	shared("KEYSTONE_CLIENT_RESOURCES"),
	shared("KEYSTONE_CLIENT_SCOPES"),
	shared("MAX_LOGIN_ATTEMPTS"),
	shared("ACCOUNT_LOCKOUT_MINUTES"),
	shared("KEYSTONE_LOCKOUT_UNTIL_UNLOCKED"),
	shared("PASSWORD_MIN_LENGTH"),
	shared("PASSWORD_MAX_LENGTH"),
	shared("PASSWORD_REQUIRE_UPPERCASE"),
	shared("PASSWORD_REQUIRE_LOWERCASE"),
	shared("PASSWORD_REQUIRE_DIGITS"),
	shared("PASSWORD_REQUIRE_SPECIAL"),
	shared("PASSWORD_PASSPHRASE_LENGTH"),
	shared("PASSWORD_PREVENT_REUSE_COUNT"),
	shared("PASSWORD_MAX_AGE_DAYS"),
	{
		Env:  "KEYSTONE_SMTP_HOST",
		Doc:  "mail server that sends password resets and email verifications (default: nothing is sent)",
		Want: "a host name such as smtp.example.com",
		Set:  text(func(c *Config) *string { return &c.Mail.SMTP.Host }, hostForm),
	},
	{
		Env:  "KEYSTONE_SMTP_PORT",
		Doc:  "port of the mail server (default: 587; 465 if KEYSTONE_SMTP_TLS is tls; 25 if KEYSTONE_SMTP_TLS is none)",
		Want: "a port number from 1 to 65535",
		Set:  count(func(c *Config) *int { return &c.Mail.SMTP.Port }, 1, 65535),
	},
	{
		Env:  "KEYSTONE_SMTP_TLS",
		Std:  mail.TLSStart,
		Doc:  "encryption of the connection to the mail server: \"starttls\", \"tls\" or \"none\"",
		Want: "\"starttls\", \"tls\" or \"none\"",
		Set:  text(func(c *Config) *string { return &c.Mail.SMTP.TLS }, regexp.MustCompile(`^(starttls|tls|none)$`)),
	},
	{
		Env: "KEYSTONE_SMTP_USERNAME",
		Doc: "username for the mail server (default: no login)",
		Set: text(func(c *Config) *string { return &c.Mail.SMTP.Username }, nil),
	},
	{
		Env:    "KEYSTONE_SMTP_PASSWORD",
		Secret: true,
		Doc:    "password for the mail server. If Keystone signs in to the mail server with OAuth, give the client secret instead",
		Set: func(c *Config, v string) error {
			c.Mail.SMTP.Password = secret.NewText(v)
			return nil
		},
	},
	smtpTokenURL(), smtpClientID(), smtpScope(),
	{
		Env:  "KEYSTONE_SMTP_FROM",
		Doc:  "sender address of emails; needed with KEYSTONE_SMTP_HOST",
		Want: "an address such as no-reply@example.com or Example <no-reply@example.com>",
		Set: func(c *Config, v string) error {
			c.Mail.SMTP.From = v
			return mail.CheckFrom(v)
		},
	},
	{
		Env:  "KEYSTONE_SMTP_HELO",
		Doc:  "host name in the SMTP greeting (default: the domain of KEYSTONE_SMTP_FROM, or the host of KEYSTONE_PUBLIC_URL)",
		Want: "a domain name such as auth.example.com, or an address such as [203.0.113.7]",
		Set:  text(func(c *Config) *string { return &c.Mail.SMTP.Hello }, helloForm),
	},
	overriding("KEYSTONE_PASSWORD_RESET_URL", clusterwide.ParseLink, func(c *Config) *string { return &c.Node.Links.Reset }),
	overriding("KEYSTONE_EMAIL_VERIFICATION_URL", clusterwide.ParseLink, func(c *Config) *string { return &c.Node.Links.Verify }),
	{
		Env:  "KEYSTONE_MAIL_TO_LOG",
		Std:  "false",
		Doc:  "don't send emails, but write them to the log, including any secrets in them; only for tests on your own machine",
		Want: "true or false",
		Set:  boolean(func(c *Config) *bool { return &c.Mail.ToLog }),
	},
	smsURL(), smsSecret(), shared("KEYSTONE_SMS_PREFIXES"), shared("KEYSTONE_SMS_PER_HOUR"),
	outboundAllow(), outboundCA(), httpsProxy(), httpProxy(), noProxy(),
	shared("RATE_LIMIT_LOGIN"),
	shared("RATE_LIMIT_REGISTER"),
	shared("RATE_LIMIT_REFRESH"),
	shared("RATE_LIMIT_SERVICE_TOKEN"),
	shared("KEYSTONE_RATE_LIMIT_MAIL"),
	shared("RATE_LIMIT_API"),
	shared("KEYSTONE_SIGN_IN_IDLE_MINUTES"),
	shared("KEYSTONE_SIGN_IN_HOURS"),
	shared("KEYSTONE_SIGN_IN_REMEMBER_DAYS"),
	shared("KEYSTONE_SHARED_COMPUTER_IDLE_MINUTES"),
	shared("KEYSTONE_PASSKEY_DOMAIN"),
	shared("KEYSTONE_BRAND_NAME"),
	shared("KEYSTONE_BRAND_COLOR"),
	shared("KEYSTONE_HELP_URL"),
	shared("KEYSTONE_PRIVACY_URL"),
	languages(),
	shared("KEYSTONE_AUDIT_KEEP_DAYS"),
	shared("KEYSTONE_AUDIT_KEEP_COUNT"),
	shared("KEYSTONE_AUDIT_REFRESHES"),
	shared("KEYSTONE_IGNORE_FINDINGS"),
	shared("KEYSTONE_DAILY_BACKUPS"),
	shared("KEYSTONE_HOLD_UPGRADES"),
	{
		Env:  "KEYSTONE_ARGON2_MEMORY_KIB",
		Std:  "65536",
		Doc:  "memory for one Argon2id password hash, in KiB",
		Want: "a number of KiB from 8 to 1048576, such as 65536",
		Set: func(c *Config, v string) error {
			n, err := strconv.ParseUint(v, 10, 21)
			c.Node.Hasher.Params.MemoryKiB = uint32(n)
			return errors.Join(err, refuse(n < 8))
		},
	},
	{
		Env:  "KEYSTONE_ARGON2_PASSES",
		Std:  "3",
		Doc:  "number of passes that Argon2id makes over its memory for one password hash",
		Want: "a whole number from 1 to 64",
		Set: func(c *Config, v string) error {
			n, err := strconv.ParseUint(v, 10, 7)
			c.Node.Hasher.Params.Passes = uint32(n)
			return errors.Join(err, refuse(n < 1 || n > 64))
		},
	},
	{
		Env:  "KEYSTONE_ARGON2_LANES",
		Std:  "1",
		Doc:  "number of Argon2id threads",
		Want: "a whole number from 1 to 16",
		Set: func(c *Config, v string) error {
			n, err := strconv.ParseUint(v, 10, 5)
			c.Node.Hasher.Params.Lanes = uint8(n)
			return errors.Join(err, refuse(n < 1 || n > 16))
		},
	},
	{
		Env:  "KEYSTONE_HASH_WORKERS",
		Doc:  "number of passwords hashed at the same time (default: one for each processor, if there is enough memory)",
		Want: "a whole number from 1 to 1024",
		Set:  count(func(c *Config) *int { return &c.Node.Hasher.Workers }, 1, 1024),
	},
	{
		Env:  "KEYSTONE_HASH_QUEUE",
		Doc:  "maximum number of passwords in the queue for hashing (default: 32 times KEYSTONE_HASH_WORKERS). However long the queue is, a sign-in waits for at most three seconds",
		Want: "a whole number from 1 to 100000",
		Set:  count(func(c *Config) *int { return &c.Node.Hasher.Queue }, 1, 100_000),
	},
	hashNiceness(), memoryLimit(), nodesOnMachine(), maxConnections(), maxConnectionsPerAddress(),
	applyFile(), applyPrune(),
	dailyBackupFolder(), backupFolder(), backupEvery(), backupKeep(), backupRecipients(),
	ContinuousBackup(), continuousBackupDays(),
	DatabaseURL(),
}

// NodeName keeps names usable in lists, in logs and as parts of host names.
var NodeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

// shared returns the row for a cluster-wide setting. A node's own value only initializes a new cluster; see package
// settings.
func shared(name string) Setting {
	row, known := clusterwide.Find(name)
	if !known {
		panic("BUG: " + name + " is not a cluster-wide setting")
	}

	return Setting{
		Env:    row.Name,
		Std:    row.Default,
		Doc:    row.Doc,
		Want:   row.Want,
		list:   row.List,
		Shared: true,
		Set:    func(c *Config, v string) error { return row.Set(&c.Node.Settings, v) },
	}
}

// logLevel also accepts the level names of Python's logging, which the old system's settings use.
func logLevel(c *Config, v string) error {
	switch name := strings.ToUpper(v); name {
	case "WARNING":
		c.LogLevel = slog.LevelWarn
	case "CRITICAL", "FATAL":
		c.LogLevel = slog.LevelError
	case "DEBUG", "INFO", "WARN", "ERROR":
		return c.LogLevel.UnmarshalText([]byte(name))
	default:
		return errForm
	}
	return nil
}
