package benchcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

func benchSizeCommand() *cobra.Command {
	o, d := &benchOptions{plan: bench.Plan{Seed: 1}}, &bench.Demand{}
	cmd := &cobra.Command{
		Use:   "size",
		Short: "Find out whether the cluster can handle your peak load",
		Long: `Sends your mix of requests, starting at an eighth of the given rates, and raises the load until the cluster can't keep up.
It then says whether the cluster is enough, how much room is left, what limits it, and what to expect with one node down.

With --people, the test checks people's tokens, adds their refreshes, and says whether the nodes have enough memory for them.
Signing them in takes up to five more minutes.

With --stop-node, a last step runs your command at 100 % of your load, and revokes tokens meanwhile. It passes if exactly
one node goes away, no answer is wrong, and no kind of request goes unanswered for over five seconds. The other nodes
must then handle your load. The test needs three healthy voting nodes, and restarts nothing. Use a trial cluster.

The test takes about two minutes, and slows down the requests of real users. The exit code is 0 only if the cluster is enough.
If the nodes' metrics need a token, set KEYSTONE_METRICS_TOKEN.

` + accessHelp,
		Example: `  keystone bench size --people 50000 --logins 20 --checks 5000
  keystone bench size --logins 1 --gateway-checks 5000 --stop-node 'docker kill node-2'
  keystone bench size --logins 5 --refreshes 50 --service-tokens 10 --ldap-binds 200 --report ./report`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runBenchSize(cmd, o, *d) },
	}
	o.sharedFlags(cmd)
	o.peopleFlag(cmd)
	f := cmd.Flags()
	f.Float64Var(&d.Logins, "logins", 0, "password sign-ins per second")
	f.Float64Var(&d.Checks, "checks", 0, "token checks (introspections) per second. Without --people, the test checks a service's tokens")
	f.Float64Var(&d.GatewayChecks, "gateway-checks", 0,
		"token checks per second by a gateway, as with the files of keystone proxy config")
	f.StringVar(&o.stopNode, "stop-node", "",
		"shell command that stops one node, for a last step. It has a minute, and can't ask for a password")
	f.Float64Var(&d.Refreshes, "refreshes", 0, "token refreshes per second, in addition to those of --people")
	f.Float64Var(&d.ServiceTokens, "service-tokens", 0, "service tokens issued per second")
	f.Float64Var(&d.LDAPBinds, "ldap-binds", 0, "LDAP binds with a device password per second. Count binds with an account password as --logins")
	f.Float64Var(&d.UpTo, "up-to", 8, "highest multiple of your load to try")
	f.StringVar(&o.maxErrors, "max-errors", "0.1%", "how many requests of one kind may fail in a step: a number or a percentage")
	f.DurationVar(&o.maxP99, "max-p99", 0, "highest acceptable p99 latency (default: 2s for sign-ins, 250ms for other requests)")
	f.DurationVar(&d.MaxLoginP99, "max-login-p99", 0, "highest acceptable p99 latency of sign-ins, if it differs from --max-p99")
	f.DurationVar(&o.plan.Duration, "duration", 10*time.Second, "length of each step")
	f.StringVar(&o.connections, "connections", "32", "maximum number of connections to each node, for each kind of request")
	cli.MarkNumbers(f, "max-errors", "connections")
	f.BoolVar(&o.plan.Exempt, "exempt", true, "exempt this load test's own accounts from rate limits")
	return cmd
}

func runBenchSize(cmd *cobra.Command, o *benchOptions, d bench.Demand) error {
	if err := o.readShared(cmd); err != nil {
		return err
	}

	d.MaxErrors = o.errorLimit
	d.MaxP99 = cmp.Or(o.maxP99, 250*time.Millisecond)
	d.MaxLoginP99 = cmp.Or(d.MaxLoginP99, o.maxP99, 2*time.Second)

	report, err := o.measure(cmd, func(ctx context.Context, options bench.Options) (*bench.Report, error) {
		return bench.Size(ctx, o.site, d, o.plan, options)
	})
	if err == nil && report.Sizing.Verdict != bench.Enough {
		return fmt.Errorf("the cluster did not pass the test at your load (%s)", report.Sizing.Headline())
	}
	return err
}

// printSizing prints the steps, and ends with the verdict.
func printSizing(out io.Writer, r *bench.Report) {
	rowOf := func(texts []string) (row table.Row) {
		for _, text := range texts {
			row = append(row, text)
		}
		return row
	}

	header, rows := r.Sizing.Table()
	t := newTable(out, rowOf(header))
	for _, row := range rows {
		t.AppendRow(rowOf(row))
	}

	if len(rows) > 0 {
		t.Render()
	}

	printRemarks(out, r)
	fmt.Fprintf(out, "\n%-15s%s\n", "Verdict:", r.Sizing.Headline())

	for _, f := range r.Sizing.Findings() {
		fmt.Fprintf(out, "%-15s%s\n", f[0]+":", f[1])
	}
}
