//go:build clusters

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// incidents bring about what each section of the recovery page is for. Afterward the user grace must still exist.
var incidents = map[string]func(*drill){
	"Replace a failed node": func(d *drill) {
		d.form("a", "b", "c")
		d.addUser("grace")
	},
	"A node found damaged data": func(d *drill) {
		d.form("a", "b", "c")
		d.addUser("grace")
		d.damage("c", "raft/log.db")
		d.launch("c")
	},
	"A machine was rolled back": func(d *drill) { // only a still knows grace
		d.form("a", "b", "c")
		b := d.machines["b"]
		d.stopNode(d.machines["c"])
		d.stopNode(b)
		d.shell(b, "cp -a keystone-data snapshot")
		d.launch("b")
		d.names = []string{"a", "b"}
		d.addUser("grace")
		d.stopNode(b)
		d.shell(b, "rm -r keystone-data && mv snapshot keystone-data")
		d.names = []string{"a", "b", "c"}
		d.launch("c")
	},
	"Most nodes are damaged": func(d *drill) { // only the damaged nodes know grace
		d.form("a", "b", "c")
		d.stopNode(d.machines["a"])
		d.names = []string{"b", "c"}
		d.addUser("grace")
		d.damage("b", "raft/log.db")
		d.damage("c", "raft/log.db", "state.db")
		d.names = []string{"a", "b", "c"}
		for _, name := range d.names {
			d.launch(name)
			d.await(name, "curl -s http://"+d.machines[name].http+"/health", "unhealthy")
		}
	},
	"The only node is damaged": func(d *drill) { // grace is newer than the backup
		d.form("a")
		a := d.machines["a"]
		d.stopNode(a)
		d.shell(a, "keystone cluster recover --yes") // the log no longer starts at entry 1
		d.startNode(a, "keystone serve --config keystone.yaml")
		d.shell(a, "echo 'correct horse battery staple' > phrase; keystone backup create monday.ksb --passphrase-file ./phrase")
		d.addUser("grace")
		d.damage("a", "state.db")
		if out, err := a.command("keystone serve --config keystone.yaml").CombinedOutput(); err == nil || !bytes.Contains(out, []byte("--with BACKUP")) {
			d.t.Fatalf("the node says %v: %s", err, out)
		}
	},
	"Most nodes are down, but will come back": func(d *drill) {
		d.form("a", "b", "c")
		d.addUser("grace")
		d.stopNode(d.machines["b"])
		d.stopNode(d.machines["c"])
	},
	"Most nodes are gone for good": func(d *drill) {
		d.form("a", "b", "c")
		d.addUser("grace")
		d.stopNode(d.machines["b"])
		d.stopNode(d.machines["c"])
	},
	"A clock was ahead": func(d *drill) {
		d.configure("a")
		c := testcluster.Prepare(d.t, 1, func(c *node.Config) {
			c.Name, c.DataDir, c.Secret = "a", filepath.Join(d.machines["a"].folder, "keystone-data"), d.secret
		})
		c.Nodes[0].Start()
		c.WaitReady()
		c.Nodes[0].Stop()
		c.Nodes[0].Configure(func(c *node.Config) { c.Now = func() iam.Time { return iam.Now().Add(48 * time.Hour) } })
		c.Nodes[0].Start()
		c.WaitReady()
		c.CreateUser("grace")
		c.Nodes[0].Stop()
		d.launch("a")
	},
}

// TestRecoveryPage runs the commands of each section of the recovery page in the order written, with real processes.
func TestRecoveryPage(t *testing.T) {
	need.FullRun(t, "starts nodes")
	w := &walkthrough{t: t}
	usual, _, _ := strings.Cut(w.readPage("docs/run/recover.md"), "\n## After a restore or a recovery")
	_, rare, _ := strings.Cut(w.readPage("docs/reference/backups.md"), damageHeading)
	sections := strings.Split(usual+damageHeading+rare, "\n## ")[1:]
	if len(sections) != len(incidents) {
		t.Errorf("the page has %d sections, and there are %d incidents", len(sections), len(incidents))
	}

	for _, section := range sections {
		title, _, _ := strings.Cut(section, "\n")
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			blocks := shellBlock.FindAllStringSubmatch(section, -1)
			if incidents[title] == nil || len(blocks) == 0 || 2*len(blocks) != strings.Count(section, "```") {
				t.Fatal("each section needs an incident, and its commands in sh blocks")
			}

			d := &drill{walkthrough: newWalkthrough(t), secret: secret.NewClusterSecret()}
			incidents[title](d)

			for _, block := range blocks {
				for name := range strings.SplitSeq(block[1], ", ") {
					for line := range strings.Lines(block[2]) {
						d.run(name, strings.TrimSpace(line))
					}
				}
			}

			for _, name := range d.names {
				d.await(name, "curl -sf http://"+d.machines[name].http+"/health/ready && keystone user list", "grace")
			}
		})
	}
}

// drill is a walkthrough on a cluster in trouble, whose nodes may start without becoming ready.
type drill struct {
	*walkthrough
	secret secret.ClusterSecret
	names  []string // of the machines in use
}

func (d *drill) configure(names ...string) {
	d.names = names
	for _, name := range names {
		m := d.machines[name]
		d.shell(m, fmt.Sprintf(`printf 'keystone_name: %s\nkeystone_cluster: %s\nkeystone_http: %s\nkeystone_data: keystone-data\nkeystone_secret_file: cluster-secret\n' > keystone.yaml`,
			name, m.cluster, m.http))
		if err := os.WriteFile(filepath.Join(m.folder, "cluster-secret"), []byte(d.secret.Reveal()), 0o600); err != nil {
			d.t.Fatal(err)
		}
	}
}

// form starts a cluster in which all nodes vote at once. Later starts find it through keystone_join.
func (d *drill) form(names ...string) {
	d.configure(names...)
	var initial, join []string
	for _, name := range names {
		initial, join = append(initial, name+"="+d.machines[name].cluster), append(join, d.machines[name].cluster)
	}

	for _, name := range names {
		d.launch(name, "--initial", strings.Join(initial, ","))
	}

	for _, name := range names {
		d.await(name, "curl -sf http://"+d.machines[name].http+"/health/ready", "")
		d.shell(d.machines[name], "echo 'keystone_join: "+strings.Join(join, ",")+"' >> keystone.yaml")
	}

	d.addUser("marker")
}

func (d *drill) launch(name string, flags ...string) {
	m := d.machines[name]
	d.launchNode(m, "keystone serve --config keystone.yaml "+strings.Join(flags, " "))
	d.await(name, "curl -s http://"+m.http+"/health", "status")
}

// await repeats a command until it succeeds and prints a text.
func (d *drill) await(name, line, want string) {
	d.t.Helper()
	testwait.Poll(d.t, name+"$ "+line, func() error {
		out, err := d.machines[name].command(line).CombinedOutput()
		if err != nil || !bytes.Contains(out, []byte(want)) {
			time.Sleep(200 * time.Millisecond) // each try starts a process
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}

func (d *drill) addUser(user string) {
	d.await(d.names[0], fmt.Sprintf("keystone user list | grep %[1]s || echo 'Zx9!kestrel-Moor' | keystone admin create --username %[1]s --email %[1]s@example.org --password-file -", user), "")
	for _, name := range d.names {
		d.await(name, "keystone user list", user)
	}
}

// damage stops a node and changes one bit wherever its files have the first user.
func (d *drill) damage(name string, files ...string) {
	d.stopNode(d.machines[name])
	for _, file := range files {
		path := filepath.Join(d.machines[name].folder, "keystone-data", file)
		data, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(data, []byte("marker@")) {
			d.t.Fatalf("%s does not have the user: %v", path, err)
		}
		if err := os.WriteFile(path, bytes.ReplaceAll(data, []byte("marker@"), []byte("marked@")), 0o600); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *drill) run(name, line string) {
	line = strings.NewReplacer("/root/", "./", "scp -r b:", "cp -r ../b/", "scp -r c:", "cp -r ../c/").Replace(line)
	switch command, want, _ := strings.Cut(line, "# prints "); strings.TrimSpace(command) {
	case "systemctl stop keystone":
		d.stopNode(d.machines[name])
	case "systemctl start keystone":
		d.launch(name)
	case "keystone cluster status": // an operator repeats it until the node has caught up
		d.await(name, "curl -sf http://"+d.machines[name].http+"/health/ready && "+command, want)
	default:
		d.runLine(d.machines[name], line)
	}
}
