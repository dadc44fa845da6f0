package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/tracing"
	clusterwide "github.com/keystone-auth/keystone/internal/state/settings"
)

// Config is everything that a person can set about a node.
type Config struct {
	Node        node.Config
	Host, Port  string // the API's host and port, unless HTTP overrides them
	HTTP        string
	acmeCA      string // file
	mtlsCA      string // file
	acmeAgreed  bool
	outboundCA  string // file
	Insecure    bool   // other machines may reach the API without TLS
	Memory      uint64 // the node's memory limit in bytes, or 0 to use the system's
	announced   string // the second address of --cluster
	LogLevel    slog.Level
	LogFormat   string // json, text or auto: text on a terminal
	Debug       bool
	File        string      // the path of the YAML or .env file with settings
	backupFor   []string    // recipients of scheduled backups
	DatabaseURL secret.Text // for import and export; a node does not use it
	Mail        mailConfig
	Traces      tracing.Settings

	NodesOnMachine uint64 // how many nodes share this machine's memory

	continuousBackupProblem error // why its URL can't be read; only keystone config check fails for that
}

// Setting describes one setting. Its value comes from a flag of `keystone serve`, the environment, the file that
// --config names, or the default, in this order.
type Setting struct {
	Flag      string // without the leading hyphens; empty if the setting has no flag
	Env       string
	Std       string // the default, as it would be written
	Doc       string // for the help
	Want      string // describes a valid value; if empty, the error of Set is shown, as for cluster secrets
	Secret    bool   // never shown; may come from the file that env_FILE names
	list      bool   // several values with commas between, which may be a list in a file
	alsoLower bool   // other programs read the variable in lower case too
	Shared    bool   // cluster-wide: a node's own value counts only for a new cluster
	Set       func(c *Config, value string) error
}

// resolution is the result of reading the settings from all sources.
type resolution struct {
	config   Config
	values   []Value // in the order of Settings
	problems []error // one sentence each
}

// Load reads the given flags, the environment and the file into a Config. If there are several problems, the error
// describes the first one and counts the others.
func Load(flags *pflag.FlagSet, environ []string) (Config, error) {
	r := resolve(flags, environ)
	switch len(r.problems) {
	case 0:
		return r.config, nil
	case 1:
		return r.config, r.problems[0]
	}
	return r.config, fmt.Errorf("%w (and %d more: run \"keystone config check\" to list all problems)", r.problems[0], len(r.problems)-1)
}

// Problems lists everything that is wrong with a set of variables.
func Problems(environ []string) []error { return resolve(new(pflag.FlagSet), environ).problems }

// resolve reads every setting, and collects all problems.
func resolve(flags *pflag.FlagSet, environ []string) resolution {
	from, problems := OpenSources(flags, environ)
	r := resolution{problems: problems}
	r.config.Traces = from.traceSettings()
	bad := map[string]bool{}
	for _, s := range Settings {
		v, err := from.Find(s)
		if err == nil && v.Text != "" {
			if err = s.Set(&r.config, v.Text); err != nil {
				err = s.Complaint(v.Name, v.Text, err)
			}
		}

		if err != nil && !IsForTraces(s.Env) {
			bad[s.Env] = true
			r.problems = append(r.problems, err)
		}
		if s.Shared && v.level > fromDefault {
			r.config.Node.Stated = append(r.config.Node.Stated, s.Env)
		}

		r.values = append(r.values, v)
	}

	r.settleAddress()
	r.settleIssuer()
	r.settlePassphrases()

	for _, c := range consequences {
		if slices.ContainsFunc(c.of, func(env string) bool { return bad[env] }) {
			continue // an invalid value has already been reported
		}
		if err := c.settle(&r.config); err != nil {
			r.problems = append(r.problems, err)
		}
	}
	return r
}

// valueOf finds the value of a setting by its variable.
func (r *resolution) valueOf(env string) Value {
	i := slices.IndexFunc(Settings, func(s Setting) bool { return s.Env == env })
	return r.values[i]
}

// settleIssuer fills in the issuer that follows from the public URL.
func (r *resolution) settleIssuer() {
	clusterwide.Settle(&r.config.Node.Settings)
	i := slices.IndexFunc(Settings, func(s Setting) bool { return s.Env == "JWT_ISSUER" })
	if r.values[i].Text == "" {
		r.values[i].Text = r.config.Node.Settings.Issuer
	}
}

// settlePassphrases turns off the exemption for passphrases if the configuration requires certain kinds of characters.
// It also records the resulting value for keystone config show.
func (r *resolution) settlePassphrases() {
	n := &r.config.Node
	clusterwide.HonorRequiredCharacters(&n.Settings, n.Stated)
	i := slices.IndexFunc(Settings, func(s Setting) bool { return s.Env == clusterwide.PassphraseName })
	if r.values[i].level <= fromDefault && n.Settings.Passwords.PassphraseLength == 0 {
		r.values[i].Text = "0"
	}
}

// settleAddress composes the API's address. KEYSTONE_HTTP overrides HOST and PORT, except that HOST or PORT in the
// environment overrides KEYSTONE_HTTP in the file.
func (r *resolution) settleAddress() {
	c := &r.config
	whole := r.valueOf("KEYSTONE_HTTP")
	c.Node.HTTP = c.HTTP
	if whole.Text == "" {
		c.Node.HTTP = net.JoinHostPort(c.Host, c.Port)
		return
	}

	host, port, err := net.SplitHostPort(c.HTTP)
	if err != nil {
		return
	}
	if v := r.valueOf("HOST"); v.level > whole.level {
		host = v.Text
	}
	if v := r.valueOf("PORT"); v.level > whole.level {
		port = v.Text
	}

	c.Node.HTTP = net.JoinHostPort(host, port)
}

// Complaint returns the error for an invalid value. It never repeats a secret.
func (s Setting) Complaint(source, value string, err error) error {
	switch {
	case s.Want == "": // the cluster secrets
		return fmt.Errorf("%s: %w. To create a secret for a new cluster, run \"keystone secret new\"", source, err)
	case s.Secret:
		return fmt.Errorf("%s must be %s", source, s.Want)
	}

	if len(value) > 40 {
		value = value[:40] + "…"
	}
	return fmt.Errorf("%s must be %s, but it is %q", source, s.Want, value)
}

// consequences derive values from several settings, and refuse settings that conflict. Each entry lists the settings
// that it reads, and is skipped if one of them is invalid.
var consequences = []struct {
	of     []string
	settle func(*Config) error
}{
	{nil, func(c *Config) error {
		if c.Debug {
			c.LogLevel = slog.LevelDebug
		}
		return nil
	}},
	{[]string{"JWT_ALGORITHM", "JWT_SECRET_KEY"}, func(c *Config) error {
		if c.Node.Settings.Algorithm == "HS256" && c.Node.SharedKey.IsZero() {
			return errors.New("JWT_ALGORITHM=HS256 needs a shared signing key: set JWT_SECRET_KEY or JWT_SECRET_KEY_FILE")
		}
		return nil
	}},
	{[]string{"KEYSTONE_ARGON2_MEMORY_KIB", "KEYSTONE_ARGON2_PASSES", "KEYSTONE_ARGON2_LANES"}, func(c *Config) error {
		if err := c.Node.Hasher.Params.Check(); err != nil {
			return fmt.Errorf("the KEYSTONE_ARGON2_* settings are out of range: %w", err)
		}
		return nil
	}},
	{[]string{"PASSWORD_MIN_LENGTH", "PASSWORD_MAX_LENGTH"}, func(c *Config) error {
		if c.Node.Settings.Passwords.MinLength > c.Node.Settings.Passwords.MaxLength {
			return errors.New("PASSWORD_MIN_LENGTH must not be greater than PASSWORD_MAX_LENGTH, because no password could meet both limits")
		}
		return nil
	}},
	{
		[]string{"JWT_ISSUER", "JWT_ALGORITHM", "ACCESS_TOKEN_EXPIRE_MINUTES", "REFRESH_TOKEN_EXPIRE_DAYS", "SERVICE_TOKEN_EXPIRE_MINUTES", "DEFAULT_USER_ROLE"},
		func(c *Config) error {
			if err := c.Node.Settings.First().Check(); err != nil {
				return fmt.Errorf("a setting has an invalid value: %s. To find the matching environment variable, run \"keystone help environment\"", Sentence(err))
			}
			return nil
		},
	},
	{[]string{"KEYSTONE_PASSKEY_DOMAIN", "KEYSTONE_PUBLIC_URL"}, func(c *Config) error {
		if err := c.Node.Settings.CheckDomain(); err != nil {
			return errors.New(Sentence(err))
		}
		return nil
	}},
	{[]string{"KEYSTONE_NAME", "KEYSTONE_CLUSTER", "KEYSTONE_ADVERTISE", "KEYSTONE_INITIAL", "KEYSTONE_JOIN", "KEYSTONE_NON_VOTER"}, (*Config).finishCluster},
	{tlsSettings, (*Config).FinishTLS},
	{[]string{"KEYSTONE_MTLS_HTTP", "KEYSTONE_MTLS_CA", "KEYSTONE_TLS_CERT", "KEYSTONE_ACME_DOMAINS"}, (*Config).finishMTLS},
	{mailSettings, (*Config).finishMail},
	{[]string{"KEYSTONE_SMS_URL", "KEYSTONE_SMS_SECRET"}, (*Config).finishSMS},
	{[]string{"KEYSTONE_OUTBOUND_CA"}, (*Config).finishOutbound},
	{[]string{"KEYSTONE_BACKUP_DIR", "KEYSTONE_BACKUP_RECIPIENTS"}, (*Config).finishBackup},
}

// machineName returns this machine's name if it is a valid node name, and "keystone" otherwise. A lone node is not
// named after the machine, because a container gets a new name each time.
func machineName() string {
	host, err := os.Hostname()
	if err != nil || !NodeName.MatchString(host) {
		return "keystone"
	}
	return host
}

// finishCluster determines this node's name, and the address at which the other nodes reach it.
func (c *Config) finishCluster() error {
	n := &c.Node
	if c.announced != "" && n.Advertise != "" && n.Advertise != c.announced {
		return errors.New("--advertise differs from the second address in --cluster. Both tell other nodes where to reach this node, so remove one of these two addresses")
	}
	if n.NonVoter && len(n.Join) == 0 {
		return errors.New("--non-voter needs --join: a non-voter can only join an existing cluster")
	}

	n.Advertise = either(n.Advertise, c.announced)
	if n.Bind == "" && n.Advertise == "" && len(n.Initial) == 0 && len(n.Join) == 0 { // a lone node
		n.Name = either(n.Name, "keystone")
		return nil
	}

	n.Name = either(n.Name, machineName())
	own := slices.IndexFunc(n.Initial, func(p cluster.Peer) bool { return p.Name == n.Name })
	switch {
	case len(n.Initial) > 0 && len(n.Join) > 0:
		return errors.New("--initial and --join can't be used together: --initial creates a new cluster, and --join joins an existing one")
	case len(n.Initial) > 0 && own < 0:
		return fmt.Errorf("this node's name, %q, is missing from --initial: add this node to the list, or set --name to a name in the list", n.Name)
	case own >= 0:
		if err := c.checkOwn(n.Initial[own]); err != nil {
			return err
		}
		n.Advertise = either(n.Advertise, n.Initial[own].Address)
	case n.Bind == "" && n.Advertise == "":
		return errors.New("--join also needs this node's own address, at which the other nodes can reach it: add that address with --cluster, such as --cluster 10.0.0.7:7400")
	}

	n.Bind, n.Advertise = either(n.Bind, n.Advertise), either(n.Advertise, n.Bind)
	host, _, err := net.SplitHostPort(n.Advertise)
	if ip := net.ParseIP(host); err == nil && (host == "" || (ip != nil && ip.IsUnspecified())) {
		return fmt.Errorf("the other nodes cannot reach this node at %s: add --advertise with an address that they can reach, such as 10.0.0.7:7400", n.Advertise)
	}
	return nil
}

// checkOwn compares this node's entry in --initial with its own address flags. The other nodes look for it at the
// listed address. Also, a command line that was copied from another node and only partly edited would start a second
// process under that node's name.
func (c *Config) checkOwn(listed cluster.Peer) error {
	n := &c.Node
	flag, said := "--advertise", n.Advertise
	switch {
	case said == listed.Address || (said == "" && (n.Bind == "" || binds(n.Bind, listed.Address))):
		return nil
	case said == "":
		flag, said = "--cluster", n.Bind
	case c.announced != "":
		flag = "--cluster"
	}

	return fmt.Errorf("--initial lists the node %q at %s, but %s gives the address %s: make the addresses match, or rename this node if it is a different one",
		listed.Name, listed.Address, flag, said)
}

// binds reports whether a listener at bind can be reached at the listed address, judging by the two addresses alone.
func binds(bind, listed string) bool {
	host, port, _ := net.SplitHostPort(bind)
	_, wanted, _ := net.SplitHostPort(listed)
	ip := net.ParseIP(host)
	everywhere := host == "" || (ip != nil && ip.IsUnspecified())
	return bind == listed || (everywhere && port == wanted)
}

func either(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// Sentence returns an error's message for a person. For an *iam.Error, it leaves out the code.
func Sentence(err error) string {
	var refusal *iam.Error
	if !errors.As(err, &refusal) {
		return err.Error()
	}
	if len(refusal.Fields) == 0 {
		return refusal.Message
	}
	return refusal.Fields[0].Field + " " + refusal.Fields[0].Message
}

// notUsed lists variables that people set for the system that Keystone replaces, or for later versions, each with an
// explanation.
var notUsed = []struct{ env, why string }{
	{"REDIS_URL", "not needed: Keystone uses no external cache"},
}

// fromOrchestrator matches what orchestrators set for a service called keystone.
var fromOrchestrator = regexp.MustCompile(`_SERVICE_(HOST|PORT)|^KEYSTONE(_[A-Z0-9_]+)?_PORT(_|$)`)

// Remarks returns log lines about variables that have no effect. That includes misspelled names: KEYSTONE_INITIALS
// would otherwise silently create a cluster of one node.
func Remarks(environ []string) []string {
	var out []string
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		if value == "" {
			continue
		}

		for _, n := range notUsed {
			if n.env == name {
				out = append(out, name+" is "+n.why)
			}
		}

		if strings.HasPrefix(name, "KEYSTONE_") && !known(name) && !fromOrchestrator.MatchString(name) {
			out = append(out, name+" is not a Keystone setting and has no effect: "+suggestion(name))
		}
	}
	return out
}

// suggestion returns advice for an unknown variable name.
func suggestion(name string) string {
	var names []string
	for _, s := range Settings {
		names = append(names, s.Env)
		if s.Secret {
			names = append(names, s.Env+"_FILE")
		}
	}

	if meant := cli.Nearest(name, names); meant != "" {
		return "did you mean " + meant + "?"
	}
	return "run \"keystone help environment\" to list all settings"
}

func known(env string) bool {
	isForCommands := slices.Contains(cli.TokenVariables, env) || env == cli.CAVariable || env == cli.PassphraseVariable
	return isForCommands || isSetting(env)
}
