package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/setup"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/supportcmd"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/alerts"
	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/run/logqueue"
)

// Command is keystone serve. It calls connect only if the node has an endpoint for traces.
func Command(connect tracing.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "serve",
		Short:      "Run a node",
		SuggestFor: []string{"start", "run"},
		Long: `Runs one node until it receives SIGTERM or SIGINT.

Without any settings, this is a cluster of one node. It listens on 127.0.0.1:8000, keeps its data in ./keystone-data, and
creates its secret and its signing keys at the first start.

For a cluster of several nodes, run keystone init first. It creates the configuration. If you write the configuration
yourself, give all nodes the same secret (see keystone secret new), and start the first nodes with the same --initial
list. Later nodes join with --join. A node uses --initial and --join only if its data folder is empty.

All other settings come from environment variables or a YAML file: see keystone help environment.
To create the first administrator, run keystone admin create.`,
		Example: `  keystone serve

  export KEYSTONE_SECRET=$(keystone secret new)
  keystone serve --name a --cluster 10.0.0.7:7400 --http 10.0.0.7:8000 --tls-cert tls.crt --tls-key tls.key \
    --initial a=10.0.0.7:7400,b=10.0.0.8:7400,c=10.0.0.9:7400

  keystone serve --name d --cluster 10.0.0.10:7400 --join 10.0.0.7:7400
  keystone serve --config /etc/keystone.yaml`,
		Args: cobra.NoArgs,
	}
	config.AddFlags(cmd.Flags())
	trial := cmd.Flags().StringToInt("trial", nil, "set by keystone dev: the node's loopback port for each protocol")
	cmd.Flags().Lookup("trial").Hidden = true
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := config.Load(cmd.Flags(), os.Environ())
		if err != nil {
			return err
		}
		sources, _ := config.OpenSources(cmd.Flags(), os.Environ()) // c was loaded from them
		c.Node.ShownSettings = supportcmd.ShownSettings(sources)
		c.Node.TrialPorts = *trial
		if cmd.Flags().Changed("trial") && !slices.Contains(c.Node.Stated, "KEYSTONE_REGISTRATION") {
			c.Node.Settings.Registration = iam.RegistrationOpen // for trying the API
		}
		c.Node.ExamineEvery = alerts.Every
		return RunNode(cmd, c, connect)
	}
	return cmd
}

// RunNode runs a node until a signal comes. A second signal ends the process at once.
func RunNode(cmd *cobra.Command, c config.Config, connect tracing.Connect) error {
	ctx := cmd.Context()
	c.Node.Version = cmd.Root().Version
	c.Node.KitSettings = setup.KitSettings(cmd.Flags(), c)

	queue := queueStderr(cmd)
	logs := cli.Filter(queue)
	log := NewLogger(logs, c).With("node", c.Node.Name)
	defer flushLog(log)
	c.Node.RecentLog = KeepRecentLines(log).Lines
	queue.Resumed = func(dropped uint64) {
		log.Warn("some log lines were dropped", "lines", dropped, "detail", "The program that reads this node's log was too slow, or was not running.")
	}
	c.Node.DroppedLogLines = queue.Dropped
	for _, line := range append(config.Remarks(os.Environ()), config.EnvFileRemarks(".", c.File)...) {
		log.Warn(line)
	}
	c.Node.Logger = log

	c.Traces.Node = c.Node.Name
	c.Traces.Version = c.Node.Version
	c.Node.Tracer = tracing.Start(c.Traces, connect, log)
	defer c.Node.Tracer.Close()

	c.Node.SharedAddress = func() *api.SharedAddress { return machine.SharedAddressStatus(c.File) }
	c.Node.Hasher.Program = hashProgram
	room := config.MemoryOf(c.Memory, "/").SharedBy(c.NodesOnMachine)
	room.ShareOut(&c.Node)
	room.LimitHeap(&c.Node)
	room.WarnIfTooSmall(&c.Node)
	var dying sync.Mutex
	c.Node.Fatal = func(err error) {
		dying.Lock() // never unlocked, so that only the first error is reported
		flushLog(log)
		fmt.Fprintln(logs, "keystone: "+cli.Scrub(config.Sentence(err))) // the same format as in execute
		queue.Drain(logDrainTimeout)
		os.Exit(machine.ExitCode(err))
	}
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)

	hosts := machine.UsableHosts(c)
	n, err := node.Start(ctx, hosts.Apply(c.Node))
	if err != nil {
		return err
	}
	hangups := make(chan os.Signal, 1)
	if c.Node.TLS.Enabled() { // without TLS, SIGHUP ends the process, as it always has
		signal.Notify(hangups, syscall.SIGHUP)
		defer signal.Stop(hangups)
	}
	for {
		log.Info("serving", "http", n.HTTP(), "tls", c.Node.TLS.Enabled(), "data", c.Node.DataDir, "version", c.Node.Version)
		switch err = superviseNode(ctx, n, c, hosts, signals, hangups); {
		case errors.Is(err, errEmptied):
			n, err = n.Restart(ctx)
		case errors.Is(err, errMoved):
			if err = closeNode(ctx, n, c.Node); err == nil {
				hosts = machine.UsableHosts(c)
				n, err = node.Start(ctx, hosts.Apply(c.Node))
			}
		case errors.Is(err, cluster.ErrStuck):
			n, err = restartStuckNode(ctx, n, hosts.Apply(c.Node))
		case node.IsDamage(err):
			n, err = n.Heal(ctx)
		default:
			go exitOn(signals, log, queue)
			err = errors.Join(err, closeNode(ctx, n, c.Node))
			log.Info("stopped")
			return err
		}
		if err != nil {
			return err
		}
	}
}

func closeNode(ctx context.Context, n *node.Node, c node.Config) error {
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(c.Drain, node.TokenGrace)+config.CloseTimeout)
	defer cancel()
	if err := n.Close(closing); err != nil {
		return fmt.Errorf("the node did not stop cleanly: %w", err)
	}
	return nil
}

// stuckStopTimeout is how long a stuck node may take to stop.
const stuckStopTimeout = 30 * time.Second

// restartStuckNode restarts the node inside this process, so that it needs no service manager. If the stuck part keeps the node from
// stopping, the process exits.
func restartStuckNode(ctx context.Context, n *node.Node, c node.Config) (*node.Node, error) {
	c.Logger.Error("this node is restarting", "error", cluster.ErrStuck)
	giveUp := func() { c.Fatal(fmt.Errorf("%w, and it cannot restart by itself: start it again", cluster.ErrStuck)) }
	deadline := time.AfterFunc(c.Drain+stuckStopTimeout, giveUp)
	err := n.Cluster().Close(ctx) // first, so that nothing waits for Raft
	if err == nil {
		err = closeNode(ctx, n, c)
	}

	deadline.Stop()
	if err != nil {
		return nil, fmt.Errorf("%w, and %w", cluster.ErrStuck, err)
	}
	return node.Start(ctx, c)
}

// errMoved says that the node has to be restarted to listen on another address.
var errMoved = errors.New("the address of this machine has changed")

// errEmptied says that the node of a retired site has to be restarted, which recreates its data files.
var errEmptied = errors.New("this remote site was retired, and has deleted the main cluster's data")

// superviseNode returns nil when the node is to stop, or the reason why it has failed.
func superviseNode(ctx context.Context, n *node.Node, c config.Config, hosts machine.Hosts, signals, hangups <-chan os.Signal) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	log := c.Node.Logger
	moved := hosts.Outdated(ctx, c)
	go manageMemory(ctx, n)
	go machine.NotifyStarted(ctx, n, log)

	for {
		select {
		case <-hangups:
			go n.ReloadCertificate()
		case s := <-signals:
			log.Info("stopping", "signal", s.String())
			return nil
		case <-n.Emptied():
			log.Info("this remote site was retired and has deleted the main cluster's users and applications; restarting to rewrite the data files, so that they no longer contain the deleted data")
			return errEmptied
		case <-moved:
			log.Info("the address of this machine has changed; restarting to listen on the new address")
			return errMoved
		case err := <-n.Failed():
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

func exitOn(signals <-chan os.Signal, log *slog.Logger, queue *logqueue.Queue) {
	<-signals
	log.Warn("stopped at once by a second signal", "detail", "the node received another stop signal while it was shutting down, so it exits immediately")
	queue.Drain(logDrainTimeout)
	os.Exit(1)
}
