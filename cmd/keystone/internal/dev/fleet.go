package dev

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/node"
)

// stopTimeout is how long the nodes may take to stop before they are killed. A node's own limit is shorter.
const stopTimeout = node.TokenGrace + config.CloseTimeout + 3*time.Second

// errInterrupted means that the user stopped the command during its start. It is not reported as an error.
var errInterrupted = errors.New("interrupted")

// fleet manages the node processes of one `keystone dev`. Only one goroutine uses it.
type fleet struct {
	dev      *Cluster
	options  devOptions
	progress io.Writer
	signals  <-chan os.Signal
	running  []*exec.Cmd // for each node, its process, or nil if it is down
	logFrom  []int64     // for each node, the offset in its log at which the current run begins
	exits    chan exit
}

// exit is the end of a node process.
type exit struct {
	index int
	cmd   *exec.Cmd
	err   error
}

func (f *fleet) startAll() error {
	count := len(f.dev.allNodes())
	f.running, f.logFrom = make([]*exec.Cmd, count), make([]int64, count)
	for i := range count {
		if err := f.start(i); err != nil {
			return err
		}
	}
	return nil
}

// start starts the process of a node, and appends its log to a file in its folder. The secret goes into that folder
// too, because other users can read a process's arguments and environment.
func (f *fleet) start(i int) error {
	n := f.dev.allNodes()[i]
	folder := f.dev.Folder(n)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("can't create the folder of the node %q (%w). Choose another data folder with --data", n.Name, err)
	}
	if err := atomicfile.WritePrivate(node.SecretFile(folder), []byte(f.dev.secretOf(n)+"\n")); err != nil {
		return fmt.Errorf("can't write the cluster secret of the node %q: %w", n.Name, err)
	}

	program, err := os.Executable()
	if err != nil {
		return err
	}

	log, err := os.OpenFile(f.log(i), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("can't write the log file of the node %q (%w). Choose another data folder with --data", n.Name, err)
	}
	defer log.Close() // the process has its own handle

	if f.logFrom[i], err = log.Seek(0, io.SeekEnd); err != nil {
		return fmt.Errorf("can't write the log file of the node %q (%w). Choose another data folder with --data", n.Name, err)
	}

	cmd := exec.Command(program, f.arguments(n)...)
	cmd.Env = append(nodeEnvironment(os.Environ()), PublicURLVariable+"="+f.dev.publicURL()) // the last one counts
	cmd.Env = append(cmd.Env, f.protocolEnvironment(n)...)
	cmd.Env = append(cmd.Env, f.dev.memorySharing())
	if n.Name == siteNodeName {
		cmd.Env = f.dev.site.environment(cmd.Env)
	}

	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = dieWithParent()
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("can't start the node %q: %w", n.Name, err)
	}

	f.running[i] = cmd
	go func() { f.exits <- exit{i, cmd, cmd.Wait()} }()
	return nil
}

func (f *fleet) arguments(n devNode) []string {
	initial := make([]string, len(f.dev.Nodes))
	for i, peer := range f.dev.Nodes {
		initial[i] = peer.Name + "=" + peer.clusterAddress()
	}

	args := []string{"serve", "--name", n.Name, "--data", f.dev.Folder(n), "--http", n.address(), f.dev.Protocols[n.Name].trialFlag()}
	if n.ClusterPort != 0 {
		args = append(args, "--cluster", n.clusterAddress(), "--initial", strings.Join(initial, ","))
	}
	if f.options.noRateLimit {
		args = append(args, "--no-rate-limit")
	}
	return args
}

// memorySharing returns the setting that divides this machine's memory among the nodes.
func (d *Cluster) memorySharing() string {
	const variable = "KEYSTONE_NODES_ON_MACHINE"
	nodes := min(len(d.allNodes()), config.MaxNodesOnMachine)

	return variable + "=" + cmp.Or(os.Getenv(variable), strconv.Itoa(nodes))
}

// PublicURLVariable names the address at which browsers reach a cluster.
const PublicURLVariable = "KEYSTONE_PUBLIC_URL"

// publicURL returns the URL at which browsers reach the cluster. The default has the name localhost, because passkeys
// don't work with an IP address.
func (d *Cluster) publicURL() string {
	if set := os.Getenv(PublicURLVariable); set != "" {
		return strings.TrimSuffix(set, "/")
	}
	return LocalURL(d.Port)
}

// LocalURL is the address of a port of this machine, for a browser.
func LocalURL(port int) string { return "http://localhost:" + strconv.Itoa(port) }

// nodeEnvironment returns the variables to pass on to every node. It leaves out those that set one node's identity or
// addresses.
func nodeEnvironment(environ []string) []string {
	own := []string{"HOST", "PORT", "KEYSTONE_ACME_DOMAINS", "KEYSTONE_SECRET", "KEYSTONE_SECRET_FILE", "KEYSTONE_SECRET_PREVIOUS", "KEYSTONE_SECRET_PREVIOUS_FILE"}
	own = append(own, "DATABASE_URL", "DATABASE_URL_FILE", "REDIS_URL") // secrets that no node needs
	own = append(own, cli.TokenVariables...)
	own = append(own, "KEYSTONE_LDAP", "KEYSTONE_LDAPS", "KEYSTONE_RADIUS", "KEYSTONE_RADSEC")
	logFormat, mail, outbound := false, false, false
	var out []string
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		isFlag := slices.ContainsFunc(config.Settings, func(s config.Setting) bool { return s.Flag != "" && s.Env == name })
		if isFlag || slices.Contains(own, name) {
			continue
		}

		if value != "" {
			logFormat = logFormat || name == "LOG_FORMAT"
			mail = mail || strings.HasPrefix(name, "KEYSTONE_SMTP_") || name == "KEYSTONE_MAIL_TO_LOG"
			outbound = outbound || name == "KEYSTONE_OUTBOUND_ALLOW"
		}
		out = append(out, pair)
	}

	if !outbound {
		out = append(out, "KEYSTONE_OUTBOUND_ALLOW=localhost,127.0.0.0/8,::1") // a developer's applications run on this machine
	}
	if !mail {
		out = append(out, "KEYSTONE_MAIL_TO_LOG=true") // safe here, because only this user can read the log
	}
	if !logFormat {
		out = append(out, "LOG_FORMAT=text")
	}
	return out
}

func (f *fleet) log(i int) string {
	return filepath.Join(f.dev.Folder(f.dev.allNodes()[i]), node.LogName)
}

// whileStarting runs work, and cancels it if a node exits or the user interrupts the command.
func (f *fleet) whileStarting(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var working sync.WaitGroup
	defer working.Wait()
	defer cancel()

	done := make(chan error, 1)
	working.Go(func() { done <- work(ctx) })

	for {
		select {
		case err := <-done:
			return err
		case e := <-f.exits:
			f.running[e.index] = nil
			reason, said := f.lastWords(e.index)
			if !said {
				reason = "see the end of " + f.log(e.index)
			}
			return fmt.Errorf("the node %q did not start: %s", f.dev.allNodes()[e.index].Name, reason)
		case s := <-f.signals:
			if s != syscall.SIGHUP {
				return errInterrupted
			}
		}
	}
}

// lastWords returns the error message with which a node exited, if it had time to print one. It ignores the log of
// earlier runs.
func (f *fleet) lastWords(i int) (reason string, said bool) {
	text, err := os.ReadFile(f.log(i))
	if err != nil || f.logFrom[i] > int64(len(text)) {
		return "", false
	}
	lines := bytes.Split(bytes.TrimSpace(text[f.logFrom[i]:]), []byte("\n"))
	return strings.CutPrefix(string(lines[len(lines)-1]), "keystone: ")
}

// ended notes that a node is down.
func (f *fleet) ended(e exit) {
	if f.running[e.index] != e.cmd {
		return
	}
	f.running[e.index] = nil
	fmt.Fprintf(f.progress, "%s (pid %d) is down: %s. To start the node again, send SIGHUP to the \"keystone dev\" process: %s\n",
		f.dev.allNodes()[e.index].Name, e.cmd.Process.Pid, f.exitReason(e), restartCommand())
}

// exitReason says why a node exited, with the node's own message if there is one.
func (f *fleet) exitReason(e exit) string {
	if reason, said := f.lastWords(e.index); said {
		return reason
	}
	if e.err != nil {
		return e.err.Error()
	}
	return "ended"
}

// settleTimeout is how long revive waits for pending exits. The user may ask for a restart right after killing a node,
// before its exit is reported.
const settleTimeout = 300 * time.Millisecond

// revive starts the nodes that are down.
func (f *fleet) revive() {
	for settled := time.After(settleTimeout); settled != nil; {
		select {
		case e := <-f.exits:
			f.ended(e)
		case <-settled:
			settled = nil
		}
	}

	for i, n := range f.dev.allNodes() {
		if f.running[i] != nil {
			continue
		}
		if err := f.start(i); err != nil {
			fmt.Fprintln(f.progress, "keystone: "+err.Error())
			continue
		}

		fmt.Fprintf(f.progress, "%s is started again, pid %d\n", n.Name, f.running[i].Process.Pid)
	}
}

// stop sends SIGTERM to all nodes. It kills them after stopTimeout, or if the user presses Ctrl-C again. The error
// names the nodes that did not stop cleanly.
func (f *fleet) stop() error {
	left := f.signal(syscall.SIGTERM)
	killed := false
	var unclean []string
	timeout := time.After(stopTimeout)
	for left > 0 {
		select {
		case e := <-f.exits:
			if f.running[e.index] != e.cmd {
				continue
			}
			f.running[e.index] = nil
			left--
			if e.unclean(killed) {
				unclean = append(unclean, fmt.Sprintf("%s (%s)", f.dev.allNodes()[e.index].Name, f.exitReason(e)))
			}
		case s := <-f.signals:
			if s == syscall.SIGINT || s == syscall.SIGTERM { // SIGHUP asks for nodes, or comes from a terminal that is gone
				killed = true
				f.signal(syscall.SIGKILL)
			}
		case <-timeout:
			killed = true
			f.signal(syscall.SIGKILL)
		}
	}

	if unclean == nil {
		return nil
	}
	return fmt.Errorf("not every node stopped cleanly: %s; see the end of their logs in %s", strings.Join(unclean, ", "), f.dev.Path)
}

// unclean reports whether a node failed to stop cleanly. killed says whether stop has sent SIGKILL. A node that
// somebody else killed does not count, even if its exit is reported only now.
func (e exit) unclean(killed bool) bool {
	var how *exec.ExitError
	if !errors.As(e.err, &how) {
		return e.err != nil
	}
	status, isStatus := how.Sys().(syscall.WaitStatus)
	return killed || !isStatus || !status.Signaled() || status.Signal() != syscall.SIGKILL
}

// signal sends a signal to the running nodes, and returns their number.
func (f *fleet) signal(s os.Signal) int {
	n := 0
	for _, cmd := range f.running {
		if cmd == nil {
			continue
		}
		_ = cmd.Process.Signal(s) // this fails if the node has just exited, which is the goal anyway
		n++
	}
	return n
}
