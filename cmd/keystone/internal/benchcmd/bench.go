package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/node"
)

// benchSecretVariable holds the client secret for testing another OAuth 2 server. Other users of the machine could read
// a command-line argument.
const benchSecretVariable = "KEYSTONE_BENCH_CLIENT_SECRET"

// benchOptions are the flags of a scenario.
type benchOptions struct {
	plan bench.Plan
	site bench.Target

	connections, rounds, tokens, users, rate, mix, auth, kill string
	secretFile, report, people, stopNode                      string
	json                                                      bool

	maxErrors  string
	errorLimit bench.ErrorLimit
	maxP99     time.Duration
}

// Command is keystone bench.
func Command() *cobra.Command {
	cmd := cli.Group("bench", "Run a load test against a cluster", benchSizeCommand(), benchCompareCommand(),
		benchLimitsCommand(), benchGrowthCommand(), benchBareCommand(), benchFillCommand())
	for _, s := range bench.Scenarios() {
		cmd.AddCommand(scenarioCommand(s))
	}
	for _, sub := range cmd.Commands() {
		sub.Hidden = sub.Hidden || slices.Contains(rareCommands, sub.Name())
	}

	cmd.Long = `To find out whether a cluster can handle your load, also while a node fails, use keystone bench size.

` + accessHelp

	usual := cmd.UsageFunc()
	cmd.SetUsageFunc(func(asked *cobra.Command) error {
		if asked != cmd {
			return usual(asked)
		}
		printCommands(cmd)
		return nil
	})
	return cmd
}

// rareCommands are listed only by keystone help --all bench.
var rareCommands = []string{"failover", "growth", "limits", "mixed"}

func printCommands(cmd *cobra.Command) {
	all := cli.WantsAllHelp(cmd)
	described := []string{"size", "compare"}
	if all {
		described = append(described, rareCommands...)
	}

	var scenarios []string
	for _, s := range bench.Scenarios() {
		if !slices.Contains(rareCommands, s.Name) {
			scenarios = append(scenarios, s.Name)
		}
	}
	if all {
		described = append(described, scenarios...)
	}

	out := cmd.OutOrStderr()
	fmt.Fprint(out, "Usage:\n  keystone bench [command]\n\nAvailable Commands:\n")
	for _, name := range described {
		sub, _, _ := cmd.Find([]string{name})
		fmt.Fprintf(out, "  %-16s %s\n", name, sub.Short)
	}

	if !all {
		fmt.Fprintf(out, "\nScenarios for one kind of request:\n  %s\n", strings.Join(scenarios, " "))
	}
	fmt.Fprint(out, "\nkeystone bench COMMAND --help   explains a command\n")
}

const accessHelp = `A test creates the users, clients and tokens that it needs, and removes them afterward. This requires administrator
access. Either give the data folder of a node on this machine (--data), or give --url and sign in: a pipeline with
KEYSTONE_TOKEN_CLIENT and KEYSTONE_TOKEN_SECRET_FILE, a person with keystone login, KEYSTONE_TOKEN or --token-file.`

const scenarioHelp = `Rate limits would distort the results. --exempt turns them off for the accounts of this run only. To use --exempt, you
need the scope admin:cluster. The audit log records its use.

Without --rate, each connection sends its next request as soon as it has an answer (closed loop). This finds the highest
throughput. With --rate, requests are scheduled at fixed times (open loop), because real callers don't wait for each
other. If a request is sent late, the delay counts as part of its latency.

The test ramps its load up, and warns if too many requests failed for the figures to be useful. To get the exit code 1
for a bad result, use --max-errors or --max-p99.`

func scenarioCommand(s bench.Scenario) *cobra.Command {
	o := &benchOptions{}
	cmd := &cobra.Command{
		Use:   s.Name,
		Short: "Load test: " + s.Summary,
		Long:  "Runs the following load test against a cluster: " + s.Summary + ".\n\n" + scenarioHelp,
		Example: fmt.Sprintf(`  keystone bench %[1]s --data ./my-cluster
  keystone bench %[1]s --data ./my-cluster/node-1 --url http://127.0.0.1:8001 --rate 500 --report ./report`, s.Name),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.read(cmd); err != nil {
				return err
			}
			return runBench(cmd, s, o)
		},
	}

	o.flags(cmd, s)
	return cmd
}

// sharedFlags defines the flags that keystone bench size shares with the scenarios.
func (o *benchOptions) sharedFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	config.AddFlags(f, "data")
	f.StringSliceVar(&o.site.Nodes, "url", nil, "nodes to put under load, comma-separated (default: all nodes of the cluster)")
	f.String("token-file", "", "file with an administrator's access token for the first --url, or - for standard input")
	operator.CAFlag(cmd)
	f.DurationVar(&o.plan.Warmup, "warmup", 2*time.Second, "length of the warm-up")
	f.StringVar(&o.report, "report", "", "folder for report.json and report.html")
	f.BoolVar(&o.json, "json", false, "print the report as JSON, for scripts")
	f.StringVar(&o.tokens, "tokens", "10000", "number of distinct tokens to introspect")
	f.StringVar(&o.users, "users", "16", "number of users to create")
	cli.MarkNumbers(f, "tokens", "users")
}

func (o *benchOptions) peopleFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.people, "people", "", "number of active people, whose tokens are checked instead of a service's. "+
		"If signing them in would take over five minutes, the test uses a sample. Implies --exempt")
	cli.MarkNumbers(cmd.Flags(), "people")
}

func (o *benchOptions) flags(cmd *cobra.Command, s bench.Scenario) {
	o.sharedFlags(cmd)
	f := cmd.Flags()
	rounds, duration := "3", 10*time.Second
	if s.Name == "failover" {
		rounds, duration = "1", 20*time.Second
	}

	f.StringVar(&o.connections, "connections", "64", "number of connections, spread over the nodes. Without this flag, the test uses fewer if they keep the server fully busy")
	f.StringVar(&o.maxErrors, "max-errors", "", "exit with code 1 if more requests of one kind fail: a number such as 0, or a percentage such as 1%")
	f.DurationVar(&o.maxP99, "max-p99", 0, "exit with code 1 if the p99 latency of one kind of request is higher, such as 20ms")
	f.StringVar(&o.rate, "rate", "0", "requests per second, sent on a fixed schedule (open loop). With 0, each connection waits for a response before it sends the next request (closed loop)")
	cli.MarkNumbers(f, "connections", "max-errors", "rate")
	f.BoolVar(&o.plan.Exempt, "exempt", false, "exempt this load test's own accounts from rate limits")

	if s.Name != "failover" {
		f.DurationVar(&o.plan.P99, "p99", 0, "find the highest request rate at which 99% of requests finish within this time, such as 5ms. The search goes no higher than --rate")
	}

	f.DurationVar(&o.plan.Duration, "duration", duration, "length of a round")
	f.StringVar(&o.rounds, "rounds", rounds, "number of rounds; the report shows their median and range")
	cli.MarkNumbers(f, "rounds")
	f.Uint64Var(&o.plan.Seed, "seed", 1, "seed for random choices")
	f.StringVar(&o.mix, "mix", "valid=90,revoked=5,expired=0,garbage=5", "proportions of the kinds of tokens to introspect. Expired tokens take a minute to prepare")
	f.StringVar(&o.auth, "auth", "basic", "how introspection requests authenticate: \"basic\" or \"bearer\"")

	if s.Name == "failover" {
		f.StringVar(&o.kill, "kill", "", "process ID of a local node to kill during the first round (default: you kill a node yourself)")
		cli.MarkNumbers(f, "kill")
	}
	if s.Name == "introspect" {
		o.peopleFlag(cmd)
	}

	if s.Foreign {
		f.StringVar(&o.site.TokenURL, "token-url", "", "token endpoint to use when you test another OAuth 2 server")
		f.StringVar(&o.site.IntrospectURL, "introspect-url", "", "introspection endpoint to use when you test another OAuth 2 server")
		f.StringVar(&o.site.RevokeURL, "revoke-url", "", "revocation endpoint to use when you test another OAuth 2 server")
		f.StringVar(&o.site.ClientID, "client-id", "", "client ID to use when you test another OAuth 2 server")
		f.StringVar(&o.secretFile, "client-secret-file", "", "file with the secret of the client in --client-id, or - for standard input (default: "+benchSecretVariable+")")
	}
}

// readShared parses and checks the flags that keystone bench size shares with the scenarios.
func (o *benchOptions) readShared(cmd *cobra.Command) (err error) {
	if o.site.Roots, err = operator.RootsOf(cmd); err != nil {
		return err
	}

	for _, n := range []struct {
		flag, text  string
		least, most int
		into        *int
	}{
		{"connections", o.connections, 1, 10_000, &o.plan.Connections},
		{"tokens", o.tokens, 1, 5_000_000, &o.plan.Tokens},
		{"users", o.users, 1, 100_000, &o.plan.Users},
	} {
		if *n.into, err = cli.WholeNumber(n.flag, n.text, n.least, n.most); err != nil {
			return err
		}
	}

	if cmd.Flags().Changed("people") {
		if o.plan.People, err = cli.WholeNumber("people", o.people, 1, bench.MaxPeople); err != nil {
			return err
		}
		o.plan.Exempt = o.plan.Exempt || !cmd.Flags().Changed("exempt")
	}

	o.site.MetricsToken = os.Getenv("KEYSTONE_METRICS_TOKEN")
	if cmd.Flags().Changed("max-p99") && o.maxP99 <= 0 {
		return cli.BadValue("max-p99", "must be a duration above 0, such as 20ms")
	}

	if o.maxErrors != "" || cmd.Flags().Changed("max-errors") {
		if o.errorLimit, err = bench.ParseErrorLimit(o.maxErrors); err != nil {
			return cli.BadValue("max-errors", "%v", err)
		}
	}
	return nil
}

// read checks the flags of a scenario.
func (o *benchOptions) read(cmd *cobra.Command) (err error) {
	if err := o.readShared(cmd); err != nil {
		return err
	}
	if o.plan.Rounds, err = cli.WholeNumber("rounds", o.rounds, 1, 1000); err != nil {
		return err
	}

	o.plan.FitConnections = !cmd.Flags().Changed("connections")
	o.plan.RampUp = o.plan.FitConnections || o.plan.Warmup > 0
	if o.plan.Rate, err = strconv.ParseFloat(o.rate, 64); err != nil || !(o.plan.Rate >= 0) {
		return cli.BadValue("rate", "must be a number of requests per second")
	}
	if o.plan.Mix, err = bench.ParseMix(o.mix); err != nil {
		return err
	}
	if o.auth != "basic" && o.auth != "bearer" {
		return cli.BadValue("auth", "must be \"basic\" or \"bearer\"")
	}

	o.plan.Bearer = o.auth == "bearer"
	if o.site.TokenURL == "" && o.site.IntrospectURL == "" {
		return nil
	}

	o.site.ClientSecret = os.Getenv(benchSecretVariable)
	if o.secretFile != "" {
		if o.site.ClientSecret, err = cli.LineFrom(o.secretFile, cmd.InOrStdin()); err != nil {
			return fmt.Errorf("can't use the client secret file: %w", err)
		}
	}

	if !cmd.Flags().Changed("mix") { // use only kinds of tokens that need no further endpoint
		o.plan.Mix = bench.Mix{bench.MixValid: 95, bench.MixGarbage: 5}
	}
	return nil
}

// runBench runs one scenario, prints its report, and enforces --max-errors and --max-p99.
func runBench(cmd *cobra.Command, s bench.Scenario, o *benchOptions) error {
	report, err := o.measure(cmd, func(ctx context.Context, options bench.Options) (*bench.Report, error) {
		return bench.Run(ctx, o.site, s.Name, o.plan, options)
	})
	if err == nil && s.Name == "failover" && len(report.Stopped) == 0 {
		err = errors.New("no node failed during the test: " +
			"give its process ID in --kill, or use keystone bench size --stop-node")
	}
	if err == nil && o.maxErrors != "" {
		err = report.CheckErrors(o.errorLimit)
	}
	if err == nil && o.maxP99 > 0 {
		err = report.CheckP99(o.maxP99)
	}
	return err
}

// measure finds the cluster, calls run, and saves and prints its report.
func (o *benchOptions) measure(cmd *cobra.Command, run func(context.Context, bench.Options) (*bench.Report, error)) (*bench.Report, error) {
	ctx, stop := untilBenchInterrupted(cmd.Context())
	defer stop()

	if o.site.TokenURL == "" && o.site.IntrospectURL == "" {
		closeAdmin, err := o.findCluster(ctx, cmd)
		if err != nil {
			return nil, err
		}
		defer closeAdmin()
	}

	if o.report != "" { // fail now, and not after minutes of load
		if err := os.MkdirAll(o.report, 0o755); err != nil { //nolint:gosec // figures are for everybody
			return nil, fmt.Errorf("can't create the folder for the report: %w", err)
		}
	}

	live := cli.NewLiveLine(cmd.ErrOrStderr())
	options := bench.Options{Version: cmd.Root().Version, Say: live.Say, Progress: showMoments(live), Working: showWork(live)}
	if o.kill != "" {
		kill, err := killFunc(o.kill, live)
		if err != nil {
			return nil, err
		}
		options.StopNode = kill
	}
	if o.stopNode != "" {
		options.StopNode = func(ctx context.Context) error {
			shell := shellCommand(ctx, o.stopNode)
			shell.Stdout, shell.Stderr = os.Stderr, os.Stderr // a pipe would wait for what the command leaves running
			return shell.Run()
		}
	}

	report, err := run(ctx, options)
	live.End()

	if report == nil {
		return nil, err
	}

	err = errors.Join(err, printReport(cmd.OutOrStdout(), report, o.json))
	if o.report == "" {
		return report, err
	}
	if unsaved := report.Save(o.report); unsaved != nil {
		return report, errors.Join(err, unsaved)
	}

	live.Say("The report is in " + filepath.Join(o.report, "report.html"))
	return report, err
}

// killFunc returns a function that kills the process of --kill without warning, as a power failure would.
func killFunc(text string, live *cli.LiveLine) (func(context.Context) error, error) {
	pid, err := strconv.Atoi(text)
	if err != nil || pid < 2 {
		return nil, cli.BadValue("kill", "must be the process ID of a node")
	}

	process, err := os.FindProcess(pid)
	if err != nil || process.Signal(syscall.Signal(0)) != nil {
		return nil, fmt.Errorf("--kill: process %d does not exist, or you are not allowed to end it", pid)
	}

	return func(context.Context) error {
		live.Say(fmt.Sprintf("killing process %d", pid))
		return process.Kill()
	}, nil
}

// findCluster connects to the cluster as an administrator. Without --url, it also finds the nodes to put under load.
func (o *benchOptions) findCluster(ctx context.Context, cmd *cobra.Command) (closeAdmin func(), err error) {
	admin, err := o.admin(cmd)
	if err != nil {
		return nil, err
	}

	o.site.Admin = admin
	status, err := admin.Cluster(ctx)

	if ctx.Err() != nil {
		return nil, errors.New("the benchmark was interrupted")
	}
	if err != nil {
		return nil, fmt.Errorf("can't connect to the cluster as an administrator: %w", err)
	}
	if len(o.site.Nodes) > 0 {
		return admin.Close, nil
	}
	if own, err := config.OfNode(cmd.Flags()); err == nil { // the test also works for a user who can't read the configuration
		o.site.Inside = findInsideAddresses(ctx, own.Node, status.Nodes)
	}

	for _, n := range status.Nodes {
		if n.HTTP != "" && n.State == "alive" {
			o.site.Nodes = append(o.site.Nodes, bench.NodeURL(n))
		}
	}
	return admin.Close, nil
}

// admin returns a client with administrator access. With --url and without --data, it uses the first URL and a token.
// Otherwise it uses the socket in the data folder.
func (o *benchOptions) admin(cmd *cobra.Command) (*client.Client, error) {
	file, _ := cmd.Flags().GetString("token-file")
	if len(o.site.Nodes) > 0 && !cmd.Flags().Changed("data") {
		admin, until, err := operator.ClientWithExpiry(cmd, o.site.Nodes[0], file)
		o.site.AdminUntil = until
		return admin, err
	}

	folder, err := operator.DataFolder(cmd.Flags())
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(node.Socket(folder)); err != nil {
		return nil, operator.ErrNoNode(folder)
	}

	o.site.AdminIsSocket = true
	return client.New("unix:" + node.Socket(folder))
}

// untilBenchInterrupted returns a context that a signal cancels. The process stays alive to remove its test accounts,
// even if its SSH connection breaks, or Ctrl-C has ended the program that reads its output.
func untilBenchInterrupted(ctx context.Context) (_ context.Context, stop func()) {
	endings := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		endings = append(endings, syscall.SIGHUP)
	}

	ctx, cancel := signal.NotifyContext(ctx, endings...)
	brokenPipes := make(chan os.Signal, 1) // SIGPIPE does not end the run: a broken connection to a node raises it too
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	return ctx, func() {
		signal.Stop(brokenPipes)
		cancel()
	}
}
